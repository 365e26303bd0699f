package io.coppice.engine.scan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A condition on the rows of a {@link TableScan}, with SQL's meaning: a comparison with NULL is
 * neither true nor false, and only rows for which the condition is true pass.
 *
 * <pre>{@code
 * Filter.and(Filter.in("country", List.of("DE", "FR")), Filter.atLeast("day", LocalDate.of(2026, 1, 1)))
 * }</pre>
 *
 * <p>Values are compared by what they mean, so {@code less("a_uint8", 300)} and {@code
 * greater("an_int", 1.5)} are right. Numeric columns take any {@link Number}, dates a {@link
 * LocalDate}, DateTime and DateTime64 an {@link Instant} or a {@link LocalDateTime} in the column's
 * zone. Strings take a {@link String} or {@code byte[]} and are ordered by their bytes. Enums are
 * compared by their names. {@link TableScan#exactness} tells how a filter is applied. Immutable.
 */
public sealed interface Filter {
  /** How a column is compared with a value. */
  enum Operator {
    EQUAL("="),
    NOT_EQUAL("!="),
    LESS("<"),
    AT_MOST("<="),
    GREATER(">"),
    AT_LEAST(">=");

    private final String symbol;

    Operator(String symbol) {
      this.symbol = symbol;
    }

    /** The operator that holds where this one does not. */
    Operator opposite() {
      return switch (this) {
        case EQUAL -> NOT_EQUAL;
        case NOT_EQUAL -> EQUAL;
        case LESS -> AT_LEAST;
        case AT_MOST -> GREATER;
        case GREATER -> AT_MOST;
        case AT_LEAST -> LESS;
      };
    }

    /** Whether it holds for the result of comparing a column's value with the filter's. */
    boolean holds(int order) {
      return switch (this) {
        case EQUAL -> order == 0;
        case NOT_EQUAL -> order != 0;
        case LESS -> order < 0;
        case AT_MOST -> order <= 0;
        case GREATER -> order > 0;
        case AT_LEAST -> order >= 0;
      };
    }
  }

  /** A column compared with a value, which is not null. */
  record Comparison(String column, Operator operator, Object value) implements Filter {
    public Comparison {
      requireValue(column, value);
    }

    @Override
    public String toString() {
      return column + " " + operator.symbol + " " + text(value);
    }
  }

  /** {@code column IN (values)}; no value is null. */
  record In(String column, List<?> values) implements Filter {
    public In {
      values.forEach(value -> requireValue(column, value));
      values = List.copyOf(values);
    }

    @Override
    public String toString() {
      return values.stream()
          .map(Filter::text)
          .collect(Collectors.joining(", ", column + " IN (", ")"));
    }
  }

  /** {@code column LIKE pattern}. A backslash escapes {@code %}, {@code _} and itself. */
  record Like(String column, String pattern) implements Filter {
    @Override
    public String toString() {
      return column + " LIKE " + text(pattern);
    }
  }

  /** {@code column IS NULL}. */
  record IsNull(String column) implements Filter {
    @Override
    public String toString() {
      return column + " IS NULL";
    }
  }

  /** All of some filters; true if there are none. */
  record And(List<Filter> filters) implements Filter {
    public And {
      filters = List.copyOf(filters);
    }

    @Override
    public String toString() {
      return filters.isEmpty() ? "TRUE" : joined(filters, " AND ");
    }
  }

  /** Any of some filters; false if there are none. */
  record Or(List<Filter> filters) implements Filter {
    public Or {
      filters = List.copyOf(filters);
    }

    @Override
    public String toString() {
      return filters.isEmpty() ? "FALSE" : joined(filters, " OR ");
    }
  }

  /** True where a filter is false. */
  record Not(Filter filter) implements Filter {
    @Override
    public String toString() {
      return "NOT " + filter;
    }
  }

  /** An expression in ClickHouse's dialect, with ClickHouse's meaning. */
  record Sql(Expression condition) implements Filter {
    @Override
    public String toString() {
      return "(" + condition.text() + ")";
    }
  }

  /** {@code column = value}. */
  static Filter equal(String column, Object value) {
    return new Comparison(column, Operator.EQUAL, value);
  }

  /** {@code column != value}. */
  static Filter notEqual(String column, Object value) {
    return new Comparison(column, Operator.NOT_EQUAL, value);
  }

  /** {@code column < value}. */
  static Filter less(String column, Object value) {
    return new Comparison(column, Operator.LESS, value);
  }

  /** {@code column <= value}. */
  static Filter atMost(String column, Object value) {
    return new Comparison(column, Operator.AT_MOST, value);
  }

  /** {@code column > value}. */
  static Filter greater(String column, Object value) {
    return new Comparison(column, Operator.GREATER, value);
  }

  /** {@code column >= value}. */
  static Filter atLeast(String column, Object value) {
    return new Comparison(column, Operator.AT_LEAST, value);
  }

  /** {@code column BETWEEN low AND high}. */
  static Filter between(String column, Object low, Object high) {
    return and(atLeast(column, low), atMost(column, high));
  }

  /** {@code column IN (values)}. */
  static Filter in(String column, Collection<?> values) {
    return new In(column, new ArrayList<>(values));
  }

  /** See {@link Like}. */
  static Filter like(String column, String pattern) {
    return new Like(column, pattern);
  }

  /** Strings that begin with a text, which is no pattern. */
  static Filter startsWith(String column, String text) {
    return like(column, escaped(text) + "%");
  }

  /** Strings that end with a text, which is no pattern. */
  static Filter endsWith(String column, String text) {
    return like(column, "%" + escaped(text));
  }

  /** Strings that contain a text, which is no pattern. */
  static Filter contains(String column, String text) {
    return like(column, "%" + escaped(text) + "%");
  }

  /** {@code column IS NULL}. */
  static Filter isNull(String column) {
    return new IsNull(column);
  }

  /** {@code column IS NOT NULL}. */
  static Filter isNotNull(String column) {
    return not(isNull(column));
  }

  /** All of the filters. */
  static Filter and(Filter... filters) {
    return new And(List.of(filters));
  }

  /** Any of the filters. */
  static Filter or(Filter... filters) {
    return new Or(List.of(filters));
  }

  /** True where a filter is false. */
  static Filter not(Filter filter) {
    return new Not(filter);
  }

  /** An expression in ClickHouse's dialect, such as {@code has(tags, 'new')}. */
  static Filter sql(String condition) {
    return new Sql(Parser.expression(condition));
  }

  private static void requireValue(String column, Object value) {
    if (value == null) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "a filter compares %s with null; use Filter.isNull", column);
    }
  }

  private static String escaped(String text) {
    return text.replace("\\", "\\\\").replace("%", "\\%").replace("_", "\\_");
  }

  private static String joined(List<Filter> filters, String word) {
    return filters.stream().map(Filter::toString).collect(Collectors.joining(word, "(", ")"));
  }

  private static String text(Object value) {
    if (value instanceof byte[] bytes) {
      return "x'" + HexFormat.of().formatHex(bytes) + "'";
    }
    return value instanceof Number || value instanceof Boolean
        ? value.toString()
        : new Literal.StringLiteral(value.toString()).text();
  }
}
