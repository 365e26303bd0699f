package io.coppice.rowformat.write;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.vector.ipc.WriteChannel;

/**
 * Writes Arrow's buffers through an array. Arrow's own channel needs a JVM that opens {@code
 * java.nio}.
 */
final class CopyingWriteChannel extends WriteChannel {
  private static final int PIECE_BYTES = 1 << 16;
  private final byte[] piece = new byte[PIECE_BYTES];

  CopyingWriteChannel(OutputStream out) {
    super(Channels.newChannel(out));
  }

  @Override
  public void write(ArrowBuf buffer) throws IOException {
    for (long at = buffer.readerIndex(); at < buffer.writerIndex(); at += piece.length) {
      int count = (int) Math.min(piece.length, buffer.writerIndex() - at);
      buffer.getBytes(at, piece, 0, count);
      write(ByteBuffer.wrap(piece, 0, count));
    }
  }
}
