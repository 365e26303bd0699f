package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.format.SingleValue;
import io.coppice.parts.table.ArrowMapping;
import java.util.Arrays;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * One value of any type for each group. A number takes the place of the one before. Other values
 * that are replaced stay in the store until they are most of it.
 */
final class KeptValues implements AutoCloseable {
  private final DataType type;
  private GrowingColumn store;
  private int live;
  private int[] rowOf = new int[0];

  /** For the vectors through which {@link SingleValue} writes and reads stored states. */
  private final BufferAllocator allocator;

  private FieldVector outgoing;
  private SingleValue single;
  private FieldVector incoming;
  private SingleValue incomingSingle;

  KeptValues(DataType type, BufferAllocator allocator) {
    this.type = type;
    this.allocator = allocator;
    this.store = GrowingColumn.of(type);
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
    return 4L * rowOf.length + store.heapBytes();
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
  boolean beats(Values from, int row, int rival, int group, boolean greatest) {
    int order =
        Comparisons.compare(
            from,
            row,
            rival < 0 ? store.view() : from,
            rival < 0 ? rowOf[group] : rival,
            type,
            greatest ? -1 : 1);
    return greatest ? order > 0 : order < 0;
  }

  /** The order of {@code bytes[from, to)} beside the string that a group has. */
  int compare(byte[] bytes, int from, int to, int group) {
    Values.Strings kept = (Values.Strings) store.view();
    return Arrays.compareUnsigned(
        bytes, from, to, kept.bytes, kept.from(rowOf[group]), kept.to(rowOf[group]));
  }

  /** Keeps the value of row {@code i} of a column for each of the different {@code groups[i]}. */
  void put(int[] groups, BatchColumn column) {
    if (Threshold.STATE_KEPT_VALUES.isExceededBy(store.size()) && store.size() / 4 > live) {
      clean();
    }
    IndexedValues from = column.indexedValues(type);
    boolean replaces = store.isReplaceable();
    int[] appended = Heap.ints(column.rows());
    int added = 0;
    for (int i = 0; i < appended.length; i++) {
      int group = groups[i];
      if (replaces && has(group)) {
        store.replace(rowOf[group], from.values(), from.place(i));
      } else {
        live += has(group) ? 0 : 1;
        rowOf[group] = store.size() + added;
        appended[added++] = from.place(i);
      }
    }
    store.add(from.values(), appended, added);
  }

  /** Forgets all values. */
  void clear() {
    Arrays.fill(rowOf, -1);
    live = 0;
    store.clear();
  }

  /** The values of some groups that have one. */
  Values take(int[] groups) {
    int[] rows = Heap.ints(groups.length);
    Arrays.setAll(rows, i -> rowOf[groups[i]]);
    return store.pick(rows, rows.length);
  }

  private void clean() {
    int[] rows = Heap.ints(live);
    int n = 0;
    for (int group = 0; group < rowOf.length; group++) {
      if (rowOf[group] >= 0) {
        rows[n] = rowOf[group];
        rowOf[group] = n++;
      }
    }
    GrowingColumn fresh = GrowingColumn.of(type);
    fresh.add(store.view(), rows, n);
    store = fresh;
  }

  /** For each of so many groups its value, or the type's default. */
  Values all(int groups) {
    int missing = store.size();
    int[] rows = Heap.ints(groups);
    int signs = 0;
    for (int group = 0; group < groups; group++) {
      signs |= rowOf[group];
      rows[group] = rowOf[group] < 0 ? missing : rowOf[group];
    }
    if (signs < 0) {
      store.addDefault();
    }
    return store.pick(rows, groups);
  }

  /** Gets ready to {@link #save} values. */
  void arrange() {
    if (type != PlainType.STRING) {
      if (outgoing != null) {
        outgoing.close();
      }
      outgoing = empty();
      ResultVectors.write(store.copy(), type, outgoing, store.size());
      single = SingleValue.of(type, outgoing);
    }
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
    Values.Strings kept = (Values.Strings) store.view();
    to.u32(kept.length(row) + 1).bytes(kept.bytes, kept.from(row), kept.length(row)).u8(0);
  }

  /** Reads a value of a state, if there is one there, to the next row of {@link #incoming}. */
  boolean read(ByteReader from, int row) {
    if (incoming == null) {
      incoming = empty();
    } else if (row == 0
        && !(incoming instanceof BaseFixedWidthVector
            || incoming instanceof BaseVariableWidthVector)) {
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
    if (outgoing != null) {
      outgoing.close();
    }
    if (incoming != null) {
      incoming.close();
    }
  }
}
