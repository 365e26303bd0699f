package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.hash.IntHash;
import io.coppice.base.table.LongTable;
import io.coppice.expression.keys.RowHashes;
import io.coppice.expression.vector.Bounds;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.Arrays;

/**
 * Finds the rows of a join's build side by their keys. Rows with equal keys form a chain, in the
 * order of the rows. Immutable once it is built.
 *
 * <p>Keys that lie close together are looked up in a bitmap, where the number of bits before a key
 * is the number of its chain. Other keys are in open hash tables, one for each thread that builds.
 * A bitmap of their hashes turns most absent keys away before a table is read.
 */
final class JoinIndex {
  /** The end of a chain. */
  static final int NONE = -1;

  /** The bitmap of keys may have so many bits for each row, or {@link #FEW_BITS} in all. */
  private static final long BITS_OF_ROW = 128;

  private static final long FEW_BITS = 1 << 23;
  private static final int MAX_TABLES = 16;
  private static final int MAX_TABLE_ROWS = 1 << 27;

  private static final int PIECE_ROWS = 16 * JoinKeys.BLOCK;

  private final JoinKeys keys;
  private final int[] next;

  private final boolean unique;
  private final Workers workers;
  private final Cancellation cancellation;

  /** Over the keys from {@link #least} on if there are {@link #ranks}, else over hashes. */
  private long[] bits;

  private long least;
  private int[] ranks;
  private int[] heads;

  /** For keys without many gaps, the first row of each key from {@link #least} on; else null. */
  private int[] direct;

  /**
   * The first row of each chain, by the hash of its word. Unequal keys may have one word, unless
   * the keys are exact. Such a key takes the next hash that is free.
   */
  private LongTable[] tables;

  /** Keeps input from being made to collide. No result depends on it. */
  private final long seed = IntHash.murmurFinalizer(System.identityHashCode(this));

  /** What an index takes on the heap at most. */
  static long heapBytes(long rows) {
    return 44L * rows;
  }

  JoinIndex(JoinKeys keys, int rows, Workers workers, Cancellation cancellation)
      throws IOException {
    this.keys = keys;
    this.workers = workers.forValues(rows);
    this.cancellation = cancellation;
    this.next = Heap.ints(rows);

    long[] words = Heap.longs(rows);
    this.workers.each(
        pieces(rows),
        piece -> {
          cancellation.check();
          RowHashes hashes = new RowHashes();
          long[] block = new long[JoinKeys.BLOCK];
          int end = Math.min(rows, (piece + 1) * PIECE_ROWS);
          for (int row = piece * PIECE_ROWS; row < end; row += JoinKeys.BLOCK) {
            int size = Math.min(JoinKeys.BLOCK, end - row);
            System.arraycopy(keys.words(row, size, hashes, block), 0, words, row, size);
          }
        });
    if (!keys.exact() || !buildBitmap(words)) {
      buildTables(words);
    }
    this.unique = !hasChain(next);
  }

  /** A row that is in no chain keeps its 0, and chains ascend. */
  private static boolean hasChain(int[] next) {
    for (int following : next) {
      if (following > 0) {
        return true;
      }
    }
    return false;
  }

  /** Whether each chain has one row. */
  boolean unique() {
    return unique;
  }

  boolean hasChainsOfAtMost(int rowCount) {
    for (int first = 0; !unique && first < next.length; first++) {
      int length = 1;
      for (int row = next[first]; row > 0; row = next[row]) {
        if (++length > rowCount) {
          return false;
        }
      }
    }
    return true;
  }

  private static int pieces(int rows) {
    return (rows + PIECE_ROWS - 1) / PIECE_ROWS;
  }

  /** False if the keys lie too far apart. */
  private boolean buildBitmap(long[] words) {
    boolean gaps = keys.anyAbsent();
    Bounds bounds = bounds(words, gaps);
    long low = bounds.min();
    long high = bounds.max();
    long range = low > high ? 0 : high - low;
    if (range < 0
        || Threshold.JOIN_BITMAP_BITS.isExceededBy(range)
        || range > Math.max(FEW_BITS, BITS_OF_ROW * words.length)) {
      return false;
    }
    least = low;
    bits = Heap.longs((int) (range >>> 6) + 1);
    setBits(words, gaps, low);
    ranks = Heap.ints(bits.length);
    int count = 0;
    for (int i = 0; i < bits.length; i++) {
      ranks[i] = count;
      count += Long.bitCount(bits[i]);
    }
    heads = Heap.ints(count);
    Arrays.fill(heads, NONE);
    chain(words, gaps, low);
    if (range < 2L * words.length) {
      direct = Heap.ints((int) range + 1);
      fillDirect();
      heads = null;
    }
    return true;
  }

