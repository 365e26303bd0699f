package io.coppice.query.status;

import io.coppice.backup.BackupState;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.send.QueueStatus;
import io.coppice.engine.DiskUsage;
import io.coppice.engine.ReplicatedDatabases;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.Transactions;
import io.coppice.engine.ViewRefresh;
import io.coppice.engine.backup.UnfinishedRestores;
import io.coppice.engine.batch.InsertRefusals;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.ddl.CatchUpGate;
import io.coppice.engine.ddl.LeavingReplicas;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.storage.DiskInfo;
import io.coppice.engine.storage.LostObject;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.QueueInfo;
import io.coppice.replicated.replica.SetAsideParts;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Says what is wrong on one server, each with the next step. Confined to one thread. */
final class Findings {
  /** When a thousand tables have one problem, a few of them stand for the others. */
  private static final int MAX_OF_A_KIND = 3;

  private static final long DELAY_WARNING_SECONDS = 60;

  /** From here on, Distributed queries avoid the replica. */
  private static final long DELAY_ERROR_SECONDS = 300;

  private static final long SPOOL_WARNING_SECONDS = 60;
  private static final long IDLE_WARNING_SECONDS = 60;
  private static final long STUCK_SECONDS = 10;
  private static final int FAILED_TRIES = 3;

  private final Map<FindingKind, List<Fact>> byKind = new LinkedHashMap<>();

  private final boolean classic;

  Findings(Profile profile) {
    this.classic = profile == Profile.CLASSIC;
  }

  /** Adds a {@link Fact#error} or a {@link Fact#warning}. */
  void add(FindingKind kind, Fact finding) {
    byKind.computeIfAbsent(kind, any -> new ArrayList<>()).add(finding.with("kind", kind.label()));
  }

  /** All findings of a kind. */
  List<Fact> of(FindingKind kind) {
    return byKind.getOrDefault(kind, List.of());
  }

  /** The findings; of each kind the worst few, and how many more there are. */
  List<Fact> all() {
    List<Fact> all = new ArrayList<>();
    byKind.forEach(
        (kind, found) -> {
          found.sort(ServerStatus.ERRORS_FIRST);
          all.addAll(found.subList(0, Math.min(found.size(), MAX_OF_A_KIND)));
          if (found.size() > MAX_OF_A_KIND) {
            all.add(
                found
                    .get(MAX_OF_A_KIND)
                    .with(
                        "problem",
                        "There are %s more %s."
                            .formatted(found.size() - MAX_OF_A_KIND, kind.plural()))
                    .with("next_step", "They are listed once the findings above are solved."));
          }
        });
    return all;
  }

  void ofTransaction(Transactions.Status open) {
    if (open.idle().toSeconds() >= IDLE_WARNING_SECONDS) {
      add(
          FindingKind.IDLE_TRANSACTIONS,
          Fact.warning(
              "Transaction %s has been idle for %s s. It keeps old parts, and %s uncommitted bytes."
                  .formatted(open.id(), open.idle().toSeconds(), open.sizeBytes()),
              "Commit it, or end its session; see system.transactions."));
    }
  }

  void ofBreakage(String reason) {
    add(
        FindingKind.BROKEN_ENGINE,
        Fact.error(
            "The engine is broken: " + reason + ".",
            "Restart the server, or close the engine and open it again."));
  }

  void ofDisk(DiskUsage usage) {
    String problem = "T" + usage.text().substring(1) + ".";
    String next = "Free space, for example with DROP PARTITION, TRUNCATE or DROP TABLE.";
    if (usage.level() == DiskUsage.Level.FULL) {
      add(FindingKind.DISKS, Fact.error(problem, "Inserts, merges and fetches fail. " + next));
    } else if (usage.level() == DiskUsage.Level.NEARLY_FULL) {
      add(FindingKind.DISKS, Fact.warning(problem, next));
    }
  }

  void ofOtherDisk(DiskInfo disk) {
    if (disk.failure().isPresent()) {
      add(
          FindingKind.DISKS,
          Fact.error(
              "Disk %s fails: %s.".formatted(disk.name(), disk.failure().get()),
              "Reconnect or repair the disk. Its parts cannot be read or written until then."));
    } else if (!disk.remote()) {
      ofDisk(new DiskUsage(disk.path(), disk.freeBytes(), disk.totalBytes()));
    }
  }

  void ofStore(String disk, String failure) {
    add(
        FindingKind.FAILING_STORES,
        Fact.error(
            "The store of disk %s fails: %s.".formatted(disk, failure),
            "Inserts, moves and queries that need it fail. Check the store, the network and the"
                + " keys. SYSTEM RELOAD CONFIG applies new keys."));
  }

