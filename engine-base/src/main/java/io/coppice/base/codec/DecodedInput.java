package io.coppice.base.codec;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Reads frame after frame through a native decoder, which works on {@link DirectCopies}. Closing
 * closes the stream below. Thread-safe, so that no thread frees the codec while another uses it.
 */
public final class DecodedInput extends InputStream {
  /** Takes some bytes of a direct buffer, and writes some to another. */
  @FunctionalInterface
  public interface Decoder {
    /** Returns whether a frame has ended, and all of it has been written. */
    boolean decode(ByteBuffer source, ByteBuffer target) throws IOException;
  }

  private final InputStream in;
  private final Decoder decoder;
  private final Runnable freeing;
  private final ByteBuffer encoded = ByteBuffer.allocate(DirectCopies.PIECE_BYTES).limit(0);
  private boolean betweenFrames = true;
  private boolean closed;

  /**
   * @param freeing frees the decoder
   */
  public DecodedInput(InputStream in, Decoder decoder, Runnable freeing) {
    this.in = in;
    this.decoder = decoder;
    this.freeing = freeing;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
  }

  @Override
  public synchronized int read(byte[] into, int from, int count) throws IOException {
    if (closed) {
      throw new IOException("the stream is closed");
    }
    ByteBuffer plain = ByteBuffer.wrap(into, from, count);
    // Within a frame the decoder may have bytes left, for which no input has to be awaited.
    while (count > 0 && ((betweenFrames && !encoded.hasRemaining()) || decode(plain) == 0)) {
      if (!encoded.hasRemaining() && !fill()) {
        if (betweenFrames) {
          return -1;
        }
        throw new EOFException("the input ends within a frame");
      }
    }
    return plain.position() - from;
  }

  private int decode(ByteBuffer plain) throws IOException {
    return DirectCopies.run(
        encoded,
        DirectCopies.inputFor(plain),
        plain,
        DirectCopies.PIECE_BYTES,
        (source, target) -> betweenFrames = decoder.decode(source, target));
  }

  private boolean fill() throws IOException {
    int count = in.read(encoded.array(), 0, encoded.capacity());
    encoded.clear().limit(Math.max(0, count));
    return count >= 0;
  }

  @Override
  public synchronized void close() throws IOException {
    if (!closed) {
      closed = true;
      freeing.run();
      in.close();
    }
  }
}
