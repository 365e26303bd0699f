package io.coppice.query.unnest;

import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.Placeholders;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Select;
import io.coppice.query.clause.WindowAnalyzer;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Guards;
import io.coppice.query.plan.JoinRewrite;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Plans;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Runs the plan of a correlated subquery for all outer values at once. The domain is the set of
 * those values. It is joined in where the plan no longer depends on them, and each step above keeps
 * the rows of different values apart: they are further keys of its groups, windows and limits.
 */
final class DomainPushdown {
  private final Nodes nodes;
  private final int subquery;
  private final Domain domain;
  private int copyCount;

  /** The values for which a subquery runs. */
  interface Domain {
    /** The columns that each step passes on, before its own. */
    List<OutputColumn> columns();

    /** Those of them that tell two rows of the domain apart. */
    List<OutputColumn> keys();

    /** An expression with columns in the place of the outer values. */
    Expression bound(Expression expression);

    /** Its rows. */
    PlanNode rows();

    /** The rows of a node that already has the values in its own columns; else empty. */
    default Optional<PlanNode> boundBy(PlanNode node) {
      return Optional.empty();
    }
  }

  DomainPushdown(Nodes nodes, int subquery, Domain domain) {
    this.nodes = nodes;
    this.subquery = subquery;
    this.domain = domain;
  }

  static boolean uses(Expression expression, int subquery) {
    return Expressions.any(
        expression, part -> Placeholders.isValue(part) && Placeholders.subquery(part) == subquery);
  }

  /** Whether a node or one below it uses the outer values of a subquery. */
  static boolean uses(PlanNode plan, int subquery) {
    return Plans.has(
        plan, node -> node.expressions().stream().anyMatch(one -> uses(one, subquery)));
  }

  /** The test that a key of the domain has a value. NULL is a value like any other. */
  static Expression same(OutputColumn key, Expression left, Expression right) {
    return FunctionCall.of(key.type().holdsNull() ? "isNotDistinctFrom" : "equals", left, right);
  }

  /** The rows of a node for each row of the domain. A query has the domain's columns first. */
  PlanNode of(PlanNode node) {
    Optional<PlanNode> bound = domain.boundBy(node);
    if (bound.isPresent()) {
      return bound.get();
    } else if (!uses(node, subquery)) {
      return Nodes.join(node, domain.rows(), Join.Kind.INNER, Join.Strictness.ALL, List.of());
    } else if (node instanceof PlanNode.Join join) {
      return joined(join);
    } else if (node instanceof PlanNode.Union union) {
      return new PlanNode.Union(
          union.inputs().stream().map(this::operand).toList(), columnsOf(node));
    } else if (node instanceof PlanNode.Aggregate groups) {
      return withEmptyGroups(groups, grouped(groups));
    }
    PlanNode.Unary step = (PlanNode.Unary) node;
    PlanNode input = of(step.input());
    if (step instanceof PlanNode.Project) {
      return PlanNode.Project.of(
          input, columnsOf(node), valuesOf(node), nodes.context().compiler(input.types()));
    } else if (step instanceof PlanNode.Compute) {
      return new PlanNode.Compute(input, columnsOf(node), valuesOf(node));
    } else if (step instanceof PlanNode.Filter filter) {
      return nodes.rebuilt(step, input, List.of(guarded(filter.condition(), input)));
    } else if (step instanceof PlanNode.Window) {
      return nodes.rebuilt(step, input, call -> partitioned((Expression.Over) domain.bound(call)));
    }
    return step instanceof PlanNode.Totals ? input : byPlaces(step, input);
  }

  private List<OutputColumn> columnsOf(PlanNode node) {
    return Nodes.both(domain.columns(), node.columns());
  }

  private List<Expression> valuesOf(PlanNode node) {
    return Nodes.both(
        Nodes.names(domain.columns()), node.expressions().stream().map(domain::bound).toList());
  }

  /**
   * A join computes its keys for all rows of a side. So an equality that can fail is no key if an
   * earlier condition has chosen the rows of the outer values.
   */
  private Expression guarded(Expression condition, PlanNode input) {
    Guards guards = new Guards(input.types());
    List<Expression> all = new ArrayList<>();
    boolean isGuarded = false;
    for (Expression written : Expressions.operands("and", condition)) {
      Expression one = domain.bound(written);
      all.add(isGuarded && guards.isRiskyKey(one) ? Guards.falseForNull(one) : one);
      isGuarded |= uses(written, subquery) && !Hints.isHint(written);
    }
    return Expressions.chain("and", all).orElseThrow();
  }

