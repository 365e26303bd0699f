/**
 * The caches of columns that scans have decoded, and of what readers derive from parts. They use
 * the vector form of {@code io.coppice.expression.vector}, and know nothing of files. Start at
 * {@link io.coppice.parts.cache.ColumnCache}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.cache;
