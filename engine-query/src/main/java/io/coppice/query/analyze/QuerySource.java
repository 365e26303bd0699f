package io.coppice.query.analyze;

import io.coppice.expression.compile.SafeCalls;
import io.coppice.expression.compile.ValueChecks;
import io.coppice.expression.setting.SettingEffects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.search.TextIndexes;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Conjuncts;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.physical.PhysicalPlanner;
import io.coppice.query.plan.Optimizer;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.SearchedIndex;
import io.coppice.query.plan.Source;
import io.coppice.query.source.ColumnSupply;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.source.DeclaredSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A query that runs under other settings or rights than its reader, with the reader's conditions
 * and columns.
 *
 * <p>A condition enters it only in a form that means the same under its settings. In a query with
 * rights of its own, a condition moves only as far as it {@link SafeCalls cannot fail}.
 */
abstract class QuerySource extends DeclaredSource {
  /** Whether the reader must not learn of the rows that the query leaves out. */
  final boolean hidesRows;

  private Optional<Consumer<Rows>> totalsOwner = Optional.empty();

  /**
   * @param context that of the reader
   */
  QuerySource(Context context, DeclaredColumns columns, boolean hidesRows) {
    super(context, columns);
    this.hidesRows = hidesRows;
  }

  /**
   * The same rows as nodes of the reader's plan, which rules can change; empty if there are none.
   */
  abstract Optional<PlanNode> inlined(Analysis analysis);

  /** A plan in which the rules reach the queries of views and those with SETTINGS. */
  static PlanNode expanded(PlanNode node, Analysis analysis) {
    PlanNode plan = node.withInputs(input -> expandedInput(input, analysis));
    return plan instanceof PlanNode.Aggregate groups ? withCheckedCounts(groups) : plan;
  }

  /**
   * A count skips an argument whose type holds no NULL. It would miss the check of a container that
   * should be NULL, so it becomes a countIf, which computes its argument.
   */
  private static PlanNode withCheckedCounts(PlanNode.Aggregate groups) {
    List<FunctionCall> calls = new ArrayList<>(groups.calls());
    for (int i = 0; i < calls.size(); i++) {
      FunctionCall call = calls.get(i);
      if (call.name().equalsIgnoreCase("count")
          && call.arguments().size() == 1
          && !Conjuncts.names(call).isEmpty()) {
        // The calls must stay distinct.
        Expression always = Literal.IntegerLiteral.of(1);
        while (calls.contains(FunctionCall.of("countIf", call.arguments().get(0), always))) {
          always = FunctionCall.of("toUInt8", always);
        }
        calls.set(i, FunctionCall.of("countIf", call.arguments().get(0), always));
      }
    }
    return calls.equals(groups.calls()) || !mayRefuseNull(groups)
        ? groups
        : new PlanNode.Aggregate(
            groups.input(), groups.keys(), List.copyOf(calls), groups.columns(), groups.method());
  }

  private static boolean mayRefuseNull(PlanNode node) {
    return (node instanceof PlanNode.Read read && hidesQuery(read.source()))
        || node.expressions().stream().anyMatch(ValueChecks::refusesNull)
        || node.inputs().stream().anyMatch(QuerySource::mayRefuseNull);
  }

  private static boolean hidesQuery(Source source) {
    return source instanceof QuerySource
        || (source instanceof GuardedSource guarded && hidesQuery(guarded.inner()))
        || (source instanceof MergeTableSource merged && merged.mayReadViews());
  }

  /** As {@link #expanded}, for a plan that is itself the input of another. */
  static PlanNode expandedInput(PlanNode node, Analysis analysis) {
    if (node instanceof PlanNode.Read read && read.source() instanceof QuerySource query) {
      return query.inlined(analysis).orElse(node);
    }
    if (node instanceof PlanNode.Read read) {
      return KeptRows.inlined(read.source(), analysis)
          .map(query -> expanded(query, analysis))
          .orElse(node);
    }
    if (node instanceof PlanNode.Opaque opaque && opaque.source() instanceof QuerySource query) {
      return query.inlined(analysis).orElse(node);
    }
    return expanded(node, analysis);
  }

