package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.parts.aggregate.set.PairFile;
import io.coppice.parts.expression.ValueSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;

/**
 * A set of pairs of a group and a value of one or two words.
 *
 * <p>One large hash table would miss the cache for every pair, and would be merged by one thread.
 * So pairs are only noted, unless they were seen lately, in blocks that are ordered by partitions
 * of the values. Sets are merged by sharing blocks. Repeats are found a partition at a time, in a
 * small table, on all threads. Blocks that take too much memory go to a {@link PairFile}.
 *
 * <p>Confined to one thread.
 */
final class PairSet {
  private static final int PARTITION_BITS = 8;
  private static final int PARTITIONS = 1 << PARTITION_BITS;
  private static final int RECENT_BITS = 13;

  /** More files are united, because each holds a descriptor. */
  private static final int MAX_FILES = 32;

  /** Pairs in columns; {@code high} is null for values of one word. */
  private record Pairs(long[] low, long[] high, int[] groups) {
    static Pairs of(int capacity, boolean wide) {
      return new Pairs(
          Heap.longs(capacity), wide ? Heap.longs(capacity) : null, Heap.ints(capacity));
    }

    Pairs resized(int capacity) {
      return new Pairs(
          Heap.copyOf(low, capacity),
          high == null ? null : Heap.copyOf(high, capacity),
          Heap.copyOf(groups, capacity));
    }

    long heapBytes() {
      return (high == null ? 12L : 20L) * low.length;
    }
  }

  /** Pairs that never change; those of partition p are [starts[p], starts[p + 1]). */
  private record Block(Pairs pairs, int[] starts) {}

  /**
   * Pairs on disk, with the number here of each of their groups, or -1; null if they are the same.
   */
  private record Spilled(PairFile file, int[] groups) {}

  private final List<Spilled> spilled = new ArrayList<>();
  private final boolean wide;
  private final List<Block> blocks = new ArrayList<>();
  private long blockBytes;
  private Pairs open;
  private int openCount;

  /** The pair that was last seen with each hash; its group is counted from 1 here. */
  private Pairs recent;

  /** The table for a set without blocks. */
  private Distinct few;

  PairSet(boolean wide) {
    this.wide = wide;
    this.open = Pairs.of(0, wide);
    this.recent = Pairs.of(2, wide);
  }

  /** Adds values [0, {@code size}) with the groups from {@code first} on; -1 leaves one out. */
  void add(long[] low, long[] high, int size, int[] groups, int first) {
    reserve(size);
    long[] lastLow = recent.low;
    long[] lastHigh = recent.high;
    int[] lastGroups = recent.groups;
    long[] toLow = open.low;
    long[] toHigh = open.high;
    int[] toGroups = open.groups;
    int shift = Long.numberOfLeadingZeros(lastLow.length) + 1;
    int count = openCount;
    for (int i = 0; i < size; i++) {
      int group = groups[first + i];
      if (group < 0) {
        continue;
      }
      long value = low[i];
      int slot = (int) (hash(value, high == null ? 0 : high[i], group) >>> shift);
      long differ = lastLow[slot] ^ value | lastGroups[slot] ^ group + 1;
      if (high != null) {
        differ |= lastHigh[slot] ^ high[i];
        lastHigh[slot] = high[i];
        toHigh[count] = high[i];
      }
      lastLow[slot] = value;
      lastGroups[slot] = group + 1;
      toLow[count] = value;
      toGroups[count] = group;
      count += (int) ((differ | -differ) >>> 63);
    }
    openCount = count;
  }

  private void reserve(int more) {
    if (Threshold.STATE_OPEN_PAIRS.isExceededBy((long) openCount + more)) {
      seal();
    }
    int needed = openCount + more;
    int capacity = Integer.highestOneBit(needed) * 2;
    if (needed > open.low.length) {
      open = open.resized(Math.max(more, Threshold.STATE_OPEN_PAIRS.cap(capacity)));
    }
    if (needed > recent.low.length && recent.low.length < 1 << RECENT_BITS) {
      recent = Pairs.of(Math.min(1 << RECENT_BITS, capacity), wide);
    }
  }

