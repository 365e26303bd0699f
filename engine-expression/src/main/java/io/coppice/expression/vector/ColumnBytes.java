package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Check;
import io.coppice.parts.expression.Values;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Writes a {@link CompactColumn} for a temporary file, and reads it back in the same form. The
 * reader trusts the bytes, so the file must have checksums. Stateless.
 *
 * <p>A column is a flag for codes, its codes if it has any, and its values or its dictionary.
 * Values are their kind, their count, a flag for NULLs, those, and their arrays as they lie in
 * memory.
 */
public final class ColumnBytes {
  private static final int LONGS = 0;
  private static final int DOUBLES = 1;
  private static final int WORDS = 2;
  private static final int BIG_OBJECTS = 3;
  private static final int STRINGS = 4;
  private static final int LISTS = 5;
  private static final int TUPLES = 6;
  private static final int NOTHINGS = 7;

  private ColumnBytes() {}

  public static void write(CompactColumn column, Sink to) throws IOException {
    NumberBuffer codes = column.codes();
    to.putByte(codes == null ? 0 : 1);
    if (codes != null) {
      to.putVarUInt(codes.size);
      write(codes, to);
    }
    write(column.values(), to);
  }

  public static CompactColumn read(Source from) throws IOException {
    if (from.readByte() == 0) {
      return new CompactColumn(readValues(from), null);
    }
    RowCodes codes = RowCodes.ofNarrow(readNumbers(count(from), from));
    return new CompactColumn(null, new CodedValues(readValues(from), codes));
  }

  private static void head(int kind, Values values, Sink to) throws IOException {
    to.putByte(kind);
    to.putVarUInt(values.size());
    to.putByte(values.nulls() == null ? 0 : 1);
    if (values.nulls() != null) {
      to.writeArray(values.nulls(), values.size());
    }
  }

  private static void write(Values values, Sink to) throws IOException {
    Check.invariant(!values.constant(), "a constant is held");
    if (values instanceof Values.Longs longs) {
      head(LONGS, values, to);
      write(longs.buffer(), to);
    } else if (values instanceof Values.Doubles doubles) {
      head(DOUBLES, values, to);
      write(doubles.buffer(), to);
    } else if (values instanceof Values.Bigs bigs) {
      head(bigs.hasWords() ? WORDS : BIG_OBJECTS, values, to);
      writeBigs(bigs, to);
    } else if (values instanceof Values.Strings strings) {
      head(STRINGS, values, to);
      writeOffsets(strings.offsets, to);
      to.writeArray(strings.bytes, strings.end());
    } else if (values instanceof Values.Lists lists) {
      head(LISTS, values, to);
      writeOffsets(lists.offsets, to);
      write(lists.elements, to);
    } else if (values instanceof Values.Tuples tuples) {
      head(TUPLES, values, to);
      to.putVarUInt(tuples.elements.size());
      for (Values element : tuples.elements) {
        write(element, to);
      }
    } else {
      head(NOTHINGS, values, to);
    }
  }

  private static Values readValues(Source from) throws IOException {
    int kind = from.readByte();
    int size = count(from);
    boolean[] nulls = from.readByte() == 0 ? null : new boolean[size];
    if (nulls != null) {
      from.readArray(nulls, size);
    }
    return switch (kind) {
      case LONGS -> new Values.Longs(readNumbers(size, from), nulls);
      case DOUBLES -> new Values.Doubles(readNumbers(size, from), nulls);
      case WORDS -> readWords(size, from).withNulls(nulls);
      case BIG_OBJECTS -> new Values.Bigs(readObjects(size, from), false, nulls);
      case STRINGS -> {
        int[] offsets = readOffsets(size, from);
        byte[] bytes = Heap.bytes(offsets[size] + Slices.SHORT_BYTES);
        from.readArray(bytes, offsets[size]);
        yield new Values.Strings(bytes, offsets, false, nulls).notLent();
      }
      case LISTS -> new Values.Lists(readOffsets(size, from), readValues(from), false, nulls);
      case TUPLES -> {
        List<Values> elements = new ArrayList<>();
        for (int left = count(from); left > 0; left--) {
          elements.add(readValues(from));
        }
        yield new Values.Tuples(size, elements, false, nulls);
      }
      default -> Values.Nothings.of(size, false);
    };
  }

  private static int count(Source from) throws IOException {
    return from.readCount(Integer.MAX_VALUE, "values");
  }

  private static void write(NumberBuffer numbers, Sink to) throws IOException {
    Bounds bounds = numbers.notedBounds();
    to.putByte(numbers.layout);
    to.putLong(numbers.base);
    to.putByte(bounds == null ? 0 : 1);
    if (bounds != null) {
      to.putLong(bounds.min());
      to.putLong(bounds.max());
    }
    to.writeArray(numbers.array(), (long) numbers.size * numbers.widthBytes());
  }

  private static NumberBuffer readNumbers(int size, Source from) throws IOException {
    Heap.taking(8L * size);
    NumberBuffer numbers = NumberBuffer.allocate(from.readByte(), size, from.readLong());
    Bounds bounds = from.readByte() == 0 ? null : new Bounds(from.readLong(), from.readLong());
    from.readArray(numbers.array(), (long) size * numbers.widthBytes());
    return numbers.having(bounds);
  }

  /** Offsets are written as lengths, which are narrow and compress well. */
  private static void writeOffsets(int[] offsets, Sink to) throws IOException {
    int[] lengths = Heap.ints(offsets.length - 1);
    Arrays.setAll(lengths, row -> offsets[row + 1] - offsets[row]);
    to.putVarUInt(offsets[0]);
    write(NumberBuffer.of(lengths).narrowed(), to);
  }

  private static int[] readOffsets(int size, Source from) throws IOException {
    int[] offsets = Heap.ints(size + 1);
    offsets[0] = count(from);
    NumberWidths.copy(readNumbers(size, from), 0, NumberBuffer.of(offsets), 1, size);
    for (int row = 0; row < size; row++) {
      offsets[row + 1] += offsets[row];
    }
    return offsets;
  }

  private static void writeBigs(Values.Bigs bigs, Sink to) throws IOException {
    if (bigs.hasWords()) {
      to.putVarUInt(bigs.unsignedBits());
      to.writeArray(bigs.storedWords(), 16L * bigs.size());
      return;
    }
    for (BigInteger value : bigs.values()) {
      byte[] bytes = (value == null ? BigInteger.ZERO : value).toByteArray();
      to.putVarUInt(bytes.length);
      to.write(bytes, 0, bytes.length);
    }
  }

  private static Values.Bigs readWords(int size, Source from) throws IOException {
    int unsignedBits = count(from);
    long[] words = WideIntegers.allocate(size);
    from.readArray(words, 16L * size);
    return Values.Bigs.ofStoredWords(words, unsignedBits);
  }

  private static BigInteger[] readObjects(int size, Source from) throws IOException {
    BigInteger[] values = ValueSizes.bigs(size);
    for (int row = 0; row < size; row++) {
      byte[] bytes = Heap.bytes(count(from));
      from.read(bytes, 0, bytes.length);
      values[row] = new BigInteger(bytes);
    }
    return values;
  }
}
