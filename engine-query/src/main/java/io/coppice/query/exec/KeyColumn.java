package io.coppice.query.exec;

import io.coppice.base.bytes.Memory;
import io.coppice.base.sort.MultiKeySort;
import io.coppice.base.sort.StringWords;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.KeyColumns;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;

/**
 * A vector as a key of ORDER BY, with its direction and the place of NULL and NaN applied. Valid
 * while the vector is unchanged. Immutable.
 *
 * <p>Most values are ordered as a sequence of signed 64-bit words, one for each level. Words of
 * different vectors of one type can be compared.
 *
 * <ul>
 *   <li>A number's first word is its value, saturated. If that is an extreme, the second word tells
 *       NULL from values, and further words are those of a wide integer from the highest.
 *   <li>A string has {@link StringWords}.
 * </ul>
 */
final class KeyColumn implements MultiKeySort.Key {

  /** So many equal rows are taken for the start of a run. */
  private static final int MIN_RUN = 4;

  private static final int MAX_RUN = 4096;

  private static final VarHandle HIGH_BYTE_FIRST =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private enum Kind {
    INTEGER,
    /** A float or a Bool. */
    NUMBER,
    WIDE,
    BYTES,
    /** Only compared. */
    NESTED
  }

  private final FieldVector vector;
  private final TypeOperators type;
  private final Kind kind;
  private final boolean nullable;
  private final boolean signed;

  /** All ones for a descending key. */
  private final long direction;

  private final long nullWord;

  /** 0 if no row is NULL. */
  private final long validity;

  private final long data;
  private final StringWords strings;
  private final int stride;
  private final long mask;
  private final long flip;

