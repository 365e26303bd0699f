package io.coppice.calcite;

import com.google.common.collect.BoundType;
import com.google.common.collect.Range;
import io.coppice.engine.scan.Exactness;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.Filter.Operator;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.calcite.DataContext;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexDynamicParam;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexLiteral;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexUnknownAs;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.apache.calcite.util.Sarg;

/**
 * Translates Calcite's conditions into filters. A translation may pass more rows than its
 * condition, never fewer, and is empty if nothing of the condition can be used.
 */
final class FilterTranslator {
  /** More than a cast between dates and timestamps can move a value: a day and a zone's offset. */
  private static final Duration CAST_MARGIN = Duration.ofDays(2);

  /** What a time may have lost in Calcite, whose timestamps end at milliseconds. */
  private static final Duration FINE_MARGIN = Duration.ofMillis(1);

  private static final Map<SqlKind, Operator> OPERATORS =
      Map.of(
          SqlKind.EQUALS, Operator.EQUAL,
          SqlKind.NOT_EQUALS, Operator.NOT_EQUAL,
          SqlKind.LESS_THAN, Operator.LESS,
          SqlKind.LESS_THAN_OR_EQUAL, Operator.AT_MOST,
          SqlKind.GREATER_THAN, Operator.GREATER,
          SqlKind.GREATER_THAN_OR_EQUAL, Operator.AT_LEAST);

  private final CoppiceTable table;
  private final Optional<DataContext> context;

  /**
   * @param context has the values of parameters; empty while planning
   */
  FilterTranslator(CoppiceTable table, Optional<DataContext> context) {
    this.table = table;
    this.context = context;
  }

  /**
   * An expression without the casts around it.
   *
   * @param margin how far these casts may move a date or a time
   */
  private record Side(RexNode node, Duration margin) {
    static Side of(RexNode node) {
      Optional<Side> millis = FineLiterals.millis(node).map(Side::of);
      if (millis.isPresent()) {
        return new Side(millis.get().node, millis.get().margin.plus(FINE_MARGIN));
      }
      Optional<Side> shifted =
          WideTime.inside(WideTime.TO_INSTANT, node)
              .or(() -> WideTime.inside(WideTime.TO_WALL, node))
              .map(Side::of);
      if (shifted.isPresent()) {
        return new Side(shifted.get().node, shifted.get().margin.plus(CAST_MARGIN));
      }
      if (node.getKind() == SqlKind.CAST
          && node instanceof RexCall cast
          && cast.operands.size() == 1) {
        RelDataType from = cast.operands.get(0).getType();
        Side inner = of(cast.operands.get(0));
        if (keepsValues(from, node.getType())) {
          return inner;
        }
        if (isTime(node.getType()) && (isTime(from) || inner.node instanceof RexInputRef)) {
          return new Side(inner.node, inner.margin.plus(CAST_MARGIN));
        }
      }
      return new Side(node, Duration.ZERO);
    }
  }

  private static boolean isTime(RelDataType type) {
    SqlTypeName name = type.getSqlTypeName();
    return name == SqlTypeName.DATE
        || name == SqlTypeName.TIMESTAMP
        || name == SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE;
  }

  private static boolean keepsValues(RelDataType from, RelDataType to) {
    if (SqlTypeUtil.isExactNumeric(from) && SqlTypeUtil.isExactNumeric(to)) {
      return (SqlTypeUtil.isDecimal(to) || !SqlTypeUtil.isDecimal(from))
          && to.getScale() >= from.getScale()
          && to.getPrecision() - to.getScale() >= from.getPrecision() - from.getScale();
    }
    if (SqlTypeUtil.isCharacter(from) && to.getSqlTypeName() == SqlTypeName.VARCHAR) {
      return from.getSqlTypeName() == SqlTypeName.VARCHAR
          && to.getPrecision() == RelDataType.PRECISION_NOT_SPECIFIED;
    }
    return isTime(from)
        && from.getSqlTypeName() == to.getSqlTypeName()
        && to.getPrecision() >= from.getPrecision();
  }

  private Optional<ColumnDefinition> column(Side side) {
    return side.node() instanceof RexInputRef field
        ? Optional.of(table.columns().get(field.getIndex()))
        : Optional.empty();
  }

  Optional<Translation> translate(RexNode condition) {
    return translate(condition, false);
  }

