/**
 * Benchmarks that compare the types of columns with each other. Start with {@code TypeMatrix}.
 *
 * <p>Internal package.
 */
package io.coppice.bench.types;
