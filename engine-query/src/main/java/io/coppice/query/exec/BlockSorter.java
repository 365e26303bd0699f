package io.coppice.query.exec;

import io.coppice.base.sort.MultiKeySort;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/** Sorts blocks into runs. Immutable; any thread may call it. */
record BlockSorter(
    List<OutputColumn> columns, List<SortKey> order, long limit, BufferAllocator allocator) {
  /**
   * The first rows of a block in order, up to the limit. The block is taken over.
   *
   * @param blockRows of the run's blocks
   * @param files where the run is written; without them it stays in memory
   */
  SortedRun sort(Block rows, int blockRows, Optional<SpillFiles> files) throws IOException {
    SortedRun run = new SortedRun();
    try (rows;
        Reserved heap = new Reserved(allocator, "ORDER BY")) {
      int[] sorted = permutation(rows, heap);
      int kept = (int) Math.min(limit, rows.rows());
      for (int from = 0, to; from < kept; from = to) {
        to = from + Math.min(blockRows, kept - from);
        run.add(rows.take(sorted, from, to).countedBy(allocator));
        files.ifPresent(run::spill);
      }
      if (files.isPresent()) {
        run.finish();
      }
      return run;
    } catch (RuntimeException | Error e) {
      run.close();
      throw e;
    }
  }

  private int[] permutation(Block rows, Reserved heap) {
    heap.growTo((long) rows.rows() * MultiKeySort.ROW_BYTES);
    return new RowKeys(rows, order).permutation(rows.rows());
  }

  /** A run that gives all rows of a slice in order. The slice is taken over. */
  RunSource.Run asRun(Slice slice, Schema schema, int batchRows) {
    return new RunSource.Run() {
      @Override
      public void giveTo(BatchSink sink) throws IOException {
        DictionaryResults results = new DictionaryResults();
        try (BatchMemory ofRows = new BatchMemory(allocator);
            Block rows = slice.join(columns, ofRows);
            Reserved heap = new Reserved(allocator, "ORDER BY");
            BatchMemory memory = new BatchMemory(allocator)) {
          int[] sorted = permutation(rows, heap);
          for (int from = 0, count; from < rows.rows() && !sink.full(); from += count) {
            count = Math.min(batchRows, rows.rows() - from);
            int[] some = from == 0 ? sorted : Arrays.copyOfRange(sorted, from, from + count);

            sink.addColumns(
                new ColumnBatch(schema, rows.open(memory), rows.rows(), results)
                    .pick(Selection.of(some, count), memory));
            sink.endBatch();
            memory.release();
          }
        }
      }

      @Override
      public void close() {
        slice.close();
      }
    };
  }
}