  private Optional<Translation> translate(RexNode condition, boolean negated) {
    if (!(condition instanceof RexCall call)) {
      return compare(new Side(condition, Duration.ZERO), Operator.EQUAL, !negated, Duration.ZERO);
    }
    List<RexNode> operands = call.getOperands();
    return switch (call.getKind()) {
      case NOT -> translate(operands.get(0), !negated);
      case AND, OR ->
          Translation.joined(
              (call.getKind() == SqlKind.AND) != negated,
              operands.stream().map(operand -> translate(operand, negated)).toList());
      case IS_NULL, IS_NOT_NULL ->
          isNull(Side.of(operands.get(0)), (call.getKind() == SqlKind.IS_NULL) != negated);
      case LIKE -> like(call, negated);
      case SEARCH -> search(operands.get(0), (RexLiteral) operands.get(1), negated);
      case EQUALS, NOT_EQUALS, LESS_THAN, LESS_THAN_OR_EQUAL, GREATER_THAN, GREATER_THAN_OR_EQUAL ->
          comparison(call, negated);
      default -> Optional.empty();
    };
  }

  private Optional<Translation> isNull(Side side, boolean wanted) {
    return column(side)
        .filter(column -> side.margin().isZero() && column.type().bare() != PlainType.NOTHING)
        .flatMap(
            column ->
                applied(wanted ? Filter.isNull(column.name()) : Filter.isNotNull(column.name())));
  }

  private Optional<Translation> comparison(RexCall call, boolean negated) {
    boolean reversed = column(Side.of(call.operands.get(0))).isEmpty();
    RexNode left = call.operands.get(reversed ? 1 : 0);
    RexNode right = call.operands.get(reversed ? 0 : 1);
    SqlKind kind = reversed ? call.getKind().reverse() : call.getKind();
    Operator operator = OPERATORS.get(negated ? kind.negateNullSafe() : kind);
    Side side = Side.of(left);
    Side constant = Side.of(right);
    RelDataType type = constant.node().getType();
    // The opposite comparison leaves out NaN, which passes the negated one.
    if (column(side).isEmpty()
        || !comparable(left.getType(), right.getType())
        || (negated && SqlTypeUtil.isApproximateNumeric(type))) {
      return Optional.empty();
    }
    Duration margin = constant.margin().plus(margin(left.getType(), right.getType()));
    if (constant.node() instanceof RexLiteral literal) {
      return Constants.of(literal).flatMap(value -> compare(side, operator, value, margin));
    }
    if (!(constant.node() instanceof RexDynamicParam parameter)) {
      return Optional.empty();
    }
    if (context.isEmpty()) {
      Filter open = new Filter.Comparison(column(side).orElseThrow().name(), operator, parameter);
      return Optional.of(new Translation(open, false, true));
    }
    Parameters.check(parameter, context.get());
    Duration cut = WideTime.isTimestamp(type) ? FINE_MARGIN : Duration.ZERO;
    return Constants.ofParameter(context.get().get(parameter.getName()), type)
        .flatMap(value -> compare(side, operator, value, margin.plus(cut)));
  }

  /** Calcite would round one side of a comparison between an exact and an approximate number. */
  private static boolean comparable(RelDataType one, RelDataType other) {
    return SqlTypeUtil.isApproximateNumeric(one) || SqlTypeUtil.isApproximateNumeric(other)
        ? one.getSqlTypeName() == other.getSqlTypeName()
        : one.getFamily().equals(other.getFamily()) || (isTime(one) && isTime(other));
  }

  private static Duration margin(RelDataType one, RelDataType other) {
    return isTime(one) && one.getSqlTypeName() != other.getSqlTypeName()
        ? CAST_MARGIN
        : Duration.ZERO;
  }

  private Optional<Translation> compare(Side side, Operator operator, Object value, Duration more) {
    Duration margin = margin(side).plus(more);
    return column(side)
        .flatMap(
            column ->
                !margin.isZero()
                    ? near(column, operator, value, margin)
                    : Constants.forColumn(value, column.type(), operator)
                        .flatMap(
                            fitted ->
                                applied(new Filter.Comparison(column.name(), operator, fitted))));
  }

  /** A filter on a fine time only prunes, because its constant may have lost digits. */
  private Duration margin(Side side) {
    return column(side).filter(column -> WideTime.isFine(column.type())).isPresent()
        ? side.margin().plus(FINE_MARGIN)
        : side.margin();
  }

