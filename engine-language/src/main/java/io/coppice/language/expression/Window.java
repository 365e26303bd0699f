package io.coppice.language.expression;

import io.coppice.language.text.Identifiers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The rows that a window function sees.
 *
 * @param parent the named window that this one extends
 * @param frame absent for all rows up to the last peer of the current one
 */
public record Window(
    Optional<String> parent,
    List<Expression> partitionBy,
    List<Order> orderBy,
    Optional<Frame> frame) {
  public Window {
    partitionBy = List.copyOf(partitionBy);
    orderBy = List.copyOf(orderBy);
  }

  /**
   * An element of the window's ORDER BY.
   *
   * @param nullsFirst absent where not said: NULL and NaN come last
   */
  public record Order(Expression expression, boolean descending, Optional<Boolean> nullsFirst) {}

  /** The rows around the current one. */
  public record Frame(Unit unit, Bound start, Bound end, Exclusion exclusion) {
    /** A frame of ROWS or of RANGE that leaves out no row. */
    public Frame(boolean rows, Bound start, Bound end) {
      this(rows ? Unit.ROWS : Unit.RANGE, start, end, Exclusion.NO_OTHERS);
    }

    /** Whether offsets count rows. */
    public boolean rows() {
      return unit == Unit.ROWS;
    }
  }

  /** What the offsets of a frame measure. */
  public enum Unit {
    ROWS,
    /** Distances of the sort key. */
    RANGE,
    /** Groups of rows that are equal in the window's order. */
    GROUPS
  }

  /** The rows that EXCLUDE takes out of a frame. */
  public enum Exclusion {
    NO_OTHERS,
    CURRENT_ROW,
    /** The current row, and those that are equal to it in the window's order. */
    GROUP,
    /** The same without the current row. */
    TIES
  }

  /**
   * An end of a frame.
   *
   * @param offset absent for UNBOUNDED and for CURRENT ROW
   */
  public record Bound(Side side, Optional<Expression> offset) {
    String text(Function<Expression, String> print) {
      return side == Side.CURRENT
          ? "CURRENT ROW"
          : offset.map(print).orElse("UNBOUNDED") + " " + side;
    }

    Bound with(UnaryOperator<Expression> change) {
      return new Bound(side, offset.map(change));
    }
  }

  /** Where a bound lies, seen from the current row. */
  public enum Side {
    PRECEDING,
    CURRENT,
    FOLLOWING
  }

  /** The expressions of PARTITION BY, of ORDER BY and of the frame. */
  public List<Expression> expressions() {
    List<Expression> all = new ArrayList<>(partitionBy);
    orderBy.forEach(order -> all.add(order.expression()));
    frame.flatMap(f -> f.start().offset()).ifPresent(all::add);
    frame.flatMap(f -> f.end().offset()).ifPresent(all::add);
    return all;
  }

  /** The same window with each of its {@link #expressions} replaced. */
  public Window withExpressions(UnaryOperator<Expression> change) {
    return new Window(
        parent,
        partitionBy.stream().map(change).toList(),
        orderBy.stream()
            .map(by -> new Order(change.apply(by.expression()), by.descending(), by.nullsFirst()))
            .toList(),
        frame.map(
            f -> new Frame(f.unit(), f.start().with(change), f.end().with(change), f.exclusion())));
  }

  /** What follows OVER: a name, or a definition in brackets. */
  public String text(Function<Expression, String> print) {
    boolean named =
        parent.isPresent() && partitionBy.isEmpty() && orderBy.isEmpty() && frame.isEmpty();
    return named ? definition(print) : "(" + definition(print) + ")";
  }

  /** What stands within the brackets. */
  public String definition(Function<Expression, String> print) {
    List<String> parts = new ArrayList<>();
    parent.ifPresent(name -> parts.add(Identifiers.backQuoteIfNeeded(name)));
    if (!partitionBy.isEmpty()) {
      parts.add(
          "PARTITION BY " + partitionBy.stream().map(print).collect(Collectors.joining(", ")));
    }
    if (!orderBy.isEmpty()) {
      parts.add(
          "ORDER BY "
              + orderBy.stream().map(by -> text(by, print)).collect(Collectors.joining(", ")));
    }
    frame.ifPresent(
        f ->
            parts.add(
                f.unit()
                    + " BETWEEN "
                    + f.start().text(print)
                    + " AND "
                    + f.end().text(print)
                    + (f.exclusion() == Exclusion.NO_OTHERS
                        ? ""
                        : " EXCLUDE " + f.exclusion().name().replace('_', ' '))));
    return String.join(" ", parts);
  }

  private static String text(Order by, Function<Expression, String> print) {
    return print.apply(by.expression())
        + (by.descending() ? " DESC" : " ASC")
        + by.nullsFirst().map(first -> first ? " NULLS FIRST" : " NULLS LAST").orElse("");
  }
}
