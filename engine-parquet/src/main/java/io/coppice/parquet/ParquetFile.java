package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import io.coppice.rowformat.columnar.ByteRanges;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.Util;

/**
 * The bytes of a Parquet file: {@code PAR1}, chunks of columns, the footer in Thrift's compact
 * protocol, its length as 4 bytes little-endian, {@code PAR1}. Thread-safe.
 */
final class ParquetFile implements AutoCloseable {
  static final byte[] MAGIC = "PAR1".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ENCRYPTED_MAGIC = "PARE".getBytes(StandardCharsets.US_ASCII);
  private static final int TAIL_BYTES = 8;
  private static final int MAX_FOOTER_BYTES = 256 << 20;

  /** Early writers left the header of the dictionary page out of the size of a chunk. */
  private static final int DICTIONARY_HEADER_BYTES = 100;

  private static final int LOCAL_BUFFER_BYTES = 4 << 10;
  private static final int MAX_REQUEST_BYTES = 8 << 20;

  /** So many bytes between two chunks cost less than another request. */
  static final int MAX_GAP_BYTES = 64 << 10;

  private final ByteRanges bytes;
  private final long size;

  ParquetFile(ByteRanges bytes) {
    this.bytes = bytes;
    this.size = bytes.sizeBytes();
  }

  boolean isRemote() {
    return bytes.isRemote();
  }

  ByteBuffer bytes(long at, int count) throws IOException {
    byte[] read = Heap.bytes(count);
    bytes.read(at, read, 0, count);
    return ByteBuffer.wrap(read).order(ByteOrder.LITTLE_ENDIAN);
  }

  int footerBytes() throws IOException {
    return bytes(size - TAIL_BYTES, TAIL_BYTES).getInt();
  }

  FileMetaData footer() throws IOException {
    if (size < MAGIC.length + TAIL_BYTES) {
      throw Damage.broken("it has only %s bytes", size);
    }
    ByteBuffer tail = bytes(size - TAIL_BYTES, TAIL_BYTES);
    int length = tail.getInt();
    byte[] magic = new byte[MAGIC.length];
    tail.get(magic);
    if (Arrays.equals(magic, ENCRYPTED_MAGIC)) {
      throw Damage.unsupported("an encrypted Parquet file");
    }
    if (!Arrays.equals(magic, MAGIC)) {
      throw Damage.broken("it does not end with PAR1");
    }
    if (length <= 0 || length > size - TAIL_BYTES - MAGIC.length) {
      throw Damage.broken("its footer claims %s bytes, but the file has %s", length, size);
    }
    if (length > MAX_FOOTER_BYTES) {
      throw Damage.unsupported("a footer of %d bytes, more than %d,", length, MAX_FOOTER_BYTES);
    }
    return Util.readFileMetaData(new Range(size - TAIL_BYTES - length, size - TAIL_BYTES, length));
  }

  static long start(ColumnMetaData chunk) {
    boolean dictionary =
        chunk.isSetDictionary_page_offset() && chunk.getDictionary_page_offset() > 0;
    long first = chunk.getData_page_offset();
    return dictionary && (first <= 0 || chunk.getDictionary_page_offset() < first)
        ? chunk.getDictionary_page_offset()
        : first;
  }

  long end(ColumnMetaData chunk) throws IOException {
    long from = start(chunk);
    long count = chunk.getTotal_compressed_size();
    if (from < MAGIC.length || count < 0 || count > size - TAIL_BYTES - from) {
      throw Damage.broken(
          "a column chunk claims %s bytes at offset %s, but the file has %s", count, from, size);
    }
    return Math.min(from + count + DICTIONARY_HEADER_BYTES, size - TAIL_BYTES);
  }

  /** This file with neighbouring chunks fetched by one request. The result is not closed. */
  ParquetFile fetching(List<ColumnMetaData> chunks, ReservedPages reserved) throws IOException {
    if (!isRemote()) {
      return this;
    }
    List<ColumnMetaData> sorted =
        chunks.stream().sorted(Comparator.comparingLong(ParquetFile::start)).toList();
    ByteRanges fetched = bytes;
    for (int first = 0, next; first < sorted.size(); first = next) {
      long from = start(sorted.get(first));
      long to = end(sorted.get(first));
      for (next = first + 1;
          next < sorted.size()
              && start(sorted.get(next)) - to <= MAX_GAP_BYTES
              && Math.max(to, end(sorted.get(next))) - from <= MAX_REQUEST_BYTES;
          next++) {
        to = Math.max(to, end(sorted.get(next)));
      }
      if (next > first + 1) {
        reserved.add(to - from);
        fetched = fetched.having(from, bytes(from, (int) (to - from)).array());
      }
    }
    return new ParquetFile(fetched);
  }

  /** The pages of a chunk, and a few bytes more. */
  InputStream open(ColumnMetaData chunk) throws IOException {
    return open(start(chunk), end(chunk));
  }

  InputStream open(long from, long to) {
    return new Range(from, to, maxBufferBytes());
  }

  private int maxBufferBytes() {
    return isRemote() ? MAX_REQUEST_BYTES : LOCAL_BUFFER_BYTES;
  }

  /** The most that a stream of a chunk's pages buffers. */
  long bufferBytes(ColumnMetaData chunk) {
    return Math.max(0, Math.min(chunk.getTotal_compressed_size(), maxBufferBytes()));
  }

  /** Whether so many bytes at an offset lie within the file. */
  boolean has(long at, long count) {
    return at >= MAGIC.length && count > 0 && count <= size - at;
  }

  /** Reads a range through a buffer. Larger reads pass it by. */
  private final class Range extends InputStream {
    private final byte[] buffer;
    private final long end;
    private int position;
    private int limit;

    /** The offset of the first byte after the buffer. */
    private long next;

    Range(long from, long end, int bufferBytes) {
      this.next = from;
      this.end = end;
      this.buffer = Heap.bytes((int) Math.min(end - from, bufferBytes));
    }

    private boolean fill() throws IOException {
      if (position == limit && next < end) {
        int count = (int) Math.min(buffer.length, end - next);
        bytes.read(next, buffer, 0, count);
        position = 0;
        limit = count;
        next += count;
      }
      return position < limit;
    }

    @Override
    public int read() throws IOException {
      return fill() ? buffer[position++] & 0xFF : -1;
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (position == limit && length > buffer.length && length <= end - next) {
        bytes.read(next, to, offset, length);
        next += length;
        return length;
      }
      if (!fill()) {
        return -1;
      }
      int count = Math.min(length, limit - position);
      System.arraycopy(buffer, position, to, offset, count);
      position += count;
      return count;
    }

    @Override
    public long skip(long count) {
      int buffered = (int) Math.min(count, limit - position);
      long unread = Math.min(count - buffered, end - next);
      position += buffered;
      next += unread;
      return buffered + unread;
    }

    @Override
    public int available() {
      return (int) Math.min(Integer.MAX_VALUE, end - next + limit - position);
    }
  }

  @Override
  public void close() throws IOException {
    bytes.close();
  }
}
