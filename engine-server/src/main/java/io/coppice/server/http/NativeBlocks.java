package io.coppice.server.http;

import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.stream.ChannelSink;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.NativeForms;
import io.coppice.protocol.BlockFormat;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The Native format of the revision that a client names in {@code client_protocol_version}. */
final class NativeBlocks implements BatchWriter {
  private final ChannelSink sink;
  private final int revision;
  private final DynamicForm form;
  private final BufferAllocator allocator;

  NativeBlocks(OutputStream out, long revision, Options options, BufferAllocator allocator) {
    this.sink = new ChannelSink(Channels.newChannel(out));
    this.revision = Math.toIntExact(revision);
    this.form = NativeForms.of(BlockFormat.form(this.revision), options.settings(), options.zone());
    this.allocator = allocator;
  }

  @Override
  public void write(VectorSchemaRoot batch) throws IOException {
    if (batch.getRowCount() > 0) {
      BlockFormat.write(batch, sink, revision, form, allocator);
    }
  }

  @Override
  public void writeColumns(ColumnBatch batch) throws IOException {
    if (batch.rows() > 0) {
      BlockFormat.write(
          batch.schema(), batch.indexed(), batch.rows(), sink, revision, form, allocator);
    }
  }

  @Override
  public void flushRows() throws IOException {
    sink.flush();
  }

  @Override
  public void close() throws IOException {
    sink.close();
  }
}
