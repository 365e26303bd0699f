package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.TableName;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Optimizer;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.source.DeclaredColumns;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** A subquery with a SETTINGS clause. */
final class SettingsSource extends QuerySource {
  private final Context inside;
  private final PlanNode plan;
  private final Analysis analysis;

  /**
   * @param context that of the query around it
   * @param plan analysed in {@code inside}, with an analysis that outlives its rows
   */
  SettingsSource(Context context, Context inside, PlanNode plan, Analysis analysis) {
    super(context, columnsOf(plan), false);
    this.inside = inside;
    this.plan = plan;
    this.analysis = analysis;
  }

  private static DeclaredColumns columnsOf(PlanNode plan) {
    return new DeclaredColumns(
        TableName.of("subquery"),
        Optional.empty(),
        plan.types().entrySet().stream()
            .map(column -> ColumnDefinition.of(column.getKey(), column.getValue()))
            .toList());
  }

  /** The node that gives all its rows and columns. */
  PlanNode whole() {
    return new PlanNode.Opaque(this, plan.columns());
  }

  /** Only a read takes conditions, and it knows columns by their names. */
  @Override
  Optional<PlanNode> inlined(Analysis unused) {
    if (types().size() < plan.columns().size()) {
      return Optional.empty();
    }
    return Optional.of(
        PlanNode.Project.ofNames(
            PlanNode.Read.of(this, "subquery"),
            List.copyOf(types().keySet()),
            context.compiler(types())));
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    return textIndex(plan, subject);
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    return open(plan, inside, analysis, columns.needed(wanted, filter), filter);
  }

  @Override
  public Rows openAll() throws IOException {
    return run(
        inside,
        Optimizer.optimize(
            expanded(plan, analysis),
            inside.settings(),
            inside::compiler,
            inside.read().mayStoreRows()));
  }
}
