package io.coppice.query.status;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.PartTotals;
import io.coppice.engine.Table;
import io.coppice.replicated.table.ReplicatedTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The size of a MergeTree table and the state of its replica. Neither the disk nor ZooKeeper is
 * asked.
 *
 * @param mostParts of one partition
 * @param delaySeconds 0 while the replica is read-only, since it does not know then
 */
public record TableFigures(
    Table table,
    int parts,
    int mostParts,
    long rows,
    long bytes,
    boolean readOnly,
    long delaySeconds,
    int queueSize) {

  /** The figures of all tables. */
  public static List<TableFigures> of(Engine engine) {
    List<TableFigures> all = new ArrayList<>();
    forEach(engine.tables(), table -> all.add(of(table)));
    return all;
  }

  /** Visits tables, and passes over those that are dropped meanwhile. */
  static <T> void forEach(List<T> tables, Consumer<T> visit) {
    for (T table : tables) {
      try {
        visit.accept(table);
      } catch (EngineException e) {
        if (e.code() != ErrorCode.UNKNOWN_TABLE) {
          throw e;
        }
      }
    }
  }

  private static TableFigures of(Table table) {
    PartTotals totals = table.totals();
    Optional<ReplicatedTable> replica = table.replica();
    boolean readOnly = replica.filter(ReplicatedTable::readOnly).isPresent();
    return new TableFigures(
        table,
        totals.parts(),
        totals.mostParts(),
        totals.rows(),
        totals.sizeBytes(),
        readOnly,
        readOnly ? 0 : replica.map(ReplicatedTable::delaySeconds).orElse(0L),
        replica.map(one -> one.queue().size()).orElse(0));
  }
}
