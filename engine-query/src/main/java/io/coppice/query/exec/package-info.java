/**
 * The operators of a query: each pulls batches from its input. Start with {@link
 * io.coppice.query.exec.Rows}.
 *
 * <p>Internal package.
 */
package io.coppice.query.exec;
