package io.coppice.server.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Transaction;
import io.coppice.engine.access.UserLimits;
import io.coppice.language.setting.LimitKeys;
import io.coppice.query.Session;
import io.coppice.server.admission.Admission;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The sessions that clients name by {@code session_id}, each user's apart. Thread-safe. */
final class Sessions {
  private static final int MAX_FOR_USER = 10_000;
  private static final int LONGEST_SECONDS = 3600;
  private static final Duration FAILED_TRANSACTION_KEPT = Duration.ofDays(1);

  private final TimeSource time;
  private final Admission admission;

  @GuardedBy("this")
  private final Map<List<String>, Kept> kept = new HashMap<>();

  /**
   * @param counted empty after the timeout, when only a failed transaction is left
   */
  private record Kept(
      Session session, Optional<UserLimits.OpenSession> counted, boolean used, long untilNanos) {}

  /** A session that one request has, until it is closed. */
  record Lease(Session session, Runnable release) implements AutoCloseable {
    @Override
    public void close() {
      release.run();
    }
  }

  Sessions(Admission admission) {
    this.admission = admission;
    time = admission.engine().config().time();
  }

  /**
   * The session of a request.
   *
   * @throws EngineException SESSION_IS_LOCKED while another has it; SESSION_NOT_FOUND;
   *     USER_SESSION_LIMIT_EXCEEDED
   */
  synchronized Lease take(RequestParameters asked) {
    Session first = admission.session(asked.user());
    Optional<String> id = asked.parameter("session_id");
    if (id.isEmpty()) {
      if (first.setting(LimitKeys.MAX_SESSIONS_FOR_USER.name()).isPresent()) {
        endExpired();
      }
      UserLimits.OpenSession counted = first.open();
      return new Lease(
          first,
          () -> {
            counted.close();
            first.end();
          });
    }
    String seconds = asked.parameter("session_timeout").orElse("60");
    if (!seconds.matches("[0-9]{1,4}") || Integer.parseInt(seconds) > LONGEST_SECONDS) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "session_timeout = %s, expected at most %d seconds",
          seconds,
          LONGEST_SECONDS);
    }
    endExpired();
    List<String> key = key(asked, id.get());
    Kept known = kept.get(key);
    long open =
        known != null
            ? 0
            : kept.keySet().stream().filter(one -> one.get(0).equals(key.get(0))).count();
    if (known == null && (asked.flag("session_check") || open == MAX_FOR_USER)) {
      throw EngineException.of(
          ErrorCode.SESSION_NOT_FOUND,
          "session %s does not exist or has expired, and %d of at most %d sessions of this"
              + " user are open; leave out session_check to begin a new session. If the user is at"
              + " that limit, reuse an open session or wait until one expires",
          id.get(),
          open,
          MAX_FOR_USER);
    }
    if (known != null && known.used()) {
      throw EngineException.of(
          ErrorCode.SESSION_IS_LOCKED,
          "another request is using session %s; wait for that request, or use another session_id",
          id.get());
    }
    boolean closes = asked.flag("close_session");
    Session session = known == null ? first : known.session();
    UserLimits.OpenSession counted =
        Optional.ofNullable(known).flatMap(Kept::counted).orElseGet(session::open);
    kept.put(key, new Kept(session, Optional.of(counted), true, 0));
    return new Lease(
        session,
        () -> {
          if (closes) {
            session.end();
          }
          release(key, session, Duration.ofSeconds(closes ? 0 : Integer.parseInt(seconds)));
        });
  }

  /** The session that a request names, if it exists. Another request may be using it. */
  synchronized Optional<Session> find(RequestParameters asked) {
    return asked.parameter("session_id").map(id -> kept.get(key(asked, id))).map(Kept::session);
  }

  /** Whether a session of a request's user has a transaction. */
  synchronized boolean anyTransaction(RequestParameters asked) {
    String user = Admission.identity(asked.user());
    return kept.entrySet().stream()
        .anyMatch(
            one ->
                one.getKey().get(0).equals(user)
                    && one.getValue().session().transaction().isPresent());
  }

  private static List<String> key(RequestParameters asked, String id) {
    return List.of(Admission.identity(asked.user()), User.hash(id));
  }

  private synchronized void endExpired() {
    long now = time.monotonicNanos();
    for (var all = kept.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<List<String>, Kept> entry = all.next();
      Kept one = entry.getValue();
      long overdueNanos = now - one.untilNanos();
      if (one.used() || overdueNanos < 0) {
        continue;
      }
      one.counted().ifPresent(UserLimits.OpenSession::close);
      Optional<Transaction> open = one.session().transaction();
      // In a new session, the client's next statements would be committed one by one.
      if (open.isPresent() && overdueNanos < FAILED_TRANSACTION_KEPT.toNanos()) {
        if (one.counted().isPresent()) {
          open.get()
              .fail(
                  new EngineException(
                      ErrorCode.TIMEOUT_EXCEEDED,
                      "the transaction's HTTP session has timed out, because no request used it"
                          + " within session_timeout"));
          one.session().dropTemporaryTables();
          entry.setValue(new Kept(one.session(), Optional.empty(), false, one.untilNanos()));
        }
      } else {

        one.session().end();
        all.remove();
      }
    }
  }

  private synchronized void release(List<String> key, Session session, Duration timeout) {
    kept.put(
        key,
        new Kept(
            session, kept.get(key).counted(), false, time.monotonicNanos() + timeout.toNanos()));
    if (timeout.isZero()) {
      endExpired();
    }
  }
}
