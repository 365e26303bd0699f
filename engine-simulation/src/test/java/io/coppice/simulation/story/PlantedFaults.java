package io.coppice.simulation.story;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import java.util.List;
import java.util.function.UnaryOperator;

/** Decorators of sessions that break a protocol. */
final class PlantedFaults {
  private PlantedFaults() {}

  /** Leaves out the operations whose kind and path match a pattern. */
  static UnaryOperator<Coordinator> ignoring(String pattern) {
    return session ->
        new ForwardingCoordinator(session) {
          @Override
          public List<MultiResult> pipeline(List<List<Op>> transactions) {
            return super.pipeline(
                transactions.stream()
                    .map(
                        ops ->
                            ops.stream()
                                .map(
                                    op ->
                                        op.toString().matches(pattern) ? Op.check("/", Op.ANY) : op)
                                .toList())
                    .toList());
          }
        };
  }
}