  /** Adds the pairs of another set; {@code groups} has the number here of each group, or -1. */
  void merge(PairSet other, int[] groups) {
    boolean all = Arrays.stream(groups).allMatch(group -> group >= 0);
    for (Block block : other.blocks) {
      Pairs pairs = block.pairs;
      if (all) {
        int[] mapped = Heap.ints(pairs.groups.length);
        for (int i = 0; i < mapped.length; i++) {
          mapped[i] = groups[pairs.groups[i]];
        }
        keep(new Block(new Pairs(pairs.low, pairs.high, mapped), block.starts));
      } else {
        copy(pairs, pairs.low.length, groups);
      }
    }
    copy(other.open, other.openCount, groups);
    for (Spilled theirs : other.spilled) {
      int[] mapped =
          theirs.groups == null
              ? groups.clone()
              : Arrays.stream(theirs.groups).map(group -> group < 0 ? -1 : groups[group]).toArray();
      spilled.add(new Spilled(theirs.file.retain(), mapped));
    }
  }

  private void copy(Pairs pairs, int count, int[] groups) {
    for (int i = 0; i < count; i++) {
      int group = groups[pairs.groups[i]];
      if (group >= 0) {
        reserve(1);
        open.low[openCount] = pairs.low[i];
        if (wide) {
          open.high[openCount] = pairs.high[i];
        }
        open.groups[openCount++] = group;
      }
    }
  }

  private void keep(Block block) {
    blocks.add(block);
    blockBytes += block.pairs.heapBytes() + 4L * PARTITIONS;
  }

  /** Makes a block of the open pairs. */
  private void seal() {
    long[] low = open.low;
    long[] high = open.high;
    int[] groups = open.groups;
    int count = openCount;
    int[] starts = new int[PARTITIONS + 1];
    for (int i = 0; i < count; i++) {
      starts[partition(low[i], high == null ? 0 : high[i]) + 1]++;
    }
    for (int p = 0; p < PARTITIONS; p++) {
      starts[p + 1] += starts[p];
    }
    int[] next = starts.clone();
    Pairs to = Pairs.of(count, wide);
    for (int i = 0; i < count; i++) {
      int at = next[partition(low[i], high == null ? 0 : high[i])]++;
      to.low[at] = low[i];
      to.groups[at] = groups[i];
      if (high != null) {
        to.high[at] = high[i];
      }
    }
    keep(new Block(to, starts));
    openCount = 0;
  }

  private static int partition(long low, long high) {
    return (int) ((low ^ low >>> 29 ^ high) * 0xD6E8FEB86659FD93L >>> 64 - PARTITION_BITS);
  }

  private static long hash(long low, long high, int group) {
    long h = (low + high * 0xA0761D6478BD642FL + group * 0xE7037ED1A0B428DBL) * 0x9E3779B97F4A7C15L;
    return (h ^ h >>> 32) * 0xBF58476D1CE4E5B9L;
  }

  /** How many values each group has. */
  long[] counts(int groupCount, Threads threads) {
    long[] counts = Heap.longs(groupCount);
    if (blocks.isEmpty() && spilled.isEmpty()) {
      distinctOpen().countInto(counts);
      return counts;
    }
    eachPartition(
        threads,
        spilled,
        (distinct, partition) -> {
          synchronized (counts) {
            distinct.countInto(counts);
          }
        });
    return counts;
  }

  /** Drops the repeats. */
  void compact(Threads threads) {
    if (blocks.isEmpty()) {
      Distinct distinct = distinctOpen();
      open = distinct.pairs.resized(distinct.count);
      openCount = distinct.count;
      recent = Pairs.of(2, wide);
      few = null;
      return;
    }
    Block[] compacted = new Block[PARTITIONS];
    eachPartition(
        threads,
        List.of(),
        (distinct, partition) -> {
          int[] starts = new int[PARTITIONS + 1];
          Arrays.fill(starts, partition + 1, starts.length, distinct.count);
          compacted[partition] = new Block(distinct.pairs.resized(distinct.count), starts);
        });
    blocks.clear();
    blockBytes = 0;
    Arrays.stream(compacted).filter(block -> block.pairs.low.length > 0).forEach(this::keep);
  }

  /** Moves the blocks to a file, without their repeats. */
  void spill(Threads threads, Supplier<ValueSet.TemporaryFile> files) {
    if (blocks.isEmpty()) {
      return;
    }
    List<Spilled> united = spilled.size() < MAX_FILES ? List.of() : List.copyOf(spilled);
    PairFile file = new PairFile(files.get(), PARTITIONS);
    spilled.add(new Spilled(file, null));
    eachPartition(
        threads,
        united,
        (distinct, partition) ->
            file.write(
                partition,
                distinct.pairs.low,
                distinct.pairs.high,
                distinct.pairs.groups,
                distinct.count));
    file.finish();
    releaseFiles(united.size());
    blocks.clear();
    blockBytes = 0;
  }

