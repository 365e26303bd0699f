package io.coppice.parquet;

import io.coppice.parts.compress.PageCompression;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import java.util.function.IntFunction;
import java.util.zip.CRC32;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.DataPageHeaderV2;
import org.apache.parquet.format.PageHeader;
import org.apache.parquet.format.PageType;
import org.apache.parquet.format.Util;

/** The pages of a column in a row group, checked and decompressed. Confined to one thread. */
final class PageStream {
  private static final int MAX_PAGE_BYTES = 512 << 20;

  private final ParquetFile file;
  private final Iterator<PageIndex.Span> spans;
  private final PageCompression compression;
  private final String column;
  private final long values;
  private final ReservedPages reserved;
  private InputStream in;

  /** What is reserved for a page of values, of which one is held at a time. */
  private long largestBytes;

  /** How many values have been read at the end of the present span. */
  private long spanEnd;

  private long read;
  private PageHeader ahead;

  /**
   * A page. Both arrays have eight bytes of room after their contents.
   *
   * @param count of its values, NULLs among them
   * @param stored the bytes of the file, which begin with the levels in a page of version 2
   * @param bytes holds the rest from {@code from} up to {@code to}
   */
  @SuppressWarnings("ArrayRecordComponent") // pages are not compared
  record Page(PageHeader header, int count, byte[] stored, byte[] bytes, int from, int to) {
    boolean isOfVersion2() {
      return header.getType() == PageType.DATA_PAGE_V2;
    }
  }

  /**
   * @param spans the pages to read; none stands for all
   */
  PageStream(
      ParquetFile file,
      ColumnMetaData chunk,
      String column,
      List<PageIndex.Span> spans,
      ReservedPages reserved)
      throws IOException {
    this.file = file;
    this.spans = spans.iterator();
    this.reserved = reserved;
    reserved.add(file.bufferBytes(chunk));
    this.in = spans.isEmpty() ? file.open(chunk) : InputStream.nullInputStream();
    this.compression =
        switch (chunk.getCodec()) {
          case UNCOMPRESSED -> PageCompression.NONE;
          case SNAPPY -> PageCompression.SNAPPY;
          case GZIP -> PageCompression.GZIP;
          case ZSTD -> PageCompression.ZSTD;
          case LZ4_RAW -> PageCompression.LZ4_RAW;
          case LZ4 -> PageCompression.LZ4_HADOOP;
          case BROTLI -> PageCompression.BROTLI;
          default ->
              throw Damage.unsupported(
                  "the compression %s of column %s",
                  chunk.getCodec(), String.join(".", chunk.getPath_in_schema()));
        };
    this.column = column;
    this.values =
        spans.isEmpty() ? chunk.getNum_values() : PageIndex.rowCount(spans, 0, Long.MAX_VALUE);
    if (values < 0) {
      throw Damage.broken("a column chunk claims %s values", values);
    }
  }

  long valueCount() {
    return values;
  }

  private PageHeader peek() throws IOException {
    if (ahead == null) {
      while (spans.hasNext() && in.available() == 0) {
        if (read != spanEnd) {
          throw Damage.broken("the pages of column %s have other rows than their index", column);
        }
        PageIndex.Span span = spans.next();
        in = file.open(span.from(), span.to());
        spanEnd += span.rows().to() - span.rows().from();
      }
      ahead = Util.readPageHeader(in);
      int size = ahead.getCompressed_page_size();
      if (size < 0 || size > in.available()) {
        throw Damage.broken(
            "a page claims %s bytes, but its column chunk has only %s left", size, in.available());
      }
    }
    return ahead;
  }

  /** The dictionary, or null if there is none. It is asked for first. */
  Page dictionary(IntFunction<byte[]> arrays) throws IOException {
    if (values == 0 || peek().getType() != PageType.DICTIONARY_PAGE) {
      return null;
    }
    Page page = page(ahead.getDictionary_page_header().getNum_values(), 0, true, arrays);
    int size = page.to() - page.from();
    if (page.count() < 0 || page.count() > size * 8L + 1) {
      throw Damage.broken("a dictionary claims %s values in %s bytes", page.count(), size);
    }
    return page;
  }

