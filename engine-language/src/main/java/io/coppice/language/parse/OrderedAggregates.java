package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.rewrite.StandardNodes;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.antlr.v4.runtime.Token;

/**
 * Turns a call with ORDER BY or WITHIN GROUP into functions of ClickHouse. Most collect their rows
 * in an array and sort it. NULL comes last in both directions, as in a query's ORDER BY.
 */
final class OrderedAggregates {
  /** Each change of direction doubles the expression. */
  private static final int MAX_DIRECTIONS = 6;

  private static final Identifier ROW = Identifier.of("entry");
  private static final Identifier PLACE = Identifier.of("place");

  private final Token name;
  private final List<Expression> arguments;
  private final boolean distinct;
  private final List<Window.Order> order;
  private final boolean standard;
  private final UnaryOperator<Expression> suffix;

  /**
   * @param suffix adds the call's FILTER and OVER to an aggregate function
   */
  OrderedAggregates(
      Token name,
      List<Expression> arguments,
      boolean distinct,
      List<Window.Order> order,
      boolean standard,
      UnaryOperator<Expression> suffix) {
    this.standard = standard;
    this.name = name;
    this.arguments = arguments;
    this.distinct = distinct;
    this.order = order;
    this.suffix = suffix;
  }

  /** The expression for the call. {@code withinGroup} says where its order is written. */
  Expression expression(boolean withinGroup) {
    String function = TreeBuilder.named(name);
    return switch (function.toLowerCase(Locale.ROOT)) {
      case "array_agg" -> values(1);
      case "list" -> standardOnly(values(1));
      case "first", "arbitrary" -> standardOnly(call("arrayElementOrNull", values(1), number(1)));
      case "last" -> standardOnly(call("arrayElementOrNull", values(1), number(-1)));
      case "any_value" ->
          standardOnly(call("arrayElementOrNull", withoutNulls(values(1)), number(1)));
      case "group_concat" -> standardOnly(joined());
      case "mode" -> {
        require(
            withinGroup && arguments.isEmpty() && order.size() == 1, "WITHIN GROUP with one key");
        Expression descending = new Literal.BoolLiteral(order.get(0).descending());
        yield standardOnly(suffix.apply(call("mode", order.get(0).expression(), descending)));
      }
      case "grouparray" -> withoutNulls(values(1));
      case "string_agg", "listagg" -> joined();
      case "percentile_cont" -> continuous(withinGroup);
      case "percentile_disc" -> discrete(withinGroup);
      case "count", "sum", "avg", "min", "max" -> {
        require(!withinGroup, "no WITHIN GROUP");
        yield suffix.apply(
            new FunctionCall(function + (distinct ? "Distinct" : ""), List.of(), arguments, false));
      }
      default -> throw UnservedWords.error("an order for the rows of " + function, name);
    };
  }

  private Expression standardOnly(Expression call) {
    if (!standard) {
      throw UnservedWords.error("an order for the rows of " + name.getText(), name);
    }
    return call;
  }

  private Expression joined() {
    Expression values = withoutNulls(values(2));
    Expression separator =
        arguments.size() == 2
            ? arguments.get(1)
            : new Literal.StringLiteral(name.getText().equalsIgnoreCase("listagg") ? "" : ",");
    return call(
        "if",
        call("empty", values),
        new Literal.NullLiteral(),
        call("arrayStringConcat", values, separator));
  }

  private Expression continuous(boolean withinGroup) {
    requirePercentile(withinGroup);
    Expression level = arguments.get(0);
    if (order.get(0).descending()) {
      String digits =
          level.bare() instanceof FunctionCall exact && exact.name().equals(StandardNodes.DECIMAL)
              ? ((Literal.StringLiteral) exact.arguments().get(0)).value()
              : level.bare().text();
      require(digits.matches("[0-9]+\\.?[0-9]*"), "a plain number as the fraction");
      level =
          new Literal.FloatLiteral(BigDecimal.ONE.subtract(new BigDecimal(digits)).doubleValue());
    }
    return suffix.apply(
        new FunctionCall(
            "quantileExactInclusiveOrNull",
            List.of(level),
            // The product refuses a time or a text, which would come back as a number.
            List.of(real(call("multiply", order.get(0).expression(), number(1)))),
            false));
  }

