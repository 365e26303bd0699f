package io.coppice.rowformat.columnar;

import io.coppice.base.disk.UninterruptibleFile;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A file of this machine. Thread-safe. */
final class LocalRanges implements ByteRanges {
  /** The JDK keeps a direct buffer of the largest read for each thread. */
  private static final int MAX_READ_BYTES = 256 << 10;

  private final UninterruptibleFile file;
  private final Closeable holder;
  private final long sizeBytes;

  LocalRanges(Path path, Closeable holder) throws IOException {
    this.sizeBytes = Files.size(path);
    this.file = UninterruptibleFile.open(path, StandardOpenOption.READ);
    this.holder = holder;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void read(long offset, byte[] to, int at, int count) throws IOException {
    for (int done = 0; done < count; ) {
      ByteBuffer target = ByteBuffer.wrap(to, at + done, Math.min(MAX_READ_BYTES, count - done));
      int read = file.read(target, offset + done);
      if (read < 0) {
        throw new EOFException(
            "the file ends before the " + count + " bytes at offset " + offset + " could be read");
      }
      done += read;
    }
  }

  @Override
  public boolean isRemote() {
    return false;
  }

  @Override
  public void close() throws IOException {
    try (holder) {
      file.close();
    }
  }
}
