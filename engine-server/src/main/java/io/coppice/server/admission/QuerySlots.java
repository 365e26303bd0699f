package io.coppice.server.admission;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Statement;
import io.coppice.query.Session;
import io.coppice.server.listen.Permits;
import java.util.concurrent.Semaphore;

/**
 * How many statements run at once. A few more slots are for those that list and kill the others, as
 * a full server is where they are needed. Thread-safe.
 */
public final class QuerySlots {
  /** How many more there are. */
  public static final int SPARE = 4;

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
      if (taken.equals(spare) && !Session.managesOthers(statement, database)) {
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

  private EngineException full() {
    return EngineException.of(
        ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES,
        "%d statements are already running, which is the server's limit; try again, or"
            + " use another replica",
        usual.size());
  }
}
