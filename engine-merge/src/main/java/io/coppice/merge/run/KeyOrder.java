package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.KeyLongs;
import io.coppice.parts.write.TableKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Compares rows of chunks by the sorting key of a table. Immutable. */
final class KeyOrder {
  private final TableKeys keys;
  private final DataType[] types;
  private final TypeOperators[] operators;
  private final boolean[] descending;

  KeyOrder(TableDefinition table, TableKeys keys) {
    this.keys = keys;
    List<TableKeys.Key> sorting = keys.sorting();
    this.types = sorting.stream().map(k -> k.expression().type()).toArray(DataType[]::new);
    this.operators = Arrays.stream(types).map(TypeOperators::of).toArray(TypeOperators[]::new);
    this.descending = new boolean[types.length];
    for (int i = 0; i < types.length; i++) {
      descending[i] = table.descending().get(i);
    }
  }

  /** A chunk of vectors, which it takes in any case; empty if they have no rows. */
  Optional<Chunk> chunk(
      List<ColumnDefinition> columns,
      List<FieldVector> vectors,
      List<SharedDictionaries> shared,
      BufferAllocator allocator) {
    int rows = vectors.get(0).getValueCount();
    Optional<Chunk> chunk = Optional.empty();
    try {
      if (rows > 0) {
        chunk = Optional.of(ofVectors(columns, vectors, rows, shared, vectors, allocator));
      }
      return chunk;
    } finally {
      if (chunk.isEmpty()) {
        Vectors.close(vectors);
      }
    }
  }

  /** A chunk of vectors that stay the caller's. */
  Chunk lent(
      List<ColumnDefinition> columns,
      List<FieldVector> vectors,
      int rows,
      BufferAllocator allocator) {
    return ofVectors(columns, vectors, rows, List.of(), List.of(), allocator);
  }

  private Chunk ofVectors(
      List<ColumnDefinition> definitions,
      List<FieldVector> vectors,
      int rows,
      List<SharedDictionaries> shared,
      List<FieldVector> owned,
      BufferAllocator allocator) {
    List<ChunkColumn> columns = new ArrayList<>();
    for (FieldVector vector : vectors) {
      columns.add(new ChunkColumn.OfVector(vector, definitions.get(columns.size()).type(), rows));
    }
    TableKeys.Evaluated evaluated = keys.evaluate(keys.sorting(), vectors, rows, allocator);
    try {
      List<ChunkColumn> key = new ArrayList<>();
      for (FieldVector vector : evaluated.vectors()) {
        key.add(new ChunkColumn.OfVector(vector, types[key.size()], rows));
      }
      return chunk(
          columns,
          key,
          rows,
          shared,
          () -> {
            evaluated.close();
            Vectors.close(owned);
          });
    } catch (RuntimeException | Error e) {
      evaluated.close();
      throw e;
    }
  }

  /**
   * A chunk of heap columns, which counts against the allocator.
   *
   * @param batch borrowed, with rows
   * @param scratch for computed keys; the caller releases it
   * @param withLongs false if its keys are compared only by their values
   */
  Chunk chunk(
      List<ColumnDefinition> definitions,
      ColumnBatch batch,
      BatchMemory scratch,
      boolean withLongs,
      BufferAllocator allocator) {
    BatchMemory memory = new BatchMemory(allocator);
    long sizeBytes = ((withLongs ? types.length : 0) + 1L) * Long.BYTES * batch.rows();
    List<ChunkColumn> columns = new ArrayList<>();
    for (BatchColumn given : batch.columns()) {
      ChunkColumn.OfHeap column =
          new ChunkColumn.OfHeap(given, definitions.get(columns.size()).type(), memory);
      columns.add(column);
      sizeBytes += column.held.heapBytes();
    }
    List<ChunkColumn> key = new ArrayList<>();
    for (TableKeys.Key element : keys.sorting()) {
      BatchColumn values = element.expression().column(new TypedExpression.Batch(batch, scratch));
      if (element.column().isPresent() && batch.columns().contains(values)) {
        key.add(columns.get(batch.columns().indexOf(values)));
      } else {
        ChunkColumn.OfHeap computed = new ChunkColumn.OfHeap(values, types[key.size()], memory);
        key.add(computed);
        sizeBytes += computed.held.heapBytes();
      }
    }
    Reserved reserved = Reserved.ofBlock(allocator, "the rows that FINAL merges", sizeBytes);
    Runnable closing =
        () -> {
          memory.close();
          reserved.close();
        };
    try {
      return withLongs
          ? chunk(columns, key, batch.rows(), List.of(), closing)
          : new Chunk(columns, key, batch.rows(), closing);
    } catch (RuntimeException | Error e) {
      reserved.close();
      throw e;
    }
  }

