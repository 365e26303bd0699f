package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * {@code histogram}, after Ben-Haim and Tom-Tov: weighted points, of which the nearest are joined
 * when there are twice as many as bins.
 */
final class Histograms extends ObjectStates<Histograms.State> {
  static final int MAX_BINS = 250;
  static final DataType TYPE =
      new DataType.ArrayType(
          new DataType.TupleType(
              Collections.nCopies(3, new DataType.Element(Optional.empty(), PlainType.FLOAT64))));

  private static final int POINT_BYTES = 40;

  private final DataType argument;
  private final int bins;
  private double[] values;

  private record Point(double mean, double weight) {
    Point with(Point next) {
      double both = weight + next.weight;
      return new Point(mean + next.weight * (next.mean - mean) / both, both);
    }
  }

  /** The points of a group and the range of its values. */
  static final class State {
    private double lowest = Double.MAX_VALUE;
    private double highest = -Double.MAX_VALUE;
    private final List<Point> points = new ArrayList<>();
  }

  Histograms(DataType argument, int bins) {
    super(TYPE);
    this.argument = argument;
    this.bins = bins;
  }

  @Override
  Class<State> stateClass() {
    return State.class;
  }

  @Override
  State empty() {
    return new State();
  }

  @Override
  void read(List<BatchColumn> columns, int rows) {
    values = reals(columns.get(0), argument, rows);
  }

  @Override
  void addRow(State state, int row) {
    add(state, new Point(values[row], 1));
  }

  private void add(State state, Point point) {
    if (!Double.isFinite(point.mean)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA, "histogram of %s: it takes finite numbers", point.mean);
    }
    int before = state.points.size();
    state.points.add(point);
    state.lowest = Math.min(state.lowest, point.mean);
    state.highest = Math.max(state.highest, point.mean);
    if (state.points.size() >= 2 * bins) {
      reduce(state.points);
    }
    took((long) POINT_BYTES * (state.points.size() - before));
  }

  /** Sorts, and joins the nearest neighbours until there is at most a point for each bin. */
  private void reduce(List<Point> points) {
    points.sort(Comparator.comparingDouble(Point::mean));
    double[] gaps = new double[points.size()];
    for (int i = 0; i + 1 < gaps.length; i++) {
      gaps[i] = gap(points, i);
    }
    while (points.size() > bins) {
      int nearest = 0;
      for (int i = 1, end = points.size() - 1; i < end; i++) {
        nearest = gaps[i] < gaps[nearest] ? i : nearest;
      }
      join(points, nearest);
      System.arraycopy(gaps, nearest + 1, gaps, nearest, points.size() - nearest);
      for (int i = Math.max(0, nearest - 1); i <= nearest && i + 1 < points.size(); i++) {
        gaps[i] = gap(points, i);
      }
    }
  }

  private static double gap(List<Point> points, int left) {
    return points.get(left + 1).mean - points.get(left).mean;
  }

  private static void join(List<Point> points, int left) {
    points.set(left, points.get(left).with(points.remove(left + 1)));
  }

  @Override
  void addState(State state, State other) {
    state.lowest = Math.min(state.lowest, other.lowest);
    state.highest = Math.max(state.highest, other.highest);
    other.points.forEach(point -> add(state, point));
  }

  @Override
  void result(State state, ByteWriter to) {
    List<Point> points = new ArrayList<>(state.points);
    reduce(points);
    // Points that differ by rounding alone make one bin.
    int left = 0;
    while (left + 1 < points.size()) {
      double mean = points.get(left).mean;
      double next = points.get(left + 1).mean;
      if (mean + Math.abs(10 * (mean + next) * Math.ulp(1.0)) >= next) {
        join(points, left);
      } else {
        left++;
      }
    }
    to.u64(points.size());
    for (int i = 0; i < points.size(); i++) {
      Point point = points.get(i);
      Point below = points.get(Math.max(0, i - 1));
      Point above = points.get(Math.min(points.size() - 1, i + 1));
      real(i == 0 ? state.lowest : (point.mean + below.mean) / 2, to);
      real(i + 1 == points.size() ? state.highest : (point.mean + above.mean) / 2, to);
      real((below.weight + 6 * point.weight + above.weight) / 8, to);
    }
  }

  @Override
  void saveState(State state, ByteWriter to) {
    real(state.lowest, to);
    real(state.highest, to);
    to.varUInt(state.points.size());
    for (Point point : state.points) {
      real(point.mean, to);
      real(point.weight, to);
    }
  }

  @Override
  void loadState(State state, ByteReader from) {
    state.lowest = number(from);
    state.highest = number(from);
    for (int left = from.count("points of a histogram", 2 * bins); left > 0; left--) {
      add(state, new Point(number(from), number(from)));
    }
  }

  private static double number(ByteReader from) {
    return NumberVectors.readFloat(from, Double.BYTES);
  }
}
