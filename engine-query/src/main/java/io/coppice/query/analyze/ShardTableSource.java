package io.coppice.query.analyze;

import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.search.TextIndexes;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import io.coppice.query.shard.ResolvedSelect;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A table on shards whose rows this server joins, or merges with those of other tables. A read of
 * it becomes an exchange with the shards.
 */
final class ShardTableSource implements Source {
  private final Context context;
  private final DistributedSource table;
  private final Select all;
  private final ShardIndexes indexes;
  private final Analysis reader;

  /**
   * @param all a SELECT with the FINAL and SAMPLE of the table
   * @param reader the analysis of the plan that reads it
   */
  ShardTableSource(Context context, DistributedSource table, Select all, Analysis reader) {
    this.reader = reader;
    this.context = context;
    this.table = table;
    this.all = all;
    this.indexes = new ShardIndexes(context, table);
  }

  @Override
  public List<OutputColumn> visible() {
    return table.visible();
  }

  @Override
  public Map<String, DataType> types() {
    return table.types();
  }

  @Override
  public List<List<String>> qualifiers() {
    return table.qualifiers();
  }

  @Override
  public void requireReadable(List<String> columns, Optional<Expression> filter) {
    table.requireReadable(
        Stream.concat(columns.stream().<Expression>map(Identifier::of), filter.stream()).toList());
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    return indexes.on(subject);
  }

  @Override
  public Rows open(List<String> columns, Optional<Expression> filter) throws IOException {
    return QueryPlanner.of(context).open(analysis -> plan(columns, filter, analysis));
  }

  @Override
  public boolean isPlanned() {
    return true;
  }

  @Override
  public PlanNode plan(List<String> columns, Optional<Expression> filter) {
    try {
      return plan(columns, filter, reader);
    } catch (IOException e) {
      throw Subqueries.failed(e);
    }
  }

  /**
   * The shards get the conditions, except one with a set that is held here, and those after it that
   * can fail.
   */
  private PlanNode plan(List<String> columns, Optional<Expression> filter, Analysis analysis)
      throws IOException {
    List<Expression> sent = new ArrayList<>();
    List<Expression> late = new ArrayList<>();
    SafeCalls safe = new SafeCalls(types());
    for (Expression condition :
        filter.map(all -> Expressions.operands("and", all)).orElse(List.of())) {
      boolean inOrder =
          late.isEmpty() || safe.cannotFail(condition) || TextIndexes.searches(condition);
      (inOrder && DistributedSelect.hasText(condition) ? sent : late).add(condition);
    }
    Set<String> names = new LinkedHashSet<>(columns);
    names.addAll(Needed.columns(late, this));
    if (names.isEmpty()) {
      names.add(DistributedSource.SHARD_NUM);
    }
    ResolvedSelect query =
        new ResolvedSelect(
            all,
            names.stream().<Expression>map(Identifier::of).toList(),
            Optional.empty(),
            Expressions.chain("and", sent),
            List.of(),
            Optional.empty(),
            List.of(),
            List.of(),
            Long.MAX_VALUE,
            0,
            0,
            0);
    PlanNode rows = new DistributedSelect(context, table).plan(query, List.copyOf(names), analysis);
    return SelectAnalyzer.selected(context, rows, Expressions.chain("and", late), columns);
  }
}
