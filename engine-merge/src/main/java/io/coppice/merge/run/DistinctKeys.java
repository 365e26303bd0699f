package io.coppice.merge.run;

import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Finds the granules of a part in which no row has the sorting key of another row of that part. A
 * part's level is no proof: it may have been merged in a table of another engine. So the keys are
 * read, once; the answers are kept with the marks.
 *
 * <p>Confined to one thread.
 */
public final class DistinctKeys {
  private static final byte UNKNOWN = 0;
  private static final byte DISTINCT = 1;
  private static final byte REPEATED = 2;

  private final Scan scan;
  private final List<TypedExpression> key;
  private final List<String> columns;
  private final Workers workers;
  private final Cancellation cancellation;
  private final BufferAllocator allocator;
  private long rowsLeft;

  /**
   * @param scan of the table, without a condition
   * @param mostRows whose keys it may read; other granules that are not known count as repeated
   */
  public DistinctKeys(
      Scan scan,
      long mostRows,
      Workers workers,
      Cancellation cancellation,
      BufferAllocator allocator) {
    TableDefinition table = scan.table().orElseThrow();
    Map<String, DataType> stored = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> stored.put(column.name(), column.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(stored).forKeys();
    this.key = table.sortingKey().stream().map(compiler::compile).toList();
    this.columns = key.stream().flatMap(element -> element.columns().stream()).distinct().toList();
    this.scan =
        scan.columns(columns).deleted(true).batchRows(Integer.MAX_VALUE).on(Runnable::run, 1);
    this.rowsLeft = mostRows;
    this.workers = workers;
    this.cancellation = cancellation;
    this.allocator = allocator;
  }

  /** Clears those of a part's granules whose keys are not known to be distinct. */
  void keepDistinct(LoadedPart part, BitSet granules) throws IOException {
    if (granules.isEmpty()) {
      return;
    }
    // A column that the part lacks has a default, which an ALTER may change.
    if (key.isEmpty() || !columns.stream().allMatch(part::holds)) {
      granules.clear();
      return;
    }
    byte[] known =
        scan.markCache()
            .notes(
                part,
                "keys "
                    + key.stream()
                        .map(element -> element.text() + " " + element.type().text())
                        .toList());
    List<GranuleRange> chunks = unknown(part, granules, known);
    workers.each(chunks.size(), chunk -> check(part, chunks.get(chunk), known));
    for (int granule = granules.nextSetBit(0);
        granule >= 0;
        granule = granules.nextSetBit(granule + 1)) {
      granules.set(granule, known[granule] == DISTINCT);
    }
  }

  private List<GranuleRange> unknown(LoadedPart part, BitSet granules, byte[] known) {
    List<GranuleRange> chunks = new ArrayList<>();
    for (int from = granules.nextSetBit(0); from >= 0 && rowsLeft > 0; ) {
      int to = from;
      long rows = 0;
      while (granules.get(to)
          && known[to] == UNKNOWN
          && !Threshold.FINAL_CHECKED_ROWS.isReachedBy(rows)) {
        rows += part.rowsIn(to++);
      }
      if (to > from) {
        chunks.add(new GranuleRange(from, to));
      }
      rowsLeft -= rows;
      from = granules.nextSetBit(Math.max(to, from + 1));
    }
    return chunks;
  }

  /** Reads a granule more on each side. Threads that race here write equal answers. */
  private void check(LoadedPart part, GranuleRange chunk, byte[] known) throws IOException {
    cancellation.check();
    GranuleRange read =
        new GranuleRange(
            Math.max(0, chunk.from() - 1), Math.min(part.granuleCount(), chunk.to() + 1));
    try (BatchStream stream =
            scan.over(List.of(part)).granules(Map.of(part.name(), List.of(read))).open(allocator);
        BatchMemory memory = new BatchMemory(allocator)) {
      ColumnBatch batch = stream.nextColumns(memory);
      BitSet repeats = batch != null ? repeats(batch, memory) : new BitSet();
      long start = part.granuleStart(read.from());
      for (int granule = chunk.from(); granule < chunk.to(); granule++) {
        int next = repeats.nextSetBit((int) (part.granuleStart(granule) - start));
        known[granule] =
            next >= 0 && next <= part.granuleStart(granule + 1) - start ? REPEATED : DISTINCT;
      }
    }
  }

  /** The rows that have the key of the row before. */
  private BitSet repeats(ColumnBatch batch, BatchMemory memory) {
    BitSet equal = new BitSet();
    equal.set(1, batch.rows());
    for (int i = key.size() - 1; i >= 0 && !equal.isEmpty(); i--) { // the last differs most often
      TypedExpression element = key.get(i);
      Values values =
          element.column(new TypedExpression.Batch(batch, memory)).values(element.type());
      if (values instanceof Values.Longs integers && values.nulls() == null && !values.constant()) {
        equal.and(equalNeighbours(memory.lendingTo(integers.buffer()::asLongs), batch.rows()));
      } else {
        keepEqual(values, element.type(), equal);
      }
    }
    return equal;
  }

  private static void keepEqual(Values values, DataType type, BitSet rows) {
    for (int row = rows.nextSetBit(0); row >= 0; row = rows.nextSetBit(row + 1)) {
      if (Comparisons.compare(values, row - 1, values, row, type) != 0) {
        rows.clear(row);
      }
    }
  }

  private static BitSet equalNeighbours(long[] values, int count) {
    BitSet equal = new BitSet();
    for (int row = 1; row < count; row++) {
      if (values[row] == values[row - 1]) {
        equal.set(row);
      }
    }
    return equal;
  }
}
