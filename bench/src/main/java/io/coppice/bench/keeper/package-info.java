/**
 * Benchmarks of the keeper beside ZooKeeper.
 *
 * <p>Internal package.
 */
package io.coppice.bench.keeper;
