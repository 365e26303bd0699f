package io.coppice.merge.run;

import io.coppice.language.type.TypeKind;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ColumnDefinition;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.apache.arrow.vector.BaseVariableWidthVector;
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
    if (choice == Choice.LAST_NOT_NULL && chunk.columns().get(columns.get(0)).isNull(row)) {
      return;
    }
    if (choice == Choice.LAST_NOT_EMPTY
        && ((BaseVariableWidthVector) chunk.columns().get(columns.get(0))).getValueLength(row)
            == 0) {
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
  public void write(int[] groups, int count, List<FieldVector> to, int at) {
    for (int i = 0; i < count; i++) {
      written.add(chunks[groups[i]], rows[groups[i]], 1);
    }
    for (int c = 0; c < columns.size(); c++) {
      int column = columns.get(c);
      if (!blanked.isEmpty() && blanked.get(column).type().kind() == TypeKind.NULLABLE) {
        writeBlanked(column, count, to.get(c), at);
      } else {
        written.copy(column, to.get(c), at);
      }
    }
    written.clear();
  }

  private void writeBlanked(int column, int count, FieldVector to, int at) {
    try (FieldVector values = Vectors.emptyLike(to, to.getAllocator())) {
      written.copy(column, values, 0);
      Vectors.reserve(values, count + 1);
      Defaults.of(blanked.get(column).type()).append(values, count);
      Vectors.finish(values, count + 1);
      int[] taken = new int[count];
      Arrays.setAll(taken, row -> values.isNull(row) ? count : row);
      Gather.append(values, taken, 0, count, to, at);
    }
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
