package io.coppice.parts.aggregate.quantile;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.Arrays;

/**
 * A t-digest (Dunning, Ertl: Computing Extremely Accurate Quantiles Using t-Digests): values are
 * merged into centroids, which are smaller near the ends. They are merged after 2048 new values,
 * and before a result is read.
 *
 * <pre>
 *   variable     count of centroids
 *   each         Float32 mean, Float32 number of values
 * </pre>
 */
public final class TDigest implements Sketch {
  private static final double EPSILON = 0.01;
  private static final int MAX_CENTROIDS = 2048;
  private static final int MAX_LOOSE = 2048;
  private static final int FEWEST_FOR_RADIX = 100;

  private float[] means = Heap.floats(8);
  private float[] weights = Heap.floats(8);
  private int size;
  private int loose;
  private double total;

  @Override
  public void add(double value, long weight) {
    if (weight != 0) {
      addCentroid((float) value, (float) NumberVectors.unsigned(weight));
    }
  }

  private void addCentroid(float mean, float weight) {
    if (size == means.length) {
      means = Heap.copyOf(means, 2 * size);
      weights = Heap.copyOf(weights, 2 * size);
    }
    means[size] = mean;
    weights[size++] = weight;
    total += weight;
    if (++loose > MAX_LOOSE) {
      melt();
    }
  }

  @Override
  public void merge(Sketch sketch) {
    TDigest other = (TDigest) sketch;
    for (int i = 0; i < other.size; i++) {
      addCentroid(other.means[i], other.weights[i]);
    }
  }

  @Override
  public boolean giveValues(WeightedSink sink) {
    for (int i = 0; i < size; i++) {
      if (weights[i] != (float) (long) weights[i]) {
        return false;
      }
    }
    for (int i = 0; i < size; i++) {
      sink.add(means[i], (long) weights[i]);
    }
    return true;
  }

  private void melt() {
    if (loose > 0 || size > MAX_CENTROIDS) {
      sort();
      meltNeighbours();
      loose = 0;
    }
    if (size > MAX_CENTROIDS) {
      meltBatches();
    }
  }

  /** By means, equal ones as they are. */
  private void sort() {
    long[] keys = Heap.longs(size);
    for (int i = 0; i < size; i++) {
      keys[i] = (long) ordered(Float.floatToRawIntBits(means[i])) << 32 | i;
    }
    if (size < FEWEST_FOR_RADIX) {
      Arrays.sort(keys);
    } else {
      sortByHighHalves(keys);
    }
    float[] oldWeights = Arrays.copyOf(weights, size);
    for (int i = 0; i < size; i++) {
      means[i] = Float.intBitsToFloat(ordered((int) (keys[i] >> 32)));
      weights[i] = oldWeights[(int) keys[i]];
    }
  }

  /** The bits of a float as an int in the same order; its own inverse. */
  private static int ordered(int bits) {
    return bits ^ (bits >> 31 & Integer.MAX_VALUE);
  }

  /** A stable radix sort, a byte at a time. One pass counts all four bytes. */
  private static void sortByHighHalves(long[] keys) {
    int[] starts = new int[4 * 256];
    for (long key : keys) {
      int high = (int) (key >>> 32) ^ Integer.MIN_VALUE;
      starts[high & 0xFF]++;
      starts[256 + (high >>> 8 & 0xFF)]++;
      starts[512 + (high >>> 16 & 0xFF)]++;
      starts[768 + (high >>> 24)]++;
    }
    long[] spare = Heap.longs(keys.length);
    sortByByte(keys, spare, starts, 0);
    sortByByte(spare, keys, starts, 1);
    sortByByte(keys, spare, starts, 2);
    sortByByte(spare, keys, starts, 3);
  }

  private static void sortByByte(long[] from, long[] to, int[] starts, int place) {
    int first = 256 * place;
    for (int digit = first, next = 0; digit < first + 256; digit++) {
      int count = starts[digit];
      starts[digit] = next;
      next += count;
    }
    int shift = 32 + 8 * place;
    for (long key : from) {
      to[starts[first + ((int) ((key ^ Long.MIN_VALUE) >>> shift) & 0xFF)]++] = key;
    }
  }

