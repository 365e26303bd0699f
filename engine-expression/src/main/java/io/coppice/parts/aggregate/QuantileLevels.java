package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.Offsets;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.quantile.LongSegment;
import io.coppice.parts.aggregate.quantile.RankSelection;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The levels of a quantile function, and the form of its result.
 *
 * @param argument type of the values
 * @param element type of one quantile
 * @param levels from 0 to 1
 * @param choice how a quantile follows from the sorted values
 * @param several whether the results of all levels are wanted as an array
 */
record QuantileLevels(
    DataType argument, DataType element, List<Double> levels, Choice choice, boolean several) {
  /** How a quantile follows from the sorted values. */
  enum Choice {
    /** The weighted mean of two neighbours. */
    BETWEEN,
    /** A point between two neighbours, rounded as by {@code quantileExactInclusive}. */
    INCLUSIVE,
    /** The same, as by {@code quantileExactExclusive}. */
    EXCLUSIVE,
    /** A value itself; the higher of two medians. */
    HIGH,
    /** A value itself; the lower of two medians. */
    LOW;

    boolean exact() {
      return this == HIGH || this == LOW;
    }
  }

  QuantileLevels {
    levels = List.copyOf(levels);
  }

  static QuantileLevels of(DataType argument, List<Double> levels, Choice choice, boolean several) {
    boolean number = TypePredicates.integer(argument) || argument.isFloat();
    DataType element = choice.exact() || !number ? argument : PlainType.FLOAT64;
    return new QuantileLevels(argument, element, levels, choice, several);
  }

  /** The type of the results. */
  DataType type() {
    return several ? new ArrayType(element) : element;
  }

  /**
   * Fills an empty vector with the quantiles of groups.
   *
   * @param valuesOf the last segment of each group's values; null where it has none
   */
  Values results(int groups, IntFunction<LongSegment> valuesOf, Threads threads) {
    OrderedValues values = new OrderedValues(argument);
    int count = levels.size();
    long[] whole = Heap.longs(Math.multiplyExact(groups, count));
    double[] fractions = Heap.doubles(groups * count);
    threads.forRanges(
        groups,
        (first, end) -> {
          RankSelection selection = new RankSelection();
          for (int group = first; group < end; group++) {
            long size = selection.among(valuesOf.apply(group));
            Cancellation.spend(size);
            for (int i = 0; i < count; i++) {
              int place = group * count + i;
              double level = levels.get(i);
              if (size == 0) {
                fractions[place] = ofNothing();
              } else if (choice.exact()) {
                boolean lower = choice == Choice.LOW && level == 0.5 && size % 2 == 0;
                long value =
                    selection.at(Math.min(size - 1, (long) (level * size) - (lower ? 1 : 0)));
                whole[place] = values.plain(value);
                fractions[place] = values.number(value);
              } else {
                fractions[place] =
                    choice == Choice.BETWEEN
                        ? between(values, selection, size, level)
                        : atRank(
                            values,
                            selection,
                            choice == Choice.INCLUSIVE
                                ? level * (size - 1) + 1
                                : Math.max(1, Math.min((double) size, level * (size + 1))));
                whole[place] = (long) fractions[place];
              }
            }
          }
        });
    return results(groups, whole, fractions);
  }

  /** The quantile of no floats, as 26.7 has it. */
  double ofNothing() {
    return choice != Choice.BETWEEN && several ? 0 : Double.NaN;
  }

  /** The results from a number for each group and level: the floats if the results are floats. */
  Values results(int groups, long[] whole, double[] fractions) {
    int count = groups * levels.size();
    Values results =
        element.isFloat()
            ? Results.of(fractions, count, element)
            : Results.of(whole, count, element);
    return several ? Results.arrays(Offsets.even(groups, levels.size()), results) : results;
  }

  /** The point at a rank from 1 to the size. */
  private static double atRank(OrderedValues values, RankSelection selection, double rank) {
    long whole = (long) rank;
    double low = values.number(selection.at(whole - 1));
    return rank == (double) whole || Double.isInfinite(low)
        ? low
        : low + (rank - whole) * (values.number(selection.at(whole)) - low);
  }

  private static double between(
      OrderedValues values, RankSelection selection, long size, double level) {
    double index = Math.max(0, Math.min(size - 1.0, level * (size - 1)));
    long left = (long) index;
    long right = left + 1;
    if (index == (double) left) { // the neighbour may be missing, or infinite

      return values.number(selection.at(left));
    }
    return values.number(selection.at(left)) * (right - index)
        + values.number(selection.at(right)) * (index - left);
  }
}
