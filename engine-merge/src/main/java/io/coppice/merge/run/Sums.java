package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;

/**
 * One sum a group, in the type of what is summed: what does not fit wraps round. NULL is left out;
 * where there is nothing else the sum is NULL. Confined to one thread.
 */
interface Sums {
  /** Makes room for groups; new ones are 0. */
  void grow(int groupCount);

  /**
   * Adds {@code count} values from {@code start} on.
   *
   * @param groups of the values, from {@code n} on
   */
  void add(Values values, int start, int count, int[] groups, int n);

  /** Whether the sum is 0, or there is none. */
  boolean isZero(int group);

  /** Whether the sum is the default of the column: NULL where there can be NULL, else 0. */
  default boolean isDefault(int group) {
    return isZero(group);
  }

  /** The sums of some groups, in new arrays. */
  Values results(int[] groups);

  /** Forgets the first groups. */
  void forget(int groupCount);

  /** Whether ClickHouse sums values of a type. */
  static boolean takes(DataType type) {
    return type.bare().isNumber();
  }

  /** Sums of no groups, for a column. */
  static Sums of(DataType type) {
    return of(type, false);
  }

  /**
   * Sums of no groups, for values of a map: up to 64 bits are summed in 64 bits, and cut to their
   * type when they are written.
   */
  static Sums ofMap(DataType type) {
    return of(type, true);
  }

  private static Sums of(DataType type, boolean wide) {
    DataType value = type.bare();
    Sums sums;
    if (value instanceof PlainType plain && plain.floating()) {
      sums = new FloatSums(plain, wide ? PlainType.FLOAT64 : plain);
    } else {
      sums = value.widthBytes() > 8 ? new WideIntegerSums(value) : new IntegerSums(value, wide);
    }
    return type.storage().nullable() ? new NullableSums(sums) : sums;
  }
}
