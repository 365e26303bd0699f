package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Hints;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.search.TextIndex;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Conjuncts;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.plan.SearchedIndex;
import io.coppice.query.plan.Source;
import io.coppice.query.shard.Trees;
import io.coppice.query.source.ColumnSupply;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.source.DeclaredSource;
import io.coppice.query.system.SystemAccess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The rows of several tables under one definition. A read of it becomes a UNION ALL of the tables,
 * each converted to the declared columns and read through its own guard.
 */
final class MergeTableSource extends DeclaredSource {
  private static final DataType NAME = new DataType.LowCardinalityType(PlainType.STRING);
  private static final Map<String, DataType> NAMES = Map.of("_table", NAME, "_database", NAME);

  private final List<TableName> members;

  /** The columns of {@link #NAMES} that the definition does not declare itself. */
  private final Set<String> nameColumns;

  private final Optional<Analysis> reader;
  private final boolean finalRead;

  /**
   * @param reader the analysis of the plan that the tables become a part of; empty if they are read
   *     with other rights, and so are planned apart
   */
  MergeTableSource(
      Context context,
      DeclaredColumns columns,
      List<TableName> members,
      Optional<Analysis> reader) {
    super(context, columns.withHidden(NAMES));
    this.members = shown(context, members);
    this.nameColumns = new HashSet<>(NAMES.keySet());
    this.nameColumns.removeAll(columns.types().keySet());
    this.reader = reader;
    this.finalRead = false;
  }

  /** The same tables with FINAL. */
  private MergeTableSource(MergeTableSource plain) {
    super(plain.context, plain.columns);
    this.members = plain.members;
    this.nameColumns = plain.nameColumns;
    this.reader = plain.reader;
    this.finalRead = true;
  }

  /** Whether a member is anything but a table of parts. */
  boolean mayReadViews() {
    return members.stream()
        .flatMap(member -> context.find(member).stream())
        .anyMatch(member -> member.storage().table().isEmpty());
  }

  /** The tables that the user knows of. */
  static List<TableName> shown(Context context, List<TableName> tables) {
    return tables.stream()
        .filter(
            table ->
                context.access().isUnfiltered()
                    || SystemAccess.shows(context.access(), context.accessPath(table)))
        .toList();
  }

  /** A query that is only checked may later read any of the tables, with any of its columns. */
  @Override
  public void requireReadable(List<String> wanted, Optional<Expression> filter) {
    for (TableName member : context.access().isUnfiltered() ? members : List.<TableName>of()) {
      context.access().require(Privilege.SELECT, context.accessPath(member));
      StoredQueries.plan(context, Trees.all(member));
    }
  }

