package io.coppice.rowformat.write;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import java.util.List;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The columns of one batch for a format of text. A value of a dictionary is printed once, and then
 * copied. Confined to one thread.
 */
final class PrintedColumns {
  private final FieldVector[] vectors;

  /** Null for a column that has no dictionary. */
  private final Printed[] dictionaries;

  /** The texts of the values of a dictionary that have been needed. */
  private static final class Printed {
    final int[] places;
    final TextBuffer texts = new TextBuffer();

    /** Where each text begins, plus one, or 0; and where it ends. */
    final int[] starts;

    final int[] ends;

    Printed(IndexedVector column) {
      this.places = column.places();
      this.starts = Heap.ints(column.vector().getValueCount());
      this.ends = Heap.ints(starts.length);
    }
  }

  PrintedColumns(List<IndexedVector> columns) {
    this.vectors = columns.stream().map(IndexedVector::vector).toArray(FieldVector[]::new);
    this.dictionaries =
        columns.stream()
            .map(column -> column.places() == null ? null : new Printed(column))
            .toArray(Printed[]::new);
  }

  static PrintedColumns of(VectorSchemaRoot batch) {
    return new PrintedColumns(IndexedVector.of(batch));
  }

  boolean isNull(int column, int row) {
    Printed known = dictionaries[column];
    return Vectors.isNull(vectors[column], known == null ? row : known.places[row]);
  }

  /** Appends a value. All calls for a column give the same form of text. */
  void append(int column, ValueText text, int row, TextBuffer to) {
    Printed known = dictionaries[column];
    if (known == null) {
      text.append(vectors[column], row, to);
      return;
    }
    int place = known.places[row];
    if (known.starts[place] == 0) {
      known.starts[place] = known.texts.size() + 1;
      text.append(vectors[column], place, known.texts);
      known.ends[place] = known.texts.size();
    }
    int start = known.starts[place] - 1;
    to.put(known.texts.array(), start, known.ends[place] - start);
  }
}
