package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * The rows of a LowCardinality column in one batch, as codes into one dictionary. While a part's
 * dictionary stays the same, so does the vector of {@link #values}; what was computed of it holds
 * for the next batch too.
 *
 * <p>Confined to one thread; the owner closes it.
 */
@Internal
public final class DictionaryRows implements CodedColumn, AutoCloseable {
  private final Field field;
  private final BufferAllocator allocator;

  /** The dictionaries that the rows have come with, one behind the other; null before the first. */
  private FieldVector values;

  private int valueCount;

  /** Whether {@link #values} was given out, so that it must not change. */
  private boolean finished;

  /** The last of those dictionaries, which is only recognized, and where its values begin. */
  private FieldVector last;

  private int lastStart;

  private int[] codes = new int[0];
  private int rowCount;

  /** For a column of that name and type. */
  public DictionaryRows(String name, DataType type, BufferAllocator allocator) {
    this.field = ArrowMapping.field(name, type);
    this.allocator = allocator;
  }

  @Override
  public void begin(int rows) {
    if (codes.length < rows) {
      codes = Heap.ints(rows);
    }
    rowCount = 0;
    if (lastStart > 0) {
      last = null;
    }
  }

  @Override
  public void dictionary(FieldVector keys) {
    if (!keys.equals(last)) {
      append(keys, keys.getValueCount());
      last = keys;
    }
  }

  private void append(FieldVector keys, int count) {
    last = null;
    if (rowCount == 0 || finished) {
      valueCount = rowCount == 0 ? 0 : valueCount;
      try (FieldVector before = values) {
        values = field.createVector(allocator);
        finished = false;
        Gather.appendRange(before, 0, valueCount, values, 0);
      }
    }
    Gather.appendRange(keys, 0, count, values, valueCount);
    lastStart = valueCount;
    valueCount += count;
  }

  @Override
  public void add(int[] positions, int count) {
    System.arraycopy(positions, 0, codes, rowCount, count);
    for (int row = rowCount; lastStart > 0 && row < rowCount + count; row++) {
      codes[row] += lastStart;
    }
    rowCount += count;
  }

  @Override
  public void values(FieldVector vector, int rows) {
    append(vector, rows);
    for (int row = 0; row < rows; row++) {
      codes[row] = row;
    }
    rowCount = rows;
  }

  @Override
  public void keep(int[] selected, int count) {
    int[] all = codes;
    for (int i = 0; i < count; i++) {
      all[i] = all[selected[i]];
    }
    rowCount = count;
  }

  /**
   * The dictionary of a batch that has rows. No row need have a given value, and two may be equal.
   */
  public FieldVector values() {
    if (!finished) {
      Vectors.finish(values, valueCount);
      finished = true;
    }
    return values;
  }

  /** The place of each row's value in the dictionary. Not to be changed. */
  public int[] codes() {
    return codes;
  }

  /** Fills a vector with the values of all rows. */
  public void decode(FieldVector to) {
    if (rowCount > 0) {
      Gather.append(values(), codes, 0, rowCount, to, 0);
    }
    Vectors.finish(to, rowCount);
  }

  @Override
  public void close() {
    if (values != null) {
      values.close();
    }
  }
}
