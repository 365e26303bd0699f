package io.coppice.expression.keys;

import io.coppice.parts.expression.Values;
import java.util.Arrays;

/**
 * Compares values as keys: NULL equals NULL, and floats are equal when their bits are. Stateless.
 */
public final class RowEquality {
  private RowEquality() {}

  /** Whether a row of some values equals a row of others of the same type. */
  public static boolean equal(Values x, int a, Values y, int b) {
    if (x.isNull(a) || y.isNull(b)) {
      return x.isNull(a) && y.isNull(b);
    }
    if (x instanceof Values.Longs longs) {
      return longs.buffer().get(a) == ((Values.Longs) y).buffer().get(b);
    }
    if (x instanceof Values.Strings left) {
      Values.Strings right = (Values.Strings) y;
      return Arrays.equals(
          left.bytes, left.from(a), left.to(a), right.bytes, right.from(b), right.to(b));
    }
    if (x instanceof Values.Doubles doubles) {
      return Double.doubleToRawLongBits(doubles.buffer().getDouble(a))
          == Double.doubleToRawLongBits(((Values.Doubles) y).buffer().getDouble(b));
    }
    if (x instanceof Values.Bigs bigs) {
      return equalBigs(bigs, a, (Values.Bigs) y, b);
    }
    return x instanceof Values.Lists lists
        ? equalLists(lists, a, (Values.Lists) y, b)
        : equalTuples((Values.Tuples) x, a, (Values.Tuples) y, b);
  }

  private static boolean equalBigs(Values.Bigs x, int a, Values.Bigs y, int b) {
    for (int index = 0; index < 4; index++) {
      if (x.word(a, index) != y.word(b, index)) {
        return false;
      }
    }
    return true;
  }

  private static boolean equalLists(Values.Lists x, int a, Values.Lists y, int b) {
    int size = x.length(a);
    boolean equal = size == y.length(b);
    for (int i = 0; equal && i < size; i++) {
      equal = equal(x.elements, x.from(a) + i, y.elements, y.from(b) + i);
    }
    return equal;
  }

  private static boolean equalTuples(Values.Tuples x, int a, Values.Tuples y, int b) {
    for (int i = 0; i < x.elements.size(); i++) {
      if (!equal(x.elements.get(i), x.at(a), y.elements.get(i), y.at(b))) {
        return false;
      }
    }
    return true;
  }
}
