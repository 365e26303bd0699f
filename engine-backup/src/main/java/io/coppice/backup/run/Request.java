package io.coppice.backup.run;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.TraceContext;
import io.coppice.language.statement.Backup;
import java.util.Optional;

/**
 * A statement and who sends it.
 *
 * @param statement its tables name their databases, unless each host of a cluster is to
 * @param restricted whether only the configured destinations may be used
 * @param cancellation stops the operation
 */
public record Request(
    Backup statement,
    Optional<String> cluster,
    boolean restricted,
    String queryId,
    String user,
    TraceContext trace,
    Cancellation cancellation) {
  /** A statement that is not traced. */
  public Request(
      Backup statement,
      Optional<String> cluster,
      boolean restricted,
      String queryId,
      String user,
      Cancellation cancellation) {
    this(statement, cluster, restricted, queryId, user, TraceContext.NONE, cancellation);
  }
}
