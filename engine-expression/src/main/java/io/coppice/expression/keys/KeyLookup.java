package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.table.BytesTable;
import io.coppice.base.table.LongSet;
import io.coppice.base.table.TableHashes;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The keys of a set of IN, which are of one type. A key is held as a long or as a string of bytes.
 * One thread adds; afterwards any thread may look up. Once it {@linkplain #spill spills}, further
 * keys go to disk.
 */
public final class KeyLookup {
  /** A boxed key and its entry in a hash set. */
  private static final int KEY_BYTES = 80;

  private static final int AHEAD = 32;

  /** The first byte of the key of a wide integer that fits into 64 bits. */
  private static final byte NARROW_TAG = 2;

  private final LongSet numbers = new LongSet();
  private final BytesTable texts = new BytesTable();

  /** Null while all keys are in memory. */
  private SpilledKeys spilled;

  private final byte[] word = new byte[Long.BYTES];

  /**
   * Reads the slots of the next rows, once for every {@value #AHEAD}. Their cache misses overlap,
   * which those of one search after the other do not.
   */
  public void readAhead(Values values, int row, int rows) {
    if (row % AHEAD != 0) {
      return;
    }
    int end = Math.min(rows, row + AHEAD);
    if (values instanceof Values.Longs longs) {
      numbers.readAhead(longs.values(), row, end);
    } else if (values instanceof Values.Strings strings) {
      int[] hashes = new int[end - row];
      for (int i = row; i < end; i++) {
        hashes[i - row] = TableHashes.of(strings.bytes, strings.from(i), strings.to(i));
      }
      texts.readAhead(hashes);
    }
  }

  /** Sends all further keys to disk. Adding a key then never reports it as new. */
  public void spill(ValueSet.Overflow overflow) {
    spilled = new SpilledKeys(overflow);
  }

  public boolean hasSpilled() {
    return spilled != null;
  }

  /** Ends adding; returns how many keys are on disk. Their filters may take so many bytes. */
  public long finish(long filterBytes) {
    if (spilled == null) {
      return 0;
    }
    spilled.finish(filterBytes);
    return spilled.size();
  }

  /** Forgets the keys in memory, and makes room for so many longs. It keeps its arrays. */
  public void clear(int longCount) {
    numbers.clear(longCount);
    texts.clear();
  }

  /** About the memory that the keys need, without the room that {@link #clear} has kept. */
  public long usedBytes() {
    return 24L * (numbers.count() + texts.count()) + texts.offset(texts.count());
  }

  /** Adds longs or strings, none of which is NULL. */
  public void addAll(Values keys) {
    int rows = keys.size();
    if (keys instanceof Values.Strings strings) {
      for (int row = 0; row < rows; row++) {
        readAhead(keys, row, rows);
        add(strings.bytes, strings.from(row), strings.to(row));
      }
    } else if (spilled == null) {
      numbers.addAll(((Values.Longs) keys).values(), rows);
    } else {
      long[] longs = ((Values.Longs) keys).values();
      for (int row = 0; row < rows; row++) {
        readAhead(keys, row, rows);
        add(longs[row]);
      }
    }
  }

  /** For each of some longs or strings, whether it is there. */
  public boolean[] containsEach(Values keys) {
    if (spilled != null || !(keys instanceof Values.Longs given)) {
      return Choices.truths(find(keys, PlainType.STRING, false), keys.size());
    }
    return numbers.containsEach(given.values(), keys.size());
  }

  /** Adds a long; false if it was there. */
  public boolean add(long key) {
    if (spilled != null) {
      if (!contains(key)) {
        ByteBuffer.wrap(word).putLong(key);
        spilled.add(word, 0, Long.BYTES);
      }
      return false;
    }
    return numbers.add(key);
  }

  public boolean contains(long key) {
    return numbers.contains(key);
  }

  /**
   * {@code IN} or {@code NOT IN} these keys, which are complete and of the type of the first
   * argument.
   *
   * @param onlyPositive whether the argument's top bit means something else than the keys'
   */
  public Kernel kernel(DataType type, boolean in, boolean onlyPositive) {
    return (args, rows) -> {
      Values values = args[0];
      boolean[] found = Choices.truths(find(values, type, onlyPositive), values.size());
      boolean[] result = NullFlags.without(in ? found : NullFlags.not(found), values.nulls());
      return NullFlags.column(result, values.constant()).withNulls(values.nulls());
    };
  }

  private Values find(Values values, DataType type, boolean onlyPositive) {
    int rows = values.size();
    if (spilled != null) {
      ByteWriter scratch = new ByteWriter();
      return Loops.rows(
          rows,
          false,
          PlainType.BOOL,
          i -> anywhere(values, i, type, onlyPositive, scratch) ? 1 : 0);
    }
    if (values instanceof Values.Longs longs) {
      long forbidden = onlyPositive ? 1 : 0;
      LongSet.Bitmap bitmap = dense();
      if (bitmap != null) {
        return Loops.longs(longs, PlainType.BOOL, x -> bitmap.bit(x) & ~(x >>> 63 & forbidden));
      }
      if (!numbers.isLarge()) {
        return Loops.longs(
            longs, PlainType.BOOL, x -> contains(x) ? ~(x >>> 63 & forbidden) & 1 : 0);
      }
      long[] keys = longs.values();
      return Loops.rows(
          rows,
          false,
          PlainType.BOOL,
          i -> {
            readAhead(values, i, rows);
            return contains(keys[i]) ? ~(keys[i] >>> 63 & forbidden) & 1 : 0;
          });
    }
    if (values instanceof Values.Doubles) {
      return Loops.ofDoubles(
          values, PlainType.BOOL, x -> contains(Double.doubleToLongBits(x + 0.0)) ? 1 : 0);
    }
    if (values instanceof Values.Strings strings) {
      boolean large = texts.isLarge();
      return Loops.rows(
          rows,
          false,
          PlainType.BOOL,
          i -> {
            if (large) {
              readAhead(values, i, rows);
            }
            return contains(strings.bytes, strings.from(i), strings.to(i)) ? 1 : 0;
          });
    }
    if (WideIntegers.narrowest(values) instanceof Values.Longs narrow) {
      byte[] key = new byte[2 * Long.BYTES];
      key[0] = NARROW_TAG;
      return Loops.longs(
          narrow,
          PlainType.BOOL,
          x -> {
            Memory.putLong(key, 1, x);
            return contains(key, 0, 1 + Long.BYTES) ? 1 : 0;
          });
    }
    ByteWriter scratch = new ByteWriter();
    return Loops.rows(
        rows,
        false,
        PlainType.BOOL,
        i -> {
          scratch.clear();
          encode(key(values, i, type), scratch);
          return contains(scratch.array(), 0, scratch.size()) ? 1 : 0;
        });
  }

  /** Whether a value is in memory or on disk. */
  private boolean anywhere(
      Values values, int row, DataType type, boolean onlyPositive, ByteWriter scratch) {
    if (values instanceof Values.Longs longs) {
      return (!onlyPositive || longs.values()[row] >= 0) && anywhere(longs.values()[row]);
    }
    if (values instanceof Values.Doubles doubles) {
      return anywhere(Double.doubleToLongBits(doubles.values()[row] + 0.0));
    }
    if (values instanceof Values.Strings strings) {
      return anywhere(strings.bytes, strings.from(row), strings.to(row));
    }
    scratch.clear();
    encode(key(values, row, type), scratch);
    return anywhere(scratch.array(), 0, scratch.size());
  }

  private boolean anywhere(long key) {
    return contains(key)
        || spilled.contains(ByteBuffer.allocate(Long.BYTES).putLong(key).array(), 0, Long.BYTES);
  }

  private boolean anywhere(byte[] key, int from, int to) {
    return contains(key, from, to) || spilled.contains(key, from, to);
  }

  /** The longs as a bitmap, or null if it would be much larger than the table. */
  public LongSet.Bitmap dense() {
    return numbers.dense();
  }

  /** See {@link LongSet#dense(int)}. */
  public LongSet.Bitmap dense(int searches) {
    return numbers.dense(searches);
  }

  /** Adds a string of bytes; false if it was there. */
  public boolean add(byte[] key, int from, int to) {
    if (spilled != null) {
      if (!contains(key, from, to)) {
        spilled.add(key, from, to);
      }
      return false;
    }
    int next = texts.count();
    return texts.number(key, from, to) == next;
  }

  boolean contains(byte[] key, int from, int to) {
    return texts.find(key, from, to) >= 0;
  }

  /** The room that the strings in memory have, in bytes. */
  public int stringCapacity() {
    return texts.bytes().length;
  }

  /** Adds a key as {@code ComparisonFunctions.key} makes it; false if it was there. */
  public boolean add(Object key, ByteWriter scratch) {
    if (key instanceof Long number) {
      return add(number.longValue());
    }
    if (key instanceof Double number) {
      return add(Double.doubleToLongBits(number));
    }
    if (key instanceof ByteBuffer string) {
      return add(string.array(), 0, string.limit());
    }
    scratch.clear();
    encode(key, scratch);
    return add(scratch.array(), 0, scratch.size());
  }

  /** Appends a key so that different keys of one type have different bytes. */
  static void encode(Object key, ByteWriter to) {
    if (key instanceof Long number) {
      to.u8(1).u64(number);
    } else if (key instanceof Double number) {
      to.u8(1).u64(Double.doubleToLongBits(number));
    } else if (key instanceof BigInteger number && number.bitLength() < Long.SIZE) {
      to.u8(NARROW_TAG).u64(number.longValue());
    } else if (key instanceof BigInteger number) {
      byte[] digits = number.toByteArray();
      to.u8(1).varUInt(digits.length).bytes(digits);
    } else if (key instanceof ByteBuffer string) {
      to.u8(1).varUInt(string.limit()).bytes(string.array(), 0, string.limit());
    } else if (key instanceof List<?> elements) {
      to.u8(1).varUInt(elements.size());
      elements.forEach(element -> encode(element, to));
    } else {
      to.u8(0); // NULL
    }
  }

  public long heapBytes() {
    return numbers.heapBytes() + texts.heapBytes() + (spilled == null ? 0 : spilled.heapBytes());
  }

  /** A value that can be looked up. */
  public static Object key(Values values, int row, DataType type) {
    Heap.taking(KEY_BYTES + (values instanceof Values.Strings text ? text.length(row) : 0));
    if (values.isNull(row)) {
      return Optional.empty();
    }
    if (values instanceof Values.Longs longs) {
      return longs.values()[longs.at(row)];
    }
    if (values instanceof Values.Doubles doubles) {
      double value = doubles.values()[doubles.at(row)];
      return value == 0 ? 0.0 : value;
    }
    if (values instanceof Values.Bigs bigs) {
      return bigs.values()[bigs.at(row)];
    }
    if (values instanceof Values.Strings strings) {
      return ByteBuffer.wrap(strings.get(row));
    }
    if (values instanceof Values.Tuples tuples) {
      List<Object> parts = new ArrayList<>();
      TupleType tuple = (TupleType) type.withoutNullable();
      for (int i = 0; i < tuples.elements.size(); i++) {
        parts.add(
            key(tuples.elements.get(i), tuples.at(row), tuple.elements().get(i).type().bare()));
      }
      return parts;
    }
    if (values instanceof Values.Lists lists) {
      DataType element = LeafTypes.element(type.bare());
      List<Object> parts = new ArrayList<>();
      for (int i = lists.offsets[lists.at(row)]; i < lists.offsets[lists.at(row) + 1]; i++) {
        parts.add(key(lists.elements, i, element));
      }
      return parts;
    }
    return Optional.empty();
  }
}
