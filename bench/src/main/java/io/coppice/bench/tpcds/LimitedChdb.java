package io.coppice.bench.tpcds;

import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.PeerException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * Times queries in chDB within limits of time and memory, and notes those that fail. For one
 * thread.
 */
final class LimitedChdb implements AutoCloseable {
  private static final String SETTINGS =
      """
      SET join_use_nulls = 1, group_by_use_nulls = 1, cast_keep_nullable = 1,
        union_default_mode = 'DISTINCT', intersect_default_mode = 'DISTINCT',
        except_default_mode = 'DISTINCT', joined_subquery_requires_alias = 0,
        use_query_condition_cache = 0,
        max_threads = %s, max_execution_time = %s, max_memory_usage = %s
      """;

  /** How long chDB may overrun its own limit before its process is ended. */
  private static final Duration GRACE = Duration.ofSeconds(5);

  private final Path directory;
  private final String settings;
  private final Duration timeout;
  private final Map<String, String> failures = new TreeMap<>();
  private ChdbPeer peer;

  LimitedChdb(Path directory, int threads, int maxSeconds, long maxBytes) {
    this.directory = directory;
    this.settings = SETTINGS.formatted(threads, maxSeconds, maxBytes);
    this.timeout = GRACE.plusSeconds(maxSeconds);
  }

  /** The time of a query, or NaN if it has failed now or before. */
  double millis(String name, String sql) {
    if (failures.containsKey(name)) {
      return Double.NaN;
    }
    if (peer == null) {
      peer = ChdbPeer.start(directory);
      peer.run("SELECT count() FROM system.parts"); // loads the tables
      peer.run(settings);
      peer.withTimeout(timeout);
    }
    try {
      ChdbPeer.Answer answer = peer.ask(sql, "Null");
      if (answer.ok()) {
        return answer.millis();
      }
      failures.put(
          name,
          switch (answer.code()) {
            case 159, 160 -> "the time limit";
            case 241 -> "the memory limit";
            default -> "error " + answer.code();
          });
    } catch (PeerException e) {
      failures.put(name, e.getMessage().split(";", 2)[0]);
      close();
    }
    return Double.NaN;
  }

  /** The reason for each query that has failed. */
  Map<String, String> failures() {
    return failures;
  }

  @Override
  public void close() {
    if (peer != null) {
      peer.close();
      peer = null;
    }
  }
}
