package io.coppice.query;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.row.RowWriter;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FileStream;
import io.coppice.parts.text.StructureReader;
import io.coppice.query.context.Context;
import io.coppice.query.exec.BorrowedRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.source.ArrowTable;
import io.coppice.query.source.IterableTable;
import io.coppice.query.source.ProgramTable;
import io.coppice.query.source.ReaderRows;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.ipc.ArrowReader;

/**
 * Rows that a query reads like a table: a file or a pipe in a {@link DataFormat}, Java objects, or
 * Arrow batches. {@link Session#input} gives it a name. Immutable; what it opens belongs to who
 * reads.
 */
public final class InputTable {
  private static final int BUFFER_BYTES = 1 << 20;

  private final String name;
  private final DataFormat format;
  private final Optional<String> structure;
  private final Opening opening;
  private final List<VectorSchemaRoot> batches;
  private final Optional<ProgramTable> objects;

  /** Null unless the rows are those of {@code input()}. */
  private final Supplier<Rows> rows;

  /** Opens the bytes from their start; a stream that is marked and reset may be the same again. */
  @FunctionalInterface
  public interface Opening {
    InputStream open() throws IOException;
  }

  /**
   * @param name of the input, for messages
   * @param structure columns as in a CREATE TABLE; absent where the input is to tell
   */
  public InputTable(String name, DataFormat format, Optional<String> structure, Opening opening) {
    this(name, format, structure, opening, List.of(), null, Optional.empty());
  }

  private InputTable(
      String name,
      DataFormat format,
      Optional<String> structure,
      Opening opening,
      List<VectorSchemaRoot> batches,
      Supplier<Rows> rows,
      Optional<ProgramTable> objects) {
    this.batches = batches;
    this.rows = rows;
    this.objects = objects;
    this.name = name;
    this.format = format;
    this.structure = structure;
    this.opening = opening;
  }

  /**
   * What comes through a stream once.
   *
   * @param structure as above
   */
  public static InputTable once(
      String name, DataFormat format, Optional<String> structure, InputStream in) {
    BufferedInputStream buffered = new BufferedInputStream(in, BUFFER_BYTES);
    return new InputTable(name, format, structure, () -> buffered);
  }

  /**
   * Rows that are in memory. They are borrowed for as long as the table is read.
   *
   * @param batches at least one, all with the same columns, whose fields name their ClickHouse
   *     types
   */
  public static InputTable of(String name, List<VectorSchemaRoot> batches) {
    if (batches.stream().map(VectorSchemaRoot::getSchema).distinct().count() != 1) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "the input table %s needs at least one Arrow batch, and all its batches must"
              + " have the same columns",
          name);
    }
    return new InputTable(
        name,
        DataFormat.NATIVE,
        Optional.empty(),
        InputStream::nullInputStream,
        List.copyOf(batches),
        null,
        Optional.empty());
  }

  /** Rows that are decoded already. */
  @Internal
  public static InputTable ofRows(String name, Supplier<Rows> rows) {
    return new InputTable(
        name,
        DataFormat.NATIVE,
        Optional.empty(),
        InputStream::nullInputStream,
        List.of(),
        rows,
        Optional.empty());
  }

  /**
   * Records, with a column for each component. Each read walks them anew, possibly on another
   * thread, and asks only for the components that it needs.
   */
  public static <R extends Record> InputTable ofRecords(
      Class<R> type, Iterable<? extends R> records) {
    return of(IterableTable.ofRecords(type, Optional.empty(), records));
  }

  /** Records, with columns as in a CREATE TABLE. Components find their columns by name. */
  public static <R extends Record> InputTable ofRecords(
      Class<R> type, String structure, Iterable<? extends R> records) {
    return of(IterableTable.ofRecords(type, Optional.of(structure), records));
  }

  /**
   * A row for each element. Each read walks them anew, possibly on another thread.
   *
   * @param structure columns as in a CREATE TABLE
   * @param writer adds the values of an element, in the order of the columns
   */
  public static <T> InputTable ofRows(
      String structure, Iterable<T> elements, BiConsumer<? super T, RowWriter> writer) {
    return of(IterableTable.of(structure, elements, writer));
  }

  /**
   * An Arrow batch in any layout. It is borrowed, and each read takes the rows that it has then.
   */
  public static InputTable ofArrow(VectorSchemaRoot batch) {
    return of(new ArrowTable(batch));
  }

  /** The batches of a reader, which can be read once. The caller closes the reader. */
  public static InputTable ofArrow(ArrowReader reader) throws IOException {
    return of(new ArrowTable(reader));
  }

  /** The rows of any objects. */
  @Internal
  public static InputTable of(ProgramTable objects) {
    return new InputTable(
        "",
        DataFormat.NATIVE,
        Optional.empty(),
        InputStream::nullInputStream,
        List.of(),
        null,
        Optional.of(objects));
  }

  /** The table, if its rows are a program's objects. */
  @Internal
  public Optional<ProgramTable> objects() {
    return objects;
  }

  /** The name of the input that holds a scalar which another server has sent with its query. */
  public static String scalarName(String scalar) {
    return "scalar " + scalar;
  }

  /** Reads all rows. */
  @Internal
  public Rows open(Context context) throws IOException {
    if (rows != null) {
      return rows.get();
    }
    if (!batches.isEmpty()) {
      return new BorrowedRows(batches);
    }
    InputStream in = opening.open();
    BufferedInputStream buffered = buffered(in);
    boolean done = false;
    try {
      TableDefinition table =
          ReaderRows.table(
              structure.isPresent()
                  ? structure.get()
                  : StructureReader.read(
                      format, buffered, name, context.formats(), context.allocator()));
      Rows rows =
          ReaderRows.open(
              context,
              format,
              buffered,
              name,
              table,
              structure.isEmpty(),
              List.of(),
              ReaderRows.parsers(context));
      done = true;
      return rows;
    } finally {
      if (!done) {
        buffered.close();
      }
    }
  }

  private BufferedInputStream buffered(InputStream in) throws IOException {
    if (format.wholeFile() && !(in instanceof FileStream)) {
      try (in) {
        return FileStream.of(in);
      }
    }
    return in instanceof BufferedInputStream b ? b : new BufferedInputStream(in, BUFFER_BYTES);
  }
}
