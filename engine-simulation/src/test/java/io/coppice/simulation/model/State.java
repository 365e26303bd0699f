package io.coppice.simulation.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** All that the model knows, for one outcome of each statement whose client got no answer. */
final class State {
  /** The target of the materialized view, which reads the table {@code t}. */
  static final String TARGET = "w";

  final Map<String, ModelTable> tables = new TreeMap<>();

  /** The backups by name. They never change. */
  final Map<String, ModelTable> backups = new TreeMap<>();

  /** The open transactions by their bits. */
  final Map<Integer, Transaction> transactions = new TreeMap<>();

  /** The pieces of a paused statement that have not taken effect. */
  final List<Step> paused = new ArrayList<>();

  /**
   * The tables before a mutation stalled. It may have read its subquery or taken its block numbers
   * by then.
   */
  Optional<State> beforePause = Optional.empty();

  /**
   * The pieces of queued inserts that have not taken effect, because their replica lost its
   * session.
   */
  final List<Step> late = new ArrayList<>();

  /** Whether a statement is paused, even if all its pieces have taken effect. */
  boolean isPaused;

  boolean hasView;

  /** Whether the view has ever needed whole blocks. */
  boolean hadWholeBlocks;

  boolean targetHasPartitions;

  /** Whether replicated tables write ClickHouse's deduplication ids. */
  boolean hasOtherIds;

  /**
   * An open transaction. Immutable.
   *
   * @param view its snapshot with its own writes
   * @param writes the statements that COMMIT applies
   * @param advanced the tables in which it has moved a producer's position
   */
  record Transaction(State view, List<Write> writes, Set<String> advanced) {}

  /** A statement of a transaction, and the tables as it has read them. */
  record Write(Step step, State source) {}

  State copy() {
    State copy = new State();
    tables.forEach((name, table) -> copy.tables.put(name, table.copy()));
    copy.backups.putAll(backups);
    copy.transactions.putAll(transactions);
    copy.paused.addAll(paused);
    copy.beforePause = beforePause;
    copy.late.addAll(late);
    copy.isPaused = isPaused;
    copy.hasView = hasView;
    copy.hadWholeBlocks = hadWholeBlocks;
    copy.targetHasPartitions = targetHasPartitions;
    copy.hasOtherIds = hasOtherIds;
    return copy;
  }

  ModelTable table(String name) {
    Impossible.unless(tables.containsKey(name), "there is no table " + name);
    return tables.get(name);
  }

  /** How often each table has got each row. */
  List<Map<Long, Integer>> additions() {
    return tables.values().stream().map(table -> table.additions).toList();
  }

  void begin(int bit) {
    for (ModelTable table : tables.values()) {
      table.move(Row::active, row -> List.of(row.withSnapshots(row.snapshots() | bit)));
      table.changeIds(id -> true, use -> use.enter(bit));
    }
    State view = copy();
    view.transactions.clear();
    transactions.put(bit, new Transaction(view, List.of(), Set.of()));
  }

  void end(int bit) {
    transactions.remove(bit);
    for (ModelTable table : tables.values()) {
      table.move(row -> row.isIn(bit), row -> List.of(row.withSnapshots(row.snapshots() & ~bit)));
      table.changeIds(id -> true, use -> use.leave(bit));
    }
  }

  void runBackgroundWork(long nowSeconds) {
    tables.values().forEach(table -> table.runBackgroundWork(nowSeconds));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof State state
        && tables.equals(state.tables)
        && backups.equals(state.backups)
        && transactions.equals(state.transactions)
        && paused.equals(state.paused)
        && beforePause.equals(state.beforePause)
        && late.equals(state.late)
        && hasView == state.hasView
        && hadWholeBlocks == state.hadWholeBlocks;
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        tables,
        backups,
        transactions,
        beforePause,
        paused.stream().map(Step::piece).toList(),
        late.size());
  }
}
