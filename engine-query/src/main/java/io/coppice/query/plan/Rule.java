package io.coppice.query.plan;

/** One rewrite of a plan. It never changes the result. */
interface Rule {
  /** A better node, or the same. Its inputs have been rewritten already. */
  PlanNode apply(PlanNode node);
}
