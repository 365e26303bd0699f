package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.Replication;
import io.coppice.engine.Table;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.CopyProducers;
import io.coppice.language.statement.DropProducer;
import io.coppice.language.statement.DropReplica;
import io.coppice.language.statement.SetProducer;
import io.coppice.language.statement.SyncReplica;
import io.coppice.language.statement.TableName;
import io.coppice.query.context.Context;
import io.coppice.query.settings.ReplicationSettings;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.table.SyncMode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The SYSTEM statements that are about replicas and producers. */
final class ReplicaCommands {
  private final Context context;
  private final Engine engine;

  ReplicaCommands(Context context) {
    this.context = context;
    this.engine = context.engine();
  }

  void dropProducer(DropProducer drop) throws IOException {
    TableName name = drop.table().in(context.database());
    if (!engine.storage(name).dropProducer(drop.producer())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s has no producer '%s'; see system.coppice_producers",
          name.text(),
          drop.producer());
    }
  }

  void setProducer(SetProducer set) throws IOException {
    engine
        .storage(set.table().in(context.database()))
        .setProducer(set.producer(), set.nextSequence());
  }

  void copyProducers(CopyProducers copy) throws IOException {
    if (copy.from().isPresent()) {
      table(copy.table()).copyProducers(table(copy.from().get()));
    } else {
      table(copy.table()).copyProducers(copy.path().orElseThrow());
    }
  }

  /** Clears the findings of lost rows of one table, or of all if none is named. */
  void acknowledgeLostRows(Optional<TableName> named) {
    if (named.isPresent()) {
      TableName name = named.get();
      boolean offline = engine.ddl().gate().giveUpOfflineRows(name);
      // A finding keeps the name of a table that was dropped or renamed.
      if (engine.findTable(name).isPresent()
          || !(offline || engine.asyncInserts().lostRows().containsKey(name))) {
        table(name).replica().ifPresent(ReplicatedTable::acknowledgeLostParts);
      }
      engine.asyncInserts().acknowledgeLost(name::equals);
    } else {
      replicas(engine.tables())
          .filter(replica -> replica.unacknowledgedLostParts() > 0)
          .forEach(ReplicatedTable::acknowledgeLostParts);
      engine.asyncInserts().acknowledgeLost(any -> true);
    }
  }

  void sync(SyncReplica sync) {
    TableName name = sync.table().in(context.database());
    if (!sync.ifExists()
        || engine.unservedTables().containsKey(name)
        || engine.findTable(name).isPresent()) {
      replica(sync.table())
          .sync(
              SyncMode.valueOf(sync.mode().name()),
              Set.copyOf(sync.from()),
              ReplicationSettings.syncLimit(context.settings()));
    }
  }

  void drop(DropReplica drop) {
    boolean allowsLoss = ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(context.settings());
    if (drop.table().isPresent()) {
      requireDropped(drop, replica(drop.table().get()).dropReplica(drop.replica(), allowsLoss));
    } else if (drop.path().isPresent()) {
      Replication replication = engine.requireReplication(drop.text());
      Replication.Place place = replication.place(drop.path().get());
      for (Table table : engine.tables()) {
        if (table.replica().filter(own -> own.name().equals(drop.replica())).isPresent()
            && replication.place(table).equals(place)) {
          throw EngineException.of(
              ErrorCode.TABLE_WAS_NOT_DROPPED,
              "%s: that replica is this server's own table %s; use DROP TABLE to remove it",
              drop.text(),
              table.name().text());
        }
      }
      requireDropped(
          drop,
          engine.leavingReplicas().drop(place, drop.replica(), allowsLoss)
              || replication.dropReplica(drop.path().get(), drop.replica(), allowsLoss));
    } else {
      if (!drop.database().map(engine.databases()::contains).orElse(true)) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_DATABASE, "database %s does not exist", drop.database().get());
      }
      List<ReplicatedTable> all =
          replicas(
                  engine.tables().stream()
                      .filter(
                          table ->
                              drop.database().isEmpty()
                                  || drop.database().equals(table.name().database()))
                      .toList())
              .toList();
      all.forEach(replica -> replica.checkDropReplica(drop.replica(), allowsLoss));
      all.forEach(replica -> replica.dropReplica(drop.replica(), allowsLoss));
    }
  }

  private static void requireDropped(DropReplica drop, boolean wasThere) {
    if (!wasThere) {
      throw EngineException.of(
          ErrorCode.TABLE_WAS_NOT_DROPPED,
          "%s: there is no such replica; system.replicas names the replicas of each table",
          drop.text());
    }
  }

  private Table table(TableName name) {
    return engine.table(name.in(context.database()));
  }

  ReplicatedTable replica(TableName name) {
    return table(name)
        .replica()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BAD_ARGUMENTS,
                    "table %s is not replicated, and this statement needs a replicated table",
                    name.text()));
  }

  static Stream<ReplicatedTable> replicas(List<Table> tables) {
    return tables.stream().flatMap(table -> table.replica().stream());
  }
}