  /** A comparison in another zone or unit. It only prunes; Calcite decides which rows pass. */
  private Optional<Translation> near(
      ColumnDefinition column, Operator operator, Object value, Duration margin) {
    Function<Duration, Optional<Object>> moved = by -> Constants.moved(value, by, column.type());
    Optional<Translation> from =
        moved
            .apply(margin.negated())
            .flatMap(bound -> applied(Filter.atLeast(column.name(), bound)));
    Optional<Translation> to =
        moved.apply(margin).flatMap(bound -> applied(Filter.atMost(column.name(), bound)));
    Optional<Translation> kept =
        switch (operator) {
          case EQUAL -> Translation.joined(true, List.of(from, to));
          case NOT_EQUAL -> Optional.empty();
          case LESS, AT_MOST -> to;
          case GREATER, AT_LEAST -> from;
        };
    return kept.map(Translation::widened);
  }

  private Optional<Translation> like(RexCall call, boolean negated) {
    Side side = Side.of(call.operands.get(0));
    if (!call.getOperator().equals(SqlStdOperatorTable.LIKE)
        || call.operands.size() > 2
        || !(call.operands.get(1) instanceof RexLiteral literal)
        || literal.isNull()) {
      return Optional.empty();
    }
    // The two engines count characters differently in invalid UTF-8, so _ only prunes.
    String pattern = literal.getValueAs(String.class);
    boolean single = pattern.contains("_");
    return column(side)
        .filter(column -> !(single && negated))
        .map(column -> Filter.like(column.name(), pattern.replace("\\", "\\\\").replace('_', '%')))
        .flatMap(filter -> applied(negated ? Filter.not(filter) : filter))
        .map(like -> single ? like.widened() : like);
  }

  private Optional<Translation> search(RexNode operand, RexLiteral literal, boolean negated) {
    Sarg<?> written = literal.getValueAs(Sarg.class);
    Sarg<?> sarg = negated ? written.negate() : written;
    Side side = Side.of(operand);
    RelDataType type = literal.getType();
    if (column(side).isEmpty() || !comparable(operand.getType(), type)) {
      return Optional.empty();
    }
    // NaN is in no range, and so in the complement of each.
    if (SqlTypeUtil.isApproximateNumeric(type)
        && (negated || sarg.isComplementedPoints() || sarg.isAll())) {
      return Optional.empty();
    }
    Duration margin = margin(operand.getType(), type);
    boolean exact = margin(side).plus(margin).isZero();
    List<Optional<Translation>> any = new ArrayList<>();
    if (sarg.nullAs == RexUnknownAs.TRUE) {
      any.add(isNull(side, true));
    }
    if (exact && sarg.isPoints()) {
      any.add(in(column(side).orElseThrow(), sarg.rangeSet.asRanges(), type, false));
    } else if (exact && sarg.isComplementedPoints()) {
      any.add(in(column(side).orElseThrow(), sarg.rangeSet.complement().asRanges(), type, true));
    } else {
      sarg.rangeSet.asRanges().forEach(range -> any.add(range(side, range, type, margin)));
    }
    return Translation.joined(false, any);
  }

  private Optional<Translation> in(
      ColumnDefinition column, Set<? extends Range<?>> points, RelDataType type, boolean negated) {
    List<Object> values = new ArrayList<>();
    for (Range<?> point : points) {
      Constants.ofEndpoint(point.lowerEndpoint(), type)
          .flatMap(value -> Constants.forColumn(value, column.type(), Operator.EQUAL))
          .ifPresent(values::add);
    }
    Filter in = Filter.in(column.name(), values);
    return values.size() < points.size() || values.isEmpty()
        ? Optional.empty()
        : applied(negated ? Filter.not(in) : in);
  }

  private Optional<Translation> range(
      Side side, Range<?> range, RelDataType type, Duration margin) {
    List<Optional<Translation>> bounds = new ArrayList<>();
    if (range.hasLowerBound()) {
      Operator operator =
          range.lowerBoundType() == BoundType.OPEN ? Operator.GREATER : Operator.AT_LEAST;
      bounds.add(
          Constants.ofEndpoint(range.lowerEndpoint(), type)
              .flatMap(value -> compare(side, operator, value, margin)));
    }
    if (range.hasUpperBound()) {
      Operator operator =
          range.upperBoundType() == BoundType.OPEN ? Operator.LESS : Operator.AT_MOST;
      bounds.add(
          Constants.ofEndpoint(range.upperEndpoint(), type)
              .flatMap(value -> compare(side, operator, value, margin)));
    }
    return bounds.isEmpty() ? isNull(side, false) : Translation.joined(true, bounds);
  }

  private Optional<Translation> applied(Filter filter) {
    Exactness exactness = table.scan().exactness(filter);
    return exactness == Exactness.NONE
        ? Optional.empty()
        : Optional.of(new Translation(filter, exactness == Exactness.EXACT, false));
  }
}
