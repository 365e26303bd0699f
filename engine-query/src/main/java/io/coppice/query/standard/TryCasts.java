package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.ValueChecks;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** TRY_CAST: the translation of CAST, with NULL in the place of each error. */
final class TryCasts {
  private static final Identifier OPERAND = Identifier.of("tried'");

  /** The errors of a literal that is no value of a type. */
  private static final Set<ErrorCode> BAD_VALUES =
      Set.of(
          ErrorCode.CANNOT_PARSE_TEXT,
          ErrorCode.CANNOT_PARSE_DATETIME,
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE);

  private final Calls calls;
  private final Conversions conversions;

  TryCasts(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  /** An error of the operand itself stays an error. */
  Value of(Value value, DataType type, UnaryOperator<Value> cast) {
    if (value.isNull() || value.type().equals(type)) {
      return cast.apply(value);
    } else if (type.isContainer() || !type.canBecomeNullable()) {
      throw Refusals.unsupported("TRY_CAST to " + type.text());
    } else if (value.text().isPresent() || value.number().isPresent()) {
      try {
        Value converted = cast.apply(value);
        if (converted.number().isPresent() || type.isDateOrInstant() || type.isInterval()) {
          return conversions.exact(converted);
        }
      } catch (EngineException e) {
        if (!BAD_VALUES.contains(e.code())) {
          throw e;
        }
        return conversions.to(Value.NULL, type);
      }
    }
    Value tried = lenient(value, type, cast);
    if (!type.isInteger() || type == PlainType.BOOL || !Types.isText(value.type())) {
      return tried;
    }
    // A text with a fraction is rounded, as a literal is.
    DataType decimal = new DataType.DecimalType(Types.WORKING_DIGITS, 1);
    Value number =
        lenient(value, decimal, text -> Calls.cast("CAST", calls.call("trimBoth", text), decimal));
    return calls.call("coalesce", tried, lenient(number, type, cast));
  }

  private Value lenient(Value value, DataType type, UnaryOperator<Value> cast) {
    Value operand = conversions.exact(value);
    Expression strict = cast.apply(Value.of(OPERAND, operand.actual())).sql();
    DataType nullable = Types.nullable(type, true);
    return new Value(
        Value.cast(lenient(strict, operand), nullable),
        nullable,
        type,
        value.constant(),
        Optional.empty());
  }

  private static Expression lenient(Expression strict, Value operand) {
    if (strict.equals(OPERAND)) {
      return operand.sql();
    }
    Expression inner = ExpressionRewriter.withChildren(strict, child -> lenient(child, operand));
    if (!(inner instanceof FunctionCall call) || call.arguments().isEmpty()) {
      return inner;
    }
    List<Expression> arguments = call.arguments();
    Optional<Expression> failure = ValueChecks.condition(arguments.get(0));
    if (call.name().equals("if") && failure.isPresent()) {
      return FunctionCall.of("if", failure.get(), Value.NULL.sql(), arguments.get(2));
    } else if (call.name().matches("CAST|accurateCast")
        && arguments.get(1) instanceof Literal.StringLiteral name) {
      DataType type = Parser.type(name.value()).bare();
      Expression from = arguments.get(0);
      // Between Nullable types, CAST makes a bad text NULL, except as a Bool or JSON.
      if (call.name().equals("CAST") && type != PlainType.BOOL && !type.isJson()) {
        return Value.cast(
            type.isContainer() ? from : FunctionCall.of("toNullable", from),
            Types.nullable(type, true));
      }
      // accurateCastOrNull fails for a decimal that is too large, but not for its text.
      boolean isDecimal =
          ExpressionCompiler.of(Map.of(OPERAND.name(), operand.actual()))
              .typeOf(strict.children().get(0))
              .bare()
              .isDecimal();
      return FunctionCall.of(
          "accurateCastOrNull",
          isDecimal ? FunctionCall.of("toString", from) : from,
          new Literal.StringLiteral(type.text()));
    }
    return call;
  }
}
