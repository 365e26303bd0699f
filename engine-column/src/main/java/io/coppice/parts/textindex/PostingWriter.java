package io.coppice.parts.textindex;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.parts.format.RoaringBytes;
import io.coppice.parts.table.TextIndexLayout;
import java.io.IOException;
import java.util.Arrays;
import org.roaringbitmap.ArrayContainer;
import org.roaringbitmap.BitmapContainer;
import org.roaringbitmap.RoaringBitmap;

/**
 * Writes one {@link PostingList} after another, and holds one block at a time. A Roaring block ends
 * at the first multiple of 65,536 rows at which it has the block size.
 */
final class PostingWriter implements TokenRun.Rows {
  private static final int BUFFER_BYTES = 1 << 16;

  private final TextIndexLayout layout;
  private final TextIndexWriter.Output output;
  private final long packedBlockRows;
  private final ByteWriter out = new ByteWriter();
  private final ByteWriter blocks = new ByteWriter();
  private final int[] firstRows = new int[PostingList.MAX_RAW];
  private final PackedRows packed = new PackedRows();
  private long writtenBytes;
  private int blockCount;
  private int rowCount;
  private int lastRow = -1;

  private RoaringBitmap bitmap = new RoaringBitmap();
  private long bitmapRows;

  /** The lower halves of the rows that have {@link #upper} as their upper half. */
  private char[] lower = new char[64];

  private int lowerCount;
  private int upper;

  PostingWriter(TextIndexLayout layout, TextIndexWriter.Output output) {
    this.layout = layout;
    this.output = output;
    long groups = (layout.postingBlockRows() - 1L) / PackedRows.GROUP_ROWS + 1;
    this.packedBlockRows = groups * PackedRows.GROUP_ROWS;
  }

  @Override
  public void add(int[] rows, int from, int to) throws IOException {
    // A row that was cut by a spill is in two runs.
    int next = from < to && rows[from] == lastRow ? from + 1 : from;
    if (next == to) {
      return;
    }
    lastRow = rows[to - 1];
    if (rowCount + (to - next) <= firstRows.length) {
      System.arraycopy(rows, next, firstRows, rowCount, to - next);
    } else {
      if (rowCount <= firstRows.length) {
        encode(firstRows, 0, rowCount);
      }
      encode(rows, next, to);
    }
    rowCount += to - next;
  }

  @Override
  public void addBits(int firstRow, long[] words) throws IOException {
    if (layout.bitPacking()) {
      TokenRun.Rows.super.addBits(firstRow, words);
      return;
    }
    if (rowCount <= firstRows.length) {
      encode(firstRows, 0, rowCount);
    }
    endContainer();
    int count = TokenRun.bitCount(words, 0, words.length);
    bitmap.append((char) (firstRow >>> 16), new BitmapContainer(words.clone(), count));
    rowCount += count;
    lastRow = TokenRun.lastRowOf(firstRow, words);
    endRows(count);
  }

  private void encode(int[] rows, int from, int to) throws IOException {
    if (layout.bitPacking()) {
      for (int i = from; i < to; i++) {
        packed.add(rows[i]);
        if (packed.count() == packedBlockRows) {
          endPacked();
        }
      }
      return;
    }
    for (int i = from; i < to; i++) {
      if (rows[i] >>> 16 != upper) {
        endContainer();
        upper = rows[i] >>> 16;
      }
      if (lowerCount == lower.length) {
        lower = Arrays.copyOf(lower, 2 * lower.length);
      }
      lower[lowerCount++] = (char) rows[i];
    }
  }

  private void endContainer() throws IOException {
    if (lowerCount > RoaringBytes.MAX_LISTED) {
      long[] words = new long[1024];
      for (int i = 0; i < lowerCount; i++) {
        words[lower[i] >>> 6] |= 1L << lower[i];
      }
      bitmap.append((char) upper, new BitmapContainer(words, lowerCount));
    } else if (lowerCount > 0) {
      bitmap.append((char) upper, new ArrayContainer(Arrays.copyOf(lower, lowerCount)));
    }
    int count = lowerCount;
    lowerCount = 0;
    endRows(count);
  }

  /** Counts the rows of a container that is whole. */
  private void endRows(int count) throws IOException {
    bitmapRows += count;
    if (bitmapRows >= layout.postingBlockRows()) {
      endBitmap();
    }
  }

  private void endBitmap() throws IOException {
    beginBlock(bitmap.first(), bitmap.last());
    out.string(RoaringBytes.of(bitmap));
    bitmap = new RoaringBitmap();
    bitmapRows = 0;
  }

  private void endPacked() throws IOException {
    beginBlock(packed.first(), packed.last());
    packed.finish(out);
  }

  private void beginBlock(int first, int last) throws IOException {
    if (out.size() >= BUFFER_BYTES) {
      flush();
    }
    blocks.varUInt(writtenBytes + out.size()).varUInt(first).varUInt(last);
    blockCount++;
  }

  /** Ends a token's list, and appends its entry. */
  void finish(ByteWriter entry) throws IOException {
    int single = rowCount <= layout.postingBlockRows() ? PostingList.SINGLE : 0;
    int flags;
    if (rowCount <= PostingList.MAX_EMBEDDED) {
      flags = PostingList.RAW | PostingList.EMBEDDED;
      writeFirstRows(blocks);
    } else if (rowCount <= PostingList.MAX_RAW) {
      flags = PostingList.RAW | PostingList.SINGLE;
      beginBlock(firstRows[0], lastRow);
      writeFirstRows(out);
    } else if (layout.bitPacking()) {
      if (packed.count() > 0) {
        endPacked();
      }
      flags = PostingList.PACKED | single;
    } else {
      endContainer();
      if (bitmapRows > 0) {
        endBitmap();
      }
      flags = single;
    }
    entry.varUInt(flags).varUInt(rowCount);
    if ((flags & (PostingList.SINGLE | PostingList.EMBEDDED)) == 0) {
      entry.varUInt(blockCount);
    }
    entry.bytes(blocks.array(), 0, blocks.size());
    blocks.clear();
    blockCount = 0;
    rowCount = 0;
    lastRow = -1;
  }

  private void writeFirstRows(ByteWriter to) {
    for (int i = 0; i < rowCount; i++) {
      to.varUInt(firstRows[i]);
    }
  }

  void flush() throws IOException {
    output.postings(out.array(), out.size());
    writtenBytes += out.size();
    out.clear();
  }
}
