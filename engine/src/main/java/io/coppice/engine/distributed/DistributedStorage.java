package io.coppice.engine.distributed;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.insert.DistributedInsert;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.insert.InsertTarget;
import io.coppice.distributed.send.BrokenFile;
import io.coppice.distributed.send.QueueStatus;
import io.coppice.distributed.send.SendErrors;
import io.coppice.distributed.send.Spool;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Distribution;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.Table;
import io.coppice.engine.alter.ViewRules;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.table.CheckedDefaults;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.PartlessDefinitions;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewFeed;
import io.coppice.expression.compile.InsertingUser;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;

/** A Distributed table and its spool. Thread-safe. */
public final class DistributedStorage implements ManagedStorage, DistributedTable {
  /** How long DROP and DETACH go on sending while the shards take the files. */
  private static final Duration DRAIN_ON_DETACH = Duration.ofMinutes(10);

  /** How long a closing engine does; the files stay for the next start. */
  private static final Duration DRAIN_ON_CLOSE = Duration.ofSeconds(2);

  /** How long the last batch is waited for. Breaking it off leaves its outcome unknown. */
  private static final Duration GRACE = Duration.ofSeconds(2);

  private static final System.Logger LOG = System.getLogger(DistributedStorage.class.getName());

  private final StorageContext context;
  private final EngineConfig config;
  private final Distribution distribution;
  private final SpoolDisks disks;

  /** One for each of the disks. */
  private final List<Spool> spools = new ArrayList<>();

  private final SpoolRepair repair;

  // Written under the catalog lock.
  private volatile TableEntry entry;
  private volatile DistributedDefinition definition;
  private volatile Optional<Retirement> retirement = Optional.empty();
  private volatile boolean dropped;

  private record Retirement(String why, long atNanos, Runnable whenUnused) {}

  DistributedStorage(TableEntry entry, Disk directory, StorageContext context) throws IOException {
    this.context = context;
    this.config = context.resources().config();
    this.distribution = context.resources().distribution();
    this.entry = entry;
    this.definition = DistributedDefinition.of(entry.create(), durable());
    distribution.claimSpool(entry.uuid());
    try {
      disks =
          SpoolDisks.open(
              context.resources().disks(),
              entry,
              definition.policy(),
              directory,
              config.readOnly());
      for (TableDisks.Member member : disks.all()) {
        spools.add(
            Spool.open(
                member.directory(),
                this::cluster,
                () -> definition.settings(),
                distribution.services(),
                !config.readOnly()));
      }
      repair = new SpoolRepair(directory);
      if (!config.readOnly() && repair.resume()) {
        spools.forEach(spool -> spool.setStopped(true));
      }
    } catch (IOException | RuntimeException e) {
      distribution.releaseSpool(entry.uuid());
      throw SendErrors.typed(e);
    }
  }

  private boolean durable() {
    return config.durability() == Durability.DURABLE;
  }

  @Override
  public TableName name() {
    return entry.name();
  }

  @Override
  public UUID uuid() {
    return entry.uuid();
  }

  @Override
  public CreateTable create() {
    return entry.create().named(false, name(), Optional.empty());
  }

  @Override
  public List<ColumnDefinition> columns() {
    return definition().columns();
  }

  @Override
  public TableDefinition definition() {
    return definition.columns();
  }

  @Override
  public Optional<Table> table() {
    return Optional.empty();
  }

  @Override
  public Cluster cluster() {
    return distribution.cluster(definition.cluster());
  }

  @Override
  public TableName remoteTable() {
    return definition.remote();
  }

  @Override
  public Optional<Expression> shardingKey() {
    return definition.shardingKey();
  }

  // Statements

  @Override
  public InsertRoute route() {
    return context.tables().route(this);
  }

  @Override
  public StorageInsert insert(InsertSettings settings) {
    return insert(ShardSettings.named(settings));
  }

  @Override
  public StorageInsert insert(Map<String, Literal> settings) {
    return insert(
        InsertOptions.of(settings),
        Surroundings.on(context.resources().config().time()).atThisMoment(),
        context.resources().allocator());
  }

  @Override
  public StorageInsert insert(
      InsertOptions options, Surroundings surroundings, BufferAllocator allocator) {
    return insert(insertRoute(), options, Optional.of(options.user()), surroundings, allocator);
  }

