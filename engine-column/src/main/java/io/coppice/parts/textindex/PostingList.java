package io.coppice.parts.textindex;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.format.RoaringBytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.roaringbitmap.Container;
import org.roaringbitmap.ContainerPointer;
import org.roaringbitmap.RoaringBitmap;
import org.roaringbitmap.RoaringBitmapWriter;

/**
 * The rows of one token, as its entry in the dictionary tells of them. An entry is varints: flags,
 * the number of rows, and then:
 *
 * <pre>
 *   up to 6 rows   RAW, EMBEDDED   the rows
 *   7 to 12        RAW, SINGLE     a block; in the file of postings lie the rows, as varints
 *   more           SINGLE          a block; there lie a varint size and a portable Roaring bitmap
 *                  none            the number of blocks, and the blocks
 *                  with PACKED     the same, but there lie {@link PackedRows}
 * </pre>
 *
 * <p>A block is its offset in the file of postings, its first row and its last.
 *
 * @param embedded the rows, if the entry has them; else none
 */
@SuppressWarnings("ArrayRecordComponent") // lists are never compared
record PostingList(int flags, int rowCount, int[] embedded, List<Block> blocks) {
  static final int RAW = 1;
  static final int EMBEDDED = 2;
  static final int SINGLE = 4;

  /** Two flags: the rows are compressed, and their groups are listed behind them. */
  static final int PACKED = 8 | 16;

  static final int MAX_EMBEDDED = 6;
  static final int MAX_RAW = 12;

  /** Holds the header of any block, and most small blocks whole. */
  private static final int FIRST_READ_BYTES = 512;

  private static final int[] NO_ROWS = {};

  record Block(long offset, int first, int last) {}

  /** Reads an entry of a part that has so many rows. */
  static PostingList read(ByteReader in, int partRows) {
    int flags = in.count("flags of a token", RAW | EMBEDDED | SINGLE | PACKED);
    int rowCount = in.count("rows of a token", (flags & RAW) != 0 ? MAX_RAW : partRows);
    if ((flags & EMBEDDED) != 0) {
      return new PostingList(flags, rowCount, raw(in, rowCount, partRows - 1), List.of());
    }
    int blockCount = (flags & SINGLE) != 0 ? 1 : in.count("blocks", rowCount);
    List<Block> blocks = new ArrayList<>(1);
    for (int i = 0; i < blockCount; i++) {
      blocks.add(
          new Block(
              in.varUInt(),
              in.count("first row", partRows - 1),
              in.count("last row", partRows - 1)));
    }
    return new PostingList(flags, rowCount, NO_ROWS, blocks);
  }

  /** Goes to the next entry. */
  static void skip(ByteReader in) {
    long flags = in.varUInt();
    long rowCount = in.varUInt();
    long numbers =
        (flags & EMBEDDED) != 0 ? rowCount : (flags & SINGLE) != 0 ? 3 : 3 * in.varUInt();
    for (long i = 0; i < numbers; i++) {
      in.varUInt();
    }
  }

  private static int[] raw(ByteReader in, int count, int lastRow) {
    int[] rows = new int[Math.min(count, in.remaining() + 1)];
    for (int i = 0; i < count; i++) {
      rows[i] = in.count("row", lastRow);
    }
    return rows;
  }

  /** The rows of those blocks that may have one of the wanted rows. The caller may change them. */
  RoaringBitmap rows(TextIndexReader.Files files, RoaringBitmap wanted) throws IOException {
    RoaringBitmap rows = RoaringBitmap.bitmapOf(embedded);
    boolean whole = true;
    for (Block block : blocks) {
      if (block.first <= block.last && !wanted.intersects(block.first, block.last + 1L)) {
        whole = false;
        continue;
      }
      RoaringBitmap more = read(block, files);
      if (more.isEmpty() || more.first() != block.first || more.last() != block.last) {
        throw damaged(files, block, "rows from " + block.first + " to " + block.last);
      }
      if (rows.isEmpty()) {
        rows = more;
      } else {
        rows.or(more);
      }
    }
    if (whole && !blocks.isEmpty() && rows.getLongCardinality() != rowCount) {
      throw damaged(files, blocks.get(0), rowCount + " rows");
    }
    return rows;
  }

  private RoaringBitmap read(Block block, TextIndexReader.Files files) throws IOException {
    if ((flags & RAW) != 0) {
      return RoaringBitmap.bitmapOf(readRaw(block, files));
    }
    if ((flags & PACKED) == 0) {
      return readBitmap(block, files);
    }
    RoaringBitmapWriter<RoaringBitmap> rows = RoaringBitmapWriter.writer().runCompress(false).get();
    readPacked(
        block,
        files,
        new int[PackedRows.GROUP_ROWS],
        (group, from, to) -> {
          for (int i = from; i < to; i++) {
            rows.add(group[i]);
          }
        });
    return rows.get();
  }