  private PlanNode operand(PlanNode query) {
    if (uses(query, subquery)) {
      return of(query);
    }
    PlanNode table = Nodes.byPlace(query);
    PlanNode pairs = of(table);
    return PlanNode.Project.of(
        pairs,
        columnsOf(table),
        Nodes.names(columnsOf(table)),
        nodes.context().compiler(pairs.types()));
  }

  private Expression partitioned(Expression.Over call) {
    Window window = call.window();
    return new Expression.Over(
        call.function(),
        new Window(
            window.parent(),
            Nodes.both(Nodes.names(domain.keys()), window.partitionBy()),
            window.orderBy(),
            window.frame()));
  }

  /** The steps at the end of a SELECT know columns by their places. */
  private PlanNode byPlaces(PlanNode.Unary step, PlanNode input) {
    int shift = domain.columns().size();
    List<Integer> keys = domain.keys().stream().map(domain.columns()::indexOf).toList();
    if (step instanceof PlanNode.Distinct distinct) {
      return new PlanNode.Distinct(input, shift + distinct.columnCount());
    } else if (step instanceof PlanNode.Trim trim) {
      return new PlanNode.Trim(input, shift + trim.columnCount());
    } else if (step instanceof PlanNode.Sort sort) {
      return new PlanNode.Sort(
          input,
          sort.keys().stream().map(key -> key.at(shift + key.column())).toList(),
          sort.limit());
    } else if (step instanceof PlanNode.LimitBy by) {
      return new PlanNode.LimitBy(
          input,
          Nodes.both(keys, by.by().stream().map(place -> shift + place).toList()),
          by.limit(),
          by.offset());
    } else if (step instanceof PlanNode.Limit limit) {
      return limit.ties().isPresent()
          ? withTies(limit, input)
          : new PlanNode.LimitBy(input, keys, limit.limit(), limit.offset());
    } else if (step instanceof PlanNode.Fill) {
      throw Unnesting.refused("with WITH FILL");
    }
    return nodes.rebuilt(step, input, domain::bound);
  }

  /** The rows behind the offset whose rank is within the limit. */
  private PlanNode withTies(PlanNode.Limit limit, PlanNode input) {
    if (!(input instanceof PlanNode.Sort sort)) {
      throw Unnesting.refused("with both LIMIT BY and WITH TIES");
    }
    PlanNode rows = Nodes.byPlace(sort.input());
    List<Expression> columns = Nodes.names(rows.columns());
    Window window =
        new Window(
            Optional.empty(),
            domain.keys().stream().map(key -> columns.get(domain.columns().indexOf(key))).toList(),
            sort.keys().stream()
                .map(
                    key ->
                        new Window.Order(
                            columns.get(key.column()),
                            key.descending(),
                            Optional.of(key.nullsFirst())))
                .toList(),
            Optional.empty());
    Expression rank = new Expression.Over(FunctionCall.of("rank"), window);
    Expression number = new Expression.Over(FunctionCall.of("row_number"), window);
    WindowAnalyzer windows = new WindowAnalyzer(nodes.context(), rows, List.of(rank, number));
    long last =
        limit.limit() == 0
            ? 0
            : limit.limit() + Math.min(limit.offset(), Long.MAX_VALUE - limit.limit());
    PlanNode kept =
        JoinRewrite.filtered(
            windows.plan(),
            List.of(
                FunctionCall.of(
                    "lessOrEquals", windows.rewrite(rank), Literal.IntegerLiteral.of(last)),
                FunctionCall.of(
                    "greater",
                    windows.rewrite(number),
                    Literal.IntegerLiteral.of(limit.offset()))));
    return PlanNode.Project.of(
        kept, input.columns(), columns, nodes.context().compiler(kept.types()));
  }

  /** The groups that have rows. */
  PlanNode.Aggregate grouped(PlanNode.Aggregate groups) {
    PlanNode input;
    if (groups.input() instanceof PlanNode.GroupingSets sets) {
      PlanNode.GroupingSets bound =
          (PlanNode.GroupingSets) nodes.rebuilt(sets, of(sets.input()), domain::bound);
      // Unlike GROUPING SETS, this kind has no row of its own for an empty input.
      input =
          new PlanNode.GroupingSets(
              bound.input(),
              bound.kept(),
              bound.made(),
              bound.expressions(),
              bound.sets(),
              Select.Subtotals.Kind.ROLLUP);
    } else {
      input = of(groups.input());
    }
    List<Expression> values = valuesOf(groups);
    int keyCount = domain.columns().size() + groups.keys().size();
    return new PlanNode.Aggregate(
        input,
        Nodes.apart(values.subList(0, keyCount)),
        values.stream().skip(keyCount).map(FunctionCall.class::cast).toList(),
        columnsOf(groups),
        groups.method());
  }

