package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.aggregate.quantile.LongSegment;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.RowsByGroup;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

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

  /** The sample of one group. */
  private static final class Sample {
    long[] values = Heap.longs(8);
    long total;
    long state = FIRST_STATE;

    int size() {
      return (int) Math.min(MAX_SIZE, total);
    }

    void add(long value) {
      total++;
      if (total <= MAX_SIZE) {
        put((int) total - 1, value);
        return;
      }
      long place = below(total);
      if (place < MAX_SIZE) {
        values[(int) place] = value;
      }
    }

    private void put(int place, long value) {
      if (place >= values.length) {
        values = Heap.copyOf(values, Math.min(MAX_SIZE, 2 * values.length));
      }
      values[place] = value;
    }

    private long below(long limit) {
      return limit <= 0xFFFFFFFFL
          ? next() % limit
          : Long.remainderUnsigned((next() << 32) + next(), limit);
    }

    /** 32 bits of a congruential generator, whose highest bits say by how much they are shifted. */
    private long next() {
      long old = state;
      state = old * MULTIPLIER;
      return (old ^ old >>> 22) >>> 22 + (old >>> 61) & 0xFFFFFFFFL;
    }

    void merge(Sample other) {
      if (other.total <= MAX_SIZE) {
        for (int i = 0; i < other.total; i++) {
          add(other.values[i]);
        }
      } else if (total <= MAX_SIZE) {
        long[] own = values;
        int count = (int) total;
        values = other.values.clone();
        total = other.total;
        for (int i = 0; i < count; i++) {
          add(own[i]);
        }
      } else {
        total += other.total;
        double step = (double) total / other.total;
        if (step * 2 >= MAX_SIZE) {
          int place = (int) below((long) step);
          if (place < MAX_SIZE) {
            values[place] = other.values[place];
          }
          return;
        }
        for (double i = 0; i < MAX_SIZE; i += step) {
          values[(int) i] = other.values[(int) i];
        }
      }
    }
  }

  private final QuantileLevels levels;
  private final OrderedValues incoming;
  private Sample[] samples = new Sample[0];
  private final RowsByGroup order = new RowsByGroup();
  private long valueBytes;

  Reservoirs(QuantileLevels levels) {
    super(levels.type());
    this.levels = levels;
    this.incoming = new OrderedValues(levels.argument());
  }

  @Override
  void grow(int groups) {
    if (groups > samples.length) {
      samples = Heap.copyOf(samples, capacity(samples.length, groups));
    }
  }

  private Sample sample(int group) {
    if (samples[group] == null) {
      samples[group] = new Sample();
    }
    return samples[group];
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    incoming.read(columns.get(0), rows);
    for (int i = 0, taken = order.sort(groups, rows, samples.length); i < taken; i++) {
      int row = order.row(i);
      if (!incoming.isNaN(row)) {
        sample(groups[row]).add(incoming.get(row));
      }
    }
    if (isRecountDue(rows, samples.length)) {
      count();
    }
  }

  private void count() {
    valueBytes = 0;
    for (Sample sample : samples) {
      valueBytes += sample == null ? 0 : 64 + 8L * sample.values.length;
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Reservoirs theirs = (Reservoirs) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.samples[i] != null) {
        sample(groups[i]).merge(theirs.samples[i]);
      }
    }
    count();
  }

  @Override
  void save(int group, ByteWriter to) {
    Sample sample = sample(group);
    String generator = MULTIPLIER + " 0 " + Long.toUnsignedString(sample.state);
    to.u64(MAX_SIZE).u64(sample.total).string(generator);
    for (int i = 0; i < sample.size(); i++) {
      incoming.save(sample.values[i], to);
    }
  }

  private Sample read(ByteReader from) {
    long most = from.u64();
    Sample read = new Sample();
    read.total = from.u64();
    String generator =
        new String(from.bytes(from.count("bytes of a generator", 100)), StandardCharsets.US_ASCII);
    String[] words = generator.split(" ", -1);
    boolean known = words.length == 3 && words[0].equals("" + MULTIPLIER) && words[1].equals("0");
    if (most != MAX_SIZE || read.total < 0 || !known || !words[2].matches("[0-9]{1,20}")) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of quantile keeps %s values of %s, generator '%s'; expected %d and one with"
              + " multiplier %d",
          Long.toUnsignedString(most),
          Long.toUnsignedString(read.total),
          generator,
          MAX_SIZE,
          MULTIPLIER);
    }
    read.state = new java.math.BigInteger(words[2]).longValue();
    for (int i = 0; i < read.size(); i++) {
      read.put(i, incoming.load(from));
    }
    valueBytes += 64 + 8L * read.values.length;
    return read;
  }

  @Override
  void load(int group, ByteReader from) {
    sample(group).merge(read(from));
  }

  @Override
  void restore(int group, ByteReader from) {
    samples[group] = read(from);
  }

  @Override
  public long heapBytes() {
    return 8L * samples.length + valueBytes;
  }

  @Override
  void write(FieldVector to, int groups) {
    levels.write(
        to,
        groups,
        group -> new LongSegment(sample(group).values, sample(group).size(), null),
        Threads.NONE);
  }
}
