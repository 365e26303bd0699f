package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.stream.DirectMemory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * A scan whose tasks, each about a batch of one part, are read in any order and as often as wanted,
 * always from the same parts. A row is known by its task and its position in that task, so some
 * columns can be read first and others later. Tasks and positions ascend in the order of the scan.
 *
 * <p>Thread-safe; the caller closes it when no reader is in use.
 */
@Internal
public final class ScanTasks implements AutoCloseable {
  private final BufferAllocator allocator;
  private final AutoCloseable lease;
  private final Schema schema;
  private final Supplier<GranuleReader> filtering;
  private final Supplier<GranuleReader> unfiltered;
  private final List<GranuleReader.Task> tasks;
  private final Queue<AutoCloseable> owned = new ConcurrentLinkedQueue<>();
  private final BoundsPruning bounds;
  private final int maxThreads;
  private boolean closed;

  ScanTasks(
      BufferAllocator allocator,
      AutoCloseable lease,
      Schema schema,
      Supplier<GranuleReader> filtering,
      Supplier<GranuleReader> unfiltered,
      List<GranuleReader.Task> tasks,
      BoundsPruning bounds,
      int maxThreads) {
    this.bounds = bounds;
    this.maxThreads = maxThreads;
    this.allocator = allocator;
    this.lease = lease;
    this.schema = schema;
    this.filtering = filtering;
    this.unfiltered = unfiltered;
    this.tasks = tasks;
  }

  /** How many threads may read at once within the memory. */
  public int maxThreads() {
    return maxThreads;
  }

  /** How many tasks there are. */
  public int count() {
    return tasks.size();
  }

  /** The rows of a task, whether they pass the condition or not. */
  public int rowCount(int task) {
    return tasks.get(task).rows();
  }

  /**
   * Values among which are the first and the last of a column in a task, in any direction. Empty
   * unless the scan has {@linkplain Scan#notingBounds noted} them before.
   */
  public Optional<Values> extremes(int task, String column) throws IOException {
    return bounds.extremes(tasks.get(task), column);
  }

  /**
   * A reader of some of the scan's columns, which is closed with this.
   *
   * @param filtered whether it leaves out rows that fail the condition or are deleted
   */
  public Reader reader(List<String> columns, boolean filtered) {
    GranuleReader granules = (filtered ? filtering : unfiltered).get();
    owned.add(granules);
    return new Reader(granules, new Schema(columns.stream().map(schema::findField).toList()));
  }

  /** Takes the rows of a task in pieces, in their order. */
  public interface Sink {
    /** Takes rows, one at least, which are borrowed for the call. */
    void add(ColumnBatch piece) throws IOException;
  }

  /** Reads tasks. Confined to one thread. */
  public final class Reader {
    private final GranuleReader granules;
    private final Schema columns;
    private GranuleReader.Task whole;

    /** For each range of the present piece, its first row in the piece, and that row's position. */
    private int[] firstRows;

    private int[] firstPositions;

    /** Null if all rows of the present piece have passed. */
    private int[] passed;

    /** The rows that were last read as vectors, and their positions; null until then. */
    private VectorSchemaRoot vectors;

    private int[] positions;
    private int filled;

    private Reader(GranuleReader granules, Schema columns) {
      this.granules = granules;
      this.columns = columns;
    }

    /** Reads a whole task. */
    public void read(int task, Sink to) throws IOException {
      whole = tasks.get(task);
      read(whole, false, to);
    }

    /** Reads the granules of a task that hold the first {@code count} positions, which ascend. */
    public void read(int task, int[] positions, int count, Sink to) throws IOException {
      whole = tasks.get(task);
      List<GranuleRange> chosen = new ArrayList<>();
      int next = 0;
      int end = 0;
      for (GranuleRange range : whole.ranges()) {
        int before = chosen.size();
        for (int granule = range.from(); granule < range.to(); granule++) {
          end += whole.part().rowsIn(granule);
          if (next < count && positions[next] < end) {
            boolean joins = chosen.size() > before && chosen.get(chosen.size() - 1).to() == granule;
            int first = joins ? chosen.remove(chosen.size() - 1).from() : granule;
            chosen.add(new GranuleRange(first, granule + 1));
            int found = Arrays.binarySearch(positions, next, count, end);
            next = found < 0 ? -found - 1 : found;
          }
        }
      }
      read(new GranuleReader.Task(whole.place(), chosen), true, to);
    }

