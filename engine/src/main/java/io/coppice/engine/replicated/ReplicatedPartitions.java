package io.coppice.engine.replicated;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Read;
import io.coppice.engine.Replication;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.table.PartCopier;
import io.coppice.engine.table.PartIntake;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.ReplicaHooks;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.type.DataType;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.log.DetachedOriginal;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.plan.Awaited;
import io.coppice.replicated.plan.Partitions;
import io.coppice.replicated.plan.ShardMove;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.PartForms;
import io.coppice.replicated.replica.RecomputingAlters;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.SharedHolds;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.table.MutationStatus;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.replicated.znode.TableSchema;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The commands on partitions and parts of a replicated table. Thread-safe. */
public final class ReplicatedPartitions {
  private final TableState table;
  private final Replication replication;
  private final ReplicaStore store;
  private final Replica replica;
  private final ReplicatedTable protocol;
  private final Turn attaching;

  ReplicatedPartitions(
      TableState table, Replication replication, ReplicaStore store, ReplicatedTable protocol) {
    this.table = table;
    this.replication = replication;
    this.store = store;
    this.replica = protocol.tenures().replica();
    this.protocol = protocol;
    this.attaching = new Turn(replica.services().scheduler(), "attach parts");
  }

  String id(PartitionId partition) {
    if (partition instanceof PartitionId.All || partition instanceof PartitionId.Part) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "table %s: this statement does not accept %s; name one partition",
          table.name().text(),
          partition.text());
    }
    return PartitionIds.id(table.definition(), partition, table.allocator());
  }

  List<String> ids(PartitionId partition) {
    return partition instanceof PartitionId.All
        ? protocol.partitions().ids()
        : List.of(id(partition));
  }

  /** DROP and DETACH of a part, a partition or all. */
  void drop(PartitionId partition, boolean detach, boolean forced, Awaited awaited) {
    if (detach) {
      requireMutated(partition, awaited);
      Predicate<PartName> meant =
          PartitionIds.meant(table.definition(), partition, table.allocator());
      table.partSet().active().stream()
          .filter(part -> meant.test(part.name()))
          .forEach(new PartCopier(table)::requireNoPatches);
    }
    if (partition instanceof PartitionId.Part named) {
      protocol
          .partitions()
          .withForced(forced)
          .dropPart(PartitionCommands.partName(table, named.name()), detach, awaited);
    } else {
      protocol.partitions().withForced(forced).drop(ids(partition), detach, awaited);
    }
  }

  /**
   * Waits for the mutations that change rows of parts which are to leave the table: they would not
   * follow the parts.
   *
   * @throws EngineException BAD_ARGUMENTS if one is not done afterwards
   */
  void requireMutated(PartitionId partition, Awaited awaited) {
    Predicate<PartName> meant =
        PartitionIds.meant(table.definition(), partition, table.allocator());
    protocol.alters().finish(MutationEntry::changesRows, awaited.limit());
    for (MutationStatus status : protocol.mutations()) {
      if (status.entry().changesRows() && status.toDo().stream().anyMatch(meant)) {
        throw replica.error(
            ErrorCode.BAD_ARGUMENTS,
            "mutation %s has not yet changed rows of %s; wait for it, or stop it with KILL MUTATION",
            status.id(),
            partition.text());
      }
    }
  }

  /** FORGET PARTITION. */
  void forget(PartitionId partition, boolean forced) {
    protocol.partitions().withForced(forced).forget(id(partition));
  }

  /** FETCH PARTITION and FETCH PART. */
  void fetch(Alter.FetchPartition fetch, boolean forced) throws IOException {
    Replication.Place from = replication.place(fetch.from());
    Predicate<PartName> meant =
        PartitionIds.meant(table.definition(), fetch.partition(), table.allocator());
    ReplicatedTable.FetchCheck check =
        directories -> {
          Optional<TableSchema> source =
              forced
                  ? Optional.empty()
                  : Membership.find(from.ensemble().session(), from.paths())
                      .map(found -> found.schema());
          if (source.isPresent()) {
            store.betweenAlters(() -> requireReadable(source.get(), fetch.from()));
            new PartIntake(table).fetched(source.get(), directories);
          }
        };
    check.run(Map.of());
    store.expectForeignParts();
    protocol.fetchToDetached(from.ensemble().session(), from.paths(), meant, forced, check);
  }

  /** A part does not say by which keys and indexes it was written, so ATTACH could not tell. */
  private void requireReadable(TableSchema source, String path) {
    Optional<String> different;
    try {
      different =
          replica
              .schema()
              .layoutDifference(source)
              .or(() -> PartIntake.otherKeyValues(table, column -> typeIn(source, column)))
              .or(() -> clash(source));
    } catch (EngineException e) {
      throw e.within(
          ("can't compare this table's definition with that of %s; check the path. With %s"
                  + " = 1 the parts are fetched unchecked, and queries can miss rows if the keys differ")
              .formatted(path, ChangeKeys.COPPICE_ALLOW_ROW_LOSS));
    }
    if (different.isPresent()) {
      throw replica.error(
          ErrorCode.BAD_ARGUMENTS,
          "can't fetch from %s, which has a different %s; fetch into a table that is"
              + " defined like it and use INSERT SELECT, or set %s = 1 to fetch anyway, after"
              + " which queries can miss rows",
          path,
          different.get(),
          ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
    }
  }

  /**
   * A time without a zone is in that of its server, which is taken to be the column's zone here.
   */
  private Optional<DataType> typeIn(TableSchema source, String column) {
    return source
        .type(column)
        .map(
            type ->
                type.contains(
                        time -> (time.isDateTime() || time.isDateTime64()) && time.zone().isEmpty())
                    ? table.definition().column(column).orElseThrow().type()
                    : type);
  }

  /** Reads the whole definition of the source only if it matters: it may be unsupported here. */
  private Optional<String> clash(TableSchema source) {
    TableSchema own = replica.schema();
    TableDefinition definition = table.definition();
    return (definition.indexes().isEmpty() && definition.projections().isEmpty())
            || own.same(source)
        ? Optional.empty()
        : PartIntake.clash(table, source.appliedTo(table.create()), own.appliedTo(table.create()));
  }

  /** Commits directories of detached/ as an insert would; each goes when it is known to be in. */
  void attach(PartitionId partition, Map<String, Literal> settings) {
    attaching.take(
        () -> {
          try {
            AttachOnce once = new AttachOnce(table, protocol, partition, settings);
            protocol.partitions().awaitDetached(once::isInPartition);
            replica.shared().ifPresent(shared -> listSharedDetached());
            attachEach(once.choose(), once, settings);
            once.requireNoneLeft();
            return once;
          } catch (IOException e) {
            throw replica.typed(e);
          } finally {
            replica.registry().notes().release();
          }
        });
  }

  /** Brings the detached parts of a shared table here. */
  private void listSharedDetached() {
    protocol
        .tenures()
        .during(
            tenure -> {
              tenure.session().sync();
              replica.holds().mirrorDetached(tenure);
              return tenure;
            });
  }

  /** DROP DETACHED in a shared table: for all replicas, and what only this one has. */
  void dropSharedDetached(ReplicaHooks.Listing listing) {
    listSharedDetached();
    protocol
        .tenures()
        .during(
            tenure -> {
              Set<String> directories = new TreeSet<>(listing.directories());
              SharedParts.dropDetached(tenure, part -> directories.contains(part.text()));
              replica.holds().mirrorDetached(tenure);
              directories.retainAll(table.partSet().detached());
              for (String directory : directories) {
                table.partSet().dropDetached(directory);
              }
              return tenure;
            });
  }

  /** The entry of a shared table that a directory of detached/ stands for, if any. */
  private List<ListedPart> sharedEntry(String detached) {
    return replica.shared().isEmpty()
        ? List.of()
        : protocol
            .tenures()
            .during(tenure -> SharedHolds.held(tenure, Replica.partNames(List.of(detached)), true));
  }

  /** Commits a part that lies in a directory of the table, unless its id exists. */
  void adopt(PartName old, String directory, String id, int schemaVersion) throws IOException {
    PartName like =
        new PartName(old.partition(), 0, 0, PartitionCommands.attachedLevel(table, old));
    TableState.Present begun = table.present();
    NewPart part = taken(directory, like, false);
    if (store.history().version() != schemaVersion) {
      throw replica.error(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "the table was altered during its RESTORE, which is unfinished; run the RESTORE again");
    }
    store
        .commitOf(begun, ReplicatedInsert.DEFAULT)
        .run(
            List.of(
                new NewPart(directory, like, part.compact(), part.header(), List.of(id), false)));
  }

  private void attachEach(List<String> directories, AttachOnce once, Map<String, Literal> settings)
      throws IOException {
    for (String detached : directories) {
      if (replica.shared().isPresent()
          && SharedHolds.isPlaceholder(table.directory(), "detached/" + detached)) {
        throw replica.error(
            ErrorCode.CORRUPTED_DATA,
            "can't attach detached/%s, and nothing was attached: the bucket has lost its"
                + " manifest, the list of the part's files. Attach the part on a replica that has"
                + " its files, or give it up with DROP DETACHED PART",
            detached);
      }
      // All replicas would try to fetch it.
      Optional<String> damage =
          store.damage(
              "detached/" + detached,
              PartitionCommands.detachedPart(table, detached),
              Cancellation.current()::check);
      if (damage.isPresent()) {
        throw replica.error(
            ErrorCode.CORRUPTED_DATA,
            "can't attach detached/%s, and nothing was attached: %s. Attach it on a"
                + " replica that has an intact copy, or give its rows up with DROP DETACHED"
                + " PART",
            detached,
            damage.get());
      }
    }
    TableState.Present begun = table.present();
    TableSchema schema = replica.schema();
    // All copies first, so that an error of the disk mostly comes before any commit.
    List<String> copies = new ArrayList<>();
    try {
      List<NewPart> parts = new ArrayList<>();
      List<String> unlisted = new ArrayList<>();
      Runnable check = () -> requireNotRecomputed(begun);
      for (String detached : directories) {
        List<ListedPart> entry = sharedEntry(detached);
        if (entry.isEmpty()) {
          unlisted.add(detached);
        }
        PartIntake intake = new PartIntake(table, settings);
        parts.add(copyOfDetached(detached, entry, copies, intake));
        if (intake.readsDefaults()) {
          check = () -> requireSchema(schema);
        }
      }
      once.giveOrigins(unlisted);
      for (int i = 0; i < parts.size(); i++) {
        if (once.commit(
            directories.get(i),
            parts.get(i),
            commits(begun, check, original(directories.get(i), parts.get(i))))) {
          dropAttached(directories.get(i));
        }
      }
    } finally {
      deleteUnused(copies);
      pruneNotes();
    }
  }

  private Supplier<InsertCommit> commits(
      TableState.Present begun, Runnable check, Optional<DetachedOriginal> original) {
    return () -> {
      InsertCommit commit = store.commitOf(begun, ReplicatedInsert.DEFAULT, check);
      original.ifPresent(commit::attaching);
      return commit;
    };
  }

  /** Equal files that a user puts into detached/ later are no copy of a DETACH. */
  void pruneNotes() {
    Cleanup.run("delete the notes of detached parts", replica.registry().notes()::prune);
  }

  /** Empty if a shared table lists the detached part, or if that has no checksums. */
  private Optional<DetachedOriginal> original(String detached, NewPart copy) throws IOException {
    Disk files = table.directory().within("detached/" + detached);
    if (!copy.sources().isEmpty() || !files.exists(ChecksumsFile.NAME)) {
      return Optional.empty();
    }
    String checksum = PartHeader.unfrozen(files).totalChecksumHex();
    // An old server cannot read the field, so beside servers only a rewritten part is worth it.
    return replica.shard().hasServers() && checksum.equals(copy.header().totalChecksumHex())
        ? Optional.empty()
        : Optional.of(
            new DetachedOriginal(PartitionCommands.detachedPart(table, detached), checksum));
  }

  /** Asks ZooKeeper, because this replica may not have followed another's ALTER yet. */
  private void requireSchema(TableSchema schema) {
    if (protocol
        .tenures()
        .during(tenure -> Membership.find(tenure.session(), replica.paths()))
        .filter(now -> schema.same(now.schema()))
        .isEmpty()) {
      throw replica.error(
          ErrorCode.UNFINISHED,
          "the table was altered while a part that lacks one of its columns was being"
              + " attached; repeat the statement for the parts that are still detached");
    }
  }

  /** The mutation of an ALTER does not reach a part that is committed after it. */
  private void requireNotRecomputed(TableState.Present begun) {
    TableDefinition before = begun.definition();
    if (before.columns().stream().noneMatch(one -> one.defaultKind() == DefaultKind.MATERIALIZED)) {
      return;
    }
    int version = begun.history().orElseThrow().version();
    if (protocol
        .tenures()
        .during(
            tenure ->
                tenure.require(Read.data(replica.paths().metadata())).version() > version
                    && Znodes.data(tenure.session(), replica.paths().mutations()).values().stream()
                        .map(node -> MutationEntry.parse(node.text()))
                        .filter(mutation -> mutation.alterVersion() > version)
                        .flatMap(mutation -> mutation.parsedCommands().orElse(List.of()).stream())
                        .anyMatch(MutationEntry::computesColumn))) {
      throw replica.error(
          ErrorCode.UNFINISHED,
          "an ALTER has changed the values of a MATERIALIZED column meanwhile; repeat the statement for the parts that are still detached");
    }
  }

  private NewPart copyOfDetached(
      String detached, List<ListedPart> entry, List<String> copies, PartIntake intake)
      throws IOException {
    PartName old = intake.detachedName(detached);
    // 18.16 leaves the mutation in the name, which is right if there was no other since.
    boolean kept =
        store.settings().classic()
            && old.mutation() == protocol.partitions().mutationVersion(old.partition());
    PartName like =
        new PartName(
            old.partition(),
            0,
            0,
            PartitionCommands.attachedLevel(table, old),
            kept ? old.mutation() : 0);
    String directory = replica.registry().temporary("tmp_attach", old);
    copies.add(directory);
    boolean adapted =
        entry.isEmpty()
            ? intake.detached(detached, old, directory)
            : intake.detached(detached, old, directory, missedByShared(detached, intake));
    if (!adapted) {
      SecondNames.ofDirectory(table.directory(), "detached/" + detached, directory);
    }
    return taken(directory, like, true).replacing(entry);
  }

  /** The part may have come here after the ALTERs that it has missed, so its version tells them. */
  private List<Alter.Command> missedByShared(String detached, PartIntake intake)
      throws IOException {
    int version = MetadataVersionFile.of(table.directory().within("detached/" + detached));
    SchemaHistory history = store.history();
    List<Alter.Command> missed = new ArrayList<>(history.since(version));
    // The schema's history lacks MATERIALIZE COLUMN, so the mutations of the ALTERs are asked.
    List<FormerSchema> recomputing =
        protocol
            .tenures()
            .during(tenure -> RecomputingAlters.between(tenure, version, history.version()));
    List<Alter.Command> ofAlters =
        new MissedAlters(table, version, recomputing, history, table.definition())
            .recomputations(protocol.mutations().stream().map(MutationStatus::entry).toList());
    missed.addAll(intake.recomputations(detached, ofAlters));
    if (version < history.version() && !table.definition().ttl().isEmpty()) {
      missed.add(new Alter.MaterializeTtl(Optional.empty()));
    }
    return missed;
  }

  /** A part that stayed in detached/ would be attached again by a retry. */
  private void dropAttached(String detached) throws IOException {
    if (!Cleanup.run("delete detached/" + detached, () -> table.partSet().dropDetached(detached))
        && table.directory().exists("detached/" + detached)
        && !Cleanup.run(
            "delete detached/" + detached, () -> table.partSet().dropDetached(detached))) {
      throw replica.error(
          ErrorCode.UNFINISHED,
          "detached/%s was attached, but its directory could not be deleted; remove it"
              + " with DROP DETACHED PART, then repeat the statement for the parts that are"
              + " still detached",
          detached);
    }
  }

  private void deleteUnused(List<String> copies) {
    for (String directory : copies) {
      Cleanup.run("delete " + directory, () -> table.directory().deleteRecursively(directory));
    }
  }

  /** A part from elsewhere, as one of this table's version. */
  private NewPart taken(String directory, PartName like, boolean attached) throws IOException {
    Disk files = table.directory().within(directory);
    LoadedPart part =
        LoadedPart.open(
            files, like.text(), PartSetSettings.of(table.definition()).hints(), table.allocator());
    if (replica.partForms().before(PartForms.of(part))) {
      replica.log(
          Level.WARNING,
          "a part that is attached to partition %s has the forms of ClickHouse %s; replicas of earlier releases may be unable to fetch it",
          like.partition(),
          PartForms.of(part).release());
    }
    store.history().stamp(files);
    return new NewPart(directory, like, part.compact(), PartHeader.of(files), List.of(), attached);
  }

  /** REPLACE and ATTACH PARTITION FROM. */
  void copy(
      TableState from,
      Alter.ReplacePartition command,
      Map<String, Literal> settings,
      Awaited awaited)
      throws IOException {
    boolean forced = ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings);

    List<String> partitions =
        PartitionCommands.source(from, table, command).stream()
            .map(part -> part.name().partition())
            .distinct()
            .toList();
    try (Copies copies = new Copies(from, settings)) {
      protocol
          .partitions()
          .withForced(forced)
          .copyAll(partitions, from.name(), copies, command.replace(), awaited);
    }
  }

  /** MOVE PARTITION TO TABLE. */
  void move(
      PartitionId partition,
      ReplicatedPartitions to,
      Map<String, Literal> settings,
      Awaited awaited)
      throws IOException {
    boolean forced = ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings);
    String id = id(partition);
    requireMutated(partition, awaited);
    try (Copies copies = to.new Copies(table, settings)) {
      protocol.partitions().withForced(forced).move(id, to.protocol.partitions(), copies, awaited);
    }
  }

  /** MOVE PARTITION TO SHARD. */
  void moveToShard(Alter.MovePartitionToShard command, boolean dryRun, Awaited awaited)
      throws IOException {
    String id = id(command.partition());
    Replication.Place to = replication.place(command.path());
    if (!to.ensemble().equals(replica.ensemble())) {
      throw replica.error(
          ErrorCode.NOT_IMPLEMENTED,
          "can't move a partition to a shard in another ZooKeeper; copy the rows with"
              + " INSERT SELECT instead");
    }
    ShardMove move = protocol.shardMove(id, to.paths(), awaited);
    if (dryRun) {
      move.check();
    } else {
      try (Copies copies = new Copies(table, Map.of())) {
        move.run(copies);
      }
    }
  }

  /** Hard links here for the parts of another table; closing deletes those that were not used. */
  private final class Copies implements Partitions.Copying, Closeable {

    private final TableState from;
    private final Map<String, Literal> settings;
    private final List<String> directories = new ArrayList<>();

    Copies(TableState from, Map<String, Literal> settings) {
      this.from = from;
      this.settings = settings;
    }

    @Override
    public List<NewPart> of(PartName range) throws IOException {
      List<NewPart> parts = new ArrayList<>();
      try (PartSnapshot snapshot = from.completeSnapshot()) {
        PartitionCommands.checkAlike(from, table);
        for (Part part : snapshot.parts()) {
          if (VirtualParts.holds(range, part.name())
              && part.loaded().orElseThrow().rowCount() > 0) {
            String directory = replica.registry().temporary("tmp_replace_from", part.name());
            directories.add(directory);
            new PartIntake(table, settings).copy(from, part, directory, part.name());
            parts.add(
                taken(directory, PartitionCommands.copiedName(from, part.name(), table), false));
          }
        }
      }
      return parts;
    }

    @Override
    public void close() throws IOException {
      deleteUnused(directories);
    }
  }
}
