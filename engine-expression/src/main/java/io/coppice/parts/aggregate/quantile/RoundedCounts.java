package io.coppice.parts.aggregate.quantile;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.Arrays;

/**
 * The sketch of {@code quantileBFloat16}: how often each value occurs after it is cut to a
 * BFloat16. ClickHouse writes the entries in the order of its hash table and reads any order; here
 * they are in the order of their values.
 *
 * <pre>
 *   variable     count of entries
 *   each         the 16 bits of a value, UInt64 number of values
 * </pre>
 */
public final class RoundedCounts implements Sketch {

  /** The bins are numbered in the order of their values. */
  private final Bins counts = new Bins();

  /** From the 16 bits of a value to the number of its bin, and back. */
  private static int ordered(int bits) {
    return bits ^ (bits >> 31 & 0x7FFF);
  }

  private static float value(int bin) {
    return Float.intBitsToFloat(ordered(bin) << 16);
  }

  @Override
  public void add(double value, long weight) {
    counts.add(ordered(Float.floatToIntBits((float) value) >> 16), weight);
  }

  @Override
  public void merge(Sketch other) {
    counts.addAll(((RoundedCounts) other).counts, false);
  }

  @Override
  public boolean giveValues(WeightedSink sink) {
    for (int bin : counts.numbers()) {
      sink.add(value(bin), counts.count(bin));
    }
    return true;
  }

  @Override
  public double quantile(double level) {
    int[] bins = counts.numbers();
    double total =
        Arrays.stream(bins).mapToDouble(bin -> NumberVectors.unsigned(counts.count(bin))).sum();
    double wanted = Math.ceil(total * level);
    double seen = 0;
    for (int bin : bins) {
      seen += NumberVectors.unsigned(counts.count(bin));
      if (seen >= wanted) {
        return value(bin);
      }
    }
    return bins.length == 0 ? Double.NaN : value(bins[bins.length - 1]);
  }

  @Override
  public void save(ByteWriter to) {
    to.varUInt(counts.size());
    for (int bin : counts.numbers()) {
      to.u16(ordered(bin) & 0xFFFF).u64(counts.count(bin));
    }
  }

  @Override
  public void read(ByteReader from) {
    for (int left = from.count("entries of a histogram", from.remaining() / 10); left > 0; left--) {
      add(Float.intBitsToFloat(from.u16() << 16), from.u64());
    }
  }

  @Override
  public long heapBytes() {
    return 24 + counts.heapBytes();
  }
}
