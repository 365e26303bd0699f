package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.plan.FloatKeys;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * CAST, assignment and the conversion to a common type. A number is rounded to its new scale, and a
 * value that does not fit is an error. A literal is converted at once.
 */
final class Conversions {
  private static final int MAX_EXPONENT = 400;

  /** A double holds each whole number of so many digits. */
  static final int DOUBLE_DIGITS = 15;

  private final Calls calls;
  private final Times times;

  Conversions(Calls calls) {
    this.calls = calls;
    this.times = new Times(calls);
  }

  /** The value in an expression that actually has its standard type. */
  Value exact(Value value) {
    if (value.actual().bare().equals(value.type())) {
      return value;
    }
    if (value.type().isDateOrDate32()) {
      throw Refusals.outOfRange(value.sql().text(), value.type());
    }
    return Calls.cast("CAST", value, value.type());
  }

  /** As {@link #exact}, and Nullable. An aggregate function of it is NULL for no rows. */
  Value nullable(Value value) {
    Value exact = exact(value);
    return exact.nullable() || !exact.actual().canBecomeNullable()
        ? exact
        : calls.call("toNullable", exact);
  }

  /** The value as a column stores it. */
  Value stored(Value value, String column, DataType type) {
    if (value.isNull() && !type.holdsNull()) {
      throw Refusals.notNull(column);
    }
    Value converted = value.isNull() ? value : cast(value, type.bare());
    if (converted.type().isDateOrDate32()) {
      converted = exact(converted);
    }
    return converted.nullable() && !type.holdsNull()
        ? Value.of(Value.cast(converted.sql(), type), type)
        : converted;
  }

  /** CAST, which also checks a decimal's precision. ClickHouse checks only its bytes. */
  Value cast(Value value, DataType type) {
    Value converted = to(value, type);
    boolean safe =
        !type.isDecimal() || value.isNull() || fits(value.type(), type) && !hasAllDigits(value);
    return safe ? converted : withinPrecision(converted);
  }

  /** The bytes of such a decimal hold some numbers with a digit more. */
  private static boolean hasAllDigits(Value value) {
    return value.type() instanceof DataType.DecimalType decimal
        && decimal.precision() == Types.MAX_DIGITS;
  }

  /** An item of SELECT. A check of each step of its arithmetic would repeat all earlier steps. */
  Value selected(Value value) {
    return hasAllDigits(value)
            && ExpressionRewriter.any(
                value.sql(),
                part ->
                    part instanceof FunctionCall call
                        && call.name().matches("plus|minus|multiply|round|accurateCast"))
        ? withinPrecision(value)
        : value;
  }

  /** A value for GROUP BY, DISTINCT or a set operation, which would tell -0 from 0. */
  Value grouped(Value value) {
    if (Intervals.hasParts(value.type()) && !value.constant()) {
      return to(value, Intervals.grouped(value.type()));
    }
    return mayHoldFloats(value.type()) && !value.type().isAggregate()
        ? Calls.cast("CAST", withPositiveZeros(value), value.type())
        : value;
  }

  /** Whether ClickHouse sorts a type otherwise. It begins with the second half of a UUID. */
  static boolean needsSortKey(DataType type) {
    return hasNullElements(type)
        || type.contains(one -> one == PlainType.UUID || Intervals.hasParts(one))
            && !type.isAggregate();
  }

  /** The standard puts such an element last. In ClickHouse, its place depends on the operation. */
  private static boolean hasNullElements(DataType type) {
    return type.isArray()
        && (type.children().get(0).nullable() || hasNullElements(type.children().get(0)));
  }

