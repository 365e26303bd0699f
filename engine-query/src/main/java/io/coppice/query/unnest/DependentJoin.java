package io.coppice.query.unnest;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Placeholders;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.search.TextIndexes;
import io.coppice.query.context.Conditions;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Guards;
import io.coppice.query.plan.JoinRewrite;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Plans;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Joins the outer rows with one correlated subquery. The steps at the top of the subquery become a
 * part of the join or of its result. {@link DomainPushdown} runs the others. Used once.
 */
final class DependentJoin {
  private final Unnesting unnesting;
  private final Nodes nodes;
  private final String name;
  private final int subquery;
  private final List<Expression> values;
  private final Set<String> used;
  private final Optional<Expression> asked;
  private final List<Expression> on = new ArrayList<>();
  private PlanNode outer;

  /**
   * @param name begins the names of the columns that it adds
   * @param call of the subquery, over the outer rows
   * @param used the columns of the outer rows that must remain
   * @param asked the outer rows that need the result, unless all do
   */
  DependentJoin(
      Unnesting unnesting,
      String name,
      Expression call,
      PlanNode outer,
      Set<String> used,
      Optional<Expression> asked) {
    this.unnesting = unnesting;
    this.nodes = unnesting.nodes;
    this.name = name;
    this.subquery = Placeholders.subquery(call);
    this.values = Placeholders.values(call);
    this.outer = outer;
    this.used = used;
    this.asked = asked;
  }

  /** The outer rows, with the columns of the result once it has been asked for. */
  PlanNode plan() {
    return outer;
  }

  private boolean uses(Expression expression) {
    return DomainPushdown.uses(expression, subquery);
  }

  /** An expression over the outer rows. */
  private Expression outside(Expression expression) {
    return withValues(expression, index -> ifAsked(values.get(index)));
  }

  private Expression withValues(Expression expression, IntFunction<Expression> value) {
    return Expressions.replace(
        uses(expression) ? Expressions.withOwnParameters(expression, name) : expression,
        part ->
            Placeholders.isValue(part) && Placeholders.subquery(part) == subquery
                ? Optional.of(value.apply(Placeholders.index(part)))
                : Optional.empty());
  }

  /** The value of a scalar subquery. */
  Expression value(PlanNode query) throws IOException {
    ScalarValue scalar = ScalarValue.of(nodes, query);
    PlanNode.Aggregate written = scalar.groups();
    List<OutputColumn> keys = List.of();
    PlanNode groups = written;
    if (DomainPushdown.uses(written, subquery)) {
      DomainPushdown.Domain domain = domain(written, true);
      keys = domain.keys();
      groups = new DomainPushdown(nodes, subquery, domain).grouped(written);
    }
    Map<String, Expression> columns = byName(keys);
    Map<Expression, Expression> results = new HashMap<>();
    for (int i = 0; i < written.calls().size(); i++) {
      String column = written.columns().get(i).name();
      columns.put(name + " result " + (i + 1), Identifier.of(column));
      results.put(ScalarValue.result(i), Identifier.of(name + " result " + (i + 1)));
    }
    results.put(ScalarValue.FOUND, joinAny(groups, columns));
    return outside(
        Expressions.replace(scalar.value(), part -> Optional.ofNullable(results.get(part))));
  }

  private static Map<String, Expression> byName(List<OutputColumn> columns) {
    Map<String, Expression> values = new LinkedHashMap<>();
    columns.forEach(one -> values.put(one.name(), Identifier.of(one.name())));
    return values;
  }

  /** Whether a row of a query equals the last outer value, which has a type. */
  Expression contains(PlanNode query, DataType type) throws IOException {
    PlanNode rows = Nodes.byPlace(query);
    List<Expression> row = Nodes.names(rows.columns());
    Expression member =
        row.size() == 1 ? row.get(0) : new FunctionCall("tuple", List.of(), row, false);
    return exists(
        rows,
        List.of(
            FunctionCall.of(
                "equals", member, Placeholders.value(subquery, values.size() - 1, type))));
  }

