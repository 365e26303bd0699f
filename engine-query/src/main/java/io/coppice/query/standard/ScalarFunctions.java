package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Chooses the translation of a call that has no aggregate, lambda or query. */
final class ScalarFunctions {
  private final Binding binding;
  private final Calls calls;
  private final Conversions conversions;
  private final Arithmetic arithmetic;
  private final Comparisons comparisons;
  private final Texts texts;

  ScalarFunctions(Binding binding) {
    this.binding = binding;
    this.calls = binding.calls;
    this.conversions = new Conversions(calls);
    this.arithmetic = new Arithmetic(calls);
    this.comparisons = new Comparisons(calls);
    this.texts = new Texts(calls);
  }

  /** The translation; empty for a function that has ClickHouse's meaning. */
  Optional<Value> call(String name, List<Value> arguments) {
    if (name.startsWith("_") || calls.isDefined(name)) {
      return Optional.empty();
    }
    String sign = StandardNodes.sign(name);
    return declared(sign.matches("[^a-z]+") ? sign : name, arguments);
  }

  /** A standard function in a formula, or a step that only formulas have. */
  Optional<Value> inFormula(String name, List<Value> arguments) {
    Value first = arguments.isEmpty() ? Value.NULL : arguments.get(0);
    return switch (name) {
      case "regex" ->
          Optional.of(
              new Patterns(calls)
                  .regex(
                      first,
                      arguments.stream()
                          .skip(1)
                          .map(options -> options.text().orElseThrow())
                          .collect(Collectors.joining())));
      case "wholeMatch" -> Optional.of(new Patterns(calls).wholeMatch(first));
      case "notEmpty" -> Optional.of(Patterns.notEmpty(first));
      case "jsonPath" -> Optional.of(Patterns.jsonPath(first));
      case "sortKey" -> Optional.of(conversions.sortKey(first));
      case "grouped" -> Optional.of(conversions.grouped(first));
      case "unsigned" -> Optional.of(Arithmetic.unsigned(first));
      case "roundHalfEven" ->
          Optional.of(arithmetic.rounded("roundBankers", first, arguments.get(1)));
      default -> declared(name, arguments);
    };
  }

  private Optional<Value> declared(String name, List<Value> arguments) {
    Optional<FunctionTable.Form> found = FunctionTable.form(name, arguments);
    if (found.isEmpty()) {
      return translated(name, arguments);
    }
    FunctionTable.Form form = found.get();
    if (name.equalsIgnoreCase("hex") && isDigest(arguments.get(0).sql())) {
      binding.warn("md5, sha1 and sha256 give hexadecimal digits, and hex encodes them again");
    }
    return switch (form.meaning()) {
      case FORMULA -> Optional.of(Formula.of(binding, form, arguments, Formula.NO_AGGREGATION));
      case TRANSLATED ->
          Optional.of(
              translated(name, arguments)
                  .orElseThrow(() -> FunctionTable.mismatch(name, arguments)));
      case SAME, OWN, REFUSED -> {
        if (!form.text().isEmpty()) {
          binding.warn(form.text());
        }
        yield Optional.empty();
      }
    };
  }

  private static boolean isDigest(Expression sql) {
    return sql instanceof FunctionCall call
        && (call.name().matches("MD5|SHA1|SHA256")
            || call.name().matches("lower|hex") && isDigest(call.arguments().get(0)));
  }

  private Optional<Value> translated(String name, List<Value> arguments) {
    if (arguments.isEmpty()) {
      return word(name);
    }
    Value first = arguments.get(0);
    Value last = arguments.get(arguments.size() - 1);
    String lower = name.toLowerCase(Locale.ROOT);
    return Optional.ofNullable(
            switch (lower) {
              case StandardNodes.DECIMAL -> decimal(new BigDecimal(first.text().orElseThrow()));
              case StandardNodes.CAST -> cast(first, arguments);
              case StandardNodes.TRY_CAST ->
                  new TryCasts(calls)
                      .of(first, type(arguments).bare(), one -> cast(one, arguments));
              case StandardNodes.INTERVAL -> interval(arguments);
              case "age" -> arguments.size() <= 2 ? age(arguments) : null;
              case StandardNodes.TRUTH -> comparisons.truth(first);
              case StandardNodes.SORT_KEY -> conversions.sortKey(first);
              case StandardNodes.CONCAT -> texts.joined(arguments);
              case "concat" -> texts.concat(arguments);
              case "concat_ws" -> texts.separated(first, arguments.subList(1, arguments.size()));
              case "and", "or" -> comparisons.chain(lower, arguments);
              case "if", "multiif" ->
                  arguments.size() % 2 == 1 && arguments.size() > 1
                      ? comparisons.choice(arguments)
                      : null;
              case "casewithexpression" ->
                  arguments.size() % 2 == 0 && arguments.size() > 2
                      ? comparisons.choiceBy(first, arguments.subList(1, arguments.size()))
                      : null;
              case "coalesce", "ifnull" -> comparisons.coalesce(arguments);
              case "greatest", "least" -> comparisons.extreme(lower, arguments);
              case "array" -> calls.call(lower, conversions.unified(arguments));
              default ->
                  arguments.size() == 1
                      ? unary(name, first)
                      : arguments.size() == 2 ? binary(name, first, last) : null;
            })
        .or(() -> texts.call(lower, arguments))
        .or(
            () ->
                FunctionTable.has(name)
                    ? new Patterns(calls).call(lower, arguments)
                    : Optional.empty())
        .or(() -> new TimeFunctions(calls).call(lower, arguments));
  }

