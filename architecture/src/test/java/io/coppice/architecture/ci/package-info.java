/**
 * The programs behind {@code .ci/run}: {@link io.coppice.architecture.ci.LongTests} and {@link
 * io.coppice.architecture.ci.Lint}. They use the classes and class paths that {@code mvn -Pbench,ci
 * test-compile} leaves in each module.
 */
package io.coppice.architecture.ci;
