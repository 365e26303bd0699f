package io.coppice.query.file;

import java.io.InputStream;
import java.nio.ByteBuffer;

/** A stream whose bytes come in parts. Confined to one thread at a time. */
abstract class BufferedParts extends InputStream {
  /** Null at the end. */
  private ByteBuffer part = ByteBuffer.allocate(0);

  /** The next part, which may be empty; null at the end. */
  abstract ByteBuffer nextPart();

  private boolean hasBytes() {
    while (part != null && !part.hasRemaining()) {
      part = nextPart();
    }
    return part != null;
  }

  @Override
  public final int read() {
    return hasBytes() ? part.get() & 0xFF : -1;
  }

  @Override
  public final int read(byte[] to, int offset, int length) {
    if (length == 0) {
      return 0;
    }
    if (!hasBytes()) {
      return -1;
    }
    int count = Math.min(length, part.remaining());
    part.get(to, offset, count);
    return count;
  }
}
