package io.coppice.query.profile;

import io.coppice.base.check.Internal;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.expression.Expression;
import io.coppice.parts.scan.Scan;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Measures one operator. Operators do not know of it: a thread {@linkplain #enter enters} the meter
 * before it builds or calls the operator. Until the thread leaves, the meter is charged with its
 * time, the allocators that it asks the context for, its tasks, its scans and its temporary files.
 * A plan that the thread opens meanwhile becomes a child of the meter.
 *
 * <p>Thread-safe.
 */
public final class Meter {
  /** The meter of a query that is not profiled. It records nothing, and wraps nothing. */
  public static final Meter NONE = new Meter(null, null, "", List.of(), false);

  private static final Span NO_SPAN = () -> {};

  /** Null in {@link #NONE}. */
  private final Profile profile;

  /** Null in the root. */
  private final Meter parent;

  private final String title;
  private List<String> details;
  private final boolean isInput;
  private final Map<Object, Meter> children = new LinkedHashMap<>();
  private final Map<String, ScanMeter> scans = new LinkedHashMap<>();
  private volatile boolean concealed;

  /** Null until it is asked for. */
  private BufferAllocator allocator;

  private String setName = "";
  private double estimatedRows = Double.NaN;
  private int runCount;
  private long rowCount;
  private long sizeBytes;
  private long heapBytes;
  private long spilledBytes;
  private int threadCount;
  private int maxThreadCount;
  private long busySinceNanos;
  private long busyNanos;

  /** The time during which a thread works for a meter. The same thread closes it. */
  public interface Span extends AutoCloseable {
    @Override
    void close();
  }

  Meter(Profile profile, Meter parent, String title, List<String> details, boolean isInput) {
    this.profile = profile;
    this.parent = parent;
    this.title = title;
    this.details = details;
    this.isInput = isInput;
  }

  /** Whether this is another meter than {@link #NONE}. */
  public boolean measures() {
    return profile != null;
  }

  /**
   * The meter of an operator whose rows this one takes.
   *
   * @param key identifies it among the children; the runs with an equal key add up
   */
  public Meter input(Object key, String inputTitle, List<String> inputDetails) {
    return child(key, () -> new Meter(profile, this, inputTitle, inputDetails, true));
  }

  /** The meter of a scalar subquery or of EXISTS. */
  public Meter subquery(Object key, String subqueryTitle) {
    return child(key, () -> new Meter(profile, this, subqueryTitle, List.of(), false));
  }

  /** The meter of the subquery of an IN, which ends with {@link #built}. */
  public Meter set(Object key) {
    return child(
        key,
        () -> {
          String name = profile.newSetName();
          Meter set = new Meter(profile, this, "CreatingSet (" + name + ")", List.of(), false);
          set.setName = name;
          return set;
        });
  }

  private Meter child(Object key, Supplier<Meter> make) {
    if (!measures()) {
      return NONE;
    }
    Meter child;
    synchronized (this) {
      child = children.computeIfAbsent(key, any -> make.get());
    }
    synchronized (child) {
      child.runCount++;
    }
    return child;
  }

  /** Adds a line to the details, once. */
  public synchronized void note(String line) {
    if (measures() && !details.contains(line)) {
      details = Stream.concat(details.stream(), Stream.of(line)).toList();
    }
  }

  /** Records how many rows the planner expects of one run; NaN if it cannot tell. */
  public synchronized void expect(double rows) {
    if (measures()) {
      estimatedRows = rows;
    }
  }

  /** Records the set that this meter's subquery has given. */
  public void built(Expression set, long memberCount, long memberBytes, long heldBytes) {
    if (measures()) {
      profile.name(set, setName);
      gave(memberCount, memberBytes);
      synchronized (this) {
        heapBytes = Math.max(heapBytes, heldBytes);
      }
    }
  }

  /** The name of a set that a subquery of this profile has given. */
  public Optional<String> setName(Expression set) {
    return measures() ? profile.setName(set) : Optional.empty();
  }

  /**
   * Stops measuring what happens inside the operator, because the user may not read all that it
   * reads. Its output and its time are still measured.
   */
  public void conceal() {
    if (measures()) {
      concealed = true;
      profile.conceal();
    }
  }

  boolean isConcealed() {
    return concealed;
  }

  /** Makes this thread work for this meter, in place of the one before. */
  public Span enter() {
    return measures() ? profile.enter(this) : NO_SPAN;
  }

  /** As {@link #enter}, for the operator that takes this one's rows. */
  public Span enterConsumer() {
    return parent == null ? NO_SPAN : parent.enter();
  }

  synchronized void threadEntered() {
    if (threadCount++ == 0) {
      busySinceNanos = profile.nowNanos();
    }
    maxThreadCount = Math.max(maxThreadCount, threadCount);
  }

  synchronized void threadLeft() {
    if (--threadCount == 0) {
      busyNanos += profile.nowNanos() - busySinceNanos;
    }
  }

  /** An executor whose tasks work for the meter of the thread that submits them. */
  public Executor over(Executor executor) {
    return measures() ? profile.over(executor) : executor;
  }

  /** The operator's own allocator; that of the statement if nothing is measured. */
  public BufferAllocator allocator(BufferAllocator ofStatement) {
    if (!measures()) {
      return ofStatement;
    }
    synchronized (this) {
      if (allocator == null) {
        allocator = profile.newAllocator();
      }
      return allocator;
    }
  }

  /** Counts a batch of the operator's output. */
  public void gave(VectorSchemaRoot batch) {
    long bytes = 0;
    for (FieldVector vector : batch.getFieldVectors()) {
      bytes += vector.getBufferSizeFor(batch.getRowCount());
    }
    gave(batch.getRowCount(), bytes);
  }

  /** As {@link #gave(VectorSchemaRoot)}. */
  @Internal
  public void gave(ColumnBatch batch) {
    gave(batch.rows(), BatchColumn.vectorBytes(batch.columns()));
  }

  private void gave(long rows, long bytes) {
    if (measures()) {
      synchronized (this) {
        rowCount += rows;
        sizeBytes += bytes;
      }
    }
  }

  /** Counts bytes that are written to a temporary file. */
  public void spilled(long bytes) {
    if (measures()) {
      synchronized (this) {
        spilledBytes += bytes;
      }
    }
  }

  /** A scan that reports to this meter under the name of its table or projection. */
  public Scan observing(Scan scan, String name) {
    if (!measures()) {
      return scan;
    }
    synchronized (this) {
      return scan.observedBy(scans.computeIfAbsent(name, ScanMeter::new));
    }
  }

  /** Counts rows of the output that were not made, because their consumer does without them. */
  public void gaveUnread(long rows) {
    gave(rows, 0);
  }

  /** The figures, once the query's rows are closed. */
  public synchronized Measurement measurement() {
    return new Measurement(
        title,
        details,
        isInput,
        concealed,
        runCount,
        profile.conceals() ? Double.NaN : estimatedRows * runCount,
        rowCount,
        sizeBytes,
        busyNanos,
        maxThreadCount,
        heapBytes + (allocator == null ? 0 : allocator.getPeakMemoryAllocation()),
        spilledBytes,
        scans.values().stream().flatMap(scan -> scan.measurement().stream()).toList(),
        children.values().stream().map(Meter::measurement).toList());
  }
}
