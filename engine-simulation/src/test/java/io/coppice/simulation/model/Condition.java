package io.coppice.simulation.model;

import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A comparison of a column with a constant: {@code a = 3}, {@code a < 3} or {@code a % 2 = 1}.
 *
 * @param column empty for the condition {@code 1}
 */
record Condition(String column, String operator, long constant) {
  private static final Pattern TEXT = Pattern.compile("\\(?(\\w+) (=|<|% 2\\)? =) (-?\\d+)");

  static Condition parse(String text) {
    if (text.equals("1")) {
      return new Condition("", "", 0);
    }
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException("the model cannot evaluate " + text);
    }
    return new Condition(
        parts.group(1), parts.group(2).substring(0, 1), Long.parseLong(parts.group(3)));
  }

  boolean holds(ToLongFunction<String> row) {
    if (column.isEmpty()) {
      return true;
    }
    long value = row.applyAsLong(column);
    return value != Row.NULL
        && switch (operator) {
          case "=" -> value == constant;
          case "<" -> value < constant;
          default -> value % 2 == constant;
        };
  }

  Condition renamed(String from, String to) {
    return column.equals(from) ? new Condition(to, operator, constant) : this;
  }
}