  /** A value that ClickHouse sorts as the standard sorts the given one. */
  Value sortKey(Value value) {
    DataType type = value.type();
    if (!needsSortKey(type)) {
      return value;
    } else if (type == PlainType.UUID) {
      return calls.call("toUInt128", value);
    } else if (Intervals.isOne(type)) {
      return new Intervals(calls).length(value);
    } else if (type.isArray()) {
      return mapped(
          value,
          element ->
              element.nullable()
                  ? calls.call("tuple", calls.test("isNull", element), sortKey(element))
                  : sortKey(element));
    } else if (type.isTuple() && !value.nullable()) {
      return withEach(value, this::sortKey);
    }
    throw Refusals.unsupported("the order of values of " + value.actual().text());
  }

  private Value withEach(Value tuple, UnaryOperator<Value> change) {
    return calls.call(
        "tuple",
        IntStream.rangeClosed(1, tuple.type().children().size())
            .mapToObj(i -> change.apply(calls.call("tupleElement", tuple, Value.of(i))))
            .toList());
  }

  private static boolean mayHoldFloats(DataType type) {
    return type.contains(
        one ->
            one.isFloat()
                || one.isJson()
                || one instanceof DataType.DynamicType
                || one.declaredTypes().stream().anyMatch(Conversions::mayHoldFloats));
  }

  private Value withPositiveZeros(Value value) {
    DataType type = value.type();
    if (type.isFloat()) {
      // A NaN has a sign too.
      return calls.call(
          "if",
          calls.call("isNaN", value),
          Value.of(Double.NaN),
          calls.call("plus", value, Value.of(0.0)));
    } else if (type.isArray()) {
      return mapped(value, this::grouped);
    } else if (type.isMap()) {
      return calls.call(
          "mapFromArrays",
          grouped(calls.call("mapKeys", value)),
          grouped(calls.call("mapValues", value)));
    } else if (type.isTuple() && !value.nullable()) {
      return withEach(value, this::grouped);
    } else if (!type.contains(DataType::isFloat)) {
      return Value.of(FloatKeys.withoutHiddenSignedZero(value.sql()), value.actual());
    }
    throw Refusals.unsupported(
        "grouping values of " + value.actual().text() + ", which may hold -0,");
  }

  Value mapped(Value array, UnaryOperator<Value> change) {
    Identifier element = Identifier.of("element'");
    Value body = change.apply(Value.of(element, array.type().children().get(0)));
    Expression lambda = new Expression.Lambda(List.of(element.name()), body.sql());
    return calls.call("arrayMap", Value.constant(lambda, body.actual()), array);
  }

  /** ClickHouse's conversion of an element cuts numbers, wraps dates and makes a bad text NULL. */
  private static boolean needsOwnCast(DataType from, DataType to) {
    return from != PlainType.NOTHING
        && !from.equals(to)
        && (from.isStringOrFixedString()
            || to.contains(one -> one.isNumber() || one.isDateOrInstant()));
  }

  private Value withElements(Value array, DataType element) {
    return needsOwnCast(array.type().children().get(0).bare(), element.bare())
        ? mapped(array, one -> exact(cast(one, element.bare())))
        : array;
  }

  /** Elements are paired by name if both tuples have names in common, as ClickHouse does. */
  private Value withElements(Value tuple, DataType.TupleType from, DataType.TupleType to) {
    List<Optional<String>> names = to.elements().stream().map(DataType.Element::name).toList();
    boolean byName =
        from.elements().stream()
            .anyMatch(one -> one.name().isPresent() && names.contains(one.name()));
    List<Value> values = new ArrayList<>();
    List<DataType.Element> elements = new ArrayList<>();
    for (DataType.Element element : from.elements()) {
      int place = byName ? names.indexOf(element.name()) : values.size();
      Value value = calls.call("tupleElement", tuple, Value.of(values.size() + 1L));
      if (place >= 0 && place < names.size()) {
        DataType type = to.children().get(place).bare();
        value = needsOwnCast(value.type(), type) ? exact(cast(value, type)) : value;
      }
      values.add(value);
      elements.add(new DataType.Element(element.name(), value.actual()));
    }
    return Calls.cast("CAST", calls.call("tuple", values), new DataType.TupleType(elements));
  }

