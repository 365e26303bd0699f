package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.sort.MultiKeySort;
import io.coppice.base.sort.StringWords;
import io.coppice.base.thread.WeakThreadLocal;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberPicks;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import io.coppice.parts.dynamic.ValueOrdering;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * A column as a key of ORDER BY, with its direction and the place of NULL and NaN applied. Valid
 * while the column is. Immutable.
 *
 * <p>Most values are ordered as a sequence of signed 64-bit words, one for each level. Words of
 * different columns of one type can be compared, whatever their form.
 *
 * <ul>
 *   <li>A number's first word is its value, saturated. If that is an extreme, the second word tells
 *       NULL from values, and further words are those of a wide integer from the highest.
 *   <li>A string has the words of {@link StringWords}.
 * </ul>
 */
final class KeyColumn implements MultiKeySort.Key {
  private static final int CHUNK_ROWS = 1024;
  private static final int WORD_BYTES = 7;
  private static final NumberBuffer ZEROS = Values.Longs.constant(0).buffer();
  private static final SortKey ASCENDING = new SortKey(0, false, false);

  private static final VarHandle HIGH_BYTE_FIRST =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private static final WeakThreadLocal<ValueOrdering> ORDERINGS =
      new WeakThreadLocal<>(ValueOrdering::new);

  /** The kinds from LIST on have no words, and are only compared. */
  private enum Kind {
    INTEGER,
    FLOAT,
    WIDE,
    BYTES,
    LIST,
    TUPLE,
    DOCUMENT,
    NONE
  }

  private final Values values;

  /** The place of each row among the values; null if that is the row itself. */
  private final NumberBuffer codes;

  private final DataType type;
  private final SortKey key;
  private final Kind kind;
  private final boolean nullable;
  private final boolean signed;
  private final boolean single;
  private final int widthBytes;

  /** All ones for a descending key. */
  private final long direction;

  private final long flip;
  private final long nullWord;

  /** By place. Each is null unless the values have it. */
  private final boolean[] nulls;

  private final NumberBuffer numbers;
  private final Values.Strings strings;
  private final KeyColumn[] children;
  private final ValueType document;

  /** A key that is not taken apart. */
  KeyColumn(Values values, NumberBuffer codes, DataType type, SortKey key) {
    TypeOperators operators = TypeOperators.of(type);
    this.values = values;
    this.codes = values.constant() ? ZEROS : codes;
    this.type = type;
    this.key = key;
    this.kind = kind(operators);
    this.nullable = operators.nullable();
    this.signed =
        operators.representation() != Representation.UNSIGNED
            && operators.representation() != Representation.WIDE_UNSIGNED;
    this.single = type.bare() == PlainType.FLOAT32;
    this.widthBytes = operators.widthBytes();
    this.direction = key.descending() ? -1 : 0;
    this.flip = flip(operators, key);
    this.nullWord = nullWord(key);
    this.nulls = nullable ? values.nulls() : null;
    this.numbers =
        WideIntegers.narrowest(values) instanceof Values.Longs longs
            ? longs.buffer()
            : values instanceof Values.Doubles doubles ? doubles.buffer() : null;
    this.strings = values instanceof Values.Strings texts ? texts : null;
    this.children = children();
    this.document = kind == Kind.DOCUMENT ? ValueType.of(type.bare()) : null;
  }

  /** A column of a batch as a key that is not taken apart. */
  static KeyColumn of(BatchColumn column, DataType type, SortKey key) {
    CodedValues coded = column.coded();
    return coded == null
        ? new KeyColumn(column.values(type), null, type, key)
        : new KeyColumn(coded.dictionary(), coded.codes().numbers(), type, key);
  }

  /** A held column as a key that is not taken apart. */
  static KeyColumn of(CompactColumn column, DataType type, SortKey key) {
    return new KeyColumn(column.values(), column.codes(), type, key);
  }

  private KeyColumn[] children() {
    if (kind == Kind.LIST) {
      DataType element = LeafTypes.element(type.bare());
      return new KeyColumn[] {new KeyColumn(((Values.Lists) values).elements, null, element, key)};
    }
    KeyColumn[] elements = new KeyColumn[kind == Kind.TUPLE ? type.bare().children().size() : 0];
    Arrays.setAll(elements, i -> element(i, null));
    return elements;
  }

  private KeyColumn element(int number, NumberBuffer places) {
    return new KeyColumn(
        ((Values.Tuples) values).elements.get(number),
        places,
        type.bare().children().get(number),
        key);
  }

