package io.coppice.parts.row;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows of Java values on their way into an Arrow batch. The values of a row are added in the order
 * of the columns. A row with a refused value leaves nothing behind.
 *
 * <p>Confined to one thread. It needs no closing.
 */
public final class RowBuffer implements RowWriter {
  private final List<String> names;
  private final ColumnValues[] columns;
  private int rowCount;
  private int next;

  /**
   * An empty buffer for the fields of a schema, which {@link ArrowMapping} has made.
   *
   * @param zone of local times in columns that name none
   */
  public RowBuffer(Schema schema, ZoneId zone) {
    this(schema, type -> zone);
  }

  /** A buffer whose columns have zones by their types. */
  @Internal
  public RowBuffer(Schema schema, Function<DataType, ZoneId> zones) {
    names = schema.getFields().stream().map(Field::getName).toList();
    columns =
        schema.getFields().stream()
            .map(ArrowMapping::typeOf)
            .map(type -> ColumnValues.of(type, zones.apply(type)))
            .toArray(ColumnValues[]::new);
  }

  @Override
  public RowBuffer add(Object value) {
    try {
      column().set(rowCount, value);
    } catch (EngineException e) {
      throw refused(e);
    }
    next++;
    return this;
  }

  @Override
  public RowBuffer add(long value) {
    try {
      column().setLong(rowCount, value);
    } catch (EngineException e) {
      throw refused(e);
    }
    next++;
    return this;
  }

  @Override
  public RowBuffer add(double value) {
    try {
      column().setDouble(rowCount, value);
    } catch (EngineException e) {
      throw refused(e);
    }
    next++;
    return this;
  }

  private ColumnValues column() {
    if (next == columns.length) {
      throw wrongCount(next + 1);
    }
    return columns[next];
  }

  private EngineException refused(EngineException e) {
    int column = next;
    next = 0;
    return column < columns.length ? e.within("column " + names.get(column)) : e;
  }

  private EngineException wrongCount(int count) {
    return EngineException.of(
        ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
        "a row has %s values than the %d columns %s",
        count > columns.length ? "more" : "fewer",
        columns.length,
        names);
  }

  /** Discards the values of a row that was not ended. */
  public void discardRow() {
    next = 0;
  }

  /** Ends a row, which must have a value for each column. */
  public void endRow() {
    int count = next;
    next = 0;
    if (count != columns.length) {
      throw wrongCount(count);
    }
    rowCount++;
  }

  /** The number of ended rows. */
  public int rowCount() {
    return rowCount;
  }

  /** The bytes that the ended rows take, roughly. */
  public long sizeBytes() {
    long sum = 0;
    for (ColumnValues column : columns) {
      sum += column.sizeBytes(rowCount);
    }
    return sum;
  }

  /** A copy of the ended rows. The caller closes it. */
  public VectorSchemaRoot toBatch(BufferAllocator allocator) {
    List<FieldVector> vectors = new ArrayList<>();
    try {
      for (int i = 0; i < columns.length; i++) {
        vectors.add(columns[i].toVector(names.get(i), rowCount, allocator));
      }
    } catch (RuntimeException e) {
      Vectors.close(vectors);
      throw e;
    }
    return new VectorSchemaRoot(
        vectors.stream().map(FieldVector::getField).toList(), vectors, rowCount);
  }

  /** Forgets all rows but the first ones. */
  public void truncate(int rows) {
    rowCount = Math.min(rowCount, rows);
    next = 0;
  }

  /** Forgets all rows, and keeps their memory for the next ones. */
  public void clear() {
    truncate(0);
  }
}
