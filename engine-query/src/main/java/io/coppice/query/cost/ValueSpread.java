package io.coppice.query.cost;

/**
 * About how many values a column has, and where they lie if they are integers or times. Immutable.
 */
public final class ValueSpread {

  private final double distinct;

  /**
   * Ascending values with equally many rows between them, from the least to the greatest; or none.
   */
  private final double[] quantiles;

  ValueSpread(double distinct, double... quantiles) {
    this.distinct = Math.max(1, distinct);
    this.quantiles = quantiles;
  }

  /** So many values, which may lie anywhere. */
  public static ValueSpread of(double distinct) {
    return new ValueSpread(distinct);
  }

  /** The number of distinct values, at least 1. */
  public double distinct() {
    return distinct;
  }

  /** Those of these values that lie within the bounds of some of them. */
  public ValueSpread within(ValueSpread some) {
    return new ValueSpread(Math.max(some.distinct, distinctWithin(some)), some.quantiles);
  }

  /** As many values, which may lie anywhere. */
  public ValueSpread unbounded() {
    return new ValueSpread(distinct);
  }

  /** The probability that one of these values equals one of some others. */
  public double matchShare(ValueSpread other) {
    return Math.min(distinctWithin(other), other.distinctWithin(this)) / distinct / other.distinct;
  }

  private double distinctWithin(ValueSpread other) {
    if (quantiles.length == 0 || other.quantiles.length == 0) {
      return distinct;
    }
    double low = other.quantiles[0];
    double high = other.quantiles[other.quantiles.length - 1];
    double steps = 0;
    for (int i = 1; i < quantiles.length; i++) {
      double common = Math.min(high, quantiles[i]) - Math.max(low, quantiles[i - 1]) + 1;
      steps += Math.max(0, common) / (quantiles[i] - quantiles[i - 1] + 1);
    }
    return Math.max(1, distinct * steps / (quantiles.length - 1));
  }
}
