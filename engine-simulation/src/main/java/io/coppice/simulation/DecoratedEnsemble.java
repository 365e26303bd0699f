package io.coppice.simulation;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import java.util.function.UnaryOperator;

/** An ensemble each of whose sessions is seen through a decorator. Thread-safe. */
final class DecoratedEnsemble implements Ensemble {
  private final Ensemble ensemble;
  private final UnaryOperator<Coordinator> decorator;
  private Coordinator plain;
  private Coordinator decorated;

  DecoratedEnsemble(Ensemble ensemble, UnaryOperator<Coordinator> decorator) {
    this.ensemble = ensemble;
    this.decorator = decorator;
  }

  @Override
  public Coordinator session() {
    return decorate(ensemble.session());
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized Coordinator decorate(Coordinator session) {
    if (session != plain) {
      plain = session;
      decorated = decorator.apply(session);
    }
    return decorated;
  }

  @Override
  public void close() {
    ensemble.close();
  }
}
