package io.coppice.engine.scan;

import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A snapshot of a table, pruned and divided into splits. Until the plan is closed, merges,
 * mutations and DROP delete no file that a split reads.
 *
 * <p>Thread-safe. The caller closes it when all splits have been read; closing twice is harmless.
 */
public final class ScanPlan implements AutoCloseable {
  private final ScanSpec spec;
  private final List<Split> splits;
  private final List<Filter> exact;
  private final List<Filter> residual;
  private final boolean counted;
  private final boolean inOrder;
  private final PlanLease lease;
  private final AtomicBoolean closed = new AtomicBoolean();

  ScanPlan(
      ScanSpec spec,
      List<Split> splits,
      List<Filter> exact,
      List<Filter> residual,
      boolean counted,
      boolean inOrder,
      PlanLease lease) {
    this.spec = spec;
    this.splits = splits;
    this.exact = List.copyOf(exact);
    this.residual = List.copyOf(residual);
    this.counted = counted;
    this.inOrder = inOrder;
    this.lease = lease;
  }

  /** The splits, each row in exactly one. There are none if pruning has left nothing. */
  public List<Split> splits() {
    return splits;
  }

  /** The schema of every batch. Each field has its ClickHouse type in its metadata. */
  public Schema schema() {
    return spec.schema();
  }

  /** The filters that every returned row passes. */
  public List<Filter> exactFilters() {
    return exact;
  }

  /** The filters that the caller has to apply to the returned rows. */
  public List<Filter> residualFilters() {
    return residual;
  }

  /** The rows of the granules that are read: at least as many as are returned. */
  public long estimatedRows() {
    return splits.stream().mapToLong(Split::estimatedRows).sum();
  }

  /** The uncompressed bytes of the columns and granules that are read, about. */
  public long estimatedBytes() {
    return splits.stream().mapToLong(Split::estimatedBytes).sum();
  }

  /**
   * The number of rows that {@link #open} returns, if the parts' metadata tells it. Filters, FINAL
   * and lightweight deletes leave it unknown.
   */
  public OptionalLong exactRows() {
    return counted || splits.isEmpty()
        ? OptionalLong.of(Math.min(estimatedRows(), spec.limit()))
        : OptionalLong.empty();
  }

  /**
   * The order of the rows within each split; empty if there is none. Its columns need not be
   * selected. For a {@link TableScan#sorted} scan it holds across the splits too.
   */
  public List<SortColumn> sortOrder() {
    return inOrder ? ScanSpec.sortColumns(spec.definition()) : List.of();
  }

  /**
   * Reads all splits, one after another, on the caller's thread. The caller closes the stream,
   * which holds the parts even if the plan is closed first.
   */
  public BatchStream open(BufferAllocator allocator) {
    PlanStream stream = new PlanStream(spec.schema(), splits, spec.limit(), lease, allocator);
    lease.retain();
    return stream;
  }

  @Override
  public void close() throws IOException {
    if (closed.compareAndSet(false, true)) {
      lease.release();
    }
  }
}
