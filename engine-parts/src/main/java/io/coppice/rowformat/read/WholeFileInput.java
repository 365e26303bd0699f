package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FileStream;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.WholeFileFormat;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.util.OversizedAllocationException;

/** Rows of a {@link WholeFileFormat}. */
public final class WholeFileInput implements BatchReader {
  private final DataFormat format;
  private final InputStream in;
  private final String name;
  private final TableDefinition table;
  private final Options options;
  private final BufferAllocator allocator;
  private Optional<FileStream> file = Optional.empty();
  private Optional<WholeFileFormat.Opened> opened = Optional.empty();
  private final Map<String, ColumnDefinition> columns = new LinkedHashMap<>();

  /** The types in which they are read. */
  private final Map<String, DataType> wanted = new LinkedHashMap<>();

  private long rowsRead;
  private boolean ended;

  public WholeFileInput(
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    this.format = format;
    this.in = in;
    this.name = name;
    this.table = table;
    this.options = options;
    this.allocator = allocator;
  }

  private WholeFileFormat.Opened start() throws IOException {
    file = Optional.of(FileStream.of(in));
    WholeFileFormat.Opened open = WholeFileFormat.of(format).open(file.get().path(), name);
    opened = Optional.of(open);
    List<String> names = List.copyOf(open.columns().keySet());
    List<Optional<ColumnDefinition>> found = columns(table, names, options, name);
    for (int i = 0; i < names.size(); i++) {
      if (found.get(i).isPresent()) {
        columns.put(names.get(i), found.get(i).get());
        wanted.put(names.get(i), readAs(found.get(i).get(), options));
        if (InputColumn.refusesNullLists(table, found.get(i).get(), options)) {
          open.refuseNullLists(names.get(i));
        }
      }
    }
    if (!options.settings().is(FormatSetting.FORMER_INFERENCE)) {
      open.useZonesOf(wanted, options.surroundings().zone());
    }
    open.read(wanted, nullAsDefault(options), options.batchRows(), allocator);
    return open;
  }

  /** The column of the table for each name of a file; empty for one that is skipped. */
  static List<Optional<ColumnDefinition>> columns(
      TableDefinition table, List<String> names, Options options, String input) {
    names.forEach(column -> refuseNested(table, column, input));
    List<Optional<ColumnDefinition>> columns = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (String column : InputColumn.matched(table, names, options, input, "")) {
      Optional<ColumnDefinition> found = InputColumn.named(table, column, options);
      if (found.isPresent() && !seen.add(column)) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN, "column %s is in the input twice", column);
      }
      columns.add(found);
    }
    return columns;
  }

  /** The conversion gives NULL the default of a type, but knows no DEFAULT expression. */
  static DataType readAs(ColumnDefinition column, Options options) {
    return column.expression().isPresent() ? NullDefaults.readAs(column, options) : column.type();
  }

  /** Whether NULL stands for a default. It never does in a type that other files have given. */
  static boolean nullAsDefault(Options options) {
    return options.settings().is(FormatSetting.NULL_AS_DEFAULT) && !options.settings().inferred();
  }

  private static void refuseNested(TableDefinition table, String column, String name) {
    if (table.column(column).isEmpty()
        && table.columns().stream().anyMatch(c -> c.name().startsWith(column + "."))) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s: column %s is a Nested of table %s, which cannot be filled from one input"
              + " column; give each of its arrays as its own column",
          name,
          column,
          table.name());
    }
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    if (ended) {
      return Optional.empty();
    }
    WholeFileFormat.Opened open = opened.isPresent() ? opened.get() : start();
    Optional<VectorSchemaRoot> batch = open.next();
    ended = batch.isEmpty();
    return batch.map(rows -> NullDefaults.filled(converted(rows), table, options, allocator));
  }

  /** The rows in the names and types of the table; {@code batch} is closed. */
  private VectorSchemaRoot converted(VectorSchemaRoot batch) {
    int rows = batch.getRowCount();
    List<FieldVector> vectors = new ArrayList<>();
    try (batch) {
      for (FieldVector vector : batch.getFieldVectors()) {
        ColumnDefinition column = columns.get(vector.getName());
        try {
          vectors.add(
              ExactConversion.convert(
                  vector,
                  ArrowMapping.typeOf(vector.getField()),
                  column.name(),
                  wanted.get(vector.getName()),
                  opened.orElseThrow().isJsonText(vector.getName()),
                  nullAsDefault(options),
                  options.surroundings(),
                  allocator));
        } catch (RefusedValue e) {
          throw e.in(column.name(), rowsRead).within(name);
        }
      }
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      Vectors.close(vectors);
      throw DirectMemory.lacking(e, "reading " + name);
    } catch (Throwable e) {
      Vectors.close(vectors);
      throw e;
    }
    rowsRead += rows;
    return new VectorSchemaRoot(
        vectors.stream().map(FieldVector::getField).toList(), vectors, rows);
  }

  @Override
  public void close() throws IOException {
    try {
      if (opened.isPresent()) {
        opened.get().close();
      }
    } finally {
      if (file.isPresent() && file.get() != in) {
        file.get().close();
      }
    }
  }
}
