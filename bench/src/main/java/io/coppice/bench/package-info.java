/**
 * Measurements, each beside other engines in the same run. Start with {@link
 * io.coppice.bench.LineitemScan}; {@code docs/performance.md} has the figures. Nothing here is used
 * by the engine.
 *
 * <p>Internal package.
 */
package io.coppice.bench;