  /** The text index on an expression over the declared columns. */
  final Optional<TextIndex> textIndex(PlanNode plan, Expression subject) {
    return SearchedIndex.of(plan, new ColumnSupply(columns, plan.types(), Map.of()).over(subject));
  }

  /**
   * The rows of the query for which a condition holds, with some declared columns.
   *
   * @param analyzed the plan of the query
   * @param inside the context in which it was analysed
   */
  final Rows open(
      PlanNode analyzed,
      Context inside,
      Analysis analysis,
      List<String> needed,
      Optional<Expression> filter)
      throws IOException {
    List<Expression> late = new ArrayList<>();
    PlanNode plan =
        declared(filtered(expandedInput(analyzed, analysis), inside, filter, late), needed, inside);
    Rows rows =
        run(
            inside,
            hidesRows
                ? Optimizer.optimizeHiding(
                    plan, inside.settings(), inside::compiler, inside.read().mayStoreRows())
                : Optimizer.optimize(
                    plan, inside.settings(), inside::compiler, inside.read().mayStoreRows()));
    try {
      return late.isEmpty()
          ? rows
          : new FilterRows(
              rows,
              Conditions.compile(context, Conjuncts.joined(late).orElseThrow(), rows.types()),
              context.allocator());
    } catch (RuntimeException | Error e) {
      rows.close();
      throw e;
    }
  }

  @Override
  public final void keepTotals(Consumer<Rows> owner) {
    totalsOwner = Optional.of(owner);
  }

  /** The rows of the query's optimized plan. */
  final Rows run(Context inside, PlanNode plan) throws IOException {
    PhysicalPlanner planner = new PhysicalPlanner(inside);
    return totalsOwner.isPresent() ? planner.open(plan, totalsOwner.get()) : planner.open(plan);
  }

  /** Some columns with their declared types, over the plan of the query. */
  final PlanNode declared(PlanNode plan, List<String> names, Context inside) {
    List<OutputColumn> wanted =
        names.stream().map(name -> new OutputColumn(name, types().get(name))).toList();
    if (wanted.equals(plan.columns())) {
      return plan;
    }
    ColumnSupply supply = new ColumnSupply(columns, plan.types(), Map.of());
    return PlanNode.Project.of(
        new PlanNode.Subquery(plan, List.of()),
        wanted,
        names.stream()
            .map(one -> NullMembers.ofColumn(supply.value(one), inside, plan.types()))
            .toList(),
        inside.compiler(plan.types()));
  }

  /** The plan with the conditions that can move. {@code late} gets those still to be checked. */
  private PlanNode filtered(
      PlanNode plan, Context inside, Optional<Expression> filter, List<Expression> late) {
    ColumnSupply supply = new ColumnSupply(columns, plan.types(), Map.of());
    SettingEffects effects =
        new SettingEffects(types(), context.surroundings(), inside.surroundings());
    List<Expression> early = new ArrayList<>();
    SafeCalls safe = new SafeCalls(types());
    boolean inOrder = true;
    for (Expression condition : Conjuncts.of(context, filter)) {
      Optional<Expression> same = effects.portable(condition).filter(Conjuncts::movable);
      if (NullMembers.isOn(inside.settings()) && !NullMembers.isOn(context.settings())) {
        same = same.map(one -> NullMembers.unaffected(one, inside.compiler(types())));
      }
      if (same.isPresent()
          && types().keySet().containsAll(Conjuncts.names(condition))
          && (inOrder || safe.cannotFail(condition) || TextIndexes.searches(condition))) {
        Expression moved = supply.over(same.get());
        boolean given = Conjuncts.names(condition).stream().allMatch(supply::isComplete);
        early.add(given ? moved : NullMembers.ofColumn(moved, inside, plan.types()));
      } else {
        late.add(context.searches(subject -> textIndex(plan, subject)).bound(condition));
        inOrder = false;
      }
    }
    return Conjuncts.joined(early).isEmpty()
        ? plan
        : new PlanNode.Filter(
            new PlanNode.Subquery(plan, List.of()),
            Conjuncts.joined(early).orElseThrow(),
            PlanNode.Filter.Clause.WHERE);
  }
}
