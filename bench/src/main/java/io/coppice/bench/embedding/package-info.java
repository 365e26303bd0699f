/**
 * Benchmarks of Coppice inside a Java program: its first answer, and the program's own functions.
 *
 * <p>Internal package.
 */
package io.coppice.bench.embedding;
