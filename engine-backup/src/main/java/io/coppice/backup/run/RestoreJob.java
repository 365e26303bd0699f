package io.coppice.backup.run;

import io.coppice.backup.cluster.Participant;
import io.coppice.backup.cluster.StageSync;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.manifest.BackupChain;
import io.coppice.backup.manifest.Copier;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.ObjectDisk;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.TtlFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The steps of a RESTORE. All files are copied to the engine's disks and verified before anything
 * is created, on any host. In a cluster the hosts go through these stages:
 *
 * <pre>
 * finding tables in backup   the vote has the backup's UUID, and those of existing replicated tables
 * checking tables            the tables can be created or filled
 * checking files             the host has staged its parts; one elected replica stages a table's
 * creating tables            a host that knows the stages with a star votes its last round
 * filling sources N *        the tables of round N have their parts, for the lookups of later ones
 * inserting data to tables
 * fetching parts *           each replica has the parts
 * finalizing tables          each host has ended the durable record
 * completed
 * </pre>
 *
 * A RESTORE that is run again copies neither the files that are still staged, nor the parts that a
 * table has got.
 */
record RestoreJob(Operation operation, RestoreTarget target) implements Job {
  private static final String FINDING = "finding tables in backup";
  private static final String COMPLETED = "completed";
  private static final String FILLING_SOURCES = "filling sources";
  private static final String FETCHING = "fetching parts";
  private static final String BACKUP = "the backup";
  private static final int MAX_RECORDED_CHARS = 1000;

  @Override
  public void runAlone() throws IOException {
    restore(Optional.empty());
  }

  @Override
  public void runAsHost(StageSync sync) throws IOException {
    restore(Optional.of(sync));
    operation.publishWarnings(sync);
    sync.reach(COMPLETED, "");
  }

  @Override
  public void runAsInitiator(StageSync sync, Runnable launch) throws IOException {
    try (BackupChain chain = open()) {
      operation.totals(chain.filesBelow(""));
      warnOfGaps(chain);
    }
    launch.run();
    sync.await(COMPLETED);
    operation.collectWarnings(sync);
    sync.decide();
  }

  private void warnOfGaps(BackupChain chain) {
    chain
        .manifest()
        .scope()
        .warnings()
        .forEach(warning -> operation.warn("when the backup was made: " + warning));
  }

  private BackupChain open() throws IOException {
    Backup statement = operation.statement();
    return BackupChain.open(operation.locations(), statement.location(), statement.base());
  }

  private void restore(Optional<StageSync> sync) throws IOException {
    try (RestoreTarget.Staging staging = target.staging(operation.locations().scratch())) {
      restore(sync, staging);
    }
  }

