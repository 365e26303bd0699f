package io.coppice.parts.search;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.List;

/**
 * Indexes of type {@code vector_similarity}. A table may declare one, but it is never built or
 * read: a search compares all rows, and so is exact. What ClickHouse asks of the declaration and of
 * rows is asked here too, so that it can build the index for these parts.
 */
public final class VectorIndex {
  private VectorIndex() {}

  /** Whether an index is of this type. */
  public static boolean is(CreateTable.Index index) {
    return index.type().name().equals("vector_similarity");
  }

  /**
   * What must hold for each row: its vector has the index's size and finite elements.
   *
   * @throws EngineException with ClickHouse's code for a declaration that it refuses
   */
  public static Expression condition(CreateTable.Index index, ExpressionCompiler compiler) {
    List<Expression> arguments = index.type().arguments();
    if (arguments.size() != 3 && arguments.size() != 6) {
      throw bad(ErrorCode.INCORRECT_QUERY, index, "three or six arguments");
    }
    oneOf(index, 0, List.of("hnsw"));
    oneOf(index, 1, List.of("L2Distance", "cosineDistance", "dotProduct"));
    if (number(index, 2) == 0) {
      throw bad(ErrorCode.INCORRECT_DATA, index, "more than 0 dimensions");
    }
    if (arguments.size() == 6) {
      oneOf(index, 3, List.of("f64", "f32", "f16", "bf16", "i8", "b1"));
      number(index, 4);
      number(index, 5);
    }
    List<Expression> keys = index.expression().keyElements();
    if (keys.size() != 1
        || !(compiler.typeOf(keys.get(0)) instanceof DataType.ArrayType array)
        || !array.element().isFloat()) {
      throw bad(ErrorCode.ILLEGAL_COLUMN, index, "one array of floats");
    }
    Expression vector = keys.get(0);
    Expression element = FunctionCall.of("toFloat64", Expression.Identifier.of("x"));
    Expression finite = new Expression.Lambda(List.of("x"), FunctionCall.of("isFinite", element));
    return FunctionCall.of(
        "and",
        FunctionCall.of("equals", FunctionCall.of("length", vector), arguments.get(2)),
        FunctionCall.of("arrayAll", finite, vector));
  }

  private static void oneOf(CreateTable.Index index, int place, List<String> names) {
    Expression written = index.type().arguments().get(place).bare();
    if (!(written instanceof Literal.StringLiteral)
        && !(written instanceof Expression.Identifier)) {
      throw bad(ErrorCode.INCORRECT_QUERY, index, "a string as argument " + (place + 1));
    }
    if (!names.contains(
        written instanceof Literal.StringLiteral text ? text.value() : written.text())) {
      throw bad(ErrorCode.INCORRECT_DATA, index, "one of " + names + " as argument " + (place + 1));
    }
  }

  /** The sign of an argument, which must be a whole number that is not negative. */
  private static int number(CreateTable.Index index, int place) {
    if (index.type().arguments().get(place).bare() instanceof Literal.IntegerLiteral number
        && number.value().signum() >= 0) {
      return number.value().signum();
    }
    throw bad(ErrorCode.INCORRECT_QUERY, index, "a whole number as argument " + (place + 1));
  }

  private static EngineException bad(ErrorCode code, CreateTable.Index index, String expected) {
    return EngineException.of(
        code, "index %s of type %s: expected %s", index.name(), index.type().text(), expected);
  }
}
