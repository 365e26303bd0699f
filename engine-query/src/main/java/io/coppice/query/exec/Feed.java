package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.scan.ScanReport;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows that are all wanted at once, so that the threads of a scan may compute them ahead. */
public final class Feed implements AutoCloseable {
  /** One of the two is null. */
  private final Rows rows;

  private final Runs<Collected> runs;
  private final ReadProgress read;
  private boolean closed;

  private Feed(Rows rows, Runs<Collected> runs, ReadProgress read) {
    this.rows = rows;
    this.runs = runs;
    this.read = read;
  }

  /** The rows of a chain, which is taken over. */
  public static Feed of(Rows rows, ReadProgress read) {
    return new Feed(rows, null, read);
  }

  /** The rows of a scan's runs, which are taken over. */
  public static Feed of(Runs<Collected> runs, ReadProgress read) {
    return new Feed(null, runs, read);
  }

  /** The rows of one run. */
  public static final class Collected implements BatchSink {
    private final Deque<Block> blocks = new ArrayDeque<>();
    private final List<OutputColumn> columns;
    private final BufferAllocator allocator;

    public Collected(List<OutputColumn> columns, BufferAllocator allocator) {
      this.columns = columns;
      this.allocator = allocator;
    }

    @Override
    public void add(VectorSchemaRoot batch) {
      Heap.taking(1024);
      try (RowBuffer copy = new RowBuffer(columns, allocator)) {
        copy.append(
            new Block(batch.getFieldVectors(), batch.getRowCount()), 0, batch.getRowCount());
        blocks.add(copy.take());
      }
    }

    @Override
    public void close() {
      blocks.forEach(Block::close);
      blocks.clear();
    }
  }

  /** Lends all rows to a consumer, in their order. */
  void drain(Consumer<Block> to) throws IOException {
    if (runs == null) {
      while (rows.next()) {
        read.refuseIfCancelled();
        to.accept(new Block(rows.batch().getFieldVectors(), rows.batch().getRowCount()));
      }
      return;
    }
    ScanReport before = runs.report();
    for (Optional<Collected> run = runs.next(); run.isPresent(); run = runs.next()) {
      try (Collected collected = run.get()) {
        ScanReport now = runs.report();
        read.add(
            now.rowsRead() - before.rowsRead(),
            now.uncompressedBytes() - before.uncompressedBytes());
        before = now;
        while (!collected.blocks.isEmpty()) {
          try (Block block = collected.blocks.remove()) {
            to.accept(block);
          }
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      Closing.all(runs == null ? rows : runs);
    }
  }
}