  /** Melts neighbours where the two together are few enough for where they are. */
  private void meltNeighbours() {
    int left = 0;
    double before = 0;
    double mean = means[0];
    double weight = weights[0];
    double most = total * EPSILON * 4;
    for (int right = 1; right < size; right++) {
      double next = weights[right];
      double atLeft = (before + weight * 0.5) / total;
      double atRight = (before + weight + next * 0.5) / total;
      double room = most * Math.min(atLeft * (1 - atLeft), atRight * (1 - atRight));
      if (weight + next <= room && mayMelt(mean, means[right])) {
        weight += next;
        if (means[right] != mean) { // infinities
          mean += next * (means[right] - mean) / weight;
        }
        means[left] = (float) mean;
        weights[left] = (float) weight;
      } else {
        before += weights[left];
        left++;
        means[left] = means[right];
        weights[left] = weights[right];
        mean = means[left];
        weight = weights[left];
      }
    }
    total = before + weight;
    size = left + 1;
  }

  /** Not infinities of two signs, whose middle is no number. */
  private static boolean mayMelt(double left, double right) {
    return !Double.isInfinite(left) && !Double.isInfinite(right) || left == right;
  }

  /** Melts as many neighbours as are needed, whatever they are. */
  private void meltBatches() {
    int batch = (size + MAX_CENTROIDS - 1) / MAX_CENTROIDS;
    int to = 0;
    double sum = 0;
    for (int from = 0; from < size; from += batch) {
      double mean = means[from];
      double weight = weights[from];
      for (int i = from + 1; i < Math.min(size, from + batch); i++) {
        weight += weights[i];
        if (means[i] != mean) {
          mean += weights[i] * (means[i] - mean) / weight;
        }
      }
      if (!Double.isNaN(mean)) {
        means[to] = (float) mean;
        weights[to++] = (float) weight;
        sum += (float) weight;
      }
    }
    size = to;
    total = sum;
    loose = 0;
  }

  @Override
  public double quantile(double level) {
    if (size == 0) {
      return Float.NaN;
    }
    melt();
    double wanted = level * total;
    double lastAt = 0;
    double before = 0;
    float lastMean = means[0];
    float lastWeight = weights[0];
    for (int i = 0; i < size; i++) {
      double at = before + weights[i] * 0.5;
      if (at >= wanted) {
        double left = lastAt + (lastWeight == 1 ? 0.5 : 0);
        double right = at - (weights[i] == 1 ? 0.5 : 0);
        if (wanted <= left) {
          return lastMean;
        }
        return wanted >= right ? means[i] : between(wanted, left, lastMean, right, means[i]);
      }
      before += weights[i];
      lastMean = means[i];
      lastWeight = weights[i];
      lastAt = at;
    }
    return means[size - 1];
  }

  private static float between(double x, double left, float low, double right, float high) {
    if (low == high) { // infinities
      return low;
    }
    double share = (double) ((float) x - (float) left) / ((float) right - (float) left);
    return (float) ((1 - share) * low + share * high);
  }

  @Override
  public void save(ByteWriter to) {
    if (size > 0) {
      melt();
    }
    to.varUInt(size);
    for (int i = 0; i < size; i++) {
      to.u32(Float.floatToRawIntBits(means[i])).u32(Float.floatToRawIntBits(weights[i]));
    }
  }

  @Override
  public void read(ByteReader from) {
    int count = from.count("centroids of a t-digest", from.remaining() / 8);
    for (int i = 0; i < count; i++) {
      float mean = Float.intBitsToFloat(from.u32());
      float weight = Float.intBitsToFloat(from.u32());
      if (Float.isNaN(mean) || !(weight > 0)) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "a state of a t-digest is damaged: it has a centroid with the weight %s and the mean %s; compute the state again from the original rows",
            weight,
            mean);
      }
      addCentroid(mean, weight);
    }
    loose = 0;
  }

  @Override
  public int maxPending() {
    return MAX_LOOSE;
  }

  @Override
  public long heapBytes() {
    return 64 + 8L * means.length;
  }
}
