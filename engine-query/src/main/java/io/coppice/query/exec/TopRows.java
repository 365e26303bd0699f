package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Collects rows among which are the first {@code limit} of an order. Once it has that many, the
 * last of them is a threshold: a row that does not come before it is dropped without being copied.
 * Of equal rows, those that were added first stay. Confined to one thread.
 */
final class TopRows implements AutoCloseable {

  private static final int STEP_ROWS = 65_536;

  private final List<SortKey> order;
  private final long limit;
  private final BufferAllocator allocator;
  private final RowBuffer held;
  private final KeyWords keys;
  private final BatchMemory memory;
  private int stepRows = Threshold.SORT_TOP_STEP_ROWS.cap(STEP_ROWS);
  private int[] chosen = new int[0];
  private int[] tied = chosen;
  private long[] words = new long[0];

  /** The keys of one row; null until there are {@code limit} rows. */
  private RowKeys threshold;

  private long outerBound = Long.MAX_VALUE;

  /**
   * @param limit {@link Long#MAX_VALUE} keeps all rows
   */
  TopRows(List<OutputColumn> columns, List<SortKey> order, long limit, BufferAllocator allocator) {

    this.order = order;
    this.limit = limit;
    this.allocator = allocator;
    this.held = new RowBuffer(columns, allocator);
    this.keys = new KeyWords(columns, order);
    this.memory = new BatchMemory(allocator);
  }

  int rows() {
    return held.rows();
  }

  long sizeBytes() {
    return held.sizeBytes();
  }

  /** No row whose {@link RowKeys#firstWord} is greater than this is wanted. */
  long bound() {
    return threshold == null ? outerBound : Math.min(outerBound, threshold.firstWord(0));
  }

  /** Takes the {@link #bound} of other rows of the same order, before any row is added. */
  void boundBy(long bound) {
    outerBound = bound;
  }

  /** Offers all rows of a block, which is borrowed. */
  void add(Block block) {
    try (BatchMemory lender = new BatchMemory(allocator)) {
      add(block.open(lender), 0, block.rows());
    }
  }

  /** Offers the rows [from, to) of columns, which are borrowed. */
  void add(List<BatchColumn> batch, int from, int to) {
    if (limit < Integer.MAX_VALUE) {
      add(batch, from, to, true);
    } else {
      held.append(batch, from, to);
    }
  }

  /** Offers all rows of columns whose first words the caller has compared with a bound. */
  void addReaching(List<BatchColumn> batch, int rows) {
    add(batch, 0, rows, false);
  }

  private void add(List<BatchColumn> batch, int from, int to, boolean testsBound) {
    keys.moveTo(batch, memory);
    for (int start = from, end; start < to && limit > 0; start = end) {
      end = start + Math.min(stepRows, to - start);
      stepRows = Math.min(STEP_ROWS, stepRows * 2);
      if (chosen.length < end - start) {
        chosen = new int[end - start];
        tied = new int[end - start];
        words = new long[end - start];
      }
      int count =
          threshold == null
              ? keys.atMost(outerBound, start, end, chosen)
              : beforeThreshold(
                  keys.atMost(testsBound ? bound() : Long.MAX_VALUE, start, end, tied));
      if (count > 4 * limit && keys.hasFirstWord()) {
        count = narrow(count);
      }
      memory.release();
      if (count > 0) {
        held.append(batch, chosen, count);
        if (held.rows() >= (threshold == null ? limit : 2 * limit)) {
          compact();
        }
      }
    }
  }

  /** Chooses those of the {@link #tied} rows that come before the threshold, word by word. */
  private int beforeThreshold(int candidates) {
    int count = 0;
    int open = candidates;
    for (int key = 0, level = 0; open > 0 && key < threshold.count(); ) {
      KeyColumn column = threshold.get(key);
      if (!column.hasWords(level)) {
        for (int i = 0; i < open; i++) {
          if (precedesThreshold(key, tied[i])) {
            chosen[count++] = tied[i];
          }
        }
        break;
      }
      long bound = column.word(level, 0);
      keys.words(key, level, tied, open, words);
      int equal = 0;
      for (int i = 0; i < open; i++) {
        if (words[i] < bound) {
          chosen[count++] = tied[i];
        } else if (words[i] == bound) {
          tied[equal++] = tied[i];
        }
      }
      open = equal;
      boolean decided = column.isLast(level, bound);
      key += decided ? 1 : 0;
      level = decided ? 0 : level + 1;
    }
    // Equal rows are chosen in one round, so they are still in their order.
    return count;
  }

  private boolean precedesThreshold(int firstKey, int row) {
    int compared = 0;
    for (int key = firstKey; compared == 0 && key < threshold.count(); key++) {
      compared = keys.get(key).compare(row, threshold.get(key), 0);
    }
    return compared < 0;
  }

  /**
   * Drops chosen rows that {@code limit} other chosen rows precede. Without this, input in the
   * reverse order would be copied whole. The rows are dealt into {@code limit} piles, and no row is
   * wanted that comes after the best of every pile.
   */
  private int narrow(int count) {
    keys.words(0, 0, chosen, count, words);
    int piles = (int) limit;
    long[] best = Arrays.copyOf(words, piles);
    for (int start = piles; start < count; start += piles) {
      for (int i = Math.min(piles, count - start) - 1; i >= 0; i--) {
        best[i] = Math.min(best[i], words[start + i]);
      }
    }
    return KeyWords.keep(words, Arrays.stream(best).max().orElseThrow(), chosen, count);
  }

  /** Keeps the first {@code limit} rows, and makes the last of them the threshold. */
  private void compact() {
    try (Block best = takeSorted()) {
      held.append(best, 0, best.rows());
      threshold = new RowKeys(best.take(new int[] {best.rows() - 1}, 0, 1), order);
    }
  }

  /** Hands over the rows, unsorted and perhaps more than wanted. The threshold stays. */
  Block take() {
    return held.take();
  }

  /** Hands over the wanted rows, in order. */
  Block takeSorted() {
    try (Block all = held.take()) {
      int[] sorted = new RowKeys(all, order).permutation(all.rows());
      return all.take(sorted, 0, (int) Math.min(limit, all.rows())).countedBy(allocator);
    }
  }

  @Override
  public void close() {
    held.close();
    memory.close();
  }
}
