package io.coppice.expression.compile;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.convert.PrintedValues;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal.StringLiteral;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.type.DataType;
import io.coppice.parts.dynamic.ValueCheck;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.value.ValuePrinter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;

/**
 * A JSON value as an exact constant: {@code __document1('hex', 'type')}. JSON text does not say
 * whether a string is a time, or a number a float. The bytes are the value's form in memory, and
 * the digit in the name is the version of that form. Stateless.
 */
public final class DocumentConstants {
  private static final String FUNCTION = "__document1";

  private DocumentConstants() {}

  public static Expression of(Values.Strings one, DataType type) {
    return FunctionCall.of(
        FUNCTION,
        new StringLiteral(HexFormat.of().formatHex(one.get(0))),
        new StringLiteral(type.text()));
  }

  public static boolean isCall(FunctionCall call) {
    return call.name().equals(FUNCTION);
  }

  public static TypedExpression.Constant compile(FunctionCall call) {
    if (call.arguments().size() != 2
        || !(call.arguments().get(0) instanceof StringLiteral hex)
        || hex.value().length() % 2 != 0
        || !hex.value().chars().allMatch(HexFormat::isHexDigit)
        || !(call.arguments().get(1) instanceof StringLiteral name)
        || !(Parser.type(name.value()) instanceof DataType.JsonType type)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the internal function %s takes two constant strings: the first has hexadecimal digits, and the second names a JSON type; to write a JSON constant, cast its text to JSON instead",
          FUNCTION);
    }
    byte[] bytes = HexFormat.of().parseHex(hex.value());
    new ValueCheck(ValueType.of(type)).check(bytes, 0, bytes.length);
    return new TypedExpression.Constant(Values.Strings.constant(bytes), type, call.text());
  }

  /** See {@code ConstantExpressions.withDocumentTexts}. */
  public static Expression asTexts(Expression expression, Surroundings reader) {
    return new QueryRewriter() {
      @Override
      public Expression expression(Expression part, NameScope scope) {
        if (part instanceof FunctionCall call && PinnedSettings.isCall(call)) {
          return part;
        }
        return part instanceof FunctionCall call && isCall(call)
            ? asText(call, reader).orElse(part)
            : super.expression(part, scope);
      }
    }.expression(expression, NameScope.of(source -> Optional.empty()));
  }

  private static Optional<Expression> asText(FunctionCall call, Surroundings reader) {
    TypedExpression.Constant exact = compile(call);
    DataType type = exact.type();
    byte[] text =
        PrintedValues.throughVector(exact.value(), type, ValuePrinter.jsonInAnyZone(type)).get(0);
    Expression cast = FunctionCall.of("CAST", StringLiteral.of(text), call.arguments().get(1));
    try {
      return ExpressionCompiler.of(Map.of())
          .in(reader)
          .compile(cast)
          .constantValue()
          .filter(read -> Arrays.equals(bytes(read), bytes(exact.value())))
          .map(read -> cast);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // JSON has no text for some values, such as infinity
    }
  }

  private static byte[] bytes(Values one) {
    return ((Values.Strings) one).get(0);
  }
}
