package io.coppice.engine.access;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Counts the sessions, running statements and memory of each user, and refuses what exceeds the
 * user's limits. All sessions without a user count as one user. Thread-safe.
 */
public final class UserLimits {
  private static final int SPARE_STATEMENTS = 4;
  private static final UUID NO_USER = new UUID(0, 0);

  @GuardedBy("this")
  private final Map<UUID, Integer> sessions = new HashMap<>();

  @GuardedBy("this")
  private final Map<UUID, Integer> statements = new HashMap<>();

  @GuardedBy("this")
  private final Map<UUID, Memory> memory = new HashMap<>();

  @GuardedBy("this")
  private int allStatements;

  /** The parent allocator of a user's running statements, and the limit that each has named. */
  private record Memory(BufferAllocator allocator, List<Long> limits) {}

  UserLimits() {}

  /** Whether a statement of any user runs. */
  @Internal
  public synchronized boolean hasStatements() {
    return allStatements > 0;
  }

  /** An open session. Closing it twice is harmless. */
  public final class OpenSession implements AutoCloseable {
    private final UUID user;
    private boolean closed;

    private OpenSession(UUID user) {
      this.user = user;
    }

    @Override
    public void close() {
      synchronized (UserLimits.this) {
        if (!closed) {
          closed = true;
          decrement(sessions, user);
        }
      }
    }
  }

  /** A running statement with its allocator. Its owner closes it once. */
  public final class RunningStatement implements AutoCloseable {
    private final UUID user;
    private final boolean counted;
    private final long userBytes;
    private final BufferAllocator allocator;

    private RunningStatement(
        UUID user, boolean counted, long userBytes, BufferAllocator allocator) {
      this.user = user;
      this.counted = counted;
      this.userBytes = userBytes;
      this.allocator = allocator;
      Heap.countStatements(1);
    }

    public BufferAllocator allocator() {
      return allocator;
    }

    @Override
    public void close() {
      try {
        allocator.close();
      } finally {
        Heap.countStatements(-1);
        end(this);
      }
    }
  }

  /**
   * Counts a session.
   *
   * @throws EngineException USER_SESSION_LIMIT_EXCEEDED
   */
  public synchronized OpenSession open(Optional<UUID> id, Map<String, Literal> settings) {
    UUID user = id.orElse(NO_USER);
    long max = LimitKeys.MAX_SESSIONS_FOR_USER.in(settings);
    if (max > 0 && sessions.getOrDefault(user, 0) >= max) {
      throw EngineException.of(
          ErrorCode.USER_SESSION_LIMIT_EXCEEDED,
          "the user has reached %s = %d; close a session first",
          LimitKeys.MAX_SESSIONS_FOR_USER,
          max);
    }
    sessions.merge(user, 1, Integer::sum);
    return new OpenSession(user);
  }

  /**
   * Begins a statement, whose allocator has the memory limits of the settings.
   *
   * @param counted whether it counts among the concurrent statements
   * @param urgent whether it lists or kills others, for which there are a few more slots
   * @param parent the allocator of all statements
   * @throws EngineException TOO_MANY_SIMULTANEOUS_QUERIES
   */
  public synchronized RunningStatement begin(
      Optional<UUID> id,
      Map<String, Literal> settings,
      boolean counted,
      boolean urgent,
      BufferAllocator parent) {
    UUID user = id.orElse(NO_USER);
    if (counted) {
      int spare = urgent ? SPARE_STATEMENTS : 0;
      requireBelow(
          LimitKeys.MAX_CONCURRENT_QUERIES_FOR_USER,
          settings,
          statements.getOrDefault(user, 0),
          spare);
      requireBelow(LimitKeys.MAX_CONCURRENT_QUERIES_FOR_ALL_USERS, settings, allStatements, spare);
    }
    long ownBytes = LimitKeys.MAX_MEMORY_USAGE.in(settings);
    long userBytes = LimitKeys.MAX_MEMORY_USAGE_FOR_USER.in(settings);
    BufferAllocator allocator =
        (userBytes > 0 ? allocatorOf(user, userBytes, parent) : parent)
            .newChildAllocator("statement", 0, ownBytes > 0 ? ownBytes : Long.MAX_VALUE);
    if (counted) {
      statements.merge(user, 1, Integer::sum);
      allStatements++;
    }
    return new RunningStatement(user, counted, userBytes, allocator);
  }

  /** The lowest limit among the running statements applies, so that none can lift another's. */
  private synchronized BufferAllocator allocatorOf(UUID user, long limit, BufferAllocator parent) {
    Memory shared =
        memory.computeIfAbsent(
            user, any -> new Memory(parent.newChildAllocator("user", 0, limit), new ArrayList<>()));
    shared.limits().add(limit);
    shared.allocator().setLimit(Collections.min(shared.limits()));
    return shared.allocator();
  }

  private synchronized void end(RunningStatement statement) {
    if (statement.counted) {
      decrement(statements, statement.user);
      allStatements--;
    }
    if (statement.userBytes > 0) {
      Memory shared = memory.get(statement.user);
      shared.limits().remove(Long.valueOf(statement.userBytes));
      if (shared.limits().isEmpty()) {
        memory.remove(statement.user).allocator().close();
      } else {
        shared.allocator().setLimit(Collections.min(shared.limits()));
      }
    }
  }

  private static void decrement(Map<UUID, Integer> counts, UUID user) {
    counts.computeIfPresent(user, (same, count) -> count == 1 ? null : count - 1);
  }

  private static void requireBelow(
      SettingKey<Long> key, Map<String, Literal> settings, int running, int spare) {
    long max = key.in(settings);
    if (max > 0 && running - spare >= max) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES,
          "%d statements are already running, and the limit %s is %d; try again when one"
              + " has finished",
          running,
          key,
          max);
    }
  }
}