    private void read(GranuleReader.Task some, boolean alone, Sink to) throws IOException {
      // The files of a remote part are fetched for a whole task.
      for (GranuleReader.Task piece : some.part().remote() ? List.of(some) : some.bySegment()) {
        GranuleReader.Sink sink =
            batch -> {
              locate(piece);
              passed = batch.rows() < piece.rows() ? granules.passed() : null;
              to.add(batch);
            };
        try {
          if (alone) {
            granules.readAlone(piece, columns, sink);
          } else {
            granules.read(piece, columns, sink);
          }
        } catch (OutOfMemoryException | OversizedAllocationException e) {
          throw DirectMemory.lacking(e, "reading part " + whole.part().name());
        }
      }
    }

    private void locate(GranuleReader.Task piece) {
      LoadedPart part = whole.part();
      firstRows = new int[piece.ranges().size()];
      firstPositions = new int[firstRows.length];
      int rowsRead = 0;
      int rowsBefore = 0;
      for (int i = 0, outer = 0; i < firstRows.length; i++) {
        GranuleRange range = piece.ranges().get(i);
        // Each range of the piece lies within one range of the task.
        while (whole.ranges().get(outer).to() < range.to()) {
          GranuleRange skipped = whole.ranges().get(outer++);
          rowsBefore += rows(part, skipped.from(), skipped.to());
        }
        firstRows[i] = rowsRead;
        firstPositions[i] = rowsBefore + rows(part, whole.ranges().get(outer).from(), range.from());
        rowsRead += rows(part, range.from(), range.to());
      }
    }

    /** The position of a row of the piece that a sink has now. */
    public int position(int row) {
      return translate(passed == null ? row : passed[row], firstRows, firstPositions);
    }

    /**
     * The row at a position, in the piece that a sink has now. The reader must not filter, and must
     * have been asked for the position. A position of a later piece gives a row behind the last.
     */
    public int row(int position) {
      return translate(position, firstPositions, firstRows);
    }

    /**
     * Reads a whole task into a batch that is valid until the next read.
     *
     * @deprecated use {@link #read(int, Sink)}, which copies nothing
     */
    @Deprecated
    public VectorSchemaRoot read(int task) throws IOException {
      read(task, beginVectors(task));
      return finishVectors();
    }

    /**
     * Reads some granules into a batch that is valid until the next read.
     *
     * @deprecated use {@link #read(int, int[], int, Sink)}, which copies nothing
     */
    @Deprecated
    public VectorSchemaRoot read(int task, int[] positions, int count) throws IOException {
      read(task, positions, count, beginVectors(task));
      return finishVectors();
    }

    /**
     * The position of each row of the batch that was returned last.
     *
     * @deprecated use {@link #position}
     */
    @Deprecated
    public int[] positions() {
      return Arrays.copyOf(positions, vectors.getRowCount());
    }

    private Sink beginVectors(int task) {
      if (vectors == null) {
        vectors = VectorSchemaRoot.create(columns, allocator);
        owned.add(vectors);
      }
      positions = new int[rowCount(task)];
      filled = 0;
      return piece -> {
        for (int i = 0; i < piece.columns().size(); i++) {
          piece.columns().get(i).appendTo(vectors.getVector(i), filled);
        }
        for (int row = 0; row < piece.rows(); row++) {
          positions[filled++] = position(row);
        }
      };
    }

    private VectorSchemaRoot finishVectors() {
      vectors.getFieldVectors().forEach(vector -> Vectors.finish(vector, filled));
      vectors.setRowCount(filled);
      return vectors;
    }

    /** The uncompressed bytes that it has read so far. */
    public long uncompressedBytes() {
      return granules.uncompressedBytes();
    }
  }

  /** Moves a number as far as the start of its range is moved. */
  private static int translate(int number, int[] starts, int[] otherStarts) {
    int found = starts.length == 1 ? 0 : Arrays.binarySearch(starts, number);
    int range = found >= 0 ? found : -found - 2;
    return number - starts[range] + otherStarts[range];
  }

  private static int rows(LoadedPart part, int from, int to) {
    return (int) (part.granuleStart(to) - part.granuleStart(from));
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      List<AutoCloseable> all = new ArrayList<>(owned);
      all.add(lease);
      all.add(allocator);
      Closing.all(all);
    }
  }
}
