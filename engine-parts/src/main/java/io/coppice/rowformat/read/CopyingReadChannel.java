package io.coppice.rowformat.read;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.vector.ipc.ReadChannel;

/**
 * Fills Arrow's buffers through an array. Arrow's own channel needs a JVM that opens {@code
 * java.nio}.
 */
final class CopyingReadChannel extends ReadChannel {
  private static final int PIECE_BYTES = 1 << 16;

  CopyingReadChannel(InputStream in) {
    super(Channels.newChannel(in));
  }

  @Override
  public long readFully(ArrowBuf buffer, long length) throws IOException {
    byte[] piece = new byte[(int) Math.min(length, PIECE_BYTES)];
    long done = 0;
    while (done < length) {
      int wanted = (int) Math.min(piece.length, length - done);
      int count = readFully(ByteBuffer.wrap(piece, 0, wanted));
      buffer.writeBytes(piece, 0, count);
      done += count;
      if (count < wanted) {
        break;
      }
    }
    return done;
  }
}
