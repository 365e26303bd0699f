package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberMemory;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Codes;
import io.coppice.parts.column.Decoding;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.expression.Values;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.apache.arrow.vector.FieldVector;

/**
 * Makes {@link Values} of the streams of a column or of a part of it, in arrays that {@link
 * ScratchArrays} may lend. Confined to one thread.
 */
final class ValuesDecoding implements Decoding<Values> {
  private final DataType type;
  private final DataType bare;
  private final LongConsumer taking;
  private final List<ValuesDecoding> children = new ArrayList<>();

  /** The last dictionary of the files, which is only recognized, and its values. */
  private FieldVector keys;

  private Values dictionary;

  /**
   * @param taking is told the size of an array before it is allocated, and may refuse it
   */
  ValuesDecoding(DataType type, LongConsumer taking) {
    this.type = type;
    this.bare = type.bare();
    this.taking = taking;
  }

  @Override
  public ValuesDecoding child(int index) {
    if (index == children.size()) {
      DataType inner = bare.isTuple() ? bare.children().get(index) : ArrowMapping.listElement(bare);
      children.add(new ValuesDecoding(inner, taking));
    }
    return children.get(index);
  }

  @Override
  public byte[] bytes(int sizeBytes) {
    taking.accept(sizeBytes);
    return ScratchArrays.bytes(sizeBytes);
  }

  @Override
  public Values fixedWidth(Source source, int rows) throws IOException {
    return fixedWidth(source, bare, rows);
  }

  /** Reads in pieces, so that a wrong count meets the end of the data before that of the memory. */
  private Values fixedWidth(Source source, DataType of, int rows) throws IOException {
    int maxRows = Math.max(1, TRUSTED_BYTES / Math.max(Integer.BYTES, of.widthBytes()));
    if (rows <= maxRows) {
      return piece(source, of, rows);
    }
    List<Values> pieces = new ArrayList<>();
    for (int left = rows; left > 0; left -= maxRows) {
      pieces.add(piece(source, of, Math.min(left, maxRows)));
    }
    return joined(pieces);
  }

  private Values piece(Source source, DataType of, int rows) throws IOException {
    int width = of.widthBytes();
    taking.accept((long) rows * width);
    if (Types.bytes(of)) {
      byte[] bytes = ScratchArrays.bytes(rows * width + Slices.SHORT_BYTES);
      source.read(bytes, 0, rows * width);
      return Values.Strings.ofWidth(bytes, width, rows, false);
    }
    if (isNumber(of)) {
      NumberBuffer numbers = NumberMemory.buffer(of, width, rows);
      NumberMemory.read(source, numbers, 0, rows);
      return numbers(numbers, of);
    }
    if (width == 2 * Long.BYTES) {
      long[] words = ScratchArrays.longs(2 * rows);
      source.readArray(words, (long) rows * width);
      Values narrow = WideIntegers.ifNarrow(words, rows, of);
      return narrow != null ? narrow : Values.Bigs.wrapped(Heap.copyOf(words, 2 * rows), of, false);
    }
    long stored = Memory.allocate((rows + 1L) * width);
    try {
      source.read(stored, (long) rows * width);
      return ArrowValues.ofFixedWidth(stored, of, rows);
    } finally {
      Memory.free(stored);
    }
  }

  /** Whether a {@link NumberBuffer} holds the values of a type as its files do. */
  static boolean isNumber(DataType bare) {
    return bare.widthBytes() > 0
        && bare.widthBytes() <= Long.BYTES
        && !Types.bytes(bare)
        && bare != PlainType.BFLOAT16;
  }

  private static Values numbers(NumberBuffer numbers, DataType of) {
    return of.isFloat() ? new Values.Doubles(numbers, null) : new Values.Longs(numbers, null);
  }

  /** The rows of pieces, one at least. */
  Values joined(List<Values> pieces) {
    if (pieces.size() == 1) {
      return pieces.get(0);
    }
    taking.accept(pieces.stream().mapToLong(ValueSizes::ofContent).sum());
    return Concatenation.of(pieces.toArray(new Values[0]));
  }

  @Override
  public boolean[] nulls(Source source, int rows) throws IOException {
    return NullFlags.ifAny(((Values.Longs) fixedWidth(source, PlainType.BOOL, rows)).buffer());
  }

  @Override
  public Values empty() {
    return DefaultValues.empty(bare);
  }

  @Override
  public Values nullable(Values values, boolean[] nulls) {
    return nulls == null ? values : values.withNulls(nulls);
  }

  @Override
  public Values strings(byte[] bytes, int[] offsets) {
    return new Values.Strings(bytes, offsets, false, null);
  }

  @Override
  public Values arrays(int[] offsets, Values elements) {
    return new Values.Lists(offsets, elements, false, null);
  }

  @Override
  public Values tuples(int rows, List<Values> elements) {
    return new Values.Tuples(rows, elements, false, null);
  }

  @Override
  public Values sparse(int rows, int[] places, Values values) {
    return sparseCodes(rows, places, List.of(values)).decode();
  }

  /** As {@link #sparse}, for values in pieces, and without filling in the defaults. */
  CodedValues sparseCodes(int rows, int[] places, List<Values> pieces) {
    List<Values> all = new ArrayList<>(pieces);
    Values absent = DefaultValues.of(type);
    // The default of an Enum is the number 0 here, and the other numbers keep their width.
    all.add(
        isNumber(bare)
            ? ScratchArrays.unlent(
                    () -> numbers(NumberMemory.buffer(bare, bare.widthBytes(), 1), bare))
                .withNulls(absent.nulls())
            : absent);
    return new CodedValues(joined(all), RowCodes.ofSparse(places, rows));
  }

  @Override
  public Values coded(Encoding encoding, Encoding.Sources sources, int rows) throws IOException {
    CodeCollector codes = collector(rows);
    encoding.readCodes(sources, rows, codes);
    return rows == 0 ? empty() : codes.values().decode();
  }

  /** Takes so many rows of a LowCardinality column. */
  CodeCollector collector(int rows) {
    return new CodeCollector(rows);
  }

  /** Collects codes into one dictionary, which is put together of those of the files. */
  final class CodeCollector implements Codes {
    private final int rows;
    private final List<Values> dictionaries = new ArrayList<>(1);
    private int[] codes;
    private int filled;

    /** Where the present dictionary begins among all of these rows. */
    private int start;

    private CodeCollector(int rows) {
      this.rows = rows;
      this.codes = ScratchArrays.ints(Math.min(rows, TRUSTED_BYTES / Integer.BYTES));
    }

    @Override
    public void dictionary(FieldVector next) {
      if (next.equals(keys) && !dictionaries.isEmpty()) {
        return;
      }
      start += dictionaries.isEmpty() ? 0 : dictionary.size();
      if (!next.equals(keys)) {
        dictionary =
            ScratchArrays.unlent(() -> ArrowValues.readNarrow(next, type, next.getValueCount()));
        keys = next;
      }
      dictionaries.add(dictionary);
    }

    @Override
    public void add(int[] positions, int count) {
      if (codes.length - filled < count) {
        int length = (int) Math.min(rows, 2L * codes.length);
        taking.accept((long) length * Integer.BYTES);
        codes = Heap.copyOf(codes, length);
      }
      System.arraycopy(positions, 0, codes, filled, count);
      for (int row = filled; start > 0 && row < filled + count; row++) {
        codes[row] += start;
      }
      filled += count;
    }

    /** The rows, one at least. The dictionary is not lent. */
    CodedValues values() {
      return new CodedValues(
          ScratchArrays.unlent(() -> joined(dictionaries)), RowCodes.of(codes, rows));
    }
  }
}