  private void restore(Optional<StageSync> sync, RestoreTarget.Staging staging) throws IOException {
    Consumer<String> barrier = stage -> sync.ifPresent(hosts -> hosts.barrier(stage, ""));
    RestorePlan plan;
    UUID backup;
    Map<TableName, List<RestoreTarget.StagedPart>> staged;
    try (BackupChain chain = open()) {
      operation.totals(chain.filesBelow(""));
      if (sync.isEmpty()) {
        warnOfGaps(chain);
      }
      plan = plan(chain, sync);
      backup = chain.manifest().uuid();
      if (sync.isPresent()) {
        volunteer(plan, sync.get(), staging);
      }
      barrier.accept("checking tables");
      staged = stage(chain, filledHere(plan, sync), staging);
    }
    if (!operation.settings().allowLagging()) {
      refuseLagging(plan, staged.keySet());
    }
    List<RestorePlan.TablePlan> resumedWithoutParts =
        plan.tables.stream()
            .filter(one -> one.parts().isEmpty() && one.producers().isPresent())
            .filter(one -> target.hasRecord(one.table()))
            .toList();
    RestoreTarget.Statement statement = recorded(backup, plan, staged.keySet(), sync.isPresent());
    target.checkResumed(statement);
    String vote = EndedRun.vote(target, statement.id(), plan.tables, staged, sync.isPresent());
    EndedRun.refuseRepeat(
        sync.map(hosts -> hosts.barrier("checking files", vote)).orElse(List.of(vote)));
    operation.cancellation().check();
    try (Cancellation.Binding finishing = Cancellation.finishing();
        RestoreTarget.Progress progress = target.begin(statement)) {
      create(plan, statement, progress);
      SortedMap<Integer, List<RestorePlan.TablePlan>> rounds = plan.lookups().rounds();
      String ownLast = String.valueOf(rounds.lastKey());
      List<String> lastRounds =
          sync.map(hosts -> hosts.barrier("creating tables", ownLast)).orElse(List.of(ownLast));
      boolean allKnowStages = !lastRounds.contains("");
      int lastRound =
          allKnowStages
              ? lastRounds.stream().mapToInt(Integer::parseInt).max().orElseThrow()
              : rounds.lastKey();
      List<RestorePlan.TablePlan> whole = new ArrayList<>();
      for (int round = 0; round <= lastRound; round++) {
        List<RestorePlan.TablePlan> tables = rounds.getOrDefault(round, List.of());
        fill(plan, tables, staged, whole, progress);
        if (allKnowStages && round < lastRound) {
          barrier.accept(FILLING_SOURCES + " " + round);
          tables.stream().filter(one -> !isFilledHere(one, staged)).forEach(whole::add);
        }
      }
      warnOfEarlyInserts(resumedWithoutParts); // now that a replica has fetched them
      barrier.accept("inserting data to tables");
      awaitReplicas(plan.tables);
      progress.requireNoDrops();
      if (allKnowStages) {
        barrier.accept(FETCHING); // the first host ends the record for all replicas
      }
      progress.complete();
      barrier.accept("finalizing tables");
      cleanUp(progress);
      plan.tables.stream()
          .filter(one -> !one.parts().isEmpty())
          .forEach(one -> staging.forget(one.table()));
    }
  }

  /** Runs before the first change. An unfinished restore may always go on, with a warning. */
  private void refuseLagging(RestorePlan plan, Set<TableName> filledHere) throws IOException {
    for (RestorePlan.TablePlan one : plan.tables) {
      boolean forgetting =
          one.parts().isEmpty() ? one.producers().isPresent() : filledHere.contains(one.source());
      if (!forgetting || one.table().mustBeEmpty() || target.hasRecord(one.table())) {
        continue;
      }
      TableName name = one.table().create().name();
      try {
        awaitStaleIds(one.table(), !one.parts().isEmpty());
      } catch (EngineException e) {
        rethrowUnlessLag(e);
        throw EngineException.of(
            ErrorCode.CANNOT_RESTORE_TABLE,
            "this replica of table %s is lagging, so it could keep the deduplication ids of"
                + " deleted rows and drop inserts that are sent again. Nothing was restored. Wait"
                + " for its mutations or run SYSTEM SYNC REPLICA, and then repeat the RESTORE. Set"
                + " %s = 1 only to accept that risk. The wait for the replica ended with: %s",
            name.text(),
            BackupSettings.ALLOW_LAGGING,
            e.getMessage());
      }
    }
  }

  private void awaitStaleIds(RestoreTarget.Wanted table, boolean withParts) throws IOException {
    if (!target.mayKeepStaleIds(table, withParts)) {
      return;
    }
    try {
      target.awaitDeletes(table.create().name());
    } catch (EngineException e) {
      rethrowUnlessLag(e);
      if (target.mayKeepStaleIds(table, withParts)) { // the work that is left may be harmless
        throw e;
      }
    }
  }

  /** A table that gets no parts stays open, so it may have got rows since an interrupted run. */
  private void warnOfEarlyInserts(List<RestorePlan.TablePlan> resumed) {
    for (RestorePlan.TablePlan one : resumed) {
      if (target.hasRows(one.table())) {
        operation.warn(
            "table %s keeps its deduplication ids and producer positions, because it has rows; if it was empty when the unfinished RESTORE began, it may drop inserts that are sent again"
                .formatted(one.table().create().name().text()));
      }
    }
  }

