package io.coppice.bench;

import io.coppice.engine.Engine;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Times queries in Coppice, without and with the cache of columns, and in its peers. The variants
 * take turns, and the least time of each counts. Every query begins with an empty cache of the
 * default size, and fills it before it is timed. For one thread.
 */
public final class QueryTimer {
  private final Engine engine;
  private final Session uncached;
  private final Session cached;
  private final WarmUp warmUp;

  /**
   * The milliseconds that a query takes in each engine. A figure that was not measured is NaN.
   *
   * @param uncached Coppice's time without the cache of columns
   * @param cached its time with that cache
   * @param cacheBytes the heap that the cache took for this query alone
   * @param serialShare of the CPU time without and with the cache; see {@link SerialShare}
   */
  public record Times(
      double uncached,
      double cached,
      double cacheBytes,
      double serialShare,
      double chdb,
      double duckdb) {
    /** The head of a Markdown table of {@link #row}s. */
    static final String HEAD =
        "| | no cache, ms | cache, ms | cache, MB | serial, % | chDB, ms | DuckDB, ms | no cache :"
            + " chDB | cache : chDB | no cache : DuckDB | cache : DuckDB |\n"
            + "|---".repeat(11)
            + "|";

    /** The times of work that the cache has no part in, such as a load. */
    static Times withoutCache(double coppice, double chdb, double duckdb) {
      return new Times(coppice, Double.NaN, Double.NaN, Double.NaN, chdb, duckdb);
    }

    /**
     * The geometric mean of each time, the largest size of the cache, and the mean serial share.
     */
    static Times mean(List<Times> all) {
      return new Times(
          mean(all, Times::uncached),
          mean(all, Times::cached),
          all.stream().mapToDouble(Times::cacheBytes).max().orElse(Double.NaN),
          all.stream().mapToDouble(Times::serialShare).average().orElse(Double.NaN),
          mean(all, Times::chdb),
          mean(all, Times::duckdb));
    }

    /** The geometric mean of a figure. */
    public static <T> double mean(List<T> all, ToDoubleFunction<T> figure) {
      return Math.exp(all.stream().mapToDouble(figure).map(Math::log).average().orElse(Double.NaN));
    }

    /** The smaller of two times, of which the first may be missing. */
    public static double least(double before, double now) {
      return Double.isNaN(before) ? now : Math.min(before, now);
    }

    double uncachedRatio() {
      return chdb / uncached;
    }

    double cachedRatio() {
      return chdb / cached;
    }

    /** A row under the {@link #HEAD}. A ratio above 1 means that Coppice is faster. */
    String row(String name) {
      return String.format(
              Locale.ROOT,
              "| %s | %.2f | %.2f | %.1f | %.0f | %.2f | %.2f | %.2f | %.2f | %.2f | %.2f |",
              name,
              uncached,
              cached,
              cacheBytes / 1e6,
              100 * serialShare,
              chdb,
              duckdb,
              uncachedRatio(),
              cachedRatio(),
              duckdb / uncached,
              duckdb / cached)
          .replace("| NaN ", "| ");
    }
  }

  /** Does something once. */
  public interface Timed {
    /** Stands for a peer that takes no part. */
    Timed NONE = () -> Double.NaN;

    double millis() throws IOException;
  }

  /** Runs a query once in a session. */
  public interface Run {
    double millis(Session session) throws IOException;
  }

  /** Repeats a query until the JIT has compiled its code. */
  public interface WarmUp {
    void repeat(Timed query) throws IOException;

    static WarmUp forMillis(double millis) {
      return query -> {
        for (double spent = 0; spent < millis; ) {
          spent += query.millis();
        }
      };
    }
  }

  public QueryTimer(Engine engine, WarmUp warmUp) throws IOException {
    this(engine, new Session(engine), warmUp);
  }

  /** Times queries under the settings of a session. */
  public QueryTimer(Engine engine, Session session, WarmUp warmUp) throws IOException {
    this.engine = engine;
    this.warmUp = warmUp;
    uncached = session.copy();
    uncached.execute("SET use_columns_cache = 0").close();
    cached = session;
  }

  /** A session that does not use the cache. */
  public Session uncached() {
    return uncached;
  }

  /** Measures beside chDB, if the peer is not null. */
  Times measure(String sql, int rounds, ChdbPeer peer) throws IOException {
    return measure(session -> Answers.millis(sql, session), rounds, 0, in(peer, sql), Timed.NONE);
  }

  /** Measures for so many rounds, and until the uncached runs have taken {@code minMillis}. */
  public Times measure(Run query, int rounds, double minMillis, Timed chdb, Timed duckdb)
      throws IOException {
    engine.columnCache().clear();
    // The third read keeps what the second has deferred, so that no filling slows a peer.
    for (int read = 0; rounds > 0 && read < 3; read++) {
      query.millis(cached);
    }
    warmUp.repeat(() -> query.millis(uncached) + query.millis(cached));
    Times times = Times.withoutCache(Double.NaN, Double.NaN, Double.NaN);
    SerialShare serial = new SerialShare();
    double spent = 0;
    for (int round = 0; round < rounds || spent < minMillis; round++) {
      double took = serial.millis(() -> query.millis(uncached));
      spent += took;
      times =
          new Times(
              Times.least(times.uncached(), took),
              Times.least(times.cached(), serial.millis(() -> query.millis(cached))),
              (double) engine.columnCache().sizeBytes(),
              serial.share(),
              Times.least(times.chdb(), chdb.millis()),
              Times.least(times.duckdb(), duckdb.millis()));
    }
    return times;
  }

  /** A query in chDB, which may be null. */
  static Timed in(ChdbPeer peer, String sql) {
    return peer == null ? Timed.NONE : () -> Answers.millis(sql, peer);
  }

  /** A query in DuckDB, which may be null. */
  public static Timed in(DuckDbTables duckdb, String sql) {
    return duckdb == null ? Timed.NONE : () -> duckdb.ask(sql);
  }
}