  /** Whether a node has a row that fulfils some conditions. */
  Expression exists(PlanNode node, List<Expression> conditions) throws IOException {
    if (DomainPushdown.uses(node, subquery)) {
      if (node instanceof PlanNode.Filter filter) {
        return exists(
            filter.input(),
            Nodes.both(JoinRewrite.conjuncts(filter.condition(), node.types()), conditions));
      }
      Optional<List<Expression>> below = below(node, conditions);
      if (below.isPresent()) {
        return exists(node.inputs().get(0), below.get());
      }
    }
    Map<String, DataType> types = node.types();
    List<Expression> late = new ArrayList<>(conditions);
    List<Expression> own = new ArrayList<>();
    // A condition that is not repeatable has one value for each of the subquery's rows.
    List<Expression> once =
        late.stream().filter(one -> !uses(one) && !Effects.isRepeatable(one)).toList();
    own.addAll(new Guards(types).take(late, one -> !uses(one), false));
    late.removeAll(once);
    own.addAll(once);
    // The join takes the last conditions. One that can fail behind a guard would be tested for each
    // pair of rows, so it stays in the subquery, where equal outer values count once.
    SafeCalls safe = new SafeCalls(types);
    int last = late.size();
    while (last > 0
        && !Nodes.hasCall(late.get(last - 1))
        && (last == 1 && asked.isEmpty()
            || safe.cannotFail(late.get(last - 1))
            || !Effects.isRepeatable(late.get(last - 1)))) {
      last--;
    }
    own.addAll(late.subList(0, last));
    late.subList(0, last).clear();
    PlanNode table = isTable(node) ? node : new PlanNode.Subquery(node, List.of());
    PlanNode rows = JoinRewrite.filtered(table, own);
    Map<String, Expression> columns = new LinkedHashMap<>();
    if (DomainPushdown.uses(rows, subquery)) {
      DomainPushdown.Domain domain = domain(rows, false);
      columns = byName(domain.keys());
      rows = new DomainPushdown(nodes, subquery, domain).of(rows);
    }
    Map<String, Identifier> names = new HashMap<>();
    for (String column : Needed.columns(late, types)) {
      names.put(column, Identifier.of(name + ": " + column));
      columns.put(name + ": " + column, Identifier.of(column));
    }
    for (Expression one : late) {
      Expression test =
          outside(Expressions.renamed(Expressions.withOwnParameters(one, name), names));
      boolean ofOuterRow =
          Needed.columns(List.of(one), types).isEmpty()
              && Effects.isRepeatable(one)
              && !TextIndexes.searches(one) // only a condition has the meaning of its index
              && safe.cannotFail(one);
      // As a key, a condition on the outer row alone spares that row all its pairs.
      on.add(
          ofOuterRow
              ? FunctionCall.of(
                  "equals",
                  FunctionCall.of("notEquals", test, Literal.IntegerLiteral.of(0)),
                  found())
              : test);
    }
    return joinAny(rows, columns);
  }

  /** Whether a node can stand in the place of a FROM. Others end a SELECT. */
  private static boolean isTable(PlanNode node) {
    return node instanceof PlanNode.Read
        || node instanceof PlanNode.Subquery
        || node instanceof PlanNode.Filter
        || node instanceof PlanNode.Compute
        || node instanceof PlanNode.Join
        || node instanceof PlanNode.Extension
        || node instanceof PlanNode.Aggregate;
  }

  /** The same conditions over the input of a node; empty if the node decides whether they hold. */
  private static Optional<List<Expression>> below(PlanNode node, List<Expression> conditions) {
    if (node.inputs().size() != 1) {
      return Optional.empty();
    }
    PlanNode input = node.inputs().get(0);
    boolean keepsARow =
        node instanceof PlanNode.Project
            || node instanceof PlanNode.Distinct
            || node instanceof PlanNode.Window
            || node instanceof PlanNode.Totals
            || node instanceof PlanNode.Fill fill
                && fill.spec().axes().stream().allMatch(axis -> axis.from() == null)
            || node instanceof PlanNode.Limit limit && limit.limit() > 0 && limit.offset() == 0
            || node instanceof PlanNode.LimitBy by && by.limit() > 0 && by.offset() == 0
            || node instanceof PlanNode.Aggregate groups
                && !groups.keys().isEmpty()
                && !(input instanceof PlanNode.GroupingSets);
    if (conditions.isEmpty()) {
      return Optional.of(conditions).filter(any -> keepsARow || Nodes.isProjection(node));
    }
    if (!Nodes.isProjection(node)
        && !(node instanceof PlanNode.Distinct all && all.columnCount() == node.columns().size())) {
      return Optional.empty();
    }
    if (!(node instanceof PlanNode.Project) && input.types().size() < input.columns().size()) {
      return Optional.empty(); // a name would be ambiguous
    }
    List<Expression> values =
        node instanceof PlanNode.Project ? node.expressions() : Nodes.names(input.columns());
    return Optional.of(
            conditions.stream().flatMap(one -> Nodes.inlined(one, node, values).stream()).toList())
        .filter(all -> all.size() == conditions.size());
  }

  /** The column that is 1 in each partner. */
  private Identifier found() {
    return Identifier.of(name + " matches");
  }

  /** Adds some values of one partner to each outer row, and returns whether it has one. */
  private Expression joinAny(PlanNode rows, Map<String, Expression> columns) throws IOException {
    Identifier found = found();
    columns.put(found.name(), Nodes.ONE);
    PlanNode partners = unnesting.of(nodes.computed(rows, columns));
    outer = Nodes.join(outer, partners, Join.Kind.LEFT, Join.Strictness.ANY, List.copyOf(on));
    on.forEach(condition -> Conditions.compile(nodes.context(), condition, outer.types()));
    return found;
  }

