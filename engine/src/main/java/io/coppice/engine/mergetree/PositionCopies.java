package io.coppice.engine.mergetree;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.insert.LocalPositions;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionCopy;
import io.coppice.replicated.producer.PositionHistory;
import io.coppice.replicated.producer.ProducerZnodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;

/**
 * Copies producers' positions from one MergeTree table to another. The positions are stored first,
 * so that no crash leaves rows without them, and are taken back if the statement fails. Stateless.
 */
public final class PositionCopies {
  private PositionCopies() {}

  /**
   * Gives tables the positions of others, and runs the statement that needs them.
   *
   * @param copied whether the tables are known to have the rows that the positions describe
   */
  public static void give(
      Map<AbstractMergeTreeStorage, TablePositions> taking, boolean copied, IoAction statement)
      throws IOException {
    give(taking, Map.of(), table -> false, copied, statement);
  }

  /**
   * The same for a statement that renames the tables. A plain table's positions commit with its
   * name. A replicated table refuses repeated rows until it has the name, so it drops none if a
   * crash prevents that.
   *
   * @param renamed whether a table, or the view that owns it, has its new name
   */
  public static void giveWithNames(
      Map<AbstractMergeTreeStorage, TablePositions> taking,
      Map<TableName, TableName> moves,
      Predicate<AbstractMergeTreeStorage> renamed,
      IoAction statement)
      throws IOException {
    give(taking, moves, renamed, false, statement);
  }

  private static void give(
      Map<AbstractMergeTreeStorage, TablePositions> taking,
      Map<TableName, TableName> moves,
      Predicate<AbstractMergeTreeStorage> renamed,
      boolean copied,
      IoAction statement)
      throws IOException {
    List<IoAction> confirming = new ArrayList<>();
    List<IoAction> undoing = new ArrayList<>();
    try {
      for (Map.Entry<AbstractMergeTreeStorage, TablePositions> one : taking.entrySet()) {
        TablePositions held = one.getValue();
        one.getKey().positions().catchUp(true);
        long rowCount = one.getKey().reader().visibleRowCount();
        if (copied || rowCount > 0 || !held.dropped()) {
          PositionCopy.Rows rows =
              copied || (rowCount == held.rowCount() && rowCount > 0 && !held.combinesRows())
                  ? PositionCopy.Rows.ALL
                  : rowCount == 0 ? PositionCopy.Rows.NONE : PositionCopy.Rows.UNKNOWN;
          AbstractMergeTreeStorage table = one.getKey();
          table
              .positions()
              .edit(
                  any -> true,
                  own -> PositionHistory.recoverCopies(own, table.sourceId(), held.positions()));
          PositionCopy copy = held.copy(rows, Optional.of(rowCount));
          TableName name = moves.get(table.name());
          if (name != null && table.positions() instanceof LocalPositions local) {
            undoing.add(local::endRename);
            confirming.add(local::endRename);
            local.beginRename(name, copy);
          } else if (name != null && rows == PositionCopy.Rows.ALL) {
            PositionCopy refusing = held.copy(PositionCopy.Rows.NONE, Optional.of(rowCount));
            undoing.add(unlessRenamed(table, renamed, apply(table, refusing)));
            confirming.add(() -> table.positions().edit(any -> true, copy::applyTo));
          } else {
            undoing.add(unlessRenamed(table, renamed, apply(table, copy)));
          }
        }
      }
      statement.run();
      undoing.clear();
      confirming.forEach(step -> afterStatement("confirm the positions of producers", step));
    } finally {
      undoing.forEach(step -> afterStatement("take back the positions of producers", step));
    }
  }

  /** A rename that cannot be synced fails although it has taken effect. */
  private static IoAction unlessRenamed(
      AbstractMergeTreeStorage table, Predicate<AbstractMergeTreeStorage> renamed, IoAction undo) {
    return () -> {
      if (!renamed.test(table)) {
        undo.run();
      }
    };
  }

  /**
   * Runs a step whose failure must not change the statement's result: a repeated EXCHANGE would
   * swap back.
   */
  public static void afterStatement(String what, IoAction step) {
    try {
      Cleanup.run(what, step);
    } catch (EngineException e) {
      System.getLogger(PositionCopies.class.getName())
          .log(System.Logger.Level.WARNING, "could not {0}: {1}", what, e.getMessage());
    }
  }

  /** Returns what takes the change back. */
  private static IoAction apply(AbstractMergeTreeStorage table, PositionCopy copy)
      throws IOException {
    SortedMap<String, Position> before = table.positions().all();
    SortedMap<String, Position> after = table.positions().edit(any -> true, copy::applyTo);
    return () ->
        table
            .positions()
            .edit(
                any -> true,
                now ->
                    after.forEach(
                        (key, position) -> {
                          if (copy.concerns(key) && position.equals(now.get(key))) {
                            now.compute(key, (any, given) -> before.get(key));
                          }
                        }));
  }

  /**
   * Runs an ATTACH PARTITION FROM. An empty table that gets all rows of another gets its positions.
   */
  static void attach(
      AbstractMergeTreeStorage table,
      AbstractMergeTreeStorage from,
      PartitionId partition,
      IoAction statement)
      throws IOException {
    if (!(partition instanceof PartitionId.All)
        || table.equals(from)
        || table.reader().visibleRowCount() > 0) {
      statement.run();
      return;
    }
    from.positions().catchUp(false);
    if (from.positions().lastSeen().isEmpty()) {
      statement.run();
      if (table.reader().visibleRowCount() == 0) {
        // Unlike any other empty table, it needs the rows of a producer that begins before the
        // swap.
        afterStatement(
            "record the source of an empty copy",
            () ->
                table
                    .positions()
                    .edit(any -> true, own -> PositionHistory.addFormerId(own, from.sourceId())));
      }
      return;
    }
    // A replica copies one partition after the other, so its producers wait meanwhile.
    Optional<ProducerZnodes.Pause> pause = from.positions().pauseIfActive();
    try {
      attach(table, from, statement);
    } finally {
      pause.ifPresent(ProducerZnodes.Pause::close);
    }
  }

  private static void attach(
      AbstractMergeTreeStorage table, AbstractMergeTreeStorage from, IoAction statement)
      throws IOException {
    TablePositions before = TablePositions.caughtUp(from, false);
    IoAction undo = apply(table, before.copy(PositionCopy.Rows.UNKNOWN, Optional.empty()));
    try {
      statement.run();
    } catch (IOException | RuntimeException e) {
      if (e instanceof EngineException known
          && known.code().kind() == ErrorCode.Kind.COORDINATION) {
        throw e; // the rows may still appear, so the positions stay unknown
      }
      afterStatement(
          "take back the positions of producers",
          () -> {
            if (table.reader().visibleRowCount() == 0) {
              undo.run();
            }
          });
      throw e;
    }
    afterStatement(
        "copy the positions of producers",
        () -> {
          PositionCopy copy =
              new PositionCopy(
                  Position.unchanged(before.positions(), from.positions().held()),
                  before.sourceId(),
                  PositionCopy.Rows.ALL,
                  Optional.of(table.reader().visibleRowCount()));
          table.positions().edit(any -> true, copy::applyTo);
        });
  }
}
