package io.coppice.query.standard;

import io.coppice.expression.compile.ValueChecks;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/** Comparisons, IN with a list, and the conditional expressions, in three-valued logic. */
final class Comparisons {
  static final Set<String> NAMES =
      Set.of(
          "equals",
          "notEquals",
          "less",
          "lessOrEquals",
          "greater",
          "greaterOrEquals",
          "isDistinctFrom",
          "isNotDistinctFrom");

  private final Calls calls;
  private final Conversions conversions;

  Comparisons(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  /** One of {@link #NAMES}. */
  Value compared(String function, Value left, Value right) {
    if (Intervals.isOne(left.type()) || Intervals.isOne(right.type())) {
      return calls.test(function, length(function, left, right), length(function, right, left));
    }
    if (left.type().isTuple() && left.type().contains(DataType::nullable)
        || right.type().isTuple() && right.type().contains(DataType::nullable)) {
      throw Refusals.unsupported(
          "a comparison of tuples that may hold NULL and are not written out");
    }
    if (lacksUnit(left, right)) {
      throw Refusals.types(function, left, right);
    }
    Value a = adapted(left, right.type());
    Value b = adapted(right, left.type());
    if (function.matches("(less|greater).*")
        && (Conversions.needsSortKey(a.type()) || Conversions.needsSortKey(b.type()))) {
      List<Value> both = conversions.unified(List.of(a, b));
      return calls.test(
          function, conversions.sortKey(both.get(0)), conversions.sortKey(both.get(1)));
    }
    Optional<DataType> type = comparedAs(a.type(), b.type());
    return type.isPresent()
        ? new Zones(calls)
            .bounded(
                function,
                a,
                b,
                calls.test(function, conversions.to(a, type.get()), conversions.to(b, type.get())))
        : calls.test(function, a, b);
  }

  /**
   * A condition on rows, with bounds that an index can use if it compares the day of a column. The
   * check of the day's range hides the column from indexes. No two zones are two days apart.
   */
  Value withBounds(Value test) {
    if (!(test.sql() instanceof FunctionCall call)
        || !call.name().matches("equals|(less|greater)(OrEquals)?")) {
      return test;
    }
    boolean swaps = columnOfDay(call.arguments().get(0)).isEmpty();
    Optional<Expression> column = columnOfDay(call.arguments().get(swaps ? 1 : 0));
    Expression day = call.arguments().get(swaps ? 0 : 1);
    if (column.isEmpty()
        || !ExpressionRewriter.freeNames(day).isEmpty()
        || ExpressionRewriter.any(day, Zones::mayVary)) {
      return test;
    }
    Expression start = Value.cast(day, Types.nullable(Types.timestamp(0), test.nullable()));
    BiFunction<String, Integer, Value> bound =
        (function, days) ->
            Value.of(
                    FunctionCall.operator(
                        function,
                        column.get(),
                        FunctionCall.of("addDays", start, Value.of(days).sql())),
                    test.actual())
                .as(PlainType.BOOL);
    List<Value> tests = new ArrayList<>();
    if (!call.name().startsWith(swaps ? "greater" : "less")) {
      tests.add(bound.apply("greater", -2));
    }
    if (!call.name().startsWith(swaps ? "less" : "greater")) {
      tests.add(bound.apply("less", 3));
    }
    tests.add(test);
    return calls.test("and", tests);
  }

  /** The column in the translation of {@code CAST(column AS DATE)}. */
  private static Optional<Expression> columnOfDay(Expression sql) {
    return sql instanceof FunctionCall day
            && day.name().equals("toDate32")
            && day.arguments().get(0) instanceof FunctionCall checked
            && checked.name().equals("if")
            && ValueChecks.condition(checked.arguments().get(0)).isPresent()
            && checked.arguments().get(1) instanceof Expression.Identifier column
        ? Optional.of(column)
        : Optional.empty();
  }

  /** The length of a value that is compared with an interval. */
  Value length(String function, Value value, Value interval) {
    Intervals intervals = new Intervals(calls);
    if (value.isNull()) {
      return conversions.to(value, PlainType.INT128);
    } else if (value.text().isPresent()) {
      return intervals.length(intervals.literal(IntervalText.parse(value.text().get())));
    } else if (!Intervals.isOne(value.type())) {
      throw Refusals.types(function, value, interval);
    }
    return intervals.length(value);
  }

  /**
   * Whether a number meets an interval or a time, or a boolean meets a date or a timestamp.
   * ClickHouse would give it the unit of the other side.
   */
  static boolean lacksUnit(Value left, Value right) {
    List<DataType> types = List.of(left.type(), right.type());
    return (types.stream().anyMatch(DataType::isNumber)
            && types.stream().anyMatch(one -> one.isInterval() || one.isTimeOrTime64()))
        || (types.contains(PlainType.BOOL) && types.stream().anyMatch(DataType::isDateOrInstant));
  }

  /** A comparison of two rows, which decides by the first elements that differ. */
  Value rows(String function, List<Value> left, List<Value> right) {
    Refusals.requireCount("a row", right.size(), left.size());
    if (!function.startsWith("less") && !function.startsWith("greater")) {
      boolean all = function.equals("equals") || function.equals("isNotDistinctFrom");
      return chain(
          all ? "and" : "or",
          IntStream.range(0, left.size())
              .mapToObj(i -> compared(function, left.get(i), right.get(i)))
              .toList());
    }
    int last = left.size() - 1;
    Value result = compared(function, left.get(last), right.get(last));
    for (int i = last - 1; i >= 0; i--) {
      Value tie = calls.test("and", compared("equals", left.get(i), right.get(i)), result);
      result =
          calls.test(
              "or", compared(function.replace("OrEquals", ""), left.get(i), right.get(i)), tie);
    }
    return result;
  }

  /** A string literal in a type that keeps its fraction or its time of day. Other values stay. */
  Value typed(Value value, DataType other) {
    return value.text().isPresent() ? adapted(value, other) : value;
  }

  /** A literal in the type of the other side, if that loses nothing. Indexes then apply. */
  private Value adapted(Value value, DataType other) {
    if (value.isNull()) {
      return conversions.to(
          value, other.canBecomeNullable() && other != PlainType.NOTHING ? other : PlainType.INT32);
    }
    if (value
        .number()
        .filter(number -> Types.isExact(other) && Conversions.holds(other, number))
        .isPresent()) {
      return conversions.to(value, other);
    }
    if (value.text().isEmpty()) {
      return value;
    }
    String text = value.text().get();
    if (other.isDateOrDate32()) {
      return conversions.to(value, Times.hasTime(text) ? Types.TIMESTAMP : PlainType.DATE32);
    } else if (other.isInstant()) {
      boolean fraction = text.contains(".");
      return conversions.to(
          value,
          other.isDateTime() && !fraction
              ? other
              : new DataType.DateTime64Type(
                  Math.max(other.scale(), fraction ? 6 : 0), Types.zone(other)));
    } else if (other.isTimeOrTime64()) {
      return conversions.to(
          value, text.contains(".") && other.scale() < Types.TIME.scale() ? Types.TIME : other);
    } else if (Types.isExact(other)) {
      Value wide =
          conversions.to(value, new DataType.DecimalType(Types.WORKING_DIGITS, Types.MAX_DIGITS));
      BigDecimal number = wide.number().orElseThrow().stripTrailingZeros();
      return adapted(Value.decimal(number.setScale(Math.max(0, number.scale()))), other);
    }
    return other.isNumber() ? conversions.to(value, other) : value;
  }

  /** The type that both sides need; empty if ClickHouse compares them rightly as they are. */
  Optional<DataType> comparedAs(DataType a, DataType b) {
    boolean exact =
        a.isIntegerOrBool() && b.isIntegerOrBool()
            || a.isDecimal() && b.isDecimal() && a.scale() == b.scale()
            || Types.isText(a) && Types.isText(b)
            || a.isDateOrDate32() && b.isDateOrDate32()
            || a.isInstant() && b.isInstant() && new Zones(calls).haveSameTicks(a, b);
    return exact ? Optional.empty() : Types.common(a, b, Types.WORKING_DIGITS);
  }

  /** IN with a list. It is NULL if no member is equal and one is NULL. */
  Value in(Value value, List<Value> members) {
    List<Expression> set = new ArrayList<>();
    List<Value> tests = new ArrayList<>();
    for (Value written : members) {
      ExpressionRewriter.announceChild(set.size() + tests.size());
      Value member = adapted(written, value.type());
      boolean same =
          member.type().equals(value.type())
                  && member.actual().bare().isInstant() == value.actual().bare().isInstant()
                  && !value.type().isFloat()
                  && !value.type().isContainer()
              || member.type().isInteger() && value.type().isInteger()
              || member.text().isPresent() && Types.isText(value.type());
      if (same && member.constant() && !member.nullable()) {
        set.add(member.sql());
      } else {
        tests.add(compared("equals", value, member));
      }
    }
    if (!set.isEmpty()) {
      Expression list =
          set.size() == 1
              ? new Expression.Parenthesized(set.get(0))
              : new FunctionCall("tuple", List.of(), set, true);
      tests.add(0, member("in", value, list));
    }
    return chain("or", tests);
  }

  /** ClickHouse's IN, which ignores the NULLs of its set. */
  static Value member(String function, Value value, Expression set) {
    return Value.of(
            FunctionCall.operator(function, value.sql(), set),
            Types.nullable(PlainType.UINT8, value.nullable()))
        .as(PlainType.BOOL);
  }

  /** AND or OR of at least one operand. */
  Value chain(String function, List<Value> operands) {
    List<Value> truths = operands.stream().map(this::truth).toList();
    return truths.size() == 1 ? truths.get(0) : calls.test(function, truths);
  }

  Value not(Value value) {
    return calls.test("not", truth(value));
  }

  /** A condition. A number is true unless it is 0. */
  Value truth(Value value) {
    return conversions.to(value, PlainType.BOOL);
  }

  /** CASE, of conditions and results in turn, and a last result. */
  Value choice(List<Value> arguments) {
    List<Value> results = new ArrayList<>();
    for (int i = 0; i < arguments.size(); i++) {
      if (i % 2 == 1 || i == arguments.size() - 1) {
        results.add(arguments.get(i));
      }
    }
    List<Value> unified = conversions.unified(results);
    List<Value> all = new ArrayList<>();
    for (int i = 0; i < arguments.size(); i++) {
      all.add(
          i % 2 == 1 || i == arguments.size() - 1 ? unified.get(i / 2) : truth(arguments.get(i)));
    }
    return calls.call(all.size() == 3 ? "if" : "multiIf", all).as(unified.get(0).type());
  }

  /** CASE with an operand, which NULL never matches. */
  Value choiceBy(Value operand, List<Value> arguments) {
    List<Value> all = new ArrayList<>(arguments);
    for (int i = 0; i < all.size() - 1; i += 2) {
      all.set(i, compared("equals", operand, all.get(i)));
    }
    return choice(all);
  }

  /** A function whose result is one of its arguments, such as coalesce. */
  Value oneOf(String function, List<Value> arguments) {
    List<Value> unified = conversions.unified(arguments);
    return unified.size() == 1
        ? unified.get(0)
        : calls.call(function, unified).as(unified.get(0).type());
  }

  /** The function greatest or least, which skips NULL. */
  Value extreme(String function, List<Value> arguments) {
    if (!Conversions.needsSortKey(conversions.common(arguments))) {
      return oneOf(function, arguments);
    }
    List<Value> values = conversions.unified(arguments);
    List<Value> keys = values.stream().map(conversions::sortKey).toList();
    Value best = oneOf(function, keys);
    List<Value> branches = new ArrayList<>();
    for (int i = 0; i < values.size() - 1; i++) {
      branches.add(calls.test("equals", keys.get(i), best));
      branches.add(values.get(i));
    }
    branches.add(values.get(values.size() - 1));
    return values.size() == 1 ? values.get(0) : choice(branches);
  }

  /** ClickHouse's coalesce computes all its arguments, so one that may fail needs a CASE. */
  Value coalesce(List<Value> arguments) {
    if (arguments.stream().noneMatch(one -> Intervals.isOne(one.type()))
        && arguments.stream()
            .skip(1)
            .allMatch(
                one ->
                    one.sql() instanceof Literal
                        || one.sql() instanceof Identifier
                        || one.number().isPresent())) {
      return oneOf("coalesce", arguments);
    }
    List<Value> unified = conversions.unified(arguments);
    List<Value> branches = new ArrayList<>();
    for (int i = 0; i < unified.size() - 1; i++) {
      Value value = unified.get(i);
      branches.add(calls.test("isNotNull", new Intervals(calls).whole(arguments.get(i))));
      branches.add(
          value.isNull() || value.type().isTuple() ? value : calls.call("assumeNotNull", value));
    }
    branches.add(unified.get(unified.size() - 1));
    return choice(branches);
  }

  Value nullIf(Value value, Value other) {
    return choice(List.of(compared("equals", value, other), Value.NULL, value));
  }
}
