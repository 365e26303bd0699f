package io.coppice.query;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FileStream;
import io.coppice.parts.text.StructureReader;
import io.coppice.query.context.Context;
import io.coppice.query.exec.BorrowedRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.source.ReaderRows;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Rows in a {@link DataFormat} that a query reads like a table: a file, or what comes through a
 * pipe. Immutable; what it opens belongs to who reads.
 */
public final class InputTable {
  private static final int BUFFER_BYTES = 1 << 20;

  private final String name;
  private final DataFormat format;
  private final Optional<String> structure;
  private final Opening opening;
  private final List<VectorSchemaRoot> batches;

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
    this(name, format, structure, opening, List.of(), null);
  }

  private InputTable(
      String name,
      DataFormat format,
      Optional<String> structure,
      Opening opening,
      List<VectorSchemaRoot> batches,
      Supplier<Rows> rows) {
    this.batches = batches;
    this.rows = rows;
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
          "the blocks of table %s do not all have the same columns",
          name);
    }
    return new InputTable(
        name,
        DataFormat.NATIVE,
        Optional.empty(),
        InputStream::nullInputStream,
        List.copyOf(batches),
        null);
  }

  /** Rows that are decoded already. */
  @Internal
  public static InputTable ofRows(String name, Supplier<Rows> rows) {
    return new InputTable(
        name, DataFormat.NATIVE, Optional.empty(), InputStream::nullInputStream, List.of(), rows);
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