  /** An aggregation without keys, and an empty grouping set, have a row for every outer value. */
  private PlanNode withEmptyGroups(PlanNode.Aggregate written, PlanNode.Aggregate groups) {
    List<Expression> emptySets = new ArrayList<>();
    if (written.input() instanceof PlanNode.GroupingSets sets
        && sets.kind() == Select.Subtotals.Kind.GROUPING_SETS) {
      IntStream.range(0, sets.sets().size())
          .filter(i -> sets.sets().get(i).isEmpty())
          .forEach(
              i -> emptySets.add(FunctionCall.of("toUInt32", Literal.IntegerLiteral.of(i + 1))));
    }
    if (!written.keys().isEmpty() && emptySets.isEmpty()) {
      return groups;
    }
    String copy = nextCopy();
    List<Expression> on = sameKeys(copy);
    Map<String, String> filled = copies(copy);
    PlanNode all = nodes.computed(domain.rows(), renamed(domain.columns(), copy));
    if (!emptySets.isEmpty()) {
      OutputColumn set = written.columns().get(written.keys().size() - 1);
      OutputColumn wanted =
          new OutputColumn(domain.columns().get(0).name() + copy + " set", set.type());
      all =
          new PlanNode.ArrayJoin(
              all,
              all.columns(),
              List.of(wanted),
              List.of(new FunctionCall("array", List.of(), emptySets, false)),
              false);
      on.add(FunctionCall.of("equals", Identifier.of(set.name()), Identifier.of(wanted.name())));
      filled.put(set.name(), wanted.name());
    }
    Identifier found = Identifier.of(domain.columns().get(0).name() + copy + " found");
    Map<String, Expression> marked = Nodes.kept(groups);
    marked.put(found.name(), Nodes.ONE);
    List<Expression> values = new ArrayList<>(Nodes.names(groups.columns()));
    for (int i = 0; i < groups.calls().size(); i++) {
      int place = groups.keys().size() + i;
      values.set(place, nodes.orOfNoRows(groups, i, values.get(place), found));
    }
    return new PlanNode.Compute(
        Nodes.join(
            nodes.computed(groups, marked),
            all,
            Join.Kind.FULL,
            Join.Strictness.ALL,
            on,
            filled,
            Map.of()),
        groups.columns(),
        values);
  }

  /** The suffix for the names of one more copy of the domain's columns. */
  private String nextCopy() {
    return " copy " + ++copyCount;
  }

  private List<Expression> sameKeys(String copy) {
    List<Expression> on = new ArrayList<>();
    domain
        .keys()
        .forEach(
            key -> on.add(same(key, Identifier.of(key.name()), Identifier.of(key.name() + copy))));
    return on;
  }

  private Map<String, String> copies(String copy) {
    Map<String, String> names = new HashMap<>();
    domain.columns().forEach(column -> names.put(column.name(), column.name() + copy));
    return names;
  }

  private Map<String, Expression> renamed(List<OutputColumn> columns, String copy) {
    Map<String, String> names = copies(copy);
    Map<String, Expression> values = new LinkedHashMap<>();
    columns.forEach(
        one -> values.put(names.getOrDefault(one.name(), one.name()), Identifier.of(one.name())));
    return values;
  }

  /** A side needs the domain if it uses it, or if the join keeps or counts its rows. */
  private PlanNode joined(PlanNode.Join join) {
    Join.Kind kind = join.kind();
    boolean choosesBoth =
        kind == Join.Kind.FULL
            || kind == Join.Kind.INNER && join.strictness() == Join.Strictness.ANY;
    boolean right = uses(join.right(), subquery) || kind == Join.Kind.RIGHT || choosesBoth;
    boolean left =
        uses(join.left(), subquery)
            || !right
            || choosesBoth
            || kind != Join.Kind.RIGHT
                && (kind != Join.Kind.INNER || join.strictness() != Join.Strictness.ALL);
    PlanNode first = left ? of(join.left()) : join.left();
    PlanNode second = right ? of(join.right()) : join.right();
    List<Expression> on = join.conditions().stream().map(domain::bound).toList();
    Map<String, String> filled = new HashMap<>(join.filled());
    if (left && right) {
      String copy = nextCopy();
      on = Nodes.both(sameKeys(copy), on);
      if (kind == Join.Kind.RIGHT) {
        first = nodes.computed(first, renamed(first.columns(), copy));
      } else {
        second = nodes.computed(second, renamed(second.columns(), copy));
      }
      if (kind == Join.Kind.FULL) {
        filled.putAll(copies(copy));
      }
    }
    return Nodes.join(first, second, kind, join.strictness(), on, filled, join.types());
  }
}
