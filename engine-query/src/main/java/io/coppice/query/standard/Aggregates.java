package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Aggregate and window functions. Except for the counts, they are NULL for no rows. */
final class Aggregates {
  private static final Pattern NAME = Pattern.compile("(.+?)(Distinct)?(If)?");
  private static final Map<String, String> STATISTICS =
      Map.of(
          "stddev",
          "stddevSamp",
          "stddev_samp",
          "stddevSamp",
          "stddev_pop",
          "stddevPop",
          "variance",
          "varSamp",
          "var_samp",
          "varSamp",
          "var_pop",
          "varPop",
          "covar_samp",
          "covarSamp",
          "covar_pop",
          "covarPop",
          "corr",
          "corr");

  /** A sum of fewer than 2^32 decimals with no more digits cannot overflow 38. */
  private static final int SAFE_DIGITS = 28;

  /** The further digits to which a mean of decimals is computed. */
  private static final int MEAN_DIGITS = 26;

  /** The greatest ratio of a squared mean to a variance. It costs 9 of a double's 16 digits. */
  private static final double MAX_CANCELLATION = 1e9;

  private final Binding binding;
  private final Calls calls;
  private final Conversions conversions;
  private final NullContainers containers;

  Aggregates(Binding binding) {
    this.binding = binding;
    this.calls = binding.calls;
    this.conversions = binding.conversions;
    this.containers = binding.containers;
  }

  /** Whether a written name is that of an aggregate function. */
  static boolean isAggregate(String name, Calls calls) {
    return FunctionTable.isAggregate(base(name)) && !calls.isDefined(name)
        || AggregateFunctions.known(name);
  }

  /** A name without what the parser has added for DISTINCT and FILTER. */
  static String base(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches() ? parts.group(1) : name;
  }

  /**
   * One call of an aggregate function.
   *
   * @param filter the condition of FILTER
   */
  private record Call(
      boolean distinct, Optional<Value> filter, Optional<Window> window, boolean hasRows) {}

