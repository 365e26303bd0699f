package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FillAxis;
import io.coppice.query.exec.FillRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.SortKey;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.Trees;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Checks and types the WITH FILL and INTERPOLATE of one SELECT. */
final class FillAnalyzer {
  private final Context context;
  private final List<PlanNode.Project.Item> outputs;
  private final int itemCount;

  /**
   * @param outputs the SELECT's computed columns, of which it gives the first {@code itemCount}
   */
  FillAnalyzer(Context context, List<PlanNode.Project.Item> outputs, int itemCount) {
    this.context = context;
    this.outputs = outputs;
    this.itemCount = itemCount;
  }

  /**
   * The specification of the filling.
   *
   * @param order the elements of ORDER BY, with resolved bounds
   * @param sorted the place of each element's column
   * @param resolving gives the resolver of names over some columns
   */
  FillRows.Spec of(
      List<Select.OrderElement> order,
      List<Integer> sorted,
      Function<Relation, NameResolver> resolving) {
    Set<String> computed =
        order.stream()
            .flatMap(element -> element.fill().flatMap(Select.Fill::interpolate).stream())
            .flatMap(List::stream)
            .map(Expression.Aliased::alias)
            .collect(Collectors.toSet());
    List<Integer> columns =
        IntStream.range(0, order.size())
            .mapToObj(i -> keyColumn(order.get(i), sorted.get(i), computed))
            .toList();
    List<FillAxis> axes = new ArrayList<>();
    List<SortKey> prefix = new ArrayList<>();
    Map<Integer, Integer> same = new HashMap<>();
    boolean bySeries = QueryKeys.USE_WITH_FILL_BY_SORTING_PREFIX.in(context.settings());
    for (int i = 0; i < order.size(); i++) {
      int column = columns.get(i);
      Optional<Select.Fill> fill = order.get(i).fill();
      if (fill.isPresent() && columns.indexOf(column) < i) {
        throw invalid("a filled column appears twice in ORDER BY; list it once");
      } else if (fill.isPresent()) {
        axes.add(axis(column, order.get(i).descending() ? -1 : 1, fill.get()));
      } else if (axes.isEmpty() && bySeries) {
        prefix.add(new SortKey(column, false, false));
      } else {
        continue;
      }
      copiesOf(column, computed).forEach(other -> same.put(other, column));
    }
    if (axes.size() > 1 && axes.stream().anyMatch(axis -> axis.staleness() != null)) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "STALENESS is not supported with several filled columns; leave it out, or use"
              + " WITH FILL on one column only");
    }
    Map<Integer, TypedExpression> interpolated = new HashMap<>();
    order.stream()
        .flatMap(element -> element.fill().flatMap(Select.Fill::interpolate).stream())
        .forEach(written -> interpolated.putAll(interpolated(written, columns, resolving)));
    boolean nullsFirst =
        order.get(columns.indexOf(axes.get(0).column())).nullsFirst().orElse(false);
    return new FillRows.Spec(axes, nullsFirst, prefix, same, interpolated);
  }

  /** The columns with the expression of {@code column}, but for those that INTERPOLATE names. */
  private IntStream copiesOf(int column, Set<String> interpolated) {
    return IntStream.range(0, outputs.size())
        .filter(other -> outputs.get(other).expression().equals(outputs.get(column).expression()))
        .filter(other -> !interpolated.contains(outputs.get(other).column().name()));
  }

  /** The column of an element of ORDER BY. INTERPOLATE may name another with its expression. */
  private int keyColumn(Select.OrderElement element, int sorted, Set<String> interpolated) {
    String name = outputs.get(sorted).column().name();
    Expression written = element.expression().bare();
    if (written instanceof Identifier key && interpolated.contains(key.name())) {
      throw invalid(
          key.name()
              + " cannot be both in ORDER BY and in INTERPOLATE; remove it from INTERPOLATE");
    }
    return !interpolated.contains(name)
        ? sorted
        : copiesOf(sorted, interpolated)
            .findFirst()
            .orElseThrow(
                () ->
                    invalid(
                        name
                            + " cannot be both in ORDER BY and in INTERPOLATE; remove it from INTERPOLATE"));
  }

  private static EngineException invalid(String why) {
    return new EngineException(ErrorCode.INVALID_WITH_FILL_EXPRESSION, "WITH FILL: " + why);
  }

  private FillAxis axis(int column, int direction, Select.Fill fill) {
    DataType type = outputs.get(column).column().type().bare();
    boolean time = type.isInstant() || type == PlainType.DATE || type == PlainType.DATE32;
    if (!(time || type.isNumber()) || type == PlainType.BOOL || type == PlainType.BFLOAT16) {
      throw invalid("only numbers, dates and times can be filled, not " + type.text());
    }
    Number from =
        fill.from().map(bound -> bound(bound, type, time, RoundingMode.DOWN)).orElse(null);
    // TO is exclusive, so the last value before it must stay before it.
    RoundingMode onward = direction > 0 ? RoundingMode.CEILING : RoundingMode.FLOOR;
    Number to = fill.to().map(bound -> bound(bound, type, time, onward)).orElse(null);
    if (fill.from().isPresent() && fill.staleness().isPresent()) {
      throw invalid("FROM and STALENESS exclude each other; give one of them");
    }
    FillAxis axis =
        new FillAxis(
            column,
            type,
            direction,
            from,
            to,
            step(fill.step().orElse(Literal.IntegerLiteral.of(direction)), type, direction),
            fill.staleness().map(distance -> step(distance, type, direction)).orElse(null));
    if (from != null && to != null && axis.before(to, from)) {
      throw invalid("TO comes before FROM in the order of the column; swap them");
    }
    return axis;
  }

  private DataType typeOf(Expression constant) {
    if (Trees.hasColumns(constant)) {
      throw invalid(constant.text() + " must be a constant");
    }
    return context.compiler(Map.of()).typeOf(constant).bare();
  }

  private Number bound(Expression constant, DataType type, boolean time, RoundingMode rounding) {
    DataType given = typeOf(constant);
    boolean fits =
        time
            ? given.isIntegerOrBool()
                || type.isInstant() && given.isInstant()
                || !type.isInstant() && (given == PlainType.DATE || given == PlainType.DATE32)
            : type.isIntegerOrBool() ? given.isIntegerOrBool() : given.isNumber();
    if (!fits) {
      throw invalid(
          "a FROM or TO value of type " + given.text() + " does not fit the type " + type.text());
    }
    return type.isFloat() || time && given.isIntegerOrBool()
        ? value(constant, type)
        : units(constant, type).setScale(0, rounding).toBigInteger();
  }

  /** A constant in the units that a type stores. It may lie outside the type. */
  private BigDecimal units(Expression constant, DataType type) {
    DataType given = typeOf(constant);
    Number value = value(constant, given);
    if (value == null || !Double.isFinite(value.doubleValue())) {
      throw invalid(constant.text() + " must be a finite number");
    }
    BigDecimal exact =
        value instanceof BigInteger whole
            ? new BigDecimal(whole, given.scale())
            : BigDecimal.valueOf(value.doubleValue())
                .round(given == PlainType.FLOAT64 ? MathContext.DECIMAL64 : MathContext.DECIMAL32);
    return exact.movePointRight(type.scale());
  }

  private Number value(Expression constant, DataType type) {
    Expression cast = FunctionCall.of("CAST", constant, new Literal.StringLiteral(type.text()));
    return evaluated(context.compiler(Map.of()).compile(cast), Map.of(), type);
  }

  private static Number evaluated(
      TypedExpression expression, Map<String, Values> row, DataType type) {
    return FillAxis.read(expression.values(new TypedExpression.Batch(row, 1)), 0, type);
  }

  private UnaryOperator<Number> step(Expression size, DataType type, int direction) {
    DataType given = typeOf(size);
    boolean date = type == PlainType.DATE || type == PlainType.DATE32;
    boolean whole = type.isIntegerOrBool() || date || type.isDateTime();
    boolean fits =
        given instanceof DataType.IntervalType
            ? date || type.isInstant()
            : whole ? given.isIntegerOrBool() : given.isNumber();
    if (!fits) {
      throw invalid("a step of type " + given.text() + " does not fit the type " + type.text());
    }
    if (!(value(size, PlainType.FLOAT64).doubleValue() * direction > 0)) {
      throw invalid(
          "the step "
              + size.text()
              + " goes against the column's direction; it must be positive for ASC and negative for DESC");
    }
    if (given instanceof DataType.IntervalType interval) {
      DataType.IntervalType.Unit unit = interval.unit();
      boolean even =
          date
              ? unit == DataType.IntervalType.Unit.DAY || unit == DataType.IntervalType.Unit.WEEK
              : unit.compareTo(DataType.IntervalType.Unit.SECOND) >= 0
                  && unit.compareTo(DataType.IntervalType.Unit.HOUR) <= 0;
      return even ? evenSteps(size, unit, type) : byInterval(size, type);
    }
    if (type.isFloat()) {
      return new FillAxis.Stride(value(size, PlainType.FLOAT64));
    }
    BigDecimal units = units(size, type);
    if (given.isFloat() && units.stripTrailingZeros().scale() > 0) {
      units = units.round(new MathContext(12)); // drops the error of a step such as 1.1 - 1
    }
    if (units.stripTrailingZeros().scale() > 0) {
      throw invalid("the step " + size.text() + " has more decimal places than " + type.text());
    }
    return new FillAxis.Stride(units.toBigInteger());
  }

  /** Steps of a unit that has the same length at any time. */
  private UnaryOperator<Number> evenSteps(
      Expression interval, DataType.IntervalType.Unit unit, DataType type) {
    long units =
        switch (unit) {
          case MINUTE -> 60;
          case HOUR -> 3600;
          case WEEK -> 7;
          default -> 1;
        };

    BigInteger count = (BigInteger) value(interval, PlainType.INT64);
    return new FillAxis.Stride(
        count.multiply(BigInteger.valueOf(units)).multiply(BigInteger.TEN.pow(type.scale())));
  }

  private UnaryOperator<Number> byInterval(Expression interval, DataType type) {

    TypedExpression moved =
        context
            .compiler(Map.of("x", type))
            .compile(
                ExpressionCompiler.stored(
                    FunctionCall.of("plus", Identifier.of("x"), interval), type));
    return value -> evaluated(moved, Map.of("x", FillAxis.column(List.of(value), type)), type);
  }

  private Map<Integer, TypedExpression> interpolated(
      List<Expression.Aliased> written,
      List<Integer> sorted,
      Function<Relation, NameResolver> resolving) {
    List<OutputColumn> all = outputs.stream().map(PlanNode.Project.Item::column).toList();
    List<OutputColumn> placed = FillRows.byPlace(all);
    Map<String, Identifier> places = new HashMap<>();
    Map<String, DataType> types = new HashMap<>();
    for (int i = 0; i < all.size(); i++) {
      places.putIfAbsent(all.get(i).name(), Identifier.of(placed.get(i).name()));
      types.put(placed.get(i).name(), all.get(i).type());
    }
    NameResolver names =
        resolving.apply(new PlanNode.Subquery(new PlanNode.Union(List.of(), all), List.of()));
    Set<Expression> keys =
        sorted.stream().map(i -> outputs.get(i).expression()).collect(Collectors.toSet());
    Map<Integer, Expression> values = new HashMap<>();
    for (int i = 0; i < itemCount && written.isEmpty(); i++) {
      if (!keys.contains(outputs.get(i).expression())) {
        values.put(i, Identifier.of(placed.get(i).name()));
      }
    }
    for (Expression.Aliased one : written) {
      int column = all.stream().map(OutputColumn::name).toList().indexOf(one.alias());
      if (column < 0) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_IDENTIFIER, "INTERPOLATE: SELECT has no column %s", one.alias());
      }
      if (values.containsKey(column)) {
        throw invalid(one.alias() + " appears twice in INTERPOLATE; list it once");
      }
      values.put(column, Expressions.renamed(names.resolve(one.inner()), places));
    }
    Map<Integer, TypedExpression> compiled = new HashMap<>();
    values.forEach(
        (column, value) ->
            compiled.put(
                column,
                context
                    .compiler(types)
                    .compile(
                        value.equals(Identifier.of(placed.get(column).name()))
                            ? value
                            : ExpressionCompiler.stored(value, all.get(column).type()))));
    return compiled;
  }
}
