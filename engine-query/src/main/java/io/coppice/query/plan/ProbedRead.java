package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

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
      return of(filter.input(), key);
    }
    if (node instanceof PlanNode.Compute compute) {
      return new Substitution(compute.columns(), compute.expressions(), compute.input().types())
          .below(key, false)
          .map(inner -> of(compute.input(), inner))
          .orElse(List.of());
    }
    if (node instanceof PlanNode.ArrayJoin arrays) {
      return gives(arrays.kept(), key, node) ? of(arrays.input(), key) : List.of();
    }
    if (node instanceof PlanNode.Join join) {
      boolean inner = join.kind() == Join.Kind.INNER && join.strictness() == Join.Strictness.ALL;
      if ((inner || join.kind() == Join.Kind.LEFT) && gives(join.left().columns(), key, node)) {
        return of(join.left(), key);
      }
      return inner && gives(join.right().columns(), key, node) ? of(join.right(), key) : List.of();
    }
    List<Passage> passages = node.inputs().isEmpty() ? List.of() : Passage.through(node);
    List<ProbedRead> reads = new ArrayList<>();
    for (int i = 0; i < passages.size(); i++) {
      PlanNode input = node.inputs().get(i);
      passages.get(i).below(key, false).ifPresent(inner -> reads.addAll(of(input, inner)));
    }
    return reads;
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

  /** About how many rows a side of a join has without its filters; 0 if it has none. */
  public static double rowsWithoutFilters(PlanNode side) {
    return isFiltered(side) ? Estimates.unfiltered(side) : 0;
  }

  private static boolean isFiltered(PlanNode node) {
    return node instanceof PlanNode.Filter
        || node instanceof PlanNode.Read read && read.condition().isPresent()
        || node.inputs().stream().anyMatch(ProbedRead::isFiltered);
  }
}
