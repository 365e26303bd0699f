package io.coppice.base.codec;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * Writes through a native encoder, which works on {@link DirectCopies}. Closing closes the stream
 * below. Thread-safe, so that no thread frees the codec while another uses it.
 */
public final class EncodedOutput extends OutputStream {
  /** What is to follow the bytes that an encoder gets. */
  public enum Next {
    MORE,
    FLUSH,
    END
  }

  /** Takes some bytes of a direct buffer, and writes some to another. */
  @FunctionalInterface
  public interface Encoder {
    /** Returns whether it has written all that a flush or the end asks for. */
    boolean encode(ByteBuffer source, ByteBuffer target, Next next);
  }

  private final OutputStream out;
  private final Encoder encoder;
  private final Runnable freeing;
  private final ByteBuffer encoded = ByteBuffer.allocate(DirectCopies.PIECE_BYTES);
  private boolean written;
  private boolean complete;
  private boolean closed;

  /**
   * @param freeing frees the encoder
   */
  public EncodedOutput(OutputStream out, Encoder encoder, Runnable freeing) {
    this.out = out;
    this.encoder = encoder;
    this.freeing = freeing;
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one}, 0, 1);
  }

  @Override
  public synchronized void write(byte[] bytes, int from, int count) throws IOException {
    requireOpen();
    for (ByteBuffer plain = ByteBuffer.wrap(bytes, from, count); plain.hasRemaining(); ) {
      written = true;
      encode(plain, Next.MORE);
    }
  }

  @Override
  public synchronized void flush() throws IOException {
    requireOpen();
    if (written) {
      drain(Next.FLUSH);
      out.flush();
    }
  }

  private void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("the stream is closed");
    }
  }

  private void drain(Next next) throws IOException {
    do {
      encode(ByteBuffer.allocate(0), next);
    } while (!complete);
  }

  private void encode(ByteBuffer plain, Next next) throws IOException {
    int count =
        DirectCopies.run(
            plain,
            DirectCopies.PIECE_BYTES,
            encoded.clear(),
            encoded.capacity(),
            (source, target) -> complete = encoder.encode(source, target, next));
    if (count > 0) {
      out.write(encoded.array(), 0, count);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    try (out) {
      drain(Next.END);
    } finally {
      freeing.run();
    }
  }
}
