package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.ValueChecks;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The arrays, maps and tuples of one statement that may be NULL, though their types hold no NULL.
 * Such a value is an error where it is NULL. Some functions of it have their right result instead.
 */
final class NullContainers {
  private static final String STRICT =
      "arrayelement|tupleelement|length|cardinality|empty|notempty|has|hasany|hasall|mapcontains|arraysum|arrayavg|arraymin|arraymax|arrayuniq|indexof"
          + "|len|array_length|array_to_string|(array_|list_)?contains|(array|list)_(position|slice)|.*\\[:]";

  /**
   * @param filled has default values where it should be NULL
   */
  private record Container(Value isNull, Value filled) {}

  private final Calls calls;
  private final Map<Expression, Container> known = new HashMap<>();

  /** For a test of containers, the same test that is false in the place of NULL. */
  private final Map<Expression, Value> conditions = new HashMap<>();

  NullContainers(Calls calls) {
    this.calls = calls;
  }

  static boolean lacksNull(Value value) {
    DataType type = value.type();
    return !value.nullable() && (type.isArray() || type.isMap() || type.isTuple());
  }

  /** The same value, but an error where a condition is true. */
  private static Value refusedIf(Value isNull, Value value) {
    Value check = Calls.check(isNull, ErrorCode.ARGUMENT_OUT_OF_BOUND, ValueChecks.NULL_CONTAINER);
    return Calls.known(value.type(), "if", check, value, value);
  }

  /** A value of any type that is NULL where a condition is true. */
  Value nullIf(Value isNull, Value value) {
    if (!lacksNull(value)) {
      return calls.call("if", isNull, Value.NULL, value).as(value.type());
    }
    Value checked = refusedIf(isNull, value);
    known.put(checked.sql(), new Container(isNull, value));
    return checked;
  }

  boolean has(Value value) {
    return lacksNull(value) && known.containsKey(value.sql());
  }

  /** From now on the value is used only as a whole, as a key of GROUP BY must be. */
  void forget(Value value) {
    known.remove(value.sql());
  }

  /** The value with defaults in the place of NULL. */
  Value filled(Value value) {
    return has(value) ? known.get(value.sql()).filled() : value;
  }

  /** A function that is NULL if an argument is. */
  Value strict(List<Value> arguments, Function<List<Value>, Value> function) {
    Value result = function.apply(arguments.stream().map(this::filled).toList());
    List<Value> tests = arguments.stream().filter(this::has).map(this::isNull).toList();
    if (tests.isEmpty()) {
      return result;
    }
    Value anyNull = new Comparisons(calls).chain("or", tests);
    Value strict = nullIf(anyNull, result);
    if (result.type() == PlainType.BOOL) {
      conditions.put(strict.sql(), calls.test("and", calls.test("not", anyNull), result));
    }
    return strict;
  }

  /** A test for which NULL is as good as false, in a form in which a join finds its keys. */
  Value condition(Value test) {
    return conditions.isEmpty() ? test : conditions.getOrDefault(test.sql(), test);
  }

  /** IS DISTINCT FROM or its negation. */
  Value distinction(String function, Value left, Value right) {
    if ((lacksNull(left) && right.isNull()) || (left.isNull() && lacksNull(right))) {
      return calls.test(function, isNull(left), isNull(right));
    }
    Comparisons comparisons = new Comparisons(calls);
    Value result = comparisons.compared(function, filled(left), filled(right));
    if (!has(left) && !has(right)) {
      return result;
    }
    Value a = isNull(left);
    Value b = isNull(right);
    return calls.test("if", calls.test("or", a, b), calls.test(function, a, b), result);
  }

  /** An argument of an aggregate function, whose containers fail only in rows that pass FILTER. */
  Value filtered(Value value, Value filter) {
    if (known.isEmpty()) {
      return value;
    }
    Function<Container, Expression> guarded =
        one -> nullIf(calls.test("and", filter, one.isNull()), one.filled()).sql();
    Expression sql =
        ExpressionRewriter.replace(
            value.sql(), part -> Optional.ofNullable(known.get(part)).map(guarded));
    return sql.equals(value.sql()) ? value : Value.of(sql, value.actual()).as(value.type());
  }

  /** A call of any scalar function, with the translation that it has for other values. */
  Value call(String name, List<Value> arguments, Function<List<Value>, Value> function) {
    if (name.equalsIgnoreCase("unnest") && arguments.size() == 1 && arguments.get(0).isNull()) {
      DataType none = new DataType.ArrayType(new DataType.NullableType(PlainType.INT32));
      return function.apply(List.of(Value.constant(Value.cast("[]", none), none)));
    }
    if (arguments.stream().noneMatch(this::has)) {
      return function.apply(arguments);
    }
    String lower = name.toLowerCase(Locale.ROOT);
    if (lower.matches("isnull|isnotnull")) {
      return function.apply(arguments.stream().map(this::presence).toList());
    } else if (lower.matches("coalesce|ifnull")) {
      return coalesce(arguments);
    } else if (name.equals("arrayJoin") || lower.equals("unnest")) {
      return function.apply(arguments.stream().map(this::filled).toList());
    }
    return lower.matches(STRICT) ? strict(arguments, function) : function.apply(arguments);
  }

  /** Something that is NULL just where a value is. */
  Value presence(Value value) {
    // ClickHouse's count would not compute a column of an inner query, and so skip its check.
    return lacksNull(value) ? nullIf(isNull(value), Value.of(1)) : value;
  }

  /** Keys that sort as a value does. */
  List<Value> sortKeys(Value value) {
    Value key = new Conversions(calls).sortKey(filled(value));
    return has(value) ? List.of(presence(value), key) : List.of(key);
  }

  Value coalesce(List<Value> values) {
    Value first = values.get(0);
    if (values.size() == 1) {
      return first;
    } else if (!has(first)) {
      return new Comparisons(calls)
          .oneOf(
              "coalesce", lacksNull(first) ? values.stream().map(this::filled).toList() : values);
    }
    Value rest = coalesce(values.subList(1, values.size()));
    List<Value> both = new Conversions(calls).unified(List.of(filled(rest), filled(first)));
    Value result = calls.call("if", isNull(first), both.get(0), both.get(1));
    return has(rest) ? nullIf(calls.test("and", isNull(first), isNull(rest)), result) : result;
  }

  Value isNull(Value value) {
    return has(value)
        ? known.get(value.sql()).isNull()
        : calls.test("isNull", new Intervals(calls).whole(value));
  }
}
