package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.sort.RadixSort;
import io.coppice.expression.vector.Selection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The next rows of some sources, put in the order of the key all at once. Rows with equal keys come
 * in the order of their sources, and each row tells whether it has the key of the one before it.
 * Chunks are borrowed until it is cleared. Confined to one thread; the owner closes it.
 */
final class MergeWindow implements AutoCloseable {
  /*
   * A source gives a slice of a chunk, and the rows of all slices are numbered as positions. Keys of
   * neighbouring rows differ in few bits, so as much of the key as fits is packed into one long. Only
   * ties of those longs are compared by value, and only if the longs do not hold the whole key.
   *
   * The rows of a source keep their order even if a part is not sorted, because vertical merges rely
   * on that. Rows are never said to have one key unless they do.
   */

  /** Values that have no exact long are ranked if their runs have so many rows on average. */
  private static final int MIN_RANKED_RUN = 16;

  private final KeyOrder order;
  private final RadixSort radix = new RadixSort();

  private final Chunk[] chunks;
  private final int[] sources;

  /** The first position of each slice, and the number of all. */
  private final int[] starts;

  /** Added to a position, gives its row in the chunk. */
  private final int[] shifts;

  private int sliceCount;

  // By position.
  private int[] slices = new int[0];
  private long[] packed = new long[0];
  private long[] element = new long[0];

  // In the order of the key.
  private int[] sorted = new int[0];
  private int[] sortedSlices = new int[0];
  private int[] spare = new int[0];
  private boolean[] sameKey = new boolean[0];

  private int[] runStarts = new int[0];

  /** Has the last row of the window before; null for the first. */
  private Chunk last;

  private int lastRow;

  private record Run(ChunkColumn column, int row, int from, int to) {}

  MergeWindow(KeyOrder order, int sourceCount) {
    this.order = order;
    this.chunks = new Chunk[sourceCount];
    this.sources = new int[sourceCount];
    this.starts = new int[sourceCount + 1];
    this.shifts = new int[sourceCount];
  }

  /** Adds the rows [from, to) of a source that comes after those that it has. */
  void add(int source, Chunk chunk, int from, int to) {
    chunks[sliceCount] = chunk;
    sources[sliceCount] = source;
    shifts[sliceCount] = from - size();
    starts[sliceCount + 1] = size() + to - from;
    sliceCount++;
  }

  int size() {
    return starts[sliceCount];
  }

  Chunk chunk(int index) {
    return chunks[sortedSlices[index]];
  }

  /** Where a row is in its chunk. */
  int row(int index) {
    return sorted[index] + shifts[sortedSlices[index]];
  }

  int source(int index) {
    return sources[sortedSlices[index]];
  }

  /** Whether a row has the key of the one before it, which may be in the window before. */
  boolean sameKey(int index) {
    return sameKey[index];
  }

  /**
   * How many rows from one on follow each other in one chunk, each before a row with another key.
   * The last row of the window does not count.
   */
  int loneRows(int from) {
    int end = from;
    int limit = size() - 1;
    while (end < limit && sortedSlices[end] == sortedSlices[from] && !sameKey[end + 1]) {
      end++;
    }
    return end - from;
  }

  private int rowAt(int position) {
    return position + shifts[slices[position]];
  }

  /** Orders the rows, of which there is one at least. */
  void sort() {
    int size = size();
    reserve(size);
    for (int slice = 0; slice < sliceCount; slice++) {
      Arrays.fill(slices, starts[slice], starts[slice + 1], slice);
    }
    Selection.fillWithAll(sorted, size);
    boolean exact = pack(size);
    if (Threshold.MERGE_SLICES.isExceededBy(sliceCount) && slicesAscend()) {
      radix.sort(sorted, 0, size, packed);
    } else {
      System.arraycopy(starts, 0, runStarts, 0, sliceCount + 1);
      mergeRuns(sliceCount, false);
    }
    for (int i = 1; i < size; i++) {
      sameKey[i] = packed[sorted[i]] == packed[sorted[i - 1]];
    }
    if (!exact) {
      settleTies(size);
    }
    for (int i = 0; i < size; i++) {
      sortedSlices[i] = slices[sorted[i]];
    }
    sameKey[0] = last != null && order.compare(last, lastRow, chunk(0), row(0)) == 0;
    forgetLast();
    last = chunk(size - 1);
    lastRow = row(size - 1);
    last.hold();
  }

  private void reserve(int size) {
    if (size > slices.length) {
      int length = size + size / 2;
      slices = Heap.ints(length);
      packed = Heap.longs(length);
      element = Heap.longs(length);
      sorted = Heap.ints(length);
      sortedSlices = Heap.ints(length);
      spare = Heap.ints(length);
      sameKey = new boolean[length];
      runStarts = new int[Math.min(length, chunks.length) + 1];
    }
  }