  /** Adds the keys that it stands for: itself, or those of each element of a tuple. */
  void addTo(List<KeyColumn> keys) {
    if (kind == Kind.TUPLE && !nullable) {
      for (int i = 0; i < children.length; i++) {
        element(i, codes).addTo(keys);
      }
    } else if (kind != Kind.NONE) { // NULL in every row orders nothing
      keys.add(this);
    }
  }

  /** The types of the keys that {@link #addTo} adds for a column of a type. */
  static Stream<DataType> partsOf(DataType type) {
    TypeOperators operators = TypeOperators.of(type);
    if (kind(operators) == Kind.TUPLE && !operators.nullable()) {
      return type.bare().children().stream().flatMap(KeyColumn::partsOf);
    }
    return kind(operators) == Kind.NONE ? Stream.empty() : Stream.of(type);
  }

  static long nullWord(SortKey key) {
    return key.nullsFirst() ? Long.MIN_VALUE : Long.MAX_VALUE;
  }

  /** The bits in which a word differs from a value. */
  static long flip(TypeOperators type, SortKey key) {
    boolean unsigned = type.representation() == Representation.UNSIGNED && type.widthBytes() == 8;
    return (key.descending() ? -1 : 0) ^ (unsigned ? Long.MIN_VALUE : 0);
  }

  /** Whether the values of a type have words. */
  static boolean hasWords(DataType type) {
    return kind(TypeOperators.of(type)).compareTo(Kind.LIST) < 0;
  }

  private static Kind kind(TypeOperators type) {
    return switch (type.representation()) {
      case SIGNED, UNSIGNED, BIT -> Kind.INTEGER;
      case FLOAT -> Kind.FLOAT;
      case WIDE_SIGNED, WIDE_UNSIGNED -> Kind.WIDE;
      case BYTES -> Kind.BYTES;
      case LIST -> Kind.LIST;
      case TUPLE -> Kind.TUPLE;
      case SEMI_STRUCTURED -> Kind.DOCUMENT;
      case NONE -> Kind.NONE;
    };
  }

  /**
   * A key with the same order for a sort of so many of these rows. Strings of a small dictionary
   * become their ranks, so its words cannot be compared with those of other columns.
   */
  KeyColumn forSort(int rows) {
    if (codes == null || kind == Kind.INTEGER || values.size() > rows / 4) {
      return this;
    }
    KeyColumn dictionary = new KeyColumn(values, null, type, key);
    int[] order = MultiKeySort.permutation(new KeyColumn[] {dictionary}, values.size());
    int[] ranks = Heap.ints(order.length);
    for (int i = 1; i < order.length; i++) {
      ranks[order[i]] =
          ranks[order[i - 1]] + Integer.signum(dictionary.compare(order[i], order[i - 1]));
    }
    return new KeyColumn(
        new Values.Longs(NumberBuffer.of(ranks), null), codes, PlainType.INT32, ASCENDING);
  }

  @Override
  public boolean hasWords(int level) {
    return kind.compareTo(Kind.LIST) < 0 && level < StringWords.MAX_LEVELS;
  }

  @Override
  public boolean isLast(int level, long word) {
    if (kind == Kind.BYTES) {
      return StringWords.isLast(word ^ direction);
    }
    if (level == 0) {
      boolean extreme = word == Long.MIN_VALUE || word == Long.MAX_VALUE;
      return !extreme || !nullable && kind != Kind.WIDE;
    }
    return kind != Kind.WIDE || (level == 1 ? word != 0 : level == 1 + widthBytes / 8);
  }

  private int place(int row) {
    return codes == null ? row : (int) codes.get(row);
  }

  /** Whether some row may be {@link #isUnmeasured}. */
  boolean mayBeUnmeasured() {
    return nulls != null || kind == Kind.FLOAT;
  }

  /** Whether a row is NULL or NaN, which have no distance to any value. */
  boolean isUnmeasured(int row) {
    int place = place(row);
    return nulls != null && nulls[place]
        || kind == Kind.FLOAT && Double.isNaN(numbers.getDouble(place));
  }

  /** The value of a row of floats. */
  double floatOf(int row) {
    return floatAt(place(row));
  }

  private double floatAt(int place) {
    double value = numbers.getDouble(place);
    return single ? (float) value : value;
  }

  long word(int level, int row) {
    return wordAt(level, place(row));
  }

  /** Whether the values are held as integers of up to 64 bits, as those of a wide type may be. */
  private boolean hasIntegers() {
    return numbers != null && kind != Kind.FLOAT;
  }

