package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.TableRewriter;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import io.coppice.parts.aggregate.AggregateFunctions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;

/** Writes calls of SQL functions out. Used for one statement or call, by one thread. */
@Internal
public final class SqlFunctions {
  private static final String ALIAS_PREFIX = "__argument_";

  private static final int MAX_ELEMENTS = 500_000;

  private final StoredObjects objects;
  private final NameScope.Tables tables;
  private final UnaryOperator<TableName> qualified;
  private final Set<String> within = new HashSet<>();
  private int elements;

  /**
   * The arguments of the current call that a subquery would take for its own columns. The subquery
   * reads them by an alias that is given outside it.
   */
  private Set<Expression> captured = new LinkedHashSet<>();

  /** For the functions of an engine. */
  public SqlFunctions(StoredObjects objects) {
    this(objects, source -> Optional.empty(), UnaryOperator.identity());
  }

  /**
   * For functions whose subqueries will be run.
   *
   * @param tables tells a column of a subquery from a parameter
   * @param qualified gives a table its database, so that no WITH around the call hides it
   */
  public SqlFunctions(
      StoredObjects objects, NameScope.Tables tables, UnaryOperator<TableName> qualified) {
    this.objects = objects;
    this.tables = tables;
    this.qualified = qualified;
  }

  /**
   * The body of the function with the arguments for its parameters; empty if it is no SQL function.
   * Any other call is given as {@link #withoutCapture} changes it, if that does.
   */
  public Optional<Expression> expanded(FunctionCall call) {
    return objects
        .function(call.name())
        .map(definition -> expanded(call, definition, 0))
        .or(() -> withoutCapture(call));
  }

  /**
   * A call with other parameters for its lambda, if they would capture a name in the body of an SQL
   * function.
   */
  public Optional<Expression> withoutCapture(FunctionCall call) {
    if (call.arguments().isEmpty()
        || !(call.arguments().get(0).bare() instanceof Expression.Lambda lambda)) {
      return Optional.empty();
    }
    Set<String> free = new HashSet<>();
    collectFreeNames(lambda, free, new HashSet<>());
    if (lambda.parameters().stream().noneMatch(free::contains)) {
      return Optional.empty();
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.set(0, ExpressionRewriter.withUnusedParameters(lambda, free, tables));
    return Optional.of(
        new FunctionCall(call.name(), call.parameters(), arguments, call.operator()));
  }

  /** Collects the names that the SQL functions in an expression use beside their parameters. */
  private void collectFreeNames(Expression part, Set<String> names, Set<String> seenFunctions) {
    if (part instanceof FunctionCall call && seenFunctions.add(call.name())) {
      objects
          .function(call.name())
          .ifPresent(
              definition -> {
                ExpressionRewriter.freeNames(definition)
                    .forEach(name -> names.add(name.parts().get(0)));
                collectFreeNames(definition, names, seenFunctions);
              });
    }
    for (Expression child : part.children()) {
      collectFreeNames(child, names, seenFunctions);
    }
  }

  private Expression expanded(FunctionCall call, Expression.Lambda definition, int depth) {
    if (call.arguments().size() != definition.parameters().size() || !call.parameters().isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s has %d arguments, expected %d",
          call.name(),
          call.arguments().size(),
          definition.parameters().size());
    }
    if (!within.add(call.name())) {
      throw EngineException.of(
          ErrorCode.UNSUPPORTED_METHOD,
          "function %s calls itself; SQL functions cannot be recursive",
          call.name());
    }
    Map<String, Expression> values = new HashMap<>();
    for (int i = 0; i < call.arguments().size(); i++) {
      values.put(definition.parameters().get(i), call.arguments().get(i));
    }
    Set<Expression> around = captured;
    captured = new LinkedHashSet<>();
    List<Expression> results = new ArrayList<>();
    results.add(replaced(definition.body().bare(), values, depth));
    captured.forEach(value -> results.add(new Expression.Aliased(value, alias(value))));
    captured = around;
    within.remove(call.name());
    return results.size() == 1
        ? results.get(0)
        : FunctionCall.of(
            "tupleElement",
            new FunctionCall("tuple", List.of(), results, false),
            Literal.IntegerLiteral.of(1));
  }

