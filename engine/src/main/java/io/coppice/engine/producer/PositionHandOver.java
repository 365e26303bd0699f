package io.coppice.engine.producer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.Replication;
import io.coppice.engine.Table;
import io.coppice.engine.insert.LocalPositions;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.mergetree.PositionCopies;
import io.coppice.engine.mergetree.TablePositions;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.NullStorage;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionCopy;
import io.coppice.replicated.producer.PositionHistory;
import io.coppice.replicated.producer.PositionKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Gives the producers' positions to a table that takes the name of another. Thread-safe. */
public final class PositionHandOver {
  private static final System.Logger LOG = System.getLogger(PositionHandOver.class.getName());

  private final Tables tables;
  private final FreedNames freedNames;

  public PositionHandOver(Tables tables, FreedNames freedNames) {
    this.tables = tables;
    this.freedNames = freedNames;
  }

  private Optional<AbstractMergeTreeStorage> mergeTree(TableName name) {
    return tables.findAnywhere(name).flatMap(PositionHandOver::mergeTree);
  }

  private static Optional<AbstractMergeTreeStorage> mergeTree(ManagedStorage storage) {
    return Tables.holder(storage).table().map(Table::storage);
  }

  /** The positions that a table has last seen; none if its file cannot be read. */
  static SortedMap<String, Position> seenIn(ManagedStorage storage) {
    try {
      return mergeTree(storage).map(table -> table.positions().lastSeen()).orElseGet(TreeMap::new);
    } catch (EngineException e) {
      LOG.log(System.Logger.Level.WARNING, e.getMessage());
      return new TreeMap<>();
    }
  }

  /** Runs a RENAME or an EXCHANGE, which gives each key of {@code moves} the name of its value. */
  public void rename(Map<TableName, TableName> moves, Runnable statement) throws IOException {
    rename(moves, table -> true, statement);
  }

  /**
   * Runs the renames of a database's recovery. A replicated table has got its positions from the
   * replicas that ran the statements.
   */
  public void renameInRecovery(Map<TableName, TableName> moves, Runnable statement)
      throws IOException {
    rename(moves, table -> ReplicatedStorage.from(table).isEmpty(), statement);
  }

  /** Runs a RENAME DATABASE. */
  public void renameDatabase(String from, String to, Runnable statement) throws IOException {
    Map<TableName, TableName> moves = new LinkedHashMap<>();
    for (ManagedStorage table : tables.open()) {
      TableName name = TableName.of(to, table.name().table());
      if (Tables.in(from).test(table.name()) && tables.findAnywhere(name).isEmpty()) {
        moves.put(table.name(), name);
      }
    }
    rename(moves, statement);
  }

  private void rename(
      Map<TableName, TableName> moves,
      Predicate<AbstractMergeTreeStorage> receivers,
      Runnable statement)
      throws IOException {
    Map<AbstractMergeTreeStorage, TablePositions> taking = new LinkedHashMap<>();
    Map<AbstractMergeTreeStorage, TableName> newNames = new HashMap<>();
    for (Map.Entry<TableName, TableName> move : moves.entrySet()) {
      Optional<AbstractMergeTreeStorage> table = mergeTree(move.getKey()).filter(receivers);
      if (table.isPresent()) {
        newNames.putIfAbsent(table.get(), move.getValue());
        if (table.get().positions() instanceof LocalPositions local) {
          var unused = seenIn(table.get()); // reads the file under the old name
          local.settle();
        }
        predecessor(move.getValue())
            .filter(held -> !held.positions().isEmpty() && !held.table().equals(table.get().uuid()))
            .ifPresent(held -> taking.put(table.get(), held));
      }
    }
    List<TableName> freed = new ArrayList<>(moves.keySet());
    freed.removeAll(moves.values());
    PositionCopies.giveWithNames(
        taking,
        moves,
        table -> mergeTree(newNames.get(table)).equals(Optional.of(table)),
        () -> free(freed, false, statement));
    taking.forEach(this::recordGiven);
  }

  private Optional<TablePositions> predecessor(TableName name) throws IOException {
    Optional<ManagedStorage> table = tables.findAnywhere(name);
    return table.isPresent() ? caughtUp(table.get(), false) : freedNames.find(name);
  }

