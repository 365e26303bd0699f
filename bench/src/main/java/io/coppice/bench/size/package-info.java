/**
 * Benchmarks of size.
 *
 * <p>Internal package.
 */
package io.coppice.bench.size;