  /** Equal arguments get equal aliases, so the calls in one query cannot disagree. */
  private static String alias(Expression argument) {
    return ALIAS_PREFIX
        + UUID.nameUUIDFromBytes(ByteText.bytes(argument.text())).toString().replace("-", "");
  }

  private static Expression elements(Expression whole, Expression.Identifier name) {
    List<String> path = name.parts().subList(1, name.parts().size());
    if (path.stream().anyMatch(part -> part.matches("(?s)[:^@]`.*"))) {
      return SubcolumnCalls.of(
          whole, String.join(".", path)); // a path of JSON with a type or a mark
    }
    Expression value = whole;
    for (String element : path) {
      value = FunctionCall.of("tupleElement", value, new Literal.StringLiteral(element));
    }
    return value;
  }

  private Expression replaced(Expression part, Map<String, Expression> values, int depth) {
    count(depth);
    if (part instanceof Expression.Identifier name && values.containsKey(name.parts().get(0))) {
      Expression value = values.get(name.parts().get(0));
      countAll(value, depth);
      return elements(value, name);
    }
    if (part instanceof FunctionCall call) {
      Optional<String> random = randomInLambda(call, values);
      if (random.isPresent()) {
        // An aggregate or an arrayJoin cannot use a lambda's parameter, so it gets its argument
        // first.
        Map<String, Expression> more = new HashMap<>(values);
        Expression rest = withStepsNamed(call, more, depth);
        return replaced(withOneValue(rest, random.get()), more, depth);
      }
      FunctionCall made =
          new FunctionCall(
              call.name(),
              all(call.parameters(), values, depth),
              all(call.arguments(), values, depth),
              call.operator());
      return objects
          .function(call.name())
          .map(definition -> expanded(made, definition, depth + 1))
          .orElse(made);
    }
    if (part instanceof Expression.Lambda lambda) {
      return lambda(lambda, values, depth);
    }
    if (part instanceof Expression.Over over) {
      return over.withChildren(child -> replaced(child, values, depth + 1));
    }
    if (part instanceof Expression.Parenthesized brackets) {
      return new Expression.Parenthesized(replaced(brackets.inner(), values, depth + 1));
    }
    if (part instanceof Expression.Aliased aliased) {
      // The name means this value in the rest of the body, and nothing outside.
      Expression value = replaced(aliased.inner(), values, depth + 1);
      values.put(aliased.alias(), value);
      return value;
    }
    return part instanceof Expression.Subquery
        ? new SubqueryArguments(values, depth).expression(part, NameScope.of(tables))
        : part;
  }

  /** A parameter whose random argument the lambda of a call would draw again for each element. */
  private static Optional<String> randomInLambda(
      FunctionCall call, Map<String, Expression> values) {
    if (call.arguments().isEmpty()
        || !(call.arguments().get(0).bare() instanceof Expression.Lambda lambda)) {
      return Optional.empty();
    }
    return ExpressionRewriter.freeNames(lambda).stream()
        .map(name -> name.parts().get(0))
        .filter(name -> !name.startsWith(ALIAS_PREFIX))
        .filter(name -> values.containsKey(name) && Effects.variesByEvaluation(values.get(name)))
        .findFirst();
  }

  private Expression withStepsNamed(Expression part, Map<String, Expression> values, int depth) {
    if (part instanceof Expression.Over
        || (part instanceof FunctionCall call
            && (call.name().equals("arrayJoin") || AggregateFunctions.known(call.name())))) {
      Expression value = replaced(part, values, depth + 1);
      values.put(alias(value), value);
      return Expression.Identifier.of(alias(value));
    }
    return part instanceof Expression.Lambda
        ? part
        : ExpressionRewriter.withChildren(part, child -> withStepsNamed(child, values, depth));
  }

