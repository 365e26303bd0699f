package io.coppice.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Mutations.Mutation;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.LoadReport;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartCleaner;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.restore.RestorePhase;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.ipc.ArrowReader;

/**
 * A MergeTree table of an {@link Engine}.
 *
 * <pre>{@code
 * InsertResult inserted = table.insert(batch);
 * try (BatchStream batches = table.scan().columns("id").where("id > 5").open(allocator)) {
 *   while (batches.next()) { … batches.batch() … }
 * }
 * }</pre>
 *
 * <p>Thread-safe. What was begun while the table was there ends as it would have: a scan goes on
 * over its snapshot when the table is dropped. What begins afterwards is refused by an error.
 */
public final class Table {
  private static final int MOST_CLEANED = 64;

  private final Disk directory;
  private final BufferAllocator allocator;
  private final BufferAllocator backgroundAllocator;
  private final ExecutorService executor;
  private final int threads;
  private final ArrivingParts arriving = new ArrivingParts();
  private final MarkCache marks;
  private final boolean readOnly;
  private final Durability durability;
  private final TableSettings.Profile profile;
  private final PartSet parts;
  private final PartCleaner cleaner;
  private final TimeSource time;
  private final EngineStatistics statistics;
  private final AsyncInserts asyncInserts;
  private final Function<TableName, List<String>> viewsFedBy;
  private final BackgroundPool background;
  private final TableMerges merges;
  private final Mutations mutations;
  private final TableMutations mutating;
  private final TableUpdates updates;
  private final boolean ofReplicatedEngine;
  private final Optional<TableReplica> replicated;

  /** Whether a restore was unfinished when a table was opened that cannot continue it. */
  private final boolean halfRestored;

  private final AtomicLong lastBlock = new AtomicLong();
  private final AtomicLong inserts = new AtomicLong();

  /** Merges whose result is about to be a part, by its name. */
  private final Map<PartName, MergeRun> committing = new ConcurrentHashMap<>();

  /** Guards itself. */
  private final DeduplicationLog deduplication;

  /**
   * Shared by those who add parts, held alone by those who change or take away parts that are
   * there. Before {@code lock} and before the engine's.
   */
  private final ReentrantReadWriteLock commits = new ReentrantReadWriteLock(true);

  private final ReentrantLock lock = new ReentrantLock();

  @GuardedBy("lock")
  private TableEntry entry;

  @GuardedBy("lock")
  private TableDefinition definition;

  /** Null unless the table is of a Replicated engine. */
  @GuardedBy("lock")
  private SchemaHistory history;

  /** How often parts have gone from one definition to another. */
  @GuardedBy("lock")
  private long dataVersion;

  @GuardedBy("lock")
  private int users;

  /** Why nothing more begins; null while the table is served. */
  @GuardedBy("lock")
  private String gone;

  @GuardedBy("lock")
  private Runnable whenUnused;

  /** What a table needs of its engine. */
  record Environment(
      EngineConfig config,
      BufferAllocator allocator,
      BufferAllocator backgroundAllocator,
      ExecutorService executor,
      MarkCache marks,
      EngineStatistics statistics,
      AsyncInserts asyncInserts,
      BackgroundPool background,
      Function<TableName, List<String>> viewsFedBy,
      Optional<Replication> replication,
      Function<Table, Commit> commits) {}

  private Table(TableEntry entry, TableDefinition definition, Disk directory, Environment engine)
      throws IOException {
    this.entry = entry;
    this.definition = definition;
    this.directory = directory;
    this.allocator = engine.allocator();
    this.backgroundAllocator = engine.backgroundAllocator();
    this.executor = engine.executor();
    this.threads = engine.config().threads();
    this.marks = engine.marks();
    this.ofReplicatedEngine = Replication.of(entry.create());
    this.history = ofReplicatedEngine ? SchemaHistory.read(directory) : null;
    this.readOnly =
        engine.config().readOnly()
            || ofReplicatedEngine && (engine.replication().isEmpty() || definition.oldSyntax());
    this.durability = engine.config().durability();
    this.profile = definition.settings().profile();
    this.parts =
        PartSet.load(
            directory,
            PartSetSettings.of(definition)
                .with(entry.create().settings())
                .fsyncPartDirectory(durability == Durability.DURABLE)
                .readOnly(readOnly),
            allocator,
            executor,
            engine.config().time(),
            (loaded, total) -> engine.config().loading().loaded(entry.name(), loaded, total));
    this.cleaner = new PartCleaner(parts, MOST_CLEANED);
    this.time = engine.config().time();
    this.statistics = engine.statistics();
    this.asyncInserts = engine.asyncInserts();
    this.viewsFedBy = engine.viewsFedBy();
    this.background = engine.background();
    this.merges = new TableMerges(this, background, time, engine.config().graphiteRollups());
    this.mutations =
        Mutations.read(
            directory, (command, part) -> mutating().concerns(command, part, definition()));
    this.mutating = new TableMutations(this, mutations, merges, background, time);
    this.updates = new TableUpdates(this, time);
    lastBlock.set(mutations.last());
    for (Part part : parts.parts()) {
      long block = Math.max(part.name().maxBlock(), part.name().mutation());
      lastBlock.accumulateAndGet(block, Math::max);
    }
    this.replicated =
        ofReplicatedEngine && !readOnly
            ? Optional.of(new TableReplica(this, engine, engine.replication().orElseThrow()))
            : Optional.empty();
    this.halfRestored = ofReplicatedEngine && readOnly && RestorePhase.read(directory).hidesRows();
    parts.listener(new Noting());
    this.deduplication = new DeduplicationLog(directory, deduplicationWindow(entry));
    if (!readOnly) {
      // The power went between record and part, or the part was dropped.
      forgetDropped();
    }
  }

