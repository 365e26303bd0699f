package io.coppice.query.standard;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Window;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.context.Context;
import io.coppice.query.system.SystemTables;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Tells whether two runs of a translated query within one statement could give different rows. */
final class VaryingQueries extends QueryRewriter {
  /** The aggregate and window functions that the order of their rows does not affect. */
  private static final Pattern OF_ANY_ORDER =
      Pattern.compile(
          "(?i)(count|sum|avg|min|max|uniq|var|stddev|covar|corr|groupBit|quantileExact).*|(dense_?|percent_?)?rank|cume_dist");

  private final Context context;
  private final Set<TableName> seenViews = new HashSet<>();
  private boolean varies;

  private VaryingQueries(Context context) {
    this.context = context;
  }

  static boolean mayVary(Binding binding, Query.Body query) {
    return binding.ask(
        context -> {
          VaryingQueries visitor = new VaryingQueries(context);
          visitor.visit(query);
          return visitor.varies;
        });
  }

  private void visit(Query.Body query) {
    query(query, NameScope.of(any -> Optional.empty()));
  }

  @Override
  protected Select clauses(Select select) {
    varies |=
        select.limit().isPresent() || select.offset().isPresent() || select.limitBy().isPresent();
    return select;
  }

  @Override
  protected Select.Source source(Select.Source source, NameScope scope) {
    if (source instanceof Select.Source.Function function) {
      varies |= function.call().name().equalsIgnoreCase("generateRandom");
      visit(TableName.of(function.call().name()));
    } else if (source instanceof Select.Source.Table table) {
      visit(table.name());
    }
    return super.source(source, scope);
  }

  /** A table counts as fixed, because keeping its rows would keep all conditions from it. */
  private void visit(TableName name) {
    TableName full = name.in(context.database());
    if (full.database().orElseThrow().equals(SystemTables.DATABASE)) {
      varies |= !full.table().equals("one");
    } else if (seenViews.add(full)) {
      context
          .find(full)
          .flatMap(table -> table.create().view())
          .filter(view -> !view.materialized())
          .ifPresent(view -> visit(view.body()));
    }
  }

  @Override
  public Expression expression(Expression part, NameScope scope) {
    if (part instanceof Expression.Over over) {
      varies |=
          !OF_ANY_ORDER.matcher(over.function().name()).matches()
              || over.window().frame().filter(Window.Frame::rows).isPresent();
    } else if (part instanceof FunctionCall call) {
      varies |=
          AggregatePlan.aggregates(call)
              ? !OF_ANY_ORDER.matcher(call.name()).matches()
              : !Effects.isRepeatable(FunctionCall.of(call.name()));
    }
    return super.expression(part, scope);
  }
}
