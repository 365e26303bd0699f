package io.coppice.query.clause;

import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * Keeps different columns of a subquery apart that have one name. The name means the first of them.
 * The others get a suffix in the plan, by which {@code *} reads them. Stateless.
 */
public final class RepeatedNames {

  /** No UTF-8 text has this unpaired surrogate. */
  private static final String SUFFIX = "\uD800#";

  private RepeatedNames() {}

  /** The plan of a query in which columns of one name have the same values. */
  public static PlanNode apart(PlanNode query) {
    return query.types().size() == query.columns().size() ? query : renamed(query);
  }

  /** A name of a column without the suffixes. */
  public static String shown(String name) {
    return name.contains(SUFFIX) ? name.replaceAll(SUFFIX + "\\d+", "") : name;
  }

  private static PlanNode renamed(PlanNode node) {
    if (node instanceof PlanNode.Project project) {
      List<PlanNode.Project.Item> items = new ArrayList<>();
      for (OutputColumn column : columns(node, project.expressions()::get)) {
        PlanNode.Project.Item item = project.items().get(items.size());
        items.add(new PlanNode.Project.Item(column, item.expression(), item.compiled()));
      }
      return new PlanNode.Project(project.input(), items);
    }
    if (keepsPositions(node) || node instanceof PlanNode.Fill) {
      return node.withInputs(RepeatedNames::renamed); // these know columns by position
    }
    return new PlanNode.Union(
        node instanceof PlanNode.Union ? node.inputs() : List.of(node),
        columns(node, index -> origin(node, index)));
  }

  /** Columns of a node with equal origins have the same values. */
  private static Object origin(PlanNode node, int index) {
    if (node instanceof PlanNode.Project project) {
      return project.expressions().get(index);
    }
    return node instanceof PlanNode.Union || keepsPositions(node)
        ? node.inputs().stream().map(input -> origin(input, index)).toList()
        : index;
  }

  private static boolean keepsPositions(PlanNode node) {
    return node instanceof PlanNode.Distinct
        || node instanceof PlanNode.Sort
        || node instanceof PlanNode.LimitBy
        || node instanceof PlanNode.Limit
        || node instanceof PlanNode.Trim;
  }

  private static List<OutputColumn> columns(PlanNode node, IntFunction<Object> valueAt) {
    Map<String, Object> first = new HashMap<>();
    List<OutputColumn> columns = new ArrayList<>();
    for (OutputColumn column : node.columns()) {
      Object value = valueAt.apply(columns.size());
      boolean same = first.computeIfAbsent(column.name(), name -> value).equals(value);
      columns.add(
          same ? column : new OutputColumn(column.name() + SUFFIX + columns.size(), column.type()));
    }
    return columns;
  }
}
