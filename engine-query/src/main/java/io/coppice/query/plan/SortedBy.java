package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Window;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.SortKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds how far the rows of a node are sorted by an order. The order is written over the inputs of
 * each node, down to a node that sorts. A table that is met on the way is read in key order, and
 * the operands of a union and the answers of shards are merged, where that changes nothing but the
 * order of unequal rows.
 */
record SortedBy(Function<Map<String, DataType>, ExpressionCompiler> compilers) {

  /** An element of an order, over the columns of a node. */
  record Term(Expression value, boolean descending, boolean nullsFirst) {
    private Term of(Expression other) {
      return new Term(other, descending, nullsFirst);
    }

    private SortKey at(int column) {
      return new SortKey(column, descending, nullsFirst);
    }
  }

  /**
   * Rows that are sorted by the first terms of an order.
   *
   * @param node gives the rows that were asked for; those that are equal in all terms in the same
   *     order
   */
  record Sorted(PlanNode node, int termCount) {}

  /** The order of a sort, up to a column that its name does not identify. */
  static List<Term> terms(PlanNode.Sort sort) {
    return terms(sort.keys(), sort);
  }

  private static List<Term> terms(List<SortKey> keys, PlanNode node) {
    List<String> names = names(node);
    return keys.stream()
        .takeWhile(key -> names.indexOf(names.get(key.column())) == key.column())
        .map(key -> term(Identifier.of(names.get(key.column())), key))
        .toList();
  }

  /** The order in which a window takes and gives its rows, over its input. */
  static List<Term> terms(PlanNode.Window node) {
    Window window = node.calls().get(0).window();
    return Stream.concat(
            window.partitionBy().stream().map(key -> new Term(key, false, false)),
            window.orderBy().stream()
                .map(
                    by ->
                        new Term(by.expression(), by.descending(), by.nullsFirst().orElse(false))))
        .toList();
  }

  private static Term term(Expression value, SortKey key) {
    return new Term(value, key.descending(), key.nullsFirst());
  }

  private static List<String> names(PlanNode node) {
    return node.columns().stream().map(OutputColumn::name).toList();
  }

  /** The rows of a node, sorted by as many terms of an order as is possible without a sort. */
  Sorted of(PlanNode node, List<Term> order) {
    return of(
        node, order.stream().takeWhile(term -> Effects.isRepeatable(term.value)).toList(), true);
  }

  /**
   * @param mayReorder whether the rows may come in another order than they do now
   */
  private Sorted of(PlanNode node, List<Term> wanted, boolean mayReorder) {
    if (wanted.isEmpty()) {
      return new Sorted(node, 0);
    }
    if (node instanceof PlanNode.Read read) {
      return ofRead(read, wanted, mayReorder);
    }
    if (node instanceof PlanNode.Union union) {
      return mayReorder && union.order().isEmpty()
          ? merged(union, wanted)
          : new Sorted(node, matched(wanted, terms(union.order(), union), node.types()));
    }
    if (node instanceof PlanNode.Exchange exchange) {
      return mayReorder && exchange.order().isEmpty()
          ? merged(exchange, wanted)
          : new Sorted(node, matched(wanted, terms(exchange.order(), exchange), node.types()));
    }
    if (node instanceof PlanNode.Sort sort) {
      int own = matched(wanted, terms(sort), node.types());
      boolean keepsOrder = sort.sortedKeys() == sort.keys().size();
      return new Sorted(node, keepsOrder ? Math.max(own, ofInput(sort, wanted)) : own);
    }
    if (node instanceof PlanNode.Window window) {
      List<Term> order = terms(window);
      int own = matched(below(window, wanted), order, window.input().types());
      boolean keepsOrder = window.sortedKeys() == order.size() && window.top().isEmpty();
      return new Sorted(node, keepsOrder ? Math.max(own, ofInput(window, wanted)) : own);
    }
    if (node instanceof PlanNode.Limit || node instanceof PlanNode.LimitBy) {
      return new Sorted(node, ofInput((PlanNode.Unary) node, wanted));
    }
    if (!takesRowsSingly(node)) {
      // A join, a DISTINCT and an aggregation give their rows by partitions once they spill.
      return new Sorted(node, 0);
    }
    PlanNode.Unary step = (PlanNode.Unary) node;
    Sorted input =
        of(
            step.input(),
            below(step, wanted),
            mayReorder && node.expressions().stream().allMatch(Effects::isRepeatable));
    return new Sorted(node.withInputs(old -> input.node), input.termCount);
  }

  /** Whether a node makes its rows of each row of its input alone, one after another. */
  private static boolean takesRowsSingly(PlanNode node) {
    return node instanceof PlanNode.Subquery
        || node instanceof PlanNode.Filter
        || node instanceof PlanNode.Project
        || node instanceof PlanNode.Compute
        || node instanceof PlanNode.Trim
        || node instanceof PlanNode.ArrayJoin
        || node instanceof PlanNode.SemiJoin;
  }

  /** The sorted terms of a node that keeps the order of its input, and depends on it. */
  private int ofInput(PlanNode.Unary node, List<Term> wanted) {
    return of(node.input(), below(node, wanted), false).termCount;
  }

  /** The first terms of an order that can be written over the input of a node. */
  private static List<Term> below(PlanNode.Unary node, List<Term> order) {
    List<OutputColumn> passed =
        node instanceof PlanNode.Extension extension ? extension.kept() : node.columns();
    List<Expression> values =
        node instanceof PlanNode.Project || node instanceof PlanNode.Compute
            ? node.expressions()
            : passed.stream().<Expression>map(one -> Identifier.of(one.name())).toList();
    Substitution columns = new Substitution(node.columns(), values, node.input().types());
    return order.stream()
        .map(term -> columns.below(term.value, false).filter(Effects::isRepeatable).map(term::of))
        .takeWhile(Optional::isPresent)
        .map(Optional::orElseThrow)
        .toList();
  }

