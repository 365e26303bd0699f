package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.scalar.Bits;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.TypePredicates;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;

/**
 * A state of {@code groupBitmap}: 0 and up to 32 integers as they came, with their count before
 * them; or 1, a size in bytes and a {@link RoaringSet}. Integers of up to 32 bits are kept as
 * UInt32. Confined to one thread.
 */
public final class Bitmap {
  private static final int MAX_LISTED = 32;

  private long[] listed;
  private int count;

  /** Has the {@link #bit} of each listed integer, so that most others need no search. */
  private long filter;

  /** Null while the integers are listed. */
  private RoaringSet set;

  /** An empty bitmap. */
  public Bitmap() {
    this(4);
  }

  private Bitmap(int room) {
    this.listed = new long[room];
  }

  /** Reads a state of integers of a type. */
  public static Bitmap read(DataType type, ByteReader from) {
    int width = type.widthBytes();
    if (from.u8() != 0) {
      Cancellation.spend(from.count("bytes of a bitmap", from.remaining()) / Long.BYTES);
      Bitmap read = new Bitmap(0);
      read.set = RoaringSet.read(width == Long.BYTES, from);
      return read;
    }
    int count = from.count("numbers in a list", MAX_LISTED);
    boolean signed = TypePredicates.signed(type);
    long mask = stored(type, -1);
    Bitmap read = new Bitmap(count);
    for (int i = 0; i < count; i++) {
      read.add(NumberVectors.read(from, width, signed) & mask);
    }
    return read;
  }

  private static long bit(long value) {
    return 1L << (value ^ value >>> 6 ^ value >>> 32);
  }

  /** An integer of a type as a bitmap has it. */
  public static long stored(DataType type, long value) {
    return type.widthBytes() == Long.BYTES ? value : value & 0xFFFFFFFFL;
  }

  /** Appends the state. */
  public void write(DataType type, ByteWriter to) {
    if (set == null) {
      to.u8(0).varUInt(count);
      forEachListed(value -> NumberVectors.write(value, type.widthBytes(), to));
    } else {
      ByteWriter bytes = new ByteWriter();
      set.save(type.widthBytes() == Long.BYTES, bytes);
      to.u8(1).varUInt(bytes.size()).bytes(bytes.array(), 0, bytes.size());
    }
  }

  public void add(long value) {
    if (set != null) {
      set.add(value);
    } else if (contains(value)) {
      return;
    } else if (count < MAX_LISTED) {
      listed = count == listed.length ? Heap.copyOf(listed, Math.max(4, 2 * count)) : listed;
      listed[count++] = value;
      filter |= bit(value);
    } else {
      asSet().add(value);
    }
  }

  private RoaringSet asSet() {
    if (set == null) {
      RoaringSet all = new RoaringSet();
      forEachListed(all::add);
      set = all;
      count = 0;
    }
    return set;
  }

  public boolean contains(long value) {
    if (set != null) {
      return set.contains(value);
    }
    if ((filter & bit(value)) != 0) {
      for (int i = 0; i < count; i++) {
        if (listed[i] == value) {
          return true;
        }
      }
    }
    return false;
  }

  /** The least integer in unsigned order, or {@code ofNone}, which none exceeds. */
  public long min(long ofNone) {
    long least = set == null || set.size() == 0 ? ofNone : set.first();
    for (int i = 0; i < count; i++) {
      least = Bits.select(Bits.lessUnsigned(listed[i], least), listed[i], least);
    }
    return least;
  }

  /** The greatest integer in unsigned order; 0 if there is none. */
  public long max() {
    long greatest = set == null || set.size() == 0 ? 0 : set.last();
    for (int i = 0; i < count; i++) {
      greatest = Bits.select(Bits.lessUnsigned(greatest, listed[i]), listed[i], greatest);
    }
    return greatest;
  }

  /** How many integers another bitmap has too. Neither changes. */
  public long commonSize(Bitmap other) {
    if (set != null) {
      return other.set == null ? other.commonSize(this) : set.commonSize(other.set);
    }
    int common = 0;
    for (int i = 0; i < count; i++) {
      common += other.contains(listed[i]) ? 1 : 0;
    }
    return common;
  }

  /** Puts listed integers into an array as they came, and those of a set in unsigned order. */
  public void copyTo(long[] to, int at) {
    System.arraycopy(listed, 0, to, at, count);
    if (set != null) {
      set.copyTo(to, at);
    }
  }

  /** Whether it has few integers, as they came. */
  public boolean isListed() {
    return set == null;
  }

  /** Gives the integers if they are listed, else none. */
  public void forEachListed(LongConsumer each) {
    for (int i = 0; i < count; i++) {
      each.accept(listed[i]);
    }
  }

  /** Adds the integers of another bitmap. */
  public void or(Bitmap other) {
    if (other.set != null) {
      asSet().merge(other.set);
    } else {
      other.forEachListed(this::add);
    }
  }

  /** Keeps the integers that another bitmap has too. */
  public void and(Bitmap other) {
    if (set == null) {
      keepListed(other::contains);
    } else if (other.set == null) {
      RoaringSet own = set;
      set = null;
      or(other);
      keepListed(own::contains);
    } else {
      set.combine(other.set, (own, theirs) -> own.and(theirs));
    }
  }

  /** Removes the integers of another bitmap. The other may change its form. */
  public void andNot(Bitmap other) {
    if (set == null) {
      keepListed(value -> !other.contains(value));
    } else {
      set.combine(other.asSet(), (own, theirs) -> own.andNot(theirs));
    }
  }

  /** Keeps the integers that exactly one of two bitmaps has. The other may change its form. */
  public void xor(Bitmap other) {
    asSet().combine(other.asSet(), (own, theirs) -> own.xor(theirs));
  }

  private void keepListed(LongPredicate wanted) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      if (wanted.test(listed[i])) {
        listed[kept++] = listed[i];
      }
    }
    count = kept;
  }

  public long size() {
    return set == null ? count : set.size();
  }

  public long heapBytes() {
    return 64 + 8L * listed.length + (set == null ? 0 : set.heapBytes());
  }
}
