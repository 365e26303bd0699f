package io.coppice.parts.search;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Compares expressions, and reads their constants. Stateless. */
final class Forms {
  private Forms() {}

  /** The same for all ways to spell an expression. */
  static Expression plain(Expression written) {
    Expression bare = written.bare();
    if (bare instanceof FunctionCall call) {
      return new FunctionCall(
          ExpressionCompiler.canonicalName(call.name()),
          call.parameters(),
          call.arguments().stream().map(Forms::plain).toList(),
          false);
    }
    return bare instanceof Expression.Identifier name
        ? Expression.Identifier.of(name.name())
        : ExpressionRewriter.withChildren(bare, Forms::plain);
  }

  /** An expression that names no column, compiled. */
  static Optional<TypedExpression> constant(Expression expression, ExpressionCompiler compiler) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    return names.isEmpty()
        ? Optional.of(compiler.compile(expression)).filter(one -> one.constantValue().isPresent())
        : Optional.empty();
  }

  /** The bytes of a constant String or FixedString; empty for NULL and for anything else. */
  static Optional<byte[]> bytes(TypedExpression constant) {
    DataType type = constant.type().bare();
    return constant
        .constantValue()
        .filter(value -> type.isStringOrFixedString() && !value.isNull(0))
        .map(value -> ConstantExpressions.comparable(value, 0, PlainType.STRING))
        .map(literal -> ((Literal.StringLiteral) literal).bytes());
  }

  /** The bytes of a constant String that is not NULL. */
  static Optional<byte[]> string(TypedExpression constant) {
    return constant.type().bare() == PlainType.STRING ? bytes(constant) : Optional.empty();
  }

  /** The elements of a constant array of String. */
  static Optional<List<byte[]>> strings(TypedExpression constant) {
    if (!(constant.type() instanceof DataType.ArrayType array)
        || constant.constantValue().isEmpty()
        || (array.element().withoutLowCardinality() != PlainType.STRING
            && array.element() != PlainType.NOTHING)) {
      return Optional.empty();
    }
    List<byte[]> strings = new ArrayList<>();
    for (Expression element : ConstantExpressions.elements(constant, Integer.MAX_VALUE)) {
      strings.add(((Literal.StringLiteral) element).bytes());
    }
    return Optional.of(strings);
  }

  static Expression array(List<byte[]> strings) {
    return new FunctionCall(
        "array",
        List.of(),
        strings.stream().<Expression>map(Literal.StringLiteral::of).toList(),
        true);
  }
}