  public StorageInsert insert(
      InsertRoute route,
      InsertOptions options,
      Optional<String> user,
      Surroundings given,
      BufferAllocator allocator) {
    Surroundings surroundings =
        InsertingUser.in(given.with(options.settings()).in(ZoneOffset.UTC), user);
    TableDefinition columns = route.definition(options.settings());
    if (!route.feedsViews()) {
      return spooled(columns, options, surroundings, allocator);
    }
    InsertSettings settings = ShardSettings.of(options.settings()).withUser(user);
    FeedingInsert insert =
        new ForwardingInsert(
            spooled(columns, options, surroundings, allocator),
            columns,
            settings,
            surroundings,
            allocator);
    ViewFeed.attach(insert, route, settings);
    insert.claim(options.claims().of(0));
    if (!options.varying().isEmpty()) {
      insert.vary(options.varying());
    }
    options.token().ifPresent(insert::withToken);
    return (options.deduplicates() ? insert : insert.withoutDeduplication()).withOptions(options);
  }

  @Override
  public FeedingInsert insertAlone(
      TableVersion version, InsertSettings settings, InsertOptions options) {
    Map<String, Literal> all = new HashMap<>(ShardSettings.named(settings));
    all.putAll(options.settings());
    Surroundings surroundings =
        settings.with(Surroundings.on(context.resources().config().time()).atThisMoment());
    BufferAllocator allocator = context.resources().allocator();
    return new ForwardingInsert(
        spooled(
            CheckedDefaults.of(version.definition(), all),
            new InsertOptions(all, options.user(), options.depth()),
            surroundings,
            allocator),
        version.definition(),
        settings,
        surroundings,
        allocator);
  }

  @Override
  public boolean sharesInserts() {
    return true;
  }

  private SpooledInsert spooled(
      TableDefinition columns,
      InsertOptions options,
      Surroundings surroundings,
      BufferAllocator allocator) {
    requireWritable("insert into");
    if (!ShardSettings.of(options.settings()).withoutViews()) {
      context.tables().requireViewsRun(name(), uuid());
    }
    DistributedDefinition now = definition;
    context
        .tables()
        .findAnywhere(Tables.inDefault(now.remote()))
        .ifPresent(shard -> InsertRoute.requireNoUserOnShards(columns, shard.definition()));
    InsertTarget target =
        new InsertTarget(
            name(),
            columns,
            cluster(),
            now.remote(),
            now.shardingKey(),
            config.profile() == Profile.CLASSIC);
    List<ColumnDefinition> ownDefaults = ownDefaults();
    return new SpooledInsert(
        name(),
        () -> retirement.map(Retirement::why),
        options,
        last -> {
          DistributedInsert insert =
              new DistributedInsert(
                  spools.get(disks.choose()), target, last, surroundings, allocator);
          insert.distinguishBy(ownDefaults);
          return insert;
        });
  }

  /** The columns whose defaults differ in another Distributed table with the same remote table. */
  private List<ColumnDefinition> ownDefaults() {
    List<ColumnDefinition> own =
        definition().columns().stream()
            .filter(
                column ->
                    column.defaultKind() == DefaultKind.DEFAULT && column.expression().isPresent())
            .toList();
    if (own.isEmpty()) {
      return own;
    }
    List<TableDefinition> others =
        context.tables().alreadyOpen().stream()
            .filter(
                one ->
                    !one.equals(this)
                        && one instanceof DistributedStorage other
                        && other.remoteTable().equals(remoteTable()))
            .map(ManagedStorage::definition)
            .toList();
    return own.stream()
        .filter(
            column ->
                others.stream()
                    .flatMap(other -> other.column(column.name()).stream())
                    .anyMatch(its -> !its.expression().equals(column.expression())))
        .toList();
  }

