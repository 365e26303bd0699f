/**
 * The writes of a transaction. Start at {@link io.coppice.engine.transaction.WriteSet};
 * docs/development/transactions.md has the design.
 *
 * <p>Internal package.
 */
package io.coppice.engine.transaction;
