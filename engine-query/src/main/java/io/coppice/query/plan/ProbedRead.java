package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.cost.ValueSpread;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A read whose rows reach a join only to be matched by one key. The keys of the other side can then
 * choose its granules and rows.
 *
 * @param key the join's key, over the columns of the table
 */
public record ProbedRead(PlanNode.Read read, Expression key) {
  /** A table with fewer granules is read sooner than keys are analysed. */
  private static final int MIN_GRANULES = 4;

  /** The reads of large tables that give a key of a join's left side. */
  public static List<ProbedRead> of(PlanNode node, Expression key) {
    return of(node, key, false);
  }

  /** The same. For rows that may be stored, a key passes no RIGHT join and no equality. */
  public static List<ProbedRead> of(PlanNode node, Expression key, boolean stored) {
    if (node instanceof PlanNode.Read read) {
      return read.order().stream().allMatch(order -> order.limit() == Long.MAX_VALUE)
              && !read.dependsOnRowOrder()
              && isLarge(read.source())
          ? List.of(new ProbedRead(read, key))
          : List.of();
    }
    if (!Effects.isRepeatable(key)
        || node.dependsOnRowOrder()
        || node instanceof PlanNode.Aggregate groups
            && groups.method() != PlanNode.Aggregate.Method.ROWS) {
      return List.of();
    }
    if (node instanceof PlanNode.Filter filter) {
      return of(filter.input(), key, stored);
    }
    if (node instanceof PlanNode.Compute compute) {
      return new Substitution(compute.columns(), compute.expressions(), compute.input().types())
          .below(key, false)
          .map(inner -> of(compute.input(), inner, stored))
          .orElse(List.of());
    }
    if (node instanceof PlanNode.ArrayJoin arrays) {
      return gives(arrays.kept(), key, node) ? of(arrays.input(), key, stored) : List.of();
    }
    if (node instanceof PlanNode.Join join) {
      return ofSides(join, key, stored);
    }
    List<Passage> passages = node.inputs().isEmpty() ? List.of() : Passage.through(node);
    List<ProbedRead> reads = new ArrayList<>();
    for (int i = 0; i < passages.size(); i++) {
      PlanNode input = node.inputs().get(i);
      passages.get(i).below(key, false).ifPresent(inner -> reads.addAll(of(input, inner, stored)));
    }
    return reads;
  }

  /** Where a join gives only pairs, the column that it equates with the key has the same values. */
  private static List<ProbedRead> ofSides(PlanNode.Join join, Expression key, boolean stored) {
    boolean inner = join.kind() == Join.Kind.INNER && join.strictness() == Join.Strictness.ALL;
    boolean left = gives(join.left().columns(), key, join);
    PlanNode own = left ? join.left() : join.right();
    PlanNode other = left ? join.right() : join.left();
    if (!(inner || join.kind() == (left ? Join.Kind.LEFT : Join.Kind.RIGHT))
        || stored && join.kind() == Join.Kind.RIGHT
        || !(left || gives(own.columns(), key, join))) {
      return List.of();
    }
    List<ProbedRead> reads = new ArrayList<>(of(own, key, stored));
    if (!stored
        && (inner || join.strictness() == Join.Strictness.SEMI)
        && key instanceof Identifier column) {
      for (Expression condition : join.conditions()) {
        if (condition instanceof FunctionCall call
            && call.name().equals("equals")
            && call.arguments().size() == 2
            && call.arguments().contains(key)
            && call.arguments().get(1 - call.arguments().indexOf(key)) instanceof Identifier equal
            && other.types().containsKey(equal.name())
            && own.types().containsKey(column.name())
            && other
                .types()
                .get(equal.name())
                .bare()
                .equals(own.types().get(column.name()).bare())) {
          reads.addAll(of(other, equal));
          break;
        }
      }
    }
    return reads;
  }

  /** Whether IN and comparisons take the same values for equal as a join does. */
  public static boolean isExact(DataType type) {
    return type.isNativeInteger()
        || type.isDateOrDate32()
        || type.isDateTime()
        || type == PlainType.STRING
        || type == PlainType.UUID;
  }

  private static boolean gives(List<OutputColumn> columns, Expression key, PlanNode above) {
    return columns.stream()
        .map(OutputColumn::name)
        .toList()
        .containsAll(Needed.columns(List.of(key), above.types()));
  }

  private static boolean isLarge(Source source) {
    return source
        .storedTable()
        .filter(
            table ->
                source.estimatedRows().orElse(0) / MIN_GRANULES
                    > table.settings().indexGranularity())
        .isPresent();
  }

  /** Whether the primary key, the partition key or a skip index has a column of the key. */
  public boolean isIndexed() {
    TableDefinition table = read.source().storedTable().orElseThrow();
    List<Expression> indexed = new ArrayList<>(table.primaryKey());
    indexed.addAll(table.partitionKey());
    table.indexes().forEach(index -> indexed.add(index.expression()));
    Map<String, DataType> types = read.source().types();
    return !Collections.disjoint(
        Needed.columns(indexed, types), Needed.columns(List.of(key), types));
  }

  /** Whether rows may be tested too. The key must not fail for those that later steps drop. */
  public boolean testsRows() {
    return new SafeCalls(read.source().types()).cannotFail(key);
  }

  /** About how many granules the table has. */
  public long granuleCount() {
    return read.source().estimatedRows().orElse(0)
        / Math.max(1, read.source().storedTable().orElseThrow().settings().indexGranularity());
  }

  /** The values of the key in the whole table, if it has statistics. */
  public Optional<ValueSpread> spread() {
    return key instanceof Identifier column
        ? read.source().statistics().flatMap(all -> all.spread(column.name(), Optional.empty()))
        : Optional.empty();
  }

  /** About how many rows a side of a join has without its filters. */
  public static double rowsWithoutFilters(PlanNode side) {
    return Estimates.unfiltered(side);
  }

  /** The same by the figures for rows that may be stored; 0 if the side has no condition. */
  public static double guessedRowsWithoutConditions(PlanNode side) {
    return Plans.has(side, ProbedRead::hasCondition) ? GuessedRows.unfiltered(side) : 0;
  }

  private static boolean hasCondition(PlanNode node) {
    return node instanceof PlanNode.Filter
        || node instanceof PlanNode.Read read && read.condition().isPresent();
  }

  /** Whether a side of a join has a filter. */
  public static boolean isFiltered(PlanNode side) {
    return Plans.has(side, node -> hasCondition(node) || node instanceof PlanNode.Limit);
  }
}