  private Chunk chunk(
      List<ChunkColumn> columns,
      List<ChunkColumn> key,
      int rows,
      List<SharedDictionaries> shared,
      Runnable closing) {
    KeyLongs[] longs = new KeyLongs[types.length];
    for (int i = 0; i < types.length; i++) {
      longs[i] = descending[i] ? reversed(key.get(i).longs()) : key.get(i).longs();
    }
    return new Chunk(columns, key, longs, joined(longs, rows), rows, shared, closing);
  }

  private static KeyLongs reversed(KeyLongs ascending) {
    long[] values = ascending.values().clone();
    for (int row = 0; row < values.length; row++) {
      values[row] = ~values[row];
    }
    return new KeyLongs(values, ascending.exact());
  }

  /** How many elements the key has. */
  int size() {
    return types.length;
  }

  /** Compares two values of one element of the key, in its direction. */
  int compare(int element, ChunkColumn a, int x, ChunkColumn b, int y) {
    return descending[element] ? b.compare(y, a, x) : a.compare(x, b, y);
  }

  /** The same without the columns' longs, which would be made for all their rows. */
  int compareValues(int element, ChunkColumn a, int x, ChunkColumn b, int y) {
    return descending[element] ? b.compareValues(y, a, x) : a.compareValues(x, b, y);
  }

  /** Compares two rows by all elements of the key, without longs. */
  int compareValues(Chunk a, int x, Chunk b, int y) {
    int comparison = 0;
    for (int i = 0; comparison == 0 && i < types.length; i++) {
      comparison = compareValues(i, a.key(i), x, b.key(i), y);
    }
    return comparison;
  }

  /** Joins narrow integers into one long, so that two longs decide more of a long key. */
  private List<KeyLongs> joined(KeyLongs[] longs, int rows) {
    if (longs.length <= 2) {
      return List.of(longs);
    }
    List<KeyLongs> joined = new ArrayList<>();
    int used = Long.SIZE;
    for (int i = 0; i < longs.length; i++) {
      int bits = bits(i);
      if (joined.size() <= 2 && used + bits < Long.SIZE) {
        long[] high = joined.remove(joined.size() - 1).values();
        joined.add(new KeyLongs(join(high, longs[i].values(), bits, rows), true));
        used += bits;
      } else {
        joined.add(longs[i]);
        used = bits;
      }
    }
    return joined;
  }

  /** The longs of an element span at most 2 to this power. */
  private int bits(int element) {
    Representation representation = operators[element].representation();
    boolean integer =
        representation == Representation.SIGNED || representation == Representation.UNSIGNED;
    return integer && !operators[element].nullable() && !types[element].bare().isDecimal()
        ? Byte.SIZE * operators[element].widthBytes()
        : Long.SIZE;
  }

  private static long[] join(long[] high, long[] low, int lowBits, int rows) {
    long[] both = new long[rows];
    for (int row = 0; row < both.length; row++) {
      both[row] = (high[row] << lowBits) + low[row];
    }
    return both;
  }

  /** Negative, 0 or positive as row {@code x} of {@code a} comes before, with or behind. */
  int compare(Chunk a, int x, Chunk b, int y) {
    if (a.first(x) != b.first(y)) {
      return a.first(x) < b.first(y) ? -1 : 1;
    }
    if (a.second(x) != b.second(y)) {
      return a.second(x) < b.second(y) ? -1 : 1;
    }
    return compareRest(a, x, b, y);
  }

  /** As {@link #compare}, of rows whose first two longs are equal. */
  int compareRest(Chunk a, int x, Chunk b, int y) {
    return a.toldByTwo() ? 0 : compareAll(a, x, b, y);
  }

  private int compareAll(Chunk a, int x, Chunk b, int y) {
    long[][] left = a.longs();
    long[][] right = b.longs();
    for (int i = 0; i < left.length; i++) {
      long v = left[i][x];
      long w = right[i][y];
      if (v != w) {
        return v < w ? -1 : 1;
      }
      if (!a.exact()[i]) {
        int c = a.key(i).compareValues(x, b.key(i), y);
        if (c != 0) {
          return descending[i] ? -c : c;
        }
      }
    }
    return 0;
  }

  /**
   * The first row from {@code from} on, of those before {@code to}, that comes behind row {@code y}
   * of {@code b}; {@code to} if there is none. Looks in steps that double.
   *
   * @param equalToo whether rows with an equal key count as behind
   */
  int firstBehind(Chunk a, int from, int to, Chunk b, int y, boolean equalToo) {
    int least = equalToo ? 0 : 1;
    int low = from;
    int step = 1;
    while (low + step - 1 < to && compare(a, low + step - 1, b, y) < least) {
      low += step;
      step *= 2;
    }
    int high = Math.min(to, low + step - 1);
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compare(a, middle, b, y) < least) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
