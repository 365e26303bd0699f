package io.coppice.parquet;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.Optional;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.FloatingPointVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.parquet.column.values.bloomfilter.BlockSplitBloomFilter;
import org.apache.parquet.column.values.bloomfilter.XxHash;
import org.apache.parquet.format.BloomFilterHeader;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.Type;
import org.apache.parquet.format.Util;

/**
 * Asks the Bloom filter of a column chunk, of which it reads only the blocks it needs. Stateless.
 */
final class BloomFilters {
  private static final int BLOCK_BYTES = 32;
  private static final int MAX_HEADER_BYTES = 64;
  private static final int MAX_READ_BYTES = 16 << 20;

  private BloomFilters() {}

  /** False if the chunk has none of some values, which are not NULL. */
  static boolean mayContain(ParquetFile file, Node node, ColumnMetaData chunk, FieldVector values)
      throws IOException {
    long at = chunk.getBloom_filter_offset();
    if (!file.has(at, MAX_HEADER_BYTES)) {
      return true;
    }
    long[] hashes = Heap.longs(values.getValueCount());
    for (int i = 0; i < hashes.length; i++) {
      Optional<byte[]> plain =
          plain(node.leaf().orElseThrow().element(), node.type().bare(), values, i);
      if (plain.isEmpty()) {
        return true;
      }
      hashes[i] = new XxHash().hashBytes(plain.get());
    }
    InputStream head = new ByteArrayInputStream(file.bytes(at, MAX_HEADER_BYTES).array());
    int size = sizeBytes(head);
    long start = at + MAX_HEADER_BYTES - head.available();
    if (size % BLOCK_BYTES != 0
        || !file.has(start, size)
        || (chunk.isSetBloom_filter_length()
            && chunk.getBloom_filter_length() != start - at + size)) {
      return true;
    }
    IntSummaryStatistics offsets =
        Arrays.stream(hashes).mapToInt(hash -> offset(hash, size)).summaryStatistics();
    int count = offsets.getMax() - offsets.getMin() + BLOCK_BYTES;
    if (count > MAX_READ_BYTES) {
      return true;
    }
    ByteBuffer blocks = file.bytes(start + offsets.getMin(), count);
    byte[] block = new byte[BLOCK_BYTES];
    for (long hash : hashes) {
      blocks.get(offset(hash, size) - offsets.getMin(), block);
      if (new BlockSplitBloomFilter(block).findHash(hash)) {
        return true;
      }
    }
    return false;
  }

  /** The size of the bits after a header; 0 for a filter of an unknown kind. */
  private static int sizeBytes(InputStream head) {
    try {
      BloomFilterHeader header = Util.readBloomFilterHeader(head);
      return header.getAlgorithm().isSetBLOCK()
              && header.getHash().isSetXXHASH()
              && header.getCompression().isSetUNCOMPRESSED()
          ? header.getNumBytes()
          : 0;
    } catch (IOException e) {
      return 0; // the pages can be read without it
    }
  }

  private static int offset(long hash, int sizeBytes) {
    return (int) (((hash >>> 32) * (sizeBytes / BLOCK_BYTES)) >>> 32) * BLOCK_BYTES;
  }

  /**
   * The bytes of a value in a page; empty if an equal value may have others. That holds for the
   * zero of floats, decimals of any length, and small integers, whose sign writers extend
   * differently.
   */
  private static Optional<byte[]> plain(
      SchemaElement element, DataType type, FieldVector values, int row) {
    if (values instanceof VarCharVector strings) {
      return Optional.of(strings.get(row));
    }
    int width =
        switch (element.getType()) {
          case INT32, FLOAT -> Integer.BYTES;
          case INT64, DOUBLE -> Long.BYTES;
          case FIXED_LEN_BYTE_ARRAY -> element.getType_length();
          case BOOLEAN, INT96, BYTE_ARRAY -> 0;
        };
    if (width == 0
        || LocalTimes.shifts(type)
        || !(values instanceof BaseFixedWidthVector fixed)
        || (type.isDecimal() ? width > fixed.getTypeWidth() : width != fixed.getTypeWidth())
        || (values instanceof FloatingPointVector floats && floats.getValueAsDouble(row) == 0)) {
      return Optional.empty();
    }
    boolean bigEndian = type.isDecimal() && element.getType() == Type.FIXED_LEN_BYTE_ARRAY;
    byte[] bytes = Heap.bytes(width);
    for (int i = 0; i < width; i++) {
      bytes[bigEndian ? width - 1 - i : i] =
          fixed.getDataBuffer().getByte((long) row * fixed.getTypeWidth() + i);
    }
    return Optional.of(type == PlainType.UUID ? Uuids.swapped(bytes) : bytes);
  }
}
