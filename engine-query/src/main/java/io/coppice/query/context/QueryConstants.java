package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ConstantText;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Converts between the values of columns and constant expressions. Stateless. */
public final class QueryConstants {
  private QueryConstants() {}

  /** A column of the first row of a chain's present batch, as an expression of exactly a type. */
  public static Expression typed(Rows rows, int column, DataType type) {
    try (BatchMemory memory = BatchMemory.ofVectors()) {
      Values values =
          rows.columnBatch(memory).columns().get(column).values(rows.columns().get(column).type());
      return ConstantExpressions.typed(values.pick(new int[1], 1), 0, type);
    }
  }

  /** Some rows of a batch as members of a list after IN, in which a DateTime64 is no day. */
  public static Stream<Expression> members(
      List<OutputColumn> columns, List<Values> all, int[] rows, SetSubject subject) {
    List<DataType> types = columns.stream().map(OutputColumn::type).toList();
    return Arrays.stream(rows)
        .filter(row -> !subject.rulesOut(all, types, row))
        .mapToObj(row -> member(all, types, row, subject.mayHoldDates()));
  }

  private static Expression member(
      List<Values> columns, List<DataType> types, int row, boolean besideDates) {
    List<Expression> values = new ArrayList<>();
    for (int i = 0; i < types.size(); i++) {
      DataType type = types.get(i);
      Expression value = ConstantExpressions.comparable(columns.get(i), row, type);
      values.add(
          besideDates && LeafTypes.any(type, DataType.DateTimeType.class::isInstance)
              ? FunctionCall.of(
                  "CAST",
                  value,
                  new Literal.StringLiteral(
                      LeafTypes.map(type.bare(), QueryConstants::wideTime).text()))
              : value);
    }
    return values.size() == 1 ? values.get(0) : new FunctionCall("tuple", List.of(), values, false);
  }

  private static DataType wideTime(DataType type) {
    return type.isDateTime() ? new DataType.DateTime64Type(0, type.zone()) : type;
  }

  /** The value of a LIMIT or OFFSET, or of an argument that must be a number of rows. */
  public static long count(Context context, String what, Expression expression) {
    BigInteger value =
        constant(context, expression)
            .flatMap(QueryConstants::whole)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.INVALID_LIMIT_EXPRESSION,
                        "%s %s: expected a constant whole number",
                        what,
                        expression.text()));
    if (value.signum() < 0) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s %s: a number below 0 counts from the end, which is not supported yet",
          what,
          expression.text());
    }
    return value.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
  }

  /** The bits of a constant argument that must be an integer within UInt64. */
  public static long unsigned(Context context, String function, Expression expression) {
    return constant(context, expression)
        .flatMap(QueryConstants::whole)
        .filter(value -> value.signum() >= 0 && value.bitLength() <= Long.SIZE)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
                    "%s: argument %s is not a constant whole number that fits UInt64",
                    function,
                    expression.text()))
        .longValue();
  }

  private static Optional<ConstantText> constant(Context context, Expression expression) {
    return ConstantText.of(
        context.compiler(Map.of()).compile(expression), context.surroundings().zone().getId());
  }

  /** The value of an integer, or of a float that has no fraction, as {@code 1e6}. */
  private static Optional<BigInteger> whole(ConstantText constant) {
    DataType type = constant.type().bare();
    if (type.isIntegerOrBool()) {
      return constant.whole();
    }
    return constant
        .floating()
        .filter(number -> Double.isFinite(number) && number == Math.rint(number))
        .map(number -> new BigDecimal(number).toBigInteger());
  }
}
