package io.coppice.parts.expression;

/** Conditions as flags. Stateless. */
final class Choices {
  private Choices() {}

  /** For each of so many rows, whether an integer is neither 0 nor NULL. Not to be changed. */
  static boolean[] truths(Values values, int rows) {
    NumberBuffer numbers = ((Values.Longs) values).buffer();
    boolean[] truths =
        numbers.flags != null && numbers.size == rows
            ? numbers.flags
            : Loops.copy(numbers, NumberBuffer.allocate(NumberBuffer.FLAGS, rows)).flags;
    boolean[] nulls = NullFlags.of(values, rows);
    if (nulls == null) {
      return truths;
    }
    boolean[] known = truths.clone();
    for (int i = 0; i < rows; i++) {
      known[i] &= !nulls[i];
    }
    return known;
  }
}
