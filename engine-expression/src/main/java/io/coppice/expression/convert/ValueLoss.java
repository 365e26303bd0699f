package io.coppice.expression.convert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.FloatText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.CommonType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Refuses the values that a conversion to another type would change: a number that wraps or loses
 * digits, a time that is cut, text that becomes NULL, and an element of a tuple that is dropped.
 * The spelling of a text is no part of its value. NULLs are not judged. Immutable.
 */
public final class ValueLoss {
  private final Call call;

  /** For conversions in the zone and under the settings of a call. */
  public ValueLoss(Call call) {
    this.call = call.named(ExpressionCompiler.STORING_CAST);
  }

  /** Whether some value of a type may change or be refused. In doubt it says so. */
  public static boolean isPossible(DataType source, DataType target) {
    DataType from = source.bare();
    DataType to = target.bare();
    if (source.holdsNull() && !target.holdsNull()) {
      return true;
    }
    if (from.isArray() && to.isArray()) {
      return isPossible(from.children().get(0), to.children().get(0));
    }
    boolean widens =
        from.isNumber()
            && to.isNumber()
            && !(from.isDecimal() && to.isFloat())
            && CommonType.find(from, to).filter(common -> common.type().equals(to)).isPresent();
    return !(from.equals(to)
        || to == PlainType.STRING
        || (widens && from.widthBytes() < to.widthBytes() && from.scale() == to.scale()));
  }

  /**
   * Checks a column at every depth.
   *
   * @throws EngineException for the first value that would change
   */
  public void refuse(Values given, DataType source, DataType target) {
    DataType from = source.bare();
    DataType to = target.bare();
    if (from.equals(to) || to == PlainType.STRING || to.isVariantOrDynamic()) {
      return;
    }
    Values values = without(given, given::isNull);
    if (values.size() == 0 || from == PlainType.NOTHING) {
      return;
    }
    if (values instanceof Values.Lists lists && (to.isArray() || to.isMap())) {
      refuse(lists.elements, LeafTypes.element(from), LeafTypes.element(to));
    } else if (from instanceof TupleType a && to instanceof TupleType b) {
      tuples((Values.Tuples) values, a, b);
    } else if (values instanceof Values.Tuples arrays && to.isMap()) {
      for (int i = 0; i < arrays.elements.size(); i++) {
        refuse(
            arrays.elements.get(i),
            from.children().get(i),
            new DataType.ArrayType(to.children().get(i)));
      }
    } else if (from.isVariantOrDynamic()) {
      members((Values.Strings) values, from, to);
    } else if (to.isJson()) {
      documents(values, from, to);
    } else {
      try {
        scalars(values, from, to);
      } catch (RefusedValue e) {
        throw e.withoutPlace();
      }
    }
  }

  /** The other rows, without flags for NULL. */
  private static Values without(Values values, IntPredicate left) {
    int[] rows = IntStream.range(0, values.size()).filter(left.negate()).toArray();
    return values.full(values.size()).pick(rows, rows.length).withNulls(null);
  }

  private void tuples(Values.Tuples values, TupleType from, TupleType to) {
    List<Optional<String>> names = to.elements().stream().map(DataType.Element::name).toList();
    boolean byName =
        from.elements().stream()
            .anyMatch(one -> one.name().isPresent() && names.contains(one.name()));
    for (int i = 0; i < from.elements().size(); i++) {
      DataType.Element element = from.elements().get(i);
      int at = byName ? names.indexOf(element.name()) : i;
      if (at < 0 || at >= names.size()) {
        throw EngineException.of(
            ErrorCode.TYPE_MISMATCH,
            "%s lacks the element %s, so the conversion would lose its values",
            to.text(),
            from.elementName(i));
      }
      refuse(values.elements.get(i), element.type(), to.elements().get(at).type());
    }
  }

  /** Checks the values of each type that a Variant or Dynamic holds. */
  private void members(Values.Strings given, DataType from, DataType to) {
    Values values = without(given, row -> given.from(row) == given.to(row));
    if (values.size() == 0) {
      return;
    }
    Values.Strings names =
        (Values.Strings)
            evaluate(Parser.expression("dynamicType(CAST(x, 'Dynamic'))"), values, from);
    List<String> types =
        IntStream.range(0, values.size()).mapToObj(row -> ByteText.of(names.get(row))).toList();
    for (String name : new LinkedHashSet<>(types)) {
      DataType type = Parser.type(name);
      refuse(converted(without(values, row -> !types.get(row).equals(name)), from, type), type, to);
    }
  }

