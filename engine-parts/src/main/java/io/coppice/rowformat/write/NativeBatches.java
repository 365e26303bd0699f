package io.coppice.rowformat.write;

import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.nativeformat.NativeWriter;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.NativeForms;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Writes the format Native. */
public final class NativeBatches implements BatchWriter {
  private final OutputStream out;
  private final NativeWriter writer;

  public NativeBatches(OutputStream out, Options options, BufferAllocator allocator) {
    this.out = out;
    this.writer =
        new NativeWriter(
            Channels.newChannel(out),
            NativeForms.of(DynamicForm.NATIVE, options.settings(), options.zone()),
            allocator);
  }

  @Override
  public void write(VectorSchemaRoot batch) throws IOException {
    writer.write(batch);
  }

  @Override
  public void writeColumns(ColumnBatch batch) throws IOException {
    writer.write(batch.schema(), batch.indexed(), batch.rows());
  }

  @Override
  public void flushRows() throws IOException {
    writer.flush();
  }

  @Override
  public void close() throws IOException {
    writer.close();
    out.flush();
  }
}
