package io.coppice.query.physical;

import io.coppice.query.context.Context;
import io.coppice.query.explain.PlanStep;
import io.coppice.query.plan.Estimates;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import io.coppice.query.profile.Meter;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * The meter of each node of a plan. Outside EXPLAIN ANALYZE it has none, and returns operators and
 * sources as they are.
 */
final class PlanMeters {
  private final Context context;
  private final Estimates estimates = new Estimates();

  /** Told apart by identity, because two nodes may be equal. */
  private Map<PlanNode, Meter> meters = Map.of();

  PlanMeters(Context context) {
    this.context = context;
  }

  /** Gives the nodes of a plan their meters, below the one that this thread works for. */
  void add(PlanNode plan) {
    Meter parent = context.read().meter();
    if (parent.measures()) {
      meters = new IdentityHashMap<>(meters);
      PlanStep steps = new OperatorSteps(context, parent::setName).of(plan);
      add(plan, steps, parent, steps);
    }
  }

  private void add(PlanNode given, PlanStep step, Meter parent, Object key) {
    PlanNode node = OperatorSteps.operator(given);
    Meter meter = parent.input(key, step.title(), step.details());
    meters.putIfAbsent(node, meter);
    meter.expect(estimates.rows(node));
    if (node instanceof PlanNode.Exchange && !context.access().readsAll()) {
      meter.conceal(); // the shards read with all rights
    }
    for (int i = 0; i < node.inputs().size(); i++) {
      add(node.inputs().get(i), step.children().get(i), meter, i);
    }
  }

  Meter of(PlanNode node) {
    return meters.isEmpty() ? Meter.NONE : meters.getOrDefault(node, Meter.NONE);
  }

  /** The source of a read that another node's operator opens. */
  Source source(PlanNode.Read read) {
    Meter meter = of(read);
    return meter.measures() ? new MeasuredSource(read.source(), meter) : read.source();
  }

  /** A node's operator in a pipeline, measured on whichever thread runs it. */
  Pipeline.Operator operator(PlanNode node, Pipeline.Operator operator) {
    Meter meter = of(node);
    if (!meter.measures()) {
      return operator;
    }
    return (input, workers, check) -> {
      try (Meter.Span span = meter.enter()) {
        return MeasuredRows.of(operator.over(input, workers, check), meter);
      }
    };
  }
}