  private void requireWritable(String what) {
    if (config.readOnly()) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't %s %s: the engine was opened read-only; open it for writing",
          what,
          name().text());
    }
    if (retirement.isPresent()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE, "table %s %s", name().text(), retirement.get().why());
    }
  }

  @Override
  public void flush(Map<String, Literal> settings) {
    flush(settings, false);
  }

  private void flush(Map<String, Literal> settings, boolean emptying) {
    requireWritable("flush");
    try {
      Map<String, String> overrides = InsertOptions.of(settings).remoteSettings();
      // The values of the rows depend on who inserted them, and not on who flushes.
      overrides
          .keySet()
          .removeIf(name -> SettingsRegistry.has(name, SettingKey.Trait.CHANGES_VALUES));
      Closing.all(
          spools.stream()
              .<AutoCloseable>map(spool -> () -> spool.flush(overrides, emptying))
              .toList());
    } catch (IOException | EngineException e) {
      throw SendErrors.typed(e).within("can't flush " + name().text());
    }
  }

  /** Sends the waiting files, if there are any. */
  public void sendWaiting() {
    sendWaiting(false);
  }

  private void sendWaiting(boolean emptying) {
    if (spools.stream().anyMatch(spool -> spool.pending().files() > 0)) {
      flush(Map.of(), emptying);
    }
  }

  /**
   * Refuses a statement after which the waiting files could not be delivered, unless they are now.
   */
  public void requireSent(String statement) {
    try {
      sendWaiting(true);
    } catch (EngineException e) {
      if (e.code() == ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES
          && spools.stream().allMatch(spool -> spool.pending().files() == 0)) {
        return; // the caller decides whether broken files may stay
      }

      // Two replicas that are catching up refuse each other's files. After a refusal of the
      // statement, a Replicated database sets this table aside and goes on.
      throw (e.code() == ErrorCode.TABLE_IS_READ_ONLY && RunningEntry.isOfDatabase()
              ? new EngineException(ErrorCode.TABLE_NOT_EMPTY, e.getMessage(), e)
              : e)
          .within(
              ("can't %s %s while its spool has rows to send; deliver them with SYSTEM FLUSH"
                      + " DISTRIBUTED, or delete them with TRUNCATE")
                  .formatted(statement, name().text()));
    }
  }

  /** Sends the waiting files as a DROP would, and tells why some are left. */
  public Optional<String> sendBeforeDrop() {
    if (!drains()) {
      return Optional.of("flush_on_detach is 0");
    }
    try {
      sendWaiting();
    } catch (EngineException e) {
      Cancellation.current().check();
      return Optional.of(e.getMessage());
    }
    return Optional.of("see brokenRows").filter(any -> hasBrokenFiles());
  }

  private boolean hasBrokenFiles() {
    return queues().stream().anyMatch(queue -> queue.broken().files() > 0);
  }

  @Override
  public void stopSends(boolean stop) {
    if (!config.readOnly()) {
      try {
        repair.setStopped(stop, hasBrokenFiles());
      } catch (IOException e) {
        throw SendErrors.typed(e);
      }
      spools.forEach(spool -> spool.setStopped(stop));
    }
  }

  @Override
  public List<QueueStatus> queues() {
    return spools.stream().flatMap(spool -> spool.status().stream()).toList();
  }

  /** The {@link #brokenFiles} for a query. While sends stay stopped, no others are dropped. */
  public List<BrokenFile> readBrokenFiles() throws IOException {
    List<BrokenFile> files = brokenFiles();
    repair.noteRead(paths(files));
    return files;
  }

  private static Set<String> paths(List<BrokenFile> files) {
    return files.stream().map(BrokenFile::path).collect(Collectors.toSet());
  }

  /** The broken files whose rows can be read. */
  private List<BrokenFile> brokenFiles() throws IOException {
    List<BrokenFile> files = new ArrayList<>();
    for (Spool spool : spools) {
      files.addAll(spool.brokenFiles());
    }
    return files;
  }

  /** Deletes the {@link #brokenFiles}. */
  public void dropBrokenRows() {
    requireWritable("drop the broken rows of");
    try {

      // A flush also sends while sends are stopped, and a cluster's BACKUP runs one.
      if (repair.hasMissed(paths(brokenFiles()))) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "more spool files have become undeliverable since the last SELECT from the"
                + " table function brokenRows, so nothing was dropped; read the broken rows"
                + " again first");
      }
      for (Spool spool : spools) {
        spool.dropBrokenRows();
      }
      repair.end();
    } catch (IOException | EngineException e) {
      throw SendErrors.typed(e).within("can't drop the broken rows of " + name().text());
    }
  }

  @Override
  public void alter(Alter alter) {
    for (Alter.Command command : alter.commands()) {
      if (!PartlessDefinitions.supports(command)) {
        throw unsupported(command.text());
      }
    }
    context.alters().check(this, alter.commands());
    if (alter.commands().stream().anyMatch(command -> ViewRules.removed(command).isPresent())) {
      requireSent("drop or rename a column of");
    }
    if (alter.commands().stream().anyMatch(Alter.RenameColumn.class::isInstance)) {
      requireNoBrokenRows();
    }
    ColumnRenames renames = context.alters().renames(this, alter.commands());
    context
        .catalog()
        .change(
            "alter table " + name().text(),
            () -> {
              requireWritable("alter");
              CreateTable altered = definition.altered(alter, durable()).create();
              become(context.alters().store(entry, altered, Map.of(), renames));
            });
    awaitStart(); // a setting may have turned retries on
  }

  /** A file keeps its names, so after a rename its values would be lost or reach another column. */
  private void requireNoBrokenRows() {
    try {
      if (!brokenFiles().isEmpty()) {
        throw EngineException.of(
            ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES,
            "can't rename a column of %s while its spool has broken rows; repair them, or delete"
                + " them with SYSTEM DROP BROKEN ROWS",
            name().text());
      }
    } catch (IOException e) {
      throw SendErrors.typed(e);
    }
  }

  @Override
  public void truncate(Map<String, Literal> settings) throws IOException {
    requireWritable("truncate");
    for (Spool spool : spools) {
      spool.truncate();
    }
    repair.end();
  }

  /** The rows of waiting files are not counted; each file, broken ones too, has at least one. */
  @Override
  public long rowCount() {
    return queues().stream()
        .mapToLong(queue -> queue.pending().files() + queue.broken().files())
        .sum();
  }

  @Override
  public String contents() {
    return rowCount() + " files in its spool";
  }

  // Life cycle

  @Override
  public TableEntry entry() {
    return entry;
  }

  @Override
  public void become(TableEntry other) {
    definition = DistributedDefinition.of(other.create(), durable());
    entry = other;
  }

  @Override
  public void awaitStart() {
    if (!config.readOnly()) {
      spools.forEach(Spool::start);
    }
  }

  @Override
  public void clean() {
    distribution.closeIdleConnections();
  }

  @Override
  public Runnable beginDrop() {
    dropped = true;
    return this::shutdown;
  }

  @Override
  public void retire(String why, Runnable whenUnused) {
    retirement = Optional.of(new Retirement(why, config.time().monotonicNanos(), whenUnused));
    spools.forEach(Spool::refuseInserts);
    spools.forEach(drains() ? Spool::beginDraining : Spool::close);
  }

  /** Ends the inserts of a table that was dropped, and tells whether its spool has files. */
  public boolean endInsertsWithUnsentRows() {
    spools.forEach(Spool::refuseInserts);
    return rowCount() > 0;
  }

  private boolean drains() {
    return definition.settings().flushOnDetach() && !config.readOnly();
  }

  @Override
  public void shutdown() {
    Retirement retired = retirement.orElseThrow();
    try {
      if (drains()) {
        spools.forEach(
            spool ->
                spool.awaitDrained(
                    left(distribution.closing() ? DRAIN_ON_CLOSE : DRAIN_ON_DETACH)));
      }
    } finally {
      spools.forEach(Spool::close);
      spools.forEach(
          spool ->
              spool.awaitClosed(distribution.closing() ? left(DRAIN_ON_CLOSE.plus(GRACE)) : GRACE));
      if (dropped && rowCount() > 0) {
        LOG.log(
            System.Logger.Level.WARNING,
            "table {0} {1} with {2} unsent files, which are deleted",
            name().text(),
            retired.why(),
            rowCount());
      }
      distribution.releaseSpool(uuid());
      retired.whenUnused().run();
    }
  }

  /** Counted from the retirement, so that the tables of a closing engine share one deadline. */
  private Duration left(Duration limit) {
    Duration left =
        limit.minusNanos(config.time().monotonicNanos() - retirement.orElseThrow().atNanos());
    return left.isNegative() ? Duration.ZERO : left;
  }
}