  void ofLostObjects(Table table, List<LostObject> lost) {
    if (lost.isEmpty()) {
      return;
    }
    LostObject first = lost.get(0);
    add(
        FindingKind.LOST_OBJECTS,
        Fact.error(
            "The bucket has lost %s of table %s, such as %s, %s."
                .formatted(
                    count(lost.size(), "object"),
                    table.name().text(),
                    first.key(),
                    first.part().map(part -> "of part " + part).orElse("which is its marker")),
            first.part().isPresent()
                ? "Check the disk's endpoint, and restore the object if the bucket keeps versions."
                    + " Otherwise drop the part, and restore its rows. CHECK TABLE names all such"
                    + " parts."
                : "Check the disk's endpoint. If it is right, upload any file with that key."));
  }

  void ofDatabases(List<ReplicatedDatabases.Status> databases, List<CatchUpGate.Lag> lags) {
    Set<String> stuck = new HashSet<>();
    for (ReplicatedDatabases.Status database : databases) {
      database
          .problem()
          .filter(problem -> !problem.passing() || problem.age().toSeconds() >= STUCK_SECONDS)
          .ifPresent(
              problem -> {
                stuck.add(database.name());
                add(
                    FindingKind.STUCK_DATABASES,
                    Fact.error(
                        "The replica of database %s is stuck: %s."
                            .formatted(database.name(), problem.message()),
                        ("The replica misses the DDL of the other replicas, and refuses inserts. Remove"
                                + " the cause, then run SYSTEM SYNC DATABASE REPLICA %s.")
                            .formatted(Identifiers.backQuoteIfNeeded(database.name()))));
              });
    }
    for (CatchUpGate.Lag lag : lags) {
      if (lag.database().filter(stuck::contains).isEmpty()) {
        add(
            FindingKind.MISSED_STATEMENTS,
            Fact.error(
                "T" + lag.reason().substring(1) + ".",
                "Inserts into the tables concerned wait or fail until then. Send them to another"
                    + " replica meanwhile."));
      }
    }
  }

  void ofStaleAccess(String reason) {
    add(
        FindingKind.STALE_ACCESS,
        Fact.error(
            "T" + reason.substring(1) + ".",
            "Bring ZooKeeper back. The users that it stores cannot work on this server meanwhile,"
                + " unless a grace period is configured."));
  }

  void ofSetAside(TableName table) {
    add(
        FindingKind.SET_ASIDE_TABLES,
        Fact.error(
            ("Table %s was set aside with its rows, because it differed from the definition"
                    + " of its Replicated database.")
                .formatted(table.text()),
            "Copy the rows that you need with INSERT SELECT. Then drop it, or move it to another"
                + " database."));
  }

  void ofLeaving(LeavingReplicas.Status replica) {
    add(
        FindingKind.LEAVING_REPLICAS,
        Fact.warning(
            "The replica of the dropped table %s is kept: %s."
                .formatted(replica.table().text(), replica.reason()),
            ("Keep this server running until the other replicas have fetched its parts, or"
                    + " drop the table there too. Copy the detached parts that they lack. To give the"
                    + " rows up: %s.")
                .formatted(replica.giveUp())));
  }

  void ofLostAsyncInserts(TableName table, long rows) {
    add(
        FindingKind.LOST_ASYNC_INSERTS,
        Fact.error(
            "Table %s has lost %s of asynchronous inserts that were acknowledged."
                .formatted(table.text(), count(rows, "row")),
            "The log has the errors. Insert the rows again, then run SYSTEM ACKNOWLEDGE LOST ROWS %s."
                .formatted(table.text())));
  }

  /** The findings that a table of any engine can have. */
  void ofStorage(Storage table, Optional<ViewRefresh> refresh) {
    String name = table.name().text();
    if (table instanceof ReplicatedStorage replica) {
      String differences = String.join(", ", replica.skippedAlters().differences());
      if (!differences.isEmpty()) {
        add(
            FindingKind.MISSED_STATEMENTS,
            Fact.error(
                "Table %s differs from other shards in %s, because a shard has refused an ALTER."
                    .formatted(name, differences),
                "That shard has logged why. Remove the cause and repeat the ALTER, with IF EXISTS where needed, or give a column one type and position with MODIFY COLUMN."));
      }
    }
    refresh
        .flatMap(view -> view.status().failure())
        .ifPresent(
            error ->
                add(
                    FindingKind.FAILING_REFRESHES,
                    Fact.warning(
                        "The last refresh of view %s has failed: %s.".formatted(name, error),
                        "Remove the cause, then run SYSTEM REFRESH VIEW %s.".formatted(name))));
    try {
      InsertRefusals.of(table)
          .ifPresent(
              error ->
                  add(
                      FindingKind.REFUSED_INSERTS,
                      Fact.error(
                          "Table %s refuses inserts: %s.".formatted(name, error),
                          "Remove the cause.")));
      if (table.table().isPresent()) {
        ofSetAsideParts(table.table().get());
      }
    } catch (IOException e) {
      add(
          FindingKind.DISKS,
          Fact.error(
              "The directory of table %s cannot be read: %s."
                  .formatted(name, IoFailures.describe(e)),
              "Check its disks."));
    }
  }