  /** Puts what becomes of parts into the part log. */
  private final class Noting implements PartSet.Listener {
    @Override
    public void activated(Part part) {
      Optional<MergeInfo> merged =
          replicated.isPresent()
              ? replicated.get().store().merged(part.name())
              : Optional.ofNullable(committing.get(part.name()))
                  .map(run -> run.info(time.monotonicNanos()));
      if (merged.isPresent()) {
        note(
            PartEvent.Kind.MERGE_PARTS,
            part,
            merged.map(info -> described(info, Optional.empty())));
        return;
      }
      boolean mutated = part.name().mutation() > 0 && !part.name().patch();
      note(mutated ? PartEvent.Kind.MUTATE_PART : PartEvent.Kind.NEW_PART, part, Optional.empty());
    }

    @Override
    public void deleted(Part part) {
      note(PartEvent.Kind.REMOVE_PART, part, Optional.empty());
    }

    private void note(PartEvent.Kind kind, Part part, Optional<PartEvent.Merge> merge) {
      if (part.loaded().isEmpty() || part.loaded().get().rowCount() == 0) {
        return; // one without rows only says that others are dropped
      }
      PartInfo info = info(part);
      TableEntry now = entry();
      statistics.note(
          new PartEvent(
              kind,
              time.wallMillis(),
              now.name(),
              now.uuid(),
              info.name(),
              info.compact(),
              directory.describe(info.name().text()),
              info.rows(),
              info.sizeBytes(),
              merge));
    }
  }

  private static PartEvent.Merge described(MergeInfo info, Optional<EngineException> failure) {
    return new PartEvent.Merge(
        info.kind().text(),
        info.progress().vertical() ? "Vertical" : "Horizontal",
        info.sources(),
        info.elapsedNanos() / 1_000_000,
        info.progress().rowsRead(),
        failure);
  }

  /** Puts a merge that failed into the part log. */
  void noteFailure(MergeRun run, Throwable why) {
    TableEntry now = entry();
    PartName result = run.result();
    EngineException failure =
        why instanceof EngineException known
            ? known
            : new EngineException(ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR, "" + why, why);
    statistics.note(
        new PartEvent(
            PartEvent.Kind.MERGE_PARTS,
            time.wallMillis(),
            now.name(),
            now.uuid(),
            result,
            false,
            directory.describe(result.text()),
            0,
            0,
            Optional.of(described(run.info(time.monotonicNanos()), Optional.of(failure)))));
  }

  /** Opens a table whose directory is there. */
  static Table open(TableEntry entry, Disk directory, Environment engine) throws IOException {
    return new Table(
        entry,
        definition(
            entry.create(),
            engine.config().durability(),
            Replication.profile(entry.create(), engine.config().profile())),
        directory,
        engine);
  }

  /** The definition with what the durability asks for, where the table does not say itself. */
  static TableDefinition definition(
      CreateTable create, Durability durability, TableSettings.Profile profile) {
    // What is there is not judged again by what a CREATE may say.
    TableDefinition definition = TableDefinition.ofStored(create, profile).existing();
    if (durability == Durability.FAST) {
      return definition;
    }
    Map<String, Literal> settings = new LinkedHashMap<>();
    settings.put("fsync_after_insert", Literal.IntegerLiteral.of(1));
    settings.put("fsync_part_directory", Literal.IntegerLiteral.of(1));
    settings.putAll(TableSettings.usable(create.settings(), profile));
    return definition.with(TableSettings.of(settings, profile));
  }

  /** The table's name with its database. */
  public TableName name() {
    return entry().name();
  }

  TableEntry entry() {
    lock.lock();
    try {
      return entry;
    } finally {
      lock.unlock();
    }
  }

  /** Columns, keys and settings. */
  public TableDefinition definition() {
    lock.lock();
    try {
      return definition;
    } finally {
      lock.unlock();
    }
  }

  /** The statement that makes such a table; its text is that of {@code SHOW CREATE TABLE}. */
  public CreateTable create() {
    TableEntry now = entry();
    return now.create().named(false, now.name(), Optional.empty());
  }

  /** The table's identity, which also names its directory. */
  public UUID uuid() {
    return entry().uuid();
  }

  /** The directory that holds the parts; to be looked at only. */
  public Disk directory() {
    return directory;
  }

  /** What was found when the table was opened: broken parts and leftovers among it. */
  public LoadReport loadReport() {
    return parts.loadReport();
  }

  /**
   * The replica that this table is; empty unless it is replicated, in an engine that replicates.
   */
  public Optional<ReplicatedTable> replica() {
    return replicated.map(TableReplica::protocol);
  }

  /** Whether an unfinished SYSTEM RESTORE REPLICA has taken rows out, so that reads are refused. */
  public boolean restoring() {
    return halfRestored || replica().filter(ReplicatedTable::restoring).isPresent();
  }

