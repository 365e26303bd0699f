package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.table.BytesTable;
import io.coppice.base.table.LongTable;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.NotInlined;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Numbers rows by their keys, in the order in which the keys first appear, and keeps each key once.
 * Keys are equal by {@link RowEquality}. Confined to one thread at a time.
 */
public final class GroupTable {
  /** How keys are looked up. A way that fails for some rows is left for the next, for good. */
  private enum Way {
    /** By the keys themselves, as {@link PackedKeys}. Fails for keys that do not fit. */
    PACKED,

    /** By hashes of 64 bits; the keys are then compared. Fails when two keys share a hash. */
    HASHED,

    /** By the bytes of the keys, row by row. */
    BYTES
  }

  private final List<DataType> types;
  private final List<GrowingColumn> keys;
  private final PackedKeys packed;
  private final int[] fresh = new int[RowHashes.BLOCK];
  private final int[] places = new int[RowHashes.BLOCK];
  private Way way;
  private int packings;
  private LongTable longs = new LongTable();
  private RowHashes hashes;
  private RowEquality equality;
  private BytesTable table;
  private int[] groups = new int[0];
  private int count;
  private boolean cold;

  /** Groups of rows by keys of these types, one or more. */
  public GroupTable(List<DataType> types) {
    this.types = List.copyOf(types);
    this.keys = types.stream().map(GrowingColumn::of).toList();
    this.packed = PackedKeys.of(types);
    begin(packed != null ? Way.PACKED : Way.HASHED);
  }

  private void begin(Way next) {
    way = next;
    emptyLongs();
    hashes = next == Way.HASHED ? new RowHashes() : null;
    equality = next == Way.HASHED ? new RowEquality() : null;
    table = next == Way.BYTES ? new BytesTable() : null;
  }

  private void emptyLongs() {
    longs = new LongTable();
    if (cold) {
      longs.expectCacheMisses();
    }
  }

  /** See {@link LongTable#expectCacheMisses}. */
  public void expectCacheMisses() {
    cold = true;
    longs.expectCacheMisses();
  }

  /** How many groups there are. */
  public int count() {
    return count;
  }

  public long heapBytes() {
    long bytes = longs.heapBytes() + (table == null ? 0 : table.heapBytes());
    for (GrowingColumn key : keys) {
      bytes += key.heapBytes();
    }
    return bytes;
  }

  /** The groups of the rows of a batch, in an array that the next call uses again. */
  public int[] of(List<BatchColumn> columns, int rows) {
    return of(columns, rows, Integer.MAX_VALUE);
  }

  /** Numbers the rows, but stops once there are more than {@code most} groups. */
  public int[] of(List<BatchColumn> columns, int rows, int most) {
    if (rows == 0) {
      return groups;
    }
    if (groups.length < rows) {
      groups = Heap.ints(Math.max(rows, Math.min(2 * groups.length, 1 << 16)));
    }
    List<IndexedValues> given = indexed(columns);
    for (int first = 0; first < rows && count <= most; ) {
      int run = run(given, first, rows - first);
      int size = run > 0 ? 1 : Math.min(RowHashes.BLOCK, rows - first);
      while (!add(given, first, size)) {
        enterAnew(given, first, size);
      }
      Arrays.fill(groups, first, first + run, groups[first]);
      first += Math.max(size, run);
    }
    return groups;
  }

  /** The dictionary of a key without NULL may still have one, if its rows were selected. */
  private List<IndexedValues> indexed(List<BatchColumn> columns) {
    List<IndexedValues> all = new ArrayList<>(columns.size());
    for (DataType type : types) {
      IndexedValues one = columns.get(all.size()).indexedValues(type);
      boolean strips = one.values().nulls() != null && !type.withoutLowCardinality().nullable();
      all.add(strips ? new IndexedValues(one.values().withNulls(null), one.places()) : one);
    }
    return all;
  }

  /** The length of the run of equal rows that begins at a row; 0 if it is short. */
  private static int run(List<IndexedValues> given, int first, int rows) {
    int length = Math.min(rows, 4 * RowHashes.BLOCK);
    // Of sorted keys, the last is the first to change.
    for (int key = given.size() - 1;
        key >= 0 && Threshold.GROUP_RUN_ROWS.isReachedBy(length);
        key--) {
      length = RowEquality.equalRows(given.get(key), first, length);
    }
    return Threshold.GROUP_RUN_ROWS.isReachedBy(length) ? length : 0;
  }