  private void ofSetAsideParts(Table table) throws IOException {
    List<String> parts;
    try {
      parts = SetAsideParts.list(table.directory());
    } catch (NoSuchFileException droppedMeanwhile) {
      return;
    }
    if (parts.isEmpty()) {
      return;
    }
    // A replica fetches such parts again, or counts them as lost.
    boolean replicated = table.replica().isPresent();
    String problem =
        "Table %s has %s set aside, such as detached/%s. %s"
            .formatted(
                table.name().text(),
                count(parts.size(), "part"),
                parts.get(0),
                replicated ? "The table may lack those rows." : "The table lacks those rows.");
    String next =
        "The log says why, and system.detached_parts lists them. Attach or restore what is missing,"
            + " and remove the rest with DROP DETACHED PART.";
    add(
        FindingKind.SET_ASIDE_PARTS,
        replicated ? Fact.warning(problem, next) : Fact.error(problem, next));
  }

  void ofUnserved(Unserved table) {
    String problem = "Table %s is not available: %s.".formatted(table.name(), table.reason());
    if (table.entry().isPresent()) {
      add(
          FindingKind.UNAVAILABLE_TABLES,
          Fact.error(
              problem,
              "The table's data is kept. Remove the cause, and restart the server. A table"
                  + " that only waits for its object store needs no restart."));
    } else {
      add(
          FindingKind.UNSUPPORTED_TABLES,
          Fact.warning(
              problem, "Coppice leaves the table as it is. Use it or drop it in ClickHouse."));
    }
  }

  void ofTable(TableFigures figures) {
    Table table = figures.table();
    String name = table.name().text();
    table.replica().ifPresent(replica -> ofReplica(name, replica, figures));
    SettingKey<Long> limit = TableKeys.PARTS_TO_DELAY_INSERT;
    long delayed =
        limit.given(table.create().settings()).orElse(classic ? 150 : limit.defaultValue());
    if (delayed > 0 && figures.mostParts() > delayed / 2) {
      String problem =
          "Table %s has %s parts in one partition, and inserts are delayed from %s on; %s."
              .formatted(name, figures.mostParts(), delayed, table.explainMerges());
      String next = "Let merges run, and insert larger blocks or use async_insert.";
      add(
          FindingKind.TOO_MANY_PARTS,
          figures.mostParts() >= delayed ? Fact.error(problem, next) : Fact.warning(problem, next));
    }
    ofProducers(table);
    table
        .storage()
        .state()
        .partSet()
        .damagedReplacements()
        .forEach((part, why) -> ofDamagedPart(table, part.text(), why));
    table.mutations().stream()
        .filter(mutation -> !mutation.toDo().isEmpty() && mutation.failure().isPresent())
        .findFirst()
        .ifPresent(
            mutation ->
                add(
                    FindingKind.FAILING_MUTATIONS,
                    Fact.error(
                        "Mutation %s of table %s fails: %s."
                            .formatted(mutation.id(), name, mutation.failure().get().reason()),
                        "Remove the cause, or end it with KILL MUTATION.")));
  }

  private void ofDamagedPart(Table table, String part, String why) {
    add(
        FindingKind.DISKS,
        Fact.error(
            "Part %s of table %s failed its check, so the parts that it replaces are kept: %s."
                .formatted(part, table.name().text(), why),
            table.replica().isPresent()
                ? "Check the disk. CHECK TABLE makes the replica replace a damaged part. If it is then reported as lost, its sources are in detached/covered-by-broken_*."
                : "Check the disk. To go back to those parts, detach the table, move this part's directory away, and attach the table."));
  }

  void ofCopiedDisk(String disk, String file) {
    add(
        FindingKind.DISKS,
        Fact.warning(
            "The directory of disk %s was copied or moved, so the objects that it came with are never deleted."
                .formatted(disk),
            "A server on the original can still delete them. If none will run again, delete %s and restart. SYSTEM DROP ORPHANED OBJECTS then frees the space."
                .formatted(file)));
  }

