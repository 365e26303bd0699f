/**
 * Rows as Java values instead of Arrow vectors. {@link io.coppice.parts.row.RowCursor} reads rows
 * and records. {@link io.coppice.parts.row.ColumnValues} converts one column in both directions.
 *
 * <p>Public API.
 */
package io.coppice.parts.row;
