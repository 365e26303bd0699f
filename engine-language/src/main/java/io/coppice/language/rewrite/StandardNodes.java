package io.coppice.language.rewrite;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;

/**
 * The names by which a tree of the standard dialect has what ClickHouse's text cannot say. Binding
 * the statement removes all of them.
 */
public final class StandardNodes {
  /** A call with the digits of a decimal literal, as a string. */
  public static final String DECIMAL = "standard decimal";

  /** A call with a value, the name of a type and, for VARCHAR(n), its length. */
  public static final String CAST = "standard cast";

  /** As {@link #CAST}, but NULL where that fails. */
  public static final String TRY_CAST = "standard try_cast";

  /** A call with a value, which is taken as a condition. */
  public static final String TRUTH = "standard truth";

  /** A call with a value. ClickHouse sorts its result as the standard sorts the value. */
  public static final String SORT_KEY = "standard sort key";

  /** The only item of a subquery in FROM that stands for joins in brackets. */
  public static final String JOINS = "standard joins";

  /** The operator {@code ||}. */
  public static final String CONCAT = "standard concat";

  /** EXTRACT, with its unit as a string. */
  public static final String EXTRACT = "standard extract";

  /** The text of an interval, and the names of its first and last unit if it has those. */
  public static final String INTERVAL = "standard interval";

  /** The operator AT TIME ZONE. */
  public static final String AT_ZONE = "standard at time zone";

  /** A column's setting: the n of VARCHAR(n). */
  public static final String LENGTH = "standard length";

  /** A column's setting: true for SET NOT NULL or a type like TEXT[], false for DROP NOT NULL. */
  public static final String NOT_NULL = "standard not null";

  /** A view's setting: the text of its statement. */
  public static final String SOURCE = "standard source";

  /** The name of the table of a DROP INDEX that names none. */
  public static final String ANY_TABLE = "standard any table";

  /** A column's setting: it says neither NULL nor NOT NULL. */
  public static final String MAY_BE_NULL = "standard nullable";

  private static final String PREFIX = "standard ";

  private StandardNodes() {}

  /** An operator that ClickHouse lacks, such as {@code ~} or {@code SIMILAR TO}. */
  public static Expression operator(String sign, Expression... operands) {
    return FunctionCall.of(PREFIX + sign, operands);
  }

  /** The sign of such an operator. Another name stays as it is. */
  public static String sign(String name) {
    return isOne(name) ? name.substring(PREFIX.length()) : name;
  }

  /** Whether the name of a function or a setting is one of these. */
  public static boolean isOne(String name) {
    return name.startsWith(PREFIX);
  }
}
