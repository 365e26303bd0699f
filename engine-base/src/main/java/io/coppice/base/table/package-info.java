/**
 * The general hash tables, which have no object for each key. {@link
 * io.coppice.base.table.LongTable} and {@link io.coppice.base.table.BytesTable} number their keys,
 * and {@link io.coppice.base.table.LongSet} only holds them. No stored byte depends on their
 * hashes. It may use {@code base.bytes}, {@code base.error} and {@code base.hash}.
 *
 * <p>Internal package.
 */
package io.coppice.base.table;