  private void releaseFiles(int count) {
    for (int i = 0; i < count; i++) {
      spilled.remove(0).file.release();
    }
  }

  private void beginWithFiles(
      Distinct distinct, int partition, int heldCount, List<Spilled> files) {
    int most = heldCount;
    for (Spilled one : files) {
      most = Math.addExact(most, one.file.count(partition));
    }
    distinct.begin(most);
    for (Spilled one : files) {
      addSpilled(one, partition, distinct);
    }
  }

  private void addSpilled(Spilled from, int partition, Distinct to) {
    int count = from.file.count(partition);
    Pairs pairs = Pairs.of(count, wide);
    from.file.read(partition, pairs.low, pairs.high, pairs.groups);
    int begin = 0;
    for (int i = 0; from.groups != null && i < count; i++) {
      pairs.groups[i] = from.groups[pairs.groups[i]];
      if (pairs.groups[i] < 0) {
        to.add(pairs, begin, i);
        begin = i + 1;
      }
    }
    to.add(pairs, begin, count);
  }

  private Distinct distinctOpen() {
    few = few == null ? new Distinct(wide) : few;
    few.begin(openCount);
    few.add(open, 0, openCount);
    return few;
  }

  private void eachPartition(
      Threads threads, List<Spilled> files, ObjIntConsumer<Distinct> action) {
    seal();
    int stripes = threads.count() == 1 ? 1 : Math.min(PARTITIONS, 4 * threads.count());
    threads.forEach(
        stripes,
        stripe -> {
          Distinct distinct = new Distinct(wide);
          for (int p = stripe; p < PARTITIONS; p += stripes) {
            int most = 0;
            for (Block block : blocks) {
              most = Math.addExact(most, block.starts[p + 1] - block.starts[p]);
            }
            beginWithFiles(distinct, p, most, files);
            for (Block block : blocks) {
              distinct.add(block.pairs, block.starts[p], block.starts[p + 1]);
            }
            action.accept(distinct, p);
          }
        });
  }

  /**
   * Forgets all pairs. It then notes the same repeats as a new set, because the size of states
   * decides the order of groups, and timing decides which run gets a used set.
   */
  void clear() {
    releaseFiles(spilled.size());
    blocks.clear();
    blockBytes = 0;
    openCount = 0;
    recent = Pairs.of(2, wide);
  }

  /** Deletes the files that no other set has. */
  void close() {
    releaseFiles(spilled.size());
  }

  long heapBytes() {
    return blockBytes + open.heapBytes() + recent.heapBytes();
  }

  /** Distinct pairs, and an open hash table of their places plus one. */
  private static final class Distinct {
    private Pairs pairs;
    private int count;
    private int[] slots = new int[0];
    private int mask;

    Distinct(boolean wide) {
      pairs = Pairs.of(0, wide);
    }

    /** Forgets all, and makes room for {@code most} pairs. */
    void begin(int most) {
      int size = Math.multiplyExact(Integer.highestOneBit(most | 1), most < 1 << 15 ? 8 : 4);
      if (slots.length < size) {
        slots = Heap.ints(size);
      } else {
        Arrays.fill(slots, 0, size, 0);
      }
      if (pairs.low.length < most) {
        pairs = Pairs.of(most + most / 4, pairs.high != null);
      }
      mask = size - 1;
      count = 0;
    }

    void add(Pairs from, int begin, int end) {
      long[] low = pairs.low;
      long[] high = pairs.high;
      int[] groups = pairs.groups;
      int[] table = slots;
      int shift = Long.numberOfLeadingZeros(mask);
      int next = count;
      for (int i = begin; i < end; i++) {
        long value = from.low[i];
        long upper = high == null ? 0 : from.high[i];
        int group = from.groups[i];
        int slot = (int) (hash(value, upper, group) >>> shift);
        int at = table[slot] - 1;
        while (at >= 0
            && (low[at] != value || groups[at] != group || (high != null && high[at] != upper))) {
          slot = slot + 1 & mask;
          at = table[slot] - 1;
        }
        if (at < 0) {
          low[next] = value;
          groups[next] = group;
          if (high != null) {
            high[next] = upper;
          }
          table[slot] = ++next;
        }
      }
      count = next;
    }

    void countInto(long[] counts) {
      if (counts.length == 1) {
        counts[0] += count;
        return;
      }
      for (int i = 0; i < count; i++) {
        counts[pairs.groups[i]]++;
      }
    }
  }
}
