package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.sort.RadixSort;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * For each group a map from strings or integers to some counters, as the aggregate functions of
 * maps keep it. An entry is named as by {@link ValueCounters}. Confined to one thread.
 */
public final class KeyedCounters {
  private final DataType type;
  private final int counters;
  private final ValueLongs keys;
  private final ValueCounters entries;

  /** Null until entries are sorted. */
  private RadixSort sort;

  private long[] prefixes = new long[0];

  /** Each key has so many counters. */
  public KeyedCounters(DataType type, int counters) {
    this.type = type;
    this.counters = counters;
    this.keys = ValueLongs.of(type);
    this.entries = new ValueCounters(keys, counters);
  }

  /** Whether keys may have a type. */
  public static boolean takes(DataType type) {
    return type == PlainType.STRING || TypePredicates.whole(type);
  }

  public ValueCounters entries() {
    return entries;
  }

  /** Reads a column of keys, for {@link #enterRow}. */
  public void read(BatchColumn column, int rows) {
    keys.read(List.of(column), rows);
  }

  /** The entry of a row's key, which is added with counters of 0 if it is new. */
  public int enterRow(int group, int row) {
    return entries.enter(group, keys.words(), keys.start(row));
  }

  /** As {@link #enterRow}, for the key of an entry in the array of another instance. */
  public int enterLike(int group, long[] array, int entry) {
    return entries.enter(group, array, entry + counters);
  }

  /** As {@link #enterRow}, for the key that comes next in a state. */
  public int enterStored(int group, ByteReader from) {
    int size =
        type == PlainType.STRING
            ? from.count("bytes of a key", from.remaining())
            : type.widthBytes();
    return entries.enter(group, keys.encode(from.bytes(size), 0, size), 0);
  }

  /** Appends the key of an entry as states have it. */
  public void saveKey(long[] array, int entry, ByteWriter to) {
    if (type == PlainType.STRING) {
      to.varUInt(keys.sizeBytes(array, entry + counters));
    }
    keys.decode(array, entry + counters, to);
  }

  /** Appends the key of an entry to a single list, for {@link #decodeKeys}. */
  public void copyKey(long[] array, int entry, LongArena to) {
    keys.copy(array, entry + counters, to, 0);
  }

  /** Fills an empty vector with the keys of a single list. */
  public Values decodeKeys(LongArena list) {
    return keys.decodeAll(list);
  }

  /** The entries of a group, in the order of their keys. */
  public int[] sorted(int group) {
    int[] all = entries.entries(group);
    long[] array = entries.array(group);
    Cancellation.spend(all.length);
    if (prefixes.length < all.length) {
      prefixes = Heap.longs(Math.max(all.length, 2 * prefixes.length));
    }
    int[] order = Heap.ints(all.length);
    for (int i = 0; i < all.length; i++) {
      prefixes[i] = prefix(array, all[i] + counters);
      order[i] = i;
    }
    sort = sort == null ? new RadixSort() : sort;
    sort.sortAll(order, order.length, prefixes);
    for (int first = 0, end; first < order.length; first = end) {
      long prefix = prefixes[order[first]];
      for (end = first; end < order.length && prefixes[order[end]] == prefix; end++) {
        order[end] = all[order[end]];
      }
      if (end - first > 1) {
        sortStrings(array, order, first, end);
      }
    }
    return order;
  }

  /** A long that is in the order of the keys. Strings with equal first bytes share one. */
  private long prefix(long[] array, int key) {
    if (type == PlainType.STRING) {
      return (keys.length(array, key) > 1 ? Long.reverseBytes(array[key + 1]) : 0) ^ Long.MIN_VALUE;
    }
    return TypePredicates.signed(type)
        ? array[key] << Long.SIZE - 8 * type.widthBytes()
        : array[key] ^ Long.MIN_VALUE;
  }

  private void sortStrings(long[] array, int[] order, int first, int end) {
    Integer[] boxed = new Integer[end - first];
    Arrays.setAll(boxed, i -> order[first + i]);
    Arrays.sort(boxed, (one, other) -> compareStrings(array, one + counters, other + counters));
    for (int i = first; i < end; i++) {
      order[i] = boxed[i - first];
    }
  }

  private int compareStrings(long[] array, int one, int other) {
    int common = Math.min(keys.length(array, one), keys.length(array, other));
    for (int i = 1; i < common; i++) {
      if (array[one + i] != array[other + i]) {
        return Long.compareUnsigned(
            Long.reverseBytes(array[one + i]), Long.reverseBytes(array[other + i]));
      }
    }
    return Integer.compare(keys.sizeBytes(array, one), keys.sizeBytes(array, other));
  }

  public long heapBytes() {
    return entries.heapBytes() + keys.heapBytes() + 8L * prefixes.length;
  }
}
