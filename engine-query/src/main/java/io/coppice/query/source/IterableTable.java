package io.coppice.query.source;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.row.ClassTypes;
import io.coppice.parts.row.ProgramFailures;
import io.coppice.parts.row.RecordShape;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.row.RowWriter;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A row for each element of an {@link Iterable}, which each read walks anew. */
public final class IterableTable<T> implements ProgramTable {
  /** A batch ends at about this size, so that long strings do not make it huge. */
  private static final long BATCH_BYTES = 4 << 20;

  private static final int BATCH_ROWS = 8192;
  private static final int ROWS_BETWEEN_CHECKS = 64;

  private final List<OutputColumn> columns;
  private final Iterable<? extends T> elements;
  private final Writers<T> writers;

  /** How the elements become rows when some columns are wanted. */
  private interface Writers<T> {
    Writer<T> of(List<OutputColumn> wanted);
  }

  private record Writer<T>(List<OutputColumn> columns, BiConsumer<? super T, RowWriter> code) {}

  private IterableTable(
      List<OutputColumn> columns, Iterable<? extends T> elements, Writers<T> writers) {
    if (columns.isEmpty()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_NUMBER_OF_COLUMNS, "a Java input table needs at least one column");
    }
    this.columns = columns;
    this.elements = Objects.requireNonNull(elements, "elements");
    this.writers = writers;
  }

  /** Elements that write their own values. */
  public static <T> ProgramTable of(
      String structure, Iterable<T> elements, BiConsumer<? super T, RowWriter> writer) {
    List<OutputColumn> all = columns(structure);
    return new IterableTable<>(all, elements, wanted -> new Writer<>(all, writer));
  }

  /** Records, whose components are found by the names of the columns. */
  public static <R extends Record> ProgramTable ofRecords(
      Class<R> type, Optional<String> structure, Iterable<? extends R> records) {
    RecordShape shape = RecordShape.of(type);
    List<OutputColumn> all =
        structure
            .map(IterableTable::columns)
            .orElseGet(
                () ->
                    ClassTypes.columns(type).entrySet().stream()
                        .map(one -> new OutputColumn(one.getKey(), one.getValue()))
                        .toList());
    int[] positions = shape.positionsIn(all.stream().map(OutputColumn::name).toList());
    if (positions.length != all.size()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
          "the structure of a Java input table has %s columns, but its class %s has %s"
              + " components; give one column for each component",
          all.size(),
          type.getName(),
          positions.length);
    }
    List<OutputColumn> byComponent = IntStream.of(positions).mapToObj(all::get).toList();
    return new IterableTable<R>(
        all,
        records,
        wanted -> {
          int[] components = wanted.stream().mapToInt(byComponent::indexOf).toArray();
          return new Writer<>(
              wanted,
              (record, row) -> {
                for (int component : components) {
                  row.add(shape.component(record, component));
                }
              });
        });
  }

  private static List<OutputColumn> columns(String structure) {
    List<OutputColumn> columns = new ArrayList<>();
    for (ColumnDefinition column : ReaderRows.table(structure).columns()) {
      if (column.expression().isPresent()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the column %s of a Java table cannot have an expression, such as a DEFAULT; give only its name and type in the structure",
            column.name());
      }
      columns.add(new OutputColumn(column.name(), column.type()));
    }
    return List.copyOf(columns);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public Rows open(Context context, String name, List<OutputColumn> wanted) {
    return new Elements(context, name, writers.of(wanted));
  }

  private final class Elements implements Rows {
    private final Context context;
    private final String name;
    private final Writer<T> writer;
    private final RowBuffer buffer;
    private Iterator<? extends T> iterator;
    private long rowsBefore;
    private VectorSchemaRoot batch;

    Elements(Context context, String name, Writer<T> writer) {
      this.context = context;
      this.name = name;
      this.writer = writer;
      this.buffer = new RowBuffer(Batches.schema(writer.columns()), context.surroundings().zone());
    }

    @Override
    public List<OutputColumn> columns() {
      return writer.columns();
    }

    @Override
    public boolean next() {
      close();
      rowsBefore += buffer.rowCount();
      buffer.clear();
      long maxRows = Math.min(BATCH_ROWS, context.blockRows());
      while (buffer.rowCount() < maxRows && addRow()) {
        if (buffer.rowCount() % ROWS_BETWEEN_CHECKS == 0) {
          context.read().cancellation().check();
          if (buffer.sizeBytes() > BATCH_BYTES) {
            break;
          }
        }
      }
      batch = buffer.rowCount() == 0 ? null : buffer.toBatch(context.allocator());
      return batch != null;
    }

    private boolean addRow() {
      try {
        if (iterator == null) {
          iterator = elements.iterator();
        }
        if (!iterator.hasNext()) {
          return false;
        }
        writer.code().accept(iterator.next(), buffer);
        buffer.endRow();
        return true;
      } catch (Throwable e) {
        throw ProgramFailures.of(
            "row " + (rowsBefore + buffer.rowCount() + 1) + " of the Java table " + name, e);
      }
    }

    @Override
    public VectorSchemaRoot batch() {
      return batch;
    }

    @Override
    public void close() {
      if (batch != null) {
        batch.close();
        batch = null;
      }
    }
  }
}
