package io.coppice.parts.nativeformat;

import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encoding.Mode;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.stream.ChannelSink;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * ClickHouse's Native format, as it writes it to files and over HTTP (revision 0): blocks one
 * behind another, each
 *
 * <pre>
 *   varint columns, varint rows
 *   per column: varint size and name, varint size and type, the data as in {@link Encoding.Mode#NATIVE}
 * </pre>
 *
 * <p>Confined to one thread. Borrows the channel and the batches.
 */
public final class NativeWriter implements AutoCloseable {
  private final ChannelSink sink;
  private final DynamicForm form;
  private final BufferAllocator allocator;

  public NativeWriter(WritableByteChannel channel, BufferAllocator allocator) {
    this(channel, DynamicForm.NATIVE, allocator);
  }

  /** A writer with another form of Dynamic and JSON. */
  public NativeWriter(WritableByteChannel channel, DynamicForm form, BufferAllocator allocator) {
    this.form = form;
    this.sink = new ChannelSink(channel);
    this.allocator = allocator;
  }

  /** Writes one block; a batch without rows writes nothing. */
  public void write(VectorSchemaRoot batch) throws IOException {
    write(batch.getSchema(), IndexedVector.of(batch), batch.getRowCount());
  }

  /** As {@link #write(VectorSchemaRoot)}, for columns that may have a dictionary. */
  @Internal
  public void write(Schema schema, List<IndexedVector> columns, int rows) throws IOException {
    if (rows == 0) {
      return;
    }
    sink.putVarUInt(columns.size());
    sink.putVarUInt(rows);
    for (int i = 0; i < columns.size(); i++) {
      // A vector may be shared with another batch, where it has another name.
      Field field = schema.getFields().get(i);
      DataType type = ArrowMapping.typeOf(field);
      putString(field.getName());
      putString(type.text());
      try (Encoding encoding =
          Encodings.of(
              field.getName(),
              type,
              Encodings.Options.of(Mode.NATIVE, false).with(form),
              allocator)) {
        encoding.writeBlock(columns.get(i), rows, sink);
      }
    }
  }

  private void putString(String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    sink.putVarUInt(bytes.length);
    sink.write(bytes, 0, bytes.length);
  }

  /** Writes out what has been gathered; the channel stays open. */
  @Override
  public void close() throws IOException {
    sink.close();
  }

  /** Gives the channel the blocks that were written. */
  @Internal
  public void flush() throws IOException {
    sink.flush();
  }
}
