/**
 * The cache of columns that scans have decoded. It uses the vector form of {@code
 * io.coppice.expression.vector}, and knows nothing of files. Start at {@link
 * io.coppice.parts.cache.ColumnCache}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.cache;