  /**
   * A join whose right side is LATERAL, as an ordinary one.
   *
   * @param conditions those of the join without the call
   */
  PlanNode.Join lateral(PlanNode.Join join, List<Expression> conditions) {
    PlanNode right = join.right();
    if (DomainPushdown.uses(right, subquery)) {
      right = new DomainPushdown(nodes, subquery, domain(right, false)).of(right);
    }
    return Nodes.join(join, outer, right, Nodes.both(on, conditions));
  }

  /** The domain of a part of the subquery. The conditions of the join get its keys. */
  private DomainPushdown.Domain domain(PlanNode rows, boolean isJoined) {
    Optional<EqualColumns> equal = EqualColumns.of(nodes, rows, subquery, name, isJoined);
    if (equal.isEmpty()) {
      return ofOuterRows(rows);
    }
    for (OutputColumn key : equal.get().keys()) {
      on.add(
          FunctionCall.of(
              "equals",
              ifAsked(outside(equal.get().outer().get(on.size()))),
              Identifier.of(key.name())));
    }
    return equal.get();
  }

  /** The distinct values of the outer rows, which are kept for the join that follows. */
  private DomainPushdown.Domain ofOuterRows(PlanNode rows) {
    Map<String, DataType> types = outer.types();
    Map<String, Expression> kept = Nodes.kept(outer);
    kept.keySet().retainAll(used);
    Map<String, Expression> columns = new LinkedHashMap<>();
    // Each outer row draws its own random values.
    boolean comparable = !Plans.has(rows, node -> !Nodes.isRepeatable(node));
    for (int index : usedValues(rows)) {
      Expression value = values.get(index);
      DataType type = nodes.type(value, types);
      comparable &= equalsOnlyItself(type.bare());
      if (!(value instanceof Identifier same && kept.containsKey(same.name()))) {
        kept.put(name + " outer " + (index + 1), ifAsked(value));
        value = Identifier.of(name + " outer " + (index + 1));
      }
      columns.put(column(index), value);
    }
    PlanNode source = outer;
    if (!comparable) {
      source = Nodes.numbered(outer, name + " outer row");
      kept.put(name + " outer row", Identifier.of(name + " outer row"));
      columns.put(name + " row", Identifier.of(name + " outer row"));
    }
    Supplier<PlanNode> reads = unnesting.keep(nodes.selected(source, kept));
    outer = reads.get();
    List<OutputColumn> all = nodes.computed(outer, columns).columns();
    List<OutputColumn> keys = comparable ? all : all.subList(all.size() - 1, all.size());
    keys.forEach(
        key ->
            on.add(DomainPushdown.same(key, columns.get(key.name()), Identifier.of(key.name()))));
    return new DomainPushdown.Domain() {
      @Override
      public List<OutputColumn> columns() {
        return all;
      }

      @Override
      public List<OutputColumn> keys() {
        return keys;
      }

      @Override
      public Expression bound(Expression expression) {
        return withValues(expression, index -> Identifier.of(column(index)));
      }

      @Override
      public PlanNode rows() {
        PlanNode each =
            new PlanNode.Subquery(
                nodes.selected(JoinRewrite.filtered(reads.get(), asked.stream().toList()), columns),
                List.of());
        // Not DISTINCT, whose limits are meant for one that the statement has.
        return keys.equals(all)
            ? new PlanNode.Aggregate(
                each, Nodes.names(all), List.of(), all, PlanNode.Aggregate.Method.ROWS)
            : each;
      }
    };
  }

  private String column(int index) {
    return name + " value " + (index + 1);
  }

  /** An outer value is not computed for the rows that do not ask, where it might fail. */
  private Expression ifAsked(Expression value) {
    Map<String, DataType> types = outer.types();
    if (asked.isEmpty() || value instanceof Identifier || new SafeCalls(types).cannotFail(value)) {
      return value;
    }
    Literal type = new Literal.StringLiteral(nodes.type(value, types).text());
    return FunctionCall.of(
        "if", asked.get(), value, FunctionCall.of("defaultValueOfTypeName", type));
  }

  private SortedSet<Integer> usedValues(PlanNode rows) {
    SortedSet<Integer> indexes = new TreeSet<>();
    IntFunction<Expression> noting =
        index -> {
          indexes.add(index);
          return Nodes.ONE;
        };
    rows.expressions().forEach(one -> withValues(one, noting));
    rows.inputs().forEach(input -> indexes.addAll(usedValues(input)));
    return indexes;
  }

  /** NaN equals nothing, and 0 equals -0. Outer rows with such types are told apart by a number. */
  private static boolean equalsOnlyItself(DataType type) {
    return type.comparable()
        && type != PlainType.NOTHING
        && !type.isFloat()
        && !type.isContainer()
        && !type.isSemiStructured()
        && type.children().isEmpty();
  }
}
