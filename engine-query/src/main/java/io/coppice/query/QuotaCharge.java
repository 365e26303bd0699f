package io.coppice.query;

import io.coppice.engine.Engine;
import io.coppice.engine.InsertResult;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.access.QuotaResource;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.Upsert;
import io.coppice.query.statement.Effect;
import io.coppice.query.statement.StatementDeclarations;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Charges one statement to its user's quotas. Confined to the statement's thread. */
final class QuotaCharge {
  private final Engine engine;
  private final UserAccess user;
  private final Login login;
  private final ReadCounter read;
  private final long begunNanos;
  private final Map<QuotaResource, Long> used = new EnumMap<>(QuotaResource.class);

  private QuotaCharge(Engine engine, UserAccess user, Login login, ReadCounter read) {
    this.engine = engine;
    this.user = user;
    this.login = login;
    this.read = read;
    this.begunNanos = engine.config().time().monotonicNanos();
  }

  /**
   * Counts the start of a statement; empty if no quota applies. SET, USE and SHOW QUOTA are free.
   *
   * @throws EngineException QUOTA_EXCEEDED
   */
  static Optional<QuotaCharge> begin(
      Engine engine, UserAccess user, Login login, Statement statement, ReadCounter read) {
    if (user.quotas().isEmpty()
        || StatementDeclarations.of(statement).effect() == Effect.SESSION
        || statement instanceof AccessStatement.ShowAccess show
            && show.what() == AccessStatement.Shown.CURRENT_QUOTA) {
      return Optional.empty();
    }
    Set<QuotaResource> counted = EnumSet.of(QuotaResource.QUERIES);
    if (Session.runsQuery(statement)) {
      counted.add(QuotaResource.QUERY_SELECTS);
    } else if (statement instanceof Insert || statement instanceof Upsert) {
      counted.add(QuotaResource.QUERY_INSERTS);
    }
    engine.access().quotas().begin(user, login, counted);
    return Optional.of(new QuotaCharge(engine, user, login, read));
  }

  void add(QuotaResource resource, long amount) {
    used.merge(resource, amount, Long::sum);
  }

  /** Counts a batch of the result. */
  void gave(int rows, long sizeBytes) {
    add(QuotaResource.RESULT_ROWS, rows);
    add(QuotaResource.RESULT_BYTES, sizeBytes);
  }

  /** Counts an insert. One that does not know its size is charged the bytes that it has read. */
  void wrote(InsertResult result) {
    boolean unknown = result.sizeBytes() == 0 && result.rows() > 0;
    add(QuotaResource.WRITTEN_BYTES, unknown ? read.bytes() : result.sizeBytes());
  }

  void failed() {
    used.put(QuotaResource.ERRORS, 1L);
  }

  /** Counts all that the statement has used. */
  void end() {
    add(QuotaResource.READ_ROWS, read.rows());
    add(QuotaResource.READ_BYTES, read.bytes());
    add(QuotaResource.EXECUTION_TIME, engine.config().time().monotonicNanos() - begunNanos);
    engine.access().quotas().end(user, login, used);
  }
}
