package io.coppice.query.exec;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.CachedColumns;
import io.coppice.engine.Engine;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** Asks a query in each state of the cache of columns. */
final class CacheStates {
  private final Engine engine;
  private final Session session;
  private final CachedColumns cache;

  CacheStates(Engine engine, Session session) {
    this.engine = engine;
    this.session = session;
    this.cache = engine.columnCache();
  }

  /** The sorted rows, or the number of the error. */
  List<String> answer(String query) throws IOException {
    try {
      return Texts.tsv(session, engine.allocator(), query).lines().sorted().toList();
    } catch (EngineException e) {
      if (e.code() == ErrorCode.LOGICAL_ERROR) {
        throw new AssertionError(query, e);
      }
      return List.of("error " + e.code().number());
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(query, e);
    }
  }

  static boolean isError(List<String> answer) {
    return answer.size() == 1 && answer.get(0).startsWith("error ");
  }

  List<String> withoutCache(String query) throws IOException {
    session.update("SET use_columns_cache = 0");
    try {
      return answer(query);
    } finally {
      session.update("SET use_columns_cache = 1");
    }
  }

  /**
   * Describes the first state in which a query has another answer than expected.
   *
   * @param clearing whether to go through the states that begin with an empty cache too
   */
  Optional<String> difference(String query, List<String> expected, boolean clearing)
      throws IOException {
    Map<String, List<String>> answers = new LinkedHashMap<>();
    answers.put("as it was", answer(query));
    answers.put("off", withoutCache(query));
    if (clearing) {
      answers.put("evicting", whileEvicting(query));
      cache.clear();
      answers.put("cold", answer(query));
    }
    answers.put("filling", answer(query));
    answers.put("hot", answer(query));
    return answers.entrySet().stream()
        .filter(state -> !state.getValue().equals(expected))
        .findFirst()
        .map(state -> "cache " + state.getKey() + ": " + describe(expected, state.getValue()));
  }

  private List<String> whileEvicting(String query) throws IOException {
    long limit = cache.limitBytes();
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Void> changing =
        CompletableFuture.runAsync(
            () -> {
              for (Random random = new Random(query.hashCode()); !done.get(); ) {
                cache.setLimitBytes(1L << 12 + random.nextInt(8));
                LockSupport.parkNanos(100_000); // leaves the processor to the query
              }
            },
            work -> new Thread(work, "changes the limit").start());
    try {
      List<String> first = answer(query);
      List<String> second = answer(query);
      return first.equals(second) ? first : List.of("unstable: " + describe(first, second));
    } finally {
      done.set(true);
      changing.join();
      cache.setLimitBytes(limit);
    }
  }

  private static String describe(List<String> expected, List<String> found) {
    int row = 0;
    while (row < Math.min(expected.size(), found.size())
        && expected.get(row).equals(found.get(row))) {
      row++;
    }
    return "expected %s rows, found %s%n  expected %.300s%n  found    %.300s"
        .formatted(
            expected.size(),
            found.size(),
            row < expected.size() ? expected.get(row) : "no more",
            row < found.size() ? found.get(row) : "no more");
  }
}
