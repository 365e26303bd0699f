package io.coppice.query.exec;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Groups;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.scan.CodedColumn;
import io.coppice.parts.table.ArrowMapping;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * A LowCardinality key of GROUP BY as numbers of its values. The dictionaries of parts are looked
 * up once a batch, and rows are grouped by these numbers. Confined to one thread at a time.
 */
final class DictionaryKey implements CodedColumn, AutoCloseable {
  /** The type of the numbers. */
  static final DataType TYPE = PlainType.UINT32;

  private final BufferAllocator allocator;
  private final Groups values;
  private final FieldVector numbers;
  private int filled;
  private FieldVector dictionary;

  /** The number of each value of that dictionary. */
  private int[] translation;

  private FieldVector decoded;

  DictionaryKey(DataType type, BufferAllocator allocator) {
    this.allocator = allocator;
    this.values = new Groups(List.of(type), allocator);
    this.numbers = ArrowMapping.field("key", TYPE).createVector(allocator);
  }

  @Override
  public void begin(int rows) {
    Vectors.reserve(numbers, rows);
    filled = 0;
    dictionary = null;
  }

  @Override
  public void dictionary(FieldVector keys) {
    if (dictionary != keys) {
      translation = values.of(List.of(keys), keys.getValueCount());
      dictionary = keys;
    }
  }

  @Override
  public void add(int[] positions, int count) {
    int[] numberOf = translation;
    long to = Vectors.data(numbers) + filled * 4L;
    for (int i = 0; i < count; i++) {
      Memory.putInt(to + i * 4L, numberOf[positions[i]]);
    }
    filled += count;
  }

  @Override
  public void values(FieldVector vector, int rows) {
    int[] found = values.of(List.of(vector), rows);
    long to = Vectors.data(numbers);
    for (int row = 0; row < rows; row++) {
      Memory.putInt(to + row * 4L, found[row]);
    }
    filled = rows;
  }

  @Override
  public void keep(int[] selected, int count) {
    long data = Vectors.data(numbers);
    for (int i = 0; i < count; i++) {
      Memory.putInt(data + i * 4L, Memory.getInt(data + selected[i] * 4L));
    }
    filled = count;
  }

  /** The numbers of the rows since {@link #begin}; owned here. */
  FieldVector numbers() {
    Vectors.finish(numbers, filled);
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
  }

  @Override
  public void close() {
    dropDecoded();
    numbers.close();
    values.close();
  }
}
