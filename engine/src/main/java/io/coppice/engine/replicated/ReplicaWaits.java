package io.coppice.engine.replicated;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.SessionLostException;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.table.SyncMode;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs a statement's requests to a replica, and repeats them after a short loss of its session.
 * Stateless.
 */
public final class ReplicaWaits {
  /** How long a RESTORE waits for a replica to fetch parts. It can be cancelled. */
  public static final Duration FETCH_LIMIT = Duration.ofHours(24);

  private ReplicaWaits() {}

  /** Waits until a replica has the rows that were committed before the call. */
  public static void sync(ReplicatedTable replica, Duration limit) {
    repeating(
        replica,
        () -> {
          replica.sync(SyncMode.LIGHTWEIGHT, limit);
          return replica;
        });
  }

  /** Runs a step again if it fails because the replica has just lost its session. */
  public static <T> T repeating(ReplicatedTable replica, Supplier<T> step) {
    Tenures tenures = replica.tenures();
    for (int attempt = 1; ; attempt++) {
      try {
        return step.get();
      } catch (EngineException e) {
        if (!(e instanceof SessionLostException || e.code() == ErrorCode.TABLE_IS_READ_ONLY)
            || attempt == Znodes.MOST_ATTEMPTS
            || !tenures.await(
                tenures.replica().progress(), ReplicatedInsert.DEFAULT.patience(), any -> true)) {
          throw e;
        }
      }
    }
  }

  /** Runs a step with the replica's session. The step must be idempotent. */
  public static <T> T ask(ReplicatedTable replica, Function<Coordinator, T> step) {
    return during(replica, tenure -> step.apply(tenure.session()));
  }

  /** Runs a step in the replica's tenure. The step must be idempotent. */
  public static <T> T during(ReplicatedTable replica, Tenures.Work<T> step) {
    return repeating(replica, () -> replica.tenures().during(step));
  }
}
