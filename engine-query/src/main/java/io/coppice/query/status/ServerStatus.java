package io.coppice.query.status;

import io.coppice.backup.BackupState;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.send.QueueStatus;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.Event;
import io.coppice.engine.Reconfiguration;
import io.coppice.engine.Table;
import io.coppice.engine.storage.DiskInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.function.ToLongFunction;

/** The rows of {@code system.coppice_status}. Thread-safe. */
public final class ServerStatus {
  /** Every finding about a server is of one of these kinds. */
  public static final List<FindingKind> KINDS = List.of(FindingKind.values());

  /** The order of findings. */
  public static final Comparator<Fact> ERRORS_FIRST =
      Comparator.comparing(finding -> !"error".equals(finding.fields().get("severity")));

  /** Tables mostly share their replicas, so ZooKeeper is asked about the first few alone. */
  private static final int TABLES_ASKED = 3;

  private static final int MAX_SPOOLS = 50;
  private static final int MAX_BACKUPS = 5;
  private static final Map<Engine, UUID> IDS = Collections.synchronizedMap(new WeakHashMap<>());

  private ServerStatus() {}

  /** The server's figures first, then its findings, disks, spools, ZooKeeper paths and backups. */
  public static List<Fact> of(Engine engine) {
    List<DiskInfo> disks = engine.disks();
    List<TableFigures> tables = TableFigures.of(engine);
    List<Fact> spools = new ArrayList<>();
    Findings findings = findings(engine, tables, spools);
    askZooKeeper(tables, findings);
    List<BackupState> backups = engine.backups().list();
    List<Fact> facts = new ArrayList<>();
    facts.add(server(engine, tables, spools));
    facts.addAll(findings.all());
    if (disks.size() > 1) {
      disks.forEach(disk -> facts.add(disk(disk)));
    }
    facts.addAll(spools.subList(0, Math.min(spools.size(), MAX_SPOOLS)));
    TableFigures.forEach(
        tables,
        figures ->
            figures
                .table()
                .replica()
                .ifPresent(
                    replica ->
                        facts.add(
                            Fact.of(
                                "path",
                                "table",
                                figures.table().name().text(),
                                "path",
                                replica.tenures().replica().paths().root()))));
    backups.stream()
        .skip(Math.max(0, backups.size() - MAX_BACKUPS))
        .forEach(backup -> facts.add(backup(backup)));
    return facts;
  }

  /**
   * All findings of each of the {@link #KINDS}, for metrics. It makes no request to ZooKeeper, so
   * the inactive replicas are those that the tables have watched last.
   */
  public static Map<FindingKind, List<Fact>> findings(Engine engine) {
    List<TableFigures> tables = TableFigures.of(engine);
    Findings findings = findings(engine, tables, new ArrayList<>());
    for (Table table : sampled(tables)) {
      findings.ofOtherReplicas(table, table.replica().orElseThrow().lastKnownReplicas());
    }
    Map<FindingKind, List<Fact>> byKind = new EnumMap<>(FindingKind.class);
    KINDS.forEach(kind -> byKind.put(kind, findings.of(kind)));
    return byKind;
  }

  /**
   * The findings that need no request to ZooKeeper. A new kind of finding is looked for here.
   *
   * @param spools gets the spool directories that hold files
   */
  private static Findings findings(Engine engine, List<TableFigures> tables, List<Fact> spools) {
    Findings findings = new Findings(engine.config().profile());
    engine.breakage().ifPresent(findings::ofBreakage);
    findings.ofDisk(engine.diskUsage());
    engine.transactions().status().forEach(findings::ofTransaction);
    findings.ofDatabases(engine.ddl().databases().statuses(), engine.ddl().gate().lags());
    engine.access().staleness().ifPresent(findings::ofStaleAccess);
    engine.ddl().databases().setAsideTables().forEach(findings::ofSetAside);
    engine.disks().stream().skip(1).forEach(findings::ofOtherDisk);
    engine.objectStorage().failures().forEach(findings::ofStore);
    engine.objectStorage().copies().forEach(findings::ofCopiedDisk);
    TableFigures.forEach(
        engine.tables(),
        table -> findings.ofLostObjects(table, engine.objectStorage().lostObjects(table)));
    engine.unservedTables().values().forEach(findings::ofUnserved);
    TableFigures.forEach(
        engine.storages(), table -> findings.ofStorage(table, engine.refreshOf(table)));
    TableFigures.forEach(tables, findings::ofTable);
    engine.leavingReplicas().statuses().forEach(findings::ofLeaving);
    engine.asyncInserts().lostRows().forEach(findings::ofLostAsyncInserts);
    spools.addAll(spools(engine, findings));
    findings.ofRestores(engine.backups().unfinishedRestores().list());
    List<BackupState> backups = engine.backups().list();
    if (!backups.isEmpty()) {
      findings.ofLastBackup(backups.get(backups.size() - 1));
    }
    for (Reconfiguration.Problem problem : engine.reconfiguration().problems()) {
      findings.add(FindingKind.CONFIGURATION, Fact.warning(problem.text(), problem.nextStep()));
    }
    return findings;
  }