  private Optional<TablePositions> caughtUp(ManagedStorage table, boolean dropped) {
    return mergeTree(table)
        .map(one -> TablePositions.caughtUp(one, dropped))
        .or(() -> ofNull(table, dropped));
  }

  /** A Null table has its positions in the targets of its views. */
  private Optional<TablePositions> ofNull(ManagedStorage table, boolean dropped) {
    return table instanceof NullStorage
        ? Optional.of(
            new TablePositions(
                table.uuid(),
                table.sourceId(),
                new Producers(tables.route(table)).seen(),
                0,
                true,
                dropped))
        : Optional.empty();
  }

  /** Runs a statement after which no table has some names. */
  public void free(Collection<TableName> names, boolean dropped, Runnable statement) {
    for (TableName name : names) {
      try {
        storePositions(name, dropped);
      } catch (IOException e) {
        throw IoFailures.ofWrite("store the producers of " + name.text(), e);
      }
    }
    statement.run();
  }

  private void storePositions(TableName name, boolean dropped) throws IOException {
    Optional<ManagedStorage> table = tables.findAnywhere(name);
    if (table.isEmpty()) {
      return;
    }
    Optional<TablePositions> held =
        mergeTree(table.get())
            .filter(one -> !seenIn(one).isEmpty())
            .map(one -> TablePositions.of(one, dropped))
            .or(() -> ofNull(table.get(), dropped))
            .filter(one -> !one.positions().isEmpty());
    if (held.isPresent()) {
      freedNames.put(name, held.get());
    } else {
      freedNames.remove(name);
    }
  }

  /**
   * Gives a filled table the positions of the one that CREATE OR REPLACE is about to drop.
   *
   * @param copied whether its query has read that table, which took no insert meanwhile
   */
  public void replace(ManagedStorage old, ManagedStorage made, boolean copied) throws IOException {
    Optional<AbstractMergeTreeStorage> table = made.table().map(Table::storage);
    Optional<TablePositions> held = caughtUp(old, true);
    if (table.isPresent() && held.isPresent() && !held.get().positions().isEmpty()) {
      PositionCopies.give(
          Map.of(table.get(), held.get()), copied && !(old instanceof NullStorage), () -> {});
    }
  }

  /** Gives a filled table the positions of the last table that had the name which it is to take. */
  public void takeFreeName(ManagedStorage made) throws IOException {
    Optional<AbstractMergeTreeStorage> table = made.table().map(Table::storage);
    Optional<TablePositions> held = predecessor(made.name());
    if (table.isPresent() && held.isPresent()) {
      PositionCopies.give(Map.of(table.get(), held.get()), false, () -> {});
    }
  }

  /**
   * Gives positions to a plain table that a database's recovery is creating. Its producers go on if
   * it is the same table with another definition. Their positions are unknown if another table of
   * its name was set aside, because the missed statements may have copied that table's rows.
   */
  public void recreated(ManagedStorage made) throws IOException {
    if (!(made instanceof MergeTreeStorage table)) {
      return;
    }
    Optional<PositionCopy> copy =
        freedNames
            .find(table.uuid())
            .map(held -> held.copy(PositionCopy.Rows.NONE, Optional.empty()));
    if (copy.isEmpty()) {
      copy =
          freedNames
              .find(table.name())
              .filter(held -> !held.dropped())
              .map(held -> held.copy(PositionCopy.Rows.UNKNOWN, Optional.empty()));
    }
    if (copy.isPresent()) {
      table.positions().edit(any -> true, copy.get()::applyTo);
    }
  }

  /**
   * Tells the table that has lost its name. Its positions are outdated if it is filled anew and
   * gets the name back. Until all servers have renamed it, it shares its successor's positions in
   * targets.
   */
  private void recordGiven(AbstractMergeTreeStorage successor, TablePositions held) {
    Consumer<SortedMap<String, Position>> change =
        positions -> {
          PositionHistory.addFormerId(positions, successor.sourceId());
          for (String key : held.positions().keySet()) {
            if (!PositionHistory.isHistory(key) && positions.containsKey(key)) {
              PositionHistory.recordCopy(positions, key, held.rowCount());
            }
          }
        };
    tables.open().stream()
        .filter(table -> table.uuid().equals(held.table()))
        .flatMap(table -> mergeTree(table).stream())
        .forEach(
            table ->
                PositionCopies.afterStatement(
                    "record that positions of producers were copied",
                    () -> table.positions().edit(any -> true, change)));
  }

