package io.coppice.rowformat.write;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.text.ByteText;
import io.coppice.parts.column.BinaryValues;
import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.stream.ChannelSink;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.write.Workers;
import io.coppice.rowformat.parse.Parsing;
import io.coppice.rowformat.parse.RowBinaryJson;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/** Writes RowBinary: the names and types if the format has them, and then the values row by row. */
public final class RowBinaryWriter implements BatchWriter {
  private static final int PIECE_BYTES = 1 << 13;

  private final OutputStream out;
  private final ChannelSink sink;
  private final List<BinaryValues> values = new ArrayList<>();
  private final ByteWriter bytes = new ByteWriter();

  /** Null unless other threads print too. */
  private ParallelPrinter parallel;

  public RowBinaryWriter(
      DataFormat format,
      OutputStream out,
      Schema schema,
      Options options,
      BufferAllocator allocator)
      throws IOException {
    this.out = out;
    this.sink = new ChannelSink(Channels.newChannel(out));
    Parsing parsing = new Parsing(options.zone(), options.settings(), allocator);
    List<Field> fields = schema.getFields();
    if (format.names()) {
      sink.putVarUInt(fields.size());
      for (Field field : fields) {
        put(field.getName());
      }
    }
    for (Field field : fields) {
      if (format.types() && options.settings().is(FormatSetting.BINARY_ENCODE_TYPES)) {
        byte[] code = ValueType.of(ArrowMapping.typeOf(field)).code();
        sink.write(code, 0, code.length);
      } else if (format.types()) {
        put(ArrowMapping.typeOf(field).text());
      }
      values.add(RowBinaryJson.valuesOf(ArrowMapping.typeOf(field), parsing));
    }
  }

  private void put(String text) throws IOException {
    byte[] string = ByteText.bytes(text);
    sink.putVarUInt(string.length);
    sink.write(string, 0, string.length);
  }

  @Override
  public void write(VectorSchemaRoot batch) throws IOException {
    write(IndexedVector.of(batch), batch.getRowCount());
  }

  @Override
  public void writeColumns(ColumnBatch batch) throws IOException {
    List<IndexedVector> columns = batch.indexed();
    if (parallel == null || !parallel.write(columns, batch.rows(), 0, sink::write)) {
      write(columns, batch.rows());
    }
  }

  private void write(List<IndexedVector> columns, int rows) throws IOException {
    for (int row = 0; row < rows; ) {
      row = print(columns, row, rows, PIECE_BYTES);
      sink.write(bytes.array(), 0, bytes.size());
    }
  }

  /**
   * Prints rows in place of the earlier ones, until they have so many bytes; returns the next row.
   */
  private int print(List<IndexedVector> given, int from, int to, int enoughBytes) {
    IndexedVector[] columns = given.toArray(new IndexedVector[0]);
    BinaryValues[] forms = values.toArray(new BinaryValues[0]);
    bytes.clear();
    int row = from;
    for (; row < to && bytes.size() < enoughBytes; row++) {
      for (int i = 0; i < forms.length; i++) {
        forms[i].write(columns[i].vector(), columns[i].place(row), bytes);
      }
    }
    return row;
  }

  @Override
  public void use(Workers workers, Opener alike) {
    parallel =
        new ParallelPrinter(
            workers,
            () -> ((RowBinaryWriter) alike.open(OutputStream.nullOutputStream())).new InMemory());
  }

  /** This writer as the printer of another. */
  private final class InMemory implements ParallelPrinter.Printer {
    @Override
    public void print(List<IndexedVector> columns, int from, int to, long rowsBefore) {
      RowBinaryWriter.this.print(columns, from, to, Integer.MAX_VALUE);
    }

    @Override
    public ByteBuffer printed() {
      return ByteBuffer.wrap(bytes.array(), 0, bytes.size());
    }
  }

  @Override
  public void flushRows() throws IOException {
    sink.flush();
  }

  @Override
  public void close() throws IOException {
    sink.close();
    out.flush();
  }
}
