package io.coppice.merge.mutate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.CompactMask;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;

/** Marks rows of a Compact part as deleted, and reads only the columns that the condition needs. */
final class ChangedMask implements PartMaker {
  private static final Set<String> MASK = Set.of(VirtualColumns.ROW_EXISTS);

  private final MutationPlan plan;
  private final BufferAllocator allocator;
  private final BatchStream rows;
  private final CompactMask to;
  private long rowsRead;

  private ChangedMask(
      MutationPlan plan, BufferAllocator allocator, BatchStream rows, CompactMask to) {
    this.plan = plan;
    this.allocator = allocator;
    this.rows = rows;
    this.to = to;
  }

  /** Empty if the plan does more, or the part needs another way. */
  static Optional<PartMaker> open(
      LoadedPart part,
      CompactMask.Place place,
      MutationPlan plan,
      TableDefinition table,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    Optional<CompactMask> to =
        plan.onlyMarks()
            ? CompactMask.open(part, place, table.settings(), allocator)
            : Optional.empty();
    if (to.isEmpty()) {
      return Optional.empty();
    }
    Set<String> read = new LinkedHashSet<>(MASK);
    read.addAll(plan.inputs());
    try {
      BatchStream rows =
          Scan.of(part)
              .table(table)
              .in(surroundings)
              .deleted(true)
              .batchBytes(Heap.batchBytes(ChangedColumns.BATCH_BYTES))
              .columns(List.copyOf(read))
              .open(allocator);
      return Optional.of(new ChangedMask(plan, allocator, rows, to.get()));
    } catch (IOException | RuntimeException | Error e) {
      to.get().close();
      throw e;
    }
  }

  @Override
  public boolean advance() throws IOException {
    if (!rows.next()) {
      to.finish();
      return false;
    }
    try (RowBlock block = new RowBlock(rows.batch(), allocator)) {
      plan.steps().forEach(block::apply);
      to.add(block.columns(MASK).get(0), block.rows());
      rowsRead += block.rows();
    }
    return true;
  }

  @Override
  public long rowsRead() {
    return rowsRead;
  }

  @Override
  public long rowsWritten() {
    return rowsRead;
  }

  @Override
  public void close() throws IOException {
    Closing.all(to, rows);
  }
}
