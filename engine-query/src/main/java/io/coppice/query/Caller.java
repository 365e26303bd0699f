package io.coppice.query;

import io.coppice.base.duty.TraceContext;
import io.coppice.query.system.ServerState;
import java.util.Optional;

/**
 * A server's client, whose statement is carried out.
 *
 * @param readOnly whether nothing may be changed, and only this user's statements may be killed
 * @param queryId by which the server knows the statement
 * @param progress run on any thread for each batch that is read or given; what it throws ends the
 *     statement
 * @param distributedDepth how many servers have passed the statement on; 0 for a client's own
 * @param initialUser the user in whose name another server says that it sends the statement
 * @param trace goes with a statement that is queued for other hosts, and into their logs
 */
public record Caller(
    ServerState server,
    String user,
    boolean readOnly,
    String queryId,
    Runnable progress,
    int distributedDepth,
    Optional<String> initialUser,
    TraceContext trace) {
  /** A client whose statement is not traced. */
  public Caller(
      ServerState server,
      String user,
      boolean readOnly,
      String queryId,
      Runnable progress,
      int distributedDepth,
      Optional<String> initialUser) {
    this(
        server,
        user,
        readOnly,
        queryId,
        progress,
        distributedDepth,
        initialUser,
        TraceContext.NONE);
  }

  /** A client that names no other user. */
  public Caller(
      ServerState server,
      String user,
      boolean readOnly,
      String queryId,
      Runnable progress,
      int distributedDepth) {
    this(server, user, readOnly, queryId, progress, distributedDepth, Optional.empty());
  }

  /** A client that sends a statement in its own name. */
  public Caller(
      ServerState server, String user, boolean readOnly, String queryId, Runnable progress) {
    this(server, user, readOnly, queryId, progress, 0);
  }
}
