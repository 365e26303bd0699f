package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.IntHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.HashSample;
import io.coppice.parts.aggregate.set.PendingHashes;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.RowHashes;
import io.coppice.parts.aggregate.values.RowsByGroup;
import io.coppice.parts.aggregate.values.ValueHashes;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * {@code uniq}: an estimate of the number of distinct values, equal to ClickHouse's. A group keeps
 * the 32-bit hashes of its values, and once they are more than 65,536 only those that end in a
 * certain number of zero bits. The estimate follows from how many it keeps.
 */
final class Uniques extends Aggregator {
  private static final int MIN_MEAN_RUN = 16;

  /** A state with more loaded hashes gets its table at once, which saving it needs anyway. */
  private static final int MAX_PENDING_LOADED = 8;

  private final List<DataType> arguments;
  private final boolean states;
  private final boolean combined;
  private final RowHashes hashes;

  /** Null for a group whose hashes are pending. */
  private HashSample[] samples = new HashSample[0];

  private final PendingHashes pending = new PendingHashes(PendingHashes.MAX_DISTINCT);
  private final RowsByGroup order = new RowsByGroup();
  private long slotBytes;
  private long[] longs = new long[0];

  /** With {@code states}, each hash gets the slot that it has in ClickHouse. */
  Uniques(List<DataType> arguments, boolean states) {
    super(PlainType.UINT64);
    this.states = states;
    this.arguments = arguments;
    this.hashes = new RowHashes(arguments);
    this.combined = arguments.size() > 1 || !ValueHashes.takes(arguments.get(0));
  }

  @Override
  void grow(int groups) {
    pending.grow(groups);
    if (groups > samples.length) {
      samples = Heap.copyOf(samples, capacity(samples.length, groups));
    }
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (longs.length < rows) {
      longs = Heap.longs(rows);
    }
    if (combined) {
      hashes.of(columns, rows, longs);
    } else {
      ValueHashes.of(columns.get(0), arguments.get(0), rows, longs);
    }
    int first = combined ? 0 : addRuns(groups, rows);
    int objects = slotBytes == 0 ? 0 : samples.length; // pending hashes need no order
    for (int i = 0, taken = first == rows ? 0 : order.sort(groups, rows, objects); i < taken; i++) {
      int row = order.row(i);
      if (row >= first) {
        add(groups[row], (int) (combined ? longs[row] : IntHash.murmurFinalizer(longs[row])));
      }
    }
    if (isRecountDue(rows, samples.length)) {
      count();
    }
  }

  /** Adds the rows for as long as they come in runs of one group, and tells how many those were. */
  private int addRuns(int[] groups, int rows) {
    int from = 0;
    for (int runs = 0; from < rows && runs <= 1 + from / MIN_MEAN_RUN; runs++) {
      int to = BlockAggregator.endOfRun(groups, from, rows);
      int group = groups[from];
      for (; group >= 0 && from < to && !hasSample(group); from++) {
        add(group, (int) IntHash.murmurFinalizer(longs[from]));
      }
      if (group >= 0 && from < to) {
        sample(group).addAll(longs, from, to);
      }
      from = to;
    }
    return from;
  }

  private boolean hasSample(int group) {
    return samples[group] != null;
  }

  private void add(int group, int hash) {
    if (hasSample(group)) {
      sample(group).add(hash);
    } else if (pending.add(group, hash)) {
      sample(group);
    }
  }

  /** The sample of a group, which takes over its pending hashes when it is made. */
  private HashSample sample(int group) {
    if (samples[group] == null) {
      adopt(group, new HashSample(states ? 0 : pending.size(group)));
    }
    return samples[group];
  }

  private void adopt(int group, HashSample sample) {
    samples[group] = sample;
    addPending(sample, pending, group);
    pending.remove(group);
  }

  private static HashSample addPending(HashSample to, PendingHashes from, int group) {
    for (int i = 0, size = from.size(group); i < size; i++) {
      to.add((int) from.get(group, i));
    }
    return to;
  }

  private void count() {
    slotBytes = 0;
    for (HashSample sample : samples) {
      slotBytes += sample == null ? 0 : sample.heapBytes();
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Uniques theirs = (Uniques) other;
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group < 0) {
        continue;
      }
      if (theirs.samples[i] != null && hasSample(group)) {
        sample(group).merge(theirs.samples[i]);
      } else if (theirs.samples[i] != null) {
        adopt(group, theirs.samples[i].copy());
      } else if (samples[group] != null) {
        addPending(samples[group], theirs.pending, i);
      } else if (pending.addAll(group, theirs.pending, i)) {
        sample(group);
      }
    }
    count();
  }

  @Override
  void save(int group, ByteWriter to) {
    (hasSample(group) ? samples[group] : addPending(new HashSample(0), pending, group)).save(to);
  }

  @Override
  void load(int group, ByteReader from) {
    long before = hasSample(group) ? samples[group].heapBytes() : 0;
    if (states) {
      loadInOrder(group, from);
    } else {
      loadInAnyOrder(group, from);
    }
    slotBytes += hasSample(group) ? samples[group].heapBytes() - before : 0;
  }

  /** ClickHouse makes a table of a state, and adds its hashes in the order of that table. */
  private void loadInOrder(int group, ByteReader from) {
    int zeroBits = HashSample.readZeroBits(from);
    int count = HashSample.readCount(from);
    if (count == 1 && zeroBits == 0) {
      add(group, from.u32());
      return;
    }
    HashSample read = new HashSample(count);
    read.addStored(zeroBits, count, from);
    if (hasSample(group) || read.isThinned() || pending.size(group) + count > MAX_PENDING_LOADED) {
      sample(group).merge(read);
    } else {
      read.forEach(hash -> add(group, hash));
    }
  }

  private void loadInAnyOrder(int group, ByteReader from) {
    int zeroBits = HashSample.readZeroBits(from);
    int count = HashSample.readCount(from);
    if (hasSample(group) || zeroBits > 0 || count > PendingHashes.MAX_DISTINCT) {
      sample(group).addStored(zeroBits, count, from);
    } else if (pending.addAll(group, from, count)) {
      sample(group);
    }
  }

  @Override
  void restore(int group, ByteReader from) {
    if (!states) {
      load(group, from);
      return;
    }
    samples[group] = HashSample.read(from);
    slotBytes += samples[group].heapBytes();
  }

  @Override
  public boolean clear() {
    Arrays.fill(samples, null);
    slotBytes = 0;
    return pending.clear();
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 8L * samples.length + slotBytes + pending.heapBytes();
  }

  @Override
  Values results(int groups) {
    long[] counts = Heap.longs(groups);
    for (int i = 0; i < groups; i++) {
      counts[i] = samples[i] != null ? samples[i].estimate() : pending.count(i);
    }
    return Results.of(counts, groups, type());
  }
}