  private void fillDirect() {
    for (int bit = 0; bit < direct.length; bit++) {
      direct[bit] = (bits[bit >>> 6] >>> bit & 1) != 0 ? heads[rank(bit)] : NONE;
    }
  }

  private void chain(long[] words, boolean gaps, long low) {
    for (int row = words.length - 1; row >= 0; row--) {
      if (!gaps || !keys.absent(row)) {
        int chain = rank(words[row] - low);
        next[row] = heads[chain];
        heads[chain] = row;
      }
    }
  }

  private void setBits(long[] words, boolean gaps, long low) {
    for (int row = 0; row < words.length; row++) {
      if (!gaps || !keys.absent(row)) {
        long bit = words[row] - low;
        bits[(int) (bit >>> 6)] |= 1L << bit;
      }
    }
  }

  private Bounds bounds(long[] words, boolean gaps) {
    long low = Long.MAX_VALUE;
    long high = Long.MIN_VALUE;
    for (int row = 0; row < words.length; row++) {
      if (!gaps || !keys.absent(row)) {
        low = Math.min(low, words[row]);
        high = Math.max(high, words[row]);
      }
    }
    return new Bounds(low, high);
  }

  private int rank(long bit) {
    int at = (int) (bit >>> 6);
    return ranks[at] + Long.bitCount(bits[at] & (1L << bit) - 1);
  }

  private long hash(long word) {
    return IntHash.murmurFinalizer(word ^ seed);
  }

  /** Its highest bits choose the table, so that each table has its own words of the bitmap. */
  private int bitmapWord(long hash) {
    return (int) ((hash >>> 32) * bits.length >>> 32);
  }

  private int table(long hash) {
    return (int) ((hash >>> 32) * tables.length >>> 32);
  }

  private static long bitmapBits(long hash) {
    return 1L << (hash >>> 26) | 1L << (hash >>> 32);
  }

  private void buildTables(long[] words) throws IOException {
    int wanted = Math.max(workers.threads(), words.length / MAX_TABLE_ROWS);
    tables = new LongTable[Integer.highestOneBit(Math.min(MAX_TABLES, wanted))];
    bits = Heap.longs(Math.max(MAX_TABLES, Integer.highestOneBit(words.length / 4 | 1)));
    workers.each(tables.length, number -> buildTable(number, words));
  }

  private void buildTable(int number, long[] words) {
    long[] hashes = new long[Math.min(words.length, JoinKeys.BLOCK)];
    int[] rows = Heap.ints(hashes.length);
    int rowCount = 0;
    for (int end = words.length; end > 0; end -= JoinKeys.BLOCK) {
      int count = select(number, words, end, hashes, rows);
      for (int i = 0; i < count; i++) {
        bits[bitmapWord(hashes[i])] |= bitmapBits(hashes[i]);
      }
      rowCount += count;
    }
    LongTable table = LongTable.withRoomFor((int) Math.min(rowCount, estimateKeys(number)));
    tables[number] = table;
    for (int end = words.length; end > 0; end -= JoinKeys.BLOCK) {
      int count = select(number, words, end, hashes, rows);
      for (int i = 0; i < count; i++) {
        next[rows[i]] = table.readAhead(hashes[i]);
      }
      for (int i = 0; i < count; i++) {
        long hash = keys.exact() ? hashes[i] : ownHash(table, hashes[i], keys, rows[i]);
        next[rows[i]] = table.put(hash, rows[i]);
      }
    }
  }

  /**
   * Lists a table's rows in the block before {@code end}, the last first, with their hashes.
   * Returns how many.
   */
  private int select(int number, long[] words, int end, long[] hashes, int[] rows) {
    cancellation.check();
    boolean gaps = keys.anyAbsent();
    int count = 0;
    for (int row = end - 1, first = Math.max(0, end - JoinKeys.BLOCK); row >= first; row--) {
      long hash = hash(words[row]);
      hashes[count] = hash;
      rows[count] = row;
      count += gaps && keys.absent(row) ? 0 : ((table(hash) ^ number) - 1) >>> 31;
    }
    return count;
  }

  /**
   * Estimates the distinct keys of a table from its part of the bitmap, in which each has set two
   * bits.
   */
  private double estimateKeys(int number) {
    int size = bits.length / tables.length;
    long set = 0;
    for (int i = number * size; i < (number + 1) * size; i++) {
      set += Long.bitCount(bits[i]);
    }
    return -33.0 * size * Math.log1p(-set / (64.0 * size));
  }