  /** The same decimal, which is an error if it has more digits than its type. */
  private Value withinPrecision(Value converted) {
    DataType type = converted.type();
    if (converted.number().isPresent()) {
      return converted;
    }
    BigDecimal greatest =
        BigDecimal.TEN
            .pow(Types.wholeDigits(type))
            .subtract(BigDecimal.ONE.movePointLeft(type.scale()));
    return calls.failingIf(
        calls.call("greater", calls.call("abs", converted), Value.decimal(greatest, type)),
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "a number is out of the range of " + type.text(),
        converted);
  }

  /** Rounding may add a digit. */
  private static boolean fits(DataType from, DataType decimal) {
    return Types.isExact(from)
        && Types.wholeDigits(from) + (from.scale() > decimal.scale() ? 1 : 0)
            <= Types.wholeDigits(decimal);
  }

  /** The value in another type, which has no Nullable. */
  Value to(Value value, DataType type) {
    DataType from = value.type();
    if (from.equals(type)) {
      return value;
    } else if (value.isNull()
        && Intervals.hasParts(type)
        && type.children().stream().allMatch(DataType::nullable)) {
      return calls.call(
          "tuple", type.children().stream().map(part -> to(value, part.bare())).toList());
    } else if (value.isNull()) {
      DataType nullable = Types.nullable(type, true);
      if (!nullable.holdsNull()) {
        throw Refusals.unsupported("NULL as a value of " + type.text());
      }
      return new Value(
          Value.cast(value.sql(), nullable), nullable, type, value.constant(), Optional.empty());
    } else if (type.isNumber() && type != PlainType.BOOL && value.number().isPresent()) {
      return literal(value.number().get(), type);
    } else if (Types.isExact(type) && value.text().isPresent()) {
      return literal(number(value.text().get(), type), type);
    } else if (type.isArray() && value.text().filter(ArrayTexts::isOne).isPresent()) {
      DataType element = type.children().get(0).bare();
      List<Value> elements =
          ArrayTexts.elements(value.text().get()).stream()
              .map(one -> exact(cast(one, element)))
              .toList();
      return Calls.cast("accurateCast", calls.call("array", elements), type);
    } else if (type == PlainType.STRING) {
      return text(exact(value));
    } else if (type.isDateOrInstant()) {
      return from.isStringOrFixedString() && value.text().isEmpty()
          ? parsed(value, "2000-01-01", text -> times.to(text, type))
          : times.to(value, type);
    } else if (type.isInterval()) {
      return new Intervals(calls).to(value, type);
    } else if (Intervals.hasParts(type) && Intervals.isOne(from)) {
      return new Intervals(calls).toParts(value, type);
    } else if (type.isTimeOrTime64()) {
      TimesOfDay timesOfDay = new TimesOfDay(calls);
      return from.isStringOrFixedString()
          ? parsed(value, "00:00:00", text -> timesOfDay.parsed(text, type))
          : timesOfDay.of(value, type);
    } else if (from.isStringOrFixedString() && type.isContainer() && !roomy(type).equals(type)) {
      return to(Calls.cast("accurateCast", value, roomy(type)), type);
    } else if (from.isStringOrFixedString() && type.canBecomeNullable()) {
      return ofText(value, type);
    } else if (type.isNumber()) {
      return ofNumber(value, type);
    } else if (type.isArray() && from.isArray()) {
      return Calls.cast("accurateCast", withElements(exact(value), type.children().get(0)), type);
    } else if (type.isMap() && from.isMap()) {
      Value keys = withElements(calls.call("mapKeys", value), type.children().get(0));
      Value values = withElements(calls.call("mapValues", value), type.children().get(1));
      return Calls.cast("accurateCast", calls.call("mapFromArrays", keys, values), type);
    } else if (type instanceof DataType.TupleType target
        && value.actual() instanceof DataType.TupleType source) {
      return Calls.cast("accurateCast", withElements(value, source, target), type);
    }
    return Calls.cast(type.isContainer() ? "accurateCast" : "CAST", exact(value), type);
  }