  private void ofProducers(Table table) {
    String name = table.name().text();
    try {
      List<String> unknown = table.unknownProducers();
      if (!unknown.isEmpty()) {
        add(
            FindingKind.UNKNOWN_PRODUCERS,
            Fact.error(
                "Table %s does not know the positions of %s, such as '%s', and refuses their inserts."
                    .formatted(name, count(unknown.size(), "producer"), unknown.get(0)),
                "State each position with SYSTEM SET PRODUCER, or forget it with SYSTEM DROP"
                    + " PRODUCER."));
      }
    } catch (EngineException e) {
      add(
          FindingKind.UNKNOWN_PRODUCERS,
          Fact.error(
              "Table %s refuses all producers: %s.".formatted(name, e.getMessage()),
              e.code() == ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR
                  ? "Fix the disk or the file's permissions."
                  : "Repair the file. Or delete it, and state each position with SYSTEM SET"
                      + " PRODUCER."));
    }
  }

  private void ofReplica(String name, ReplicatedTable replica, TableFigures figures) {
    long lost = replica.unacknowledgedLostParts();
    if (lost > 0) {
      add(
          FindingKind.LOST_PARTS,
          Fact.error(
              "Table %s has lost %s that no replica had.".formatted(name, count(lost, "part")),
              "The log of a replica names them. Insert or restore their rows, then run SYSTEM ACKNOWLEDGE LOST ROWS %s."
                  .formatted(name)));
    }
    replica
        .tenures()
        .replica()
        .shared()
        .flatMap(SharedParts::olderList)
        .ifPresent(
            evidence ->
                add(
                    FindingKind.LOST_PARTS,
                    Fact.error(
                        "ZooKeeper has an older part list of table %s, so rows may be missing and no object is deleted: %s."
                            .formatted(name, evidence),
                        "Run SYSTEM RESTORE REPLICA on a replica that has the rows, or copy them from sharedLocation. The table setting shared_storage_accept_older_list = 1 gives them up.")));
    if (figures.readOnly()) {
      add(
          FindingKind.READ_ONLY_TABLES,
          Fact.error(
              "Table %s is read-only: %s."
                  .formatted(name, replica.status(false).readOnlyReason().orElse("it is starting")),
              "Check the connection to the keeper. If its znodes are lost, run SYSTEM RESTORE REPLICA %s."
                  .formatted(name)));
      return;
    }
    if (replica.tenures().replica().stopped().contains(Activity.PULLING_REPLICATION_LOG)) {
      add(
          FindingKind.DELAYED_REPLICAS,
          Fact.warning(
              "Table %s does not pull its replication log, so it cannot tell how far it is behind."
                  .formatted(name),
              "Run SYSTEM START PULLING REPLICATION LOG %s.".formatted(name)));
      return;
    }
    if (replica.isBehindTransactions()) {
      add(
          FindingKind.DELAYED_REPLICAS,
          Fact.error(
              "Table %s refuses reads while it catches up, because it may have only a part of a transaction."
                  .formatted(name),
              "Read system.replication_queue for this table, and for the tables that"
                  + " transactions write with it."));
      return;
    }
    List<QueueInfo> queue = figures.queueSize() == 0 ? List.of() : replica.queue();
    Optional<String> failure =
        queue.stream()
            .filter(entry -> entry.tries() >= FAILED_TRIES)
            .flatMap(entry -> entry.failure().stream())
            .map(Throwable::getMessage)
            .findFirst();
    if (failure.isPresent() || figures.delaySeconds() >= DELAY_WARNING_SECONDS) {
      String problem =
          "Table %s is %s s behind, with a queue of %s%s."
              .formatted(
                  name,
                  figures.delaySeconds(),
                  queue.size(),
                  failure
                      .or(() -> first(queue, QueueInfo::postponeReason))
                      .or(
                          () ->
                              replica.awaitedTables().stream()
                                  .findFirst()
                                  .map(path -> "a transaction has yet to arrive in " + path))
                      .map(why -> ": " + why)
                      .orElse(""));
      String next =
          "Read system.replication_queue on this server, and check that it reaches the other"
              + " replicas.";
      add(
          FindingKind.DELAYED_REPLICAS,
          figures.delaySeconds() >= DELAY_ERROR_SECONDS
              ? Fact.error(problem, next)
              : Fact.warning(problem, next));
    }
  }

  private static Optional<String> first(List<QueueInfo> queue, Function<QueueInfo, String> text) {
    return queue.stream().map(text).filter(one -> !one.isEmpty()).findFirst();
  }

