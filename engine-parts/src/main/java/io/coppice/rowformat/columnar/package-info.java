/**
 * Files whose columns and row groups can be read apart. {@link
 * io.coppice.rowformat.columnar.ColumnarFile} is such a file, over {@link
 * io.coppice.rowformat.columnar.ByteRanges} on a disk or a server.
 *
 * <p>Internal package.
 */
package io.coppice.rowformat.columnar;
