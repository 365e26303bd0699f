package io.coppice.parts.row;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.value.ValuePrinter;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Type;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Reads batches row by row as Java values.
 *
 * <pre>{@code
 * try (RowCursor rows = session.execute("SELECT origin, count() AS n FROM f GROUP BY 1").rows()) {
 *   while (rows.next()) {
 *     System.out.println(rows.getString("origin") + " " + rows.getLong("n"));
 *   }
 * }
 * }</pre>
 *
 * <p>Columns count from 0. A value that does not fit the type asked for is an {@link
 * EngineException}. Values stay valid after the cursor has moved.
 *
 * <p>Confined to one thread, but any thread may close it. Closing it closes its batches.
 */
public final class RowCursor implements AutoCloseable {
  /** Rows that are copied to the heap at once; few enough to stay in the processor's cache. */
  private static final int WINDOW_ROWS = 1024;

  private final Batches batches;
  private final ZoneId zone;
  private final List<String> names;
  private final ColumnValues[] columns;
  private final ValuePrinter[] printers;
  private final Map<Class<?>, int[]> positions = new HashMap<>();
  private final Map<String, Integer> indexes = new HashMap<>();
  private final Lock source = new ReentrantLock();
  private VectorSchemaRoot batch;
  private int windowStart;
  private int windowRows;
  private int row = -1;
  private boolean ended;
  private boolean closed;

  /** Where the rows come from. */
  public interface Batches extends Closeable {
    /** The next batch, which is valid until the next call; empty at the end. */
    Optional<VectorSchemaRoot> next() throws IOException;
  }

  /**
   * A cursor before the first row.
   *
   * @param zone of local times in columns that name none
   */
  public RowCursor(List<String> names, List<DataType> types, ZoneId zone, Batches batches) {
    this(names, types, zone, zone, batches);
  }

  /**
   * @param localZone in which times without a zone are read as instants
   */
  private RowCursor(
      List<String> names, List<DataType> types, ZoneId zone, ZoneId localZone, Batches batches) {
    this.batches = batches;
    this.zone = zone;
    this.names = List.copyOf(names);
    columns =
        types.stream()
            .map(
                type ->
                    ColumnValues.of(
                        type, type.contains(DataType::isWithoutZone) ? localZone : zone))
            .toArray(ColumnValues[]::new);
    printers = new ValuePrinter[columns.length];
  }

  /**
   * The rows of a scan. Instants whose type names no zone are in UTC. A time without a zone is an
   * instant in the JVM's zone.
   */
  public static RowCursor of(BatchStream scan) {
    List<Field> fields = scan.schema().getFields();
    Check.argument(
        fields.stream().noneMatch(RowCursor::isConverted),
        "a cursor needs a scan without canonicalUuids and jsonText");
    return new RowCursor(
        fields.stream().map(Field::getName).toList(),
        fields.stream().map(ArrowMapping::typeOf).toList(),
        ZoneOffset.UTC,
        ZoneId.systemDefault(),
        new Batches() {
          @Override
          public Optional<VectorSchemaRoot> next() throws IOException {
            return scan.next() ? Optional.of(scan.batch()) : Optional.empty();
          }

          @Override
          public void close() throws IOException {
            scan.close();
          }
        });
  }

  private static boolean isConverted(Field field) {
    return ArrowMapping.isCanonicalUuid(field)
        || ArrowMapping.isJsonText(field)
        || field.getChildren().stream().anyMatch(RowCursor::isConverted);
  }

  /** The names of the columns. */
  public List<String> names() {
    return names;
  }

  /** The type of a column. */
  public DataType type(int column) {
    return columns[column].type();
  }

  /** The index of the first column with this name. */
  public int indexOf(String name) {
    int index = indexes.computeIfAbsent(name, names::indexOf);
    if (index < 0) {
      throw EngineException.of(
          ErrorCode.THERE_IS_NO_COLUMN, "there is no column %s among %s", name, names);
    }
    return index;
  }

  /** Moves to the next row; false at the end. */
  public boolean next() throws IOException {
    if (row + 1 < windowRows) {
      row++;
      return true;
    }
    return nextWindow();
  }

