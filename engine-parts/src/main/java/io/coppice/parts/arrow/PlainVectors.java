package io.coppice.parts.arrow;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.table.ArrowMapping;
import java.util.Arrays;
import org.apache.arrow.memory.util.Float16;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.DateUnit;
import org.apache.arrow.vector.types.pojo.ArrowType;

/**
 * Copies rows of an {@link ArrowArray} into the engine's vector for its type. Every offset and
 * index is checked before it is followed. What other programs leave under NULL becomes zeros.
 * Immutable.
 */
final class PlainVectors {
  /** In place of a row: NULL, or the empty value of a type without NULL. */
  private static final int ABSENT = -1;

  private static final long DAY_MILLIS = 86_400_000;
  private static final int VIEW_BYTES = 16;
  private static final int MAX_INLINE_BYTES = 12;
  private static final int MAX_ELEMENTS = 1 << 28;

  private final boolean nullAsEmpty;

  /**
   * @param nullAsEmpty whether a list, map or struct that is NULL is taken as empty
   */
  PlainVectors(boolean nullAsEmpty) {
    this.nullAsEmpty = nullAsEmpty;
  }

  /** Fills {@code to}, which is empty, with the first rows. */
  void copy(ArrowArray from, int count, FieldVector to) {
    int[] rows = ints(count);
    Arrays.setAll(rows, row -> row);
    copy(from, rows, to);
    Vectors.finish(to, count);
  }

