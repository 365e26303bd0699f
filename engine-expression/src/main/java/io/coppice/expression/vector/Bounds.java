package io.coppice.expression.vector;

/**
 * Two numbers between which all integers of a column lie, those under NULL too. They are compared
 * with a sign, also where the type has none. No row need have either.
 */
public record Bounds(long min, long max) {
  /** The bounds of all 64-bit numbers. */
  public static final Bounds ALL = new Bounds(Long.MIN_VALUE, Long.MAX_VALUE);

  /** How many numbers lie within, or {@link Long#MAX_VALUE} if they are more. */
  public long count() {
    long span = max - min;
    return span < 0 || span == Long.MAX_VALUE ? Long.MAX_VALUE : span + 1;
  }

  public boolean contains(Bounds other) {
    return min <= other.min && other.max <= max;
  }

  public Bounds union(Bounds other) {
    return new Bounds(Math.min(min, other.min), Math.max(max, other.max));
  }

  /**
   * The bounds of a sum.
   *
   * @throws ArithmeticException if it may not fit into 64 bits
   */
  public Bounds plus(Bounds other) {
    return new Bounds(Math.addExact(min, other.min), Math.addExact(max, other.max));
  }

  /**
   * The bounds of a difference.
   *
   * @throws ArithmeticException if it may not fit into 64 bits
   */
  public Bounds minus(Bounds other) {
    return new Bounds(Math.subtractExact(min, other.max), Math.subtractExact(max, other.min));
  }

  /**
   * The bounds of a product.
   *
   * @throws ArithmeticException if it may not fit into 64 bits
   */
  public Bounds times(Bounds other) {
    return times(other.min).union(times(other.max));
  }

  /** As {@link #times(Bounds)}, for one factor. */
  public Bounds times(long factor) {
    long one = Math.multiplyExact(min, factor);
    long other = Math.multiplyExact(max, factor);
    return new Bounds(Math.min(one, other), Math.max(one, other));
  }

  /** Whether any sum of up to so many of the numbers fits into 64 bits. */
  public boolean sumFits(int count) {
    long most = Long.MAX_VALUE / Math.max(1, count);
    return min >= -most && max <= most;
  }
}
