package io.coppice.query.insert;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Insert;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.StructureReader;
import io.coppice.query.InputTable;
import io.coppice.query.analyze.TableFunctions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.UnionRows;
import io.coppice.query.file.LocalPaths;
import io.coppice.query.source.ReaderRows;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipException;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The data that comes with an INSERT, as rows: for {@code input()}, or for a table function that is
 * inserted into. They can be read once. Confined to one thread; the owner closes it.
 */
final class SentRows implements AutoCloseable {
  private final Context context;
  private final Insert insert;
  private final InsertData data;
  private final TableDefinition table;
  private final List<ColumnDefinition> listed;
  private final List<OutputColumn> columns;

  /** Null unless the rows come as blocks. */
  private final ReceivedBlocks blocks;

  private boolean begun;

  /**
   * @param listed the columns of the table that the data has. The rows have all stored ones
   */
  SentRows(
      Context context,
      Insert insert,
      InsertData data,
      TableDefinition table,
      List<ColumnDefinition> listed)
      throws IOException {
    this.context = context;
    this.insert = insert;
    this.data = data;
    this.table = table;
    this.listed = listed;
    this.columns =
        table.storedColumns().stream()
            .map(one -> new OutputColumn(one.name(), one.type()))
            .toList();
    this.blocks =
        data.blocks().isPresent()
            ? new ReceivedBlocks(context, data.blocks().get(), listed, table.columns())
            : null;
  }

  /**
   * The rows of {@code input()} in the query of an INSERT.
   *
   * @param target the columns that are inserted, which a call without a structure has
   */
  static SentRows ofInput(
      Context context, Insert insert, InsertData data, Optional<List<ColumnDefinition>> target)
      throws IOException {
    List<FunctionCall> calls = insert.inputCalls();
    if (calls.size() != 1 || calls.get(0).arguments().size() > 1) {
      throw calls.size() != 1
          ? readTwice()
          : new EngineException(
              ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
              "input() takes at most one argument, its structure, as in input('a Int32, b String')");
    }
    String structure =
        calls.get(0).arguments().isEmpty()
            ? "auto"
            : new TableFunctions(context).text(calls.get(0), 0, "structure");
    if (structure.equalsIgnoreCase("auto")) {
      List<ColumnDefinition> columns =
          target.orElseThrow(
              () ->
                  new EngineException(
                      ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE,
                      "the columns of input() cannot be inferred in this statement; give them, as in"
                          + " input('a Int32, b String')"));
      structure =
          StructureReader.columns(
              columns.stream().map(ColumnDefinition::name).toList(),
              columns.stream().map(column -> column.type().text()).toList());
    }
    if (insert.dataFormat().isEmpty() && insert.infile().isEmpty() && data.blocks().isEmpty()) {
      throw new EngineException(
          ErrorCode.INVALID_USAGE_OF_INPUT, "an INSERT with input() needs FORMAT after its query");
    }
    TableDefinition table = ReaderRows.table(structure);
    return new SentRows(context, insert, data, table, Inserts.columns(table, "input", List.of()));
  }

  private static EngineException readTwice() {
    return new EngineException(
        ErrorCode.INVALID_USAGE_OF_INPUT,
        "the rows of input() can be read only once; read input() in one place only");
  }

  /** A context in which {@code input()} gives these rows. */
  Context readableIn(Context given) {
    return given.withInput(
        TableFunctions.INSERTED_ROWS, InputTable.ofRows(Inserts.DATA, this::rows));
  }

  /** The rows, which the caller counts and closes. A query may be planned without reading them. */
  Rows rows() {
    return new LazyRows(this::open);
  }

  private interface Opening {
    Rows open() throws IOException;
  }

  /** Rows that are opened when their first batch is wanted. */
  private final class LazyRows implements Rows {
    private final Opening opening;

    /** Null before the first batch. */
    private Rows from;

    LazyRows(Opening opening) {
      this.opening = opening;
    }

    @Override
    public List<OutputColumn> columns() {
      return columns;
    }

    @Override
    public boolean next() throws IOException {
      if (from == null) {
        from = opening.open();
      }
      return from.next();
    }

    @Override
    public VectorSchemaRoot batch() {
      return from.batch();
    }

    @Override
    public void close() throws IOException {
      Rows open = from;
      from = null;
      Closing.all(Stream.ofNullable(open).toList());
    }
  }

  private Rows open() throws IOException {
    if (begun) {
      throw readTwice();
    }
    begun = true;
    if (blocks != null) {
      BatchReader reader =
          new BatchReader() {
            @Override
            public Optional<VectorSchemaRoot> next() throws IOException {
              return blocks.take();
            }

            @Override
            public void close() {}
          };
      return new ReaderRows(context, columns, table, reader, InputStream.nullInputStream());
    }
    if (insert.infile().isEmpty()) {
      InputStream borrowed =
          new FilterInputStream(data.stream().orElse(InputStream.nullInputStream())) {
            @Override
            public void close() {}
          };
      return read(Inserts.format(insert), borrowed, Inserts.DATA);
    }
    return new UnionRows(
        LocalPaths.ANYWHERE.require(insert.infile().get()).stream().map(this::rowsOf).toList());
  }

  /** The rows of a file of FROM INFILE, which is open only while they are read. */
  private Rows rowsOf(Path file) {
    return new ForwardedRows(new LazyRows(() -> read(file))) {
      @Override
      public boolean next() throws IOException {
        try {
          return from.next();
        } catch (EOFException | ZipException e) {
          throw new EngineException(
              ErrorCode.CANNOT_READ_ALL_DATA,
              file
                  + " is cut or damaged: "
                  + e.getMessage()
                  + "; get the file again from its source",
              e);
        }
      }
    };
  }

  private Rows read(Path file) throws IOException {
    DataFormat format = Inserts.format(insert, file);
    InputStream in = LocalPaths.open(file, insert.compression().orElse("auto"));
    try {
      return read(format, in, file.toString());
    } catch (RuntimeException | Error e) {
      in.close();
      throw e;
    }
  }

  private Rows read(DataFormat format, InputStream in, String name) {
    List<String> names = listed.stream().map(ColumnDefinition::name).toList();
    return ReaderRows.open(
        context, format, in, name, table, false, names, ReaderRows.parsers(context));
  }

  /** Waits for the end of the data, which a LIMIT may have left unread. */
  void receiveRest() throws IOException {
    if (blocks != null) {
      blocks.forEach(block -> {});
    } else if (data.stream().isPresent()) {
      data.stream().get().transferTo(OutputStream.nullOutputStream());
    }
  }

  @Override
  public void close() {
    if (blocks != null) {
      blocks.close();
    }
  }
}
