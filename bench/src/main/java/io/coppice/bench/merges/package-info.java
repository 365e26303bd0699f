/**
 * A simulation of the choice of merges under patterns of inserts. Start with {@link
 * io.coppice.bench.merges.Merges}.
 *
 * <p>Internal package.
 */
package io.coppice.bench.merges;
