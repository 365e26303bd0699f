package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.KeyColumns;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.ValueComparator;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.format.SingleValue;
import io.coppice.parts.table.ArrowMapping;
import java.util.Arrays;
import java.util.Objects;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * One value of any type for each group, copied into a vector. What is replaced stays behind in a
 * vector of variable width until it is most of it; then it is left behind in a copy.
 */
final class KeptValues implements AutoCloseable {
  private static final int FEWEST_TO_CLEAN = 4096;

  private final DataType type;
  private final TypeOperators operators;
  private final BufferAllocator allocator;

  private FieldVector store;
  private int used;
  private int live;
  private int[] rowOf = new int[0];
  private SingleValue single;
  private FieldVector incoming;
  private SingleValue incomingSingle;

  KeptValues(DataType type, BufferAllocator allocator) {
    this.type = type;
    this.operators = TypeOperators.of(type);
    this.allocator = allocator;
    this.store = empty();
  }

  private FieldVector empty() {
    return ArrowMapping.field("kept", type).createVector(allocator);
  }

  void grow(int groups) {
    if (groups > rowOf.length) {
      int before = rowOf.length;
      rowOf = Heap.copyOf(rowOf, Aggregator.capacity(before, groups));
      Arrays.fill(rowOf, before, rowOf.length, -1);
    }
  }

  long heapBytes() {
    return 4L * rowOf.length;
  }

  boolean has(int group) {
    return rowOf[group] >= 0;
  }

  /** How many groups have a value. */
  int count() {
    return live;
  }

  /**
   * Whether a row's value is before, or after, that of a rival row, or the kept one if the rival is
   * -1. NULL and NaN lose, at any depth.
   */
  boolean beats(FieldVector from, int row, int rival, int group, boolean greatest) {
    int missing = greatest ? -1 : 1;
    int order =
        operators.compare(
            from,
            row,
            rival < 0 ? store : from,
            rival < 0 ? rowOf[group] : rival,
            missing,
            missing);
    return greatest ? order > 0 : order < 0;
  }

  /** The order of {@code bytes[from, to)} beside the string that a group has. */
  int compare(byte[] bytes, int from, int to, int group) {
    long kept = ValueComparator.start(store, rowOf[group]);
    int size = ValueComparator.size(store, rowOf[group]);
    int common = Math.min(size, to - from);
    Objects.checkFromToIndex(from, to, bytes.length);
    int at = 0;
    for (; at <= common - Long.BYTES; at += Long.BYTES) {
      long one = Memory.getLong(bytes, from + at);
      long other = Memory.getLong(kept + at);
      if (one != other) {
        return Long.compareUnsigned(Long.reverseBytes(one), Long.reverseBytes(other));
      }
    }
    for (; at < common; at++) {
      int order = Byte.compareUnsigned(bytes[from + at], Memory.getByte(kept + at));
      if (order != 0) {
        return order;
      }
    }
    return Integer.compare(to - from, size);
  }

  /** Keeps the value of {@code rows[i]} for each of {@code count} different {@code groups[i]}. */
  void put(int[] groups, FieldVector from, int[] rows, int count) {
    if (used > FEWEST_TO_CLEAN && used / 4 > live) {
      clean();
    }
    int width =
        store instanceof BaseFixedWidthVector fixed && !type.nullable() ? fixed.getTypeWidth() : 0;
    int[] appended = rows;
    int added = count;
    if (width > 0) { // such a value takes the place of the one before
      appended = Heap.ints(count);
      added = 0;
      long source = Vectors.data(from);
      long target = Vectors.data(store);
      for (int i = 0; i < count; i++) {
        if (has(groups[i])) {
          Memory.copy(
              source + (long) rows[i] * width, target + (long) rowOf[groups[i]] * width, width);
        } else {
          appended[added++] = rows[i];
        }
      }
    }
    if (added == 0) {
      return;
    }
    Gather.append(from, appended, 0, added, store, used);
    for (int i = 0; i < count; i++) {
      boolean fresh = !has(groups[i]);
      live += fresh ? 1 : 0;
      if (fresh || width == 0) {
        rowOf[groups[i]] = used++;
      }
    }
  }

  /** Forgets all values. */
  void clear() {
    Arrays.fill(rowOf, -1);
    used = 0;
    live = 0;
    if (KeyColumns.flat(store)) {
      Vectors.finish(store, 0);
    } else {
      store.reset();
    }
  }

  /** A new vector with the values of the first {@code count} of some groups that have one. */
  FieldVector take(int[] groups, int count) {
    Vectors.finish(store, used);
    int[] rows = Heap.ints(count);
    Arrays.setAll(rows, i -> rowOf[groups[i]]);
    return Gather.take(store, rows, count, allocator);
  }

  private void clean() {
    Vectors.finish(store, used);
    int[] rows = Heap.ints(live);
    int n = 0;
    for (int group = 0; group < rowOf.length; group++) {
      if (rowOf[group] >= 0) {
        rows[n] = rowOf[group];
        rowOf[group] = n++;
      }
    }
    FieldVector fresh = empty();
    boolean done = false;
    try {
      Gather.append(store, rows, 0, n, fresh, 0);
      done = true;
    } finally {
      if (!done) {
        fresh.close();
      }
    }
    store.close();
    store = fresh;
    used = n;
  }

  /** Fills an empty vector: a group's value, or the type's default. */
  void write(FieldVector to, int groups) {
    if (type != PlainType.NOTHING) {
      Vectors.reserve(store, used + 1);
      Defaults.of(type).appendMissing(store, used, 1);
    }
    Vectors.finish(store, used + 1);
    int[] rows = Heap.ints(groups);
    for (int group = 0; group < groups; group++) {
      rows[group] = rowOf[group] < 0 ? used : rowOf[group];
    }
    Gather.append(store, rows, 0, groups, to, 0);
    Vectors.finish(to, groups);
  }

  /** Gets ready to {@link #save} values. */
  void arrange() {
    Vectors.finish(store, used);
    single = type == PlainType.STRING ? null : SingleValue.of(type, store);
  }

  /** Appends a group's value as states have it. */
  void save(int group, ByteWriter to) {
    int row = rowOf[group];
    if (type != PlainType.STRING) {
      to.u8(row < 0 ? 0 : 1);
      if (row >= 0) {
        single.write(to, row);
      }
      return;
    }
    if (row < 0) {
      to.u32(-1);
      return;
    }
    long offsets = Vectors.offsets(store) + row * 4L;
    int begin = Memory.getInt(offsets);
    int size = Memory.getInt(offsets + 4) - begin;
    to.u32(size + 1).bytes(Vectors.data(store) + begin, size).u8(0);
  }

  /** Reads a value of a state, if there is one there, to the next row of {@link #incoming}. */
  boolean read(ByteReader from, int row) {
    if (incoming == null) {
      incoming = empty();
    } else if (row == 0 && !KeyColumns.flat(incoming)) {
      incoming.reset();
    }
    if (type != PlainType.STRING) {
      if (from.u8() == 0) {
        return false;
      }
      if (incomingSingle == null) {
        incomingSingle = SingleValue.of(type, incoming);
      }
      incomingSingle.read(from, row);
      return true;
    }
    int size = from.u32();
    if (size < 0) {
      return false;
    }
    Vectors.putBytes(from.bytes(size), 0, Math.max(0, size - 1), incoming, row); // without its zero
    return true;
  }

  /** A vector of the values that were read, which are so many. */
  FieldVector incoming(int count) {
    Vectors.finish(incoming, count);
    return incoming;
  }

  @Override
  public void close() {
    store.close();
    if (incoming != null) {
      incoming.close();
    }
  }
}
