package io.coppice.simulation;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import java.util.List;

/**
 * Makes an engine a model of release 60fa973e, which writes no znode {@code coppice}. It then keeps
 * to that release's requests, as all replicas do beside it.
 */
public final class EarlierRelease extends ForwardingCoordinator {
  public EarlierRelease(Coordinator session) {
    super(session);
  }

  @Override
  public List<MultiResult> pipeline(List<List<Op>> transactions) {
    return session.pipeline(
        transactions.stream()
            .map(ops -> ops.stream().map(EarlierRelease::written).toList())
            .toList());
  }

  private static Op written(Op op) {
    return op.path().endsWith("/coppice") && op.kind() != Op.Kind.DELETE
        ? Op.check("/", Op.ANY)
        : op;
  }
}