  /**
   * The translation of an aggregate function; empty if only ClickHouse has it.
   *
   * @param grouped whether each group has a row
   */
  Optional<Value> call(String name, List<Value> given, Optional<Window> window, boolean grouped) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches() || AddedFunctions.has(name)) {
      return Optional.empty();
    }
    boolean filtered = parts.group(3) != null && !given.isEmpty();
    String base = parts.group(1).toLowerCase(Locale.ROOT);
    if (base.matches("count|min|max|any_value")
        && given.size() == (filtered ? 2 : 1)
        && containers.has(given.get(0))) {
      // These functions skip NULL.
      Value present = calls.test("not", containers.isNull(given.get(0)));
      Value filter = filtered ? calls.test("and", given.get(1), present) : present;
      return call(
          filtered ? name : name + "If",
          List.of(containers.filled(given.get(0)), filter),
          window,
          grouped);
    }
    List<Value> arguments =
        given.subList(0, given.size() - (filtered ? 1 : 0)).stream()
            .map(one -> parts.group(2) != null ? conversions.grouped(one) : one)
            .toList();
    Call call =
        new Call(
            parts.group(2) != null,
            filtered
                ? Optional.of(conversions.to(given.get(given.size() - 1), PlainType.BOOL))
                : Optional.empty(),
            window,
            grouped && !filtered && window.isEmpty());
    return declared(call, base, arguments);
  }

  private Optional<Value> declared(Call call, String name, List<Value> arguments) {
    Optional<FunctionTable.Form> form = FunctionTable.form(name, arguments);
    FunctionTable.Meaning meaning =
        form.map(FunctionTable.Form::meaning).orElse(FunctionTable.Meaning.TRANSLATED);
    if (meaning == FunctionTable.Meaning.FORMULA) {
      if (call.distinct() && name.startsWith("regr_")) {
        throw Refusals.unsupported("DISTINCT in " + name);
      }
      return Optional.of(Formula.of(binding, form.get(), arguments, inFormula(call)));
    } else if (meaning != FunctionTable.Meaning.TRANSLATED) {
      return Optional.empty();
    }
    Optional<Value> translation = translated(call, name, arguments);
    if (translation.isEmpty() && form.isPresent()) {
      throw FunctionTable.mismatch(name, arguments);
    }
    return translation;
  }

  private Formula.Aggregation inFormula(Call call) {
    return (name, standard, parameters, arguments) -> {
      if (standard) {
        return FunctionTable.isAggregate(name) ? declared(call, name, arguments) : Optional.empty();
      }
      return AggregateFunctions.known(name)
          ? Optional.of(
              apply(call, name, parameters, arguments.stream().map(conversions::exact).toList()))
          : Optional.empty();
    };
  }

  private Optional<Value> translated(Call call, String base, List<Value> given) {
    List<Value> arguments =
        given.stream()
            .map(one -> one.isNull() ? conversions.to(one, PlainType.INT32) : one)
            .toList();
    if (base.equals("count")) {
      List<Value> counted =
          arguments.stream()
              .map(call.distinct() ? new Intervals(calls)::whole : containers::presence)
              .toList();
      return Optional.of(
          Calls.cast("CAST", apply(call, "count", List.of(), counted), PlainType.INT64));
    } else if (STATISTICS.containsKey(base)) {
      return Optional.of(statistic(call, STATISTICS.get(base), arguments));
    } else if (arguments.isEmpty()) {
      return Optional.empty();
    }
    Value value = arguments.get(0);
    if (given.get(0).isNull()
        && (base + "/" + arguments.size()).matches("(min|max|any_value)/1|(min|max)_by/2")) {
      return Optional.of(calls.untypedNull(orNull(call, "min", value)));
    }
    if (base.matches("sum|avg") && arguments.size() == 1 && Intervals.isOne(value.type())) {
      Intervals intervals = new Intervals(calls);
      Optional<Value> count =
          base.equals("avg")
              ? translated(call, "count", List.of(intervals.length(value)))
              : Optional.empty();
      return Optional.of(intervals.total(value, amount -> sum(call, amount), count));
    }
    return Optional.ofNullable(
        switch (base + "/" + arguments.size()) {
          case "sum/1" -> sum(call, value);
          case "avg/1" ->
              value.type().isDecimal() ? mean(call, value) : orNull(call, "avg", averaged(value));
          case "min/1", "max/1" ->
              Conversions.needsSortKey(value.type())
                  ? translated(call, base + "_by", List.of(value, value)).orElseThrow()
                  : orNull(call, base, value);
          case "bit_and/1", "bit_or/1", "bit_xor/1" -> orNull(call, base, value);
          case "min_by/2", "max_by/2" ->
              nullWithout(
                  call,
                  arguments.get(1),
                  apply(
                      call,
                      base,
                      List.of(),
                      List.of(conversions.nullable(value), conversions.sortKey(arguments.get(1)))));
          case "any_value/1" -> orNull(call, "any", value);
          case "every/1", "bool_and/1" ->
              orNull(call, "min", conversions.to(value, PlainType.BOOL));
          case "bool_or/1" -> orNull(call, "max", conversions.to(value, PlainType.BOOL));
          case "median/1" ->
              apply(
                  call,
                  "quantileExactInclusive",
                  List.of(new Literal.FloatLiteral(0.5)),
                  List.of(conversions.nullable(real(value))));
          case "listagg/1" -> joined(call, value, Value.of(""));
          case "string_agg/1" -> joined(call, value, Value.of(","));
          case "listagg/2", "string_agg/2" -> joined(call, value, arguments.get(1));
          // The parser writes DISTINCT with ORDER BY as this function of a tuple.
          case "groupuniqarray/1" ->
              value.type().isTuple()
                  ? apply(call, "groupUniqArray", List.of(), List.of(conversions.grouped(value)))
                  : null;
          case "array_agg/1" -> collected(call, value);
          default -> null;
        });
  }

  private static boolean isNarrow(DataType type) {
    return type.isIntegerOrBool() && type.widthBytes() <= Integer.BYTES
        || type instanceof DataType.DecimalType decimal && decimal.precision() <= SAFE_DIGITS;
  }

  /** A double would round the values of a BIGINT before they are added. */
  private Value averaged(Value value) {
    DataType type = value.type();
    if (isNarrow(type)) {
      return value;
    }
    return type.isInteger() && type.widthBytes() == Long.BYTES
        ? conversions.to(value, PlainType.INT128)
        : real(value);
  }

  /** The mean of decimals, which is rounded once where ClickHouse's is rounded thrice. */
  private Value mean(Call call, Value value) {
    DataType.DecimalType type = (DataType.DecimalType) value.type();
    if (type.precision() > Types.MAX_DIGITS) {
      return orNull(call, "avg", real(value));
    }
    Value count =
        calls.call("greatest", apply(call, "count", List.of(), List.of(value)), Value.of(1));
    if (type.precision() > Conversions.DOUBLE_DIGITS) {
      DataType wide = new DataType.DecimalType(Types.WORKING_DIGITS, type.scale());
      Value sum = orNull(call, "sum", isNarrow(type) ? value : conversions.to(value, wide));
      DataType fine = new DataType.DecimalType(Types.WORKING_DIGITS, type.scale() + MEAN_DIGITS);
      Value mean = real(calls.call("divide", Calls.cast("CAST", sum, fine), count));
      if (type.scale() >= Conversions.DOUBLE_DIGITS) {
        return mean;
      }
      // While doubles hold both integers, their quotient is rounded once too.
      Value unit = Value.of(Math.pow(10, type.scale()));
      Value limit = Value.of(Math.pow(10, Conversions.DOUBLE_DIGITS));
      Value units =
          calls.call(
              "round", calls.call("multiply", Calls.cast("CAST", sum, PlainType.FLOAT64), unit));
      Value divisor = calls.call("multiply", count, unit);
      Value small =
          calls.test(
              "and",
              calls.test("less", calls.call("abs", units), limit),
              calls.test("less", divisor, limit));
      return calls.call("if", small, calls.call("divide", units, divisor), mean);
    }
    Value unit = Value.of(BigInteger.TEN.pow(type.scale()));
    Value units = calls.call("multiply", orNull(call, "sum", value), unit);
    return calls.call(
        "divide",
        Calls.cast("CAST", Calls.cast("CAST", units, PlainType.INT128), PlainType.FLOAT64),
        calls.call("multiply", count, real(unit)));
  }

  private Value real(Value value) {
    if (!value.type().isNumber()) {
      throw Refusals.types("an aggregate function of numbers", value);
    }
    return conversions.to(value, PlainType.FLOAT64);
  }

  private Value apply(
      Call call, String function, List<Expression> parameters, List<Value> arguments) {
    String name =
        function + (call.distinct() ? "Distinct" : "") + (call.filter().isPresent() ? "If" : "");
    Value result =
        calls.any(
            name, parameters, Stream.concat(arguments.stream(), call.filter().stream()).toList());
    return over(result, call.window());
  }

  static Value over(Value call, Optional<Window> window) {
    return window.isEmpty()
        ? call
        : Value.of(new Expression.Over((FunctionCall) call.sql(), window.get()), call.actual());
  }

  private Value orNull(Call call, String function, Value value) {
    Value result =
        apply(
            call,
            function,
            List.of(),
            List.of(call.hasRows() ? conversions.exact(value) : conversions.nullable(value)));
    return call.hasRows() ? result : nullWithout(call, value, result);
  }

  /** Makes a container NULL if no row has a value. Other results are NULL by their type. */
  private Value nullWithout(Call call, Value value, Value result) {
    if (!NullContainers.lacksNull(result)) {
      return result;
    }
    return containers.nullIf(
        calls.test("equals", apply(call, "count", List.of(), List.of(value)), Value.of(0)), result);
  }

  private Value sum(Call call, Value value) {
    DataType type = value.type();
    if (!type.isIntegerOrBool() && !type.isDecimal()) {
      return orNull(call, "sum", real(value));
    }
    DataType result =
        type.isDecimal()
            ? new DataType.DecimalType(Types.maxDigits(type), type.scale())
            : PlainType.INT128;
    DataType wide =
        type.isDecimal()
            ? new DataType.DecimalType(Types.WORKING_DIGITS, type.scale())
            : Types.signed(2 * type.widthBytes());
    Value sum = orNull(call, "sum", isNarrow(type) ? value : conversions.to(value, wide));
    return conversions.to(sum, result);
  }

  /**
   * ClickHouse subtracts sums of squares. That leaves only rounding errors if the values are equal,
   * or differ little for their size.
   */
  private Value statistic(Call call, String function, List<Value> arguments) {
    List<Value> reals = arguments.stream().map(this::real).map(conversions::nullable).toList();
    Value result = apply(call, function, List.of(), reals);
    Value incomplete = any(reals.stream().map(one -> calls.test("isNull", one)).toList());
    List<Value> columns =
        reals.size() == 1
            ? reals
            : reals.stream().map(one -> calls.call("if", incomplete, Value.NULL, one)).toList();
    List<Value> constant = new ArrayList<>();
    List<Value> imprecise = new ArrayList<>();
    Value zero = Value.of(0.0);
    for (Value column : columns) {
      Value equal = calls.test("equals", orNull(call, "min", column), orNull(call, "max", column));
      Value mean = orNull(call, "avg", column);
      Value limit =
          calls.call("multiply", orNull(call, "varPop", column), Value.of(MAX_CANCELLATION));
      Value precise = calls.test("less", calls.call("multiply", mean, mean), limit);
      constant.add(equal);
      zero = calls.call("plus", zero, calls.call("minus", mean, mean)); // NaN stays
      imprecise.add(calls.test("not", calls.test("or", equal, precise)));
    }
    Value count = apply(call, "count", List.of(), columns.subList(0, 1));
    return calls.call(
        "multiIf",
        calls.test("less", count, Value.of(function.endsWith("Samp") ? 2 : 1)),
        Value.NULL,
        any(constant),
        function.equals("corr") ? calls.call("nullIf", zero, Value.of(0.0)) : zero,
        calls.failingIf(
            any(imprecise),
            ErrorCode.ARGUMENT_OUT_OF_BOUND,
            "the values are too large for their variance; subtract a number near their mean",
            result));
  }

  private Value any(List<Value> conditions) {
    return new Comparisons(calls).chain("or", conditions);
  }

  private Value joined(Call call, Value value, Value separator) {
    if (separator.text().isEmpty()) {
      throw Refusals.unsupported("a separator that is not a literal");
    }
    return apply(
        call,
        "groupConcat",
        List.of(separator.sql()),
        List.of(conversions.nullable(conversions.to(value, PlainType.STRING))));
  }

  /** groupArray skips NULL, but no tuple that holds it. */
  private Value collected(Call call, Value value) {
    Value element = conversions.exact(value);
    Value tuples = apply(call, "groupArray", List.of(), List.of(calls.call("tuple", element)));
    return calls.call("tupleElement", tuples, Value.of(1));
  }

  /** The translation of a function that exists only over a window; empty for others. */
  Optional<Value> window(String name, List<Value> arguments, Window window) {
    String function = name.toLowerCase(Locale.ROOT);
    if (function.matches("row_number|rank|dense_rank|denserank|ntile")) {
      return Optional.of(
          Calls.cast("CAST", over(name, arguments, window, PlainType.UINT64), PlainType.INT64));
    } else if (function.matches("percent_rank|percentrank|cume_dist")) {
      return Optional.of(over(name, arguments, window, PlainType.FLOAT64));
    } else if (function.matches("(lag|lead|nth_value)_ignore_nulls")) {
      return Optional.of(ignoringNulls(function.replace("_ignore_nulls", ""), arguments, window));
    } else if (arguments.isEmpty()
        || !function.matches(
            "(lag|lead)(inframe)?|nth_value|(first|last)_value(_respect_nulls)?")) {
      return Optional.empty();
    }
    List<Value> all = new ArrayList<>(arguments);
    DataType common =
        conversions.common(all.size() == 3 ? List.of(all.get(0), all.get(2)) : all.subList(0, 1));
    DataType type = common == PlainType.NOTHING ? PlainType.INT32 : common;
    for (int i = 0; i < all.size(); i += 2) {
      all.set(i, conversions.nullable(conversions.to(all.get(i), type)));
    }
    String called = function.matches("(first|last)_value") ? function + "_respect_nulls" : name;
    Value result = over(called, all, window, Types.nullable(type, true));
    if (NullContainers.lacksNull(result) && all.size() < 3) {
      all.set(0, conversions.nullable(Value.of(1)));
      Value found = over(called, all, window, all.get(0).actual());
      return Optional.of(containers.nullIf(calls.test("isNull", found), result));
    }
    return Optional.of(common == PlainType.NOTHING ? calls.untypedNull(result) : result);
  }

  /**
   * The n-th value is the farthest one of the n nearest, which groupArray collects without NULL.
   */
  private Value ignoringNulls(String function, List<Value> arguments, Window window) {
    boolean nth = function.equals("nth_value");
    if (arguments.size() < (nth ? 2 : 1) || arguments.size() > (nth ? 2 : 3)) {
      throw Refusals.types(function, arguments.toArray(Value[]::new));
    }
    Value count = arguments.size() > 1 ? arguments.get(1) : Value.of(1);
    Value value = conversions.exact(arguments.get(0));
    if (!count.type().isInteger()
        || count.number().filter(number -> number.signum() > 0).isEmpty()
        || !value.isNull() && !value.type().canBecomeNullable()) {
      throw Refusals.unsupported(
          "IGNORE NULLS on an array, a map or a tuple, or with an offset that is not a"
              + " positive integer literal,");
    }
    if (value.isNull()) {
      return arguments.size() < 3 ? value : arguments.get(2);
    }
    boolean back = function.equals("lag");
    Window.Side side = back ? Window.Side.PRECEDING : Window.Side.FOLLOWING;
    Window.Bound far = new Window.Bound(side, Optional.empty());
    Window.Bound near = new Window.Bound(side, Optional.of(Literal.IntegerLiteral.of(1)));
    Window.Frame frame = new Window.Frame(true, back ? far : near, back ? near : far);
    Value nearest =
        Aggregates.over(
            calls.any(back ? "groupArrayLast" : "groupArray", List.of(count.sql()), List.of(value)),
            Optional.of(
                nth
                    ? window
                    : new Window(
                        window.parent(),
                        window.partitionBy(),
                        window.orderBy(),
                        Optional.of(frame))));
    Value found =
        calls
            .call("arrayElementOrNull", nearest, back ? calls.call("negate", count) : count)
            .as(value.type());
    return arguments.size() < 3 ? found : containers.coalesce(List.of(found, arguments.get(2)));
  }

  private static Value over(String function, List<Value> arguments, Window window, DataType type) {
    FunctionCall call =
        new FunctionCall(function, List.of(), arguments.stream().map(Value::sql).toList(), false);
    return Value.of(new Expression.Over(call, window), type);
  }
}
