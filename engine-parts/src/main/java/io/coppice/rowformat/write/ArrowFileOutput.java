package io.coppice.rowformat.write;

import io.coppice.parts.text.BatchWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.VectorUnloader;
import org.apache.arrow.vector.ipc.ArrowStreamWriter;
import org.apache.arrow.vector.ipc.WriteChannel;
import org.apache.arrow.vector.ipc.message.ArrowBlock;
import org.apache.arrow.vector.ipc.message.ArrowFooter;
import org.apache.arrow.vector.ipc.message.ArrowRecordBatch;
import org.apache.arrow.vector.ipc.message.IpcOption;
import org.apache.arrow.vector.ipc.message.MessageSerializer;
import org.apache.arrow.vector.types.pojo.Schema;

/** Arrow's IPC file: magic, the stream, and a footer that says where the batches are. */
public final class ArrowFileOutput implements BatchWriter {
  private static final byte[] MAGIC = "ARROW1".getBytes(StandardCharsets.US_ASCII);

  private final OutputStream out;
  private final Schema schema;
  private final WriteChannel channel;
  private final List<ArrowBlock> batches = new ArrayList<>();
  private boolean closed;

  public ArrowFileOutput(OutputStream out, Schema schema) throws IOException {
    this.out = out;
    this.schema = schema;
    this.channel = new CopyingWriteChannel(out);
    channel.write(MAGIC);
    channel.align();
    MessageSerializer.serialize(channel, schema);
  }

  @Override
  public void write(VectorSchemaRoot batch) throws IOException {
    if (batch.getRowCount() == 0) {
      return;
    }
    try (ArrowRecordBatch record = new VectorUnloader(batch).getRecordBatch()) {
      batches.add(MessageSerializer.serialize(channel, record));
    }
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    ArrowStreamWriter.writeEndOfStream(channel, IpcOption.DEFAULT);
    long footerBytes = channel.write(new ArrowFooter(schema, List.of(), batches), false);
    channel.writeIntLittleEndian((int) footerBytes);
    channel.write(MAGIC);
    out.flush();
  }
}
