package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.query.exec.Batches;
import io.coppice.query.plan.Expressions;
import io.coppice.query.settings.Settings;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.Float8Vector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Compiles conditions, and finds the values to which they restrict a column. Stateless. */
public final class Conditions {
  private Conditions() {}

  /**
   * A condition over columns.
   *
   * @throws EngineException ILLEGAL_TYPE_OF_COLUMN_FOR_FILTER for what is no truth value
   */
  public static TypedExpression compile(
      Context context, Expression condition, Map<String, DataType> types) {
    TypedExpression compiled = context.compiler(types).compileCondition(condition);
    if (!compiled.filterable()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_COLUMN_FOR_FILTER,
          "condition %s has type %s, expected UInt8; write a comparison, such as x != 0 or s != ''",
          condition.text(),
          compiled.type().text());
    }
    return compiled;
  }

  /**
   * The strings to which =, IN, AND and OR confine a column; it may be that not all of them pass.
   */
  static Optional<Set<String>> values(Context context, Expression condition, String column) {
    if (!(condition.bare() instanceof Expression.FunctionCall call)) {
      return Optional.empty();
    }
    List<Expression> sides = call.arguments().stream().map(Expression::bare).toList();
    int at = sides.indexOf(Expression.Identifier.of(column));
    return switch (call.name()) {
      case "and" ->
          sides.stream().flatMap(side -> values(context, side, column).stream()).findFirst();
      case "or" -> united(sides, side -> values(context, side, column));
      case "equals" -> at < 0 ? Optional.empty() : strings(context, sides.get(1 - at));
      case "in" -> at != 0 ? Optional.empty() : strings(context, sides.get(1));
      default -> Optional.empty();
    };
  }

  private static Optional<Set<String>> strings(Context context, Expression value) {
    if (value.bare() instanceof Expression.FunctionCall list
        && Set.of("tuple", "array").contains(list.name())) {
      return united(list.arguments(), one -> strings(context, one));
    }
    return constant(context, value, type -> type == PlainType.STRING)
        .map(one -> one instanceof Literal.NullLiteral ? Set.of() : Set.of(Settings.text(one)));
  }

  /** The value of an expression that is the same for all rows, if its type passes a test. */
  public static Optional<Literal> constant(
      Context context, Expression value, Predicate<DataType> typed) {
    Set<String> names = new HashSet<>();
    value.collectNames(names);
    if (!names.isEmpty() || Expressions.any(value, Expression.Subquery.class::isInstance)) {
      return Optional.empty();
    }
    TypedExpression compiled = context.compiler(Map.of()).compile(value);
    if (!typed.test(compiled.type().bare())
        || (compiled.constantValue().isEmpty() && !compiled.repeatable())) {
      return Optional.empty();
    }
    try (VectorSchemaRoot one = Batches.bare(1);
        FieldVector vector = compiled.evaluate(one, context.allocator())) {
      if (vector.isNull(0)) {
        return Optional.of(new Literal.NullLiteral());
      }
      if (vector instanceof Float8Vector floats) {
        return Optional.of(new Literal.FloatLiteral(floats.get(0)));
      }
      return ConstantExpressions.comparable(Values.of(vector, compiled.type()), 0, compiled.type())
              instanceof Literal literal
          ? Optional.of(literal)
          : Optional.empty();
    }
  }

  private static Optional<Set<String>> united(
      List<Expression> all, Function<Expression, Optional<Set<String>>> values) {
    Set<String> united = new TreeSet<>();
    for (Expression one : all) {
      Optional<Set<String>> some = values.apply(one);
      if (some.isEmpty()) {
        return some;
      }
      united.addAll(some.get());
    }
    return Optional.of(united);
  }
}