  /** Tells a running engine from all others, under whatever name it is reached. */
  public static String id(Engine engine) {
    return IDS.computeIfAbsent(engine, any -> UUID.randomUUID()).toString();
  }

  private static List<Table> sampled(List<TableFigures> tables) {
    return tables.stream()
        .filter(one -> one.table().replica().isPresent() && !one.readOnly())
        .limit(TABLES_ASKED)
        .map(TableFigures::table)
        .toList();
  }

  private static void askZooKeeper(List<TableFigures> tables, Findings findings) {
    try {
      TableFigures.forEach(
          sampled(tables),
          table ->
              findings.ofOtherReplicas(
                  table, table.replica().orElseThrow().status(true).replicas()));
    } catch (EngineException e) {
      // A lost session makes the tables read-only, which the next status says.
      if (e.code() != ErrorCode.KEEPER_EXCEPTION) {
        throw e;
      }
    }
  }

  private static Fact server(Engine engine, List<TableFigures> tables, List<Fact> spools) {
    return Fact.of("server", "id", id(engine))
        .with("tables", tables.size() + engine.unservedTables().size())
        .with("parts", sum(tables, TableFigures::parts))
        .with("rows", sum(tables, TableFigures::rows))
        .with("bytes", sum(tables, TableFigures::bytes))
        .with("read_only", sum(tables, table -> table.readOnly() ? 1 : 0))
        .with("delay", tables.stream().mapToLong(TableFigures::delaySeconds).max().orElse(0))
        .with("queue", sum(tables, TableFigures::queueSize))
        .with("spool_files", sum(spools, spool -> Long.parseLong(spool.fields().get("files"))))
        .with("merges", engine.backgroundPool().busy())
        .with("inserted_rows", engine.statistics().count(Event.INSERTED_ROWS));
  }

  private static <T> long sum(List<T> all, ToLongFunction<T> value) {
    return all.stream().mapToLong(value).sum();
  }

  /** The spool directories that hold files. */
  private static List<Fact> spools(Engine engine, Findings findings) {
    long now = engine.config().time().wallMillis();
    List<Fact> spools = new ArrayList<>();
    for (DistributedTable table : engine.distribution().tables()) {
      for (QueueStatus queue : table.queues()) {
        if (queue.pending().files() + queue.broken().files() > 0) {
          String destination = destination(queue);
          long waited = Math.max(0, now - queue.oldestFileMillis().orElse(now)) / 1000;
          findings.ofSpool(table.name(), destination, queue, waited);
          spools.add(
              Fact.of("spool", "table", table.name().text(), "destination", destination)
                  .with("files", queue.pending().files())
                  .with("bytes", queue.pending().sizeBytes())
                  .with("broken_files", queue.broken().files())
                  .with("waited", waited));
        }
      }
    }
    return spools;
  }

  /** A directory's name in words. An old name may hold a password, which is left out. */
  private static String destination(QueueStatus queue) {
    return queue
        .path()
        .substring(queue.path().lastIndexOf('/') + 1)
        .replaceAll("[^,@]*@", "")
        .replaceAll("^shard(\\d+)_all_replicas$", "shard $1")
        .replaceAll("shard(\\d+)_replica(\\d+)", "shard $1 replica $2");
  }

  private static Fact disk(DiskInfo disk) {
    return Fact.of("disk", "name", disk.name(), "path", disk.path(), "remote", disk.remote())
        .with("free_bytes", disk.freeBytes())
        .with("total_bytes", disk.totalBytes().orElse(0));
  }

  private static Fact backup(BackupState state) {
    boolean restore = state.status().name().startsWith("RESTOR");
    return Fact.of("backup", "name", state.name(), "status", state.status())
        .with("started", state.started())
        .with("running", state.ended().isEmpty())
        .with("done_bytes", state.doneBytes())
        .with("bytes", restore ? state.totals().bytes() : state.totals().storedBytes());
  }
}
