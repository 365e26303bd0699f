package io.coppice.engine.database;

import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.distributed.ddl.DatabaseNodes;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.replicated.PartHandover;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.table.SharedTables;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.language.statement.DropDatabaseReplica;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.MergingKind;
import io.coppice.replicated.health.LastCopies;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Refuses to remove a replica of a Replicated database if rows would be lost with it. It changes
 * nothing. No lock is held. Thread-safe.
 */
public record DatabaseRemovals(EngineResources resources, TableRegistry registry) {
  private Replication replication() {
    return resources.requireReplication("drop the replica of a database");
  }

  /**
   * Checks DROP DATABASE, and waits while other replicas fetch the parts that they lack. The last
   * replica may go, because the database ends with it, and so may one that was dropped already. An
   * ON CLUSTER statement for all replicas ends the database too.
   *
   * @throws EngineException TABLE_WAS_NOT_DROPPED
   */
  public void requireCopies(DatabaseReplica.Identity identity, Coordinator session) {
    List<DatabaseNodes.Member> members = identity.nodes().members(session);
    if (members.size() == 1
        || members.stream()
            .map(DatabaseNodes.Member::host)
            .allMatch(RunningEntry.currentHosts()::contains)
        || members.stream().noneMatch(member -> member.name().equals(identity.fullName()))) {
      return;
    }
    String refused = "can't drop this replica of database " + identity.name() + ": ";
    String whole =
        " To drop the whole database, use ON CLUSTER with all its replicas, or drop its tables first";
    // Read before the tables' replicas, because a replica's tables go before its mark does.
    String shard = identity.fullName().substring(0, identity.fullName().indexOf('|') + 1);
    long going =
        identity.nodes().roster(session).dropped().stream()
            .filter(name -> name.startsWith(shard))
            .count();
    boolean alone = members.stream().filter(member -> member.name().startsWith(shard)).count() == 1;
    contents(identity.name())
        .forEach(
            (table, what) -> {
              if (!hasStayingReplica(table, going, alone)) {
                throw LastCopies.refusal(
                    "%stable %s has %s, and no other replica. Move its rows to another server.%s"
                        .formatted(refused, table.name().text(), what, whole));
              }
            });
    List<TableEntry> replicas =
        registry.leaving().replicas(registry.leaving().namesIn(identity.name()));
    for (TableEntry table : replicas) {
      if (!registry.leaving().detachedForOthers(table).isEmpty()) {
        throw LastCopies.refusal(
            "%stable %s has detached parts that the other replicas may lack. Attach or drop them first.%s"
                .formatted(refused, table.name().text(), whole));
      }
    }
    new PartHandover(replication(), resources.config().time())
        .await(replicas)
        .forEach(
            (table, copies) -> {
              throw LastCopies.refusal(
                  "%stable %s has %s. Run SYSTEM SYNC REPLICA on one of them first.%s"
                      .formatted(refused, table.name().text(), copies.text(), whole));
            });
  }

  /** The tables of a database that have rows or may have some, each with words for a message. */
  private Map<TableEntry, String> contents(String database) {
    Map<TableEntry, String> contents = new LinkedHashMap<>();
    for (TableEntry entry : registry.leaving().tablesIn(database)) {
      if (MergingKind.ofEngine(entry.create().engineName()).isEmpty()
              && !entry.create().engineName().equals("Distributed")
          || entry.create().view().isPresent()) {
        continue;
      }
      Optional<ManagedStorage> table = registry.findAnywhere(entry.name());
      if (table.isEmpty()) {
        contents.put(entry, "data that cannot be read while it is detached or not available");
      } else if (table.get().rowCount() > 0) {
        contents.put(entry, table.get().contents());
      } else if (!registry.leaving().detachedParts(entry).isEmpty()) {
        contents.put(entry, "detached parts");
      }
    }
    return contents;
  }

  /**
   * Whether another server keeps a replica of a table.
   *
   * @param going how many replicas of this shard are being dropped, each with one of the table
   * @param alone whether the shard has no other replica. An inactive replica of the table is then
   *     left from a server that was removed
   */
  private boolean hasStayingReplica(TableEntry table, long going, boolean alone) {
    return replication().hasPlace(table)
        && replication().otherReplicas(table).stream()
                .filter(peer -> peer.active() || !alone)
                .count()
            > going;
  }

  /**
   * Checks SYSTEM DROP DATABASE REPLICA.
   *
   * @param name {@code shard|replica}
   * @return the replicated tables as that replica has them
   * @throws EngineException TABLE_WAS_NOT_DROPPED
   */
  public List<TableEntry> check(
      DropDatabaseReplica drop,
      Coordinator session,
      DatabaseNodes nodes,
      String name,
      boolean allowsLoss) {
    boolean last = nodes.members(session).stream().allMatch(one -> one.name().equals(name));
    List<TableEntry> tables =
        drop.withTables() || (last && !allowsLoss)
            ? replicatedTables(session, nodes, name)
            : List.of();
    for (TableEntry table : tables) {
      if (last && !allowsLoss && SharedTables.is(table.create())) {
        throw LastCopies.refusal(
            ("can't drop replica %s: it is the last of the database at %s, so the definitions"
                    + " would be deleted while table %s still has rows in the bucket. First add a"
                    + " replica with CREATE DATABASE, under another name and another macro {replica}")
                .formatted(name, nodes.root(), table.name().table()));
      }
      if (drop.withTables()) {
        replication().requireExpellable(table, allowsLoss);
      }
    }
    return tables;
  }

  private static List<TableEntry> replicatedTables(
      Coordinator session, DatabaseNodes nodes, String name) {
    Map<String, String> macros =
        Map.of("shard", name.split("\\|", 2)[0], "replica", name.split("\\|", 2)[1]);
    List<TableEntry> tables = new ArrayList<>();
    nodes
        .definitions(session)
        .forEach(
            (table, definition) -> {
              TableEntry entry = LocalDatabase.entry(TableName.of("_", table), definition);
              if (Replication.of(entry.create()) && entry.create().view().isEmpty()) {
                tables.add(
                    new TableEntry(
                        entry.name(),
                        entry.uuid(),
                        Replication.withMacros(entry.create(), macros),
                        false));
              }
            });
    return tables;
  }
}
