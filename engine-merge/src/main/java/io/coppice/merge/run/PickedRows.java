package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.arrow.vector.FieldVector;

/** Columns that have the values of one row of each group. */
final class PickedRows implements FoldedColumn {
  /** Which row. */
  enum Choice {
    FIRST,
    LAST,
    /** The last in which the first of the columns is not NULL, if there is one. */
    LAST_NOT_NULL,
    /** As {@link #LAST_NOT_NULL} for a Variant or Dynamic, whose NULL is a value without bytes. */
    LAST_NOT_EMPTY
  }

  private final Choice choice;
  private final List<Integer> columns;
  private final boolean worthRows;
  private Chunk[] chunks = new Chunk[64];
  private int[] rows = new int[64];
  private int known;
  private List<ColumnDefinition> blanked = List.of();
  private final ChunkRuns written = new ChunkRuns();

  /**
   * @param columns numbers of them
   * @param worthRows whether each group is worth a row for them
   */
  PickedRows(Choice choice, List<Integer> columns, boolean worthRows) {
    this.choice = choice;
    this.columns = List.copyOf(columns);
    this.worthRows = worthRows;
  }

  /**
   * Writes the default where a NULL hides a value, as the summing merges of ClickHouse do.
   *
   * @param all columns of chunks
   */
  PickedRows blankUnderNull(List<ColumnDefinition> all) {
    blanked = all;
    return this;
  }

  @Override
  public List<Integer> columns() {
    return columns;
  }

  @Override
  public void add(GroupedRows from, int groupCount) {
    grow(groupCount);
    int n = 0;
    int[] groups = from.groups();
    for (int run = 0; run < from.runCount(); run++) {
      int count = from.count(run);
      if (choice != Choice.FIRST || groups[n + count - 1] >= known) {
        add(from.chunk(run), from.start(run), count, groups, n);
      }
      n += count;
    }
  }

  private void add(Chunk chunk, int start, int count, int[] groups, int n) {
    for (int i = 0; i < count; i++) {
      if (groups[n + i] == known) {
        begin(chunk, start + i);
      } else if (choice != Choice.FIRST) {
        replace(groups[n + i], chunk, start + i);
      }
    }
  }

  /** Adds one row by itself: it is the choice of its group, which is the last or a new one. */
  void pick(int group, Chunk chunk, int row) {
    grow(group + 1);
    if (group == known) {
      begin(chunk, row);
    } else {
      replace(group, chunk, row);
    }
  }

  private void grow(int groupCount) {
    if (groupCount > rows.length) {
      int size = Math.max(groupCount, 2 * rows.length);
      rows = Arrays.copyOf(rows, size);
      chunks = Arrays.copyOf(chunks, size);
    }
  }

  private void begin(Chunk chunk, int row) {
    chunk.hold();
    chunks[known] = chunk;
    rows[known++] = row;
  }

  private void replace(int group, Chunk chunk, int row) {
    if (choice == Choice.LAST_NOT_NULL && chunk.column(columns.get(0)).isNull(row)) {
      return;
    }
    if (choice == Choice.LAST_NOT_EMPTY && chunk.column(columns.get(0)).isEmpty(row)) {
      return;
    }
    if (chunks[group] != chunk) {
      chunk.hold();
      chunks[group].release();
      chunks[group] = chunk;
    }
    rows[group] = row;
  }

  @Override
  public void mark(BitSet worth, int groupCount) {
    if (worthRows) {
      worth.set(0, groupCount);
    }
  }

  @Override
  public List<BatchColumn> results(int[] groups, IntPredicate wanted, BatchMemory memory) {
    try {
      for (int group : groups) {
        written.add(chunks[group], rows[group], 1);
      }
      List<BatchColumn> results = new ArrayList<>();
      for (int column : columns) {
        BatchColumn values = wanted.test(column) ? written.values(column, memory) : null;
        boolean blanks =
            values != null
                && !blanked.isEmpty()
                && blanked.get(column).type().kind() == TypeKind.NULLABLE;
        results.add(blanks ? blank(values, blanked.get(column).type(), memory) : values);
      }
      return results;
    } finally {
      written.clear();
    }
  }

  private static BatchColumn blank(BatchColumn column, DataType type, BatchMemory memory) {
    boolean[] nulls = column.nulls();
    if (nulls == null) {
      return column;
    }
    int count = column.rows();
    int[] taken = new int[count];
    Arrays.setAll(taken, row -> nulls[row] ? count : row);
    return withDefault(column, type, memory).pick(Selection.of(taken, count));
  }

  /** The rows of a column, and then a NULL that hides zeros. */
  private static BatchColumn withDefault(BatchColumn column, DataType type, BatchMemory memory) {
    int count = column.rows();
    if (!column.isVector()) {
      Values zero =
          type.bare().isEnum()
              ? Values.Longs.constant(0).withNulls(new boolean[] {true})
              : DefaultValues.of(type);
      Values all =
          memory.lendingTo(() -> Concatenation.of(new Values[] {column.values(type), zero}));
      return BatchColumn.of(all, type, count + 1, memory);
    }
    FieldVector all = memory.own(Vectors.emptyLike(column.vector(), memory.allocator()));
    column.appendTo(all, 0);
    Vectors.reserve(all, count + 1);
    Defaults.of(type).append(all, count);
    Vectors.finish(all, count + 1);
    return BatchColumn.of(all, count + 1, memory);
  }

  @Override
  public void forget(int groupCount) {
    for (int group = 0; group < groupCount; group++) {
      chunks[group].release();
    }
    int left = known - groupCount;
    System.arraycopy(chunks, groupCount, chunks, 0, left);
    System.arraycopy(rows, groupCount, rows, 0, left);
    Arrays.fill(chunks, left, known, null);
    known = left;
  }

  @Override
  public void close() {
    forget(known);
  }
}
