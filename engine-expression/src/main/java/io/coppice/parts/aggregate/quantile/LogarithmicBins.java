package io.coppice.parts.aggregate.quantile;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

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
public final class LogarithmicBins implements Sketch {
  private static final int MAPPING = 2;
  private static final int POSITIVE = 1;
  private static final int NEGATIVE = 3;
  private static final int ZEROS = 4;
  private static final int DENSE = 12;
  private static final int SPARSE = 4;

  private final Bins positive = new Bins();
  private final Bins negative = new Bins();
  private double accuracy;
  private double gamma;
  private double binsPerLog;
  private double zeros;

  public LogarithmicBins(double accuracy) {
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
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "quantileDD cannot store the value %s, whose magnitude is too large; filter out"
              + " such values, or use another quantile function",
          value);
    }
    if (size > Double.MIN_NORMAL * gamma) {
      count(value > 0 ? positive : negative, bin(size), (double) weight);
    } else {
      zeros += weight;
    }
  }

  /** The fast logarithm may differ in its last bit, which matters only at the edge of a bin. */
  private int bin(double size) {
    double place = Math.log(size) * binsPerLog;
    boolean atEdge = Math.abs(place - Math.rint(place)) <= Math.abs(place) * 0x1p-45;
    return (int) (atEdge ? StrictMath.log(size) * binsPerLog : place);
  }

  private static void count(Bins bins, int bin, double weight) {
    if (weight != 0) {
      bins.addWeight(bin, weight);
    }
  }

  @Override
  public void merge(Sketch sketch) {
    LogarithmicBins other = (LogarithmicBins) sketch;
    if (other.isEmpty()) {
      return;
    }
    if (isEmpty()) {
      accuracy = (other.gamma - 1) / (other.gamma + 1);
      setGamma((1 + accuracy) / (1 - accuracy));
    } else if (Math.abs(gamma - other.gamma) > 1e-12 * gamma) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "states of quantileDD with different accuracies cannot be merged; compute all states with the same accuracy");
    }
    positive.addAll(other.positive, true);
    negative.addAll(other.negative, true);
    zeros += other.zeros;
  }

  private boolean isEmpty() {
    return positive.size() == 0 && negative.size() == 0 && zeros == 0;
  }

  @Override
  public double quantile(double level) {
    double below = negative.totalWeight();
    double total = below + zeros + positive.totalWeight();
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
  private double valueAt(Bins bins, double rank) {
    double seen = 0;
    int found = 0;
    for (int bin : bins.numbers()) {
      seen += bins.weight(bin);
      found = bin;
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

  private static void save(Bins bins, ByteWriter to) {
    int[] numbers = bins.numbers();
    long first = numbers.length == 0 ? Integer.MAX_VALUE : numbers[0];
    long range = numbers.length == 0 ? 0 : numbers[numbers.length - 1] - first + 1;
    if ((range - bins.size()) * 8 <= 2L * bins.size()) {
      to.u8(DENSE).varUInt(range).varUInt(zigzag(first)).varUInt(zigzag(1));
      for (long bin = first; bin < first + range; bin++) {
        to.u64(Double.doubleToRawLongBits(bins.weight((int) bin)));
      }
      return;
    }
    to.u8(SPARSE).varUInt(bins.size());
    long last = 0;
    for (int bin : numbers) {
      to.varUInt(zigzag(bin - last)).u64(Double.doubleToRawLongBits(bins.weight(bin)));
      last = bin;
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

  private static void read(ByteReader from, Bins bins) {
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
      throw new EngineException(
          ErrorCode.INCORRECT_DATA,
          "a state of quantileDD is damaged, or the value is not such a state; compute the state again from the original rows");
    }
  }

  @Override
  public long heapBytes() {
    return 64 + positive.heapBytes() + negative.heapBytes();
  }
}
