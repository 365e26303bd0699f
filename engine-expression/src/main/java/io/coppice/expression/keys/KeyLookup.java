package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * An open hash set of keys of one type, without an object for each. A key is a long or a string of
 * bytes. One thread adds; afterwards any thread may look up. Once it {@linkplain #spill spills},
 * further keys go to disk.
 */
public final class KeyLookup {
  /** A boxed key and its entry in a hash set. */
  private static final int KEY_BYTES = 80;

  private static final int FIRST_SLOTS = 16;
  private static final int MAX_SLOTS = 1 << 30;
  private static final int SPARSE_SLOTS = 1 << 16;
  private static final int AHEAD = 32;
  private static final int DENSE_BITS = 1 << 23;

  /** The longs; 0 marks an empty slot. */
  private long[] numbers = new long[FIRST_SLOTS];

  /**
   * Four bits for each slot of {@link #numbers}, set by a cheap hash. They stay in the processor's
   * first cache, and answer most searches for a long that is not there.
   */
  private long[] filter = new long[FIRST_SLOTS / 16];

  private int numberCount;
  private boolean hasZero;
  private long least = Long.MAX_VALUE;
  private long most = Long.MIN_VALUE;

  private volatile Bitmap dense;

  /** For strings: the hash in the high half, the number of the key plus one in the low half. */
  private long[] slots = new long[FIRST_SLOTS];

  private int[] ends = new int[FIRST_SLOTS];
  private final ByteWriter bytes = new ByteWriter();
  private int stringCount;

  /** Null while all keys are in memory. */
  private SpilledKeys spilled;

  private final byte[] word = new byte[Long.BYTES];

  @SuppressWarnings("UnusedVariable") // written so that the reads ahead are not optimized away
  private long touched;

  /**
   * Reads the slots of the next rows, once for every {@value #AHEAD}. Their cache misses overlap,
   * which those of one search after the other do not.
   */
  public void readAhead(Values values, int row, int rows) {
    if (row % AHEAD != 0) {
      return;
    }
    int end = Math.min(rows, row + AHEAD);
    long sum = 0;
    if (values instanceof Values.Longs longs) {
      for (int i = row; i < end; i++) {
        sum += numbers[hash(longs.values()[i]) & (numbers.length - 1)];
      }
    } else if (values instanceof Values.Strings strings) {
      int[] hashes = new int[end - row];
      for (int i = row; i < end; i++) {
        hashes[i - row] = hash(strings.bytes, strings.from(i), strings.to(i));
      }
      for (int hash : hashes) {
        sum += slots[hash & (slots.length - 1)];
      }
    }
    touched = sum;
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
    int wanted = Integer.highestOneBit(Math.max(FIRST_SLOTS, longCount)) * 4;
    if (numbers.length < wanted) {
      numbers = Heap.longs(wanted);
      filter = Heap.longs(wanted / 16);
    } else {
      Arrays.fill(numbers, 0);
      Arrays.fill(filter, 0);
    }
    numberCount = 0;
    hasZero = false;
    least = Long.MAX_VALUE;
    most = Long.MIN_VALUE;
    dense = null;
    Arrays.fill(slots, 0);
    bytes.clear();
    stringCount = 0;
  }

  /** About the memory that the keys need, without the room that {@link #clear} has kept. */
  public long usedBytes() {
    return 24L * (numberCount + stringCount) + bytes.size();
  }

  /** Adds longs or strings, none of which is NULL. */
  public void addAll(Values keys) {
    int rows = keys.size();
    if (keys instanceof Values.Strings strings) {
      for (int row = 0; row < rows; row++) {
        readAhead(keys, row, rows);
        add(strings.bytes, strings.from(row), strings.to(row));
      }
    } else if (spilled == null && numberCount + (long) rows <= numbers.length / 2) {
      addWithoutGrowing(((Values.Longs) keys).values(), rows);
    } else {
      long[] longs = ((Values.Longs) keys).values();
      for (int row = 0; row < rows; row++) {
        readAhead(keys, row, rows);
        add(longs[row]);
      }
    }
  }

  private void addWithoutGrowing(long[] keys, int count) {
    int[] first = new int[AHEAD];
    int added = 0;
    for (int from = 0; from < count; from += AHEAD) {
      int size = touch(keys, from, count, first);
      for (int i = 0; i < size; i++) {
        long key = keys[from + i];
        int slot = slotFrom(first[i], key);
        added += (int) (isNotZero(key) & ~isNotZero(numbers[slot]));
        numbers[slot] = key;
        mark(key);
      }
    }
    for (int i = 0; i < count; i++) {
      hasZero |= keys[i] == 0;
      least = Math.min(least, keys[i]);
      most = Math.max(most, keys[i]);
    }
    numberCount += added;
    dense = null;
  }

  /** Finds the first slots of the next keys and reads them ahead; returns how many. */
  private int touch(long[] keys, int from, int to, int[] first) {
    long[] table = numbers;
    int size = Math.min(first.length, to - from);
    long sum = 0;
    for (int i = 0; i < size; i++) {
      first[i] = hash(keys[from + i]) & (table.length - 1);
      sum += table[first[i]];
    }
    touched = sum;
    return size;
  }

  /** As {@link #slotOf}, for keys of which many are there: only a collision takes a branch. */
  private int slotFrom(int first, long key) {
    long[] table = numbers;
    int slot = first;
    while ((isNotZero(table[slot]) & isNotZero(table[slot] ^ key)) != 0) {
      slot = (slot + 1) & (table.length - 1);
    }
    return slot;
  }

  private static long isNotZero(long value) {
    return (value | -value) >>> 63;
  }

  /** For each of some longs or strings, whether it is there. */
  public boolean[] containsEach(Values keys) {
    if (spilled != null || !(keys instanceof Values.Longs given)) {
      return Choices.truths(find(keys, PlainType.STRING, false), keys.size());
    }
    long[] longs = given.values();
    long zero = hasZero ? 1 : 0;
    int[] first = new int[AHEAD];
    boolean[] found = new boolean[keys.size()];
    for (int from = 0; from < found.length; from += AHEAD) {
      int size = touch(longs, from, found.length, first);
      for (int i = 0; i < size; i++) {
        long key = longs[from + i];
        found[from + i] =
            (isNotZero(numbers[slotFrom(first[i], key)]) | zero & ~isNotZero(key)) != 0;
      }
    }
    return found;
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
    if (dense != null) {
      dense = null;
    }
    least = Math.min(least, key);
    most = Math.max(most, key);
    if (key == 0) {
      boolean added = !hasZero;
      hasZero = true;
      return added;
    }
    int slot = slotOf(numbers, key);
    if (numbers[slot] != 0) {
      return false;
    }
    numbers[slot] = key;
    mark(key);
    // A small table is kept sparse: a miss then ends at its first slot, as the processor predicts.
    int most = numbers.length <= SPARSE_SLOTS ? numbers.length / 16 : numbers.length / 8 * 5;
    if (++numberCount > most) {
      long[] larger = doubled(numbers);
      filter = Heap.longs(larger.length / 16);
      for (long number : numbers) {
        if (number != 0) {
          mark(number);
          larger[slotOf(larger, number)] = number;
        }
      }
      numbers = larger;
    }
    return true;
  }

  public boolean contains(long key) {
    if (key == 0) {
      return hasZero;
    }
    int bit = filterBit(key);
    return (filter[(bit >>> 6) & (filter.length - 1)] & 1L << bit) != 0
        && numbers[slotOf(numbers, key)] != 0;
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
      Bitmap bitmap = dense();
      if (bitmap != null) {
        return Loops.longs(longs, PlainType.BOOL, x -> bitmap.bit(x) & ~(x >>> 63 & forbidden));
      }
      if (numbers.length <= SPARSE_SLOTS) {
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
      boolean large = slots.length > SPARSE_SLOTS;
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

  /** A bit for each of so many longs from the first on, and a 0 after them. */
  public record Bitmap(long[] bits, long first, long count) {
    /** 1 for a member. It needs no branch. */
    public long bit(long key) {
      long bit = Bits.select(Bits.lessUnsigned(key - first, count), key - first, count);
      return bits[(int) (bit >>> 6)] >>> bit & 1;
    }
  }

  /** The longs as a bitmap, or null if it would be much larger than the table. */
  public Bitmap dense() {
    long limit = Math.min(DENSE_BITS, Math.max(1 << 16, 64L * numbers.length));
    if (dense == null && least <= most && Long.compareUnsigned(most - least, limit) < 0) {
      long[] bits = new long[(int) ((most - least + 1) >>> 6) + 1];
      for (long key : numbers) {
        if (key != 0) {
          bits[(int) ((key - least) >>> 6)] |= 1L << (key - least);
        }
      }
      if (hasZero) {
        bits[(int) (-least >>> 6)] |= 1L << -least;
      }
      dense = new Bitmap(bits, least, most - least + 1);
    }
    return dense;
  }

  private void mark(long key) {
    int bit = filterBit(key);
    filter[(bit >>> 6) & (filter.length - 1)] |= 1L << bit;
  }

  private static int filterBit(long key) {
    return (int) (((key ^ (key >>> 32)) * 0x9E3779B97F4A7C15L) >>> 32);
  }

  /** The slot of a key, or the empty one where it belongs. */
  private static int slotOf(long[] table, long key) {
    int mask = table.length - 1;
    int slot = hash(key) & mask;
    while (table[slot] != 0 && table[slot] != key) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** Adds a string of bytes; false if it was there. */
  public boolean add(byte[] key, int from, int to) {
    int hash = hash(key, from, to);
    int slot = slotOf(key, from, to, hash);
    if (slots[slot] != 0) {
      return false;
    }
    if (spilled != null) {
      spilled.add(key, from, to);
      return false;
    }
    bytes.bytes(key, from, to - from);
    if (++stringCount == ends.length) {
      ends = Heap.copyOf(ends, ends.length * 2);
    }
    ends[stringCount] = bytes.size();
    slots[slot] = ((long) hash << 32) | stringCount;
    if (stringCount > slots.length / 8 * 5) {
      rehashStrings();
    }
    return true;
  }

  boolean contains(byte[] key, int from, int to) {
    return slots[slotOf(key, from, to, hash(key, from, to))] != 0;
  }

  /** How many strings were added before this one; -1 if it is not there. */
  int numberOf(byte[] key, int from, int to) {
    return (int) slots[slotOf(key, from, to, hash(key, from, to))] - 1;
  }

  int stringCount() {
    return stringCount;
  }

  /** The strings in memory, one after the other. */
  public byte[] stringBytes() {
    return bytes.array();
  }

  /** Where the first so many strings end. */
  int stringEnd(int count) {
    return ends[count];
  }

  private int slotOf(byte[] key, int from, int to, int hash) {
    int mask = slots.length - 1;
    int slot = hash & mask;
    for (long entry = slots[slot]; entry != 0; entry = slots[slot]) {
      int number = (int) entry;
      if ((int) (entry >>> 32) == hash
          && Arrays.equals(bytes.array(), ends[number - 1], ends[number], key, from, to)) {
        break;
      }
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private void rehashStrings() {
    long[] larger = doubled(slots);
    int mask = larger.length - 1;
    for (long entry : slots) {
      if (entry != 0) {
        int slot = (int) (entry >>> 32) & mask;
        while (larger[slot] != 0) {
          slot = (slot + 1) & mask;
        }
        larger[slot] = entry;
      }
    }
    slots = larger;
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
    return 8L * (numbers.length + filter.length)
        + 8L * slots.length
        + 4L * ends.length
        + bytes.array().length
        + (spilled == null ? 0 : spilled.heapBytes());
  }

  private static long[] doubled(long[] table) {
    if (table.length == MAX_SLOTS) {
      throw EngineException.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          "the set of IN has more than %d values",
          MAX_SLOTS / 8 * 5);
    }
    return Heap.longs(table.length * 2);
  }

  static int hash(long key) {
    long mixed = (key ^ (key >>> 32)) * 0x9E3779B97F4A7C15L;
    return (int) (((mixed ^ (mixed >>> 32)) * 0xBF58476D1CE4E5B9L) >>> 32);
  }

  public static int hash(byte[] key, int from, int to) {
    long sum = (long) to - from;
    int i = from;
    for (; i <= to - 8; i += 8) {
      sum = (sum + Memory.getLong(key, i)) * 0x9E3779B97F4A7C15L;
      sum ^= sum >>> 32;
    }
    long tail = 0;
    if (i >= 0 && i <= key.length - 8) {
      tail = Memory.getLong(key, i) & ((1L << 8 * (to - i)) - 1);
    } else {
      for (int shift = 0; i < to; shift += 8) {
        tail |= (key[i++] & 0xffL) << shift;
      }
    }
    return hash(sum * 0xBF58476D1CE4E5B9L + tail);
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
