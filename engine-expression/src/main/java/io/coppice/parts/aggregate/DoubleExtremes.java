package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code min} and {@code max} of floats: NaN gives way to any number. */
final class DoubleExtremes extends BlockAggregator {
  private final boolean greatest;
  private final int width;

  /** NaN where there was no row. */
  private double[] best = new double[0];

  private boolean[] seen = new boolean[0];
  private final double[] values = new double[NumberVectors.BLOCK];

  DoubleExtremes(DataType type, boolean greatest) {
    super(type);
    this.greatest = greatest;
    this.width = type.widthBytes();
  }

  @Override
  void grow(int groups) {
    int before = best.length;
    if (groups > before) {
      int size = capacity(before, groups);
      best = Heap.copyOf(best, size);
      Arrays.fill(best, before, size, Double.NaN);
      seen = Heap.copyOf(seen, size);
    }
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    arguments.get(0).numbers(PlainType.FLOAT64).read(first, values, size);
  }

  @Override
  void addRun(int group, int from, int to) {
    int next = from;
    while (next < to && Double.isNaN(best[group])) {
      take(group, values[next++]);
    }
    double now = best[group];
    for (int i = next; greatest && i < to; i++) {
      if (values[i] > now) {
        now = values[i];
      }
    }
    for (int i = next; !greatest && i < to; i++) {
      if (values[i] < now) {
        now = values[i];
      }
    }
    best[group] = now;
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    double[] all = best;
    boolean up = greatest;
    for (int i = from; i < to; i++) {
      int group = groups[first + i];
      if (group >= 0 && !(up ? values[i] <= all[group] : values[i] >= all[group])) {
        take(group, values[i]);
      }
    }
  }

  private void take(int group, double value) {
    double now = best[group];
    if (Double.isNaN(now) || (greatest ? value > now : value < now)) {
      best[group] = value;
      seen[group] = true;
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    DoubleExtremes theirs = (DoubleExtremes) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.seen[i]) {
        take(groups[i], theirs.best[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u8(seen[group] ? 1 : 0);
    if (seen[group]) {
      NumberVectors.write(best[group], width, to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    if (from.u8() != 0) {
      take(group, NumberVectors.readFloat(from, width));
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(best, Double.NaN);
    Arrays.fill(seen, false);
    return true;
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return 9L * best.length;
  }

  @Override
  Values results(int groups) {
    double[] results = Heap.doubles(groups);
    Arrays.setAll(results, group -> seen[group] ? best[group] : 0);
    return Results.of(results, groups, type());
  }
}
