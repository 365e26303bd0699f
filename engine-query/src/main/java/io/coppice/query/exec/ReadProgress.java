package io.coppice.query.exec;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineStatistics;
import io.coppice.engine.Event;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.write.Workers;
import io.coppice.query.profile.Meter;
import io.coppice.query.profile.Profile;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * What a statement has read so far. The statement counts, batch by batch, and ends where it does so
 * once it was cancelled or the thread interrupted; any thread may ask.
 */
public final class ReadProgress {
  public static final String MAX_ROWS = "max_rows_to_read";

  private final LongAdder rows = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private final AtomicLong expectedRows = new AtomicLong();
  private final AtomicLong temporaryBytes = new AtomicLong();
  private final ColumnCache.Statement scans;
  private final Cancellation cancellation;
  private volatile boolean tookEffect;
  private final Runnable progress;
  private final Optional<EngineStatistics> statistics;
  private final Optional<ReadProgress> whole;
  private final long mostRows;
  private final long mostBytes;
  private final boolean breaks;
  private volatile boolean anyBreaks;
  private final AtomicReference<Workers> workers = new AtomicReference<>();
  private boolean checksView;
  private volatile boolean onlyAnswers;
  private volatile boolean hiddenValues;
  private boolean ignoresBreaks;
  private Optional<Profile> profile = Optional.empty();

  public ReadProgress(Cancellation cancellation, Runnable progress) {
    this(cancellation, progress, Optional.empty());
  }

  /** A counter that also adds to the events of an engine, as that of a session's statement does. */
  public ReadProgress(
      Cancellation cancellation, Runnable progress, Optional<EngineStatistics> statistics) {
    this.statistics = statistics;
    this.cancellation = cancellation;
    this.progress = progress;
    this.whole = Optional.empty();
    this.scans = new ColumnCache.Statement();
    this.mostRows = 0;
    this.mostBytes = 0;
    this.breaks = false;
  }

  private ReadProgress(ReadProgress whole, long mostRows, long mostBytes, boolean breaks) {
    this.cancellation = whole.cancellation;
    this.statistics = Optional.empty();
    this.progress = whole.progress;
    this.whole = Optional.of(whole);
    this.scans = whole.scans;
    this.mostRows = mostRows;
    this.mostBytes = mostBytes;
    this.breaks = breaks;
    this.profile = whole.profile;
    if (breaks) {
      whole.root().anyBreaks = true;
    }
  }

  /**
   * A counter that adds to this one, with the limits that the settings name.
   *
   * @param breaking whether reads end at a limit, instead of failing beyond it
   */
  public ReadProgress limitedBy(Map<String, Literal> settings, boolean breaking) {
    long rowLimit = LimitKeys.MAX_ROWS_TO_READ.in(settings);
    long byteLimit = LimitKeys.MAX_BYTES_TO_READ.in(settings);
    return rowLimit == 0 && byteLimit == 0
        ? this
        : new ReadProgress(this, rowLimit, byteLimit, breaking);
  }

  /** A counter that adds to this one, whose reads fail at the limits instead of ending there. */
  public ReadProgress withoutBreaks(Map<String, Literal> settings) {
    if (!mayBreak()) {
      return this;
    }
    ReadProgress strict =
        new ReadProgress(
            this,
            LimitKeys.MAX_ROWS_TO_READ.in(settings),
            LimitKeys.MAX_BYTES_TO_READ.in(settings),
            false);
    strict.ignoresBreaks = true;
    return strict;
  }

  /** A counter that adds to this one, for a query that EXPLAIN ANALYZE runs. */
  public ReadProgress measuredBy(Profile given) {
    ReadProgress measured = new ReadProgress(this, 0, 0, false);
    measured.profile = Optional.of(given);
    return measured;
  }

  /** A counter that adds to this one, for reads that EXPLAIN ANALYZE must not show. */
  public ReadProgress concealed() {
    if (profile.isEmpty()) {
      return this;
    }
    profile.get().conceal();
    ReadProgress concealed = new ReadProgress(this, 0, 0, false);
    concealed.profile = Optional.empty();
    return concealed;
  }

  /** Notes that the statement may compute with values that its user cannot read. */
  public void noteHiddenValues() {
    root().hiddenValues = true;
  }

  public boolean hasHiddenValues() {
    return root().hiddenValues;
  }

  /** The meter of the operator that this thread works for under EXPLAIN ANALYZE. */
  public Meter meter() {
    return profile.isPresent() ? profile.get().current() : Meter.NONE;
  }

  /**
   * Whether reads may have to end early. They then go batch by batch, and ask {@link #exhausted}.
   */
  public boolean mayBreak() {
    return breaks || (!ignoresBreaks && whole.isPresent() && whole.get().mayBreak());
  }

  /** Whether a read must end here. */
  public boolean exhausted() {
    boolean reached =
        (mostRows > 0 && rows() >= mostRows) || (mostBytes > 0 && bytes() >= mostBytes);
    return (breaks && reached) || (!ignoresBreaks && whole.isPresent() && whole.get().exhausted());
  }