  private long wordAt(int level, int place) {
    if (nulls != null && nulls[place]) {
      return nullWord;
    }
    if (kind == Kind.BYTES) {
      return stringWord(level, place);
    }
    if (level > 0) {
      return level == 1 ? 0 : widePart(level - 2, place) ^ direction;
    }
    return hasIntegers()
        ? numbers.get(place) ^ flip
        : kind == Kind.WIDE ? saturated(place) ^ direction : floatWord(place);
  }

  /** NaN stands next to NULL in either direction. */
  private long floatWord(int place) {
    long number = TypeOperators.sortKey(floatAt(place));
    return number == Long.MAX_VALUE ? nullWord ^ 1 : number ^ direction;
  }

  private long stringWord(int level, int place) {
    byte[] bytes = strings.bytes;
    int start = strings.offsets[place] + level * WORD_BYTES;
    int left = strings.offsets[place + 1] - start;
    long word = left >= 8 ? StringWords.CONTINUED : left + 1;
    if (start <= bytes.length - Long.BYTES) {
      word |= (long) HIGH_BYTE_FIRST.get(bytes, start) & ~(-1L >>> 8 * Math.min(WORD_BYTES, left));
    } else {
      for (int i = 0; i < left; i++) {
        word |= (bytes[start + i] & 0xFFL) << 56 - 8 * i;
      }
    }
    return word ^ Long.MIN_VALUE ^ direction;
  }

  /** A word of a wide integer, from the lowest. A UUID is ordered as the integer of its bytes. */
  private long limb(int place, int index) {
    return strings != null
        ? Long.reverseBytes(
            (long) HIGH_BYTE_FIRST.get(strings.bytes, strings.offsets[place] + 8 * index))
        : ((Values.Bigs) values).word(place, index);
  }

  private long saturated(int place) {
    int limbs = widthBytes / 8;
    boolean negative = signed && limb(place, limbs - 1) < 0;
    long low = limb(place, 0);
    boolean fits = (low < 0) == negative;
    for (int i = 1; i < limbs; i++) {
      fits &= limb(place, i) == (negative ? -1 : 0);
    }
    return fits ? low : negative ? Long.MIN_VALUE : Long.MAX_VALUE;
  }

  private long widePart(int fromTop, int place) {
    long part = limb(place, widthBytes / 8 - 1 - fromTop);
    return signed && fromTop == 0 ? part : part ^ Long.MIN_VALUE;
  }

  /** Strings skip the levels of their common prefix. */
  @Override
  public int nextLevel(int level, int[] rows, int from, int to) {
    if (kind != Kind.BYTES) {
      return level + 1;
    }
    int known = (level + 1) * WORD_BYTES;
    int first = strings.offsets[place(rows[from])];
    int common = strings.length(place(rows[from]));
    for (int i = from + 1; i < to && common >= known + WORD_BYTES; i++) {
      int start = strings.offsets[place(rows[i])];
      common = Math.min(common, strings.length(place(rows[i])));
      int differing =
          Arrays.mismatch(
              strings.bytes,
              first + known,
              first + common,
              strings.bytes,
              start + known,
              start + common);
      common = differing < 0 ? common : known + differing;
    }
    return common / WORD_BYTES;
  }

  @Override
  public void words(int level, int[] rows, int from, int to, long[] words) {
    NotInlined.run(() -> fillWords(level, rows, from, to, words));
  }

  private void fillWords(int level, int[] rows, int from, int to, long[] words) {
    if (codes != null) {
      NumberPicks.widen(codes, rows, from, to, words);
      for (int i = from; i < to; i++) {
        words[i] = wordAt(level, (int) words[i]);
      }
      return;
    }
    if (kind == Kind.BYTES && nulls == null) {
      stringWords(level, rows, from, to, words);
      return;
    }
    if (level > 0 || numbers == null) {
      for (int i = from; i < to; i++) {
        words[i] = wordAt(level, rows[i]);
      }
      return;
    }
    if (hasIntegers()) {
      integerWords(rows, from, to, words);
    } else {
      floatWords(rows, from, to, words);
    }
    nullWords(rows, from, to, words);
  }

  private void nullWords(int[] rows, int from, int to, long[] words) {
    for (int i = from; nulls != null && i < to; i++) {
      words[i] = nulls[rows[i]] ? nullWord : words[i];
    }
  }

  private void integerWords(int[] rows, int from, int to, long[] words) {
    NumberPicks.widen(numbers, rows, from, to, words);
    for (int i = from; flip != 0 && i < to; i++) {
      words[i] ^= flip;
    }
  }

