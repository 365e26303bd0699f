package io.coppice.merge.run;

import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * One row of the rows of each group, made column by column, in blocks. Confined to one thread; the
 * owner closes it.
 *
 * <p>Rows wait, with their chunks held, until there are enough of them for a block; then each
 * column goes over all of them.
 */
final class FoldedRows implements AutoCloseable {

  private final List<ColumnDefinition> definitions;
  private final Folding folding;
  private final BlockForm form;
  private final int maxRows;
  private final boolean endsAnywhere;
  private final BufferAllocator allocator;
  private final GroupedRows waiting = new GroupedRows();

  /** The columns of the last settling, which are a block if blocks may end anywhere. */
  private List<BatchColumn> made = List.of();

  private BatchMemory memory;

  /** The vectors of a block that must be full. */
  private final List<FieldVector> block = new ArrayList<>();

  private int blockRows;

  /** Groups that were not written yet; the last may get more rows unless it has ended. */
  private int groupCount;

  private boolean ended = true;

  /** The columns that blocks have, and the sums that only tell whether a row stays. */
  private final List<FoldedColumn> wanted = new ArrayList<>();

  private final List<FoldedColumn> unwantedSums = new ArrayList<>();

  /**
   * @param definitions of the columns of chunks
   * @param folding which is taken
   */
  FoldedRows(
      List<ColumnDefinition> definitions,
      Folding folding,
      BlockForm form,
      BufferAllocator allocator) {
    this.definitions = List.copyOf(definitions);
    this.folding = folding;
    this.form = form;
    this.maxRows = form.maxRows();
    this.endsAnywhere = form.cuts() == BlockForm.Cuts.ANYWHERE;
    this.memory = new BatchMemory(allocator);
    this.allocator = allocator;
    for (FoldedColumn column : folding.columns()) {
      if (column.columns().stream().anyMatch(form.wanted()::test)) {
        wanted.add(column);
      } else if (column instanceof SummedColumn) {
        unwantedSums.add(column);
      }
    }
  }

  /**
   * Adds the row that comes next in order, and says whether there was room for it. {@link #settle}
   * makes room.
   *
   * @param sameKey whether it has the key of the row before it
   */
  boolean add(Chunk chunk, int row, boolean sameKey) {
    if (Threshold.MERGE_WAITING_ROWS.isReachedBy(waiting.rows())) {
      return false;
    }
    if (folding.grouping().begins(chunk, row, sameKey) || ended) {
      ended = groupCount == maxRows - blockRows || (endsAnywhere && waiting.rows() >= maxRows);
      if (ended) {
        return false;
      }
      groupCount++;
    }
    waiting.add(chunk, row, groupCount - 1);
    return true;
  }

  /** How many groups wait to be settled. */
  int groupCount() {
    return groupCount;
  }

  /** No more rows of the last group come. */
  void end() {
    ended = true;
  }

  /** Makes rows of all groups that are whole. Returns the numbers of those that stay. */
  int[] settle() {
    int whole = ended ? groupCount : groupCount - 1;
    int[] kept = addWaiting(whole);
    List<BatchColumn> results = Arrays.asList(new BatchColumn[definitions.size()]);
    for (FoldedColumn column : wanted) {
      if (kept.length > 0) {
        List<BatchColumn> own = column.results(kept, form.wanted(), memory);
        for (int i = 0; i < own.size(); i++) {
          results.set(column.columns().get(i), own.get(i));
        }
        if (!endsAnywhere) {
          append(column.columns(), own);
        }
      }
      column.forget(whole);
    }
    unwantedSums.forEach(column -> column.forget(whole));
    made = results;
    blockRows += kept.length;
    groupCount -= whole;
    return kept;
  }

  /** Adds the waiting rows to the columns, and returns those of the whole groups that stay. */
  private int[] addWaiting(int whole) {
    BitSet worth = new BitSet(whole);
    worth.set(0, folding.zerosGo() ? 0 : whole);
    wanted.forEach(column -> column.add(waiting, groupCount));
    for (FoldedColumn column : folding.columns()) {
      if (!unwantedSums.contains(column)) {
        column.mark(worth, whole);
      }
    }
    // An unwanted sum needs only the groups that are still in doubt.
    int dropped = 0;
    for (FoldedColumn column : unwantedSums) {
      if (worth.cardinality() > dropped) {
        dropped = worth.cardinality();
        waiting.drop(worth);
      }
      column.add(waiting, groupCount);
      column.mark(worth, whole);
    }
    waiting.clear();
    return worth.cardinality() == whole
        ? Selection.fillWithAll(new int[whole], whole)
        : worth.stream().toArray();
  }

  private void append(List<Integer> columns, List<BatchColumn> values) {
    for (int i = block.size(); i < definitions.size(); i++) {
      ColumnDefinition column = definitions.get(i);
      block.add(ArrowMapping.field(column.name(), column.type()).createVector(allocator));
    }
    for (int i = 0; i < columns.size(); i++) {
      values.get(i).appendTo(block.get(columns.get(i)), blockRows);
    }
    memory.release();
  }

  int rows() {
    return blockRows;
  }

  boolean full() {
    return blockRows >= (endsAnywhere ? 1 : maxRows);
  }

  /** The rows that were made, as a block. */
  MergedBlock take() {
    int rows = blockRows;
    blockRows = 0;
    if (endsAnywhere) {
      MergedBlock taken = new MergedBlock(made, rows, memory);
      memory = new BatchMemory(allocator);
      return taken;
    }
    block.forEach(vector -> Vectors.finish(vector, rows));
    MergedBlock taken = new MergedBlock(List.copyOf(block), rows);
    block.clear();
    return taken;
  }

  @Override
  public void close() {
    waiting.clear();

    memory.close();
    Vectors.close(block);
    block.clear();
    folding.columns().forEach(FoldedColumn::close);
  }
}
