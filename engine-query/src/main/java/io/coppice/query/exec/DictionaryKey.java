package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Groups;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.DictionaryRows;
import io.coppice.parts.table.ArrowMapping;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * A key of GROUP BY that is a function of a LowCardinality column. It is computed and looked up
 * once for each dictionary, and rows are grouped by the numbers of its values. Confined to one
 * thread at a time.
 */
final class DictionaryKey implements AutoCloseable {
  /** The type of the numbers. */
  static final DataType TYPE = PlainType.UINT32;

  private final TypedExpression key;
  private final CodedInput column;
  private final BufferAllocator allocator;
  private final Groups values;
  private final FieldVector numbers;
  private TypedExpression.Batch dictionary;

  /** The number for each value of that dictionary; null if the key fails on one. */
  private int[] translation;

  private FieldVector decoded;

  DictionaryKey(TypedExpression key, CodedInput column, BufferAllocator allocator) {
    this.key = key;
    this.column = column;
    this.allocator = allocator;
    this.values = new Groups(List.of(key.type()), allocator);
    this.numbers = ArrowMapping.field("key", TYPE).createVector(allocator);
  }

  DictionaryRows rows() {
    return column.rows();
  }

  /** Whether {@link #ofCodes} serves the column's present rows. */
  boolean translates() {
    if (!column.dictionary().equals(dictionary)) {
      dictionary = column.dictionary();
      translation = null;
      FieldVector results;
      try {
        results =
            key instanceof TypedExpression.ColumnReference
                ? null
                : key.evaluate(dictionary, allocator);
      } catch (EngineException e) {
        return false; // perhaps no row has the value at fault
      }
      try (results) {
        FieldVector all = results == null ? column.rows().values() : results;
        translation =
            Heap.copyOf(values.of(List.of(all), all.getValueCount()), all.getValueCount());
      }
    }
    return translation != null;
  }

  /** The numbers of the column's present rows; owned here. */
  FieldVector ofCodes(int rows) {
    Vectors.finish(numbers, rows);
    int[] numberOf = translation;
    int[] codes = column.rows().codes();
    long to = Vectors.data(numbers);
    for (int row = 0; row < rows; row++) {
      Memory.putInt(to + row * 4L, numberOf[codes[row]]);
    }
    return numbers;
  }

  /** The numbers of values of the key; owned here. */
  FieldVector ofValues(FieldVector vector, int rows) {
    Vectors.finish(numbers, rows);
    Memory.copy(values.of(List.of(vector), rows), Vectors.data(numbers), rows);
    return numbers;
  }

  /** The values of numbers; owned here, and valid until the next call. */
  FieldVector decode(FieldVector coded, int rows) {
    int[] places = new int[rows];
    for (int row = 0; row < rows; row++) {
      places[row] = Memory.getInt(Vectors.data(coded) + row * 4L);
    }
    dropDecoded();
    decoded = Gather.take(values.keys().get(0), places, rows, allocator);
    return decoded;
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

  /** Forgets all values. */
  void clear() {
    values.clear();
    dictionary = null;
  }

  @Override
  public void close() {
    dropDecoded();
    numbers.close();
    values.close();
  }
}