  private void floatWords(int[] rows, int from, int to, long[] words) {
    for (int i = from; i < to; i++) {
      words[i] = floatWord(rows[i]);
    }
  }

  private void stringWords(int level, int[] rows, int from, int to, long[] words) {
    for (int i = from; i < to; i++) {
      words[i] = stringWord(level, rows[i]);
    }
  }

  /** Sets the flag of each row from 1 on that differs from the row before it. */
  void markChanges(boolean[] changes) {
    boolean exact = codes == null && hasIntegers() && nulls == null;
    if (!exact && codes == null) {
      for (int row = 1; row < changes.length; row++) {
        changes[row] = changes[row] || compareAt(row - 1, this, row) != 0;
      }
      return;
    }
    long[] chunk = new long[CHUNK_ROWS + 1];
    for (int first = 0; first < changes.length - 1; first += CHUNK_ROWS) {
      int count = Math.min(chunk.length, changes.length - first);
      (exact ? numbers : codes).read(first, chunk, count);
      for (int i = 1; exact && i < count; i++) {
        changes[first + i] |= (int) Bits.nonZero(chunk[i] ^ chunk[i - 1]) != 0; // needs no branch
      }
      for (int i = 1; !exact && i < count; i++) {
        changes[first + i] |=
            chunk[i] != chunk[i - 1] && compareAt((int) chunk[i - 1], this, (int) chunk[i]) != 0;
      }
    }
  }

  @Override
  public int compare(int row, int otherRow) {
    return compare(row, this, otherRow);
  }

  /** Compares a row with a row of another column of the same key. */
  int compare(int row, KeyColumn other, int otherRow) {
    return compareAt(place(row), other, other.place(otherRow));
  }

  private int compareAt(int a, KeyColumn other, int b) {
    boolean absent = nulls != null && nulls[a];
    boolean otherAbsent = other.nulls != null && other.nulls[b];
    if (absent || otherAbsent) {
      return Integer.signum(Boolean.compare(absent, otherAbsent)) * Long.signum(nullWord);
    }
    return switch (kind) {
      case INTEGER -> Long.compare(numbers.get(a) ^ flip, other.numbers.get(b) ^ flip);
      case FLOAT -> Long.compare(floatWord(a), other.floatWord(b));
      case WIDE -> directed(compareWide(a, other, b));
      case BYTES -> directed(compareBytes(a, other.strings, b));
      case LIST -> compareLists(a, other, b);
      case TUPLE -> compareTuples(a, other, b);
      case DOCUMENT -> directed(compareDocuments(a, other.strings, b));
      case NONE -> 0;
    };
  }

  private int directed(int compared) {
    return direction == 0 ? compared : -compared;
  }

  private int compareWide(int a, KeyColumn other, int b) {
    if (numbers != null && other.numbers != null) {
      return Long.compare(numbers.get(a), other.numbers.get(b));
    }
    int order = 0;
    for (int fromTop = 0; order == 0 && fromTop < widthBytes / 8; fromTop++) {
      order = Long.compare(widePart(fromTop, a), other.widePart(fromTop, b));
    }
    return order;
  }

  private int compareBytes(int a, Values.Strings other, int b) {
    return Arrays.compareUnsigned(
        strings.bytes,
        strings.offsets[a],
        strings.offsets[a + 1],
        other.bytes,
        other.offsets[b],
        other.offsets[b + 1]);
  }

  private int compareDocuments(int a, Values.Strings other, int b) {
    int missing = Long.signum(nullWord ^ direction);
    return ORDERINGS
        .get()
        .signs(missing, missing)
        .compare(
            document,
            strings.bytes,
            strings.from(a),
            strings.to(a),
            other.bytes,
            other.from(b),
            other.to(b));
  }

  private int compareLists(int a, KeyColumn other, int b) {
    Values.Lists left = (Values.Lists) values;
    Values.Lists right = (Values.Lists) other.values;
    int common = Math.min(left.length(a), right.length(b));
    for (int i = 0; i < common; i++) {
      int order = children[0].compare(left.from(a) + i, other.children[0], right.from(b) + i);
      if (order != 0) {
        return order;
      }
    }
    return directed(Integer.compare(left.length(a), right.length(b)));
  }

  private int compareTuples(int a, KeyColumn other, int b) {
    int order = 0;
    for (int i = 0; order == 0 && i < children.length; i++) {
      order = children[i].compare(a, other.children[i], b);
    }
    return order;
  }
}
