package io.coppice.coordination;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/**
 * An ensemble that counts the calls made through it and keeps the latest, without their data.
 * Closing it closes the ensemble behind it. Thread-safe.
 */
public final class CallLog implements Ensemble {
  private static final int DEFAULT_ENTRIES = 10_000;

  private final Ensemble ensemble;
  private final TimeSource time;
  private final int maxEntries;
  private final long maxAgeMillis;
  private final LongAdder waits = new LongAdder();
  private final LongAdder transactions = new LongAdder();
  private final LongAdder reads = new LongAdder();

  /** Its own lock. */
  private final Deque<Entry> entries = new ArrayDeque<>();

  private final Object sessionLock = new Object();
  private Logged current;

  /**
   * Calls since the beginning.
   *
   * @param waits round trips, each with any number of transactions or reads
   */
  public record Counts(long waits, long transactions, long reads) {
    /** What has come since an earlier count. */
    public Counts since(Counts earlier) {
      return new Counts(
          waits - earlier.waits, transactions - earlier.transactions, reads - earlier.reads);
    }
  }

  /**
   * One operation or read, and what came of it.
   *
   * @param wallMillis when the answer came
   * @param durationNanos of the whole round trip
   * @param operation the name of an {@link Op.Kind}, or GET, LIST or SYNC
   * @param path of a sequential node that was made, with its number
   * @param index in its transaction, or among the reads sent together
   * @param count of operations in its transaction, or of reads sent together
   * @param outcome OK, the name of a {@link MultiResult.Reason}, ROLLED_BACK because of another
   *     operation, or UNKNOWN
   */
  public record Entry(
      long wallMillis,
      long durationNanos,
      long sessionId,
      String operation,
      String path,
      int index,
      int count,
      boolean watched,
      String outcome) {}

  /** Keeps 10 000 entries for an hour. */
  public CallLog(Ensemble ensemble, TimeSource time) {
    this(ensemble, time, DEFAULT_ENTRIES, Duration.ofHours(1));
  }

  /** Keeps at most {@code maxEntries}, none longer than {@code maxAge}. */
  public CallLog(Ensemble ensemble, TimeSource time, int maxEntries, Duration maxAge) {
    Check.argument(maxEntries >= 0, "%d entries", maxEntries);
    this.ensemble = ensemble;
    this.time = time;
    this.maxEntries = maxEntries;
    this.maxAgeMillis = maxAge.toMillis();
  }

  /** What was sent so far. */
  public Counts counts() {
    return new Counts(waits.sum(), transactions.sum(), reads.sum());
  }

  /** What is kept, the oldest first. */
  public List<Entry> recent() {
    synchronized (entries) {
      trim(time.wallMillis());
      return List.copyOf(entries);
    }
  }

  private void trim(long nowMillis) {
    while (entries.size() > maxEntries
        || !entries.isEmpty() && nowMillis - entries.getFirst().wallMillis() > maxAgeMillis) {
      entries.removeFirst();
    }
  }

  private void keep(Entry entry) {
    synchronized (entries) {
      entries.addLast(entry);
      trim(entry.wallMillis());
    }
  }

  @SuppressWarnings("ReferenceEquality")
  @Override
  public Coordinator session() {
    Coordinator session = ensemble.session();
    synchronized (sessionLock) {
      if (current != null && current.session == session) {
        return current;
      }
      Logged logged = new Logged(session);
      if (!session.ended()) { // a slow caller must not displace the session that followed its own
        current = logged;
      }
      return logged;
    }
  }

  @Override
  public void close() {
    ensemble.close();
  }

  private final class Logged extends ForwardingCoordinator {
    Logged(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> sent) {
      long startNanos = time.monotonicNanos();
      List<MultiResult> results = session.pipeline(sent);
      long nanos = time.monotonicNanos() - startNanos;
      long now = time.wallMillis();
      waits.add(sent.isEmpty() ? 0 : 1);
      transactions.add(sent.size());
      for (int t = 0; t < sent.size(); t++) {
        List<Op> ops = sent.get(t);
        for (int i = 0; i < ops.size(); i++) {
          String path = ops.get(i).path();
          String outcome = "UNKNOWN";
          if (results.get(t) instanceof MultiResult.Committed committed) {
            path = committed.paths().get(i);
            outcome = "OK";
          } else if (results.get(t) instanceof MultiResult.Refused refused) {
            outcome = refused.index() == i ? refused.reason().name() : "ROLLED_BACK";
          }
          keep(
              new Entry(
                  now,
                  nanos,
                  sessionId(),
                  ops.get(i).kind().name(),
                  path,
                  i,
                  ops.size(),
                  false,
                  outcome));
        }
      }
      return results;
    }

    @Override
    public List<Optional<Znode>> read(List<Read> sent) {
      long startNanos = time.monotonicNanos();
      List<Optional<Znode>> found = List.of();
      try {
        found = session.read(sent);
        return found;
      } finally {
        long nanos = time.monotonicNanos() - startNanos;
        long now = time.wallMillis();
        waits.add(sent.isEmpty() ? 0 : 1);
        reads.add(sent.size());
        for (int i = 0; i < sent.size(); i++) {
          Read read = sent.get(i);
          String outcome =
              found.isEmpty() ? "UNKNOWN" : found.get(i).isPresent() ? "OK" : "NO_NODE";
          keep(
              new Entry(
                  now,
                  nanos,
                  sessionId(),
                  read.ofChildren() ? "LIST" : "GET",
                  read.path(),
                  i,
                  sent.size(),
                  read.watch().isPresent(),
                  outcome));
        }
      }
    }

    @Override
    public void sync() {
      long startNanos = time.monotonicNanos();
      String outcome = "UNKNOWN";
      try {
        session.sync();
        outcome = "OK";
      } finally {
        waits.increment();
        long nanos = time.monotonicNanos() - startNanos;
        keep(new Entry(time.wallMillis(), nanos, sessionId(), "SYNC", "/", 0, 1, false, outcome));
      }
    }
  }
}
