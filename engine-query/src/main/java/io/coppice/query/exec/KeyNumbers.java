package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.keys.GroupTable;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.function.Supplier;

/**
 * Numbers the values of one key of GROUP BY, so that rows are grouped by integers. A dictionary is
 * looked up once, and its codes are kept. Confined to one thread at a time.
 */
final class KeyNumbers {
  /** The type of the numbers. */
  static final DataType TYPE = PlainType.UINT32;

  private final DataType type;
  private final GroupTable values;
  private DictionaryResults.Entry known = new DictionaryResults.Entry();

  KeyNumbers(DataType type) {
    this.type = type;
    this.values = new GroupTable(List.of(type));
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
    int[] all = values.of(List.of(key), key.rows());
    return BatchColumn.of(longs(all, key.rows()), TYPE, key.rows(), memory);
  }

  private Values number(Values dictionary, BatchMemory memory) {
    int size = dictionary.size();
    BatchColumn column = BatchColumn.of(dictionary, type, size, memory);
    return longs(Heap.copyOf(values.of(List.of(column), size), size), size);
  }

  /** The bounds leave room for further values, so that they seldom change. */
  private Values longs(int[] numbers, int count) {
    long most = Long.highestOneBit(Math.max(1, 2L * values.count() - 1)) - 1;
    return new Values.Longs(NumberBuffer.of(numbers, count).within(new Bounds(0, most)), null);
  }

  /** The values of numbers, in arrays of their own. */
  CompactColumn decode(Supplier<Values> numbers) {
    return ScratchArrays.unlent(
        () -> CompactColumn.ofOwn(values.key(0), (Values.Longs) numbers.get()));
  }

  long heapBytes() {
    return values.heapBytes();
  }

  /** Forgets all values. */
  void clear() {
    values.clear();
    known = new DictionaryResults.Entry();
  }
}
