package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.ColumnRanges;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * One column of a batch of WITH FILL, while it is put together row by row. A row is only noted, and
 * all are copied at the end. Confined to one thread.
 */
final class FilledColumn {
  private final DataType type;
  private final ColumnRanges sources = new ColumnRanges();

  /** Where the rows of each source begin among those of all. */
  private final Map<CompactColumn, Integer> starts = new IdentityHashMap<>(4);

  private int sourceRows;
  private final List<Number> numbers = new ArrayList<>();

  /** For each row its place among the sources, or the complement of its place among the numbers. */
  private int[] places = new int[1];

  private int count;

  FilledColumn(DataType type) {
    this.type = type;
  }

  /** Adds a row of another column. */
  void add(CompactColumn source, int row) {
    Integer start = starts.get(source);
    if (start == null) {
      start = sourceRows;
      starts.put(source, start);
      sources.add(source, 0, source.rows());
      sourceRows = Math.addExact(sourceRows, source.rows());
    }
    place(start + row);
  }

  /** Adds a value of a {@link FillAxis}. */
  void add(Number value) {
    place(~numbers.size());
    numbers.add(value);
  }

  private void place(int place) {
    places = count < places.length ? places : Heap.copyOf(places, 4 * count);
    places[count++] = place;
  }

  CompactColumn finish() {
    if (!numbers.isEmpty()) {
      sources.add(CompactColumn.ofOwn(FillAxis.column(numbers, type.bare())), 0, numbers.size());
    }
    for (int row = 0; row < count; row++) {
      places[row] = places[row] < 0 ? sourceRows + ~places[row] : places[row];
    }
    return sources.join(type).take(places, count);
  }
}
