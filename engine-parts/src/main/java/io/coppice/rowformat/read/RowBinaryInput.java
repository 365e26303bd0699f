package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.BinaryValues;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.BinaryTypes;
import io.coppice.parts.dynamic.ValueInput;
import io.coppice.parts.stream.ChannelSource;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.parse.Parsing;
import io.coppice.rowformat.parse.RowBinaryJson;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows of RowBinary. With types before them, columns may have other types than the table's. */
public final class RowBinaryInput implements BatchReader {
  private static final int MAX_COLUMNS = 1_000_000;
  private static final int MAX_TEXT_BYTES = 1 << 24;

  private final DataFormat format;
  private final String name;
  private final TableDefinition table;
  private final Options options;
  private final BufferAllocator allocator;
  private final ChannelSource source;
  private final ValueInput input;
  private final List<Column> columns = new ArrayList<>();
  private Parsing parsing;
  private boolean started;
  private long rowsRead;

  /** A column of the input; its values are passed over where the table does not want them. */
  private record Column(String name, DataType type, boolean wanted, BinaryValues value) {}

  public RowBinaryInput(
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    this.format = format;
    this.name = name;
    this.table = table;
    this.options = options;
    this.allocator = allocator;
    this.source = new ChannelSource(Channels.newChannel(in), name);
    this.input = ValueInput.of(source);
  }

  private String text() throws IOException {
    byte[] bytes = Heap.bytes(source.readCount(MAX_TEXT_BYTES, "bytes of a name or type"));
    source.read(bytes, 0, bytes.length);
    return ByteText.of(bytes);
  }

  /** The names and, if there are any, types before the rows. */
  public static List<List<String>> head(
      DataFormat format, InputStream in, String name, FormatSettings settings) throws IOException {
    return new RowBinaryInput(format, in, name, null, null, null).head(settings);
  }

  private List<List<String>> head(FormatSettings settings) throws IOException {
    int count = source.readCount(MAX_COLUMNS, "columns");
    List<String> names = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      names.add(text());
    }
    List<String> types = new ArrayList<>();
    for (int i = 0; format.types() && i < count; i++) {
      types.add(
          settings.is(FormatSetting.BINARY_DECODE_TYPES) ? BinaryTypes.read(input).name() : text());
    }
    return List.of(names, types);
  }

  private void start() throws IOException {
    started = true;
    parsing = new Parsing(options.zone(), options.settings(), allocator);
    if (!format.names()) {
      for (ColumnDefinition column : InputColumn.ordinary(table, options)) {
        add(column.name(), column.type(), true);
      }
      return;
    }
    List<List<String>> head = head(options.settings());
    Set<String> seen = new HashSet<>();
    List<String> names =
        options.settings().is(FormatSetting.USE_NAMES)
            ? InputColumn.matched(table, head.get(0), options, name, "")
            : InputColumn.ordinary(table, options).stream().map(ColumnDefinition::name).toList();
    if (names.size() != head.get(0).size()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "%s has %d columns, expected %d; list the input's columns in the INSERT, or set input_format_with_names_use_header = 1 to match them by name",
          name,
          head.get(0).size(),
          names.size());
    }
    for (int i = 0; i < names.size(); i++) {
      String column = names.get(i);
      if (!seen.add(column)) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN, "%s: column %s appears twice", name, column);
      }
      Optional<ColumnDefinition> known = InputColumn.named(table, column, options);
      if (format.types() && (known.isEmpty() || options.settings().is(FormatSetting.USE_TYPES))) {
        add(column, Parser.type(head.get(1).get(i)), known.isPresent());
      } else {
        ColumnDefinition definition =
            known.orElseThrow(() -> InputColumn.unknown(table, column)); // its size is not known
        add(column, definition.type(), true);
      }
    }
  }

  private void add(String column, DataType type, boolean wanted) {
    if (!ArrowMapping.readable(type)) {
      throw ArrowMapping.unreadable(column, type);
    }
    columns.add(new Column(column, type, wanted, RowBinaryJson.valuesOf(type, parsing)));
  }

  @Override
  public boolean blockEnds() {
    return false;
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    if (!started) {
      if (source.atEnd()) {
        return Optional.empty();
      }
      start();
    }
    if (source.atEnd() || columns.isEmpty()) {
      return Optional.empty();
    }
    parsing.beginBlock();
    if (format == DataFormat.ROW_BINARY_WITH_DEFAULTS) {
      return Optional.of(withDefaults());
    }
    List<FieldVector> vectors = new ArrayList<>();
    boolean done = false;
    try {
      for (Column column : columns) {
        vectors.add(ArrowMapping.field(column.name(), column.type()).createVector(allocator));
      }
      int rows = 0;
      while (rows < options.batchRows() && !source.atEnd()) {
        row(vectors, rows++);
      }
      VectorSchemaRoot batch = wanted(vectors, rows);
      done = true;
      return Optional.of(NullDefaults.filled(batch, table, options, allocator));
    } finally {
      if (!done) {
        Vectors.close(vectors);
      }
    }
  }

  private VectorSchemaRoot withDefaults() throws IOException {
    RowBatch batch =
        new RowBatch(table, InputColumn.ordinary(table, options), options, 1024, allocator);
    try {
      byte[] flag = new byte[1];
      while (batch.rows() < options.batchRows() && !source.atEnd()) {
        int row = batch.row();
        rowsRead++;
        for (int i = 0; i < columns.size(); i++) {
          try {
            source.read(flag, 0, 1);
            if (flag[0] != 0) {
              batch.missing(i);
            } else {
              columns.get(i).value().read(input, batch.vector(i), row);
            }
          } catch (EngineException e) {
            throw e.within("row " + rowsRead + ", column " + columns.get(i).name());
          }
        }
        batch.endRow();
      }
      return batch.finish();
    } finally {
      batch.close(); // a finished batch has given its vectors away
    }
  }

  private void row(List<FieldVector> vectors, int row) throws IOException {
    rowsRead++;
    for (int i = 0; i < columns.size(); i++) {
      FieldVector vector = vectors.get(i);
      try {
        columns.get(i).value().read(input, vector, row);
      } catch (EngineException e) {
        throw e.within("row " + rowsRead + ", column " + columns.get(i).name());
      }
    }
  }

  private VectorSchemaRoot wanted(List<FieldVector> vectors, int rows) {
    List<FieldVector> kept = new ArrayList<>();
    for (int i = 0; i < columns.size(); i++) {
      if (columns.get(i).wanted()) {
        Vectors.finish(vectors.get(i), rows);
        kept.add(vectors.get(i));
      } else {
        vectors.get(i).close();
      }
    }
    return new VectorSchemaRoot(kept.stream().map(FieldVector::getField).toList(), kept, rows);
  }

  @Override
  public void close() {
    if (parsing != null) {
      parsing.close();
    }
  }
}
