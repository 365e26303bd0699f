package io.coppice.engine.scan;

import io.coppice.base.error.Closing;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.ScanReport;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** The batches of splits, one split after another. Confined to one thread. */
final class PlanStream implements BatchStream {
  private final Schema schema;
  private final Iterator<Split> splits;
  private final PlanLease lease;
  private final BufferAllocator allocator;
  private long rowsLeft;
  private Optional<BatchStream> current = Optional.empty();
  private ScanReport done =
      new ScanReport(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, Map.of(), List.of());
  private boolean closed;

  /**
   * @param lease released when the stream is closed
   */
  PlanStream(
      Schema schema, List<Split> splits, long limit, PlanLease lease, BufferAllocator allocator) {
    this.schema = schema;
    this.splits = splits.iterator();
    this.rowsLeft = limit;
    this.lease = lease;
    this.allocator = allocator;
  }

  @Override
  public Schema schema() {
    return schema;
  }

  @Override
  public boolean next() throws IOException {
    while (!closed) {
      if (current.isPresent() && current.get().next()) {
        rowsLeft -= batch().getRowCount();
        return true;
      }
      closeCurrent();
      if (rowsLeft == 0 || !splits.hasNext()) {
        break;
      }
      current = Optional.of(splits.next().open(rowsLeft, allocator));
    }
    return false;
  }

  private void closeCurrent() throws IOException {
    if (current.isPresent()) {
      BatchStream stream = current.get();
      done = report();
      current = Optional.empty();
      stream.close();
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return current
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "there is no current batch: next() has not returned true"))
        .batch();
  }

  /** The sums over the splits so far. A part counts once for each split that reads it. */
  @Override
  public ScanReport report() {
    if (current.isEmpty()) {
      return done;
    }
    ScanReport more = current.get().report();
    return new ScanReport(
        done.parts() + more.parts(),
        done.partsRead() + more.partsRead(),
        done.granules() + more.granules(),
        done.granulesAfterPartition() + more.granulesAfterPartition(),
        done.granulesAfterKey() + more.granulesAfterKey(),
        done.granulesAfterIndexes() + more.granulesAfterIndexes(),
        done.rowsRead() + more.rowsRead(),
        done.rowsReturned() + more.rowsReturned(),
        done.compressedBytes() + more.compressedBytes(),
        done.uncompressedBytes() + more.uncompressedBytes(),
        done.rowsChosen() + more.rowsChosen(),
        done.ranges() + more.ranges(),
        0,
        Map.of(),
        List.of());
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      Closing.all(this::closeCurrent, lease::release);
    }
  }
}