  private static Value decimal(BigDecimal number) {
    return number.scale() == 0 && number.precision() > 18
        ? Value.of(number.toBigInteger())
        : Value.decimal(number);
  }

  private static DataType type(List<Value> ofCast) {
    return Parser.type(ofCast.get(1).text().orElseThrow());
  }

  /** A CAST to VARCHAR(n) cuts a string off, and fails for another value that is too long. */
  private Value cast(Value operand, List<Value> arguments) {
    DataType type = type(arguments);
    Value value = conversions.cast(operand, type.bare());
    if (arguments.size() == 3) {
      value =
          limited(
              value,
              operand.type().contains(Types::isText) && operand.type().isArray() == type.isArray()
                  || Types.isText(operand.type()),
              arguments.get(2));
    }
    if (type.nullable()) {
      return conversions.nullable(value);
    }
    // Unlike a literal, it does not take the type of another operand.
    return value.text().isPresent()
        ? calls.call("toString", value)
        : value.type().isInteger() ? conversions.exact(value) : value;
  }

  private Value limited(Value value, boolean cuts, Value most) {
    if (value.type().isArray()) {
      return conversions.mapped(value, element -> limited(element, cuts, most));
    }
    return cuts
        ? calls.call("substringUTF8", value, Value.of(1), most)
        : calls.failingIf(
            calls.test("greater", calls.call("lengthUTF8", value), most),
            ErrorCode.TOO_LARGE_STRING_SIZE,
            "a value is too long for its VARCHAR",
            value);
  }

  /** The text of an interval, with or without its first and last unit. */
  private Value interval(List<Value> arguments) {
    List<String> texts = arguments.stream().map(one -> one.text().orElseThrow()).toList();
    return new Intervals(calls)
        .literal(
            texts.size() == 1
                ? IntervalText.parse(texts.get(0))
                : IntervalText.parse(
                    texts.get(0), Unit.valueOf(texts.get(1)), Unit.valueOf(texts.get(2))));
  }

  /** With one argument, the age at the start of today. */
  private Value age(List<Value> times) {
    Value end = times.size() == 1 ? calls.call("today") : times.get(0);
    return IntervalFields.age(
        calls,
        conversions.to(end, Types.TIMESTAMP),
        conversions.to(times.get(times.size() - 1), Types.TIMESTAMP));
  }

  private Value unary(String name, Value value) {
    String lower = name.toLowerCase(Locale.ROOT);
    Optional<Unit> unit =
        name.startsWith("toInterval")
            ? IntervalText.unit(name.substring("toInterval".length()))
            : Optional.empty();
    if (unit.isPresent()) {
      return new Intervals(calls).written(unit.get(), value);
    }
    return switch (lower) {
      case "not" -> comparisons.not(value);
      case "isnull", "isnotnull" -> {
        if (Intervals.hasParts(value.type())) {
          yield calls.test(name, new Intervals(calls).length(value));
        } else if (value.type().isTuple()) {
          throw Refusals.unsupported("IS NULL of a row");
        }
        yield calls.test(name, value);
      }
      // The test keeps an aggregate function in the argument.
      case "typeof" -> calls.after(calls.test("isNull", value), Value.of(Types.name(value.type())));
      case "negate" -> arithmetic.negated(value);
      case "abs" -> arithmetic.absolute(value);
      case "round", "floor", "trunc" -> arithmetic.rounded(lower, value, Value.of(0));
      case "ceil", "ceiling" -> arithmetic.rounded("ceil", value, Value.of(0));
      case "sqrt" -> arithmetic.partial(lower, "less", value);
      case "ln" -> arithmetic.partial("log", "lessOrEquals", value);
      case "log", "log10" -> arithmetic.partial("log10", "lessOrEquals", value);
      case "exp", "atan", "sinh", "cosh" -> calls.call(lower, arithmetic.real(lower, value));
      case "last_day" -> new TimeParts(calls).lastDayOfMonth(value);
      case "current_timestamp", "localtimestamp", "current_time", "localtime" ->
          value.number().flatMap(any -> now(name, value)).orElse(null);
      default -> null;
    };
  }

