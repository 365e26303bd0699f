package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Over;
import io.coppice.language.expression.Window;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Turns the window functions in expressions into steps of a plan. Those with one PARTITION BY and
 * ORDER BY share a step, and so a sort. Used once.
 */
public final class WindowAnalyzer {
  private final Map<Expression, Expression> columns = new HashMap<>();
  private PlanNode plan;

  /**
   * @param expressions resolved, over the columns of {@code input}
   */
  public WindowAnalyzer(Context context, PlanNode input, List<Expression> expressions) {
    Map<Window, Set<Over>> steps = new LinkedHashMap<>();
    expressions.forEach(expression -> collect(expression, steps));
    plan = input;
    for (Set<Over> calls : steps.values()) {
      Map<Over, Over> byRanks = new LinkedHashMap<>();
      calls.stream().filter(WindowAnalyzer::countsGroups).forEach(call -> byRanks.put(call, call));
      calls.removeAll(byRanks.keySet());
      byRanks.keySet().forEach(call -> calls.add(groupNumber(call)));
      add(context, calls);
      byRanks.replaceAll((written, call) -> byRank(call, columns.get(groupNumber(call))));
      add(context, new LinkedHashSet<>(byRanks.values()));
      byRanks.forEach((written, call) -> columns.put(written, columns.get(call)));
    }
  }

  private static boolean countsGroups(Over call) {
    return call.window().frame().filter(frame -> frame.unit() == Window.Unit.GROUPS).isPresent();
  }

  private static Over groupNumber(Over call) {
    Window window = call.window();
    if (window.orderBy().isEmpty()) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "a window with a frame of GROUPS needs ORDER BY; add one to the window");
    }
    return new Over(
        FunctionCall.of("denseRank"),
        new Window(Optional.empty(), window.partitionBy(), window.orderBy(), Optional.empty()));
  }

  /** A frame of GROUPS is a RANGE over the numbers of the groups. */
  private static Over byRank(Over call, Expression rank) {
    Window.Frame frame = call.window().frame().orElseThrow();
    return new Over(
        call.function(),
        new Window(
            Optional.empty(),
            call.window().partitionBy(),
            List.of(new Window.Order(rank, false, Optional.empty())),
            Optional.of(
                new Window.Frame(
                    Window.Unit.RANGE, frame.start(), frame.end(), frame.exclusion()))));
  }

  private void add(Context context, Set<Over> calls) {
    if (!calls.isEmpty()) {
      Map<String, DataType> types = new HashMap<>(plan.types());
      WindowPlan typed = new WindowPlan(context, plan.types(), List.of(), List.copyOf(calls));
      List<OutputColumn> made = new ArrayList<>();
      for (Over call : calls) {
        String name = Expressions.free(ColumnNames.of(call), types::containsKey);
        types.put(name, typed.type(made.size()));
        made.add(new OutputColumn(name, types.get(name)));
        columns.put(call, Identifier.of(name));
      }
      plan =
          new PlanNode.Window(plan, PlanNode.Compute.of(plan).columns(), made, List.copyOf(calls));
    }
  }

  public static boolean in(Expression expression) {
    return Expressions.any(expression, Over.class::isInstance);
  }

  /** Refuses window functions where they have no meaning. */
  public static void refuse(Expression expression, String where) {
    if (in(expression)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_AGGREGATION,
          "%s: a window function is not allowed in %s; compute it in a subquery, or use QUALIFY",
          expression.text(),
          where);
    }
  }

  private static void collect(Expression expression, Map<Window, Set<Over>> steps) {
    if (expression instanceof Over over) {
      over.children().forEach(child -> refuse(child, "another window function"));
      Window sorted =
          new Window(
              Optional.empty(),
              over.window().partitionBy(),
              over.window().orderBy(),
              Optional.empty());
      steps.computeIfAbsent(sorted, key -> new LinkedHashSet<>()).add(over);
    } else {
      expression.children().forEach(child -> collect(child, steps));
    }
  }

  /**
   * A window with what its parent says written out.
   *
   * @param named the windows of WINDOW, whose parents are written out
   */
  public static Window complete(Window window, Map<String, Window> named) {
    if (window.parent().isEmpty()) {
      return window;
    }
    String name = window.parent().get();
    Window parent = named.get(name);
    if (parent == null) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "no window is named %s; define it in a WINDOW clause", name);
    }
    if (window.expressions().isEmpty() && window.frame().isEmpty()) {
      return parent;
    }
    if (!window.partitionBy().isEmpty()
        || parent.frame().isPresent()
        || !window.orderBy().isEmpty() && !parent.orderBy().isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a window that extends window %s may add only ORDER BY and a frame, and the"
              + " extended window must not have a frame. Only one of the two windows may have"
              + " ORDER BY; write the whole window out instead",
          name);
    }
    return new Window(
        Optional.empty(),
        parent.partitionBy(),
        window.orderBy().isEmpty() ? parent.orderBy() : window.orderBy(),
        window.frame());
  }

  /** The input with a column for each window function. */
  public PlanNode plan() {
    return plan;
  }

  /** An expression whose window functions are columns of the plan. */
  public Expression rewrite(Expression expression) {
    return Expressions.replace(
        expression,
        part -> part instanceof Over ? Optional.of(columns.get(part)) : Optional.empty());
  }
}
