package io.coppice.query.cost;

import io.coppice.base.hash.IntHash;
import io.coppice.expression.keys.RowHashes;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.stream.DoubleStream;

/** Estimates the spread of a column from some of its granules. Confined to one thread. */
public final class SampledValues {
  /*
   * Each value marks the slot of its hash, and the empty slots tell how many values there were.
   * Rows of a granule are often alike, so the granule is the unit of the sample: the more values
   * occur in only one, the more there are in the granules that were not read.
   */
  private static final int SLOT_BITS = 15;
  private static final int SLOTS = 1 << SLOT_BITS;
  private static final byte IN_SEVERAL = -1;
  private static final int QUANTILES = 17;
  private static final int ROWS_OF_POINT = 128;

  /** For each slot 0, the number of its only granule, or {@link #IN_SEVERAL}. */
  private final byte[] slots = new byte[SLOTS];

  private final RowHashes hashes = new RowHashes();
  private final DoubleStream.Builder points = DoubleStream.builder();
  private long low = Long.MAX_VALUE;
  private long high = Long.MIN_VALUE;
  private int granules;
  private int used;
  private int shared;
  private long rows;

  /** Adds the values of a granule, which are borrowed. */
  public void add(Values values, int count) {
    byte granule = (byte) (1 + granules++ % Byte.MAX_VALUE);
    List<IndexedValues> keys = List.of(new IndexedValues(values, null));
    int before = used;
    long[] block = {};
    for (int first = 0; first < count; first += RowHashes.BLOCK) {
      int size = Math.min(RowHashes.BLOCK, count - first);
      block = hashes.of(keys, first, size);
      mark(block, size, granule);
      if (values instanceof Values.Longs longs) {
        addBounds(longs, first, size);
      }
    }
    if (used == before + 1 && count > ROWS_OF_POINT) {
      mark(block, 1, IN_SEVERAL); // a value that fills a granule is in its neighbours too
    }
    rows += count;
  }

  private void mark(long[] block, int size, byte granule) {
    for (int i = 0; i < size; i++) {
      int slot = (int) (IntHash.murmurFinalizer(block[i]) >>> (Long.SIZE - SLOT_BITS));
      if (slots[slot] == 0) {
        slots[slot] = granule;
        used++;
      } else if (slots[slot] != granule && slots[slot] != IN_SEVERAL) {
        slots[slot] = IN_SEVERAL;
        shared++;
      }
    }
  }

  private void addBounds(Values.Longs values, int first, int size) {
    long[] numbers = values.values();
    boolean[] nulls = values.nulls();
    for (int row = first; row < first + size; row++) {
      if (nulls == null || !nulls[row]) {
        low = Math.min(low, numbers[row]);
        high = Math.max(high, numbers[row]);
        if (row % ROWS_OF_POINT == 0) {
          points.add((double) numbers[row]);
        }
      }
    }
  }

  /** The spread of all rows, of which this share was added. It is called once. */
  public ValueSpread spread(double share) {
    double empty = Math.max(1, SLOTS - used);
    double seen = Math.min((double) rows, SLOTS * Math.log(SLOTS / empty));
    double once =
        Math.min(
            seen,
            (double) SLOTS
                * granules
                * Math.log1p((used - shared) / empty / Math.max(1, granules)));
    // The estimator of Haas and Stokes. A value of several granules counts as being in two.
    double distinct = seen / (1 - (1 - share) * once / Math.max(1, 2 * seen - once));
    if (low > high) {
      return new ValueSpread(distinct);
    }
    double[] sorted = points.add((double) low).add((double) high).build().toArray();
    Arrays.sort(sorted);
    double[] quantiles = new double[Math.min(QUANTILES, 2 + sorted.length / 8)];
    for (int i = 0; i < quantiles.length; i++) {
      quantiles[i] = sorted[i * (sorted.length - 1) / (quantiles.length - 1)];
    }
    return new ValueSpread(Math.min(distinct, (double) high - (double) low + 1), quantiles);
  }
}
