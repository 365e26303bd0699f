package io.coppice.rowformat.columnar;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/** The bytes of a file, which can be read at any offset. Thread-safe; its owner closes it. */
public interface ByteRanges extends Closeable {
  long sizeBytes();

  /** Reads a whole range, which lies within the file. */
  void read(long offset, byte[] to, int at, int count) throws IOException;

  /** Whether each read is a request to a server, so that a few large ones are best. */
  boolean isRemote();

  /** Opens a file of this machine. */
  static ByteRanges open(Path path) throws IOException {
    return new LocalRanges(path, () -> {});
  }

  /** Opens a file of this machine, and closes its holder after it, also after a failure. */
  static ByteRanges open(Path path, Closeable holder) throws IOException {
    try {
      return new LocalRanges(path, holder);
    } catch (IOException | RuntimeException e) {
      holder.close();
      throw e;
    }
  }

  /** These bytes, of which a range has been fetched already. Closing either closes both. */
  default ByteRanges having(long offset, byte[] fetched) {
    return new FetchedRange(this, offset, fetched);
  }
}