  /** Checks the paths that have a type in the new documents. SKIP asks for its loss. */
  private void documents(Values values, DataType from, DataType to) {
    if (!from.isJson()) {
      return;
    }
    for (DataType.TypedPath typed : ((DataType.JsonType) to).typedPaths()) {
      Expression read =
          FunctionCall.of(
              "getSubcolumn",
              Expression.Identifier.of("x"),
              new Literal.StringLiteral(typed.path()));
      refuse(evaluate(read, values, from), compile(read, from).type(), compile(read, to).type());
    }
  }

  private void scalars(Values values, DataType from, DataType to) {
    if (from.isStringOrFixedString()) {
      texts((Values.Strings) values, from, to);
    } else if (to.isFloat() && ExactNumbers.converts(from, to)) {
      floats(values, from, to);
    } else if (from.isDateOrInstant() && to.isDateOrInstant()) {
      // The default of one type becomes that of the other, whatever their zones are.
      new ExactNumbers(zoned(from), zoned(to))
          .convert(without(values, row -> ((Values.Longs) values).get(row) == 0));
    } else if (from.isDateOrInstant() && to.isTimeOrTime64()) {
      throw changed(values, 0, from, to);
    } else if (ExactNumbers.converts(from, to) && !(from.isEnum() && to.isEnum())) {
      new ExactNumbers(from, to).convert(values);
    }
  }

  private DataType zoned(DataType type) {
    return type.zone().isPresent() ? type : Types.inZone(type, call.defaultZone());
  }

  private void texts(Values.Strings texts, DataType from, DataType to) {
    if (to.isContainer()) {
      DataType wide =
          LeafTypes.map(
              ExactTexts.widened(to),
              leaf ->
                  leaf.isDateTime64()
                      ? new DataType.DateTime64Type(Math.max(6, leaf.scale()), leaf.zone())
                      : leaf);
      refuse(converted(texts, from, wide), wide, to);
    } else if (to.isFloat()) {
      floats(texts, from, to);
    } else {
      ExactTexts.requireWholeTimes(texts, to);
      if (ExactNumbers.converts(from, to)) {
        new ExactNumbers(from, to).convert(texts);
      }
      converted(texts, from, to); // fails where a Nullable type would get NULL
    }
  }

  /** A float keeps a number if it equals it, or if it prints as the same fraction. */
  private void floats(Values values, DataType from, DataType to) {
    Values.Doubles made = (Values.Doubles) converted(values, from, to);
    for (int row = 0; row < values.size(); row++) {
      double value = made.values()[row];
      if (values instanceof Values.Doubles given
          && Double.compare(given.values()[row], value) == 0) {
        continue;
      }
      BigDecimal number;
      try {
        number =
            values instanceof Values.Strings texts
                ? new BigDecimal(Conversions.string(texts, row, true).strip())
                : printed(values, from, row);
      } catch (NumberFormatException e) {
        if (Double.isFinite(value)) {
          throw changed(values, row, from, to);
        }
        continue; // inf or nan
      }
      boolean kept =
          Double.isFinite(value)
              && (number.compareTo(new BigDecimal(value)) == 0
                  || (!from.isInteger() && number.compareTo(printed(made, to, row)) == 0));
      if (!kept) {
        throw changed(values, row, from, to);
      }
    }
  }

  private static BigDecimal printed(Values values, DataType type, int row) {
    if (values instanceof Values.Doubles floats) {
      double value = floats.values()[row];
      return new BigDecimal(
          type == PlainType.FLOAT64 ? FloatText.of(value) : FloatText.of((float) value));
    }
    return NumberColumns.decimal(values, type, row);
  }

  private Values converted(Values values, DataType from, DataType to) {
    return Conversions.convert(values, from, to, call, values.size());
  }

  private TypedExpression compile(Expression ofX, DataType type) {
    return ExpressionCompiler.of(Map.of("x", type)).in(call.surroundings()).compile(ofX);
  }

  private Values evaluate(Expression ofX, Values values, DataType type) {
    return compile(ofX, type).values(new TypedExpression.Batch(Map.of("x", values), values.size()));
  }

  private EngineException changed(Values values, int row, DataType from, DataType to) {
    return EngineException.of(
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "%s cannot hold the value %s without loss",
        to.text(),
        ByteText.of(Conversions.toText(values.constantAt(row), from, call.defaultZone()).get(0)));
  }
}
