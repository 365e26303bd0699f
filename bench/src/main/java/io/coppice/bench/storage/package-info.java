/**
 * JMH benchmarks of the storage engine's main paths, on any table.
 *
 * <p>Internal package.
 */
package io.coppice.bench.storage;
