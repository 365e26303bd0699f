package io.coppice.query.exec;

import io.coppice.language.statement.Join;
import io.coppice.parts.expression.TypedExpression;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a hash join computes. The right side is built into a table, and the left side probes it.
 *
 * @param kind INNER, LEFT, RIGHT or FULL
 * @param keys none for a join in which every pair of rows is tried
 * @param closest for ASOF, which partner of those with equal keys counts
 * @param condition what else a pair must fulfil, over columns of both sides
 * @param filled left columns that take the value of a right one where there is no left row
 * @param stored the columns of the right side, with the types that they have in the result
 * @param columns of the result; each has the name of a column of one side
 * @param onlyEqualities whether the condition, if there is one, just compares further keys
 */
public record JoinSpec(
    Join.Kind kind,
    Join.Strictness strictness,
    List<Key> keys,
    Optional<Closest> closest,
    Optional<TypedExpression> condition,
    Map<String, String> filled,
    List<OutputColumn> stored,
    List<OutputColumn> columns,
    boolean onlyEqualities) {

  /** A join whose condition compares no keys. */
  public JoinSpec(
      Join.Kind kind,
      Join.Strictness strictness,
      List<Key> keys,
      Optional<Closest> closest,
      Optional<TypedExpression> condition,
      Map<String, String> filled,
      List<OutputColumn> stored,
      List<OutputColumn> columns) {
    this(kind, strictness, keys, closest, condition, filled, stored, columns, condition.isEmpty());
  }

  /**
   * Values of one type that must be equal.
   *
   * @param right the number of a stored column
   * @param nullSafe whether NULL equals NULL
   */
  public record Key(TypedExpression left, int right, boolean nullSafe) {}

  /**
   * The inequality of ASOF.
   *
   * @param right the number of a stored column
   * @param below whether the right value is the smaller one
   * @param strict whether equal values do not match
   */
  public record Closest(TypedExpression left, int right, boolean below, boolean strict) {}

  /** Whether it has to remember which right rows have matched. One thread probes then. */
  public boolean marksRight() {
    return kind == Join.Kind.RIGHT || kind == Join.Kind.FULL || once(Join.Kind.RIGHT);
  }

  /** Whether the result has the rows of a side that have no partner. */
  public boolean keepsUnmatched(Join.Kind side) {
    return (kind == side || kind == Join.Kind.FULL) && strictness != Join.Strictness.SEMI;
  }

  /** Whether a row of that side has one partner at most. */
  boolean once(Join.Kind side) {
    return strictness != Join.Strictness.ALL
        && (kind == side
            || kind == Join.Kind.INNER
                && (side == Join.Kind.LEFT || strictness == Join.Strictness.ANY && onlyEqualities));
  }

  /** Whether equal left rows have equal partners, on whichever thread they are joined. */
  boolean isRepeatable() {
    return keys.stream().allMatch(key -> key.left().repeatable())
        && closest.map(by -> by.left().repeatable()).orElse(true)
        && condition.map(TypedExpression::repeatable).orElse(true);
  }

  List<Boolean> nullSafe() {
    return keys.stream().map(Key::nullSafe).toList();
  }
}
