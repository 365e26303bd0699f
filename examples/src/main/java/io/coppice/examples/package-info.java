/**
 * Programs to copy from. Each is one file with a {@code main} method, and a test runs it.
 *
 * <p>Internal package.
 */
package io.coppice.examples;
