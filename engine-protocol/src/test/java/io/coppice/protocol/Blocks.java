package io.coppice.protocol;

import io.coppice.parts.stream.ChannelSink;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Blocks as bytes. */
final class Blocks {
  private Blocks() {}

  static byte[] bytes(VectorSchemaRoot batch, BufferAllocator allocator) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ChannelSink sink = new ChannelSink(Channels.newChannel(bytes))) {
      BlockFormat.write(batch, sink, Revision.CURRENT, allocator);
    }
    return bytes.toByteArray();
  }
}