  /** Moves to the next page that has values, and returns their number; 0 at the end. */
  int nextCount() throws IOException {
    while (read < values) {
      PageType type = peek().getType();
      int count =
          type == PageType.DATA_PAGE
              ? ahead.getData_page_header().getNum_values()
              : type == PageType.DATA_PAGE_V2 ? ahead.getData_page_header_v2().getNum_values() : 0;
      if (count < 0 || count > values - read) {
        throw Damage.broken(
            "a page claims %s values, but only %s of the column chunk's %s are left",
            count, values - read, values);
      }
      if (count > 0) {
        return count;
      }
      pass();
    }
    return 0;
  }

  /** The decompressed size of the next page that has values; 0 at the end. */
  int nextSizeBytes() throws IOException {
    return nextCount() == 0 ? 0 : ahead.getUncompressed_page_size();
  }

  /** Passes over the next page that has values, without reading it. */
  void skip() throws IOException {
    read += nextCount();
    pass();
  }

  private void pass() throws IOException {
    in.skipNBytes(ahead.getCompressed_page_size());
    ahead = null;
  }

  /** The next page that has values; null at the end. */
  Page next(IntFunction<byte[]> arrays) throws IOException {
    int count = nextCount();
    if (count == 0) {
      return null;
    }
    read += count;
    if (ahead.getType() == PageType.DATA_PAGE) {
      return page(count, 0, true, arrays);
    }
    DataPageHeaderV2 own = ahead.getData_page_header_v2();
    int repetition = own.getRepetition_levels_byte_length();
    int definition = own.getDefinition_levels_byte_length();
    if (repetition < 0
        || definition < 0
        || (long) repetition + definition > ahead.getCompressed_page_size()) {
      throw Damage.broken(
          "a page has repetition and definition levels of the invalid sizes %s and %s",
          repetition, definition);
    }
    boolean compressed = !own.isSetIs_compressed() || own.isIs_compressed();
    return page(count, repetition + definition, compressed, arrays);
  }

  private Page page(int count, int levelBytes, boolean compressed, IntFunction<byte[]> arrays)
      throws IOException {
    PageHeader header = ahead;
    ahead = null;
    int end = header.getCompressed_page_size();
    int size = header.getUncompressed_page_size() - levelBytes;
    if (!compressed || (compression == PageCompression.NONE && size == end - levelBytes)) {
      byte[] stored = stored(header, 0, arrays);
      return new Page(header, count, stored, stored, levelBytes, end);
    }
    if (size < 0) {
      throw Damage.broken("a page claims an uncompressed size of %s bytes", size);
    }
    if (size > MAX_PAGE_BYTES) {
      throw Damage.unsupported("a page of %d bytes, more than %d,", size, MAX_PAGE_BYTES);
    }
    compression.requireRoom(end - levelBytes, size);
    byte[] stored = stored(header, size, arrays);
    byte[] plain = arrays.apply(size + Long.BYTES);
    if (size > 0) {
      compression.decompress(stored, levelBytes, end - levelBytes, plain, size);
    }
    return new Page(header, count, stored, plain, 0, size);
  }

  /** Reserves a page with so many bytes for its decompressed form, and reads it. */
  private byte[] stored(PageHeader header, int plainBytes, IntFunction<byte[]> arrays)
      throws IOException {
    int size = header.getCompressed_page_size();
    if (size > 2 * MAX_PAGE_BYTES) {
      throw Damage.unsupported("a page of %d bytes, more than %d,", size, 2 * MAX_PAGE_BYTES);
    }
    long both = (long) size + plainBytes;
    if (header.getType() == PageType.DICTIONARY_PAGE) {
      reserved.add(both + (plainBytes > 0 ? plainBytes : size)); // its values are decoded too
    } else if (both > largestBytes) {
      reserved.add(both - largestBytes);
      largestBytes = both;
    }
    byte[] bytes = arrays.apply(size + Long.BYTES);
    int found = in.readNBytes(bytes, 0, size);
    if (found != size) {
      throw Damage.broken("a page of %d bytes is truncated after %d", size, found);
    }
    if (header.isSetCrc()) {
      CRC32 crc = new CRC32();
      crc.update(bytes, 0, size);
      if ((int) crc.getValue() != header.getCrc()) {
        throw Damage.broken("a page of column %s has a wrong checksum", column);
      }
    }
    return bytes;
  }
}
