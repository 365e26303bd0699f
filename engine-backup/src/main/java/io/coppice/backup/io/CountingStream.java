package io.coppice.backup.io;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** A stream into a sink. Closing it does nothing. Confined to one thread. */
public final class CountingStream extends OutputStream {
  private final ByteSink sink;
  private long count;

  public CountingStream(ByteSink sink) {
    this.sink = sink;
  }

  /** The bytes so far. */
  public long count() {
    return count;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    sink.take(ByteBuffer.wrap(bytes, offset, length));
    count += length;
  }
}
