package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.util.Arrays;

/**
 * Writes the rows of one column as ClickHouse has values in its memory. {@link ArrayElement} has
 * the layout.
 */
public interface MemoryBytes {
  /** Appends the value of a row. */
  void write(int row, ByteWriter to);

  static MemoryBytes of(DataType type, BatchColumn column) {
    IndexedValues rows = column.indexedValues(type);
    MemoryBytes values = of(type, rows.values());
    return (row, to) -> values.write(rows.place(row), to);
  }

  static MemoryBytes of(DataType given, Values values) {
    DataType type = given.bare();
    MemoryBytes present = type == PlainType.NOTHING ? (row, to) -> {} : notNull(type, values);
    if (!given.withoutLowCardinality().nullable()) {
      return present;
    }
    return (row, to) -> {
      to.u8(values.isNull(row) ? 1 : 0);
      if (!values.isNull(row)) {
        present.write(row, to);
      }
    };
  }

  /** As {@link #of}, without the size of a String or an array, and the zero behind a String. */
  static MemoryBytes withoutSize(DataType type, BatchColumn column) {
    IndexedValues rows = column.indexedValues(type);
    MemoryBytes values;
    if (rows.values() instanceof Values.Lists lists) {
      values = elements(type, lists);
    } else if (type.bare() == PlainType.STRING) {
      values = content((Values.Strings) rows.values());
    } else {
      values = of(type, rows.values());
    }
    return (row, to) -> values.write(rows.place(row), to);
  }

  private static MemoryBytes notNull(DataType type, Values values) {
    int width = type.widthBytes();
    if (RawBytes.fitWord(values) && width <= Long.BYTES) {
      NumberBuffer bits =
          (values instanceof Values.Longs longs ? longs : RawBytes.bits(values, type)).buffer();
      return (row, to) -> NumberVectors.write(bits.get(row), width, to);
    }
    if (values instanceof Values.Lists lists) {
      MemoryBytes elements = elements(type, lists);
      return (row, to) -> elements.write(row, to.u64(lists.length(row)));
    }
    if (values instanceof Values.Tuples tuples) {
      MemoryBytes[] elements = new MemoryBytes[tuples.elements.size()];
      Arrays.setAll(elements, i -> of(type.children().get(i), tuples.elements.get(i)));
      return (row, to) -> {
        for (MemoryBytes element : elements) {
          element.write(tuples.at(row), to);
        }
      };
    }
    Values.Strings strings = width > 0 ? RawBytes.of(values, type) : (Values.Strings) values;
    MemoryBytes content = content(strings);
    if (width > 0) {
      return content;
    }
    return (row, to) -> {
      content.write(row, to.u64(strings.length(row) + 1L));
      to.u8(0);
    };
  }

  private static MemoryBytes content(Values.Strings strings) {
    return (row, to) -> to.bytes(strings.bytes, strings.from(row), strings.length(row));
  }

  private static MemoryBytes elements(DataType type, Values.Lists lists) {
    if (lists.elements.size() == 0) {
      return (row, to) -> {};
    }
    MemoryBytes elements = of(ArrowMapping.listElement(type.bare()), lists.elements);
    return (row, to) -> {
      for (int i = 0; i < lists.length(row); i++) {
        elements.write(lists.from(row) + i, to);
      }
    };
  }
}
