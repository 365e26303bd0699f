package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import io.coppice.rowformat.columnar.ColumnarFile;
import io.coppice.rowformat.columnar.ColumnarFile.RowRange;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnIndex;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.PageLocation;
import org.apache.parquet.format.Util;

/**
 * Where the pages of a column outside of lists lie in a row group. An index that does not fit its
 * chunk is not used. Immutable.
 */
final class PageIndex {
  private static final int MAX_INDEX_BYTES = 16 << 20;

  /** About how much heap a byte of an index takes once it is parsed. */
  private static final int EXPANSION = 16;

  private final ParquetFile file;
  private final ColumnChunk chunk;
  private final List<PageLocation> pages;
  private final long rowCount;

  /** Neighbouring pages: their rows, and their bytes from one offset up to another. */
  record Span(RowRange rows, long from, long to) {}

  private PageIndex(ParquetFile file, ColumnChunk chunk, List<PageLocation> pages, long rowCount) {
    this.file = file;
    this.chunk = chunk;
    this.pages = pages;
    this.rowCount = rowCount;
  }

  /** The index of a chunk that has several pages. */
  static Optional<PageIndex> read(ParquetFile file, ColumnChunk chunk, long rowCount)
      throws IOException {
    long end = file.end(chunk.getMeta_data());
    return parsed(
            file,
            chunk.getOffset_index_offset(),
            chunk.getOffset_index_length(),
            Util::readOffsetIndex)
        .map(index -> new PageIndex(file, chunk, index.getPage_locations(), rowCount))
        .filter(index -> index.pages.size() > 1 && index.fitsBefore(end));
  }

  private interface Parsing<T> {
    T from(InputStream in) throws IOException;
  }

  private static <T> Optional<T> parsed(ParquetFile file, long at, int count, Parsing<T> parsing)
      throws IOException {
    if (!file.has(at, count) || count > MAX_INDEX_BYTES) {
      return Optional.empty();
    }
    InputStream in = new ByteArrayInputStream(file.bytes(at, count).array());
    Heap.taking((long) EXPANSION * count);
    try {
      return Optional.of(parsing.from(in));
    } catch (IOException e) {
      return Optional.empty(); // the pages can be read without it
    }
  }

  private boolean fitsBefore(long end) {
    long at = Math.max(ParquetFile.start(chunk.getMeta_data()), pages.get(0).getOffset());
    for (int i = 0; i < pages.size(); i++) {
      Span page = span(i);
      if (page.from() != at || page.to() <= at || page.rows().to() <= page.rows().from()) {
        return false;
      }
      at = page.to();
    }
    return at <= end && pages.get(0).getFirst_row_index() == 0;
  }

  private Span span(int page) {
    PageLocation own = pages.get(page);
    long next = page + 1 < pages.size() ? pages.get(page + 1).getFirst_row_index() : rowCount;
    return new Span(
        new RowRange(own.getFirst_row_index(), next),
        own.getOffset(),
        own.getOffset() + own.getCompressed_page_size());
  }

  /** As {@link ColumnarFile#pageStatistics}. */
  NavigableMap<Long, Optional<ColumnarFile.Statistics>> statistics(FileMetaData footer, Node node)
      throws IOException {
    Optional<ColumnIndex> index =
        parsed(
                file,
                chunk.getColumn_index_offset(),
                chunk.getColumn_index_length(),
                Util::readColumnIndex)
            .filter(
                one ->
                    Stream.<List<?>>of(
                            one.getNull_pages(),
                            one.getMin_values(),
                            one.getMax_values(),
                            one.getNull_counts())
                        .allMatch(list -> list == null || list.size() == pages.size()));
    NavigableMap<Long, Optional<ColumnarFile.Statistics>> all = new TreeMap<>();
    for (int i = 0; index.isPresent() && i < pages.size(); i++) {
      RowRange rows = span(i).rows();
      all.put(
          rows.from(), ChunkStatistics.read(footer, node, index.get(), i, rows.to() - rows.from()));
    }
    return all;
  }

  /** The dictionary, and the pages that have some ascending ranges of rows. */
  List<Span> spans(List<RowRange> ranges) {
    List<Span> spans = new ArrayList<>();
    Span last =
        new Span(new RowRange(0, 0), ParquetFile.start(chunk.getMeta_data()), span(0).from());
    for (int i = 0, range = 0; i < pages.size(); i++) {
      Span page = span(i);
      while (range < ranges.size() && ranges.get(range).to() <= page.rows().from()) {
        range++;
      }
      if (range == ranges.size() || ranges.get(range).from() >= page.rows().to()) {
        continue;
      }
      if (page.from() - last.to() <= (file.isRemote() ? ParquetFile.MAX_GAP_BYTES : 0)) {
        last = new Span(new RowRange(last.rows().from(), page.rows().to()), last.from(), page.to());
      } else {
        spans.add(last);
        last = page;
      }
    }
    spans.add(last);
    return spans;
  }

  /** How many of the rows from one up to another some spans have. */
  static long rowCount(List<Span> spans, long from, long to) {
    return spans.stream()
        .map(Span::rows)
        .mapToLong(rows -> Math.max(0, Math.min(to, rows.to()) - Math.max(from, rows.from())))
        .sum();
  }
}
