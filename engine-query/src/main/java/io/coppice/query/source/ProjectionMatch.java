package io.coppice.query.source;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
    return Projection.normalWithChecks(named(expanded));
  }

  /** With subcolumns as names, however they were written. */
  private Expression named(Expression expression) {
    return SubcolumnCalls.asNames(
        SubcolumnCalls.resolved(expression, types), name -> definition.column(name).isPresent());
  }

  /** An expression over the keys; empty if it has other values than theirs. */
  Optional<Expression> ofKeys(Expression expression) {
    List<Expression> lacking = new ArrayList<>();
    Expression rewritten =
        ExpressionRewriter.replace(
            normal(context.surroundings().fixed(expression)),
            part -> {
              Optional<Expression> key = key(Projection.normal(part));
              if (key.isEmpty()
                  && (part instanceof Identifier
                      || (part instanceof FunctionCall call
                          && !ExpressionCompiler.deterministic(call.name())))) {
                lacking.add(part);
              }
              return key;
            });
    return lacking.isEmpty() ? Optional.of(rewritten) : Optional.empty();
  }

  private Optional<Expression> key(Expression part) {
    return projection.values().stream()
        .filter(
            key -> named(key.expression()).equals(part) && context.computesAsStored(part, types))
        .findFirst()
        .map(key -> Identifier.of(key.column()));
  }

  /** The call that merges the states which the projection has of a call; empty if it has none. */
  Optional<FunctionCall> ofStates(FunctionCall call) {
    boolean givesState = call.name().endsWith("State");
    String name =
        call.name().substring(0, call.name().length() - (givesState ? "State".length() : 0));
    FunctionCall wanted =
        (FunctionCall)
            Projection.normal(
                normal(new FunctionCall(name, call.parameters(), call.arguments(), false)));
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
        && !Effects.hasSideEffect(call)
        && call.arguments().stream()
            .noneMatch(argument -> compiler.typeOf(argument).storage().nullable());
  }
}
