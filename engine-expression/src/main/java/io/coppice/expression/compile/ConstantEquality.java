package io.coppice.expression.compile;

import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.stream.IntStream;

/** Compares constants of one type exactly: NULL equals NULL, and 0 differs from -0. Stateless. */
public final class ConstantEquality {
  private ConstantEquality() {}

  /** Whether no function can tell two constants apart. */
  public static boolean same(Values one, Values other) {
    return one.equals(other) || same(one, 0, other, 0);
  }

  private static boolean same(Values one, int row, Values other, int otherRow) {
    if (one.isNull(row) || other.isNull(otherRow)) {
      return one.isNull(row) && other.isNull(otherRow);
    }
    if (one instanceof Values.Longs a && other instanceof Values.Longs b) {
      return a.buffer().get(a.at(row)) == b.buffer().get(b.at(otherRow));
    }
    if (one instanceof Values.Doubles a && other instanceof Values.Doubles b) {
      return Double.doubleToRawLongBits(a.values()[a.at(row)])
          == Double.doubleToRawLongBits(b.values()[b.at(otherRow)]);
    }
    if (one instanceof Values.Bigs a && other instanceof Values.Bigs b) {
      return a.values()[a.at(row)].equals(b.values()[b.at(otherRow)]);
    }
    if (one instanceof Values.Strings a && other instanceof Values.Strings b) {
      return Arrays.equals(
          a.bytes, a.from(row), a.to(row), b.bytes, b.from(otherRow), b.to(otherRow));
    }
    if (one instanceof Values.Lists a && other instanceof Values.Lists b) {
      return a.length(row) == b.length(otherRow)
          && IntStream.range(0, a.length(row))
              .allMatch(i -> same(a.elements, a.from(row) + i, b.elements, b.from(otherRow) + i));
    }
    return one instanceof Values.Tuples a
        && other instanceof Values.Tuples b
        && a.elements.size() == b.elements.size()
        && IntStream.range(0, a.elements.size())
            .allMatch(i -> same(a.elements.get(i), a.at(row), b.elements.get(i), b.at(otherRow)));
  }
}
