package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantText;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.LambdaArguments;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The names that ClickHouse's plans have for resolved expressions. Its analyzer, which calls each
 * table {@code __table1} and so on, writes {@code plus(__table1.k, 1_UInt8)}. Before the analyzer
 * that was {@code plus(k, 1)}.
 */
final class PlanNames {

  private final Optional<String> table;
  private final Map<String, DataType> columns;
  private final Function<Map<String, DataType>, ExpressionCompiler> compilers;

  PlanNames(
      Optional<String> alias,
      Map<String, DataType> columns,
      Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    this.table = alias.filter(name -> name.matches("__table[0-9]+"));
    this.columns = columns;
    this.compilers = compilers;
  }

  String of(Expression expression) {
    return table.isPresent() ? analyzed(expression, Map.of()) : classic(expression);
  }

  private static String classic(Expression expression) {
    if (expression instanceof FunctionCall call && !isLiteral(call)) {
      return call(call, PlanNames::classic, PlanNames::classic);
    }
    if (expression instanceof Lambda lambda) {
      return "lambda(tuple(%s), %s)"
          .formatted(String.join(", ", lambda.parameters()), classic(lambda.body()));
    }
    return expression instanceof FunctionCall call && call.name().equals("tuple")
        ? "tuple" + ColumnNames.of(call)
        : ColumnNames.of(expression);
  }

  /** Whether ClickHouse reads it as one literal: an array or a tuple of literals. */
  private static boolean isLiteral(Expression expression) {
    return expression instanceof Literal
        || expression instanceof FunctionCall call
            && (call.name().equals("array") || call.name().equals("tuple"))
            && call.arguments().size() > (call.name().equals("tuple") ? 1 : 0)
            && call.arguments().stream().allMatch(PlanNames::isLiteral);
  }

  private static String call(
      FunctionCall call,
      Function<Expression, String> parameter,
      Function<Expression, String> argument) {
    return call.name()
        + (call.parameters().isEmpty() ? "" : list(call.parameters(), parameter))
        + list(call.arguments(), argument);
  }

  private static String list(List<Expression> all, Function<Expression, String> name) {
    return all.stream().map(name).collect(Collectors.joining(", ", "(", ")"));
  }

  /**
   * @param bound the parameters of the lambdas around the expression
   */
  private String analyzed(Expression expression, Map<String, DataType> bound) {
    if (expression instanceof Identifier column) {
      return bound.containsKey(column.name())
          ? written(column.name())
          : table.orElseThrow() + "." + Identifiers.backQuoteIfNeeded(column.name());
    }
    if (expression instanceof Literal.BoolLiteral truth) {
      return (truth.value() ? 1 : 0) + "_Bool";
    }
    if (isLiteral(expression)) {
      return ColumnNames.of(expression) + "_" + typeOf(expression, Map.of()).text();
    }
    if (expression instanceof FunctionCall cast
        && cast.name().equals("_CAST")
        && cast.arguments().size() == 2
        && isConstant(cast.arguments().get(0))
        && cast.arguments().get(1) instanceof Literal.StringLiteral) {
      return constant(cast);
    }
    if (!(expression instanceof FunctionCall call) || Functions.has(call.name(), Trait.TAKES_SET)) {
      // The name of a set is a hash of the analyzer's own tree.
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "ClickHouse can merge the results of Coppice shards only if IN and subqueries"
              + " are in WHERE, PREWHERE or HAVING, outside of aggregate functions; found "
              + expression.text()
              + ". Rewrite the query, or send it to a Coppice server");
    }
    return call(
        call,
        parameter -> analyzed(parameter, bound),
        argument ->
            argument instanceof Lambda lambda
                ? lambda(lambda, call, bound)
                : analyzed(argument, bound));
  }

  private static boolean isConstant(Expression expression) {
    return expression instanceof Literal
        || expression instanceof FunctionCall call
            && List.of("array", "tuple").contains(call.name())
            && call.arguments().stream().allMatch(PlanNames::isConstant);
  }

  /** A constant that the other server has computed: a date, for one, is named by its number. */
  private String constant(FunctionCall cast) {
    TypedExpression compiled = compilers.apply(Map.of()).compile(cast);
    String type = ((Literal.StringLiteral) cast.arguments().get(1)).value();
    String value =
        ConstantText.of(compiled, "UTC")
            .map(ConstantText::stored)
            .orElseGet(() -> ColumnNames.of(cast.arguments().get(0)));
    return "_CAST(%s_%s, '%s'_String)".formatted(value, type, type);
  }

  private String lambda(Lambda lambda, FunctionCall call, Map<String, DataType> outer) {
    Map<String, DataType> bound = new HashMap<>(outer);
    List<String> declared = new ArrayList<>();
    List<Expression> arrays = LambdaArguments.arrays(call);
    for (int i = 0; i < lambda.parameters().size(); i++) {
      if (i >= arrays.size()
          || !(typeOf(arrays.get(i), outer).storage() instanceof DataType.ArrayType array)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "%s is not supported in a query that ClickHouse sends to a Coppice shard,"
                + " because a parameter of its lambda does not come from an array; pass arrays,"
                + " or send the query to a Coppice server",
            call.text());
      }
      bound.put(lambda.parameters().get(i), array.element());
      declared.add(written(lambda.parameters().get(i)) + " " + array.element().text());
    }
    return String.join(", ", declared) + " -> " + analyzed(lambda.body(), bound);
  }

  /** A parameter of a lambda without the marks that keep it apart from a column. */
  private static String written(String parameter) {
    return parameter.replaceFirst("'+$", "");
  }

  private DataType typeOf(Expression expression, Map<String, DataType> bound) {
    Map<String, DataType> all = new HashMap<>(columns);
    all.putAll(bound);
    return compilers.apply(all).typeOf(Trees.withEmptySets(expression));
  }
}
