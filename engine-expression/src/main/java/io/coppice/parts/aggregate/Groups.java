package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.table.BytesTable;
import io.coppice.base.table.LongTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.KeyColumns;
import io.coppice.parts.aggregate.values.PackedKeys;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.RowBytes;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Numbers rows by their keys, equal keys alike, in the order in which keys first appear. Floats are
 * equal when their bits are.
 *
 * <p>Confined to one thread. Vectors given are borrowed; what {@link #keys} gives stays owned here.
 */
public final class Groups implements AutoCloseable {
  /** How keys are looked up. A way that fails for some rows is left for the next, for good. */
  private enum Way {
    /** By the keys themselves, packed into a long. Fails for strings that do not fit. */
    PACKED,
    /** By hashes of 64 bits; the keys are then compared. Fails when two keys share a hash. */
    HASHED,
    /** By the bytes of the keys, row by row. */
    BYTES
  }

  /** Of a run of so many equal rows, as a sorted key has, only the first is looked up. */
  private static final int MIN_RUN = 64;

  private final List<FieldVector> keys = new ArrayList<>();
  private final boolean flat;
  private final PackedKeys packed;
  private final int[] fresh = new int[KeyColumns.BLOCK];
  private Way way;
  private LongTable longs = new LongTable();
  private KeyHashes hashes;
  private BytesTable table;
  private RowBytes bytes;
  private int[] groups = new int[0];
  private int count;

  /** Groups of rows by keys of these types, one or more. */
  public Groups(List<DataType> types, BufferAllocator allocator) {
    for (DataType type : types) {
      keys.add(ArrowMapping.field("key", type).createVector(allocator));
    }
    flat = keys.stream().allMatch(KeyColumns::flat);
    packed = flat ? PackedKeys.of(types) : null;
    begin(packed != null ? Way.PACKED : flat ? Way.HASHED : Way.BYTES);
  }

  private void begin(Way next) {
    way = next;
    longs = new LongTable();
    if (next == Way.HASHED) {
      hashes = new KeyHashes();
    } else if (next == Way.BYTES) {
      table = new BytesTable();
      bytes = new RowBytes();
    }
  }

  /** How many groups there are. */
  public int count() {
    return count;
  }

  /** Memory taken besides that of the allocator. */
  public long heapBytes() {
    return longs.heapBytes() + (table == null ? 0 : table.heapBytes());
  }

  /**
   * The groups of the rows of a batch, in an array that is used again by the next call.
   *
   * @param vectors a vector of {@code rows} rows for each key
   */
  public int[] of(List<FieldVector> vectors, int rows) {
    return of(vectors, rows, Integer.MAX_VALUE);
  }

  /** Numbers the rows, but stops once there are more than {@code most} groups. */
  public int[] of(List<FieldVector> vectors, int rows, int most) {
    if (groups.length < rows) {
      groups = Heap.ints(Aggregator.capacity(groups.length, rows));
    }
    for (int first = 0; first < rows && count <= most; ) {
      int run = run(vectors, first, rows - first);
      int size = run > 0 ? 1 : Math.min(KeyColumns.BLOCK, rows - first);
      while (!add(vectors, first, size)) {
        nextWay();
      }
      Arrays.fill(groups, first, first + run, groups[first]);
      first += Math.max(size, run);
    }
    return groups;
  }

  /** The length of the run of equal rows that begins at a row; 0 if it is short. */
  private int run(List<FieldVector> vectors, int first, int rows) {
    int length = flat ? Math.min(rows, 4 * KeyColumns.BLOCK) : 0;
    // Of sorted keys, the last is the first to change.
    for (int key = vectors.size() - 1; key >= 0 && length >= MIN_RUN; key--) {
      length =
          KeyColumns.flat(vectors.get(key))
              ? KeyColumns.equalRows(vectors.get(key), first, length)
              : 0;
    }
    return length >= MIN_RUN ? length : 0;
  }

  /** Numbers a block of rows and keeps its new keys; false if the way fails. */
  private boolean add(List<FieldVector> vectors, int first, int size) {
    int found = number(vectors, first, size, groups);
    if (found < 0) {
      return false;
    }
    for (int i = 0; found > 0 && i < keys.size(); i++) {
      Gather.append(vectors.get(i), fresh, 0, found, keys.get(i), count);
    }
    for (int i = 0; way == Way.HASHED && found < size && i < keys.size(); i++) {
      if (!KeyColumns.equal(vectors.get(i), first, size, keys.get(i), groups)) {
        return false;
      }
    }
    count += found;
    return true;
  }

  /** How many keys are new, whose rows are in {@link #fresh}; -1 if the way fails. */
  private int number(List<FieldVector> vectors, int first, int size, int[] numbers) {
    if (way != Way.BYTES) {
      long[] words =
          way == Way.PACKED ? packed.pack(vectors, first, size) : hashes.of(vectors, first, size);
      return words == null ? -1 : longs.number(words, size, first, numbers, fresh);
    }
    int found = 0;
    for (int row = first; row < first + size; row++) {
      bytes.clear();
      bytes.put(vectors, row);
      int next = table.count();
      int number = table.number(bytes.address(), bytes.sizeBytes());
      if (number == next) {
        fresh[found++] = row;
      }
      numbers[row] = number;
    }
    return found;
  }

  /** Enters the keys that there are into the table of the next way. */
  private void nextWay() {
    begin(way == Way.PACKED ? Way.HASHED : Way.BYTES);
    List<FieldVector> known = count == 0 ? List.of() : keys();
    int[] numbers = Heap.ints(count);
    for (int first = 0; first < count; first += KeyColumns.BLOCK) {
      int size = Math.min(KeyColumns.BLOCK, count - first);
      if (number(known, first, size, numbers) < size) {
        nextWay();
        return;
      }
    }
  }

  /** Forgets all groups and keeps the memory. */
  public void clear() {
    longs.clear();
    if (table != null && table.count() > 0) {
      table = new BytesTable();
    }
    for (FieldVector key : keys) {
      if (flat) {
        Vectors.finish(key, 0);
      } else {
        key.reset();
      }
    }
    count = 0;
  }

  /** The keys, a row a group; readable until the next batch. */
  public List<FieldVector> keys() {
    keys.forEach(key -> Vectors.finish(key, count()));
    return List.copyOf(keys);
  }

  @Override
  public void close() {
    Vectors.close(keys);
  }
}
