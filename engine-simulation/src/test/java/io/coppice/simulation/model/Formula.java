package io.coppice.simulation.model;

import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An expression of a default, an UPDATE or a TTL: a constant, or a column plus a constant.
 *
 * @param column empty for a constant. Its NULL counts as 0
 */
record Formula(String column, long constant) {
  private static final Pattern TEXT =
      Pattern.compile(
          "(?:toDateTime\\()?(?:(?:ifNull\\()?(\\w+)(?:, 0\\))? \\+ )?(-?\\d+|NULL)\\)?");

  static Formula parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException("the model cannot evaluate " + text);
    }
    return new Formula(parts.group(1) == null ? "" : parts.group(1), number(parts.group(2)));
  }

  static long number(String text) {
    return text.equalsIgnoreCase("NULL") ? Row.NULL : Long.parseLong(text);
  }

  long of(ToLongFunction<String> row) {
    long input = column.isEmpty() ? 0 : row.applyAsLong(column);
    return (input == Row.NULL ? 0 : input) + constant;
  }

  Formula renamed(String from, String to) {
    return column.equals(from) ? new Formula(to, constant) : this;
  }
}
