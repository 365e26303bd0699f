package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Map;
import java.util.TreeMap;

/**
 * The sketch of {@code quantileDD} (Masson, Rim, Lee: DDSketch): counts in bins whose bounds grow
 * by a factor, gamma, so that every quantile has the same relative error.
 *
 * <pre>
 *   byte 2, Float64 gamma, Float64 offset of the bins' numbers
 *   byte 1, the bins of positive values; byte 3, those of negative values
 *   byte 4, Float64 number of zeros
 *
 *   bins     byte 12, count, first number, step; a Float64 for each bin in the range; or
 *            byte 4, count; for each bin the distance to the last number, and a Float64
 * </pre>
 *
 * Counts have variable length, and so have numbers, which are zigzag-coded.
 */
final class LogarithmicBins implements Sketch {
  private static final int MAPPING = 2;
  private static final int POSITIVE = 1;
  private static final int NEGATIVE = 3;
  private static final int ZEROS = 4;
  private static final int DENSE = 12;
  private static final int SPARSE = 4;
  private static final int BIN_BYTES = 80;

  private final TreeMap<Integer, Double> positive = new TreeMap<>();
  private final TreeMap<Integer, Double> negative = new TreeMap<>();
  private double accuracy;
  private double gamma;
  private double binsPerLog;
  private double zeros;

  LogarithmicBins(double accuracy) {
    this.accuracy = accuracy;
    setGamma((1 + accuracy) / (1 - accuracy));
  }

  private void setGamma(double value) {
    gamma = value;
    binsPerLog = 1 / StrictMath.log(value);
  }

  @Override
  public void add(double value, long weight) {
    double size = Math.abs(value);
    if (size > Double.MAX_VALUE / gamma) {
      throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "quantileDD has no bin for %s", value);
    }
    if (size > Double.MIN_NORMAL * gamma) {
      count(
          value > 0 ? positive : negative,
          (int) (StrictMath.log(size) * binsPerLog),
          (double) weight);
    } else {
      zeros += weight;
    }
  }

  private static void count(TreeMap<Integer, Double> bins, int bin, double weight) {
    if (weight != 0 && bins.merge(bin, weight, Double::sum) == weight) {
      Heap.taking(BIN_BYTES);
    }
  }

  @Override
  public void merge(Sketch sketch) {
    LogarithmicBins other = (LogarithmicBins) sketch;
    if (other.total() == 0) {
      return;
    }
    if (total() == 0) {
      accuracy = (other.gamma - 1) / (other.gamma + 1);
      setGamma((1 + accuracy) / (1 - accuracy));
    } else if (Math.abs(gamma - other.gamma) > 1e-12 * gamma) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "states of quantileDD with different accuracies are not merged");
    }
    other.positive.forEach((bin, weight) -> count(positive, bin, weight));
    other.negative.forEach((bin, weight) -> count(negative, bin, weight));
    zeros += other.zeros;
  }

  private double total() {
    return sum(negative) + zeros + sum(positive);
  }

  private static double sum(Map<Integer, Double> bins) {
    return bins.values().stream().mapToDouble(Double::doubleValue).sum();
  }

  @Override
  public double quantile(double level) {
    double below = sum(negative);
    double total = total();
    if (total == 0) {
      return Double.NaN;
    }
    double rank = level * (total - 1);
    if (rank < below) {
      return -valueAt(negative, Math.nextDown(below - rank));
    }
    return rank < below + zeros ? 0 : valueAt(positive, rank - zeros - below);
  }

  /** The value of the first bin up to which there are more values than the rank. */
  private double valueAt(TreeMap<Integer, Double> bins, double rank) {
    double seen = 0;
    int found = 0;
    for (Map.Entry<Integer, Double> bin : bins.entrySet()) {
      seen += bin.getValue();
      found = bin.getKey();
      if (seen > rank) {
        break;
      }
    }
    return io.coppice.parts.floating.Exponentials.exp(found / binsPerLog) * (1 + accuracy);
  }

  @Override
  public void save(ByteWriter to) {
    to.u8(MAPPING).u64(Double.doubleToRawLongBits(gamma)).u64(0);
    save(positive, to.u8(POSITIVE));
    save(negative, to.u8(NEGATIVE));
    to.u8(ZEROS).u64(Double.doubleToRawLongBits(zeros));
  }

  private static void save(TreeMap<Integer, Double> bins, ByteWriter to) {
    long first = bins.isEmpty() ? Integer.MAX_VALUE : bins.firstKey();
    long range = bins.isEmpty() ? 0 : bins.lastKey() - first + 1;
    if ((range - bins.size()) * 8 <= 2L * bins.size()) {
      to.u8(DENSE).varUInt(range).varUInt(zigzag(first)).varUInt(zigzag(1));
      for (long bin = first; bin < first + range; bin++) {
        to.u64(Double.doubleToRawLongBits(bins.getOrDefault((int) bin, 0.0)));
      }
      return;
    }
    to.u8(SPARSE).varUInt(bins.size());
    long last = 0;
    for (Map.Entry<Integer, Double> bin : bins.entrySet()) {
      to.varUInt(zigzag(bin.getKey() - last)).u64(Double.doubleToRawLongBits(bin.getValue()));
      last = bin.getKey();
    }
  }

  private static long zigzag(long number) {
    return number << 1 ^ number >> 63;
  }

  private static int signed(ByteReader from) {
    long coded = from.varUInt();
    return (int) (coded >>> 1 ^ -(coded & 1));
  }

  @Override
  public void read(ByteReader from) {
    require(from.u8() == MAPPING);
    setGamma(Double.longBitsToDouble(from.u64()));
    require(gamma > 1 && Double.isFinite(gamma) && from.u64() == 0 && from.u8() == POSITIVE);
    read(from, positive);
    require(from.u8() == NEGATIVE);
    read(from, negative);
    require(from.u8() == ZEROS);
    zeros = weight(from);
  }

  private static void read(ByteReader from, TreeMap<Integer, Double> bins) {
    boolean dense = from.u8() == DENSE;
    int count = from.count("bins of a DDSketch", from.remaining() / 8);
    int first = dense ? signed(from) : 0;
    int step = dense ? signed(from) : 0;
    int bin = first - step;
    for (int i = 0; i < count; i++) {
      bin += dense ? step : signed(from);
      count(bins, bin, weight(from));
    }
  }

  private static double weight(ByteReader from) {
    double weight = Double.longBitsToDouble(from.u64());
    require(weight >= 0 && Double.isFinite(weight));
    return weight;
  }

  private static void require(boolean sound) {
    if (!sound) {
      throw new EngineException(ErrorCode.INCORRECT_DATA, "this is not a state of quantileDD");
    }
  }

  @Override
  public long heapBytes() {
    return 160 + (long) BIN_BYTES * (positive.size() + negative.size());
  }
}