  private static int[] ints(long count) {
    if (count > MAX_ELEMENTS) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "an Arrow column has %d values in one batch, at most %d are supported; write smaller batches",
          count,
          MAX_ELEMENTS);
    }
    Heap.taking(4 * count);
    return Heap.ints((int) count);
  }

  /** Copies rows; {@code rows} is overwritten. */
  private void copy(ArrowArray from, int[] rows, FieldVector to) {
    if (to instanceof NullVector) {
      return;
    }
    for (int row : rows) {
      if (row >= from.length()) {
        throw from.invalid("it has %s values, expected at least %s", from.length(), row + 1L);
      }
    }
    boolean verbatim = keepsBytesUnderNull(from, to);
    if (!verbatim) {
      dropNulls(from, rows, to);
    }
    if (from.dictionary().isPresent()) {
      lookUp(from, rows);
      copy(from.dictionary().get(), rows, to);
      return;
    }
    ArrowType type = from.field().getType();
    if (type instanceof ArrowType.RunEndEncoded) {
      findRuns(from, rows);
      copy(from.children().get(1), rows, to);
      return;
    }
    Vectors.reserve(to, rows.length);
    if (to.getField().isNullable()) {
      long validity = verbatim ? from.validity() : 0;
      for (int i = 0; i < rows.length; i++) {
        if (rows[i] != ABSENT && (validity == 0 || bit(validity, rows[i]))) {
          BitVectorHelper.setBit(to.getValidityBuffer(), i);
        }
      }
    }
    switch (type.getTypeID()) {
      case Struct -> {
        for (int i = 0; i < from.children().size(); i++) {
          copy(from.children().get(i), rows.clone(), to.getChildrenFromFields().get(i));
        }
      }
      case List, LargeList, FixedSizeList, ListView, LargeListView, Map ->
          lists(from, rows, (ListVector) to);
      case Utf8, Binary, LargeUtf8, LargeBinary, Utf8View, BinaryView -> strings(from, rows, to);
      case Bool -> bits(from, rows, to);
      default -> fixed(from, rows, (BaseFixedWidthVector) to);
    }
  }

  /**
   * A part stores what lies under NULL, so the engine's own columns must give the same part again.
   */
  private static boolean keepsBytesUnderNull(ArrowArray from, FieldVector to) {
    return to.getField().isNullable()
        && from.dictionary().isEmpty()
        && from.children().isEmpty()
        && from.field().getMetadata().containsKey(ArrowMapping.TYPE_KEY)
        && from.field().getType().equals(to.getField().getType());
  }

  private void dropNulls(ArrowArray from, int[] rows, FieldVector to) {
    boolean container = !to.getField().getChildren().isEmpty();
    long validity = container && !from.field().isNullable() ? 0 : from.validity();
    boolean allowed = to.getField().isNullable() || (container && nullAsEmpty);
    for (int i = 0; validity != 0 && i < rows.length; i++) {
      if (rows[i] != ABSENT && !bit(validity, rows[i])) {
        if (!allowed) {
          throw RefusedValue.ofNull(i);
        }
        rows[i] = ABSENT;
      }
    }
  }

  private static boolean bit(long bits, int index) {
    return (Memory.getByte(bits + (index >>> 3)) >>> (index & 7) & 1) != 0;
  }

  private static long integer(long address, long index, int width, boolean signed) {
    long at = address + index * width;
    return switch (width) {
      case 1 -> signed ? Memory.getByte(at) : Memory.getByte(at) & 0xFFL;
      case 2 -> signed ? Memory.getShort(at) : Memory.getShort(at) & 0xFFFFL;
      case 4 -> signed ? Memory.getInt(at) : Memory.getInt(at) & 0xFFFF_FFFFL;
      default -> Memory.getLong(at);
    };
  }

  private static int width(ArrowArray of, ArrowType type) {
    if (type instanceof ArrowType.Int t
        && Integer.bitCount(t.getBitWidth()) == 1
        && t.getBitWidth() >= 8
        && t.getBitWidth() <= 64) {
      return t.getBitWidth() / 8;
    }
    throw of.invalid("its indexes have the invalid type %s", type);
  }

  private static void lookUp(ArrowArray from, int[] rows) {
    ArrowType.Int type = from.field().getDictionary().getIndexType();
    int width = width(from, type);
    long indexes = from.address(1, (long) from.length() * width);
    int size = from.dictionary().orElseThrow().length();
    for (int i = 0; i < rows.length; i++) {
      if (rows[i] != ABSENT) {
        long index = integer(indexes, rows[i], width, type.getIsSigned());
        if (index < 0 || index >= size) {
          throw from.invalid("index %d into a dictionary of %d values", index, size);
        }
        rows[i] = (int) index;
      }
    }
  }

  private static void findRuns(ArrowArray from, int[] rows) {
    ArrowArray runs = from.children().get(0);
    int width = width(from, runs.field().getType());
    long ends = runs.address(1, (long) runs.length() * width);
    for (int i = 0; i < rows.length; i++) {
      if (rows[i] == ABSENT) {
        continue;
      }
      int low = 0;
      int high = runs.length();
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (integer(ends, middle, width, true) > rows[i]) {
          high = middle;
        } else {
          low = middle + 1;
        }
      }
      if (low == runs.length()) {
        throw from.invalid("row %d is after the last run", rows[i] + 1);
      }
      rows[i] = low;
    }
  }

  /** Where the elements or bytes of each row are. */
  private static final class Ranges {
    private final ArrowArray array;
    private final long limit;
    private final int width;
    private final int fixedSize;
    private final long offsets;
    private final long sizes;

    Ranges(ArrowArray array, long limit) {
      this.array = array;
      this.limit = limit;
      ArrowType type = array.field().getType();
      width =
          switch (type.getTypeID()) {
            case LargeList, LargeListView, LargeUtf8, LargeBinary -> 8;
            case FixedSizeList -> 0;
            default -> 4;
          };
      fixedSize = type instanceof ArrowType.FixedSizeList list ? list.getListSize() : 0;
      boolean view = type instanceof ArrowType.ListView || type instanceof ArrowType.LargeListView;
      long count = view || array.length() == 0 ? array.length() : array.length() + 1L;
      offsets = array.address(1, count * width);
      sizes = view ? array.address(2, count * width) : 0;
    }

    long start(int row) {
      return width == 0 ? (long) row * fixedSize : integer(offsets, row, width, true);
    }

    int size(int row) {
      if (row == ABSENT) {
        return 0;
      }
      long start = start(row);
      long size = sizes != 0 ? integer(sizes, row, width, true) : start(row + 1) - start;
      if (start < 0 || size < 0 || size > limit - start || size > Integer.MAX_VALUE) {
        throw array.invalid(
            "the offsets of row %d are %d and %d, expected 0 to %d",
            row + 1, start, start + size, limit);
      }
      return (int) size;
    }
  }

  private void lists(ArrowArray from, int[] rows, ListVector to) {
    ArrowArray child = from.children().get(0);
    Ranges ranges = new Ranges(from, child.length());
    long total = 0;
    for (int row : rows) {
      total += ranges.size(row);
    }
    int[] elements = ints(total);
    int end = 0;
    for (int i = 0; i < rows.length; i++) {
      to.getOffsetBuffer().setInt(4L * i, end);
      for (int j = 0, size = ranges.size(rows[i]); j < size; j++) {
        elements[end++] = (int) ranges.start(rows[i]) + j;
      }
    }
    to.getOffsetBuffer().setInt(4L * rows.length, end);
    try {
      copy(child, elements, to.getDataVector());
    } catch (RefusedValue e) {
      throw e.inList(row -> to.getOffsetBuffer().getInt(4L * row));
    }
  }

  private static void strings(ArrowArray from, int[] rows, FieldVector to) {
    ArrowType type = from.field().getType();
    boolean view = type instanceof ArrowType.Utf8View || type instanceof ArrowType.BinaryView;
    long views = view ? from.address(1, (long) from.length() * VIEW_BYTES) : 0;
    long dataBytes = view || from.buffers().size() < 3 ? 0 : from.buffers().get(2).capacity();
    long data = from.address(2, dataBytes);
    Ranges ranges = new Ranges(from, dataBytes);
    int[] sizes = ints(rows.length);
    long total = 0;
    for (int i = 0; i < rows.length; i++) {
      if (rows[i] != ABSENT) {
        sizes[i] = view ? Memory.getInt(views + (long) rows[i] * VIEW_BYTES) : ranges.size(rows[i]);
        if (view) {
          viewed(from, views + (long) rows[i] * VIEW_BYTES);
        }
        total += sizes[i];
      }
    }
    int width = to instanceof BaseFixedWidthVector fixed ? fixed.getTypeWidth() : 0;
    if (width == 0) {
      Vectors.reserveBytes((BaseVariableWidthVector) to, total, "column " + from.field().getName());
      Memory.putInt(Vectors.offsets(to), 0);
    }
    long target = Vectors.data(to);
    long offsets = width == 0 ? Vectors.offsets(to) : 0;
    long end = 0;
    for (int i = 0; i < rows.length; i++) {
      if (rows[i] == ABSENT) {
        Memory.fill(target + end, width, (byte) 0);
      } else if (width != 0 && sizes[i] != width) {
        throw new RefusedValue(
            ErrorCode.SIZE_OF_FIXED_STRING_DOESNT_MATCH, i, sizes[i] + " bytes, expected " + width);
      } else if (sizes[i] > 0) {
        long source =
            view ? viewed(from, views + (long) rows[i] * VIEW_BYTES) : data + ranges.start(rows[i]);
        Memory.copy(source, target + end, sizes[i]);
      }
      end += Math.max(width, sizes[i]);
      if (width == 0) {
        Memory.putInt(offsets + 4L * (i + 1), (int) end);
      }
    }
  }

  /**
   * The address of the bytes of a view: its size, then the bytes or a prefix, buffer and offset.
   */
  private static long viewed(ArrowArray from, long view) {
    int size = Memory.getInt(view);
    if (size >= 0 && size <= MAX_INLINE_BYTES) {
      return view + 4;
    }
    int buffer = Memory.getInt(view + 8);
    int offset = Memory.getInt(view + 12);
    if (size < 0 || buffer < 0 || offset < 0) {
      throw from.invalid(
          "a view of %s bytes at offset %s lies outside buffer %s", size, offset, buffer);
    }
    return from.address(2 + buffer, (long) offset + size) + offset;
  }

  private static void bits(ArrowArray from, int[] rows, FieldVector to) {
    long bits = from.address(1, (from.length() + 7L) / 8);
    for (int i = 0; i < rows.length; i++) {
      BitVectorHelper.setValidityBit(
          to.getDataBuffer(), i, rows[i] != ABSENT && bit(bits, rows[i]) ? 1 : 0);
    }
  }

  private static void fixed(ArrowArray from, int[] rows, BaseFixedWidthVector to) {
    ArrowType type = from.field().getType();
    int width = to.getTypeWidth();
    int own =
        switch (type.getTypeID()) {
          case Decimal -> ((ArrowType.Decimal) type).getBitWidth() / 8;
          case FloatingPoint -> 2 << ((ArrowType.FloatingPoint) type).getPrecision().ordinal();
          case Date -> ((ArrowType.Date) type).getUnit() == DateUnit.DAY ? 4 : 8;
          case Time -> ((ArrowType.Time) type).getBitWidth() == 32 ? 4 : 8;
          default -> width;
        };
    long source = from.address(1, (long) from.length() * own);
    long target = Vectors.data(to);
    boolean uuid = ArrowMapping.isCanonicalUuid(from.field());
    for (int i = 0; i < rows.length; ) {
      long at = target + (long) i * width;
      long value = source + (long) rows[i] * own;
      int run = 1;
      if (rows[i] == ABSENT) {
        Memory.fill(at, width, (byte) 0);
      } else if (uuid) {
        Memory.putLong(at, Long.reverseBytes(Memory.getLong(value)));
        Memory.putLong(at + 8, Long.reverseBytes(Memory.getLong(value + 8)));
      } else if (own == width) {
        while (i + run < rows.length && rows[i + run] == rows[i] + run) {
          run++;
        }
        Memory.copy(value, at, (long) run * width);
      } else if (type instanceof ArrowType.FloatingPoint) {
        Memory.putInt(at, Float.floatToRawIntBits(Float16.toFloat(Memory.getShort(value))));
      } else if (type instanceof ArrowType.Date) {
        Memory.putInt(at, days(Memory.getLong(value), i));
      } else {
        resize(value, own, at, width, i);
      }
      i += run;
    }
  }

  private static int days(long millis, int row) {
    long days = millis / DAY_MILLIS;
    if (millis % DAY_MILLIS != 0 || days != (int) days) {
      throw new RefusedValue(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
          row,
          "a Date64 with a time of day ("
              + millis
              + " milliseconds) is not supported as a date; read the column as DateTime64(3)");
    }
    return (int) days;
  }

  /** Copies a signed integer into one of another width. */
  private static void resize(long from, int own, long to, int width, int row) {
    int common = Math.min(own, width);
    Memory.copy(from, to, common);
    byte sign = (byte) (Memory.getByte(from + common - 1) >> 7);
    Memory.fill(to + common, width - common, sign);
    for (int i = common; i < own; i++) {
      if (Memory.getByte(from + i) != sign) {
        throw new RefusedValue(
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            row,
            "the value has more digits than its Arrow type allows; check the program that wrote the Arrow data");
      }
    }
  }
}
