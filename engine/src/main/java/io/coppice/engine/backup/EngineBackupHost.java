package io.coppice.engine.backup;

import io.coppice.backup.cluster.Participant;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.run.BackupHost;
import io.coppice.backup.run.BackupSource;
import io.coppice.backup.run.Operations;
import io.coppice.backup.run.Request;
import io.coppice.backup.run.RestoreTarget;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.ddl.DdlEntry;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.HostId;
import io.coppice.distributed.ddl.HostResult;
import io.coppice.engine.Engine;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.ThreadScheduler;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Gives BACKUP and RESTORE an engine's threads, disk, clusters and DDL queue. Thread-safe. */
public final class EngineBackupHost implements BackupHost {
  /** ClickHouse also empties this directory of names that start with "tmp". */
  static final String TEMPORARY = "tmp";

  static final String PREFIX = "tmp_backup_";

  /** The file in which ClickHouse keeps a server's UUID. */
  private static final String SERVER_ID = "uuid";

  private static final int SERVER_ID_LIMIT_BYTES = 64;
  private static final int COPY_THREADS = 16;
  private static final int WATCHER_THREADS = 2;
  private static final int ENTRY_VERSION = 6;
  private static final Duration START_LIMIT = Duration.ofSeconds(180);

  private final Engine engine;
  private final EngineResources resources;
  private final TableRegistry registry;
  private final ThreadScheduler threads;
  private final KeptParts kept;
  private final UnfinishedRestores unfinished;

  /** Deletes the temporary files of operations that a crash has ended. */
  public EngineBackupHost(Engine engine, EngineResources resources, TableRegistry registry)
      throws IOException {
    this.engine = engine;
    this.resources = resources;
    this.registry = registry;
    this.kept = new KeptParts(resources);
    this.unfinished = new UnfinishedRestores(resources, registry, kept);
    this.threads =
        new ThreadScheduler(
            time(),
            Map.of(
                Scheduler.Lane.COORDINATION,
                new ThreadScheduler.Threads("coppice-backup-watch", WATCHER_THREADS),
                Scheduler.Lane.FETCH,
                new ThreadScheduler.Threads("coppice-backup-copy", COPY_THREADS),
                Scheduler.Lane.MERGE,
                new ThreadScheduler.Threads("coppice-backup", Operations.MOST_RUNNING)));
    if (!resources.config().readOnly()) {
      deleteScratches(resources.disk());
      resources
          .disks()
          .others()
          .forEach(disk -> Cleanup.run("delete staged parts", () -> deleteScratches(disk.root())));
    }
  }

  private void deleteScratches(Disk disk) throws IOException {
    if (disk.exists(TEMPORARY)) {
      for (Disk.Entry left : disk.list(TEMPORARY, name -> name.startsWith(PREFIX))) {
        if (!kept.isFresh(left.name())) {
          disk.deleteRecursively(TEMPORARY + "/" + left.name());
        }
      }
    }
  }

  /** A new name for a scratch directory on any of the engine's disks. */
  static String scratchPath(EngineResources resources) {
    return TEMPORARY + "/" + PREFIX + resources.nextScratch();
  }

  @Override
  public Scheduler scheduler() {
    return resources.config().distribution().scheduler().orElse(threads);
  }

  @Override
  public TimeSource time() {
    return resources.config().time();
  }

  @Override
  public UUID newUuid() {
    return resources.config().uuids().get();
  }

  @Override
  public synchronized String serverId() {
    Disk disk = resources.disk();
    try {
      if (!disk.exists(SERVER_ID)) {
        if (resources.config().readOnly()) {
          return "";
        }
        AtomicFile.write(disk, SERVER_ID, ByteText.bytes(newUuid().toString()));
      }
      return UUID.fromString(ByteText.of(disk.readAll(SERVER_ID, SERVER_ID_LIMIT_BYTES)).strip())
          .toString();
    } catch (IOException | EngineException | IllegalArgumentException e) {
      // A full or damaged disk is a reason to make a backup.
      System.getLogger(EngineBackupHost.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "can't use {0}, so resuming a killed backup needs coppice_take_over: {1}",
              disk.describe(SERVER_ID),
              e.getMessage());
      return "";
    }
  }

