/**
 * Turns correlated subqueries into joins, as Neumann and Kemper describe in "Unnesting Arbitrary
 * Queries" (2015). Start at {@link io.coppice.query.unnest.Unnesting}.
 *
 * <p>Internal package.
 */
package io.coppice.query.unnest;
