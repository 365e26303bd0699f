/**
 * The logical plan of a query, and the rules that rewrite it. A query is analysed once into a tree
 * of {@link io.coppice.query.plan.PlanNode}s. {@link io.coppice.query.plan.Optimizer} rewrites the
 * tree. The result is either turned into operators or printed by EXPLAIN.
 *
 * <p>Internal package.
 */
package io.coppice.query.plan;
