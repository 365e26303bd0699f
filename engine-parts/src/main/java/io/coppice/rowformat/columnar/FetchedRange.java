package io.coppice.rowformat.columnar;

import java.io.IOException;

/** A file that answers the reads within one range from memory. Thread-safe. */
final class FetchedRange implements ByteRanges {
  private final ByteRanges file;
  private final long start;
  private final byte[] bytes;

  FetchedRange(ByteRanges file, long start, byte[] bytes) {
    this.file = file;
    this.start = start;
    this.bytes = bytes;
  }

  @Override
  public long sizeBytes() {
    return file.sizeBytes();
  }

  @Override
  public void read(long offset, byte[] to, int at, int count) throws IOException {
    if (offset >= start && offset + count <= start + bytes.length) {
      System.arraycopy(bytes, (int) (offset - start), to, at, count);
    } else {
      file.read(offset, to, at, count);
    }
  }

  @Override
  public boolean isRemote() {
    return file.isRemote();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