  /** SYSTEM COPY PRODUCERS FROM ZKPATH. */
  public static void copy(AbstractMergeTreeStorage table, String path) throws IOException {
    ReplicatedStorage replica =
        ReplicatedStorage.from(table)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "table %s is not replicated, and this statement needs a replicated table",
                        table.name().text()));
    Replication.Place from = table.context().resources().replication().orElseThrow().place(path);
    Coordinator session = from.ensemble().session();
    SortedMap<String, Position> positions = replica.positions().znodes().of(session, from.paths());
    if (session.get(from.paths().metadata()).isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "can't copy producer positions from the ZooKeeper path %s: no table has that"
              + " path; see zookeeper_path in system.replicas of a server",
          path);
    }
    copy(table, positions, PositionKey.Source.idOfReplicated(from.paths()), true);
  }

  /**
   * SYSTEM COPY PRODUCERS.
   *
   * @throws EngineException BAD_ARGUMENTS if a producer has written to both tables
   */
  public static void copy(
      AbstractMergeTreeStorage table, SortedMap<String, Position> positions, String sourceId)
      throws IOException {
    copy(table, positions, sourceId, false);
  }

  private static void copy(
      AbstractMergeTreeStorage table,
      SortedMap<String, Position> positions,
      String sourceId,
      boolean fromShard)
      throws IOException {
    if (positions.isEmpty()) {
      return;
    }
    table
        .positions()
        .edit(
            any -> true,
            own -> {
              PositionCopy copy =
                  new PositionCopy(
                      fromShard ? withoutUnknown(table, positions, own) : positions,
                      sourceId,
                      PositionCopy.Rows.ALL,
                      Optional.empty());
              Set<String> conflicts = copy.conflicts(own);
              if (fromShard) {
                conflicts.addAll(copy.renewShardCopies(own));
              }
              if (!conflicts.isEmpty()) {
                throw EngineException.of(
                    ErrorCode.BAD_ARGUMENTS,
                    "can't copy producer positions to table %s: it already has producers"
                        + " with the names %s. It would mix up two producers with one name, and skip new rows as duplicates. If they are different producers, give those of the source table other names, and run SYSTEM DROP PRODUCER on the source table for their former names. If they are the same producers, give both tables the same position with SYSTEM SET PRODUCER. Then repeat the statement",
                    table.name().text(),
                    conflicts);
              }
              Map<String, Position> before = new HashMap<>(own);
              copy.applyTo(own);
              if (fromShard) {
                positions.keySet().stream()
                    .filter(key -> !Objects.equals(before.get(key), own.get(key)))
                    .forEach(key -> PositionHistory.recordShardCopy(own, key));
              }
            });
  }

  /**
   * Leaves out the positions that are unknown in the table. Another shard cannot tell them: the
   * producer may have gone on here, or its name may mean another one.
   */
  private static SortedMap<String, Position> withoutUnknown(
      AbstractMergeTreeStorage table,
      SortedMap<String, Position> given,
      Map<String, Position> own) {
    SortedMap<String, Position> rest = new TreeMap<>(given);
    List<String> unknown = new ArrayList<>();
    given.forEach(
        (key, position) -> {
          if (!own.getOrDefault(key, Position.NONE).isKnown()) {
            rest.remove(key);
            PositionKey.parse(key)
                .filter(one -> one.source().isEmpty() && position.isKnown() && position.next() > 0)
                .ifPresent(one -> unknown.add(one.producer()));
          }
        });
    if (!unknown.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "can't copy producer positions to table %s: the positions of the producers %s"
              + " are unknown there, as system.coppice_producers shows; set them first with"
              + " SYSTEM SET PRODUCER",
          table.name().text(),
          unknown);
    }
    return rest;
  }
}