  private Value binary(String name, Value left, Value right) {
    if (Comparisons.NAMES.contains(name)) {
      return comparisons.compared(name, left, right);
    }
    String lower = name.toLowerCase(Locale.ROOT);
    return switch (lower) {
      case "plus", "minus", "multiply" -> arithmetic.binary(lower, left, right);
      case "/" -> arithmetic.binary("divide", left, right);
      case "mod", "modulo" -> remainder(left, right);
      case "round", "trunc" -> arithmetic.rounded(lower, left, right);
      case "power", "pow" -> arithmetic.power(left, right);
      case "log" -> arithmetic.binary("divide", unary(lower, right), unary(lower, left));
      case "arraystringconcat" -> left.type().isArray() ? texts.elements(left, right) : null;
      case "nullif" -> comparisons.nullIf(left, right);
      case "date_trunc", "datetrunc" ->
          new TimeParts(calls).truncated(TimeFunctions.unit(left), right);
      case "date_part", "datepart", StandardNodes.EXTRACT ->
          new TimeParts(calls).extracted(TimeFunctions.unit(left), right);
      case "timezone" -> atZone(ArgumentKind.TIMESTAMP.converted(right, conversions), left);
      case StandardNodes.AT_ZONE -> atZone(left, right);
      case "arrayelement" ->
          left.type().isArray() || left.type().isMap()
              ? calls.call("arrayElementOrNull", left, right)
              : null;
      default -> null;
    };
  }

  private Value remainder(Value left, Value right) {
    Value plain = arithmetic.binary("modulo", left, right);
    return plain.type().isFloat()
        ? Calls.cast(
            "CAST", declared("_remainder", List.of(left, right)).orElseThrow(), plain.type())
        : plain;
  }

  /** AT TIME ZONE turns a time of a zone into an instant, and an instant into such a time. */
  private Value atZone(Value time, Value zone) {
    if (!time.type().isInstant() || zone.text().isEmpty()) {
      throw Refusals.unsupported("AT TIME ZONE without a timestamp and a literal zone");
    }
    calls.call("toTimeZone", time, zone); // fails for an unknown zone
    Zones zones = new Zones(calls);
    return time.type().isWithoutZone()
        ? zones.in(zones.instant(time, zone.text()), Optional.empty())
        : zones.local(time, zone.text());
  }

  /** The value of a word such as CURRENT_TIMESTAMP that has a fraction or no zone. */
  Optional<Value> word(String name) {
    return now(name, Value.of(Types.TIMESTAMP.scale()));
  }

  private Optional<Value> now(String name, Value digits) {
    String word = name.toUpperCase(Locale.ROOT);
    if (!word.matches("(CURRENT_|LOCAL)TIME(STAMP)?")) {
      return Optional.empty();
    }
    Value now = calls.call("now64", digits);
    int scale = now.type().scale();
    return Optional.of(
        word.equals("CURRENT_TIMESTAMP")
            ? now
            : conversions.to(
                now,
                word.endsWith("STAMP") ? Types.timestamp(scale) : new DataType.Time64Type(scale)));
  }

  /** The same argument, but as a DateTime if it is {@code now()}, with or without a shift. */
  Value withWholeNow(Value argument, Expression written) {
    DataType type = argument.type();
    if (!type.isDateTime64() || type.isWithoutZone() || !isNow(written)) {
      return argument;
    }
    Value seconds = Calls.cast("accurateCast", calls.call("toInt64", argument), PlainType.UINT32);
    return Calls.cast("CAST", seconds, new DataType.DateTimeType(type.zone()));
  }

  private static boolean isNow(Expression written) {
    return written.bare() instanceof FunctionCall call
        && (call.name().equalsIgnoreCase("now")
            || call.name().matches("(?i)plus|minus|(add|subtract)\\w+s|date_?(add|sub)|toTimeZone")
                && call.arguments().stream().anyMatch(ScalarFunctions::isNow));
  }

  /** An argument as ClickHouse's own functions know it. A decimal literal is a Float64 there. */
  Value ofClickHouse(Value argument, Expression written) {
    Expression literal =
        written.bare() instanceof FunctionCall call
                && call.name().equals("negate")
                && call.arguments().size() == 1
            ? call.arguments().get(0)
            : written;
    if (literal.bare() instanceof FunctionCall call
        && call.name().equals(StandardNodes.DECIMAL)
        && !(argument.sql() instanceof Literal.IntegerLiteral)) {
      return conversions.to(argument, PlainType.FLOAT64);
    }
    return argument.sql() instanceof Literal || argument.sql() instanceof Expression.Lambda
        ? argument
        : conversions.exact(argument);
  }
}
