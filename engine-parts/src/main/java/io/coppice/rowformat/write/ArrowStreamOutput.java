package io.coppice.rowformat.write;

import io.coppice.parts.text.BatchWriter;
import java.io.IOException;
import java.io.OutputStream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.VectorUnloader;
import org.apache.arrow.vector.ipc.ArrowStreamWriter;
import org.apache.arrow.vector.ipc.WriteChannel;
import org.apache.arrow.vector.ipc.message.ArrowRecordBatch;
import org.apache.arrow.vector.ipc.message.IpcOption;
import org.apache.arrow.vector.ipc.message.MessageSerializer;
import org.apache.arrow.vector.types.pojo.Schema;

/** Writes Arrow's IPC stream: the schema, the record batches and the end marker. */
public final class ArrowStreamOutput implements BatchWriter {
  private final OutputStream out;
  private final WriteChannel channel;

  public ArrowStreamOutput(OutputStream out, Schema schema) throws IOException {
    this.out = out;
    this.channel = new CopyingWriteChannel(out);
    MessageSerializer.serialize(channel, schema);
  }

  @Override
  public void write(VectorSchemaRoot batch) throws IOException {
    if (batch.getRowCount() == 0) {
      return;
    }
    try (ArrowRecordBatch record = new VectorUnloader(batch).getRecordBatch()) {
      MessageSerializer.serialize(channel, record);
    }
  }

  @Override
  public void close() throws IOException {
    ArrowStreamWriter.writeEndOfStream(channel, IpcOption.DEFAULT);
    out.flush();
  }
}