  /** A type in which ClickHouse reads the elements in a text without wrapping or cutting them. */
  private static DataType roomy(DataType whole) {
    DataType type = whole.bare();
    List<DataType> parts = type.isContainer() ? type.children() : List.of();
    if (type.isArray()) {
      return new DataType.ArrayType(roomy(parts.get(0)));
    } else if (type.isMap()) {
      return new DataType.MapType(roomy(parts.get(0)), roomy(parts.get(1)));
    } else if (type instanceof DataType.TupleType tuple) {
      return new DataType.TupleType(
          tuple.elements().stream()
              .map(one -> new DataType.Element(one.name(), roomy(one.type())))
              .toList());
    } else if (type.isInteger() && type != PlainType.BOOL && type.widthBytes() < 32) {
      return Types.nullable(PlainType.INT256, whole.holdsNull());
    } else if (type instanceof DataType.DecimalType decimal
        && decimal.precision() < Types.WORKING_DIGITS) {
      return Types.nullable(
          new DataType.DecimalType(Types.WORKING_DIGITS, type.scale() + 1), whole.holdsNull());
    }
    return type.isDateOrInstant() ? Types.nullable(PlainType.STRING, whole.holdsNull()) : whole;
  }

  private static BigDecimal number(String text, DataType type) {
    try {
      BigDecimal number = new BigDecimal(text.strip());
      if (Math.abs((long) number.scale()) > MAX_EXPONENT) {
        throw Refusals.outOfRange(text, type);
      }
      return number;
    } catch (NumberFormatException e) {
      throw new EngineException(ErrorCode.CANNOT_PARSE_TEXT, "'" + text + "' is not a number", e);
    }
  }

  private static Value literal(BigDecimal number, DataType type) {
    if (type.isFloat()) {
      Value wide = Value.of(type == PlainType.FLOAT64 ? number.doubleValue() : number.floatValue());
      return type == PlainType.FLOAT64 ? wide : Calls.cast("CAST", wide, type);
    }
    BigDecimal rounded = number.setScale(type.scale(), RoundingMode.HALF_UP);
    if (!holds(type, rounded)) {
      throw Refusals.outOfRange(number.toPlainString(), type);
    }
    return type.isDecimal()
        ? Value.decimal(rounded, type)
        : Value.of(rounded.toBigInteger()).as(type);
  }

  /** Whether an integer or decimal type holds a number exactly. */
  static boolean holds(DataType type, BigDecimal number) {
    return number.stripTrailingZeros().scale() <= type.scale()
        && (type.isDecimal()
            ? number.abs().compareTo(BigDecimal.TEN.pow(Types.wholeDigits(type))) < 0
            : Types.holds(type, number.toBigInteger()));
  }

  private Value ofNumber(Value value, DataType type) {
    DataType from = value.type();
    if (!from.isNumber() && !from.isSemiStructured() && !from.isEnum()) {
      throw Refusals.types("a conversion to " + type.text(), value);
    } else if (type == PlainType.BOOL) {
      return calls.test("notEquals", value, Value.of(0));
    } else if (type.isFloat() && from.isDecimal()) {
      return nearest(value, type);
    } else if (type.isFloat()) {
      Value result = Calls.cast("CAST", value, type);
      return from != PlainType.FLOAT64
          ? result
          : calls.failingIf(
              calls.test("and", calls.test("isInfinite", result), calls.test("isFinite", value)),
              ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
              "a number is out of the range of " + type.text(),
              result);
    } else if (from.isFloat() && type.isDecimal()) {
      return ofText(calls.call("toString", value), type); // 19.99 is a little less in binary
    } else if (from.isFloat() || from.scale() > type.scale()) {
      // Rounding up may need a digit more.
      Value roomy =
          from.isFloat()
              ? value
              : Calls.cast(
                  "CAST",
                  value,
                  Types.decimal(Types.wholeDigits(from) + 1, from.scale(), Types.WORKING_DIGITS));
      return Calls.cast("accurateCast", calls.call("round", roomy, Value.of(type.scale())), type);
    }
    boolean widens =
        type.isSignedInteger()
                && from.isIntegerOrBool()
                && Types.signedBytes(from) <= type.widthBytes()
            || type.isDecimal() && fits(from, type);
    return Calls.cast(widens ? "CAST" : "accurateCast", value, type);
  }

