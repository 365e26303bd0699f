package io.coppice.query.clause;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import java.util.List;
import java.util.Optional;

/** Finds the type of a resolved expression that may aggregate or join an array. Stateless. */
public final class ResultTypes {
  private ResultTypes() {}

  /** The type, or empty if only the plan can determine it. */
  public static Optional<DataType> of(Expression resolved, ExpressionCompiler compiler) {
    return compiled(resolved, compiler).map(TypedExpression::type);
  }

  /** The type of a row as one value. Its elements have the columns' names if those differ. */
  public static DataType tupleOf(List<OutputColumn> columns) {
    boolean named = columns.stream().map(OutputColumn::name).distinct().count() == columns.size();
    return new DataType.TupleType(
        columns.stream()
            .map(
                one ->
                    new DataType.Element(Optional.of(one.name()).filter(any -> named), one.type()))
            .toList());
  }

  /** As {@link #of}, with LowCardinality where a result's header has it. */
  public static Optional<DataType> declared(Expression resolved, ExpressionCompiler compiler) {
    return compiled(resolved, compiler).map(TypedExpression::declaredType);
  }

  private static Optional<TypedExpression> compiled(
      Expression resolved, ExpressionCompiler compiler) {
    // A call may fail for the constant that stands for an aggregate or an element.
    return compiled(resolved, compiler, false).or(() -> compiled(resolved, compiler, true));
  }

  private static Optional<TypedExpression> compiled(
      Expression resolved, ExpressionCompiler compiler, boolean varying) {
    try {
      return Optional.of(compiler.compile(ofOneRow(resolved, compiler, varying)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  /** An expression of the same type that the compiler knows. */
  private static Expression ofOneRow(
      Expression expression, ExpressionCompiler compiler, boolean varying) {
    Expression part = expression instanceof Expression.Over over ? over.function() : expression;
    Expression plain = Expressions.withChildren(part, child -> ofOneRow(child, compiler, varying));
    if (!(plain instanceof FunctionCall call)) {
      return plain;
    }
    Expression place = varying ? FunctionCall.of("rand") : Literal.IntegerLiteral.of(1);
    if (Expressions.joinsArray(call) && call.arguments().size() == 1) {
      return FunctionCall.of("arrayElement", call.arguments().get(0), place);
    }
    if (expression instanceof Expression.Over
        && WindowPlan.needsWindow(call.name())
        && call.name().matches("(?i)(lag|lead)(InFrame)?|nth_value")
        && !call.arguments().isEmpty()) {
      return call.arguments().get(0);
    }
    if (!AggregatePlan.aggregates(call)) {
      return call;
    }
    List<Object> parameters =
        call.parameters().stream()
            .flatMap(one -> AggregateFunctions.parameter(one).stream())
            .toList();
    List<DataType> types = call.arguments().stream().map(compiler::typeOf).toList();
    DataType result = AggregateFunctions.withParameters(call.name(), parameters, types).type();
    Expression value =
        FunctionCall.of("defaultValueOfTypeName", new Literal.StringLiteral(result.text()));
    return varying
        ? FunctionCall.of("arrayElement", FunctionCall.of("array", value), place)
        : value;
  }
}
