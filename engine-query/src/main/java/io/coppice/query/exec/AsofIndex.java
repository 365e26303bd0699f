package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Finds the closest row of the right side of an ASOF join. It lists the rows of each key in
 * ascending order of the inequality's column, beside the {@linkplain KeyColumn first words} of that
 * column. The rows themselves do not move. Any thread may probe it.
 */
final class AsofIndex implements AutoCloseable {

  /**
   * The last results for so many keys are remembered, since left rows often come in order of time.
   */
  private static final int RECENT_KEYS = 1024;

  private final int pieceRows = Threshold.JOIN_ASOF_PIECE_ROWS.size();

  private static final SortKey ASCENDING = new SortKey(0, false, false);

  private final JoinSpec spec;
  private final JoinSpec.Closest by;
  private final KeyColumn values;

  /** Each key once. */
  private final Block keys;

  private final BatchMemory keyMemory;

  /** Finds the number of a key. */
  private final JoinIndex index;

  /** The rows of key k are those from {@code order[starts[k]]} up to the next key's. */
  private int[] starts;

  private int[] order;
  private long[] words;

  /** Some rows, with numbers for the keys that they have. */
  private static final class Piece {
    /** The number of each row's key; -1 if the row matches nothing. */
    int[] numbers;

    int rows;
    Block keys;

    /** For each number, how many rows have it; and later, where the next of them goes. */
    int[] places;
  }

  /**
   * @param all the stored columns, which are borrowed
   */
  AsofIndex(JoinSpec spec, Block all, int rows, GroupResources resources) throws IOException {
    this.spec = spec;
    this.by = spec.closest().orElseThrow();
    this.values = KeyColumn.of(all.column(by.right()), all.types().get(by.right()), ASCENDING);

    this.keyMemory = new BatchMemory(resources.allocator());
    Workers workers = resources.workers().forValues(rows);
    Piece[] pieces = new Piece[(rows + pieceRows - 1) / pieceRows];
    Cancellation cancellation = resources.read().cancellation();
    JoinKeys present = JoinKeys.ofRight(spec, all, keyMemory);
    workers.each(
        pieces.length,
        i -> {
          cancellation.check();
          pieces[i] =
              number(
                  all,
                  present,
                  i * pieceRows,
                  Threshold.JOIN_ASOF_PIECE_ROWS.cap(rows - i * pieceRows),
                  resources.allocator());
        });
    Block distinct = place(pieces, resources.allocator());
    workers.each(pieces.length, i -> list(pieces[i], i * pieceRows));
    workers.each(pieces.length, i -> sortKeysFrom(i * pieceRows, cancellation));
    index =
        new JoinIndex(
            new JoinKeys(
                distinct.open(keyMemory),
                keyTypes(),
                spec.nullSafe(),
                JoinKeys.bitsOf(keyTypes(), spec.nullSafe())),
            distinct.rows(),
            workers,
            cancellation);
    keys = distinct.countedBy(resources.allocator());
  }

  private List<DataType> keyTypes() {
    return JoinKeys.rightTypes(spec);
  }

  private Piece number(
      Block all, JoinKeys present, int first, int count, BufferAllocator allocator) {
    Piece piece = new Piece();
    Block ofKeys = all.only(spec.keys().stream().map(JoinSpec.Key::right).toList());
    GroupKeys groups = new GroupKeys(keyTypes());
    try (BatchMemory memory = new BatchMemory(allocator)) {
      piece.numbers = groups.of(ofKeys.open(first, first + count, memory), count, memory);
      piece.places = Heap.ints(groups.count());
      boolean gaps = present.anyAbsent() || values.mayBeUnmeasured();
      for (int row = 0; row < count; row++) {
        if (gaps && (present.absent(first + row) || values.isUnmeasured(first + row))) {
          piece.numbers[row] = -1;
        } else {
          piece.places[piece.numbers[row]]++;
        }
      }
      piece.rows = count;
      piece.keys = groups.keys();
    }
    return piece;
  }

  /** Gives the rows of each key of each piece their places in {@link #order}. Returns the keys. */
  private Block place(Piece[] pieces, BufferAllocator allocator) {
    GroupKeys all = new GroupKeys(keyTypes());
    int[][] numbers = new int[pieces.length][];
    for (int i = 0; i < pieces.length; i++) {
      Block own = pieces[i].keys;
      try (BatchMemory memory = new BatchMemory(allocator)) {
        numbers[i] = Heap.copyOf(all.ofScattered(own.open(memory), own.rows(), memory), own.rows());
      }
    }
    starts = Heap.ints(all.count() + 1);
    for (int i = 0; i < pieces.length; i++) {
      for (int key = 0; key < numbers[i].length; key++) {
        starts[numbers[i][key] + 1] += pieces[i].places[key];
      }
    }

    for (int key = 1; key < starts.length; key++) {
      starts[key] += starts[key - 1];
    }
    int[] next = starts.clone();
    for (int i = 0; i < pieces.length; i++) {
      for (int key = 0; key < numbers[i].length; key++) {
        int count = pieces[i].places[key];
        pieces[i].places[key] = next[numbers[i][key]];
        next[numbers[i][key]] += count;
      }
    }
    order = Heap.ints(starts[all.count()]);
    words = Heap.longs(order.length);
    return all.keys();
  }