  /**
   * The float that is nearest to a decimal. ClickHouse rounds its digits and then their quotient by
   * a power of ten. That is right only while a double holds both; a text is always rounded once.
   */
  private Value nearest(Value decimal, DataType type) {
    DataType.DecimalType from = (DataType.DecimalType) decimal.type();
    Value direct = Calls.cast("CAST", decimal, type);
    if (from.precision() <= DOUBLE_DIGITS) {
      return direct;
    }
    Value read = Calls.cast("CAST", calls.call("toString", decimal), type);
    if (from.scale() > DOUBLE_DIGITS) {
      return read;
    }
    Value limit = Value.of(Math.pow(10, DOUBLE_DIGITS - from.scale()));
    return calls.call("if", calls.test("less", calls.call("abs", direct), limit), direct, read);
  }

  private Value ofText(Value text, DataType type) {
    if (!type.isNumber()) {
      Value value = Calls.cast("CAST", text, type);
      Value failed = calls.test("and", calls.test("isNull", value), calls.test("isNotNull", text));
      return text.nullable()
          ? calls.failingIf(
              failed, ErrorCode.CANNOT_PARSE_TEXT, "a text is no value of " + type.text(), value)
          : value;
    }
    return parsed(
        text,
        "0",
        given -> {
          Value digits = calls.call("trimBoth", given);
          if (!type.isDecimal()) {
            return Calls.cast(type.isInteger() ? "accurateCast" : "CAST", digits, type);
          }
          int scale = Math.min(Types.WORKING_DIGITS, type.scale() + 1);
          Value wide =
              Calls.cast("CAST", digits, new DataType.DecimalType(Types.WORKING_DIGITS, scale));
          return ofNumber(wide, type);
        });
  }

  /** ClickHouse's conversion of a Nullable text gives NULL where it fails, so none is converted. */
  private Value parsed(Value text, String anyValid, UnaryOperator<Value> parse) {
    if (!text.nullable()) {
      return parse.apply(text);
    }
    Value value = parse.apply(calls.call("ifNull", text, Value.of(anyValid)));
    return calls.call("if", calls.test("isNull", text), Value.NULL, value).as(value.type());
  }

  private Value text(Value value) {
    DataType from = value.type();
    if (Intervals.hasParts(from) && !value.constant()) {
      // The text uses the interval many times, and a lambda computes it once.
      Value texts =
          mapped(calls.call("array", value), one -> new IntervalFields(calls, one).text());
      return calls.call("arrayElement", texts, Value.of(1));
    } else if (Intervals.isOne(from)) {
      return new IntervalFields(calls, value).text();
    } else if (from.contains(DataType::isInterval)) {
      throw Refusals.unsupported("an array or a row of intervals as a text");
    }
    if (from.isDecimal()) {
      return calls.call("toDecimalString", value, Value.of(from.scale()));
    }
    if (from.isArray()
        && !from.contains(one -> one.isTuple() || one.isMap() || one.isSemiStructured())) {
      Value elements =
          calls.call("arrayStringConcat", mapped(value, this::element), Value.of(", "));
      return calls.call("concat", Value.of("["), elements, Value.of("]"));
    }
    Value text = calls.call("toString", value);
    if (from.isFloat()) {
      return floatText(text);
    }
    text = from.scale() > 0 ? replaced(text, "\\.?0+$", "") : text;
    if (!from.isDateTime64() || Types.isWithoutZone(from)) {
      return text;
    }
    Value offset = calls.call("formatDateTime", value, Value.of("%z"));
    return calls.call("concat", text, replaced(replaced(offset, "(..)$", ":\\1"), ":00$", ""));
  }

