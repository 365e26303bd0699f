package io.coppice.base.object;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A range of an object, as a file of a {@link CachedStore}.
 *
 * <p>Its path is {@code <2 hex>/<32 hex>_<offset>_<size>}, from the hash of the object's address.
 * The bytes of the range are followed by a big-endian number for each page of 8 KiB: the page's
 * CRC-32C, plus its index, plus the CRC-32C of the path. They, or the checksums of the reader, show
 * any damage, so the file needs no sync.
 */
record Extent(String object, long offset, int sizeBytes) {
  static final int MAX_BYTES = 8 << 20;

  private static final int PAGE_BYTES = 8 << 10;
  private static final int BLOCK_BYTES = 4 << 10;
  private static final Pattern NAME = Pattern.compile("([0-9a-f]{32})_(\\d{1,18})_([1-9]\\d{0,6})");

  /** Empty for a name that is no extent's. */
  static Optional<Extent> named(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches()
        ? Optional.of(
            new Extent(
                parts.group(1), Long.parseLong(parts.group(2)), Integer.parseInt(parts.group(3))))
        : Optional.empty();
  }

  String path() {
    return object.substring(0, 2) + "/" + object + "_" + offset + "_" + sizeBytes;
  }

  long endOffset() {
    return offset + sizeBytes;
  }

  private int pageCount() {
    return (sizeBytes + PAGE_BYTES - 1) / PAGE_BYTES;
  }

  long fileBytes() {
    return sizeBytes + (long) Integer.BYTES * pageCount();
  }

  /** What its file takes of a disk. */
  long weightBytes() {
    return (fileBytes() + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
  }

  private int salt() {
    CRC32C crc = new CRC32C();
    crc.update(path().getBytes(StandardCharsets.US_ASCII));
    return (int) crc.getValue();
  }

  /** Writes the file from a buffer that has exactly its bytes. */
  void write(Disk disk, ByteBuffer bytes) throws IOException {
    ByteBuffer sums = ByteBuffer.allocate(Integer.BYTES * pageCount());
    int salt = salt();
    for (int page = 0, at = 0; at < sizeBytes; page++, at += PAGE_BYTES) {
      CRC32C crc = new CRC32C();
      crc.update(bytes.slice(at, Math.min(PAGE_BYTES, sizeBytes - at)));
      sums.putInt((int) crc.getValue() + page + salt);
    }
    disk.createDirectories(DiskPath.parent(path()));
    try (WritableFile file = disk.create(path())) {
      int step = 16 * PAGE_BYTES; // the JDK keeps a native buffer of this size for each thread
      for (int at = 0; at < sizeBytes; at += step) {
        file.write(bytes.slice(at, Math.min(step, sizeBytes - at)));
      }
      file.write(sums.flip());
    }
  }

  /** The caller closes the result. */
  Opened open(Disk disk) throws IOException {
    ReadableFile file = disk.open(path());
    try {
      ByteBuffer sums = ByteBuffer.allocate(Integer.BYTES * pageCount());
      fill(file, sizeBytes, sums);
      Opened opened = new Opened(this, file, sums, salt());
      opened.read(offset, ByteBuffer.allocate(1)); // shows that it is this extent's file
      return opened;
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  private void fill(ReadableFile file, int at, ByteBuffer target) throws IOException {
    file.read(at, target);
    if (target.hasRemaining()) {
      throw new IOException("the object " + path() + " is shorter than expected");
    }
  }

  /** An extent's open file. Thread-safe. */
  record Opened(Extent extent, ReadableFile file, ByteBuffer sums, int salt) {
    void readUnchecked(long offset, ByteBuffer target) throws IOException {
      extent.fill(file, (int) (offset - extent.offset), target);
    }

    /** Fills a buffer from an offset of the object; an IOException if the file is damaged. */
    void read(long offset, ByteBuffer target) throws IOException {
      int from = (int) (offset - extent.offset);
      int to = from + target.remaining();
      ByteBuffer bytes = target.slice();
      extent.fill(file, from, target);
      CRC32C crc = new CRC32C();
      for (int page = from / PAGE_BYTES; page * PAGE_BYTES < to; page++) {
        int begins = page * PAGE_BYTES;
        int ends = Math.min(extent.sizeBytes, begins + PAGE_BYTES);
        crc.reset();
        addUnread(crc, begins, from);
        crc.update(bytes.limit(Math.min(ends, to) - from));
        addUnread(crc, to, ends);
        if (sums.getInt(Integer.BYTES * page) != (int) crc.getValue() + page + salt) {
          throw new IOException(extent.path() + " has a wrong checksum at offset " + begins);
        }
      }
    }

    private void addUnread(CRC32C crc, int from, int to) throws IOException {
      if (from < to) {
        ByteBuffer edge = ByteBuffer.allocate(to - from);
        extent.fill(file, from, edge);
        crc.update(edge.flip());
      }
    }
  }
}