  /** The hash under which a table has the keys of a row, or the free one where they belong. */
  private long ownHash(LongTable table, long hash, JoinKeys of, int row) {
    long own = hash;
    for (int head = table.find(own); head != NONE && !of.equal(row, keys, head); ) {
      head = table.find(++own);
    }
    return own;
  }

  /** The row behind another in its chain, or {@link #NONE}. */
  int next(int row) {
    return next[row];
  }

  /** Puts the first partner of each of some rows into {@code first}, or {@link #NONE}. */
  void find(JoinKeys probe, int rows, int[] first, Workers threads) throws IOException {
    threads
        .forValues(rows)
        .each(
            pieces(rows),
            piece ->
                find(probe, piece * PIECE_ROWS, Math.min(rows, (piece + 1) * PIECE_ROWS), first));
  }

  private void find(JoinKeys probe, int from, int to, int[] first) {
    RowHashes hashes = probe.exact() ? null : new RowHashes();
    long[] spare = probe.exact() ? new long[JoinKeys.BLOCK] : null;
    int[] candidates = tables == null ? null : new int[JoinKeys.BLOCK];
    boolean mostlyFound = false;
    for (int row = from; row < to; row += JoinKeys.BLOCK) {
      int size = Math.min(JoinKeys.BLOCK, to - row);
      long[] block = probe.words(row, size, hashes, spare);
      if (direct != null) {
        findDirectly(block, size, first, row);
      } else if (ranks != null) {
        findInBitmap(block, size, first, row);
      } else {
        int count =
            mostlyFound ? hashAll(block, size, candidates) : filter(block, size, candidates);
        Arrays.fill(first, row, row + size, NONE);
        mostlyFound = findInTables(probe, block, count, first, row, candidates) > size / 8 * 7;
      }
    }
    if (probe.anyAbsent()) {
      dropAbsent(probe, from, to, first);
    }
  }

  private static void dropAbsent(JoinKeys probe, int from, int to, int[] first) {
    for (int row = from; row < to; row++) {
      first[row] = probe.absent(row) ? NONE : first[row];
    }
  }

  private void findDirectly(long[] block, int size, int[] first, int at) {
    int[] table = direct;
    for (int i = 0; i < size; i++) {
      long place = block[i] - least;
      first[at + i] = place >= 0 && place < table.length ? table[(int) place] : NONE;
    }
  }

  private void findInBitmap(long[] block, int size, int[] first, int at) {
    long[] map = bits;
    for (int i = 0; i < size; i++) {
      long bit = block[i] - least;
      boolean there = bit >>> 6 < map.length && (map[(int) (bit >>> 6)] >>> bit & 1) != 0;
      first[at + i] = there ? heads[rank(bit)] : NONE;
    }
  }

  /** Hashes the words of a block in place, and lists those that the bitmap lets pass. */
  private int filter(long[] block, int size, int[] candidates) {
    int count = 0;
    for (int i = 0; i < size; i++) {
      long hash = hash(block[i]);
      long missing = bitmapBits(hash) & ~bits[bitmapWord(hash)];
      block[i] = hash;
      candidates[count] = i;
      count += (int) (~(missing | -missing) >>> 63);
    }
    return count;
  }

  /** As {@link #filter}, without the bitmap, which only costs a cache miss if it lets all pass. */
  private int hashAll(long[] block, int size, int[] candidates) {
    for (int i = 0; i < size; i++) {
      block[i] = hash(block[i]);
      candidates[i] = i;
    }
    return size;
  }

  /**
   * Looks up the candidates, and tells how many hashes were there. The first pass has no branch, so
   * its cache misses overlap. Those of one search after the other do not.
   */
  private int findInTables(
      JoinKeys probe, long[] block, int count, int[] first, int at, int[] candidates) {
    int found = 0;
    if (Threshold.JOIN_CACHED_ROWS.isExceededBy(next.length)) {
      for (int c = 0; c < count; c++) {
        long hash = block[candidates[c]];
        first[at + candidates[c]] = tables[table(hash)].readAhead(hash);
      }
    }
    for (int c = 0; c < count; c++) {
      long hash = block[candidates[c]];
      int head = tables[table(hash)].find(hash);
      first[at + candidates[c]] = head;
      found += ~head >>> 31;
    }
    if (keys.exact()) {
      return found;
    }
    for (int c = 0; c < count; c++) {
      int row = at + candidates[c];
      if (first[row] != NONE && !probe.equal(row, keys, first[row])) {
        long hash = block[candidates[c]];
        LongTable table = tables[table(hash)];
        first[row] = table.find(ownHash(table, hash, probe, row));
      }
    }
    return found;
  }
}