  /** The active parts for a read of all rows, held until the caller closes the snapshot. */
  PartSnapshot completeSnapshot() {
    boolean restoring = restoring();
    PartSnapshot snapshot = parts.snapshot();
    if (restoring || restoring()) {
      snapshot.close();
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "can't read table %s: SYSTEM RESTORE REPLICA is unfinished, so rows are missing. It continues while the table has ZooKeeper; see system.replicas and system.replication_queue",
          name().text());
    }
    return snapshot;
  }

  Optional<TableReplica> replicated() {
    return replicated;
  }

  /** Of a table of a Replicated engine. */
  ReplicaShape shape() {
    lock.lock();
    try {
      return new ReplicaShape(entry.create(), definition, history);
    } finally {
      lock.unlock();
    }
  }

  /** Takes a definition that the replicas have agreed on. */
  void become(TableEntry other, SchemaHistory later) {
    TableDefinition changed = definition(other.create(), durability, profile);
    lock.lock();
    try {
      dataVersion += later.changes().equals(history.changes()) ? 0 : 1;
      history = later;
      adopt(other, changed);
    } finally {
      lock.unlock();
    }
  }

  void become(TableEntry other) {
    TableDefinition changed = definition(other.create(), durability, profile);
    lock.lock();
    try {
      adopt(other, changed);
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void adopt(TableEntry other, TableDefinition changed) {
    entry = other;
    definition = changed;
    parts.oldPartsLifetime(
        PartSetSettings.of(changed).with(other.create().settings()).oldPartsLifetime());
  }

  // Inserting

  /** Inserts the rows of a batch, which is borrowed for the call. */
  public InsertResult insert(VectorSchemaRoot batch) throws IOException {
    try (TableInsert insert = insert()) {
      insert.add(batch);
      return insert.finish();
    }
  }

  /** Inserts all that a reader gives; the reader stays the caller's to close. */
  public InsertResult insert(ArrowReader reader) throws IOException {
    try (TableInsert insert = insert()) {
      while (reader.loadNextBatch()) {
        insert.add(reader.getVectorSchemaRoot(), reader);
      }
      return insert.finish();
    }
  }

  /** Begins an insert of any number of batches, which the caller closes. */
  public TableInsert insert() {
    return insert(InsertSettings.DEFAULT);
  }

  /**
   * Begins an insert of any number of batches, which the caller closes. It waits first when the
   * table has many parts.
   *
   * @throws EngineException TOO_MANY_PARTS when it has too many; NOT_IMPLEMENTED when materialized
   *     views are to get its rows, and the settings do not say to leave them without
   */
  public TableInsert insert(InsertSettings settings) {
    refuseInsert(settings);
    waitForParts(settings);
    String temporary = temporary();
    begin();
    boolean begun = false;
    try {
      long known;
      TableDefinition now;
      SchemaHistory version;
      lock.lock();
      try {
        known = mutations.last();
        version = history;
        now = definition;
      } finally {
        lock.unlock();
      }
      long window = deduplicationWindow();
      TableInsert insert =
          new TableInsert(
              directory,
              temporary,
              (written, blocks) ->
                  replicated.isPresent()
                      ? replicated
                          .get()
                          .insert(temporary + "_", written, blocks, version, settings.replicated())
                      : new TableInsert.Committed(
                          commit(temporary, written, blocks.ids(), known), 0),
              replicated.isPresent()
                  ? builder(now, "", window, settings, Surroundings.system())
                      .staging(temporary + "_")
                  : builder(now, temporary, window, settings, Surroundings.system()),
              this::end,
              statistics,
              window > 0);
      begun = true;
      return insert;
    } finally {
      if (!begun) {
        end();
      }
    }
  }

  /**
   * Inserts the rows of a batch, which is borrowed for the call, together with those of other such
   * inserts: many small ones make few parts.
   *
   * @return done when the rows are durable, or failed by what is wrong with them; it tells the
   *     insert's own rows, and parts and bytes of all that were written together
   */
  public CompletableFuture<InsertResult> insertAsync(VectorSchemaRoot batch) {
    return insertAsync(batch, InsertSettings.DEFAULT, AsyncInsertSettings.DEFAULT);
  }

  /** As {@link #insertAsync(VectorSchemaRoot)}, with settings; those that differ go apart. */
  public CompletableFuture<InsertResult> insertAsync(
      VectorSchemaRoot batch, InsertSettings settings, AsyncInsertSettings when) {
    refuseInsert(settings);
    List<String> columns =
        batch.getSchema().getFields().stream().map(field -> field.getName()).toList();
    VectorSchemaRoot copy = BatchCopy.of(batch, allocator);
    return asyncInserts.add(
        this,
        new AsyncInserts.Origin(columns, "", "Arrow"),
        List.of(copy),
        BatchCopy.sizeBytes(copy),
        Optional.empty(),
        settings,
        when);
  }

  private void refuseInsert(InsertSettings settings) {
    refuseIfReadOnly("insert into");
    TableProtection.requireFreeSpace(this, create().settings());
    List<String> views = settings.withoutViews() ? List.of() : viewsFedBy.apply(name());
    if (!views.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "insert into %s: its rows are to go into %s, a materialized view, too, which is not done"
              + " here; insert through ClickHouse, or leave the view without them by"
              + " materialized_views_ignore_errors = 1",
          name().text(),
          String.join(", ", views));
    }
  }

  /** A name for the directory of an insert. */
  String temporary() {
    return "tmp_insert_" + inserts.incrementAndGet();
  }

  void waitForParts(InsertSettings settings) {
    TableEntry now = entry();
    Duration delay;
    try {
      delay =
          new PartCounts(
                  now.name().text(),
                  now.create().settings(),
                  profile,
                  settings,
                  parts,
                  () -> replica().map(ReplicatedTable::explainMerges).orElseGet(merges::explained))
              .delay();
    } catch (EngineException e) {
      if (e.code().equals(ErrorCode.TOO_MANY_PARTS)) {
        statistics.count(Event.REJECTED_INSERTS, 1);
      }
      throw e;
    }
    if (!delay.isZero()) {
      statistics.count(Event.DELAYED_INSERTS, 1);
      statistics.count(Event.DELAYED_INSERTS_MILLISECONDS, delay.toMillis());
      time.pause(delay);
    }
  }

  /**
   * A definition for writing parts: those of a replicated table get forms that all replicas read.
   */
  TableDefinition forWriting(TableDefinition now) {
    return replicated.map(one -> one.store().forWriting(now)).orElse(now);
  }

  PartBuilder builder(
      TableDefinition now,
      String temporary,
      long window,
      InsertSettings settings,
      Surroundings surroundings) {
    PartBuilder builder =
        PartBuilder.open(forWriting(now), directory.within(temporary), surroundings, allocator)
            .on(executor, threads)
            .blockLimits(settings.blocks())
            .partitionLimit(settings.partitions());
    List<String> given =
        now.storedColumns().stream()
            .filter(c -> c.defaultKind() != DefaultKind.MATERIALIZED)
            .map(c -> c.name())
            .toList();
    if (settings.folding()) {
      merges.insertFold(now).ifPresent(builder::folding);
    }
    return window > 0 ? builder.hashingBlocks(given) : builder;
  }

  /**
   * Puts parts that were written into the table, all at once.
   *
   * @param known the last mutation when the rows' definition was taken: what has changed the
   *     definition since changes them too
   */
  private List<PartName> commit(
      String temporary, List<WrittenPart> written, List<String> blocks, long known)
      throws IOException {
    if (blocks.isEmpty()) {
      return commit(temporary, written, known);
    }
    synchronized (deduplication) {
      deduplication.window(deduplicationWindow());
      List<WrittenPart> fresh = new ArrayList<>();
      List<String> freshBlocks = new ArrayList<>();
      for (int i = 0; i < written.size(); i++) {
        if (deduplication.find(blocks.get(i)).isPresent() || freshBlocks.contains(blocks.get(i))) {
          lastBlock.incrementAndGet(); // as ClickHouse, which finds out with a number in its hand
        } else {
          fresh.add(written.get(i));
          freshBlocks.add(blocks.get(i));
        }
      }
      List<PartName> names = commit(temporary, fresh, freshBlocks, known, true);
      List<PartName> all = new ArrayList<>();
      int next = 0;
      for (WrittenPart part : written) {
        boolean taken = next < fresh.size() && fresh.get(next).equals(part);
        all.add(taken ? names.get(next++) : null);
      }
      return all;
    }
  }

  private List<PartName> commit(String temporary, List<WrittenPart> written, long known)
      throws IOException {
    return commit(temporary, written, List.of(), known, false);
  }

  /** How many blocks of rows are known again; none unless the table's settings say so. */
  long deduplicationWindow() {
    return replicated.isPresent()
        ? replicated.get().store().settings().number(ReplicaSettings.DEDUP_WINDOW)
        : deduplicationWindow(entry());
  }

  private static long deduplicationWindow(TableEntry entry) {
    Literal window = entry.create().settings().get("non_replicated_deduplication_window");
    return window instanceof Literal.IntegerLiteral number ? number.value().longValue() : 0;
  }

  private List<PartName> commit(
      String temporary,
      List<WrittenPart> written,
      List<String> blocks,
      long known,
      boolean recorded)
      throws IOException {
    List<Part> prepared = new ArrayList<>();
    List<PartName> names = new ArrayList<>();
    commits.readLock().lock();
    try {
      List<DeduplicationLog.Entry> entries = new ArrayList<>();
      for (WrittenPart part : written) {
        names.add(arriving.add(() -> numbered(part.name())));
        if (recorded) {
          entries.add(new DeduplicationLog.Entry(blocks.get(entries.size()), last(names)));
        }
      }
      boolean committed = false;
      try {
        if (recorded) {
          deduplication.add(entries);
        }
        committed = commitAs(temporary, written, names, known, prepared);
        return names;
      } finally {
        if (recorded && !committed) {
          deduplication.forget(names::contains);
        }
      }
    } finally {
      prepared.forEach(parts::rollback);
      arriving.remove(names);
      commits.readLock().unlock();
      background.look(this);
    }
  }

  private static PartName last(List<PartName> names) {
    return names.get(names.size() - 1);
  }

  private boolean commitAs(
      String temporary,
      List<WrittenPart> written,
      List<PartName> names,
      long known,
      List<Part> prepared)
      throws IOException {
    int next = 0;
    TableDefinition now = definition();
    for (WrittenPart part : written) {
      List<Alter.Command> missed = mutations.changesSince(known, part.name());
      String place = part.name().text();
      if (!missed.isEmpty()) {
        place = follow(directory.within(temporary), part.name(), missed, now);
      }
      prepared.add(parts.prepare(temporary + "/" + place, names.get(next++)));
    }
    List<Part> all = List.copyOf(prepared);
    prepared.clear();
    parts.replace(all, List.of());
    return true;
  }

  /** Writes a part as a table is that was altered while its rows were being inserted. */
  private String follow(Disk place, PartName name, List<Alter.Command> changes, TableDefinition now)
      throws IOException {
    LoadedPart loaded =
        LoadedPart.open(
            place.within(name.text()), name.text(), PartSetSettings.of(now).hints(), allocator);
    try (MutationTask task =
        MutationTask.of(
            new MutationTask.Source(loaded, name.text()),
            name.text(),
            changes,
            now,
            MutationOptions.of(create().settings()),
            place,
            new Surroundings(time, new SplittableRandom(), ZoneOffset.UTC),
            allocator)) {
      while (task.advance()) {}
      return task.take();
    }
  }

  /** What a part has yet to go through to be as the definition says. */
  List<Alter.Command> changes(Part part) {
    return ofReplicatedEngine
        ? shape().changes(part.loaded().orElseThrow())
        : mutations.changesSince(part.name().dataVersion(), part.name());
  }

  /** What a copy of a part has to go through: mutations do not follow it out of the table. */
  List<Alter.Command> pending(Part part) {
    if (ofReplicatedEngine) {
      return changes(part);
    }
    mutating.requireServed(List.of(part.name()));
    return mutations.pending(part.name()).stream()
        .flatMap(mutation -> mutation.commands().orElseThrow().stream())
        .filter(command -> mutating.concerns(command, part.name(), definition()))
        .toList();
  }

  /**
   * Copies a part that the caller holds to a path below the engine's root, with its pending
   * mutations applied. Unchanged files are hard-linked.
   */
  void copy(Part part, Disk root, String to) throws IOException {
    String from = Layout.store(uuid()) + "/" + part.name();
    List<Alter.Command> changes = pending(part);
    if (changes.isEmpty()) {
      SecondNames.ofDirectory(root, from, to);
      return;
    }
    String place = Layout.store(uuid()) + "/" + temporary();
    try {
      SecondNames.ofDirectory(root, from, place + "/" + part.name());
      SecondNames.ofDirectory(
          root,
          place + "/" + follow(root.within(place), part.name(), changes, forWriting(definition())),
          to);
    } finally {
      root.deleteRecursively(place);
    }
  }

  private PartName numbered(PartName name) {
    long block = lastBlock.incrementAndGet();
    return new PartName(name.partition(), block, block, name.level(), 0, name.days());
  }

  void refuseIfReadOnly(String what) {
    refuseIfOpenedReadOnly(what);
    TableProtection.requireWritable(this, what);
  }

  /** As {@link #refuseIfReadOnly}, for what the setting {@code table_readonly} allows. */
  void refuseIfOpenedReadOnly(String what) {
    if (readOnly && ofReplicatedEngine) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "can't %s %s: it is replicated, and %s",
          what,
          name().text(),
          definition().oldSyntax()
              ? "has its keys among the engine's arguments"
              : "the engine only reads or has no ZooKeeper; open it with one");
    }
    if (readOnly) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't %s %s: the engine was opened to read only",
          what,
          name().text());
    }
  }

  // Reading

  /**
   * A scan of the rows that are there when it is opened. Its stream holds the parts it reads until
   * it is closed, whatever becomes of the table.
   */
  public Scan scan() {
    return scan(part -> true);
  }

  /**
   * A scan with {@code select_sequential_consistency}: it sees all inserts that have had their
   * quorum before this call, and none that still waits for it. Of a table that is not replicated,
   * all.
   *
   * @throws EngineException REPLICA_IS_NOT_IN_QUORUM when this replica lacks some;
   *     TABLE_IS_READ_ONLY
   */
  public Scan scanConsistent() {
    return scan(replica().map(ReplicatedTable::confirmed).orElse(part -> true));
  }

  private Scan scan(Predicate<PartName> visible) {
    lock.lock();
    try {
      long version = dataVersion;
      return Scan.of(() -> hold(version, visible))
          .table(definition)
          .markCache(marks)
          .on(executor, threads);
    } finally {
      lock.unlock();
    }
  }

  /** The parts of now, which must still be those of the definition that a scan was made with. */
  private Seen snapshot(long version) {
    lock.lock();
    try {
      if (version != dataVersion) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s was altered since this scan was made; make it anew",
            entry.name().text());
      }
      return new Seen(
          completeSnapshot(),
          definition,
          ofReplicatedEngine ? Optional.of(shape()) : Optional.empty());
    } finally {
      lock.unlock();
    }
  }

  /** Parts and the definition that they are read with. */
  private record Seen(
      PartSnapshot snapshot, TableDefinition definition, Optional<ReplicaShape> shape) {}

  private Scan.Source.Held hold(long version, Predicate<PartName> visible) {
    begin();
    boolean held = false;
    PartSnapshot snapshot;
    TableDefinition now;
    Optional<ReplicaShape> shape;
    try {
      Seen seen = snapshot(version);
      snapshot = seen.snapshot();
      now = seen.definition();
      shape = seen.shape();
    } catch (RuntimeException e) {
      end();
      throw e;
    }
    try {
      List<LoadedPart> loaded = new ArrayList<>();
      for (Part part : snapshot.parts()) {
        if (!part.name().patch()
            && part.loaded().orElseThrow().rowCount() > 0
            && visible.test(part.name())) {
          List<Part> patches = Patches.of(part.name(), snapshot.parts(), Long.MAX_VALUE);
          LoadedPart seen =
              shape.isPresent() ? shape.get().seen(part, patches) : seen(part, patches, now);
          replica().ifPresent(replica -> seen.onDamage(() -> replica.check(part.name())));
          loaded.add(seen);
        }
      }
      held = true;
      return new Scan.Source.Held(loaded, () -> release(snapshot));
    } finally {
      if (!held) {
        release(snapshot);
      }
    }
  }

  /** A part as it reads now, with patches, which are other parts. */
  LoadedPart seen(Part part, List<Part> patches, TableDefinition now) {
    return Patches.patched(
        mutations.seen(part.loaded().orElseThrow(), part.name(), now),
        patches.stream()
            .map(patch -> mutations.seen(patch.loaded().orElseThrow(), patch.name(), now))
            .toList(),
        now);
  }

  private void release(PartSnapshot snapshot) {
    snapshot.close();
    end();
  }

  private PartSnapshot snapshot(Supplier<PartSnapshot> taking) {
    begin();
    try {
      return taking.get();
    } finally {
      end();
    }
  }

  /** The active parts in the order of their names. */
  public List<PartInfo> parts() {
    try (PartSnapshot snapshot = snapshot(parts::snapshot)) {
      return snapshot.parts().stream().map(Table::info).toList();
    }
  }

  private static PartInfo info(Part part) {
    LoadedPart loaded = part.loaded().orElseThrow();
    return new PartInfo(
        part.name(),
        loaded.rowCount(),
        loaded.granuleCount(),
        loaded.compact(),
        loaded.sizeBytes());
  }

  /**
   * The parts that are active at this moment, each row in one of them: the states of {@link
   * #allParts} change while they are looked at. They are not held. A scan of one sees its pending
   * ALTERs and lightweight UPDATEs. Patch parts are listed too, and hold no rows of the table.
   */
  public List<Part> activeParts() {
    begin();
    try {
      List<Part> active = parts.active();
      List<Part> patches = active.stream().filter(part -> part.name().patch()).toList();
      return active.stream().map(part -> asRead(part, patches)).toList();
    } finally {
      end();
    }
  }

  private Part asRead(Part part, List<Part> allPatches) {
    List<Part> patches = Patches.of(part.name(), allPatches, Long.MAX_VALUE);
    if (part.name().patch() || patches.isEmpty() && changes(part).isEmpty()) {
      return part;
    }
    return part.readAs(
        ofReplicatedEngine ? shape().seen(part, patches) : seen(part, patches, definition()));
  }

  /**
   * All parts of this moment, in the order of their names, those too that wait to be deleted. They
   * are not held: their files may go at any time.
   */
  public List<Part> allParts() {
    begin();
    try {
      return parts.parts();
    } finally {
      end();
    }
  }

  /** Rows in all active parts. */
  public long rowCount() {
    try (PartSnapshot snapshot = snapshot(this::completeSnapshot)) {
      return snapshot.parts().stream()
          .filter(part -> !part.name().patch())
          .mapToLong(part -> part.loaded().orElseThrow().rowCount())
          .sum();
    }
  }

  // Merging

  /**
   * What merges are chosen and done by.
   *
   * @param mutations those of this moment, not of that of the definition
   */
  record Present(TableEntry entry, TableDefinition definition, Mutations mutations) {
    /** Whether a part has yet to be written anew after the definition changed. */
    boolean changes(PartName part) {
      return mutations.changes(part);
    }
  }

  Present present() {
    lock.lock();
    try {
      refuseIfGone();
      return new Present(entry, definition, mutations);
    } finally {
      lock.unlock();
    }
  }

  /** What there is to do in the background; empty if there is nothing now. */
  Optional<PartWork> nextWork() throws IOException {
    if (readOnly || ofReplicatedEngine || !tryBegin()) {
      return Optional.empty();
    }
    try {
      Optional<PartWork> merge = merges.next();
      return merge.isPresent() ? merge : mutating.next();
    } catch (EngineException e) {
      if (e.code().equals(ErrorCode.UNKNOWN_TABLE)) {
        return Optional.empty(); // it went away meanwhile
      }
      throw e;
    } finally {
      end();
    }
  }

  /**
   * Merges parts as OPTIMIZE TABLE says, in the calling thread.
   *
   * @return why nothing was merged, or not in all partitions; empty if all was done
   * @throws EngineException ABORTED when merges are stopped, or the parts were dropped meanwhile;
   *     UNFINISHED when a part cannot become as the table's definition is now
   */
  public Optional<String> optimize(OptimizeOptions options) throws IOException {
    return optimize(options, Map.of());
  }

  Optional<String> optimize(OptimizeOptions options, Map<String, Literal> settings)
      throws IOException {
    refuseIfReadOnly("optimize");
    if (replicated.isPresent()) {
      return replicated.get().optimize(options, TableReplica.awaited(settings, "alter_sync"));
    }
    mutating.finishChanges();
    return merges.optimize(options);
  }

  /**
   * Ends merges and mutations and begins no more, or allows them again: SYSTEM STOP and START
   * MERGES.
   */
  public void stopMerges(boolean stop) {
    replica().ifPresent(replica -> replica.stop(Activity.MERGES, stop));
    merges.stop(stop);
    if (stop) {
      mutating.cancelAll();
    }
  }

  /** The same for merges that are done only for a TTL. */
  public void stopTtlMerges(boolean stop) {
    merges.stopTtl(stop);
  }

  /** The merges that are going on, and the parts that are being mutated. */
  public List<MergeInfo> merges() {
    if (replicated.isPresent()) {
      return replicated.get().store().running();
    }
    List<MergeInfo> all = new ArrayList<>(merges.now());
    all.addAll(mutating.inProgress());
    return List.copyOf(all);
  }

  TableMerges merging() {
    return merges;
  }

  TableMutations mutating() {
    return mutating;
  }

  EngineStatistics statistics() {
    return statistics;
  }

  /** Memory for merges. */
  BufferAllocator backgroundAllocator() {
    return backgroundAllocator;
  }

  boolean durable() {
    return durability == Durability.DURABLE;
  }

  /**
   * Puts the result of a merge in the place of its sources.
   *
   * @param written where it lies in the table's directory
   */
  void commitMerge(MergeRun run, String written) throws IOException {
    commits.readLock().lock();
    PartName name = run.result();
    try {
      requireThere(run.sources());
      long covered = parts.active().stream().filter(part -> name.covers(part.name())).count();
      Check.invariant(
          covered <= run.sources().size(), "%s covers parts that it was not made of", name);
      committing.put(name, run);
      parts.add(written, name);
    } finally {
      committing.remove(name);
      commits.readLock().unlock();
    }
  }

  /** Puts what mutations made of a part in its place. */
  void commitMutation(MutationRun run, String written) throws IOException {
    commits.readLock().lock();
    try {
      requireThere(List.of(run.source()));
      if (!mutations.has(run.numbers())) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: a mutation was killed while part %s went through it",
            name().text(),
            run.source());
      }
      parts.add(written, run.result());
    } finally {
      commits.readLock().unlock();
    }
  }

  /** What is made of parts counts only while they do. */
  private void requireThere(List<PartName> sources) {
    Set<PartName> active = new HashSet<>();
    parts.active().forEach(part -> active.add(part.name()));
    for (PartName source : sources) {
      if (!active.contains(source)) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: part %s was dropped while it was being merged or mutated",
            name().text(),
            source);
      }
    }
  }

  /** The mutations that there are, those too that were done not long ago. */
  public List<MutationInfo> mutations() {
    return replicated.map(TableReplica::mutations).orElseGet(mutating::now);
  }

  /**
   * Ends a mutation for good: parts that have not gone through it yet will not.
   *
   * @return false if it cannot be ended, for the table's definition has changed with it
   */
  public boolean killMutation(MutationInfo mutation) throws IOException {
    refuseIfOpenedReadOnly("kill a mutation of");
    return replicated.isPresent()
        ? replicated.get().protocol().alters().kill(mutation.id())
        : mutating.kill(mutation);
  }

  // What partition commands need, which order themselves by the locks

  ReentrantReadWriteLock commits() {
    return commits;
  }

  /** The active parts of one moment that no insert can come between any more. */
  List<Part> settledParts() {
    return arriving.settled(parts);
  }

  PartSet partSet() {
    return parts;
  }

  BufferAllocator allocator() {
    return allocator;
  }

  long nextBlock() {
    return lastBlock.incrementAndGet();
  }

  /** Work on the parts; the table's files stay until it ends. */
  interface Work {
    void run() throws IOException;
  }

  void using(Work work) throws IOException {
    begin();
    try {
      work.run();
    } finally {
      end();
    }
  }

  // Altering

  /** Makes a new definition durable at once with files of the table's directory. */
  interface Commit {
    /**
     * Writes the definition and the files.
     *
     * @param files contents by name
     * @param then what follows at once, when the table is known to be still there
     */
    void run(CreateTable create, Map<String, String> files, Then then);

    /** What follows when the definition is durable. */
    interface Then {
      void run(TableEntry altered) throws IOException;
    }
  }

  /**
   * Changes the definition. Parts that are there read as it says at once, and are written anew in
   * the background.
   *
   * @param wait whether to return when that is done
   */
  void alter(
      List<Alter.Command> commands, Map<String, Literal> settings, boolean wait, Commit commit)
      throws IOException {
    using(
        () -> {
          if (replicated.isPresent()) {
            replicated.get().alter(commands, settings);
            return;
          }
          Alteration planned = Alteration.of(create(), commands, profile, settings);
          mutating.finishAffected(commands);
          requireConvertible(planned);
          Optional<Mutation> mutation;
          commits.writeLock().lock();
          try {
            mutation = alterAlone(commands, settings, commit);
          } finally {
            commits.writeLock().unlock();
          }
          follow(mutation, wait);
        });
  }

  /**
   * Begins a mutation of rows.
   *
   * @param commands that are about rows
   * @param wait whether to return when all parts have gone through it
   */
  void mutate(List<Alter.Command> commands, boolean wait, Commit commit) throws IOException {
    using(
        () -> {
          checkRows(commands);
          mutating.requireServed();
          Optional<Mutation> mutation;
          commits.writeLock().lock();
          try {
            RowRules.check(definition(), commands); // an ALTER may have come between
            mutation = Optional.of(begin(create(), commands, Map.of(), commit));
          } finally {
            commits.writeLock().unlock();
          }
          follow(mutation, wait);
        });
  }

  /** Refuses commands about rows that could not be carried out. */
  void checkRows(List<Alter.Command> commands) throws IOException {
    TableDefinition now = definition();
    RowRules.check(now, commands);
    for (Alter.Command command : commands) {
      TableMutations.partition(command)
          .ifPresent(partition -> PartitionIds.meant(now, partition, allocator));
    }
    new AlterPreflight(this).checkMutation(commands);
  }

  /** Lightweight UPDATEs. */
  TableUpdates updates() {
    return updates;
  }

  private void follow(Optional<Mutation> mutation, boolean wait) throws IOException {
    if (mutation.isPresent()) {
      background.look(this);
      if (wait) {
        mutating.finish(mutation.get());
      }
    }
  }

  /** Refuses an ALTER that a part could not follow. */
  void requireConvertible(Alteration alteration) throws IOException {
    new AlterPreflight(this)
        .checkAlter(alteration, definition(alteration.create(), durability, profile));
  }

  private Optional<Mutation> alterAlone(
      List<Alter.Command> commands, Map<String, Literal> settings, Commit commit)
      throws IOException {
    Alteration alteration = Alteration.of(create(), commands, profile, settings);
    mutating.refuseAffected(commands);
    if (alteration.mutation().isEmpty()) {
      commit.run(alteration.create(), Map.of(), this::become);
      return Optional.empty();
    }
    mutating.requireServed();
    requireColumnsLeft(alteration);
    Map<String, String> missed =
        DetachedHistory.after(this, alteration.create(), alteration.mutation());
    return Optional.of(begin(alteration.create(), alteration.mutation(), missed, commit));
  }

  /** Refuses to leave a part without columns. */
  void requireColumnsLeft(Alteration alteration) {
    try (PartSnapshot snapshot = parts.snapshot()) {
      for (Part part : snapshot.parts()) {
        LoadedPart seen =
            ofReplicatedEngine
                ? shape().seen(part, List.of())
                : seen(part, List.of(), definition());
        alteration.checkPart(part.name().text(), seen.columns());
      }
    }
  }

  /** Makes a mutation durable together with the definition. */
  private Mutation begin(
      CreateTable after, List<Alter.Command> commands, Map<String, String> others, Commit commit) {
    Instant now = Instant.ofEpochSecond(time.wallMillis() / 1000);
    Mutation mutation = Mutation.of(lastBlock.incrementAndGet(), now, commands);
    Map<String, String> files = new LinkedHashMap<>(others);
    files.put(mutation.file(), mutation.content());
    boolean committed = false;
    try {
      commit.run(after, files, altered -> begun(altered, mutation));
      committed = true;
      return mutation;
    } catch (EngineException e) {
      committed = e.code().equals(ErrorCode.UNKNOWN_TABLE); // it is not there: nothing was written
      throw e;
    } finally {
      if (!committed) {
        // What is on the disk is not known: opening the table finds out.
        retire("could not be altered and is to be opened anew", () -> {});
      }
    }
  }

  private void begun(TableEntry altered, Mutation mutation) {
    TableDefinition after = definition(altered.create(), durability, profile);
    lock.lock();
    try {
      adopt(altered, after);
      if (!mutation.ofDefinition().isEmpty()) {
        dataVersion++;
      }
      mutations.add(mutation);
    } finally {
      lock.unlock();
    }
  }

  // Deleting

  /**
   * Deletes the files of dropped parts now, but for those that a scan still reads: these go when it
   * ends.
   */
  void deleteDropped() throws IOException {
    if (ofReplicatedEngine) {
      return; // its queue does that
    }
    merges.cancelDropped();
    forgetDropped();
    cleanNow();
    removeEmpty();
    cleanNow();
  }

  /** Deletes the files of mutations, if there is no part left that could need one. */
  void forgetMutations() throws IOException {
    commits.writeLock().lock();
    try {
      if (parts.active().isEmpty()) {
        mutations.forgetAll();
      }
    } finally {
      commits.writeLock().unlock();
    }
  }

  /** Rows of parts that are not there any more may come again. */
  private void forgetDropped() throws IOException {
    synchronized (deduplication) {
      List<Part> active = parts.active();
      deduplication.forget(
          name ->
              active.stream()
                  .noneMatch(
                      part ->
                          part.loaded().orElseThrow().rowCount() > 0
                              && (part.name().equals(name) || part.name().covers(name))));
    }
  }

  /** Deletes all that is due, unless the table is closed meanwhile. */
  void cleanNow() throws IOException {
    PartCleaner.Cleaned cleaned;
    do {
      cleaned = cleanOnce();
      if (!cleaned.failures().isEmpty()) {
        throw cleaned.failures().get(0);
      }
    } while (cleaned.deleted() == MOST_CLEANED);
  }

  /** Deletes what no scan needs any more and is old enough. */
  void clean() {
    if (!readOnly && !ofReplicatedEngine) {
      removeEmpty();
      removePatches();
    }
    while (!readOnly && cleanOnce().deleted() == MOST_CLEANED) {
      // Some more may be due.
    }
  }

  /** Takes out patches that all parts have got. */
  private void removePatches() {
    commits.readLock().lock();
    try {
      List<Part> active = parts.active();
      for (Part patch : active) {
        Optional<String> partition = patch.name().patchedPartition();
        long version = patch.name().dataVersion();
        if (partition.isPresent()
            && active.stream()
                .map(Part::name)
                .filter(name -> name.partition().equals(partition.get()))
                .allMatch(name -> name.dataVersion() >= version)) {
          removeUnlessInUse(patch.name());
        }
      }
    } finally {
      commits.readLock().unlock();
    }
  }

  /** Writes into parts what patches say of them: before they go where these do not follow. */
  void writePatches() throws IOException {
    if (!ofReplicatedEngine) {
      mutating.writePatches();
    }
  }

  /** Takes out parts without rows that no dropped part needs any more to stay dropped. */
  private void removeEmpty() {
    Literal kept = create().settings().get("remove_empty_parts");
    if (kept != null && kept.text().equals("0")) {
      return;
    }
    commits.readLock().lock();
    try {
      List<Part> all = parts.parts();
      for (Part part : parts.active()) {
        boolean empty = part.loaded().orElseThrow().rowCount() == 0;
        if (empty && all.stream().noneMatch(p -> !p.equals(part) && part.name().covers(p.name()))) {
          removeUnlessInUse(part.name());
        }
      }
    } finally {
      commits.readLock().unlock();
    }
  }

  /** A merge whose source went away would fail, and the OPTIMIZE that asked for it. */
  private void removeUnlessInUse(PartName part) {
    if (merges.inUse().take(List.of(part))) {
      try {
        // Another thread may have removed or merged it since it was listed.
        if (parts.active().stream().anyMatch(active -> active.name().equals(part))) {
          parts.remove(part);
        }
      } finally {
        merges.inUse().free(List.of(part));
      }
    }
  }

  private PartCleaner.Cleaned cleanOnce() {
    synchronized (cleaner) {
      return cleaner.run(this::isOpen);
    }
  }

  // Being there, and going

  boolean isOpen() {
    lock.lock();
    try {
      return gone == null;
    } finally {
      lock.unlock();
    }
  }

  private void begin() {
    lock.lock();
    try {
      refuseIfGone();
      users++;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void refuseIfGone() {
    if (gone != null) {
      throw EngineException.of(ErrorCode.UNKNOWN_TABLE, "table %s %s", entry.name().text(), gone);
    }
  }

  /** Counts a user of the table's files, who calls {@link #end}; not if it is gone. */
  boolean tryBegin() {
    lock.lock();
    try {
      if (gone == null) {
        users++;
      }
      return gone == null;
    } finally {
      lock.unlock();
    }
  }

  void end() {
    Runnable last = null;
    lock.lock();
    try {
      users--;
      if (users == 0) {
        last = whenUnused;
        whenUnused = null;
      }
    } finally {
      lock.unlock();
    }
    if (last != null) {
      last.run();
    }
  }

  /**
   * Begins nothing more.
   *
   * @param why the end of a sentence that begins with the table's name
   * @param then what to do when the last insert and scan that is running has ended; at once if
   *     there is none
   */
  void retire(String why, Runnable then) {
    synchronized (deduplication) {
      try {
        deduplication.close();
      } catch (IOException e) {
        System.getLogger(Table.class.getName())
            .log(System.Logger.Level.WARNING, "deduplication log of " + name().text(), e);
      }
    }
    boolean unused;
    replica().ifPresent(ReplicatedTable::halt);
    merges.cancelAll();
    mutating.cancelAll();
    lock.lock();
    try {
      gone = why;
      unused = users == 0;
      if (!unused) {
        whenUnused = then;
      }
    } finally {
      lock.unlock();
    }
    if (unused) {
      then.run();
    }
  }
}
