package io.coppice.engine.ddl;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.replicated.KeptReplicas;
import io.coppice.engine.replicated.LeavingWitness;
import io.coppice.engine.replicated.PartHandover;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.table.SharedTables;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.health.LastCopies;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * Keeps the replica of a dropped table running, without a name, while it has the {@link LastCopies}
 * of rows, or detached parts, of which ZooKeeper does not tell who else has them. Thread-safe.
 *
 * <p>A DROP on one server may remove a replica, or be the first of the DROPs that remove the table.
 * A refusal would stop the second job, and deleting the parts would lose rows in the first. So the
 * statement succeeds, and the parts stay until another replica has them or none is left.
 *
 * <p>The definition lies in {@code metadata_dropped/} meanwhile. The file {@link Catalog#LEAVING}
 * keeps the next start from deleting the parts. The replica's znode {@code coppice_v1_leaving}
 * tells the others not to count on it.
 */
@Internal
public final class LeavingReplicas implements KeptReplicas {
  private static final System.Logger LOG = System.getLogger(LeavingReplicas.class.getName());
  private static final Duration RECHECK = Duration.ofSeconds(3);

  private final TableRegistry registry;
  private final StorageContext context;
  private final Optional<Duty> checking;
  private final Optional<Turn> turn;
  private final List<Guard> guards = new CopyOnWriteArrayList<>();
  private final List<Leaving> leaving = new CopyOnWriteArrayList<>();

  /**
   * A replica that is kept.
   *
   * @param reason why it is, as of the last check
   * @param giveUp the statement that deletes it at once
   */
  public record Status(TableName table, String reason, String giveUp) {}

  private static final class Leaving {
    final TableEntry entry;
    volatile String reason = "other replicas may lack some of its parts";

    /** Whether the dropped table's queries have ended, so that its files can be opened again. */
    volatile boolean released;

    /** Guarded by the turn. */
    Optional<ManagedStorage> open = Optional.empty();

    Leaving(TableEntry entry) {
      this.entry = entry;
    }
  }

  /** The replicas that a running statement is about to drop. That statement closes it. */
  final class Guard implements AutoCloseable {
    private final Set<UUID> tables = ConcurrentHashMap.newKeySet();

    /** The tables that had last copies before the drop. */
    private final Set<UUID> marked = ConcurrentHashMap.newKeySet();

    @Override
    public void close() {
      guards.remove(this);
    }
  }

  LeavingReplicas(TableRegistry registry, StorageContext context) {
    this.registry = registry;
    this.context = context;
    Optional<Replication> replication = context.resources().replication();
    this.checking = replication.map(one -> one.duty(Scheduler.Lane.FETCH, this::checkAll));
    this.turn = replication.map(one -> one.turn("look at the replicas of dropped tables"));
    for (TableEntry entry : context.catalog().get().leavingReplicas()) {
      leaving.add(new Leaving(entry));
      leaving.get(leaving.size() - 1).released = true;
    }
  }

  private Replication replication() {
    return context.resources().replication().orElseThrow();
  }

  /** Goes on with what an earlier process has left. Does not wait. */
  void start() {
    if (!leaving.isEmpty()) {
      checking.ifPresent(Duty::wake);
    }
  }

  /** The replicas that are kept. It makes no request. */
  public List<Status> statuses() {
    return leaving.stream()
        .map(one -> new Status(one.entry.name(), one.reason, giveUp(one.entry)))
        .toList();
  }

  private String giveUp(TableEntry entry) {
    return "SET %s = 1; %s"
        .formatted(
            ChangeKeys.COPPICE_ALLOW_ROW_LOSS,
            context
                .resources()
                .replication()
                .filter(replication -> replication.hasPlace(entry))
                .map(replication -> replication.dropReplicaText(entry))
                .orElse("SYSTEM DROP REPLICA"));
  }

  /** Whether a statement may lose last copies. A database's log drops a table on all replicas. */
  static boolean allowsLoss(Map<String, Literal> settings) {
    return RunningEntry.isOfDatabase() || ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings);
  }

  /** The names of a database's tables, open or not. */
  public List<TableName> namesIn(String database) {
    return tablesIn(database).stream().map(TableEntry::name).toList();
  }

  /** A database's tables, open or not. */
  public List<TableEntry> tablesIn(String database) {
    return reading(
        catalog ->
            catalog.database(database).stream()
                .flatMap(any -> catalog.tables(database).stream())
                .toList());
  }

  /**
   * The replicated tables among some names and the inner tables of their views, open or not. Shared
   * ones are left out.
   */
  public List<TableEntry> replicas(List<TableName> names) {
    if (names.isEmpty() || context.resources().replication().isEmpty()) {
      return List.of();
    }
    return holders(names).stream()
        .filter(table -> replication().hasPlace(table) && !SharedTables.is(table.create()))
        .toList();
  }

  /** The tables of some names, open or not. The inner table of a view stands for it. */
  List<TableEntry> holders(List<TableName> names) {
    return reading(
        catalog ->
            names.stream()
                .filter(name -> catalog.database(name.database().orElseThrow()).isPresent())
                .flatMap(name -> catalog.table(name).stream())
                .map(table -> ViewStorage.innerName(table).flatMap(catalog::table).orElse(table))
                .distinct()
                .toList());
  }

  private <T> T reading(Function<Catalog, T> question) {
    try {
      return context.catalog().reading(() -> question.apply(context.catalog().get()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Prepares the drop of some tables: waits while other replicas fetch their last copies, and has
   * the rest kept. No lock is held.
   */
  Guard guard(List<TableName> names, Map<String, Literal> settings) {
    Guard guard = new Guard();
    List<TableEntry> tables =
        allowsLoss(settings)
            ? List.of()
            : replicas(names).stream().filter(table -> !dropsAllReplicas(table)).toList();
    if (!tables.isEmpty()) {
      tables.forEach(table -> guard.tables.add(table.uuid()));
      Set<TableEntry> kept =
          new LinkedHashSet<>(
              new PartHandover(replication(), context.resources().config().time())
                  .await(tables)
                  .keySet());
      tables.stream().filter(table -> !detachedForOthers(table).isEmpty()).forEach(kept::add);
      for (TableEntry table : kept) {
        try {
          mark(table);
        } catch (IOException e) {
          throw IoFailures.ofWrite("drop table " + table.name().text(), e);
        }
        guard.marked.add(table.uuid());
      }
      guards.add(guard);
    }
    return guard;
  }

  /** Whether the statement runs ON CLUSTER, on every replica of a table. */
  private boolean dropsAllReplicas(TableEntry table) {
    return !RunningEntry.currentHosts().isEmpty()
        && RunningEntry.includesServersAt(replication().hostsOfReplicas(table));
  }

  private void mark(TableEntry table) throws IOException {
    AtomicFile.write(
        context.resources().disk(),
        Layout.store(table.uuid()) + "/" + Catalog.LEAVING,
        "format version: 1\n".getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Decides whether a replica that the catalog has dropped is kept. It takes no more rows. No lock
   * is held.
   */
  @Override
  public boolean keeps(TableEntry table) {
    if (guards.stream().noneMatch(guard -> guard.tables.contains(table.uuid()))) {
      return false;
    }
    boolean marked = guards.stream().anyMatch(guard -> guard.marked.contains(table.uuid()));
    Leaving one = new Leaving(table);
    try {
      if (!needed(one)) {
        return false;
      }
    } catch (EngineException e) {
      if (!marked) {
        return false; // dropping the znodes reports the error, or repeats the request
      }
    }
    if (!marked) {
      Cleanup.run("note that a dropped replica is kept", () -> mark(table));
    }
    LOG.log(
        Level.WARNING,
        "the replica of the dropped table {0} is kept: {1}",
        table.name().text(),
        one.reason);
    leaving.add(one);
    return true;
  }

  /** Whether a closed table, which the catalog has dropped, is kept. Under the lock. */
  boolean keepsClosed(TableEntry table) {
    return guards.stream().anyMatch(guard -> guard.marked.contains(table.uuid()))
        && leaving.add(new Leaving(table));
  }

  /** Takes over the files of a dropped table that nothing uses; false if it is not kept. */
  boolean takeOver(TableEntry table) {
    for (Leaving one : leaving) {
      if (one.entry.uuid().equals(table.uuid())) {
        one.released = true;
        checking.orElseThrow().wake();
        return true;
      }
    }
    return false;
  }

  /** The mark comes first, so that two replicas which leave do not count on each other. */
  private boolean needed(Leaving one) {
    if (!replication().markLeaving(one.entry)) {
      return false;
    }
    LastCopies copies = replication().lastCopies(one.entry);
    List<String> reasons = new ArrayList<>();
    if (!copies.isEmpty()) {
      reasons.add(copies.text());
    }
    detachedForOthers(one.entry).stream()
        .limit(1)
        .forEach(
            path ->
                reasons.add("detached parts that the other replicas may lack, such as " + path));
    if (!reasons.isEmpty()) {
      one.reason = "it has " + String.join(", and ", reasons);
    }
    return !reasons.isEmpty();
  }

  /** The paths of a replica's detached parts; none if the table ends with this replica. */
  public List<String> detachedForOthers(TableEntry table) {
    List<String> paths = detachedParts(table);
    return paths.isEmpty() || replication().otherReplicas(table).isEmpty() ? List.of() : paths;
  }

  /**
   * The paths of the detached parts of a table, open or not. Parts with a prefix do not count: they
   * were never acknowledged, or have a finding.
   */
  public List<String> detachedParts(TableEntry table) {
    try {
      Disk directory = context.resources().disks().everywhere(table.uuid());
      return directory.exists("detached")
          ? directory
              .list("detached", name -> name.matches("(all|[-0-9a-f]+)(_[0-9]+){3,4}(_try[0-9]+)?"))
              .stream()
              .map(part -> directory.describe("detached/" + part.name()))
              .toList()
          : List.of();
    } catch (IOException e) {
      throw IoFailures.ofWrite("drop table " + table.name().text(), e);
    }
  }

  private void checkAll() {
    for (Leaving one : leaving) {
      try {
        check(one, false);
      } catch (EngineException e) {
        one.reason = e.getMessage();
      } catch (IllegalStateException closed) {
        return;
      }
    }
    if (!leaving.isEmpty()) {
      checking.orElseThrow().wakeIn(RECHECK);
    }
  }

  /** Opens a replica that is still needed, and deletes any other. Returns whether it is gone. */
  private boolean check(Leaving one, boolean allowsLoss) {
    return turn.orElseThrow()
        .take(
            () -> {
              registry.requireOpen();
              if (leaving.contains(one) && one.released) {
                try {
                  serveOrDelete(one, allowsLoss);
                } catch (IOException e) {
                  throw IoFailures.ofWrite("check the dropped table " + one.entry.name().text(), e);
                }
              }
              return !leaving.contains(one);
            });
  }

  private void serveOrDelete(Leaving one, boolean allowsLoss) throws IOException {
    Disk directory = context.resources().disk().within(Layout.store(one.entry.uuid()));
    LeavingWitness witness = new LeavingWitness(replication(), one.entry, directory);
    if (!allowsLoss && needed(one)) {
      Cleanup.run("note that a dropped replica is kept", witness::create);
      serve(one);
    } else if (!allowsLoss && witness.isLost()) {
      one.reason =
          "ZooKeeper was lost or set back, so no replica will fetch its parts from "
              + directory.describe("");
    } else {
      witness.delete();
      delete(one);
    }
  }

  private void serve(Leaving one) {
    if (one.open.isEmpty()) {
      one.open = Optional.of(registry.drops().openLeaving(one.entry));
    }
    one.open.get().clean();
  }

  /** The znodes go before the files, so that a crash leaves no replica that lacks its parts. */
  private void delete(Leaving one) {
    one.open.ifPresent(registry.drops()::closeLeaving);
    one.open = Optional.empty();
    replication().abandon(one.entry);
    registry.drops().deleteLeaving(one.entry);
    leaving.remove(one);
    LOG.log(Level.INFO, "the replica of the dropped table {0} is deleted", one.entry.name().text());
  }

  /** Refuses a new table that would take the znodes or the directory of a replica that is kept. */
  @Override
  public void requireFree(TableEntry table) {
    for (Leaving one : leaving) {
      if ((one.entry.uuid().equals(table.uuid()) || replication().sameReplica(table, one.entry))
          && !check(one, false)) {
        throw EngineException.of(
            ErrorCode.REPLICA_ALREADY_EXISTS,
            "can't create table %s: it would reuse the replica of the dropped table %s,"
                + " which is still kept because %s. Let the other replicas fetch its rows, or drop"
                + " the table on them too. To give the rows up: %s",
            table.name().text(),
            one.entry.name().text(),
            one.reason,
            giveUp(one.entry));
      }
    }
  }

  /**
   * SYSTEM DROP REPLICA of a replica that this server keeps; false if it keeps no such replica.
   *
   * @throws EngineException TABLE_WAS_NOT_DROPPED if it has last copies and may not lose them
   */
  public boolean drop(Replication.Place place, String replica, boolean allowsLoss) {
    for (Leaving one : leaving) {
      if (replication().isReplica(one.entry, place, replica)) {
        if (!check(one, allowsLoss)) {
          throw LastCopies.refusal(
              "can't drop replica %s of %s: %s"
                  .formatted(
                      replica,
                      place.paths().root(),
                      one.released ? one.reason : "queries still read it"));
        }
        return true;
      }
    }
    return false;
  }
}
