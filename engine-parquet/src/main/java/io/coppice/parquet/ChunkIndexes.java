package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.parquet.column.statistics.Statistics;
import org.apache.parquet.column.values.bloomfilter.BloomFilter;
import org.apache.parquet.column.values.bloomfilter.BloomFilterWriter;
import org.apache.parquet.format.BloomFilterAlgorithm;
import org.apache.parquet.format.BloomFilterCompression;
import org.apache.parquet.format.BloomFilterHash;
import org.apache.parquet.format.BloomFilterHeader;
import org.apache.parquet.format.BoundaryOrder;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnIndex;
import org.apache.parquet.format.OffsetIndex;
import org.apache.parquet.format.PageLocation;
import org.apache.parquet.format.SplitBlockAlgorithm;
import org.apache.parquet.format.Uncompressed;
import org.apache.parquet.format.Util;
import org.apache.parquet.format.XxHash;
import org.apache.parquet.internal.column.columnindex.ColumnIndexBuilder;
import org.apache.parquet.schema.PrimitiveType;

/** The page index and the Bloom filter of a chunk that is being written. Confined to one thread. */
final class ChunkIndexes implements BloomFilterWriter {
  private static final int MAX_BOUND_BYTES = 64;

  private final List<PageLocation> pages = new ArrayList<>();
  private long sizeBytes;
  private long rowCount;

  /** Null once the chunk has ended, since it holds bounds of any length. */
  private ColumnIndexBuilder bounds;

  private byte[] columnIndex = {};

  /** Null if there is none, or it has been written. */
  private BloomFilter filter;

  ChunkIndexes(PrimitiveType type) {
    this.bounds = ColumnIndexBuilder.getBuilder(type, MAX_BOUND_BYTES);
  }

  void addPage(int pageBytes, int rows, Statistics<?> statistics) {
    Heap.taking(4 * MAX_BOUND_BYTES);
    pages.add(new PageLocation(sizeBytes, pageBytes, rowCount));
    bounds.add(statistics);
    sizeBytes += pageBytes;
    rowCount += rows;
  }

  @Override
  public void writeBloomFilter(BloomFilter given) {
    filter = given;
  }

  /** The bytes of the Bloom filter. It notes in the chunk that they lie at an offset. */
  byte[] bloomFilter(ColumnChunk chunk, long at) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    if (filter != null) {
      Heap.taking(2L * filter.getBitsetSize());
      Util.writeBloomFilterHeader(
          new BloomFilterHeader(
              filter.getBitsetSize(),
              BloomFilterAlgorithm.BLOCK(new SplitBlockAlgorithm()),
              BloomFilterHash.XXHASH(new XxHash()),
              BloomFilterCompression.UNCOMPRESSED(new Uncompressed())),
          out);
      filter.writeTo(out);
      chunk.getMeta_data().setBloom_filter_offset(at).setBloom_filter_length(out.size());
      filter = null;
    }
    return out.toByteArray();
  }

  /** Ends the bounds of the pages. A chunk with NaN has none. */
  void end() throws IOException {
    var built = bounds.build();
    bounds = null;
    if (built != null) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      Util.writeColumnIndex(
          new ColumnIndex(
                  built.getNullPages(),
                  built.getMinValues(),
                  built.getMaxValues(),
                  BoundaryOrder.valueOf(built.getBoundaryOrder().name()))
              .setNull_counts(built.getNullCounts()),
          out);
      columnIndex = out.toByteArray();
    }
  }

  /** As {@link #bloomFilter}, for those bounds. */
  byte[] columnIndex(ColumnChunk chunk, long at) {
    if (columnIndex.length > 0) {
      chunk.setColumn_index_offset(at).setColumn_index_length(columnIndex.length);
    }
    return columnIndex;
  }

  /** The same for the places of the pages. It is called once. */
  byte[] offsetIndex(ColumnChunk chunk, long at) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    pages.forEach(
        page -> page.setOffset(page.getOffset() + chunk.getMeta_data().getData_page_offset()));
    Util.writeOffsetIndex(new OffsetIndex(pages), out);
    chunk.setOffset_index_offset(at).setOffset_index_length(out.size());
    return out.toByteArray();
  }
}
