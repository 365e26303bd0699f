package io.coppice.query.source;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Rewrites expressions over a table as expressions over an aggregating projection. Immutable. */
final class ProjectionMatch {

  private final Context context;
  private final Projection projection;
  private final TableDefinition definition;
  private final ExpressionCompiler compiler;

  /** Projections are computed in UTC; in another zone a function may give other values. */
  private final Map<String, DataType> types;

  private final boolean utc;

  ProjectionMatch(
      Context context, TableSource table, TableDefinition definition, Projection projection) {
    this.context = context;
    this.projection = projection;
    this.definition = definition;
    this.types = table.types();
    this.compiler = context.compiler(types);
    this.utc = context.surroundings().zone().getRules().equals(ZoneOffset.UTC.getRules());
  }

  private Expression normal(Expression expression) {
    Expression expanded =
        utc ? Projection.withoutAliases(expression, definition, compiler) : expression;
    return Projection.normal(named(expanded));
  }

  /** With subcolumns as names, however they were written. */
  private Expression named(Expression expression) {
    return SubcolumnCalls.asNames(
        SubcolumnCalls.resolved(expression, types), name -> definition.column(name).isPresent());
  }

  /** An expression over the keys; empty if it has other values than theirs. */
  Optional<Expression> ofKeys(Expression expression) {
    return ofKeys(normal(context.surroundings().fixed(expression)), Set.of());
  }

  private Optional<Expression> ofKeys(Expression expression, Set<String> parameters) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    boolean bound = names.stream().anyMatch(name -> parameters.contains(name.split("\\.", 2)[0]));
    for (Projection.Value key : projection.values()) {
      if (!bound
          && named(key.expression()).equals(expression)
          && context.computesAsStored(expression, types)) {
        return Optional.of(Identifier.of(key.column()));
      }
    }
    if (expression instanceof Identifier) {
      return Optional.of(expression).filter(name -> bound);
    }
    if (expression instanceof Lambda lambda) {
      Set<String> inner = new HashSet<>(parameters);
      inner.addAll(lambda.parameters());
      return ofKeys(lambda.body(), inner).map(body -> new Lambda(lambda.parameters(), body));
    }
    if (!(expression instanceof FunctionCall call)) {
      return Optional.of(expression);
    }
    if (!ExpressionCompiler.deterministic(call.name())) {
      return Optional.empty();
    }
    List<Expression> arguments = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      Optional<Expression> rewritten = ofKeys(argument, parameters);
      if (rewritten.isEmpty()) {
        return rewritten;
      }
      arguments.add(rewritten.get());
    }
    return Optional.of(new FunctionCall(call.name(), call.parameters(), arguments, false));
  }

  /** The call that merges the states which the projection has of a call; empty if it has none. */
  Optional<FunctionCall> ofStates(FunctionCall call) {
    boolean givesState = call.name().endsWith("State");
    String name =
        call.name().substring(0, call.name().length() - (givesState ? "State".length() : 0));
    FunctionCall wanted =
        (FunctionCall) normal(new FunctionCall(name, call.parameters(), call.arguments(), false));
    if (!wanted.arguments().stream().allMatch(one -> context.computesAsStored(one, types))) {
      return Optional.empty();
    }
    return projection.states().stream()
        .filter(
            state ->
                named(state.call()).equals(wanted)
                    || countsRows(wanted) && countsRows(state.call()))
        .findFirst()
        .map(
            state ->
                new FunctionCall(
                    wanted.name() + (givesState ? "MergeState" : "Merge"),
                    call.parameters(),
                    List.of(Identifier.of(state.column())),
                    false));
  }

  private boolean countsRows(FunctionCall call) {
    return call.name().equals("count")
        && call.arguments().stream()
            .noneMatch(argument -> compiler.typeOf(argument).storage().nullable());
  }
}
