package io.coppice.engine.ddl;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.engine.DdlQueue;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.insert.ReplicatedInsert;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Holds back the work on tables for which this server has missed statements: entries of a
 * Replicated database or of the ON CLUSTER queue, and ALTERs of a replicated table, that were
 * issued while it was not active. Their clients may have had an answer, so later rows must not meet
 * the old tables. Thread-safe.
 */
@Internal
public final class CatchUpGate {
  private static final Duration TIMEOUT = ReplicatedInsert.DEFAULT.patience();

  private final DdlQueue ddl;
  private final EngineResources resources;
  private final Supplier<TableRegistry> registry;

  /**
   * Statements that this server has yet to run.
   *
   * @param database the Replicated database; empty for the ON CLUSTER queue
   */
  public record Lag(Optional<String> database, String reason) {}

  public CatchUpGate(DdlQueue ddl, EngineResources resources, Supplier<TableRegistry> registry) {
    this.ddl = ddl;
    this.resources = resources;
    this.registry = registry;
  }

  /** The logs that this server has not caught up with. It makes no request. */
  public List<Lag> lags() {
    List<Lag> lags = new ArrayList<>();
    for (String database : replicatedDatabases()) {
      lagOf(database).ifPresent(reason -> lags.add(new Lag(Optional.of(database), reason)));
    }
    ddl.node()
        .flatMap(DdlNode::lag)
        .ifPresent(reason -> lags.add(new Lag(Optional.empty(), reason)));
    return lags;
  }

  /** Whether statements about one of some tables are known to be missing. It makes no request. */
  public boolean holdsBack(Collection<TableName> tables) {
    return ddl.node().flatMap(node -> node.lag(tables)).isPresent()
        || replicatedDatabases().stream()
            .anyMatch(
                database ->
                    tables.stream().anyMatch(Tables.in(database)) && lagOf(database).isPresent());
  }

  boolean holdsBack(InsertRoute route) {
    return holdsBack(namesOfRoute(route.routes().reached(route.version())));
  }

  private Optional<String> lagOf(String database) {
    return ddl.databases()
        .running(database)
        .map(DatabaseReplica::lag)
        .orElseGet(() -> Optional.of(notRunning(database)));
  }

  private static String notRunning(String database) {
    return "the replica of database %s is not running; it needs ZooKeeper, and distributed_ddl in the server's configuration or ClusterDdl.start in Java"
        .formatted(database);
  }

  private List<String> replicatedDatabases() {
    return registry.get().replicatedDatabases();
  }

  /** Whether no work can have to wait on this thread. */
  private boolean idle() {
    return (resources.replication().isEmpty() && replicatedDatabases().isEmpty())
        || RunningEntry.current().isPresent() // an entry must not wait for itself
        || resources.config().readOnly();
  }

  /**
   * Waits until the server has run the statements that it has missed about some tables.
   *
   * @throws EngineException TABLE_IS_READ_ONLY if it has not within 30 s, or is stuck
   */
  public void await(Collection<TableName> tables) {
    if (!idle()) {
      Routes routes = registry.get().routes();
      await(tables, tables.stream().flatMap(name -> routes.find(name).stream()).toList());
    }
  }

  /**
   * As {@link #await(Collection)}, for a table and all that its new rows reach.
   *
   * @return routes that include those statements
   */
  public Routes awaitRoutes(TableName table) {
    Routes routes = registry.get().routes();
    while (table.database().isPresent() && !idle()) {
      List<TableVersion> reached = routes.find(table).map(routes::reached).orElse(List.of());
      await(reached.isEmpty() ? List.of(table) : namesOfRoute(reached), reached);
      if (registry.get().isCurrent(routes)) {
        awaitAlters(reached);
        requireRoomForValues(reached);
        ddl.node().ifPresent(node -> node.admitRows(() -> plain(reached), TIMEOUT));
      }
      if (registry.get().isCurrent(routes)) {
        break;
      }
      routes = registry.get().routes();
    }
    return routes;
  }

  /** Refuses more rows for a route that was admitted before its shard skipped an ALTER. */
  public void requireRoomForValues(InsertRoute route) {
    if (!idle() && !replicatedDatabases().isEmpty()) {
      requireRoomForValues(route.routes().reached(route.version()));
    }
  }

