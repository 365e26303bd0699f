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
import io.coppice.rowformat.parse.Parsing;
import io.coppice.rowformat.parse.RowBinaryJson;
import java.io.IOException;
import java.io.OutputStream;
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
    write(batch.indexed(), batch.rows());
  }

  private void write(List<IndexedVector> given, int rows) throws IOException {
    IndexedVector[] columns = given.toArray(new IndexedVector[0]);
    BinaryValues[] forms = values.toArray(new BinaryValues[0]);
    for (int row = 0; row < rows; row++) {
      for (int i = 0; i < forms.length; i++) {
        forms[i].write(columns[i].vector(), columns[i].place(row), bytes);
      }
      if (bytes.size() >= PIECE_BYTES || row == rows - 1) {
        sink.write(bytes.array(), 0, bytes.size());
        bytes.clear();
      }
    }
  }

  @Override
  public void close() throws IOException {
    sink.close();
    out.flush();
  }
}
