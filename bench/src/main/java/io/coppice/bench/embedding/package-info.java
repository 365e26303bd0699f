/**
 * Benchmarks of Coppice inside a Java program: its first answer, the program's own functions, and
 * queries of files.
 *
 * <p>Internal package.
 */
package io.coppice.bench.embedding;