  @Override
  public Scratch newScratch() {
    return resources.config().readOnly()
        ? Scratch.temporary(UUID.randomUUID())
        : new Scratch(resources.disk(), scratchPath(resources));
  }

  @Override
  public BackupSource source() {
    return new TableBackups(
        registry,
        engine.ddl().databases(),
        resources,
        scheduler(),
        new SystemObjects(engine.access(), engine.objects(), registry));
  }

  @Override
  public RestoreTarget target() {
    if (resources.config().readOnly()) {
      throw new EngineException(
          ErrorCode.READONLY,
          "can't restore: the engine was opened read-only; open it for writing");
    }
    return new TableRestores(engine, resources, registry, kept, unfinished);
  }

  public UnfinishedRestores unfinishedRestores() {
    return unfinished;
  }

  @Override
  public Ensemble ensemble() {
    return resources
        .requireReplication("run ON CLUSTER statements")
        .ensembles()
        .get(ReplicationConfig.DEFAULT);
  }

  @Override
  public String hostId() {
    return engine.ddl().requireNode().self().id();
  }

  @Override
  public List<Participant> hosts(String name) {
    List<Cluster.Shard> shards = engine.distribution().cluster(name).shards();
    Iterator<HostId> ids = DdlNode.hosts(shards).iterator();
    List<Participant> hosts = new ArrayList<>();
    for (int shard = 1; shard <= shards.size(); shard++) {
      for (int replica = 1; replica <= shards.get(shard - 1).replicas().size(); replica++) {
        hosts.add(new Participant(ids.next().id(), shard, replica));
      }
    }
    return hosts;
  }

  @Override
  public Map<String, EngineException> run(
      Request request, Backup statement, List<Participant> hosts) {
    Map<String, EngineException> failures = new LinkedHashMap<>();
    for (HostResult result : results(request, statement, hosts)) {
      if (result.status().isEmpty()) {
        failures.put(
            result.host().id(),
            new EngineException(
                result.inactive() ? ErrorCode.NO_ACTIVE_REPLICAS : ErrorCode.TIMEOUT_EXCEEDED,
                "host "
                    + result.host()
                    + " has not finished its part of the statement, and is "
                    + result.state()
                    + "; check that host, and see system.distributed_ddl_queue"));
      } else if (result.status().get().code() != 0) {
        failures.put(result.host().id(), failure(result));
      }
    }
    return failures;
  }

  @Override
  public Map<String, String> launch(Request request, Backup statement, List<Participant> hosts) {
    Map<String, String> absent = new LinkedHashMap<>();
    for (HostResult result : results(request, statement, hosts)) {
      if (result.status().isEmpty()) {
        absent.put(result.host().id(), result.state());
      } else if (result.status().get().code() != 0) {
        throw failure(result);
      }
    }
    return absent;
  }

  private static EngineException failure(HostResult result) {
    return new EngineException(
        ErrorCode.ofNumber(result.status().orElseThrow().code()),
        "host " + result.host() + ": " + result.status().orElseThrow().message());
  }

  private List<HostResult> results(Request request, Backup statement, List<Participant> hosts) {
    DdlNode node = engine.ddl().requireNode();
    List<HostId> ids = hosts.stream().map(host -> HostId.parse(host.id())).toList();
    String entry =
        node.submit(
            new DdlEntry(
                ENTRY_VERSION,
                new OnCluster(request.cluster().orElseThrow(), statement).text(),
                ids,
                node.self(),
                Map.of(),
                request.queryId(),
                request.user(),
                request.trace()),
            note -> {});
    return node.await(entry, ids, START_LIMIT, true, note -> {});
  }

  public void close() {
    threads.close();
  }
}
