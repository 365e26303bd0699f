package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.expression.call.Function;
import io.coppice.expression.function.lookup.RangeIndex;
import io.coppice.expression.keys.LookupKeys;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.arrow.vector.FieldVector;

/**
 * The rows of a dictionary or a Join table on the heap, found by their keys. Immutable but for its
 * counters; any thread may use it.
 */
@Internal
public final class LookupRows {
  private static final int ADDRESS_BYTES = 16;
  private static final int MAPPED_BITS = 96;
  private static final int MAX_POINT_DIGITS = 40;
  private static final int CHECKED_ROWS = 1 << 16;
  private static final Pattern NETWORK = Pattern.compile("[^/]*(?:/ *(\\d{1,3}) *)?");

  private final LookupShape shape;

  /** Each has one row more, the last, with the value for a key that is not there. */
  private final Values[] columns;

  private final int size;
  private final LookupKeys keys;

  /** The row of each key; none if the rows have ranges. */
  private final int[] rowOfKey;

  private final Optional<RangeIndex> ranges;

  /** The rows that can be found, if a key that is NULL leaves some out. */
  private final Optional<int[]> listed;

  private final BitSet prefixLengths = new BitSet();
  private final LongAdder asked = new LongAdder();
  private final LongAdder found = new LongAdder();

  /** Gathers the rows. Confined to one thread. */
  public static final class Builder {
    private final LookupShape shape;
    private final LongConsumer account;
    private final List<Values[]> chunks = new ArrayList<>();

    /** It never takes its arrays back, so the rows may be loaded in the midst of a function. */
    private final ScratchArrays kept = new ScratchArrays();

    private long sizeBytes;

    /** Tells {@code account} the size so far in bytes, which may refuse it by throwing. */
    public Builder(LookupShape shape, LongConsumer account) {
      this.shape = shape;
      this.account = account;
    }

    /** Copies a batch: a vector for each column of the shape. */
    public void add(List<FieldVector> vectors) {
      Cancellation.current().check();
      Values[] chunk = new Values[vectors.size()];
      for (int i = 0; i < chunk.length; i++) {
        FieldVector vector = vectors.get(i);
        DataType type = shape.columns().get(i).type();
        chunk[i] = kept.lendingTo(() -> Values.of(vector, type));
        sizeBytes += ValueSizes.of(chunk[i]);
      }
      account.accept(sizeBytes);
      chunks.add(chunk);
    }

    /** Indexes the rows. */
    public LookupRows build() {
      LookupRows rows = kept.lendingTo(() -> new LookupRows(shape, columns()));
      account.accept(rows.sizeBytes());
      return rows;
    }

    private Values[] columns() {
      chunks.add(shape.columns().stream().map(LookupRows::fallback).toArray(Values[]::new));
      Values[] columns = new Values[shape.columns().size()];
      for (int i = 0; i < columns.length; i++) {
        Values[] pieces = new Values[chunks.size()];
        Cancellation.current().check();
        for (int c = 0; c < pieces.length; c++) {
          pieces[c] = chunks.get(c)[i];
          chunks.get(c)[i] = null;
        }
        columns[i] = Concatenation.of(pieces);
      }
      return columns;
    }
  }

  /** One row with the value of a column for a key that is not there. */
  static Values fallback(LookupShape.Column column) {
    Expression usual =
        Expression.FunctionCall.of(
            "defaultValueOfTypeName", new Literal.StringLiteral(column.type().text()));
    Expression value =
        column.fallback().filter(given -> !(given instanceof Literal.NullLiteral)).orElse(usual);
    return ExpressionCompiler.of(Map.of())
        .compile(ExpressionCompiler.stored(value, column.type()))
        .values(new TypedExpression.Batch(Map.of(), 1))
        .pick(new int[1], 1);
  }

