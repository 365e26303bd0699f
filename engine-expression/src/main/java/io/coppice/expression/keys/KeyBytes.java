package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/**
 * Writes the rows of one key as bytes that are equal exactly when the values are. They are never
 * stored. Their hashes give many groups their order, so the widths of numbers should stay.
 */
interface KeyBytes {
  /** Appends the value of a row. */
  void write(int row, ByteWriter to);

  static KeyBytes of(DataType type, Values values) {
    if (type.bare() == PlainType.NOTHING) {
      return (row, to) -> {};
    }
    KeyBytes present = notNull(type.bare(), values);
    if (!type.withoutLowCardinality().nullable()) {
      return present;
    }
    return (row, to) -> {
      to.u8(values.isNull(row) ? 1 : 0);
      if (!values.isNull(row)) {
        present.write(row, to);
      }
    };
  }

  /** As {@link #of}, without the byte that tells NULL. */
  static KeyBytes notNull(DataType type, Values values) {
    int width = widthBytes(type);
    if (values instanceof Values.Lists lists) {
      KeyBytes elements = of(LeafTypes.element(type), lists.elements);
      return (row, to) -> {
        to.u32(lists.length(row));
        for (int i = 0; i < lists.length(row); i++) {
          elements.write(lists.from(row) + i, to);
        }
      };
    }
    if (values instanceof Values.Tuples tuples) {
      KeyBytes[] elements = new KeyBytes[tuples.elements.size()];
      Arrays.setAll(elements, i -> of(type.children().get(i), tuples.elements.get(i)));
      return (row, to) -> {
        for (KeyBytes element : elements) {
          element.write(tuples.at(row), to);
        }
      };
    }
    if (values instanceof Values.Strings strings) {
      return (row, to) ->
          (width > 0 ? to : to.u32(strings.length(row)))
              .bytes(strings.bytes, strings.from(row), strings.length(row));
    }
    if (values instanceof Values.Bigs bigs) {
      return (row, to) -> {
        for (int index = 0; index < width / Long.BYTES; index++) {
          to.u64(bigs.word(row, index));
        }
      };
    }
    if (values instanceof Values.Nothings) {
      return (row, to) -> {};
    }
    NumberBuffer numbers =
        (values instanceof Values.Longs longs ? longs : RawBytes.bits(values, type)).buffer();
    return switch (width) {
      case 1 -> (row, to) -> to.u8((int) numbers.get(row));
      case 2 -> (row, to) -> to.u16((int) numbers.get(row));
      case 4 -> (row, to) -> to.u32((int) numbers.get(row));
      case 8 -> (row, to) -> to.u64(numbers.get(row));
      default -> (row, to) -> to.u128(numbers.get(row), numbers.get(row) >> 63);
    };
  }

  /** The bytes that it writes of a value; 0 if that varies. */
  static int widthBytes(DataType type) {
    return type.isDecimal()
        ? Math.max(16, type.widthBytes())
        : type == PlainType.DATE ? Integer.BYTES : type.widthBytes();
  }
}
