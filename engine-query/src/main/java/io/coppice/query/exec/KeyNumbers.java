package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Groups;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Numbers the values of one key of GROUP BY, so that rows are grouped by integers. A dictionary is
 * looked up once, and its codes are kept. Confined to one thread at a time.
 */
final class KeyNumbers implements AutoCloseable {
  /** The type of the numbers. */
  static final DataType TYPE = PlainType.UINT32;

  private final DataType type;
  private final BufferAllocator allocator;
  private final Groups values;
  private DictionaryResults.Entry known = new DictionaryResults.Entry();
  private FieldVector decoded;

  KeyNumbers(DataType type, BufferAllocator allocator) {
    this.type = type;
    this.allocator = allocator;
    this.values = new Groups(List.of(type), allocator);
  }

  /** The number of each row's value; valid until the next call. */
  BatchColumn of(BatchColumn key, BatchMemory memory) {
    CodedValues coded = key.coded();
    Values numbers =
        coded != null && known.pays(coded)
            ? known.result(Values.class, () -> number(coded.dictionary(), memory))
            : null;
    if (numbers != null) {
      return BatchColumn.of(new CodedValues(numbers, coded.codes()), TYPE, memory);
    }
    int[] all = values.of(List.of(key.vector()), key.rows());
    return BatchColumn.of(longs(all, key.rows()), TYPE, key.rows(), memory);
  }

  private Values number(Values dictionary, BatchMemory memory) {
    int size = dictionary.size();
    FieldVector vector = BatchColumn.of(dictionary, type, size, memory).vector();
    return longs(Heap.copyOf(values.of(List.of(vector), size), size), size);
  }

  /** The bounds leave room for further values, so that they seldom change. */
  private Values longs(int[] numbers, int count) {
    long most = Long.highestOneBit(Math.max(1, 2L * values.count() - 1)) - 1;
    return new Values.Longs(NumberBuffer.of(numbers, count).within(new Bounds(0, most)), null);
  }

  /** The values of numbers; owned here, and valid until the next call. */
  FieldVector decode(FieldVector numbers, int rows) {
    int[] places = Heap.ints(rows);
    Memory.copy(Vectors.data(numbers), places, rows);
    dropDecoded();
    decoded = Gather.take(values.keys().get(0), places, rows, allocator);
    return decoded;
  }

  /** All values so far on the heap, in the order of their numbers. */
  Values dictionary() {
    return ArrowValues.read(values.keys().get(0), type);
  }

  private void dropDecoded() {
    if (decoded != null) {
      decoded.close();
      decoded = null;
    }
  }

  long heapBytes() {
    return values.heapBytes();
  }

  long valueBytes() {
    return Batches.sizeBytes(values.keys());
  }

  /** Forgets all values. */
  void clear() {
    values.clear();
    known = new DictionaryResults.Entry();
  }

  @Override
  public void close() {
    dropDecoded();
    values.close();
  }
}
