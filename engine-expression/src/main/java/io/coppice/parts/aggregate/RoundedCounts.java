package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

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
final class RoundedCounts implements Sketch {
  private static final int ENTRY_BYTES = 80;

  private final TreeMap<Float, long[]> counts = new TreeMap<>(Comparator.naturalOrder());

  @Override
  public void add(double value, long weight) {
    float cut = Float.intBitsToFloat(Float.floatToRawIntBits((float) value) & 0xFFFF0000);
    counts.computeIfAbsent(cut, RoundedCounts::newCount)[0] += weight;
  }

  private static long[] newCount(Float unused) {
    Heap.taking(ENTRY_BYTES);
    return new long[1];
  }

  @Override
  public void merge(Sketch other) {
    ((RoundedCounts) other).counts.forEach((value, count) -> add(value, count[0]));
  }

  @Override
  public double quantile(double level) {
    double total = counts.values().stream().mapToDouble(c -> DoubleSums.unsigned(c[0])).sum();
    double wanted = Math.ceil(total * level);
    double seen = 0;
    for (Map.Entry<Float, long[]> entry : counts.entrySet()) {
      seen += DoubleSums.unsigned(entry.getValue()[0]);
      if (seen >= wanted) {
        return entry.getKey();
      }
    }
    return counts.isEmpty() ? Double.NaN : counts.lastKey();
  }

  @Override
  public void save(ByteWriter to) {
    to.varUInt(counts.size());
    counts.forEach((value, count) -> to.u16(Float.floatToRawIntBits(value) >>> 16).u64(count[0]));
  }

  @Override
  public void read(ByteReader from) {
    for (int left = from.count("entries of a histogram", from.remaining() / 10); left > 0; left--) {
      add(Float.intBitsToFloat(from.u16() << 16), from.u64());
    }
  }

  @Override
  public long heapBytes() {
    return 64 + (long) ENTRY_BYTES * counts.size();
  }
}
