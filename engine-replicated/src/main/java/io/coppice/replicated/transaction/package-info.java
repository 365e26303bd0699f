/**
 * Keeps the rows of a transaction from a server's readers until all its tables there have them.
 * Start with {@link io.coppice.replicated.transaction.PendingTransactions}.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.transaction;
