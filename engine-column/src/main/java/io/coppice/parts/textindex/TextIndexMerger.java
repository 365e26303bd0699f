package io.coppice.parts.textindex;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Check;
import io.coppice.parts.format.RoaringBytes;
import io.coppice.parts.table.TextIndexLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Writes the text index of a merged part from those of its sources. The bytes are those that {@link
 * TextIndexWriter} would make of the merged rows.
 *
 * <p>The rows of a rare token are sorted in an array. Those of a common one are set in a bitmap of
 * the merged part. So the heap that it takes does not depend on the tokens.
 */
public final class TextIndexMerger {
  /** A token is common if it is in more than one of so many rows. */
  private static final int ROWS_PER_COMMON = 512;

  private static final int MIN_ARRAY_ROWS = 64;

  private static final int PAGE_WORDS = RowMap.PAGE_ROWS / Long.SIZE;

  /** The rows of a step, where each token counts as some. */
  private static final int STEP_ROWS = 1 << 20;

  private static final int TOKEN_AS_ROWS = 32;

  /** The index of a source, and what has become of its rows. */
  public record Source(TextIndexReader index, RowMap rows) {}

  private final class Cursor implements Comparable<Cursor>, TokenRun.Rows {
    private final StoredTokens tokens;
    private final RowMap map;
    private final int rank;

    Cursor(Source source, int rank) {
      this.tokens = new StoredTokens(source.index(), buffer);
      this.map = source.rows();
      this.rank = rank;
      Check.argument(map.rowCount() == source.index().partRows(), "the map of another part");
    }

    @Override
    public int compareTo(Cursor other) {
      int order = tokens.compareToken(other.tokens);
      return order != 0 ? order : Integer.compare(rank, other.rank);
    }

    @Override
    public void add(int[] rows, int from, int to) {
      for (int i = from; i < to; i++) {
        int row = map.get(rows[i]);
        if (row == RowMap.GONE) {
          continue;
        }
        if (common) {
          bitmap[row >>> 6] |= 1L << row;
        } else {
          array[count] = row;
        }
        count++;
      }
    }

    /** Pages whose rows stay side by side move as words. */
    @Override
    public void addBits(int firstRow, long[] words) {
      for (int from = 0; from < words.length; from += PAGE_WORDS) {
        int pageRow = firstRow + Long.SIZE * from;
        int rows = TokenRun.bitCount(words, from, from + PAGE_WORDS);
        if (rows > 0 && common && map.isAdjacent(pageRow)) {
          shiftIntoBitmap(words, from, map.get(pageRow));
          count += rows;
        } else if (rows > 0) {
          int filled = 0;
          for (int word = from; word < from + PAGE_WORDS; word++) {
            filled = TokenRun.rowsOf(words[word], firstRow + Long.SIZE * word, buffer, filled);
          }
          add(buffer, 0, filled);
        }
      }
    }
  }

  private final TokenWriter writer;
  private final PriorityQueue<Cursor> queue = new PriorityQueue<>();

  /** The sources that have the present token. */
  private final List<Cursor> having = new ArrayList<>();

  private final int[] buffer = new int[Math.max(RoaringBytes.MAX_LISTED, RowMap.PAGE_ROWS)];

  /** The rows of a rare token. */
  private final int[] array;

  /**
   * The rows of a common token, in whole containers and with room for a page behind the last row.
   */
  private final long[] bitmap;

  private final int rowCount;
  private boolean common;
  private int count;

  /**
   * @param rowCount of the merged part
   */
  public TextIndexMerger(
      List<Source> sources, int rowCount, TextIndexLayout layout, TextIndexWriter.Output output)
      throws IOException {
    this.writer = new TokenWriter(layout, output);
    this.array = Heap.ints(Math.max(MIN_ARRAY_ROWS, rowCount / ROWS_PER_COMMON));
    this.bitmap =
        Heap.longs(
            (((rowCount + RowMap.PAGE_ROWS + Long.SIZE) >>> 16) + 1)
                * TokenRun.Rows.CONTAINER_WORDS);
    this.rowCount = rowCount;
    for (int rank = 0; rank < sources.size(); rank++) {
      moveOn(new Cursor(sources.get(rank), rank));
    }
  }

  private void moveOn(Cursor cursor) throws IOException {
    if (cursor.tokens.next()) {
      queue.add(cursor);
    }
  }

  /** Merges some tokens, and returns whether there are more. */
  public boolean advance() throws IOException {
    for (long rows = 0; rows < STEP_ROWS && !queue.isEmpty(); ) {
      rows += TOKEN_AS_ROWS + mergeToken();
    }
    return !queue.isEmpty();
  }

  /** Returns how many rows of the sources have the token. */
  private long mergeToken() throws IOException {
    StoredTokens first = queue.peek().tokens;
    long rows = 0;
    having.clear();
    do {
      Cursor cursor = queue.poll();
      having.add(cursor);
      rows += cursor.tokens.rowCount();
    } while (!queue.isEmpty() && queue.peek().tokens.compareToken(first) == 0);
    common = rows > array.length;
    count = 0;
    for (Cursor cursor : having) {
      cursor.tokens.rows(cursor);
    }
    if (count > 0) {
      TokenRun.Rows target = writer.begin(first);
      if (common) {
        drainBitmap(target);
      } else {
        sortArray();
        target.add(array, 0, count);
      }
      writer.end();
    }
    for (Cursor cursor : having) {
      moveOn(cursor);
    }
    return rows;
  }

  /** The rows ascend already unless the sources overlap. */
  private void sortArray() {
    for (int i = 1; i < count; i++) {
      if (array[i] < array[i - 1]) {
        Arrays.sort(array, 0, count);
        return;
      }
    }
  }

  /** Sets the bits of a page, which begins at {@code from} in the words, from a row on. */
  private void shiftIntoBitmap(long[] words, int from, int firstRow) {
    int at = firstRow >>> 6;
    int shift = firstRow & (Long.SIZE - 1);
    for (int word = 0; word < PAGE_WORDS; word++) {
      long bits = words[from + word];
      bitmap[at + word] |= bits << shift;
      bitmap[at + word + 1] |= bits >>> 1 >>> (Long.SIZE - 1 - shift);
    }
  }

  private void drainBitmap(TokenRun.Rows target) throws IOException {
    int usedWords = (rowCount >>> 6) + 1;
    for (int from = 0; from < usedWords; from += TokenRun.Rows.CONTAINER_WORDS) {
      int to = Math.min(usedWords, from + TokenRun.Rows.CONTAINER_WORDS);
      if (TokenRun.bitCount(bitmap, from, to) > RoaringBytes.MAX_LISTED) {
        target.addBits(
            Long.SIZE * from,
            Arrays.copyOfRange(bitmap, from, from + TokenRun.Rows.CONTAINER_WORDS));
      } else {
        int filled = 0;
        for (int word = from; word < to; word++) {
          filled = TokenRun.rowsOf(bitmap[word], Long.SIZE * word, buffer, filled);
        }
        target.add(buffer, 0, filled);
      }
    }
    Arrays.fill(bitmap, 0, usedWords, 0);
  }

  /** Writes the rest, and returns the content of the header. */
  public byte[] finish() throws IOException {
    Check.invariant(queue.isEmpty(), "tokens are left to merge");
    return writer.finish();
  }
}