  /**
   * @param replicas whether each replica of the table is active
   */
  void ofOtherReplicas(Table table, Map<String, Boolean> replicas) {
    replicas.forEach(
        (replica, active) -> {
          if (!active) {
            add(
                FindingKind.INACTIVE_REPLICAS,
                Fact.warning(
                    "Replica %s of table %s is not active.".formatted(replica, table.name().text()),
                    "If its server runs, read that server's findings; otherwise start it. Only if"
                        + " it is gone for good, run SYSTEM DROP REPLICA."));
          }
        });
  }

  void ofSpool(TableName table, String destination, QueueStatus queue, long waitedSeconds) {
    String name = table.text();
    if (queue.broken().files() > 0) {
      add(
          FindingKind.BROKEN_SPOOLS,
          Fact.error(
              "Table %s has %s for %s that cannot be sent."
                  .formatted(name, files(queue.broken().files()), destination),
              "Run coppice spool list %s to see why.".formatted(queue.path())));
    }
    if (queue.pending().files() == 0) {
      return;
    }
    String waiting =
        "Table %s has %s waiting for %s"
            .formatted(name, files(queue.pending().files()), destination);
    boolean failing =
        queue.lastError().isPresent()
            && queue.lastErrorMillis() >= queue.oldestFileMillis().orElse(0);
    if (queue.stopped()) {
      add(
          FindingKind.STOPPED_SPOOLS,
          Fact.warning(
              waiting + ", and its sends are stopped.",
              "Run SYSTEM START DISTRIBUTED SENDS %s.".formatted(name)));
    } else if (failing) {
      add(
          FindingKind.FAILING_SPOOLS,
          Fact.error(
              waiting + ": " + queue.lastError().get().getMessage() + ".",
              queue.lastError().get().code() == ErrorCode.INVALID_SHARD_ID
                  ? "The cluster no longer has that shard or replica. Deliver the files with coppice spool send --to HOST:PORT %s."
                      .formatted(queue.path())
                  : "Bring the shard back. The files are then sent without your help."));
    } else if (waitedSeconds >= SPOOL_WARNING_SECONDS) {
      add(
          FindingKind.SLOW_SPOOLS,
          Fact.warning(
              waiting + ", the oldest for " + waitedSeconds + " s.",
              "Insert larger blocks, and check the shard's load."));
    }
  }

  private static String files(long count) {
    return count(count, "file");
  }

  private static String count(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  void ofRestores(List<UnfinishedRestores.Status> entries) {
    entries.stream()
        .collect(
            Collectors.groupingBy(
                one -> one.entry().operation(), TreeMap::new, Collectors.toList()))
        .values()
        .forEach(this::ofRestore);
  }

  private void ofRestore(List<UnfinishedRestores.Status> entries) {
    UnfinishedRestores.Status first =
        Collections.min(entries, Comparator.comparing(UnfinishedRestores.Status::state));
    String problem =
        "The RESTORE of %s, such as %s, is unfinished, so rows may be missing: %s."
            .formatted(
                count(entries.stream().map(one -> one.entry().table()).distinct().count(), "table"),
                first.table().text(),
                first.entry().statement());
    String next = "Run it again, or give it up with SYSTEM ABANDON RESTORE.";
    add(
        FindingKind.UNFINISHED_RESTORES,
        switch (first.state()) {
          case RUNNING -> Fact.warning(problem, "It is running. Wait for it.");
          case INTERRUPTED -> Fact.error(problem, next);
          case ELSEWHERE ->
              Fact.warning(
                  problem,
                  "Replica %s may still be running it. If not: %s"
                      .formatted(first.entry().replica(), next));
        });
  }

  void ofLastBackup(BackupState last) {
    if (last.error().isEmpty() && !last.warnings().isEmpty()) {
      boolean restore = last.status() == BackupState.Status.RESTORED;
      add(
          FindingKind.INCOMPLETE_BACKUPS,
          Fact.warning(
              "The last %s, %s, is incomplete: %s."
                  .formatted(
                      restore ? "restore" : "backup",
                      last.name(),
                      String.join("; ", last.warnings())),
              restore
                  ? "Remove the cause and restore what is missing."
                  : "Remove the cause and back up again."));
    }
    last.error()
        .filter(error -> last.status().name().endsWith("FAILED"))
        .ifPresent(
            error ->
                add(
                    FindingKind.FAILED_BACKUPS,
                    Fact.warning(
                        "The last backup or restore, %s, has failed: %s."
                            .formatted(last.name(), error.getMessage()),
                        "Remove the cause and run it again.")));
  }
}