  /** An error would ask for another run, which doubles the parts whose receipts are deleted. */
  private void cleanUp(RestoreTarget.Progress progress) {
    try {
      progress.cleanUp();
    } catch (IOException | EngineException e) {
      operation.warn(
          "all rows are restored, but another RESTORE of this backup may skip them until SYSTEM ABANDON RESTORE has named their tables: "
              + IoFailures.describe(e));
    }
  }

  private RestoreTarget.Statement recorded(
      UUID backup, RestorePlan plan, Set<TableName> filledHere, boolean onCluster) {
    Backup given = operation.statement();
    Map<String, Literal> settings = operation.settings().ofHosts(true);
    settings.remove("id");
    String text =
        new Backup(
                true,
                given.elements(),
                given.location().withoutKeys(),
                given.base().map(BackupLocation::withoutKeys),
                settings,
                false,
                Optional.empty())
            .text(onCluster ? " ON CLUSTER …" : "");
    boolean withData = operation.settings().withData();
    return new RestoreTarget.Statement(
        Votes.hash(
            backup
                + " "
                + withData
                + " "
                + given.elements().stream().map(Backup.Element::text).toList()),
        given.location().toString(),
        text.length() > MAX_RECORDED_CHARS ? text.substring(0, MAX_RECORDED_CHARS) + "…" : text,
        withData,
        plan.tables.stream()
            .map(one -> plan.share(one, filledHere.contains(one.source())))
            .toList());
  }

  private void create(
      RestorePlan plan, RestoreTarget.Statement statement, RestoreTarget.Progress progress)
      throws IOException {
    plan.systemSteps.forEach(Runnable::run); // so that no table is there without its policies
    target.copyRestrictions(plan.newNames());
    plan.databases.forEach(target::createDatabase);
    for (RestoreTarget.Share one : statement.tables()) {
      target.createTable(one.table().create());
      progress.created(one);
    }
    plan.others.forEach(target::keepDefinition);
    progress.createdAll();
  }

  /**
   * @param whole the tables that have got all parts, and do not serve lookups yet; it is updated
   */
  private void fill(
      RestorePlan plan,
      List<RestorePlan.TablePlan> tables,
      Map<TableName, List<RestoreTarget.StagedPart>> staged,
      List<RestorePlan.TablePlan> whole,
      RestoreTarget.Progress progress)
      throws IOException {
    for (RestorePlan.TablePlan one : tables) {
      operation.cancellation().check();
      boolean filling = staged.containsKey(one.source());
      Optional<RestoreTarget.Producers> producers =
          one.producers().filter(any -> isFilledHere(one, staged));
      if (filling) {
        if (one.looksUp()) {
          awaitReplicas(whole);
          whole.forEach(source -> progress.filled(source.table()));
          whole.clear();
        }
        if (one.mutationLooksUp()) {
          plan.lookups().restoredSources(one).forEach(target::reloadDictionary);
        }
        if (!one.table().mustBeEmpty()) {
          awaitDeletes(one.table().create().name());
        }
        target.beginProducers(one.table(), producers.orElseThrow(), true, operation::warn);
        requireSkipped(one, staged.get(one.source()));
        target.fill(one.table(), staged.get(one.source()), operation.locations().scratch());
      } else if (producers.isPresent()) {
        fillWithoutParts(one.table(), producers.get());
      }
      if (producers.isPresent()) {
        target.restoreProducers(one.table(), producers.get());
        whole.add(one);
      }
    }
  }

  private static boolean isFilledHere(
      RestorePlan.TablePlan one, Map<TableName, List<RestoreTarget.StagedPart>> staged) {
    return staged.containsKey(one.source()) || one.parts().isEmpty();
  }

  /** An error would leave the restore unfinished, which can stop the inserts of all replicas. */
  private void fillWithoutParts(RestoreTarget.Wanted table, RestoreTarget.Producers producers)
      throws IOException {
    try {
      target.awaitDeletes(table.create().name());
      target.beginProducers(table, producers, false, operation::warn);
      target.fillWithoutParts(table);
    } catch (EngineException e) {
      rethrowUnlessLag(e);
      operation.warn(
          "table %s keeps its deduplication ids and producer positions, because it lags; if it should be empty, wait for its mutations or run SYSTEM SYNC REPLICA, and restore it again before inserts are sent again: %s"
              .formatted(table.create().name().text(), e.getMessage()));
    }
  }

