/**
 * The files of one keeper: {@link io.coppice.keeper.store.Changelog}, {@link
 * io.coppice.keeper.store.Snapshots} and {@link io.coppice.keeper.store.Evidence}. The formats are
 * Coppice's own and carry versions. This is the only package of the keeper that uses zstd and LZ4.
 *
 * <p>Internal package.
 */
package io.coppice.keeper.store;
