package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndexes;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The value of each column of a node, as an expression over the node's input. It writes expressions
 * over the node as expressions over that input. Immutable.
 */
final class Substitution {

  private final Map<String, DataType> types;
  private final Map<String, DataType> inputTypes;
  private final Map<String, Expression> values = new HashMap<>();

  /**
   * @param columns of the node
   * @param values of its first columns; the others have none
   */
  Substitution(
      List<OutputColumn> columns, List<Expression> values, Map<String, DataType> inputTypes) {
    this.types = new HashMap<>();
    this.inputTypes = inputTypes;
    for (int i = 0; i < columns.size(); i++) {
      String name = columns.get(i).name();
      if (types.putIfAbsent(name, columns.get(i).type()) == null && i < values.size()) {
        this.values.put(name, values.get(i));
      }
    }
  }

  /**
   * An expression over the input; empty if it needs a column that cannot be computed again.
   *
   * @param keepsConstants whether a constant may take the place of its column. A function may treat
   *     a constant otherwise, or fail on it although there is no row
   */
  Optional<Expression> below(Expression expression, boolean keepsConstants) {
    Expression apart =
        capturesNames(expression) ? Expressions.withOwnParameters(expression, "outer") : expression;
    List<Identifier> lacking = new ArrayList<>();
    Expression inner = replaced(apart, keepsConstants, lacking);
    return lacking.isEmpty()
            && !Threshold.PLAN_ADDED_NODES.isExceededBy(size(inner) - size(expression))
        ? Optional.of(inner)
        : Optional.empty();
  }

  /** Whether the parameter of a lambda would hide a column of the input. */
  private boolean capturesNames(Expression expression) {
    return Expressions.any(
        expression,
        part ->
            part instanceof Expression.Lambda lambda
                && lambda.parameters().stream()
                    .anyMatch(name -> ExpressionRewriter.hides(name, inputTypes.keySet())));
  }

  private Expression replaced(
      Expression expression, boolean keepsConstants, List<Identifier> lacking) {
    return Expressions.replace(
        expression,
        part -> {
          if (!(part instanceof Identifier name)) {
            return Optional.empty();
          }
          Optional<Expression> value = value(name, keepsConstants);
          if (value.isEmpty()) {
            lacking.add(name);
          }
          return value;
        });
  }

  private Optional<Expression> value(Identifier name, boolean keepsConstants) {
    Optional<String> column = Needed.column(name, types);
    // A search in a SELECT list has no index, and would get one in a filter.
    Optional<Expression> value =
        column
            .map(values::get)
            .filter(one -> Effects.isRepeatable(one) && !TextIndexes.searches(one));
    if (value.isEmpty() || column.get().equals(name.name())) {
      return value.filter(
          one -> keepsConstants || !Needed.columns(List.of(one), inputTypes).isEmpty());
    }
    // An element of a column goes with it, unless the longer name is another column's.
    return value.get() instanceof Identifier inner
        ? Optional.of(Expressions.renamed(name, Map.of(column.get(), inner)))
            .filter(
                element ->
                    Needed.column((Identifier) element, inputTypes)
                        .equals(Needed.column(inner, inputTypes)))
        : Optional.empty();
  }

  /** Whether some expressions together would compute the value of a column more than once. */
  boolean repeatsWork(List<Expression> expressions) {
    Set<String> seen = new HashSet<>();
    return expressions.stream().distinct().anyMatch(one -> repeatsWork(one, seen, false));
  }

  private boolean repeatsWork(Expression expression, Set<String> seen, boolean inLambda) {
    if (expression instanceof Identifier name) {
      return Needed.column(name, types)
          .filter(
              column ->
                  values.get(column) instanceof FunctionCall call
                      && !Needed.columns(List.of(call), inputTypes).isEmpty())
          .filter(column -> inLambda || !seen.add(column))
          .isPresent();
    }
    return expression.children().stream()
        .anyMatch(
            child -> repeatsWork(child, seen, inLambda || expression instanceof Expression.Lambda));
  }

  private static int size(Expression expression) {
    return 1 + expression.children().stream().mapToInt(Substitution::size).sum();
  }
}
