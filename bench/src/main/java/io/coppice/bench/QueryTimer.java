package io.coppice.bench;

import static io.coppice.bench.QueryTimes.least;

import io.coppice.engine.Engine;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;

/**
 * Times queries in Coppice, without and with the cache of columns, and in its peers. The variants
 * take turns, and the least time of each counts. Every query begins with an empty cache of the
 * default size, and fills it before it is timed. For one thread.
 */
final class QueryTimer {
  private final Engine engine;
  private final Session uncached;
  private final Session cached;
  private final WarmUp warmUp;

  /** Does something once. */
  interface Timed {
    /** Stands for a peer that takes no part. */
    Timed NONE = () -> Double.NaN;

    double millis() throws IOException;
  }

  /** Runs a query once in a session. */
  interface Run {
    double millis(Session session) throws IOException;
  }

  /** Repeats a query until the JIT has compiled its code. */
  interface WarmUp {
    void repeat(Timed query) throws IOException;

    static WarmUp forMillis(double millis) {
      return query -> {
        for (double spent = 0; spent < millis; ) {
          spent += query.millis();
        }
      };
    }
  }

  QueryTimer(Engine engine, WarmUp warmUp) throws IOException {
    this.engine = engine;
    this.warmUp = warmUp;
    uncached = new Session(engine);
    uncached.execute("SET use_columns_cache = 0").close();
    cached = new Session(engine);
  }

  /** A session that does not use the cache. */
  Session uncached() {
    return uncached;
  }

  /** Measures beside chDB, if the peer is not null. */
  QueryTimes measure(String sql, int rounds, ChdbPeer peer) throws IOException {
    return measure(session -> Answers.millis(sql, session), rounds, 0, in(peer, sql), Timed.NONE);
  }

  /** Measures for so many rounds, and until the uncached runs have taken {@code minMillis}. */
  QueryTimes measure(Run query, int rounds, double minMillis, Timed chdb, Timed duckdb)
      throws IOException {
    engine.columnCache().clear();
    for (int read = 0; rounds > 0 && read < 2; read++) { // a column enters on its second read
      query.millis(cached);
    }
    warmUp.repeat(() -> query.millis(uncached) + query.millis(cached));
    QueryTimes times = QueryTimes.withoutCache(Double.NaN, Double.NaN, Double.NaN);
    double spent = 0;
    for (int round = 0; round < rounds || spent < minMillis; round++) {
      double took = query.millis(uncached);
      spent += took;
      times =
          new QueryTimes(
              least(times.uncached(), took),
              least(times.cached(), query.millis(cached)),
              (double) engine.columnCache().sizeBytes(),
              least(times.chdb(), chdb.millis()),
              least(times.duckdb(), duckdb.millis()));
    }
    return times;
  }

  /** A query in chDB, which may be null. */
  static Timed in(ChdbPeer peer, String sql) {
    return peer == null ? Timed.NONE : () -> Answers.millis(sql, peer);
  }

  /** A query in DuckDB, which may be null. */
  static Timed in(DuckDbTables duckdb, String sql) {
    return duckdb == null ? Timed.NONE : () -> duckdb.ask(sql);
  }
}
