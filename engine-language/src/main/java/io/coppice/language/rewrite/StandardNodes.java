package io.coppice.language.rewrite;

/**
 * The names by which a tree of the standard dialect has what ClickHouse's text cannot say. Binding
 * the statement removes all of them.
 */
public final class StandardNodes {
  /** A call with the digits of a decimal literal, as a string. */
  public static final String DECIMAL = "standard decimal";

  /** A call with a value, the name of a type and, for VARCHAR(n), its length. */
  public static final String CAST = "standard cast";

  /** The operator {@code ||}. */
  public static final String CONCAT = "standard concat";

  /** EXTRACT, with its unit as a string. */
  public static final String EXTRACT = "standard extract";

  /** The operator AT TIME ZONE. */
  public static final String AT_ZONE = "standard at time zone";

  /** A column's setting: the n of VARCHAR(n). */
  public static final String LENGTH = "standard length";

  /** A column's setting: it says neither NULL nor NOT NULL. */
  public static final String MAY_BE_NULL = "standard nullable";

  private StandardNodes() {}

  /** Whether the name of a function or a setting is one of these. */
  public static boolean isOne(String name) {
    return name.startsWith("standard ");
  }
}