  /** Packs the keys, and tells whether rows with equal longs have equal keys. */
  private boolean pack(int size) {
    Arrays.fill(packed, 0, size, 0);
    int free = Long.SIZE - 1;
    for (int e = 0; e < order.size(); e++) {
      boolean exact = chunks[0].exact()[e];
      if (exact || !rank(e, size)) {
        for (int slice = 0; slice < sliceCount; slice++) {
          int start = starts[slice];
          System.arraycopy(
              chunks[slice].longs()[e],
              start + shifts[slice],
              element,
              start,
              starts[slice + 1] - start);
        }
      } else {
        exact = true;
      }
      free = append(size, free);
      if (free < 0 || !exact) {
        return false;
      }
    }
    return true;
  }

  /** Appends an element to the packed keys. Returns the bits left, or -1 if not all have fitted. */
  private int append(int size, int free) {
    long[] values = element;
    long min = values[0];
    long max = min;
    for (int i = 1; i < size; i++) {
      min = Math.min(min, values[i]);
      max = Math.max(max, values[i]);
    }
    int bits = Long.SIZE - Long.numberOfLeadingZeros(max - min);
    int taken = Math.min(bits, free);
    long[] keys = packed;
    for (int i = 0; taken > 0 && i < size; i++) {
      keys[i] = (keys[i] << taken) | ((values[i] - min) >>> (bits - taken));
    }
    return bits > free ? -1 : free - bits;
  }

  /** Gives each row the rank of its value of an element; false if the values change too often. */
  private boolean rank(int e, int size) {
    List<Run> runs = new ArrayList<>();
    for (int slice = 0; slice < sliceCount; slice++) {
      ChunkColumn column = chunks[slice].key(e);
      int shift = shifts[slice];
      for (int from = starts[slice], to; from < starts[slice + 1]; from = to) {
        if (runs.size() > sliceCount + size / MIN_RANKED_RUN) {
          return false;
        }
        to = column.endOfRun(from + shift, starts[slice + 1] + shift) - shift;
        runs.add(new Run(column, from + shift, from, to));
      }
    }
    Comparator<Run> byValue = (a, b) -> order.compare(e, a.column, a.row, b.column, b.row);
    runs.sort(byValue);
    long rank = 0;
    for (int i = 0; i < runs.size(); i++) {
      Run run = runs.get(i);
      rank += i > 0 && byValue.compare(runs.get(i - 1), run) != 0 ? 1 : 0;
      Arrays.fill(element, run.from, run.to, rank);
    }
    return true;
  }

  private boolean slicesAscend() {
    long differences = 0;
    for (int slice = 0; slice < sliceCount; slice++) {
      for (int i = starts[slice] + 1; i < starts[slice + 1]; i++) {
        differences |= packed[i] - packed[i - 1];
      }
    }
    return differences >= 0;
  }

  /** Orders the rows whose longs are equal by their values. */
  private void settleTies(int size) {
    for (int from = 0, to; from < size; from = to) {
      to = from + 1;
      while (to < size && sameKey[to]) {
        to++;
      }
      if (!markEqual(from, to, true)) {
        int runCount = 0;
        for (int i = from; i < to; i++) {
          if (i == from || slices[sorted[i]] != slices[sorted[i - 1]]) {
            runStarts[runCount++] = i;
          }
        }
        runStarts[runCount] = to;
        mergeRuns(runCount, true);
        markEqual(from, to, false);
      }
    }
  }

  /**
   * Compares neighbours by value. Returns false if it has given up at two that are not in order.
   */
  private boolean markEqual(int from, int to, boolean mayGiveUp) {
    for (int i = from + 1; i < to; i++) {
      int comparison = compare(sorted[i - 1], sorted[i]);
      if (comparison > 0 && mayGiveUp) {
        return false;
      }
      sameKey[i] = comparison == 0;
    }
    return true;
  }

  private int compare(int a, int b) {
    return order.compare(chunks[slices[a]], rowAt(a), chunks[slices[b]], rowAt(b));
  }

  /** Merges the runs that begin at {@link #runStarts} in pairs, until they are one. */
  private void mergeRuns(int runCount, boolean byValue) {
    for (int width = 1; width < runCount; width *= 2) {
      for (int run = 0; run + width < runCount; run += 2 * width) {
        int end = runStarts[Math.min(runCount, run + 2 * width)];
        merge(runStarts[run], runStarts[run + width], end, byValue);
      }
    }
  }

  private void merge(int from, int middle, int to, boolean byValue) {
    int[] out = sorted;
    int[] lefts = spare;
    long[] keys = packed;
    System.arraycopy(out, from, lefts, from, middle - from);
    int left = from;
    int right = middle;
    int at = from;
    while (left < middle && right < to) {
      int a = lefts[left];
      int b = out[right];
      int second = byValue ? compare(b, a) >>> 31 : (int) ((keys[b] - keys[a]) >>> 63);
      out[at++] = a + ((b - a) & -second);
      right += second;
      left += second ^ 1;
    }
    System.arraycopy(lefts, left, out, at, middle - left);
  }

  /** Forgets the slices. */
  void clear() {
    Arrays.fill(chunks, 0, sliceCount, null);
    sliceCount = 0;
  }

  private void forgetLast() {
    if (last != null) {
      last.release();
      last = null;
    }
  }

  @Override
  public void close() {
    forgetLast();
  }
}