  private int[] readRaw(Block block, TextIndexReader.Files files) throws IOException {
    return raw(files.postings(block.offset, FIRST_READ_BYTES), rowCount, block.last);
  }

  private static RoaringBitmap readBitmap(Block block, TextIndexReader.Files files)
      throws IOException {
    ByteReader head = files.postings(block.offset, FIRST_READ_BYTES);
    int size = head.count("bytes of a posting list", Integer.MAX_VALUE - 16);
    return RoaringBytes.read(
        size <= head.remaining() ? head : files.postings(head.offset(), size),
        ErrorCode.CORRUPTED_DATA);
  }

  private void readPacked(Block block, TextIndexReader.Files files, int[] group, TokenRun.Rows to)
      throws IOException {
    ByteReader head = files.postings(block.offset, FIRST_READ_BYTES);
    if (head.varUInt() != PackedRows.CODEC) {
      throw damaged(files, block, "the codec bitpacking");
    }
    int size = head.count("bytes of a posting list", Integer.MAX_VALUE - 16);
    int count = head.count("rows of a block", rowCount);
    int before = head.count("first row", block.last);
    ByteReader in = size <= head.remaining() ? head : files.postings(head.offset(), size);
    for (int left = count; left > 0; left -= PackedRows.GROUP_ROWS) {
      int some = Math.min(left, PackedRows.GROUP_ROWS);
      PackedRows.unpack(in, some, before, group);
      before = group[some - 1];
      to.add(group, 0, some);
    }
  }

  /**
   * Gives all rows in pieces. They are {@link #rowCount} rows of the part, or it throws.
   *
   * @param buffer has room for {@link RoaringBytes#MAX_LISTED} rows
   */
  void giveRows(TextIndexReader.Files files, int[] buffer, TokenRun.Rows to) throws IOException {
    if ((flags & EMBEDDED) != 0) {
      to.add(embedded, 0, embedded.length);
      return;
    }
    CheckedRows checked = new CheckedRows(files, rowCount, to);
    for (Block block : blocks) {
      checked.block = block;
      if ((flags & RAW) != 0) {
        checked.add(readRaw(block, files), 0, rowCount);
      } else if ((flags & PACKED) != 0) {
        readPacked(block, files, buffer, checked);
      } else {
        giveBitmap(readBitmap(block, files), buffer, checked);
      }
    }
    if (checked.left > 0 && !blocks.isEmpty()) {
      throw damaged(files, blocks.get(0), rowCount + " rows");
    }
  }

  private static void giveBitmap(RoaringBitmap bitmap, int[] buffer, TokenRun.Rows to)
      throws IOException {
    for (ContainerPointer at = bitmap.getContainerPointer();
        at.getContainer() != null;
        at.advance()) {
      Container container = at.getContainer();
      if (container.getCardinality() > RoaringBytes.MAX_LISTED) {
        long[] words = new long[TokenRun.Rows.CONTAINER_WORDS];
        container.toBitmapContainer().toLongBuffer().rewind().get(words);
        to.addBits(at.key() << 16, words);
      } else {
        container.fillLeastSignificant16bits(buffer, 0, at.key() << 16);
        to.add(buffer, 0, container.getCardinality());
      }
    }
  }

  /** Passes on rows that ascend within their blocks, and no more than the entry has. */
  private static final class CheckedRows implements TokenRun.Rows {
    private final TextIndexReader.Files files;
    private final TokenRun.Rows target;
    private Block block;
    private int left;
    private int last = -1;

    CheckedRows(TextIndexReader.Files files, int rowCount, TokenRun.Rows target) {
      this.files = files;
      this.left = rowCount;
      this.target = target;
    }

    @Override
    public void add(int[] rows, int from, int to) throws IOException {
      boolean ascending = true;
      int before = last;
      for (int i = from; i < to; i++) {
        ascending &= rows[i] > before;
        before = rows[i];
      }
      check(ascending, before, to - from);
      target.add(rows, from, to);
    }

    @Override
    public void addBits(int firstRow, long[] words) throws IOException {
      int count = TokenRun.bitCount(words, 0, words.length);
      check(
          count > 0 && firstRow > last,
          count == 0 ? last : TokenRun.lastRowOf(firstRow, words),
          count);
      target.addBits(firstRow, words);
    }

    private void check(boolean ascending, int lastRow, int count) {
      last = lastRow;
      left -= count;
      if (!ascending || last > block.last || left < 0) {
        throw damaged(files, block, "its rows in order, up to " + block.last);
      }
    }
  }

  private static EngineException damaged(TextIndexReader.Files files, Block at, String expected) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "%s: the posting list at %s does not have %s, which the index's dictionary promises; the text index is damaged, so restore the part from a replica or a backup",
        files.postingsName(),
        at.offset,
        expected);
  }
}
