package io.coppice.parts.textindex;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Check;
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
      this.tokens = new StoredTokens(source.index());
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
  }

  private final TokenWriter writer;
  private final PriorityQueue<Cursor> queue = new PriorityQueue<>();

  /** The sources that have the present token. */
  private final List<Cursor> having = new ArrayList<>();

  private final int[] array;
  private final long[] bitmap;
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
    this.bitmap = Heap.longs((rowCount >>> 6) + 1);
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

  private void drainBitmap(TokenRun.Rows target) throws IOException {
    int filled = 0;
    for (int word = 0; word < bitmap.length; word++) {
      if (filled > array.length - Long.SIZE) {
        target.add(array, 0, filled);
        filled = 0;
      }
      for (long bits = bitmap[word]; bits != 0; bits &= bits - 1) {
        array[filled++] = (word << 6) + Long.numberOfTrailingZeros(bits);
      }
      bitmap[word] = 0;
    }
    target.add(array, 0, filled);
  }

  /** Writes the rest, and returns the content of the header. */
  public byte[] finish() throws IOException {
    Check.invariant(queue.isEmpty(), "tokens are left to merge");
    return writer.finish();
  }
}