  private LookupRows(LookupShape shape, Values[] columns) {
    this.shape = shape;
    this.columns = columns;
    this.size = columns[0].size() - 1;
    this.keys = new LookupKeys(shape.columns().stream().map(LookupShape.Column::type).toList());
    int[] numbers =
        shape.kind() == LookupShape.Kind.PREFIX
            ? addNetworks()
            : keys.add(Arrays.copyOf(columns, shape.keyCount()), size);
    keys.finish();
    for (int row = 0; row < size && shape.keyCount() == 1 && columns[0].nulls() != null; row++) {
      numbers[row] = columns[0].isNull(row) ? -1 : numbers[row];
    }
    rowOfKey = Heap.ints(shape.ranged() ? 0 : keys.count());
    Arrays.fill(rowOfKey, size);
    for (int i = 0; i < size && !shape.ranged(); i++) {
      int row = shape.kind() == LookupShape.Kind.LAST ? i : size - 1 - i;
      if (numbers[row] >= 0) {
        rowOfKey[numbers[row]] = row;
      }
    }
    ranges = shape.ranged() ? Optional.of(ranges(numbers)) : Optional.empty();
    listed =
        Arrays.stream(rowOfKey).anyMatch(row -> row == size)
            ? Optional.of(Arrays.stream(rowOfKey).filter(row -> row != size).toArray())
            : Optional.empty();
  }

  /** A bound that is NULL is open, and a range with a NaN holds nothing. */
  private RangeIndex ranges(int[] keyOfRow) {
    Values low = columns[shape.keyCount()];
    Values high = columns[shape.keyCount() + 1];
    for (int row = 0; row < size; row++) {
      keyOfRow[row] = isNan(low, row) || isNan(high, row) ? -1 : keyOfRow[row];
    }
    boolean highest = shape.kind() == LookupShape.Kind.HIGHEST_RANGE;
    return new RangeIndex(keyOfRow, keys.count(), ends(low), ends(high), highest, size);
  }

  private RangeIndex.Ends ends(Values bounds) {
    return new RangeIndex.Ends() {
      @Override
      public boolean open(int row) {
        return bounds.isNull(row);
      }

      @Override
      public long value(int row) {
        return ordered(bounds, row);
      }
    };
  }

  private static boolean isNan(Values values, int row) {
    return values instanceof Values.Doubles doubles
        && !values.isNull(row)
        && Double.isNaN(doubles.values()[values.at(row)]);
  }

  /** The key of a network is its first address as IPv6, and the length of its prefix. */
  private int[] addNetworks() {
    Values.Strings networks = (Values.Strings) columns[0].pick(Offsets.first(size), size);
    Values addresses =
        ExpressionCompiler.of(Map.of("net", PlainType.STRING))
            .compile(Parser.expression("toIPv6(splitByChar('/', net)[1])"))
            .values(new TypedExpression.Batch(Map.of("net", networks), size));
    int[] numbers = Heap.ints(size);
    byte[] key = new byte[ADDRESS_BYTES + 1];
    for (int row = 0; row < size; row++) {
      if (row % CHECKED_ROWS == 0) {
        Cancellation.current().check();
      }
      int length = prefixLength(ByteText.of(networks.get(row)));
      prefixLengths.set(length);
      address(addresses, row, key);
      cut(key, length);
      numbers[row] = keys.add(key, 0, key.length);
    }
    return numbers;
  }

