package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.CollectedBatch;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.OwnedBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.column.VectorSize;
import io.coppice.parts.parallel.CompactBatch;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSink;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of another chain, which the workers compute ahead if it has runs. Strings keep their
 * codes.
 */
public final class RunRows extends ColumnRows {
  /** The memory that must be free for each thread. */
  private static final long THREAD_BYTES = 32 << 20;

  private final Rows from;
  private final boolean mayEndEarly;
  private final Schema schema;
  private final CompactBatch.Lender lender;
  private final Workers workers;
  private final ReadProgress read;
  private final DictionaryResults results = new DictionaryResults();
  private boolean begun;
  private boolean isOutput;

  /** Null unless the chain has runs. */
  private RunReader<Collector> reader;

  /** The first of its batches is the present one. */
  private Collector current;

  /** Of the vectors that any thread has finished last. */
  private volatile List<VectorSize> lastSizes = List.of();

  /**
   * The rows are taken over.
   *
   * @param mayEndEarly whether the caller may want only the first rows
   */
  public RunRows(
      Rows from,
      boolean mayEndEarly,
      Workers workers,
      ReadProgress read,
      BufferAllocator allocator) {
    super(allocator);
    this.from = from;
    this.mayEndEarly = mayEndEarly;
    this.schema = Batches.schema(from.columns());
    this.lender = new CompactBatch.Lender(allocator);
    this.workers = workers;
    this.read = read;
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    begun = true;
    return from.runs(request);
  }

  @Override
  public void markAsOutput() {
    isOutput = true;
    from.markAsOutput();
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    if (!begun) {
      Workers affordable = workers.atMost(memory.allocator().getHeadroom() / THREAD_BYTES);
      Optional<RunSource> source = runs(RunRequest.held(1));
      if (source.isPresent()) {
        reader =
            new RunReader<>(
                    source.get(),
                    Collector::new,
                    Collector::endBatch,
                    affordable,
                    read.cancellation())
                .within(this::freeBytes, Collector::sizeBytes);
        reader = mayEndEarly ? reader.startingSlowly() : reader;
      }
    }
    if (reader == null) {
      return from.next() ? from.columnBatch(memory) : null;
    }
    if (current != null) {
      current.batches.remove().close();
    }
    while (current == null || current.batches.isEmpty()) {
      current = null;
      current = reader.next();
      if (current == null) {
        return null;
      }
    }
    return current.batches.element().open(memory, results);
  }

  @Override
  public VectorSchemaRoot batch() {
    return reader == null ? from.batch() : super.batch();
  }

  @Override
  public long unreadRowCount() {
    return from.unreadRowCount();
  }

  @Override
  public Optional<Rows> totals() throws IOException {
    return from.totals();
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return from.rowsBeforeLimit();
  }

  @Override
  public void close() throws IOException {
    Closing.all(
        Stream.<AutoCloseable>of(memory, current, reader, from).filter(Objects::nonNull).toList());
  }

  private long freeBytes() {
    return isOutput ? memory.allocator().getHeadroom() : Reserved.headroom(memory.allocator());
  }

  private OwnedBatch emptyBatch() {
    List<DataType> types = columns().stream().map(OutputColumn::type).toList();
    if (!isOutput) {
      return lender.batch(schema, types);
    }
    CollectedBatch vectors =
        new CollectedBatch(schema, Batches.vectors(columns(), memory.allocator()), types::get);
    vectors.reserve(lastSizes);
    return vectors;
  }

  /** The batches of a run. */
  private final class Collector extends RunSink {
    private final Deque<OwnedBatch> batches = new ArrayDeque<>();

    /** The rows of the last batch, while it is not finished. */
    private int filled;

    @Override
    public void addColumns(ColumnBatch piece) {
      if (piece.rows() == 0) {
        return;
      }
      if (filled == 0) {
        batches.add(emptyBatch());
      }
      batches.getLast().add(piece);
      filled += piece.rows();
      if (filled >= 2 * Threshold.SCAN_BATCH_ROWS.size()) { // a join makes more rows of a batch
        endBatch();
      }
    }

    @Override
    public void endBatch() {
      if (filled > 0) {
        batches.getLast().finish(filled);
        if (batches.getLast() instanceof CollectedBatch vectors) {
          lastSizes = vectors.sizes();
        }
        filled = 0;
      }
    }

    long sizeBytes() {
      return batches.stream().mapToLong(OwnedBatch::sizeBytes).sum();
    }

    @Override
    public void close() {
      batches.forEach(OwnedBatch::close);
      batches.clear();
    }
  }
}