  /** Numbers a block of rows and keeps its new keys; false if the way fails. */
  private boolean add(List<IndexedValues> given, int first, int size) {
    int found = NotInlined.get(() -> number(given, first, size, groups));
    if (found < 0) {
      return false;
    }
    for (int key = 0; found > 0 && key < keys.size(); key++) {
      IndexedValues column = given.get(key);
      keys.get(key).add(column.values(), freshPlaces(column.places(), found), found);
    }
    for (int key = 0; way == Way.HASHED && found < size && key < keys.size(); key++) {
      if (cold) {
        equality.readAhead(keys.get(key).view(), groups, first, size);
      }
      if (!equality.allEqual(given.get(key), first, size, keys.get(key).view(), groups)) {
        keys.forEach(one -> one.truncate(count));
        return false;
      }
    }
    count += found;
    return true;
  }

  /** Where the values of the rows with new groups lie. */
  private int[] freshPlaces(int[] ofRows, int found) {
    for (int i = 0; ofRows != null && i < found; i++) {
      places[i] = ofRows[fresh[i]];
    }
    return ofRows == null ? fresh : places;
  }

  /** How many keys are new, whose rows are in {@link #fresh}; -1 if the way fails. */
  private int number(List<IndexedValues> given, int first, int size, int[] numbers) {
    if (way == Way.BYTES) {
      return numberBytes(given, first, size, numbers);
    }
    long[] words =
        way == Way.PACKED ? packed.pack(given, first, size) : hashes.of(given, first, size);
    return words == null ? -1 : longs.number(words, size, first, numbers, fresh);
  }

  private int numberBytes(List<IndexedValues> given, int first, int size, int[] numbers) {
    KeyBytes[] writers = new KeyBytes[given.size()];
    for (int i = 0; i < size; i++) {
      places[i] = first + i;
    }
    for (int key = 0; key < writers.length; key++) {
      IndexedValues column = given.get(key);
      int[] rows =
          column.places() == null
              ? places
              : Arrays.copyOfRange(column.places(), first, first + size);
      writers[key] = KeyBytes.of(types.get(key), column.values().pick(rows, size));
    }
    ByteWriter bytes = new ByteWriter();
    int found = 0;
    for (int i = 0; i < size; i++) {
      bytes.clear();
      for (KeyBytes writer : writers) {
        writer.write(i, bytes);
      }
      int next = table.count();
      numbers[first + i] = table.number(bytes.array(), 0, bytes.size());
      if (numbers[first + i] == next) {
        fresh[found++] = first + i;
      }
    }
    return found;
  }

  /**
   * Finds another packing or the next way for a block that has failed, and enters the known keys.
   */
  private void enterAnew(List<IndexedValues> given, int first, int size) {
    List<IndexedValues> known =
        keys.stream().map(key -> new IndexedValues(key.view(), null)).toList();
    boolean repacked =
        way == Way.PACKED
            && !Threshold.GROUP_PACKINGS.isExceededBy(++packings)
            && packed.widen(known, count, given, first, size);
    if (!repacked) {
      begin(nextWay());
    } else {
      emptyLongs();
    }
    while (!enter(known)) {
      begin(nextWay());
    }
  }

  private Way nextWay() {
    return way == Way.PACKED ? Way.HASHED : Way.BYTES;
  }

  private boolean enter(List<IndexedValues> known) {
    int[] numbers = Heap.ints(count);
    for (int first = 0; first < count; first += RowHashes.BLOCK) {
      int size = Math.min(RowHashes.BLOCK, count - first);
      if (number(known, first, size, numbers) < size) {
        return false;
      }
    }
    return true;
  }

  /** Forgets all groups and keeps the memory. */
  public void clear() {
    longs.clear();
    if (table != null && table.count() > 0) {
      table = new BytesTable();
    }
    keys.forEach(GrowingColumn::clear);
    count = 0;
    packings = 0;
  }

  /** The values of one key, a row for each group, in arrays that may be lent. */
  public Values key(int index) {
    return keys.get(index).copy();
  }
}