  /** The length of a network's prefix in IPv6. */
  private static int prefixLength(String network) {
    Matcher parts = NETWORK.matcher(network);
    int before = network.contains(":") ? 0 : MAPPED_BITS;
    int length =
        !parts.matches()
            ? Integer.MAX_VALUE
            : parts.group(1) == null
                ? 8 * ADDRESS_BYTES
                : before + Integer.parseInt(parts.group(1));
    if (length > 8 * ADDRESS_BYTES) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
          "the prefix of network '%s' is not a number from 0 to %d",
          network,
          8 * ADDRESS_BYTES - before);
    }
    return length;
  }

  private static void address(Values addresses, int row, byte[] to) {
    if (addresses instanceof Values.Strings wide) {
      System.arraycopy(wide.bytes, wide.from(row), to, 0, ADDRESS_BYTES);
    } else {
      ByteBuffer.wrap(to)
          .putLong(0)
          .putLong(0xFFFF_0000_0000L | ((Values.Longs) addresses).get(row));
    }
  }

  private static void cut(byte[] key, int bits) {
    if (bits < 8 * ADDRESS_BYTES) {
      key[bits / 8] &= (byte) (0xFF00 >> bits % 8);
      Arrays.fill(key, bits / 8 + 1, ADDRESS_BYTES, (byte) 0);
    }
    key[ADDRESS_BYTES] = (byte) bits;
  }

  /**
   * The row of each key, or {@link #absent}.
   *
   * @param arguments the columns of the key, and the point if the rows have ranges
   */
  public int[] find(Values[] arguments, int rows) {
    int[] result =
        shape.kind() == LookupShape.Kind.PREFIX
            ? findNetworks(arguments[0], rows)
            : keys.find(Arrays.copyOf(arguments, shape.keyCount()), rows);
    if (ranges.isPresent()) {
      Values points = arguments[shape.keyCount()];
      for (int row = 0; row < rows; row++) {
        result[row] = result[row] < 0 ? size : holding(result[row], points, row);
      }
    } else {
      // Where each row has a key of its own, the numbers of the keys are those of the rows.
      boolean distinct = rowOfKey.length == size && columns[0].nulls() == null;
      for (int row = 0; row < rows; row++) {
        result[row] =
            distinct
                ? (int) Math.min(result[row] & 0xFFFF_FFFFL, size)
                : result[row] < 0 ? size : rowOfKey[result[row]];
      }
    }
    int hits = 0;
    for (int row = 0; row < rows; row++) {
      hits += result[row] == size ? 0 : 1;
    }
    asked.add(rows);
    found.add(hits);
    return result;
  }

  private int[] findNetworks(Values addresses, int rows) {
    int[] numbers = Heap.ints(rows);
    byte[] key = new byte[ADDRESS_BYTES + 1];
    int shortest = addresses instanceof Values.Longs ? MAPPED_BITS : 0;
    for (int row = 0; row < rows; row++) {
      address(addresses, row, key);
      numbers[row] = -1;
      for (int bits = prefixLengths.length() - 1;
          bits >= shortest && numbers[row] < 0;
          bits = prefixLengths.previousSetBit(bits - 1)) {
        cut(key, bits);
        numbers[row] = keys.find(key, 0, key.length);
      }
    }
    return numbers;
  }

  /** Among the rows of a key, the one whose range holds a point. */
  private int holding(int key, Values points, int row) {
    if (points.isNull(row) || isNan(points, row)) {
      return size;
    }
    return points instanceof Values.Strings text
        ? holding(key, ByteText.of(text.get(row)))
        : ranges.orElseThrow().find(key, ordered(points, row), 0);
  }

  /** As the other {@code holding}, for a number that the type of the bounds may not hold. */
  private int holding(int key, String number) {
    RangeIndex index = ranges.orElseThrow();
    DataType type = shape.columns().get(shape.keyCount()).type().bare();
    if (number.matches("-?nan")) {
      return size;
    }
    BigDecimal point;
    try {
      point = new BigDecimal(number.replace("inf", "1e99"));
    } catch (NumberFormatException e) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_TEXT,
          "the value '" + number + "' to look up in the ranges of a dictionary is not a number",
          e);
    }
    // Scaling a number such as 1e999999999 would take all memory.
    int digits = point.precision() - point.scale();
    if (Math.abs(digits) > MAX_POINT_DIGITS) {
      point = BigDecimal.valueOf(point.signum(), digits > 0 ? -MAX_POINT_DIGITS : MAX_POINT_DIGITS);
    }
    point =
        point.movePointRight(type instanceof DataType.DecimalType decimal ? decimal.scale() : 0);
    if (type == PlainType.UINT64) {
      point = point.add(BigDecimal.valueOf(Long.MIN_VALUE));
    }
    BigDecimal near =
        point
            .setScale(0, RoundingMode.FLOOR)
            .max(BigDecimal.valueOf(Long.MIN_VALUE))
            .min(BigDecimal.valueOf(Long.MAX_VALUE));
    return index.find(key, near.longValue(), point.compareTo(near));
  }

  /** A bound or a point as a number with the same order. */
  private long ordered(Values values, int row) {
    if (values instanceof Values.Doubles doubles) {
      long bits = Double.doubleToLongBits(doubles.values()[values.at(row)] + 0.0);
      return bits < 0 ? bits ^ Long.MAX_VALUE : bits;
    }
    long value = ((Values.Longs) values).get(row);
    return shape.columns().get(shape.keyCount()).type().bare() == PlainType.UINT64
        ? value ^ Long.MIN_VALUE
        : value;
  }

  /** The row of a key of one integer, or {@link #absent}. */
  public int find(long key) {
    int number = keys.find(key);
    return number < 0 ? size : rowOfKey[number];
  }

  /** The row that stands for a key which is not there. */
  public int absent() {
    return size;
  }

  public Values column(int place) {
    return columns[place];
  }

  /** The number of rows that can be found. */
  public int count() {
    return shape.ranged() ? size : listed.orElse(rowOfKey).length;
  }

  /** One of the rows that can be found, by a number below {@link #count}. */
  public int row(int number) {
    return shape.ranged() ? number : listed.orElse(rowOfKey)[number];
  }

  /**
   * A column of the rows that a UInt64 column {@code number} counts, from 0 to below {@link
   * #count}.
   */
  public TypedExpression byNumber(String column) {
    int place = shape.place(column);
    TypedExpression number =
        ExpressionCompiler.of(Map.of("number", PlainType.UINT64))
            .compile(Expression.Identifier.of("number"));
    Kernel kernel =
        (args, rows) -> {
          int[] picked = Heap.ints(rows);
          Arrays.setAll(picked, i -> row((int) ((Values.Longs) args[0]).get(i)));
          return columns[place].pick(picked, rows);
        };
    return new TypedExpression.FunctionResult(
        "dictGet",
        List.of(number),
        new Function.Resolved(shape.columns().get(place).type().withoutLowCardinality(), kernel),
        column);
  }

  /** A hash of the defaults and of the rows that can be found, in any order. It is stored. */
  public long digest() {
    SipHash hash = new SipHash();
    long sum = 0;
    for (int i = 0; i <= count(); i++) {
      hash.reset();
      for (Values column : columns) {
        update(hash, column, i < count() ? row(i) : absent());
      }
      sum += hash.hash64();
    }
    return sum;
  }

  private static void update(SipHash hash, Values values, int row) {
    hash.updateU8(values.isNull(row) ? 1 : 0);
    if (values.isNull(row)) {
      return;
    }
    int at = values.at(row);
    if (values instanceof Values.Longs longs) {
      hash.updateU64(longs.values()[at]);
    } else if (values instanceof Values.Doubles doubles) {
      hash.updateU64(Double.doubleToLongBits(doubles.values()[at]));
    } else if (values instanceof Values.Bigs bigs) {
      byte[] bytes = bigs.values()[at].toByteArray();
      hash.updateU32(bytes.length).update(bytes);
    } else if (values instanceof Values.Strings strings) {
      byte[] bytes = strings.get(row);
      hash.updateU32(bytes.length).update(bytes);
    } else if (values instanceof Values.Tuples tuples) {
      tuples.elements.forEach(element -> update(hash, element, at));
    } else if (values instanceof Values.Lists lists) {
      hash.updateU32(lists.offsets[at + 1] - lists.offsets[at]);
      for (int i = lists.offsets[at]; i < lists.offsets[at + 1]; i++) {
        update(hash, lists.elements, i);
      }
    }
  }

  /** What the rows and their index take on the heap. */
  public long sizeBytes() {
    return Arrays.stream(columns).mapToLong(ValueSizes::of).sum()
        + keys.heapBytes()
        + 4L * rowOfKey.length
        + 4L * listed.map(rows -> rows.length).orElse(0)
        + ranges.map(RangeIndex::heapBytes).orElse(0L);
  }

  /** How many keys were looked for. */
  public long askedCount() {
    return asked.sum();
  }

  /** How many of them were there. */
  public long foundCount() {
    return found.sum();
  }
}