  private Expression discrete(boolean withinGroup) {
    requirePercentile(withinGroup);
    Expression level = arguments.get(0);
    String sort = order.get(0).descending() ? "arrayReverseSort" : "arraySort";
    Expression values = suffix.apply(call("groupArray", order.get(0).expression()));
    Expression sorted =
        standard
            ? call(sort, new Lambda(List.of(ROW.name()), sortKey(ROW)), values)
            : call(sort, values);
    Expression outside =
        call(
            "throwIf",
            call("or", call("less", level, number(0)), call("greater", level, number(1))),
            new Literal.StringLiteral("the fraction of percentile_disc must be from 0 to 1"));
    Expression place = call("ceil", call("multiply", level, call("length", sorted)));
    return call(
        "arrayElementOrNull",
        sorted,
        call("plus", call("greatest", call("toInt64", place), number(1)), outside));
  }

  private Expression sortKey(Expression value) {
    return standard ? call(StandardNodes.SORT_KEY, value) : value;
  }

  private Expression real(Expression number) {
    return standard
        ? call(StandardNodes.CAST, number, new Literal.StringLiteral("Float64"))
        : call("toFloat64", number);
  }

  private void requirePercentile(boolean withinGroup) {
    require(
        withinGroup && !distinct && arguments.size() == 1 && order.size() == 1,
        "one fraction, and WITHIN GROUP with one key");
  }

  /** The first argument of all rows, in order. */
  private Expression values(int mostArguments) {
    require(
        !arguments.isEmpty() && arguments.size() <= mostArguments,
        mostArguments == 1 ? "one argument" : "a value and a separator");
    Expression value = arguments.get(0);
    require(
        !distinct || order.stream().allMatch(key -> key.expression().bare().equals(value.bare())),
        "the argument of DISTINCT as the key of ORDER BY");
    List<Expression> row = new ArrayList<>(List.of(value));
    order.forEach(key -> row.add(key.expression()));
    Expression rows =
        suffix.apply(
            call(
                distinct ? "groupUniqArray" : "groupArray",
                new FunctionCall("tuple", List.of(), row, false)));
    int sorts = 0;
    for (int end = order.size(); end > 0; sorts++) {
      if (sorts == MAX_DIRECTIONS) {
        throw UnservedWords.error(
            "so many changes between ASC and DESC in the ORDER BY of an aggregate function", name);
      }
      int start = end - 1;
      while (start > 0 && order.get(start - 1).descending() == order.get(start).descending()) {
        start--;
      }
      rows = sorted(rows, start, end, sorts > 0);
      end = start;
    }
    return call("arrayMap", new Lambda(List.of(ROW.name()), element(1)), rows);
  }

  /** Sorts rows by some keys of one direction. With {@code stable}, ties keep their order. */
  private Expression sorted(Expression rows, int start, int end, boolean stable) {
    boolean descending = order.get(start).descending();
    List<Expression> keys = new ArrayList<>();
    for (int i = start; i < end; i++) {
      boolean nullIsGreatest = order.get(i).nullsFirst().orElse(false) == descending;
      keys.add(call(nullIsGreatest ? "isNull" : "isNotNull", element(i + 2)));
      keys.add(sortKey(element(i + 2)));
    }
    if (stable) {
      keys.add(descending ? call("negate", PLACE) : PLACE);
    }
    Expression key = new FunctionCall("tuple", List.of(), keys, false);
    String sort = descending ? "arrayReverseSort" : "arraySort";
    return stable
        ? call(
            sort,
            new Lambda(List.of(ROW.name(), PLACE.name()), key),
            rows,
            call("arrayEnumerate", rows))
        : call(sort, new Lambda(List.of(ROW.name()), key), rows);
  }

  private static Expression withoutNulls(Expression values) {
    List<String> parameter = List.of(ROW.name());
    return call(
        "arrayMap",
        new Lambda(parameter, call("assumeNotNull", ROW)),
        call("arrayFilter", new Lambda(parameter, call("isNotNull", ROW)), values));
  }

  private static Expression element(int place) {
    return call("tupleElement", ROW, number(place));
  }

  private static Expression number(int value) {
    return Literal.IntegerLiteral.of(value);
  }

  private static Expression call(String function, Expression... arguments) {
    return FunctionCall.of(function, arguments);
  }

  private void require(boolean holds, String expected) {
    if (!holds) {
      throw SyntaxErrors.error(name, expected + " for " + name.getText());
    }
  }
}
