package io.coppice.server.admission;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Kill;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.server.listen.Permits;
import java.util.concurrent.Semaphore;

/**
 * How many statements run at once. A few more slots are for those that list and kill the others, as
 * a full server is where they are needed. Thread-safe.
 */
public final class QuerySlots {
  /** How many more there are. */
  public static final int SPARE = 4;

  private static final TableName PROCESSES = TableName.of("system", "processes");

  private final Permits usual;
  private final Semaphore spare = new Semaphore(SPARE);

  QuerySlots(int most) {
    usual = new Permits(most);
  }

  void resize(int most) {
    usual.resize(most);
  }

  /** That of one statement, until it is closed. */
  public final class Slot implements AutoCloseable {
    private final Semaphore taken;

    private Slot(Semaphore taken) {
      this.taken = taken;
    }

    /** Refuses a statement that the slot is not for, by TOO_MANY_SIMULTANEOUS_QUERIES. */
    public void admit(Statement statement, String database) {
      if (taken.equals(spare) && !aboutOthers(statement, database)) {
        throw full();
      }
    }

    @Override
    public void close() {
      taken.release();
    }
  }

  /** A slot; TOO_MANY_SIMULTANEOUS_QUERIES when there is none. Never waits. */
  Slot take() {
    if (usual.tryAcquire()) {
      return new Slot(usual);
    }
    if (spare.tryAcquire()) {
      return new Slot(spare);
    }
    throw full();
  }

  private static boolean aboutOthers(Statement statement, String database) {
    return statement instanceof Kill kill && kill.queries()
        || statement instanceof Show show && show.kind() == Show.Kind.PROCESSLIST
        || statement instanceof Query query
            && query.body() instanceof Select select
            && select.joins().isEmpty()
            && select.from().orElse(null) instanceof Select.Source.Table table
            && table.name().in(database).equals(PROCESSES);
  }

  private EngineException full() {
    return EngineException.of(
        ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES,
        "%d statements are running; try again, or another replica",
        usual.size());
  }
}
