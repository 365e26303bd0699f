package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.CityHash;
import io.coppice.base.table.BytesTable;
import io.coppice.parts.expression.ValueSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The keys of a set that did not fit in memory, as a hash table in a temporary file. It serves the
 * expressions that no semi-join can compute, such as lambdas. One thread adds keys and finishes it;
 * afterwards any thread may look up.
 *
 * <p>Added keys are first written in pieces, by the partition of their hash. Finishing removes the
 * duplicates of one partition at a time, and writes its keys in pages. A lookup reads one page,
 * unless a Bloom filter in memory shows that the key is absent. A piece or page is a CRC32C, then
 * keys that each begin with their length. No other process reads the files.
 */
final class SpilledKeys {
  private static final int PARTITIONS = 256;
  private static final int PIECE_BYTES = 4 << 10;
  private static final int PAGE_BYTES = 512;
  private static final int WRITE_BYTES = 256 << 10;

  private final ValueSet.Overflow overflow;
  private final Partition[] partitions = new Partition[PARTITIONS];
  private ValueSet.TemporaryFile file;
  private long size;
  private long heapBytes = 2L * PARTITIONS * PIECE_BYTES;

  private record Extent(long offset, int sizeBytes) {}

  private static final class Partition {
    ByteWriter pending = new ByteWriter().u32(0);
    List<Extent> pieces = new ArrayList<>();

    /** Where its pages begin in the file, and where each ends from there on. */
    long offset;

    int[] ends;

    /** Null if there was no memory for it. */
    long[] filter;
  }

  SpilledKeys(ValueSet.Overflow overflow) {
    this.overflow = overflow;
    this.file = overflow.createFile();
    Arrays.setAll(partitions, any -> new Partition());
  }

  private static long hash(byte[] key, int from, int to) {
    return CityHash.cityHash64(key, from, to - from);
  }

  private Partition partition(long hash) {
    return partitions[(int) hash & PARTITIONS - 1];
  }

  private static int among(long hash, int count) {
    return (int) ((hash >>> 32) * count >>> 32);
  }

  private static long filterBits(long hash) {
    return 1L << (hash >>> 8) | 1L << (hash >>> 14) | 1L << (hash >>> 20) | 1L << (hash >>> 26);
  }

  void add(byte[] key, int from, int to) {
    Partition partition = partition(hash(key, from, to));
    partition.pending.varUInt(to - from).bytes(key, from, to - from);
    if (partition.pending.size() >= PIECE_BYTES) {
      writePiece(partition);
    }
  }

  private void writePiece(Partition partition) {
    ByteWriter piece = partition.pending;
    piece.putU32(0, checksum(piece.array(), 0, piece.size()));
    partition.pieces.add(new Extent(file.append(piece.array(), piece.size()), piece.size()));
    piece.clear();
    piece.u32(0);
  }

  private static int checksum(byte[] bytes, int from, int to) {
    CRC32C sum = new CRC32C();
    sum.update(bytes, from + Integer.BYTES, to - from - Integer.BYTES);
    return (int) sum.getValue();
  }

  private static ByteReader read(ValueSet.TemporaryFile from, long offset, byte[] bytes) {
    from.read(offset, bytes);
    ByteReader reader = new ByteReader(bytes, "the temporary file of a set");
    if (reader.u32() != checksum(bytes, 0, bytes.length)) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "%s is damaged at offset %s; check the disk, and run the query again",
          reader.name(),
          offset);
    }
    return reader;
  }

  /**
   * Ends adding.
   *
   * @param filterBytes what the Bloom filters may take
   */
  void finish(long filterBytes) {
    Arrays.stream(partitions).forEach(this::writePiece);
    try (ValueSet.TemporaryFile pieces = file) {
      pieces.finish();
      file = overflow.createFile();
      heapBytes = 0;
      for (Partition partition : partitions) {
        writePages(partition, distinct(partition, pieces), filterBytes / PARTITIONS);
        partition.pending = null;
        partition.pieces = null;
      }
      file.finish();
    }
  }

  private static BytesTable distinct(Partition partition, ValueSet.TemporaryFile pieces) {
    BytesTable keys = new BytesTable();
    for (Extent piece : partition.pieces) {
      byte[] bytes = Heap.bytes(piece.sizeBytes());
      for (ByteReader reader = read(pieces, piece.offset(), bytes); !reader.atEnd(); ) {
        int length = (int) reader.varUInt();
        int from = (int) reader.offset();
        reader.skip(length);
        keys.number(bytes, from, from + length);
      }
    }
    return keys;
  }

  private void writePages(Partition partition, BytesTable keys, long filterBytes) {
    int count = keys.count();
    byte[] bytes = keys.bytes();
    int pages = 1 + (int) Math.min(count, ((long) keys.offset(count) + count) / PAGE_BYTES);
    // A filter of less than four bits for each key lets most keys through.
    long words = Math.min(1 + count / 6, filterBytes / Long.BYTES);
    partition.filter = words > count / 16 ? Heap.longs((int) words) : null;
    long[] byPage = Heap.longs(count);
    for (int key = 0; key < count; key++) {
      long hash = hash(bytes, keys.offset(key), keys.offset(key + 1));
      byPage[key] = (long) among(hash, pages) << 32 | key;
      if (partition.filter != null) {
        partition.filter[among(hash, partition.filter.length)] |= filterBits(hash);
      }
    }
    Arrays.sort(byPage);
    partition.ends = Heap.ints(pages + 1);
    partition.offset = file.append(bytes, 0);
    ByteWriter out = new ByteWriter();
    for (int page = 0, at = 0; page < pages; page++) {
      int start = out.size();
      out.u32(0);
      for (; at < count && byPage[at] >>> 32 == page; at++) {
        int from = keys.offset((int) byPage[at]);
        int length = keys.offset((int) byPage[at] + 1) - from;
        out.varUInt(length).bytes(bytes, from, length);
      }
      out.putU32(start, checksum(out.array(), start, out.size()));
      partition.ends[page + 1] = Math.addExact(partition.ends[page], out.size() - start);
      if (out.size() >= WRITE_BYTES || page == pages - 1) {
        file.append(out.array(), out.size());
        out.clear();
      }
    }
    size += count;
    heapBytes += 4L * pages + (partition.filter == null ? 0 : 8L * partition.filter.length);
  }

  boolean contains(byte[] key, int from, int to) {
    long hash = hash(key, from, to);
    Partition partition = partition(hash);
    long[] filter = partition.filter;
    if (filter != null && (~filter[among(hash, filter.length)] & filterBits(hash)) != 0) {
      return false;
    }
    int page = among(hash, partition.ends.length - 1);
    byte[] bytes = Heap.bytes(partition.ends[page + 1] - partition.ends[page]);
    ByteReader reader = read(file, partition.offset + partition.ends[page], bytes);
    while (!reader.atEnd()) {
      int length = (int) reader.varUInt();
      int at = (int) reader.offset();
      if (Arrays.equals(bytes, at, at + length, key, from, to)) {
        return true;
      }
      reader.skip(length);
    }
    return false;
  }

  /** The number of distinct keys, once it is finished. */
  long size() {
    return size;
  }

  long heapBytes() {
    return heapBytes;
  }
}