  /** ClickHouse's text of a float as DuckDB's, which has an exponent from 1e16 and below 1e-4. */
  private Value floatText(Value text) {
    Value digits = replaced(replaced(text, "^(-?)[0.]*(\\d)(\\d*?)0*$", "\\1\\2.\\3"), "\\.$", "");
    Value places = calls.call("length", calls.call("extract", text, Value.of("\\d(\\d*)")));
    Value zeros = calls.call("length", calls.call("extract", text, Value.of("\\.(0*\\d)")));
    return calls.call(
        "multiIf",
        calls.test("match", text, Value.of("^-?\\d{17}")),
        calls.call("concat", digits, Value.of("e+"), calls.call("toString", places)),
        calls.test("match", text, Value.of("^-?0\\.0000")),
        calls.call("concat", digits, Value.of("e-0"), calls.call("toString", zeros)),
        replaced(
            replaced(replaced(text, "^(-?\\d+)$", "\\1.0"), "e(\\d)", "e+\\1"),
            "e-(\\d)$",
            "e-0\\1"));
  }

  /** An element in the text of an array. As in DuckDB, it has quotes only where it needs them. */
  private Value element(Value value) {
    Value text = to(value, PlainType.STRING);
    if (!value.type().isArray() && !value.type().isNumber()) {
      Value escaped =
          calls.call("replaceRegexpAll", text, Value.of("['\\\\]"), Value.of("\\\\\\0"));
      text =
          calls.call(
              "if",
              calls.test("match", text, Value.of("(?i)^$|^null$|^\\s|\\s$|[][(){},:=\\\\'\"]")),
              calls.call("concat", Value.of("'"), escaped, Value.of("'")),
              text);
    }
    return calls.call("ifNull", text, Value.of("NULL"));
  }

  private Value replaced(Value text, String pattern, String replacement) {
    return calls.call("replaceRegexpOne", text, Value.of(pattern), Value.of(replacement));
  }

  /** The type of some values together. A string literal takes the type of the others. */
  DataType common(List<Value> values) {
    return common(values, Types.MAX_DIGITS);
  }

  DataType common(List<Value> values, int maxDigits) {
    Value common = Value.NULL;
    for (Value value : values) {
      if (value.text().isEmpty()) {
        Value before = common;
        DataType type =
            Types.common(before.type(), value.type(), maxDigits)
                .orElseGet(() -> ofClickHouse(before, value));
        common = Value.of(value.sql(), type);
      }
    }
    boolean anyText = values.stream().anyMatch(one -> one.text().isPresent());
    return anyText && (common.isNull() || Types.isText(common.type()))
        ? PlainType.STRING
        : common.type();
  }

  private DataType ofClickHouse(Value a, Value b) {
    DataType type =
        calls.call("if", Value.of(a.sql(), PlainType.BOOL), a, Value.of(b.sql(), b.type())).type();
    if (type.contains(DataType::isVariantOrDynamic)
        && !a.type().isVariantOrDynamic()
        && !b.type().isVariantOrDynamic()) {
      throw EngineException.of(
          ErrorCode.NO_COMMON_TYPE,
          "%s and %s have no common type; write a CAST",
          a.type().text(),
          b.type().text());
    }
    return type;
  }

  /** The values in their common type. */
  List<Value> unified(List<Value> values) {
    DataType type = common(values);
    return values.stream().map(one -> exact(to(one, type))).toList();
  }
}
