package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.aggregate.quantile.LongSegment;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.RowsByGroup;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * States of {@code quantile} and {@code quantiles}: a uniform sample of at most 8192 values for
 * each group. The random generator has a fixed seed.
 *
 * <pre>
 *   UInt64     how many values are kept at most
 *   UInt64     how many there were
 *   String     the generator: its multiplier, increment and state in decimal
 *   as typed   values that are kept
 * </pre>
 */
final class Reservoirs extends Aggregator {
  private static final int MAX_SIZE = 8192;
  private static final long MULTIPLIER = 6364136223846793005L;
  private static final long FIRST_STATE = 123459;

  private static final String GENERATOR = MULTIPLIER + " 0 ";
  private static final String FIRST_GENERATOR = GENERATOR + FIRST_STATE;

  private final QuantileLevels levels;
  private final OrderedValues incoming;
  private final RowsByGroup order = new RowsByGroup();
  private LongArena samples = new LongArena();

  /** For each group, how many values there were. */
  private long[] totals = new long[0];

  /** For each group, the state of its generator. */
  private long[] generators = new long[0];

  private Threads threads = Threads.NONE;

  // The state that was read last.
  private long[] readValues = new long[0];
  private long readTotal;
  private long readGenerator;

  Reservoirs(QuantileLevels levels) {
    super(levels.type());
    this.levels = levels;
    this.incoming = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {
    samples.grow(groups);
    int before = totals.length;
    if (groups > before) {
      totals = Heap.copyOf(totals, capacity(before, groups));
      generators = Heap.copyOf(generators, totals.length);
      Arrays.fill(generators, before, generators.length, FIRST_STATE);
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    incoming.read(columns.get(0), rows);
    for (int i = 0, taken = order.sort(groups, rows, totals.length); i < taken; i++) {
      int row = order.row(i);
      if (!incoming.isNaN(row)) {
        add(groups[row], incoming.get(row));
      }
    }
  }

  private void add(int group, long value) {
    if (++totals[group] <= MAX_SIZE) {
      samples.add(group, value);
      return;
    }
    long place = below(group, totals[group]);
    if (place < MAX_SIZE) {
      samples.array(group)[samples.start(group) + (int) place] = value;
    }
  }

  private void addAll(int group, long[] values, int start, int count) {
    int fitting = Math.min(count, MAX_SIZE - samples.size(group));
    samples.addAll(group, values, start, fitting);
    totals[group] += fitting;
    for (int i = fitting; i < count; i++) {
      add(group, values[start + i]);
    }
  }

  private long below(int group, long limit) {
    return limit <= 0xFFFFFFFFL
        ? next(group) % limit
        : Long.remainderUnsigned((next(group) << 32) + next(group), limit);
  }

  /** 32 bits of a congruential generator, whose highest bits say by how much they are shifted. */
  private long next(int group) {
    long old = generators[group];
    generators[group] = old * MULTIPLIER;
    return (old ^ old >>> 22) >>> 22 + (old >>> 61) & 0xFFFFFFFFL;
  }

  /** Adds a sample of {@code total} values, which begins at an index. */
  private void merge(int group, long[] values, int start, long total) {
    if (total <= MAX_SIZE) {
      addAll(group, values, start, (int) total);
    } else if (totals[group] <= MAX_SIZE) {
      long[] own =
          Arrays.copyOfRange(samples.array(group), samples.start(group), samples.end(group));
      samples.truncate(group, 0);
      samples.addAll(group, values, start, MAX_SIZE);
      totals[group] = total;
      addAll(group, own, 0, own.length);
    } else {
      mergeFull(group, values, start, total);
    }
  }

  private void mergeFull(int group, long[] values, int start, long total) {
    long[] own = samples.array(group);
    int first = samples.start(group);
    totals[group] += total;
    double step = (double) totals[group] / total;
    if (step * 2 >= MAX_SIZE) {
      int place = (int) below(group, (long) step);
      if (place < MAX_SIZE) {
        own[first + place] = values[start + place];
      }
      return;
    }
    for (double i = 0; i < MAX_SIZE; i += step) {
      own[first + (int) i] = values[start + (int) i];
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof Reservoirs theirs) {
      samples = theirs.samples;
      return true;
    }
    return false;
  }

  @Override
  boolean mergesExactly() {
    return true;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Reservoirs theirs = (Reservoirs) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        merge(groups[i], theirs.samples.array(i), theirs.samples.start(i), theirs.totals[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    long state = generators[group];
    to.u64(MAX_SIZE).u64(totals[group]);
    to.string(state == FIRST_STATE ? FIRST_GENERATOR : GENERATOR + Long.toUnsignedString(state));
    long[] values = samples.array(group);
    for (int at = samples.start(group), end = samples.end(group); at < end; at++) {
      incoming.save(values[at], to);
    }
  }

  private void read(ByteReader from) {
    long most = from.u64();
    readTotal = from.u64();
    String generator =
        new String(
            from.bytes(from.count("bytes of a generator", 100)), StandardCharsets.ISO_8859_1);
    boolean first = generator.equals(FIRST_GENERATOR);
    if (most != MAX_SIZE
        || readTotal < 0
        || !(first || generator.matches(GENERATOR + "[0-9]{1,20}"))) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of quantile is damaged or not supported: it samples %s of %s values with the random generator '%s', expected a sample of %s and a generator with multiplier %s; compute the state again from the original rows",
          Long.toUnsignedString(most),
          Long.toUnsignedString(readTotal),
          generator,
          MAX_SIZE,
          MULTIPLIER);
    }
    readGenerator =
        first ? FIRST_STATE : new BigInteger(generator.substring(GENERATOR.length())).longValue();
    int size = (int) Math.min(MAX_SIZE, readTotal);
    if (readValues.length < size) {
      readValues = Heap.longs(capacity(readValues.length, size));
    }
    for (int i = 0; i < size; i++) {
      readValues[i] = incoming.load(from);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    read(from);
    merge(group, readValues, 0, readTotal);
  }

  @Override
  void restore(int group, ByteReader from) {
    load(group, from);
    generators[group] = readGenerator;
  }

  @Override
  public void use(Threads given) {
    threads = given;
  }

  @Override
  public boolean clear() {
    Arrays.fill(totals, 0);
    Arrays.fill(generators, FIRST_STATE);
    return samples.clear();
  }

  @Override
  public long heapBytes() {
    return samples.heapBytes() + 16L * totals.length + 8L * readValues.length;
  }

  @Override
  Values results(int groups) {
    return levels.results(
        groups, group -> LongSegment.of(samples, group, null), threads.forBytes(heapBytes()));
  }
}
