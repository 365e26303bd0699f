package io.coppice.simulation.model;

import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * One action's effect on one state. Where the outcome is open, the effect asks {@link #either}, and
 * the model runs it once for each answer.
 *
 * @param source the tables that the statement reads
 * @param scope the bit of its transaction, or 0
 * @param acknowledged false if its client got no answer, so that it may have been cut off
 */
record Change(
    Step step,
    Line.Call call,
    State state,
    State source,
    int scope,
    boolean acknowledged,
    long nowSeconds,
    BooleanSupplier choices) {
  /** Applies all commands of a step. */
  static void apply(
      Step step,
      State state,
      State source,
      int scope,
      boolean acknowledged,
      long nowSeconds,
      BooleanSupplier choices) {
    for (Line.Call call : step.line().calls()) {
      call.action()
          .effect
          .accept(new Change(step, call, state, source, scope, acknowledged, nowSeconds, choices));
      state.runBackgroundWork(nowSeconds);
      if (!acknowledged && step.line().commitsInSteps() && choices.getAsBoolean()) {
        return;
      }
    }
    state.tables.values().forEach(table -> table.schema.requireInputs());
  }

  /** Whether no further command of the statement follows. */
  boolean isLast() {
    List<Line.Call> calls = step.line().calls();
    return call.equals(calls.get(calls.size() - 1));
  }

  boolean either() {
    return choices.getAsBoolean();
  }

  /** Whether the next piece of a statement that is not atomic has taken effect. */
  boolean completes() {
    return acknowledged || either();
  }

  String get(String placeholder) {
    return call.get(placeholder);
  }

  boolean sets(String setting) {
    return step.line().text().contains(setting);
  }

  ModelTable table() {
    return state.table(get("table"));
  }

  /** Whether the statement names a partition, or all of them. */
  boolean names(int partition) {
    String named = call.partition();
    return (named.isEmpty() || named.equals(Integer.toString(partition)))
        && (step.piece().orElse(partition) == partition || step.line().has(BackupActions.RESTORES));
  }

  /**
   * The rows that the statement sees in its partitions. A mutation that has stalled with its block
   * numbers misses the rows that were inserted meanwhile.
   */
  Predicate<Row> reach() {
    Predicate<Row> seen = row -> row.isIn(scope) && names(row.partition());
    if (state.beforePause.filter(source::equals).isPresent() && either()) {
      Set<Long> earlier =
          source.table(get("table")).rows().map(Row::serial).collect(Collectors.toSet());
      return seen.and(row -> earlier.contains(row.serial()));
    }
    return seen;
  }

  /** Removes the rows in reach, and their ids. */
  void drop(ModelTable table) {
    takeOut(table, row -> Row.GONE);
  }

  /** Takes the rows in reach to another place, and removes their ids. */
  void takeOut(ModelTable table, UnaryOperator<Row> taken) {
    if (table.shared && !acknowledged() && call().partition().isEmpty() && either()) {
      // A shared table takes one partition after another, so an error may leave the second.
      // The model does not know which rows share a partition that the clock has chosen.
      table.move(
          reach().and(row -> table.varies || row.partition() == 0),
          row -> table.varies ? List.of(row, taken.apply(row)) : List.of(taken.apply(row)));
      table.hasDropped = true;
      table.changeIds(id -> true, InsertId.Use::uncertain);
      return;
    }
    table.move(reach(), row -> List.of(taken.apply(row)));
    forgetIds(table);
  }

  void forgetIds(ModelTable table) {
    table.hasDropped = true;
    table.forgetChanges(); // the drop takes a paused insert that has its block number
    table.mayForgetDetachedIds();
    table
        .ids
        .entrySet()
        .removeIf(id -> names(id.getKey().partition()) && id.getValue().isIn(scope));
  }
}