  private void list(Piece piece, int first) {
    for (int row = 0; row < piece.rows; row++) {
      if (piece.numbers[row] >= 0) {
        order[piece.places[piece.numbers[row]]++] = first + row;
      }
    }
  }

  /** Sorts the rows of the keys that begin within a piece's length from a place. */
  private void sortKeysFrom(int place, Cancellation cancellation) {
    int key = Arrays.binarySearch(starts, place);
    key = key < 0 ? -key - 1 : key; // among equal starts, only the last key has rows

    for (; key < starts.length - 1 && starts[key] < place + pieceRows; key++) {
      cancellation.check();
      sort(starts[key], starts[key + 1]);
    }
  }

  /** Rows that come in order, as from a table that is sorted by time, are only checked. */
  private void sort(int from, int to) {
    readWords(from, to);
    for (int at = from + 1; at < to; at++) {
      if (compare(at - 1, words[at], values, order[at]) > 0) {
        new RowKeys(values).sort(order, from, to);
        readWords(from, to);
        return;
      }
    }
  }

  private void readWords(int from, int to) {
    if (values.hasWords(0)) {
      values.words(0, order, from, to, words);
    }
  }

  /** Compares the row at a place of the order with a row that has this first word. */
  private int compare(int at, long word, KeyColumn other, int row) {
    if (words[at] != word) {
      return words[at] < word ? -1 : 1;
    }
    return values.hasWords(0) && values.isLast(0, word) ? 0 : values.compare(order[at], other, row);
  }

  /** A row for each key that has any. */
  int[] firstRows() {
    return IntStream.range(0, starts.length - 1)
        .filter(key -> starts[key] < starts[key + 1])
        .map(key -> order[starts[key]])
        .toArray();
  }

  /** Puts the number of the keys of each left row into {@code found}, or {@link JoinIndex#NONE}. */
  void findKeys(JoinKeys probe, int rows, int[] found, Workers workers) throws IOException {
    index.find(probe, rows, found, workers);
  }

  /**
   * Replaces the number of each left row's keys by its closest row, or by {@link JoinIndex#NONE}.
   */
  void findClosest(BatchColumn left, int[] found) {
    int rows = left.rows();
    if (left.isNothing()) {
      Arrays.fill(found, 0, rows, JoinIndex.NONE);
      return;
    }
    KeyColumn wanted = KeyColumn.of(left, by.left().type(), ASCENDING);
    boolean gaps = wanted.mayBeUnmeasured();
    boolean hasWords = values.hasWords(0);
    int sign = by.strict() == by.below() ? 0 : 1;
    int[] recent = new int[RECENT_KEYS];
    for (int row = 0; row < rows; row++) {
      int key = gaps && wanted.isUnmeasured(row) ? JoinIndex.NONE : found[row];
      if (key != JoinIndex.NONE) {
        int slot = key & RECENT_KEYS - 1;
        recent[slot] =
            firstAtLeast(sign, key, recent[slot], hasWords ? wanted.word(0, row) : 0, wanted, row);
        key = closest(key, recent[slot]);
      }
      found[row] = key;
    }
  }

  /**
   * The first place of a key whose row is not below a left row, if {@code sign} is 0, or is above
   * it, if it is 1.
   *
   * @param near an earlier result, from which it looks in growing steps if that is of this key
   */
  private int firstAtLeast(int sign, int key, int near, long word, KeyColumn left, int row) {
    int low = starts[key];
    int high = starts[key + 1];
    if (near > low && near <= high && compare(near - 1, word, left, row) < sign) {
      low = near;
      for (int step = 1; low + step <= high; step *= 2) {
        if (compare(low + step - 1, word, left, row) >= sign) {
          high = low + step - 1;
          break;
        }
        low += step;
      }
    }
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compare(middle, word, left, row) >= sign) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private int closest(int key, int above) {
    if (!by.below()) {
      return above == starts[key + 1] ? JoinIndex.NONE : order[above];
    }
    if (above == starts[key]) {
      return JoinIndex.NONE;
    }
    // Of equal rows the first counts.
    int last = above - 1;
    boolean tied = last > starts[key] && compare(last - 1, words[last], values, order[last]) == 0;
    return order[tied ? firstAtLeast(0, key, -1, words[last], values, order[last]) : last];
  }

  @Override
  public void close() {
    keys.close();
  }
}