  private static Expression withOneValue(Expression call, String parameter) {
    return FunctionCall.of(
        "arrayElement",
        FunctionCall.of(
            "arrayMap",
            new Expression.Lambda(List.of(parameter), call),
            FunctionCall.of("array", Expression.Identifier.of(parameter))),
        Literal.IntegerLiteral.of(1));
  }

  /** Puts arguments into a subquery. Its own columns and aliases hide the parameters. */
  private final class SubqueryArguments extends TableRewriter {
    private final Map<String, Expression> values;
    private final int depth;

    SubqueryArguments(Map<String, Expression> values, int depth) {
      this.values = values;
      this.depth = depth;
    }

    @Override
    public Expression expression(Expression part, NameScope scope) {
      count(depth);
      if (part instanceof Expression.Identifier name
          && values.containsKey(name.parts().get(0))
          && !scope.binds(name)) {
        return elements(argument(values.get(name.parts().get(0)), scope), name);
      }
      Expression made = super.expression(part, scope);
      return made instanceof FunctionCall call
          ? objects.function(call.name()).map(one -> expanded(call, one, depth + 1)).orElse(made)
          : made;
    }

    private Expression argument(Expression value, NameScope scope) {
      countAll(value, depth);
      Set<String> names = new HashSet<>();
      value.collectNames(names);
      if (names.stream()
          .map(name -> new Expression.Identifier(List.of(name.split("\\.", -1))))
          .noneMatch(name -> scope.binds(name) || !scope.isComplete())) {
        // Brackets keep a number from being read as a position in ORDER BY.
        return new Expression.Parenthesized(value);
      }
      captured.add(value);
      return Expression.Identifier.of(alias(value));
    }

    @Override
    protected Select.Source table(Select.Source.Table table, NameScope scope) {
      return new Select.Source.Table(qualified.apply(table.name()), table.alias());
    }

    @Override
    protected Optional<Expression> set(TableName name, NameScope scope) {
      return Optional.of(name)
          .filter(
              any ->
                  scope.isComplete() && !values.containsKey(name.database().orElse(name.table())))
          .map(qualified)
          .map(table -> identifier(table));
    }
  }

  private List<Expression> all(List<Expression> parts, Map<String, Expression> values, int depth) {
    List<Expression> all = new ArrayList<>();
    for (Expression part : parts) {
      all.add(replaced(part, values, depth + 1));
    }
    return all;
  }

  /** A parameter that would capture a name gets another one, also in subqueries. */
  private Expression lambda(Expression.Lambda lambda, Map<String, Expression> values, int depth) {
    Set<String> taken = new HashSet<>();
    values.values().forEach(value -> value.collectNames(taken));
    lambda.collectNames(taken);
    collectFreeNames(lambda, taken, new HashSet<>());
    List.copyOf(taken).forEach(name -> taken.add(name.split("\\.", 2)[0]));
    Map<String, Expression> inner = new HashMap<>(values);
    List<String> parameters = new ArrayList<>();
    for (String parameter : lambda.parameters()) {
      String free = ExpressionRewriter.unused(parameter, taken::contains);
      taken.add(free);
      parameters.add(free);
      inner.put(parameter, Expression.Identifier.of(free));
    }
    return new Expression.Lambda(parameters, replaced(lambda.body(), inner, depth + 1));
  }

  private void countAll(Expression value, int depth) {
    count(depth);
    for (Expression child : value.children()) {
      countAll(child, depth + 1);
    }
  }

  private void count(int depth) {
    if (++elements > MAX_ELEMENTS || depth > Expression.MAX_DEPTH / 4) {
      throw EngineException.of(
          ErrorCode.TOO_BIG_AST,
          "the SQL functions (CREATE FUNCTION) that this expression calls expand to more"
              + " than %d elements or %d levels; simplify them, or nest fewer calls",
          MAX_ELEMENTS,
          Expression.MAX_DEPTH / 4);
    }
  }
}