  /** The first terms of an order that are columns of a node, with the numbers of those. */
  private static List<SortKey> keys(List<Term> order, PlanNode node) {
    List<String> names = names(node);
    return order.stream()
        .map(term -> term.at(term.value instanceof Identifier one ? names.indexOf(one.name()) : -1))
        .takeWhile(key -> key.column() >= 0)
        .toList();
  }

  private Sorted ofRead(PlanNode.Read read, List<Term> wanted, boolean mayReorder) {
    if (read.order().isPresent()) {
      ReadOrder order = read.order().get();
      List<Term> given =
          order.keys().stream()
              .map(key -> term(order.expressions().get(key.column()), key))
              .toList();
      return new Sorted(read, matched(wanted, given, read.source().types()));
    }
    int count = keys(wanted, read).size();
    if (!mayReorder || !read.condition().map(Effects::isRepeatable).orElse(true)) {
      return new Sorted(read, 0);
    }
    ReadOrder order =
        new ReadOrder(
            wanted.stream().limit(count).map(Term::value).toList(),
            IntStream.range(0, count).mapToObj(i -> wanted.get(i).at(i)).toList(),
            Long.MAX_VALUE,
            Optional.empty());
    return new ReadInKeyOrder(compilers)
        .ordered(read, order)
        .map(ordered -> new Sorted(ordered, count))
        .orElse(new Sorted(read, 0));
  }

  private Sorted merged(PlanNode.Union union, List<Term> wanted) {
    List<SortKey> keys = keys(wanted, union);
    if (union.inputs().isEmpty()
        || Threshold.PLAN_MERGED_OPERANDS.isExceededBy(union.inputs().size())) {
      return new Sorted(union, 0);
    }
    List<PlanNode> operands = new ArrayList<>();
    for (PlanNode input : union.inputs()) {
      // A conversion may make unequal values equal.
      List<SortKey> unconverted =
          keys.stream().takeWhile(key -> type(input, key).equals(type(union, key))).toList();
      Sorted operand = of(input, terms(unconverted, input), true);
      keys = keys.subList(0, operand.termCount);
      operands.add(operand.node);
    }
    return keys.isEmpty()
        ? new Sorted(union, 0)
        : new Sorted(new PlanNode.Union(operands, union.columns(), keys), keys.size());
  }

  /**
   * Shards sort only for a limit. One that had to wait for its turn in a long merge would time out.
   */
  private Sorted merged(PlanNode.Exchange exchange, List<Term> wanted) {
    List<Term> given =
        exchange.select().orderBy().stream()
            .takeWhile(by -> by.fill().isEmpty() && !exchange.aggregates())
            .map(by -> new Term(by.expression(), by.descending(), by.nullsFirst().orElse(false)))
            .toList();
    List<SortKey> keys =
        keys(wanted, exchange).stream()
            .takeWhile(key -> sortsAlikeEverywhere(type(exchange, key).bare()))
            .toList();
    int count = matched(terms(keys, exchange), given, exchange.types());
    return new Sorted(
        new PlanNode.Exchange(
            exchange.shards(), exchange.select(), exchange.columns(), keys.subList(0, count)),
        count);
  }

  /** Whether all versions of ClickHouse put the values of a type in one order. */
  private static boolean sortsAlikeEverywhere(DataType type) {
    return type.isIntegerOrBool()
        || type.isDecimal()
        || type.isDateOrInstant()
        || type.isStringOrFixedString();
  }

  private static DataType type(PlanNode node, SortKey key) {
    return node.columns().get(key.column()).type().withoutLowCardinality();
  }

  /** How many of the wanted terms are sorted in rows that are sorted by the given ones. */
  private int matched(List<Term> wanted, List<Term> given, Map<String, DataType> types) {
    ExpressionCompiler compiler = compilers.apply(types);
    Set<Expression> decided = new HashSet<>();
    int next = 0;
    int count = 0;
    for (Term term : wanted) {
      while (next < given.size() && decided.contains(given.get(next).value)) {
        next++;
      }
      if (!decided.contains(term.value)) {
        if (next == given.size() || !follows(term, given.get(next), compiler)) {
          break;
        }
        // After a function of the given term, only that term itself can order equal rows.
        decided.add(term.value);
      }
      count++;
    }
    return count;
  }

  /** Whether a term is a given one, or a monotonic function of it. */
  private static boolean follows(Term term, Term given, ExpressionCompiler compiler) {
    TypedExpression value = compiler.compile(term.value);
    if (term.value.equals(given.value)) {
      return term.descending == given.descending
          && (term.nullsFirst == given.nullsFirst || !LeafTypes.holdsNullOrNaN(value.type()));
    }
    if (!Expressions.any(term.value, given.value::equals)) {
      return false;
    }
    TypedExpression argument = compiler.compile(given.value);
    boolean descending = term.descending;
    while (!value.equals(argument)) {
      if (!(value instanceof TypedExpression.FunctionResult call) || !isWhole(call.type())) {
        return false;
      }
      Monotonicity order = call.monotonicity(Optional.empty(), Optional.empty());
      if (!order.monotonic()) {
        return false;
      }
      descending ^= !order.increasing();
      value = call.variableArgument().orElseThrow();
    }
    return isWhole(value.type()) && descending == given.descending;
  }

  /** Whether a type has no NULL, no NaN, and no value beyond the range that functions expect. */
  private static boolean isWhole(DataType type) {
    return !type.nullable()
        && (type.isNativeInteger() || type == PlainType.DATE || type.isDateTime());
  }
}