  private void requireRoomForValues(List<TableVersion> reached) {
    for (TableVersion one : reached) {
      if (one.storage() instanceof ReplicatedStorage replica
          && replicatedDatabases().contains(one.name().database().orElse(""))) {
        replica.skippedAlters().requireRoomForValues();
      }
    }
  }

  /**
   * A replica follows the ALTERs that it has missed when it becomes active. The target of a view
   * may stay read-only, because it need not get any row.
   */
  private static void awaitAlters(List<TableVersion> reached) {
    for (int i = 0; i < reached.size(); i++) {
      if (reached.get(i).storage() instanceof ReplicatedStorage table
          && table.protocol().readOnly()
          && table.state().isOpen()) {
        if (i == 0) {
          table.protocol().tenures().during(tenure -> tenure);
        } else {
          table.protocol().awaitStart();
        }
      }
    }
  }

  /** Keeps missed statements away from the rows of an insert that has outlasted the session. */
  public void noteCommit(InsertRoute route) {
    if (!idle()) {
      ddl.node()
          .ifPresent(node -> node.noteRows(() -> plain(route.routes().reached(route.version()))));
    }
  }

  /** Keeps missed statements away from the parts that a plain table is about to get. */
  public void admitParts(TableName table) {
    admitMove(table, table);
  }

  /** As {@link #admitParts}, before a table gets another name. */
  void admitMove(TableName from, TableName to) {
    // A name that is missing may be the intermediate one of a RENAME.
    if (!idle()
        && registry
            .get()
            .routes()
            .find(from)
            .map(table -> !plain(List.of(table)).isEmpty())
            .orElse(!from.equals(to))) {
      admitName(to);
    }
  }

  /** As {@link #admitParts}, before a plain table with rows appears under a name. */
  void admitName(TableName name) {
    if (!idle() && name.database().filter(replicatedDatabases()::contains).isEmpty()) {
      await(List.of(name), List.of());
      ddl.node().ifPresent(node -> node.admitRows(() -> List.of(name), TIMEOUT));
    }
  }

  /** The tables whose rows only this server has, and whose statements come through the queue. */
  private List<TableName> plain(List<TableVersion> tables) {
    return tables.stream()
        .filter(
            table -> {
              ManagedStorage holder = Tables.holder(table.storage());
              return holder instanceof MergeTreeStorage || holder instanceof MemoryStorage;
            })
        .map(TableVersion::name)
        .filter(
            name ->
                name.database()
                    .filter(database -> !replicatedDatabases().contains(database))
                    .isPresent())
        .toList();
  }

  /** See {@link DdlNode#giveUpOfflineRows}. */
  public boolean giveUpOfflineRows(TableName table) {
    return ddl.node().filter(node -> node.giveUpOfflineRows(table)).isPresent();
  }

  /**
   * A view follows a table that a recovery sets aside, until the successor is there. So such a
   * target counts as a table of its former database too.
   */
  private List<TableName> namesOfRoute(List<TableVersion> reached) {
    List<TableName> names = new ArrayList<>();
    for (TableVersion table : reached) {
      String own = table.name().database().orElse("");
      int end = own.lastIndexOf("_broken_");
      if (!names.isEmpty() && end > 0 && replicatedDatabases().contains(own.substring(0, end))) {
        names.add(TableName.of(own.substring(0, end), table.name().table()));
      }
      names.add(table.name());
    }
    return names;
  }

  private void await(Collection<TableName> tables, List<TableVersion> open) {
    boolean needsZooKeeper =
        open.stream()
            .anyMatch(
                one ->
                    one.storage() instanceof ReplicatedStorage replica
                        && replica.usesDefaultEnsemble());
    for (String database : replicatedDatabases()) {
      Optional<DatabaseReplica> replica = ddl.databases().running(database);
      if (tables.stream().anyMatch(Tables.in(database))) {
        replica
            .orElseThrow(
                () -> new EngineException(ErrorCode.TABLE_IS_READ_ONLY, notRunning(database)))
            .awaitCaughtUp(TIMEOUT);
      } else {
        replica.ifPresent(other -> other.awaitViewsOf(tables, needsZooKeeper, TIMEOUT));
      }
    }
    ddl.node().ifPresent(node -> node.awaitCaughtUp(tables, needsZooKeeper, TIMEOUT));
  }
}