  private boolean nextWindow() throws IOException {
    source.lock();
    try {
      requireOpen();
      windowStart += windowRows;
      windowRows = 0;
      row = -1;
      while (!ended && (batch == null || windowStart == batch.getRowCount())) {
        batch = null;
        windowStart = 0;
        batch = batches.next().orElse(null);
        ended = batch == null;
      }
      if (ended) {
        return false;
      }
      int count = Math.min(WINDOW_ROWS, batch.getRowCount() - windowStart);
      for (int i = 0; i < columns.length; i++) {
        columns[i].load(batch.getVector(i), windowStart, count);
      }
      windowRows = count;
      row = 0;
      return true;
    } finally {
      source.unlock();
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
  }

  private int row() {
    if (row < 0) {
      throw new IllegalStateException("there is no row: next() has not returned true");
    }
    return row;
  }

  private EngineException in(int column, EngineException e) {
    return e.within("column " + names.get(column));
  }

  public boolean isNull(int column) {
    return columns[column].isNull(row());
  }

  public boolean isNull(String column) {
    return isNull(indexOf(column));
  }

  /** A whole number that fits a {@code long}. NULL is an error. */
  public long getLong(int column) {
    try {
      return columns[column].getLong(row());
    } catch (EngineException e) {
      throw in(column, e);
    }
  }

  public long getLong(String column) {
    return getLong(indexOf(column));
  }

  /** The nearest {@code double}. NULL is an error. */
  public double getDouble(int column) {
    try {
      return columns[column].getDouble(row());
    } catch (EngineException e) {
      throw in(column, e);
    }
  }

  public double getDouble(String column) {
    return getDouble(indexOf(column));
  }

  /** A value of any type as the function {@code toString} prints it, or null. */
  public String getString(int column) {
    if (isNull(column) || columns[column].javaClass() == String.class) {
      return (String) get(column);
    }
    source.lock();
    try {
      requireOpen();
      if (printers[column] == null) {
        printers[column] = ValuePrinter.plain(type(column), zone);
      }
      TextBytes text = new TextBytes();
      printers[column].append(batch.getVector(column), windowStart + row, text);
      return StringValues.decoded(text.array(), 0, text.size());
    } finally {
      source.unlock();
    }
  }

  public String getString(String column) {
    return getString(indexOf(column));
  }

  /** A value in the class that holds all values of its type, or null. */
  public Object get(int column) {
    try {
      return columns[column].get(row());
    } catch (EngineException e) {
      throw in(column, e);
    }
  }

  public Object get(String column) {
    return get(indexOf(column));
  }

  /** A value as an instance of a class, or null. */
  public <T> T get(int column, Class<T> wanted) {
    return JavaTypes.boxed(wanted).cast(getAs(column, wanted));
  }

  public <T> T get(String column, Class<T> wanted) {
    return get(indexOf(column), wanted);
  }

  private Object getAs(int column, Type wanted) {
    if (wanted == String.class) {
      return getString(column);
    }
    try {
      return columns[column].getAs(row(), wanted);
    } catch (EngineException e) {
      throw in(column, e);
    }
  }

  /**
   * The row as a record, whose components are {@linkplain RecordShape#positionsIn found by name}.
   * Any other class is that of the only column.
   */
  public <T> T as(Class<T> wanted) {
    if (!wanted.isRecord()) {
      if (columns.length != 1) {
        throw EngineException.of(
            ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
            "a row of %d columns cannot be read as %s; read it as a record",
            columns.length,
            wanted.getSimpleName());
      }
      return get(0, wanted);
    }
    RecordShape shape = RecordShape.of(wanted);
    int[] at = positions.computeIfAbsent(wanted, any -> shape.positionsIn(names));
    Object[] components = new Object[at.length];
    Arrays.setAll(components, i -> getAs(at[i], shape.type(i)));
    return wanted.cast(shape.create(components));
  }

  /** Reads all remaining rows {@linkplain #as as} a class, and closes the cursor. */
  public <T> List<T> toList(Class<T> wanted) throws IOException {
    try (RowCursor rows = this) {
      List<T> all = new ArrayList<>();
      while (rows.next()) {
        all.add(rows.as(wanted));
      }
      return all;
    }
  }

  @Override
  public void close() throws IOException {
    source.lock();
    try {
      if (!closed) {
        closed = true;
        windowRows = 0;
        batches.close();
      }
    } finally {
      source.unlock();
    }
  }
}