  /** Whether any part of the statement so far may end its reads at a limit, here or on a shard. */
  public boolean mayBePartial() {
    return root().anyBreaks;
  }

  private ReadProgress root() {
    return whole.map(ReadProgress::root).orElse(this);
  }

  /** A counter for planning the query of a view without running it. The sets of IN stay empty. */
  public static ReadProgress ofViewCheck(Cancellation cancellation) {
    ReadProgress read = new ReadProgress(cancellation, () -> {});
    read.checksView = true;
    return read;
  }

  /** Whether this comes from {@link #ofViewCheck}. */
  public boolean checksView() {
    return root().checksView;
  }

  /** Notes that the statement only gives its rows to the client, or that their order is free. */
  public void noteOnlyAnswers() {
    root().onlyAnswers = true;
  }

  /** Whether the rows may go into a table, where their order decides which of them stay. */
  public boolean mayStoreRows() {
    return !root().onlyAnswers;
  }

  /** False where the engine runs or checks the query of a view by itself. */
  public boolean isOfSession() {
    return root().statistics.isPresent();
  }

  /** The statement as the cache of columns knows it. */
  public ColumnCache.Statement scans() {
    return scans;
  }

  /**
   * The statement's threads. They are asked for once, because their scheduling depends on its age.
   */
  public Workers workers(Supplier<Workers> first) {
    return root().workers.updateAndGet(known -> known == null ? first.get() : known);
  }

  /** What ends the statement. */
  public Cancellation cancellation() {
    return cancellation;
  }

  /**
   * Counts what was read.
   *
   * @throws EngineException QUERY_WAS_CANCELLED, TOO_MANY_ROWS or TOO_MANY_BYTES
   */
  public void add(long moreRows, long moreBytes) {
    whole.ifPresentOrElse(all -> all.add(moreRows, moreBytes), this::refuseIfCancelled);
    rows.add(moreRows);
    bytes.add(moreBytes);
    if (statistics.isPresent()) {
      statistics.get().count(Event.SELECTED_ROWS, moreRows);
      statistics.get().count(Event.SELECTED_BYTES, moreBytes);
    }
    if (breaks) {
      return;
    }
    if (mostRows > 0 && rows() > mostRows) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_ROWS,
          "the query reads more than %s = %d rows; filter by the table's key, or raise that setting",
          LimitKeys.MAX_ROWS_TO_READ,
          mostRows);
    }
    if (mostBytes > 0 && bytes() > mostBytes) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_BYTES,
          "the query reads more than %s = %d bytes; filter by the table's key, or raise"
              + " that setting",
          LimitKeys.MAX_BYTES_TO_READ,
          mostBytes);
    }
  }

  /**
   * Ends the statement if it was cancelled, or the thread that asks was interrupted.
   *
   * @throws EngineException QUERY_WAS_CANCELLED
   */
  public void refuseIfCancelled() {
    progress.run();
    if (!tookEffect) {
      cancellation.check();
      return;
    }
    try (Cancellation.Binding finishing = Cancellation.finishing()) {
      cancellation.check();
    }
  }

  /**
   * Says that the statement has made its changes, so that an interrupt does not fail its result.
   */
  public void tookEffect() {
    tookEffect = true;
  }

  /** Changes the size of the statement's temporary files, and returns it. */
  long addTemporaryBytes(long more) {
    return whole.isPresent() ? whole.get().addTemporaryBytes(more) : temporaryBytes.addAndGet(more);
  }

  /** Rows of tables, files, table functions and the data of an INSERT. */
  public long rows() {
    return rows.sum();
  }

  /** Announces rows that a source is about to read. */
  public void expect(long moreRows) {
    if (moreRows > 0) {
      root()
          .expectedRows
          .accumulateAndGet(moreRows, (sum, more) -> sum + more < 0 ? Long.MAX_VALUE : sum + more);
    }
  }

  /** The rows that the statement is known to read in all, unless a LIMIT ends it. It only grows. */
  public long totalRows() {
    return Math.max(root().expectedRows.get(), rows());
  }

  /** The bytes of the rows that were read, as they are held in memory. */
  public long bytes() {
    return bytes.sum();
  }

  /** Adds the growing totals of one scan to a statement's progress. Confined to one thread. */
  static final class OfScan {
    private final ReadProgress progress;
    private long rowsExpected;
    private long rowsCounted;
    private long bytesCounted;

    OfScan(ReadProgress progress) {
      this.progress = progress;
    }

    /** Throws if the statement is cancelled or beyond a limit. */
    void count(ScanReport report) {
      progress.expect(report.rowsChosen() - rowsExpected);
      rowsExpected = report.rowsChosen();
      progress.add(report.rowsRead() - rowsCounted, report.uncompressedBytes() - bytesCounted);
      rowsCounted = report.rowsRead();
      bytesCounted = report.uncompressedBytes();
    }
  }
}
