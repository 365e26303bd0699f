/**
 * Estimates by which operators divide their work: the time and the size of a row, and whether
 * groups are many. Start with {@link io.coppice.query.cost.RowCosts}.
 *
 * <p>It uses no other package of {@code query}.
 *
 * <p>Internal package.
 */
package io.coppice.query.cost;
