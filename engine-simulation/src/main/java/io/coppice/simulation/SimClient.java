package io.coppice.simulation;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.Transaction;
import io.coppice.query.Session;
import java.util.List;

/** One session with a machine. It ends with that machine's process. Confined to one task. */
public final class SimClient implements AutoCloseable {
  private final SimReplica machine;
  private final Engine engine;
  private final Session session;

  SimClient(SimReplica machine) {
    this.machine = machine;
    this.engine = machine.engine();
    this.session = new Session(engine);
  }

  /** As {@link SimReplica#sql(String)}. */
  public List<String> sql(String statement) {
    return machine.traced(
        SimWorld.PATIENCE,
        statement,
        running -> {
          if (!running.equals(engine)) {
            throw new EngineException(ErrorCode.NETWORK_ERROR, machine + " has restarted");
          }
          return Statements.rows(session, statement);
        });
  }

  /** Runs statements between BEGIN and COMMIT. */
  public void transaction(List<String> statements) {
    sql("BEGIN");
    statements.forEach(this::sql);
    sql("COMMIT");
  }

  /** Rolls an open transaction back. */
  @Override
  public void close() {
    session.transaction().ifPresent(Transaction::close);
  }
}