  @Override
  public Source merged(Optional<Expression> before) {
    if (before.isPresent()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "FINAL on this Merge table is not supported with PREWHERE, nor with a row policy"
              + " on columns outside the sorting key; use WHERE instead of PREWHERE, or put the"
              + " policy on the underlying tables");
    }
    return new MergeTableSource(this);
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    List<String> names = List.copyOf(Needed.columns(List.of(subject), this));
    try (Analysis analysis = new Analysis(true)) {
      return SearchedIndex.of(union(members, names, analysis), subject);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  @Override
  public boolean isPlanned() {
    return reader.isPresent();
  }

  @Override
  public PlanNode plan(List<String> wanted, Optional<Expression> filter) {
    Analysis analysis = reader.orElseThrow();
    try {
      return QuerySource.expanded(plan(wanted, filter, analysis), analysis);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private PlanNode plan(List<String> wanted, Optional<Expression> filter, Analysis analysis)
      throws IOException {
    List<TableName> chosen = members;
    List<Expression> onRows = new ArrayList<>();
    for (Expression condition : Conjuncts.of(context, filter)) {
      Optional<List<TableName>> passing = byName(chosen, condition);
      chosen = passing.orElse(chosen);
      if (passing.isEmpty()) {
        onRows.add(condition);
      }
    }
    Optional<Expression> where = Expressions.chain("and", onRows);
    return SelectAnalyzer.selected(
        context, union(chosen, columns.needed(wanted, where), analysis), where, wanted);
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    return QueryPlanner.of(context).open(analysis -> plan(wanted, filter, analysis));
  }

  private static EngineException unreadable(IOException cause) {
    return new EngineException(
        ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
        "one of the tables that the Merge table reads can't be opened: "
            + IoFailures.describe(cause)
            + ". Check the disk or the server that holds that table before you retry",
        cause);
  }

  /** The tables for which a condition holds; empty unless their names decide that. */
  private Optional<List<TableName>> byName(List<TableName> tables, Expression condition) {
    Expression test =
        condition instanceof FunctionCall call
                && call.name().equals("indexHint")
                && call.arguments().size() == 1
            ? Hints.prefiltered(call).orElse(call.arguments().get(0))
            : condition;
    if (!Effects.isRepeatable(test) || !nameColumns.containsAll(Conjuncts.names(test))) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          tables.stream()
              .filter(
                  table ->
                      !Conditions.compile(context, supply(table, Map.of()).over(test), Map.of())
                          .filter(Batches.bare(1))
                          .isEmpty())
              .toList());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // it fails again if a row of that table reaches it
    }
  }

  private PlanNode union(List<TableName> tables, List<String> names, Analysis analysis)
      throws IOException {
    List<OutputColumn> wanted =
        names.stream().map(name -> new OutputColumn(name, types().get(name))).toList();
    List<PlanNode> parts = new ArrayList<>();
    for (TableName table : tables) {
      context.read().cancellation().check();
      PlanNode rows = rows(table, analysis);
      ColumnSupply supply = supply(table, rows.types());
      for (OutputColumn first : supply.computedFirst(names)) {
        PlanNode.Compute kept = PlanNode.Compute.of(rows);
        List<OutputColumn> all = new ArrayList<>(kept.columns());
        List<Expression> computed = new ArrayList<>(kept.expressions());
        all.add(first);
        computed.add(NullMembers.ofColumn(supply.value(first.name()), context, rows.types()));
        rows = new PlanNode.Compute(rows, all, computed);
        supply = supply.with(first);
      }
      Map<String, DataType> given = rows.types();
      List<Expression> values =
          names.stream()
              .map(supply::value)
              .map(one -> NullMembers.ofColumn(one, context, given))
              .toList();
      parts.add(PlanNode.Project.of(rows, wanted, values, context.compiler(rows.types())));
    }
    return parts.size() == 1 ? parts.get(0) : new PlanNode.Union(parts, wanted);
  }

  private PlanNode rows(TableName table, Analysis analysis) throws IOException {
    Select.Source.Table from = new Select.Source.Table(table, Optional.empty());
    QueryPlanner planner = QueryPlanner.of(context);
    Relation relation = planner.relation(from, analysis);
    if (relation instanceof DistributedSource shards) {
      Select all = Trees.all(from, finalRead, Optional.empty());
      Subqueries subqueries = analysis.own(new Subqueries(context, planner));
      return SelectAnalyzer.filter(
          PlanNode.Read.of(new ShardTableSource(context, shards, all, analysis), table.table()),
          TableFilters.of(context, from).map(one -> subqueries.tableFilter(shards, one)),
          PlanNode.Filter.Clause.WHERE);
    }
    if (finalRead || relation.isFinalBySetting()) {
      return PlanNode.Read.of(relation.merged(Optional.empty()), table.table());
    }
    return relation instanceof Source source
        ? PlanNode.Read.of(source, table.table())
        : (PlanNode) relation;
  }

  private ColumnSupply supply(TableName table, Map<String, DataType> given) {
    return new ColumnSupply(
        columns,
        given,
        Map.of("_table", name(table.table()), "_database", name(table.database().orElseThrow())));
  }

  private static Expression name(String text) {
    return ExpressionCompiler.stored(new Literal.StringLiteral(text), NAME);
  }
}
