package io.coppice.engine;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.Layout;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.LoadIds;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.plan.Alters;
import io.coppice.replicated.plan.Awaited;
import io.coppice.replicated.plan.Optimizing;
import io.coppice.replicated.plan.Partitions;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.PartForms;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.table.MutationStatus;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.znode.PartHeader;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Statements on a replicated table: checked and prepared here as for any table, and committed
 * through the coordinator. No lock is held while that is waited for. Thread-safe.
 */
final class TableReplica {
  private final Table table;
  private final Replication replication;
  private final ReplicaStore store;
  private final Replica replica;
  private final ReplicatedTable protocol;
  private final Turn attaching;

  TableReplica(Table table, Table.Environment engine, Replication replication) {
    this.table = table;
    this.replication = replication;
    this.store = new ReplicaStore(table, engine, replication.config().seed());
    this.replica = replication.replica(table.entry(), store);
    this.protocol = new ReplicatedTable(replica);
    this.attaching = new Turn(replica.services().scheduler(), "attach parts");
  }

  ReplicatedTable protocol() {
    return protocol;
  }

  ReplicaStore store() {
    return store;
  }

  /** Whom a statement waits for, by one of its settings. */
  static Awaited awaited(Map<String, Literal> settings, String name) {
    Function<String, Optional<SettingValue>> value =
        key ->
            Optional.ofNullable(settings.get(key)).map(literal -> new SettingValue(key, literal));
    long who =
        value
            .apply(name)
            .or(
                () ->
                    value
                        .apply("replication_alter_partitions_sync")
                        .filter(alias -> name.equals("alter_sync")))
            .map(SettingValue::whole)
            .orElse(1L);
    Duration limit =
        value
            .apply("replication_wait_for_inactive_replica_timeout")
            .map(SettingValue::signed)
            .map(
                seconds ->
                    Duration.ofSeconds(
                        seconds < 0 ? Integer.MAX_VALUE : Math.min(seconds, Integer.MAX_VALUE)))
            .orElse(Awaited.DEFAULT.limit());
    if (who < 0 || who >= Awaited.Who.values().length) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s = %d, expected 0 (no waiting), 1 (this replica), 2 (all) or 3 (the active ones)",
          name,
          who);
    }
    return new Awaited(Awaited.Who.values()[(int) who], limit);
  }

  // Inserting

  /**
   * Commits the parts of an insert, whose paths begin with {@code temporary} and which are of a
   * history's version.
   */
  TableInsert.Committed insert(
      String temporary,
      List<WrittenPart> written,
      TableInsert.Blocks blocks,
      SchemaHistory history,
      ReplicatedInsert asked)
      throws IOException {
    List<NewPart> parts = new ArrayList<>();
    for (WrittenPart part : written) {
      int index = parts.size();
      String partition = part.name().partition();
      parts.add(
          written(
              temporary, part, history, header -> ids(blocks, index, partition, header, asked)));
    }
    InsertCommit.Result result = new InsertCommit(protocol.tenures(), asked).run(parts);
    return new TableInsert.Committed(
        result.outcomes().stream().map(outcome -> outcome.part().orElse(null)).toList(),
        result.roundTrips());
  }

  private List<String> ids(
      TableInsert.Blocks blocks,
      int index,
      String partition,
      PartHeader header,
      ReplicatedInsert asked) {
    if (blocks.ids().isEmpty()) {
      return List.of();
    }
    long number = blocks.blocks().get(index).number();
    if (protocol.tenures().replica().loader()) {
      return List.of(LoadIds.of(blocks.token().orElseThrow(), partition, number));
    }
    return DedupIds.of(
        store.settings(),
        asked.version(),
        false,
        blocks
            .token()
            .map(token -> PartHeader.tokenBlockId(partition, token, number))
            .orElseGet(() -> header.blockId(partition)),
        blocks.ids().get(index));
  }

  /** A part that an insert has written, ready to be committed. */
  NewPart written(
      String temporary,
      WrittenPart part,
      SchemaHistory history,
      Function<PartHeader, List<String>> ids)
      throws IOException {
    String directory = temporary + part.name();
    Disk files = table.directory().within(directory);
    replica.requireNotRestoredSince(history.version());
    if (history.version() > 0) {
      history.stamp(files);
    }
    PartHeader header = PartHeader.of(files);
    return new NewPart(directory, part.name(), part.compact(), header, ids.apply(header), false);
  }

  // Altering

  private static boolean ofThisReplica(Command command) {
    return command instanceof Alter.ModifySetting
        || command instanceof Alter.ResetSetting
        || command instanceof Alter.ModifyComment;
  }

  /** Changes the definition: settings and the comment here alone, as in ClickHouse. */
  void alter(List<Command> commands, Map<String, Literal> settings) {
    Awaited awaited = awaited(settings, "alter_sync");
    List<Command> own = commands.stream().filter(TableReplica::ofThisReplica).toList();
    List<Command> shared = commands.stream().filter(command -> !ofThisReplica(command)).toList();
    if (!own.isEmpty()) {
      Alteration.of(
          table.create(), commands, store.profile(), settings); // all or nothing is refused
      ReplicaSettings before = store.settings();
      store.adopt(create -> Alteration.of(create, own, store.profile(), settings).create());
      protocol.reconfigure(before);
    }
    if (shared.isEmpty()) {
      return;
    }
    if (shared.stream()
            .allMatch(
                command ->
                    command instanceof Alter.ClearElement clear
                        && clear.element() == Alter.Element.COLUMN)
        && protocol.alters().classic()) {
      for (Command command :
          Alteration.of(table.create(), shared, store.profile(), settings).mutation()) {
        Alter.ClearElement clear = (Alter.ClearElement) command;
        protocol
            .partitions()
            .clear(ids(clear.partition().orElse(new PartitionId.All())), clear.name(), awaited);
      }
      return;
    }
    // CLEAR takes its turn among the mutations; the rest holds as soon as it is committed.
    List<Command> atOnce =
        shared.stream().filter(command -> !(command instanceof Alter.ClearElement)).toList();
    if (atOnce.stream().anyMatch(RowRules::waits)) {
      protocol
          .alters()
          .finish(
              mutation ->
                  RowRules.affecting(
                          table.definition(), atOnce, mutation.parsedCommands().orElse(List.of()))
                      .isPresent(),
              awaited.limit());
    }
    protocol
        .alters()
        .run(
            unfinished -> {
              Alteration alteration =
                  Alteration.of(table.create(), shared, store.profile(), settings);
              unfinished.forEach(
                  (id, mutation) ->
                      table
                          .mutating()
                          .refuseAffected(atOnce, id, mutation.parsedCommands().orElse(List.of())));
              table.requireConvertible(alteration);
              table.requireColumnsLeft(alteration);
              return new Alters.Change(alteration.create(), alteration.mutation());
            },
            awaited);
  }

  /** Begins a mutation of rows. */
  void mutate(List<Command> commands, Awaited awaited) {
    protocol
        .alters()
        .run(
            unfinished -> {
              table.checkRows(commands);
              return new Alters.Change(table.create(), commands, partitions(commands));
            },
            awaited);
  }

  /** The partitions that commands name with IN PARTITION; empty if one is about the whole table. */
  private Optional<Set<String>> partitions(List<Command> commands) {
    Set<String> ids = new TreeSet<>();
    for (Command command : commands) {
      Optional<PartitionId> named =
          TableMutations.partition(command)
              .filter(one -> !(one instanceof PartitionId.All || one instanceof PartitionId.Part));
      if (named.isEmpty()) {
        return Optional.empty();
      }
      ids.add(id(named.get()));
    }
    return Optional.of(ids);
  }

  /** The mutations, as system.mutations tells of them. */
  List<MutationInfo> mutations() {
    return protocol.mutations().stream().map(TableReplica::info).toList();
  }

  private static MutationInfo info(MutationStatus status) {
    MutationEntry entry = status.entry();
    return new MutationInfo(
        status.id(),
        entry.blockNumbers(),
        Instant.ofEpochSecond(entry.createTimeSeconds()),
        entry
            .parsedCommands()
            .map(all -> all.stream().map(command -> "(" + command.text() + ")").toList())
            .orElse(List.of(entry.commands())),
        status.inProgress(),
        status.toDo(),
        status
            .failed()
            .flatMap(
                failed ->
                    failed
                        .failure()
                        .map(
                            why ->
                                new MutationInfo.Failure(
                                    ((Action.MutatePart) failed.entry().action()).source(),
                                    failed.failureMillis(),
                                    why.code(),
                                    why.getMessage()))));
  }

  /** OPTIMIZE. */
  Optional<String> optimize(OptimizeOptions options, Awaited awaited) {
    table.merging().requireAllowed(options);
    List<String> by = options.deduplicateBy();
    boolean all = by.size() == table.definition().storedColumns().size();
    return new Optimizing(
            options.partition(),
            options.last(),
            options.skipMerged(),
            !by.isEmpty(),
            all ? List.of() : by,
            options.cleanup())
        .run(protocol.tenures(), awaited);
  }

  // Partitions

  private String id(PartitionId partition) {
    if (partition instanceof PartitionId.All || partition instanceof PartitionId.Part) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "table %s: expected one partition, found %s",
          table.name().text(),
          partition.text());
    }
    return PartitionIds.id(table.definition(), partition, table.allocator());
  }

  private List<String> ids(PartitionId partition) {
    return partition instanceof PartitionId.All
        ? protocol.partitions().ids()
        : List.of(id(partition));
  }

  /** DROP and DETACH of a part, a partition or all. */
  void drop(PartitionId partition, boolean detach, Awaited awaited) {
    if (detach) {
      requireMutated(partition, awaited);
    }
    if (partition instanceof PartitionId.Part named) {
      protocol
          .partitions()
          .dropPart(PartitionCommands.partName(table, named.name()), detach, awaited);
    } else {
      protocol.partitions().drop(ids(partition), detach, awaited);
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
    Predicate<MutationEntry> ofRows =
        entry ->
            entry
                .parsedCommands()
                .map(
                    all ->
                        all.stream()
                            .anyMatch(c -> c instanceof Alter.Delete || c instanceof Alter.Update))
                .orElse(true);
    protocol.alters().finish(ofRows, awaited.limit());
    for (MutationStatus status : protocol.mutations()) {
      if (ofRows.test(status.entry()) && status.toDo().stream().anyMatch(meant)) {
        throw replica.error(
            ErrorCode.BAD_ARGUMENTS,
            "mutation %s has yet to change rows of %s; wait for it, or end it by KILL MUTATION",
            status.id(),
            partition.text());
      }
    }
  }

  /** FORGET PARTITION. */
  void forget(PartitionId partition) {
    protocol.partitions().forget(id(partition));
  }

  /** FETCH PARTITION and FETCH PART. */
  void fetch(Alter.FetchPartition fetch) throws IOException {
    Replication.Place from = replication.place(fetch.from());
    protocol.fetchToDetached(
        from.ensemble().session(),
        from.paths(),
        PartitionIds.meant(table.definition(), fetch.partition(), table.allocator()));
  }

  /** Commits directories of detached/ as an insert would; each goes when it is known to be in. */
  void attach(Listing listing) {
    attaching.take(
        () -> {
          try {
            protocol.partitions().awaitAttached();
            attachEach(listing.directories());
            return listing;
          } catch (IOException e) {
            throw replica.typed(e);
          }
        });
  }

  /** Says what is to be attached, when no other statement is attaching. */
  interface Listing {
    List<String> directories() throws IOException;
  }

  /** Commits parts that lie in directories of the table, one after the other. */
  void adopt(Map<PartName, String> parts) throws IOException {
    for (Map.Entry<PartName, String> part : parts.entrySet()) {
      PartName like =
          new PartName(
              part.getKey().partition(),
              0,
              0,
              PartitionCommands.attachedLevel(table, part.getKey()));
      new InsertCommit(protocol.tenures(), ReplicatedInsert.DEFAULT)
          .run(List.of(taken(part.getValue(), like, false)));
    }
  }

  private void attachEach(List<String> directories) throws IOException {
    for (String detached : directories) {
      // All replicas would try to fetch it.
      Optional<String> damage =
          store.damage(
              "detached/" + detached,
              PartitionCommands.detachedPart(table, detached),
              Cancellation.current()::check);
      if (damage.isPresent()) {
        throw replica.error(
            ErrorCode.CORRUPTED_DATA,
            "can't attach detached/%s, and nothing was attached: %s",
            detached,
            damage.get());
      }
    }
    for (String detached : directories) {
      PartName old = PartitionCommands.detachedPart(table, detached);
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
      try {
        if (!new PartAdaptation(table).detached(detached, old, directory)) {
          SecondNames.ofDirectory(table.directory(), "detached/" + detached, directory);
        }
        new InsertCommit(protocol.tenures(), ReplicatedInsert.DEFAULT)
            .run(List.of(taken(directory, like, true)));
        table.partSet().dropDetached(detached);
      } finally {
        table.directory().deleteRecursively(directory);
      }
    }
  }

  /** A part from elsewhere, as one of this table's version. */
  private NewPart taken(String directory, PartName like, boolean attached) throws IOException {
    Disk files = table.directory().within(directory);
    LoadedPart part =
        LoadedPart.open(
            files, like.text(), PartSetSettings.of(table.definition()).hints(), table.allocator());
    if (part.markFormat().rows() && !table.definition().settings().adaptive()) {
      throw replica.error(
          ErrorCode.BAD_ARGUMENTS,
          "can't take a part of partition %s: it has adaptive granularity, the table has not, and old replicas could not read it; say INSERT SELECT",
          like.partition());
    }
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
  void copy(Disk root, Table from, Alter.ReplacePartition command, Awaited awaited)
      throws IOException {
    from.replicated().ifPresent(source -> source.requireMutated(command.partition(), awaited));
    for (String partition :
        PartitionCommands.source(from, table, command).stream()
            .map(part -> part.name().partition())
            .distinct()
            .toList()) {
      try (Copies copies = new Copies(root, from)) {
        protocol.partitions().copy(partition, from.name(), copies, command.replace(), awaited);
      }
    }
  }

  /** MOVE PARTITION TO TABLE. */
  void move(Disk root, PartitionId partition, TableReplica to, Awaited awaited) throws IOException {
    String id = id(partition);
    requireMutated(partition, awaited);
    try (Copies copies = to.new Copies(root, table)) {
      protocol.partitions().move(id, to.protocol.partitions(), copies, awaited);
    }
  }

  /** Second names here for the parts of another table; closing deletes those that were not used. */
  private final class Copies implements Partitions.Copying, Closeable {
    private final Disk root;
    private final Table from;
    private final List<String> directories = new ArrayList<>();

    Copies(Disk root, Table from) {
      this.root = root;
      this.from = from;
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
            from.copy(part, root, Layout.store(table.uuid()) + "/" + directory);
            new PartAdaptation(table).copied(from, directory, part.name());
            parts.add(taken(directory, part.name(), false));
          }
        }
      }
      return parts;
    }

    @Override
    public void close() throws IOException {
      for (String directory : directories) {
        table.directory().deleteRecursively(directory);
      }
    }
  }
}