  /** A key of a type that is neither Nothing nor taken apart. */
  KeyColumn(FieldVector vector, TypeOperators type, SortKey key) {
    this.vector = vector;
    this.type = type;
    this.kind = kind(type);
    this.nullable = type.nullable();
    this.direction = key.descending() ? -1 : 0;
    this.nullWord = nullWord(key);
    this.validity =
        nullable && vector.getNullCount() > 0 ? vector.getValidityBuffer().memoryAddress() : 0;
    this.data = kind == Kind.NESTED ? 0 : Vectors.data(vector);
    long offsets = vector instanceof BaseVariableWidthVector ? Vectors.offsets(vector) : 0;
    this.stride = vector instanceof BaseFixedWidthVector fixed ? fixed.getTypeWidth() : 0;
    this.strings = new StringWords(data, offsets, stride);
    this.signed =
        type.representation() != Representation.UNSIGNED
            && type.representation() != Representation.WIDE_UNSIGNED;
    this.mask = signed || stride >= 8 ? -1 : (1L << stride * 8) - 1;
    this.flip = flip(type, key);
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
  static boolean hasWords(TypeOperators type) {
    return kind(type) != Kind.NESTED;
  }

  private static Kind kind(TypeOperators type) {
    return switch (type.representation()) {
      case SIGNED, UNSIGNED -> Kind.INTEGER;
      case BIT, FLOAT -> Kind.NUMBER;
      case WIDE_SIGNED, WIDE_UNSIGNED -> Kind.WIDE;
      case BYTES -> Kind.BYTES;
      case LIST, TUPLE, NONE, SEMI_STRUCTURED -> Kind.NESTED;
    };
  }

  /** Adds the keys that a vector stands for: one, or one for each element of a tuple. */
  static void add(FieldVector vector, DataType type, SortKey key, List<KeyColumn> to) {
    add(vector, TypeOperators.of(type), key, to);
  }

  private static void add(FieldVector vector, TypeOperators type, SortKey key, List<KeyColumn> to) {
    if (type.representation() == Representation.TUPLE && !type.nullable()) {
      for (int i = 0; i < type.children().size(); i++) {
        add(vector.getChildrenFromFields().get(i), type.children().get(i), key, to);
      }
    } else if (!(vector instanceof NullVector)) { // NULL in every row orders nothing
      to.add(new KeyColumn(vector, type, key));
    }
  }

  @Override
  public boolean hasWords(int level) {
    return kind != Kind.NESTED && level < StringWords.MAX_LEVELS;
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
    return kind != Kind.WIDE || (level == 1 ? word != 0 : level == 1 + type.widthBytes() / 8);
  }

  private boolean isNull(int row) {
    return validity != 0 && (Memory.getByte(validity + (row >>> 3)) >>> (row & 7) & 1) == 0;
  }

  long word(int level, int row) {
    if (isNull(row)) {
      return nullWord;
    }
    if (kind == Kind.BYTES) {
      return strings.word(level, row) ^ direction;
    }
    if (level > 0) {
      return level == 1 ? 0 : widePart(level - 2, row) ^ direction;
    }
    if (kind == Kind.INTEGER) {
      return integer(row);
    }
    if (kind == Kind.WIDE) {
      return saturated(row) ^ direction;
    }
    return numberWord(type.sortKey(vector, row), direction, nullWord);
  }

  /** The word of a float's sort key. NaN stands next to NULL in either direction. */
  static long numberWord(long number, long direction, long nullWord) {
    return number == Long.MAX_VALUE ? nullWord ^ 1 : number ^ direction;
  }

  /** The word of a string on the heap, in ascending order. */
  static long stringWord(Values.Strings strings, int level, int row) {
    int start = strings.from(row) + level * 7;
    int left = strings.to(row) - start;
    long word = left >= 8 ? StringWords.CONTINUED : left + 1;
    if (start <= strings.bytes.length - Long.BYTES) {
      word |= (long) HIGH_BYTE_FIRST.get(strings.bytes, start) & ~(-1L >>> 8 * Math.min(7, left));
    } else {
      for (int i = 0; i < left; i++) {
        word |= (strings.bytes[start + i] & 0xFFL) << 56 - 8 * i;
      }
    }
    return word ^ Long.MIN_VALUE;
  }

  private long integer(int row) {
    long at = data + (long) row * stride;
    long value =
        switch (stride) {
          case 1 -> Memory.getByte(at);
          case 2 -> Memory.getShort(at);
          case 4 -> Memory.getInt(at);
          default -> Memory.getLong(at);
        };
    return value & mask ^ flip;
  }

  private long saturated(int row) {
    long at = data + (long) row * stride;
    int width = type.widthBytes();
    boolean negative = signed && Memory.getLong(at + width - 8) < 0;
    long low = Memory.getLong(at);
    boolean fits = (low < 0) == negative;
    for (int i = 8; i < width; i += 8) {
      fits &= Memory.getLong(at + i) == (negative ? -1 : 0);
    }
    return fits ? low : negative ? Long.MIN_VALUE : Long.MAX_VALUE;
  }

  private long widePart(int fromTop, int row) {
    long part = Memory.getLong(data + (long) row * stride + type.widthBytes() - 8 - fromTop * 8L);
    return signed && fromTop == 0 ? part : part ^ Long.MIN_VALUE;
  }

  @Override
  public int nextLevel(int level, int[] rows, int from, int to) {
    return kind == Kind.BYTES ? strings.nextLevel(level, rows, from, to) : level + 1;
  }

  private boolean plain(int width) {
    return kind == Kind.INTEGER && validity == 0 && stride == width;
  }

  @Override
  public void words(int level, int[] rows, int from, int to, long[] words) {
    if (level == 0 && plain(8)) {
      for (int i = from; i < to; i++) {
        words[i] = Memory.getLong(data + rows[i] * 8L) ^ flip;
      }
    } else if (level == 0 && plain(4)) {
      for (int i = from; i < to; i++) {
        words[i] = Memory.getInt(data + rows[i] * 4L) & mask ^ flip;
      }
    } else {
      for (int i = from; i < to; i++) {
        words[i] = word(level, rows[i]);
      }
    }
  }

  /** Lists the rows in [from, to) whose first word is at most a bound; returns how many. */
  int atMost(long bound, int from, int to, int[] rows) {
    long address = data;
    long flipped = flip;
    long masked = mask;
    int count = 0;
    if (plain(8)) {
      for (int row = from; row < to; row++) {
        if ((Memory.getLong(address + row * 8L) ^ flipped) <= bound) {
          rows[count++] = row;
        }
      }
    } else if (plain(4)) {
      for (int row = from; row < to; row++) {
        if ((Memory.getInt(address + row * 4L) & masked ^ flipped) <= bound) {
          rows[count++] = row;
        }
      }
    } else {
      for (int row = from; row < to; row++) {
        if (kind == Kind.NESTED || word(0, row) <= bound) {
          rows[count++] = row;
        }
      }
    }
    return count;
  }

  /** Sets the flag of each row from 1 on that differs from the row before it. */
  void markChanges(boolean[] changes) {
    if (kind == Kind.INTEGER && validity == 0) {
      long last = integer(0);
      for (int row = 1; row < changes.length; row++) {
        long word = integer(row);
        changes[row] |= word != last;
        last = word;
      }
      return;
    }
    boolean flat = KeyColumns.flat(vector);
    for (int row = 1, equal = 0; row < changes.length; row++) {
      changes[row] = changes[row] || compare(row - 1, this, row) != 0;
      equal = changes[row] ? 0 : equal + 1;
      if (equal == MIN_RUN && flat) { // the rest of a run is compared by whole words
        row += KeyColumns.equalRows(vector, row, Math.min(MAX_RUN, changes.length - row)) - 1;
        equal = 0;
      }
    }
  }

  @Override
  public int compare(int row, int otherRow) {
    return compare(row, this, otherRow);
  }

  /** Compares a row with a row of another vector of the same key. */
  int compare(int row, KeyColumn other, int otherRow) {
    boolean absent = isNull(row);
    boolean otherAbsent = other.isNull(otherRow);
    if (absent || otherAbsent) {
      return Boolean.compare(absent, otherAbsent) * Long.signum(nullWord);
    }
    if (kind == Kind.INTEGER || kind == Kind.NUMBER) {
      return Long.compare(word(0, row), other.word(0, otherRow));
    }
    int missing = Long.signum(nullWord ^ direction);
    int compared = type.compare(vector, row, other.vector, otherRow, missing, missing);
    return direction == 0 ? compared : -compared;
  }
}
