package io.coppice.backup.run;

import io.coppice.backup.cluster.StageSync;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.IncrementNotes;
import io.coppice.backup.io.Locations;
import io.coppice.backup.manifest.BackupChain;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.manifest.Manifest;
import io.coppice.backup.store.FileStore;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The steps of a BACKUP. In a cluster the initiator claims the destination and writes the manifest,
 * and the hosts go through these stages:
 *
 * <pre>
 * preparing               the host has seen the initiator's lock, and has sent its spools
 * preparing (N)           see Preparation
 * catching up (N)         these two only if the tables are linked by materialized views
 * pausing inserts (N)
 * gathering metadata (N)  see SnapshotAgreement
 * checking metadata (N)
 * building file infos     see FileListExchange; all then compute one BackupPlan
 * writing backup          the files of the host's ranges are durable
 * </pre>
 *
 * Between the last two stages a host needs no ZooKeeper, unless one is of an earlier release. Then
 * the writer of each range is elected.
 *
 * <p>A resumed backup goes through all stages again, with new snapshots. It only skips the files
 * that the destination already has.
 */
record BackupJob(Operation operation, BackupSource source, Supplier<BackupOutput.Claimant> claimant)
    implements Job {

  private static final String WRITING = "writing backup";

  private BackupOutput output() throws IOException {
    BackupSettings settings = operation.settings();
    return operation
        .locations()
        .output(
            operation.statement().location(),
            operation.uuid(),
            settings.durable(),
            settings.compressionLevel());
  }

  private void claim(BackupOutput output) throws IOException {
    if (operation.settings().resumable()) {
      output.claimResumable(claimant.get());
    } else {
      output.claim();
    }
    if (baseLocation().isPresent()) {
      try (IncrementNotes notes = new IncrementNotes(operation.locations(), baseLocation().get())) {
        notes.add(operation.statement().location());
      }
    }
  }

  private Optional<BackupLocation> baseLocation() {
    Backup statement = operation.statement();
    return statement
        .base()
        .map(base -> operation.locations().withKeysOf(statement.location(), base));
  }

  private Optional<Manifest.Base> base() throws IOException {
    if (baseLocation().isEmpty()) {
      return Optional.empty();
    }
    Locations locations = operation.locations();
    return Optional.of(
        new Manifest.Base(
            locations.portable(baseLocation().get()).text(),
            BackupChain.header(locations, baseLocation().get()).uuid()));
  }

  /** The local files, and the UUID of the base that they were compared with. */
  private record Listed(LocalFiles files, Optional<UUID> base) {}

  private Listed list(BackupSource.Snapshot snapshot, String root, BackupOutput output)
      throws IOException {
    snapshot.warnings().forEach(operation::warn);
    if (!operation.settings().allowChangedFilters()) {
      Definitions.requireSameFilters(
          snapshot.selection(),
          any -> true,
          snapshot::definition,
          snapshot::definition,
          ErrorCode.CANNOT_BACKUP_TABLE);
    }
    LocalFiles files =
        new LocalFiles(snapshot, new BackupPaths(root), operation.transfer(), output.parallelism());
    if (baseLocation().isEmpty()) {
      return new Listed(files, Optional.empty());
    }
    try (BackupChain base =
        BackupChain.open(operation.locations(), baseLocation().get(), Optional.empty())) {
      files.subtract(base);
      return new Listed(files, Optional.of(base.manifest().uuid()));
    }
  }

  private void requireWholeTransactions(BackupPlan plan, BackupSource.Snapshot snapshot) {
    for (Map.Entry<String, List<String>> table : snapshot.partners().entrySet()) {
      for (String partner : table.getValue()) {
        if (plan.separates(table.getKey(), partner)) {
          String risk =
              "the backup may have only a part of a transaction, because it takes %s and %s from different replicas"
                  .formatted(table.getKey(), partner);
          if (!operation.settings().allowIncomplete()) {
            throw EngineException.of(
                ErrorCode.CANNOT_BACKUP_TABLE,
                "%s; create both tables on all replicas and upgrade those servers to this"
                    + " release, or choose one replica with replica_num. With %s = 1 the backup"
                    + " goes on, but may be inconsistent",
                risk,
                BackupSettings.ALLOW_INCOMPLETE);
          }
          operation.warn(risk);
          return;
        }
      }
    }
  }

  private BackupPlan plan(List<FileList> lists, boolean byHost) {
    BackupPlan plan =
        new BackupPlan(
            lists,
            operation.settings().deduplicate(),
            operation.settings().checksumPrefixLength(),
            byHost);
    if (plan.entries().isEmpty()) {
      throw new EngineException(
          ErrorCode.BACKUP_IS_EMPTY,
          "the BACKUP statement selects no table or database; check its names and its"
              + " EXCEPT clauses");
    }
    operation.totals(plan.entries());
    operation.planned(operation.state().totals().storedBytes());
    return plan;
  }

  @Override
  public void runAlone() throws IOException {
    try (BackupOutput output = output()) {
      claim(output);
      BackupPlan plan;
      Optional<UUID> base;
      boolean withData = operation.settings().withData();
      if (withData) {
        source.flushInserts();
      }
      boolean throughViews =
          withData && source.routes(operation.statement().elements()).throughViews();
      try (BackupSource.Snapshot snapshot =
          new SnapshotAgreement(operation, source, Optional.empty()).take(throughViews)) {
        Listed listed = list(snapshot, "", output);
        base = listed.base();
        plan = plan(List.of(listed.files().list()), true);
        output.expect(operation.state().plannedBytes());
        output.keepOnFailure();
        if (output.isResumed()) {
          deleteUnused(output, plan); // frees their space, and their names
        }
        listed.files().write(plan.stored(), output, operation.settings().copyInside());
      }
      commit(
          output,
          plan,
          base.isEmpty()
              ? Optional.empty()
              : Optional.of(
                  new Manifest.Base(
                      operation.locations().portable(baseLocation().get()).text(), base.get())));
    }
  }

  private static void deleteUnused(BackupOutput output, BackupPlan plan) throws IOException {
    output.deleteUnused(
        plan.stored().stream().map(FileInfo::storedName).collect(Collectors.toSet()));
  }

  private Manifest.Scope scope() {
    return new Manifest.Scope(
        operation
            .request()
            .cluster()
            .map(name -> "cluster " + name)
            .orElseGet(() -> claimant.get().server()),
        operation.settings().waitForRows()
            && operation.statement().elements().stream()
                .noneMatch(
                    one -> one instanceof Backup.OfTable table && !table.partitions().isEmpty()),
        operation.state().warnings());
  }

  private void commit(BackupOutput output, BackupPlan plan, Optional<Manifest.Base> base)
      throws IOException {
    boolean usesBase = plan.entries().stream().anyMatch(file -> file.base().sizeBytes() > 0);
    Manifest manifest =
        new Manifest(
            operation.uuid(),
            Instant.ofEpochMilli(operation.time().wallMillis()),
            operation.state().id(),
            operation.settings().deduplicate(),
            base.filter(any -> usesBase),
            scope());
    if (output.isResumed()) {
      deleteUnused(output, plan);
      // Where case is ignored, a file may have lain under the spelling of an earlier attempt.
      requireWritten(plan, output.shared().orElseThrow());
    }
    // An archive would have to be unpacked again.
    if (usesBase
        && !Locations.isArchive(baseLocation().orElseThrow())
        && !base().map(Manifest.Base::uuid).equals(base.map(Manifest.Base::uuid))) {
      throw new EngineException(
          ErrorCode.WRONG_BASE_BACKUP,
          "the base backup was replaced while the increment was written; run the backup again");
    }
    operation.cancellation().check();
    long manifestBytes;
    try (Cancellation.Binding finishing = Cancellation.finishing()) {
      manifestBytes = output.commit(out -> manifest.write(out, plan.entries()));
    }
    long storedBytes = operation.state().totals().storedBytes() + manifestBytes;
    operation.stored(storedBytes, output.storedBytes(storedBytes));
  }

  @Override
  public void runAsInitiator(StageSync sync, Runnable launch) throws IOException {
    Optional<Manifest.Base> base = base();
    try (BackupOutput output = output()) {
      claim(output);
      try {
        launch.run();
        Optional<String> earlier = Preparation.earlierHost(sync);
        if (earlier.isPresent() && output.isResumed()) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "%s runs an earlier release, which cannot resume a backup; upgrade that host, or"
                  + " choose another location",
              earlier.get());
        } else if (earlier.isPresent()) {
          output.forbidResuming();
        }
        FileStore shared = output.shared().orElseThrow();
        FileListExchange exchange = new FileListExchange(sync, shared);
        BackupPlan plan =
            plan(exchange.readAll(operation.transfer()), Preparation.plansByHost(sync));
        output.keepOnFailure();
        requireOneBase(sync, sync.votes(WRITING), base.map(Manifest.Base::uuid));
        Preparation.warnings(sync).forEach(operation::warn);
        operation.collectWarnings(sync);
        exchange.clear();
        sync.decide();
        requireWritten(plan, shared);
        commit(output, plan, base);
      } catch (IOException | RuntimeException e) {
        operation.leave(sync, Optional.of(e)); // so that no host writes while the files are deleted
        throw e;
      }
    }
  }

  private static void requireOneBase(StageSync sync, List<String> votes, Optional<UUID> base) {
    for (int host = 0; host < votes.size(); host++) {
      if (!votes.get(host).equals(base.map(UUID::toString).orElse(""))) {
        throw EngineException.of(
            ErrorCode.WRONG_BASE_BACKUP,
            "%s finds a different backup at the location of the base backup; all hosts need"
                + " the same file system or bucket there",
            sync.describe(host));
      }
    }
  }

  private void requireWritten(BackupPlan plan, FileStore shared) throws IOException {
    operation
        .transfer()
        .forEach(
            plan.stored(),
            shared.parallelism(),
            (file, copier) -> {
              if (!shared.size(file.storedName()).equals(OptionalLong.of(file.storedBytes()))) {
                throw EngineException.of(
                    ErrorCode.BACKUP_DAMAGED,
                    "the backup is incomplete: no host has written %s; run the backup again",
                    shared.describe(file.storedName()));
              }
            });
  }

  @Override
  public void runAsHost(StageSync sync) throws IOException {
    try (BackupOutput output = output()) {
      if (!output.isLocked()) {
        throw EngineException.of(
            ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
            "the destination is not shared: %s does not have the lock file that the initiator"
                + " wrote; all hosts need one file system or bucket there",
            output.describe());
      }
      output.join();
      boolean throughViews = Preparation.run(operation, source, sync);
      boolean electing = Preparation.earlierHost(sync).isPresent();
      try (BackupSource.Snapshot snapshot =
          new SnapshotAgreement(operation, source, Optional.of(sync)).take(throughViews)) {
        Listed listed = list(snapshot, sync.hosts().get(sync.index()).root(), output);
        FileListExchange exchange = new FileListExchange(sync, output.shared().orElseThrow());
        output.requireLocked();
        exchange.publish(listed.files().list());
        List<FileList> lists = exchange.readAll(operation.transfer());
        BackupPlan plan = plan(lists, Preparation.plansByHost(sync));
        requireWholeTransactions(plan, snapshot);
        for (BackupPlan.Range range :
            electing ? plan.ranges(lists) : plan.rangesOf(sync.index(), lists)) {
          if (!electing
              || range.holders().get(sync.index()) && sync.elect(String.valueOf(range.index()))) {
            output.requireLocked();
            listed.files().write(range.files(), output, operation.settings().copyInside());
          }
        }
        output.flush();
        operation.publishWarnings(sync);
        sync.reach(WRITING, listed.base().map(UUID::toString).orElse(""));
      }
    }
  }
}