  private void awaitDeletes(TableName table) throws IOException {
    try {
      target.awaitDeletes(table);
    } catch (EngineException e) {
      rethrowUnlessLag(e);
      operation.warn(
          "table %s keeps its deduplication ids and producer positions for rows that it has yet to delete, so it may drop inserts that are sent again: %s"
              .formatted(table.text(), e.getMessage()));
    }
  }

  private void rethrowUnlessLag(EngineException e) {
    operation.cancellation().check();
    if (e.code() != ErrorCode.TIMEOUT_EXCEEDED && e.code() != ErrorCode.ABORTED) {
      throw e;
    }
  }

  /** The parts that were not staged because the table had them may have been dropped since. */
  private void requireSkipped(RestorePlan.TablePlan one, List<RestoreTarget.StagedPart> staged)
      throws IOException {
    Set<String> skipped = new HashSet<>(one.partNames());
    staged.forEach(part -> skipped.remove(part.name().text()));
    if (!skipped.isEmpty() && !target.added(one.table()).containsAll(skipped)) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s has meanwhile lost parts that an earlier run of this RESTORE added;"
              + " run the statement again",
          one.table().create().name().text());
    }
  }

  private void awaitReplicas(List<RestorePlan.TablePlan> tables) {
    for (RestorePlan.TablePlan one : tables) {
      if (one.replicaOf().isPresent() && !one.parts().isEmpty()) {
        target.awaitReplica(one.table().create().name());
      }
    }
  }

  private RestorePlan plan(BackupChain chain, Optional<StageSync> sync) throws IOException {
    List<Participant> hosts = sync.map(StageSync::hosts).orElse(List.of(new Participant("", 1, 1)));
    BackupContents contents =
        new BackupContents(
            chain,
            operation.transfer(),
            operation.settings(),
            hosts.get(sync.map(StageSync::index).orElse(0)),
            hosts.stream().map(Participant::shard).distinct().count());
    RestorePlan plan = new RestorePlan(operation, target, contents);
    List<Function<String, Optional<String>>> votes = new ArrayList<>();
    if (sync.isPresent()) {
      String uuid = chain.manifest().uuid().toString();
      Map<String, String> own = plan.existingUuids();
      own.put(BACKUP, uuid);
      int shard = hosts.get(sync.get().index()).shard();
      List<String> all = sync.get().barrier(FINDING, Votes.text(own));
      for (int host = 0; host < all.size(); host++) {
        Function<String, Optional<String>> vote = Votes.parse(all.get(host));
        if (!vote.apply(BACKUP).equals(Optional.of(uuid))) {
          throw EngineException.of(
              ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
              "the backup's location is not shared: %s finds a different backup at %s; all"
                  + " hosts need the same file system or bucket there",
              sync.get().describe(host),
              chain.describe());
        }
        if (hosts.get(host).shard() == shard) {
          votes.add(vote);
        }
      }
    }
    plan.check(
        name -> votes.stream().flatMap(vote -> vote.apply(name).stream()).findFirst(),
        sync.isPresent() && !operation.settings().oneReplica());
    plan.systemSteps.addAll(new SystemRestore(operation, target, contents, withheld(sync)).plan());
    return plan;
  }

  /**
   * An initiator of an earlier release has not checked the user's grants, and so permits nothing.
   */
  private String withheld(Optional<StageSync> sync) {
    return sync.isEmpty()
        ? operation.settings().withheld()
        : sync.get()
            .initiatorsVote(Job.CHECKING_RIGHTS)
            .orElse(BackupSettings.ACCESS + " " + BackupSettings.FUNCTION);
  }

  /** Shards of the backup that are restored into one replicated table each bring their rows. */
  private static Optional<String> work(RestorePlan.TablePlan one) {
    return one.replicaOf().map(path -> Votes.hash(path + " " + one.table().key()));
  }

  /** A replica that has files of an earlier run stands for election before the others do. */
  private static void volunteer(RestorePlan plan, StageSync sync, RestoreTarget.Staging staging)
      throws IOException {
    for (RestorePlan.TablePlan one : plan.tables) {
      if (!one.parts().isEmpty() && work(one).isPresent() && staging.hasKept(one.table())) {
        sync.elect(work(one).get());
      }
    }
  }

  /** The tables that this host adds parts to. The other replicas of a table fetch them. */
  private static List<RestorePlan.TablePlan> filledHere(
      RestorePlan plan, Optional<StageSync> sync) {
    Set<String> places = new HashSet<>();
    List<RestorePlan.TablePlan> filled = new ArrayList<>();
    for (RestorePlan.TablePlan one : plan.tables) {
      Optional<String> work = work(one);
      if (!one.parts().isEmpty()
          && (work.isEmpty()
              || (places.add(work.get()) && sync.map(all -> all.elect(work.get())).orElse(true)))) {
        filled.add(one);
      }
    }
    return filled;
  }

  /** A file of the backup, and the directory that its part is staged in. */
  private record Copy(
      TableName table, FileInfo file, int partLength, RestoreTarget.Staging.Place place) {
    String name() {
      return place.path() + file.name().substring(partLength);
    }

    /** Whether an earlier run has staged a file of this name. */
    boolean isThere() throws IOException {
      return place.resumed() && place.scratch().disk().exists(name());
    }
  }

  private Map<TableName, List<RestoreTarget.StagedPart>> stage(
      BackupChain chain, List<RestorePlan.TablePlan> tables, RestoreTarget.Staging staging)
      throws IOException {
    Map<Scratch, List<Copy>> copies = new LinkedHashMap<>();
    Map<TableName, List<RestoreTarget.StagedPart>> staged = new HashMap<>();

    for (RestorePlan.TablePlan table : tables) {
      List<RestoreTarget.StagedPart> parts = new ArrayList<>();
      staged.put(table.source(), parts);
      Set<String> added = target.added(table.table());
      refuseRemovedParts(table); // afterwards, so that it sees each removal that the set shows
      for (RestorePlan.Part part : table.parts()) {
        if (added.contains(part.name().text())) {
          continue;
        }
        requireMetadata(chain, part.directory());
        List<FileInfo> files = chain.filesBelow(part.directory());
        RestoreTarget.Staging.Place place =
            place(
                staging,
                table.table(),
                part,
                (long) sizeBytes(files.stream()),
                () -> ttl(chain, part));
        Scratch scratch = place.scratch();
        parts.add(
            new RestoreTarget.StagedPart(
                part.name(), place.path(), part.pending(), Optional.of(scratch)));
        for (FileInfo file : files) {
          copies
              .computeIfAbsent(scratch, any -> new ArrayList<>())
              .add(new Copy(table.source(), file, part.directory().length(), place));
        }
      }
    }
    long plannedBytes = 0;
    for (Map.Entry<Scratch, List<Copy>> onDisk : copies.entrySet()) {
      plannedBytes += requireSpace(onDisk.getValue(), onDisk.getKey().disk());
    }
    operation.planned(plannedBytes);
    for (Map.Entry<Scratch, List<Copy>> onDisk : copies.entrySet()) {
      DirectoryStore store =
          new DirectoryStore(onDisk.getKey().disk(), "", operation.settings().durable());
      boolean inside =
          operation.settings().copyInside() && onDisk.getKey().disk() instanceof ObjectDisk;
      operation
          .transfer()
          .forEachFile(
              onDisk.getValue(),
              copy -> copy.file().content().sizeBytes(),
              Math.min(chain.parallelism(), store.parallelism()),
              (copy, copier) -> {
                if (!keep(copy, store, copier) && (!inside || !copyInside(chain, copy, store))) {
                  copy(chain, copy, store, copier);
                }
              });
      for (Copy copy : onDisk.getValue()) {
        if (copy.place().resumed()) {
          store.noteName(copy.name());
        }
      }
      store.syncNames();
    }
    return staged;
  }

  private void refuseRemovedParts(RestorePlan.TablePlan table) throws IOException {
    try {
      if (!operation.settings().allowRemovedParts()) {
        target.checkRemovedParts(table.table(), table.partNames());
      }
    } catch (EngineException e) {
      throw e.within(RestorePlan.nothingRestored(table.source()));
    }
  }

  private RestoreTarget.Staging.Place place(
      RestoreTarget.Staging staging,
      RestoreTarget.Wanted table,
      RestorePlan.Part part,
      long sizeBytes,
      RestoreTarget.Staging.Times times)
      throws IOException {
    if (operation.settings().resumable()) {
      return staging.lastingPlace(table, Votes.hash(part.directory()), sizeBytes, times);
    }
    Scratch scratch = staging.place(table, sizeBytes, times);
    return new RestoreTarget.Staging.Place(scratch, scratch.newPath(), false);
  }

  /** Keeps a file of an earlier run if it is right, and else deletes it. */
  private boolean keep(Copy copy, FileStore store, Copier copier) throws IOException {
    if (!copy.place().resumed()) {
      return false;
    }
    store.delete(copy.name() + AtomicFile.TEMPORARY_SUFFIX);
    if (copy.isThere()
        && operation.transfer().holds(store, copy.name(), copy.file().content(), copier)) {
      return true;
    }
    store.delete(copy.name());
    return false;
  }

  /** A double, because the sizes in a manifest may be anything. */
  private static double sizeBytes(Stream<FileInfo> files) {
    return files.mapToDouble(file -> file.content().sizeBytes()).sum();
  }

  private Optional<TtlFile> ttl(BackupChain chain, RestorePlan.Part part) throws IOException {
    Optional<FileInfo> file = chain.find(part.directory() + "/" + TtlFile.NAME);
    return file.isEmpty()
        ? Optional.empty()
        : Optional.of(
            TtlFile.read(
                operation.transfer().with(copier -> chain.bytes(file.get(), copier)),
                file.get().name()));
  }

  private boolean copyInside(BackupChain chain, Copy copy, FileStore store) throws IOException {
    long sizeBytes = copy.file().content().sizeBytes();
    return sizeBytes >= Transfer.MIN_INSIDE_BYTES
        && !copy.file().file().equals(ChecksumsFile.NAME)
        && operation
            .transfer()
            .copyInside(chain.stored(copy.file()), sizeBytes, store, copy.name());
  }

  private static void requireMetadata(BackupChain chain, String part) {
    for (String file : List.of(ChecksumsFile.NAME, "columns.txt")) {
      if (chain.find(part + "/" + file).isEmpty()) {
        throw EngineException.of(
            ErrorCode.BACKUP_DAMAGED,
            "the manifest of %s does not list %s/%s; the backup is damaged, so restore another",
            chain.describe(),
            part,
            file);
      }
    }
  }

  /** Returns the size of the files. */
  private static long requireSpace(List<Copy> copies, Disk disk) throws IOException {
    double bytes = sizeBytes(copies.stream().map(Copy::file));
    double missingBytes = bytes;
    for (Copy copy : copies) {
      missingBytes -= copy.isThere() ? copy.file().content().sizeBytes() : 0;
    }
    if (missingBytes > disk.freeBytes()) {
      throw EngineException.of(
          ErrorCode.NOT_ENOUGH_SPACE,
          "the restore needs %d bytes, and %s has %d free; free some space, and run the"
              + " RESTORE again",
          (long) missingBytes,
          disk.describe(""),
          disk.freeBytes());
    }
    return (long) bytes;
  }

  private void copy(BackupChain chain, Copy copy, FileStore store, Copier copier)
      throws IOException {
    FileInfo file = copy.file();

    long sizeBytes = file.content().sizeBytes();
    // A later run trusts a file that has its name, so the file gets it after its sync.
    try (FileStore.Output out =
        operation.settings().resumable()
            ? store.createAtomically(
                copy.name(), copy.name() + AtomicFile.TEMPORARY_SUFFIX, sizeBytes)
            : store.create(copy.name(), sizeBytes)) {
      chain.read(file, copier, operation.transfer().counting(out::write));
      if (file.file().equals(ChecksumsFile.NAME)) {
        chain.requireWholePart(file, copier);
      }
      out.finish();
    } catch (EngineException e) {
      throw e.within(RestorePlan.nothingRestored(copy.table()));
    }
  }
}
