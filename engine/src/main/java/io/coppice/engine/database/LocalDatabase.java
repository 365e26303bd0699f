package io.coppice.engine.database;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.ddl.DatabaseHost;
import io.coppice.distributed.ddl.DatabaseSettings;
import io.coppice.distributed.ddl.DdlHost;
import io.coppice.distributed.ddl.StoredDefinition;
import io.coppice.engine.Engine;
import io.coppice.engine.LoggedStatements;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.ddl.DefinitionRewrites;
import io.coppice.engine.ddl.TableCreation;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.ddl.WaitingRows;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.replicated.SkippedAlters;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import io.coppice.parts.stream.Source;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gives the replica of a Replicated database the tables of this engine. Thread-safe.
 *
 * @param hashes the terms of the last {@link #digest}, so that an entry prints only what it changed
 */
public record LocalDatabase(
    Engine engine,
    EngineResources resources,
    TableRegistry registry,
    DdlHost host,
    DatabaseEntry database,
    AtomicReference<IdentityHashMap<TableEntry, Long>> hashes)
    implements DatabaseHost {

  /** The table that a stored definition describes. */
  static TableEntry entry(TableName name, StoredDefinition definition) {
    try {
      CreateTable create = Parser.createTable(definition.create());
      UUID uuid = LoggedStatements.uuid(create.uuid().orElse(""));
      return new TableEntry(name, uuid, create.named(false, name, create.uuid()), false);
    } catch (EngineException e) {
      throw e.within("the definition of " + name.text() + " in ZooKeeper");
    }
  }

  private TableName name(String table) {
    return TableName.of(database.name(), table);
  }

  private <T> T reading(Function<Catalog, T> question) {
    try {
      return registry.lock().reading(() -> question.apply(registry.lock().get()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Stream<TableEntry> tables() {
    return reading(catalog -> catalog.tables(database.name())).stream()
        .filter(table -> !table.detached());
  }

  private Optional<ReplicatedStorage> replicated(String table) {
    return registry
        .findAnywhere(name(table))
        .map(Tables::holder)
        .filter(ReplicatedStorage.class::isInstance)
        .map(ReplicatedStorage.class::cast);
  }

  @Override
  public Optional<String> place(String table) {
    return replicated(table)
        .map(one -> resources.requireReplication("run DDL").place(one.entry()).id());
  }

  @Override
  public Optional<UUID> plainTable(String table) {
    return registry
        .findAnywhere(name(table))
        .map(Tables::holder)
        .filter(one -> one instanceof MergeTreeStorage || one instanceof MemoryStorage)
        .map(ManagedStorage::uuid);
  }

  @Override
  public void follow(String table) {
    replicated(table).ifPresent(one -> one.protocol().alters().follow());
  }

  @Override
  public boolean differs(String table) {
    Optional<SkippedAlters> skipped = replicated(table).map(ReplicatedStorage::skippedAlters);
    skipped.ifPresent(SkippedAlters::refresh);
    return skipped.flatMap(SkippedAlters::wanted).isPresent();
  }

  @Override
  public Optional<EngineException> refusalOf(Alter alter) {
    return replicated(alter.table().table()).flatMap(one -> one.skippedAlters().refusalOf(alter));
  }

  @Override
  public void noteAlter(Alter alter, Optional<StoredDefinition> published, long entry, long millis)
      throws IOException {
    Optional<ReplicatedStorage> table = replicated(alter.table().table());
    if (table.isPresent()) {
      table
          .get()
          .skippedAlters()
          .note(alter, published.map(one -> entry(alter.table(), one).create()), entry, millis);
    }
  }

  @Override
  public Set<String> names() {
    return tables().map(table -> table.name().table()).collect(Collectors.toSet());
  }

  @Override
  public long digest() {
    IdentityHashMap<TableEntry, Long> before = hashes.get();
    IdentityHashMap<TableEntry, Long> now = new IdentityHashMap<>();
    tables()
        .forEach(
            table -> now.put(table, before.containsKey(table) ? before.get(table) : hash(table)));
    hashes.set(now);
    return now.values().stream().mapToLong(Long::longValue).sum();
  }

  private static Long hash(TableEntry table) {
    return new SipHash()
        .update(ByteText.bytes(table.name().table()))
        .update(ByteText.bytes(Catalog.text(table)))
        .hash64();
  }

  @Override
  public Set<String> views() {
    return tables()
        .filter(DefinitionRewrites::follows)
        .map(table -> table.name().table())
        .collect(Collectors.toSet());
  }

  @Override
  public Optional<String> innerTable(String view) {
    return reading(catalog -> catalog.table(name(view)))
        .flatMap(ViewStorage::innerName)
        .map(TableName::table);
  }

  @Override
  public Optional<StoredDefinition> definition(String table) {
    // A shard that has skipped an ALTER must not hide it from a new shard.
    Optional<CreateTable> wanted =
        replicated(table)
            .filter(one -> one.name().equals(name(table)))
            .flatMap(one -> one.skippedAlters().wanted());
    return reading(
        catalog ->
            catalog
                .table(name(table))
                .filter(entry -> !entry.detached())
                .map(
                    entry ->
                        wanted
                            .map(one -> new TableEntry(entry.name(), entry.uuid(), one, false))
                            .orElse(entry))
                .map(
                    entry ->
                        new StoredDefinition(
                            Catalog.text(entry),
                            DefinitionRewrites.follows(entry)
                                ? registry.context().alters().formerNames(entry).stored()
                                : "")));
  }

  @Override
  public Set<TableName> sourcesOfMissingViews(Map<String, StoredDefinition> definitions) {
    return definitions.entrySet().stream()
        .filter(table -> table.getValue().create().startsWith("ATTACH MATERIALIZED VIEW"))
        .filter(view -> !definition(view.getKey()).equals(Optional.of(view.getValue())))
        .flatMap(view -> ViewStorage.sourceOf(entry(name(view.getKey()), view.getValue())).stream())
        .filter(Tables.in(database.name()).negate())
        .collect(Collectors.toSet());
  }

  public Map<String, StoredDefinition> definitions() {
    Map<String, StoredDefinition> all = new TreeMap<>();
    names().forEach(table -> definition(table).ifPresent(one -> all.put(table, one)));
    return all;
  }

  @Override
  public Optional<TableName> emptiedBy(Map<String, StoredDefinition> wanted, Set<UUID> stale) {
    return new DatabaseRecovery(engine, registry, database.name())
        .replaced(wanted, stale)
        .filter(name -> plainTable(name.table()).isPresent())
        .filter(name -> registry.storage(name).rowCount() > 0)
        .findFirst();
  }

  @Override
  public void recover(
      Map<String, StoredDefinition> wanted,
      Predicate<StoredDefinition> outdated,
      Set<UUID> stale,
      long entry) {
    RunningEntry.inDatabase(
        () ->
            new DatabaseRecovery(engine, registry, database.name())
                .run(
                    wanted,
                    outdated,
                    stale,
                    entry,
                    DatabaseSettings.of(database.settings()).brokenRatio()));
    wanted
        .keySet()
        .forEach(name -> replicated(name).ifPresent(one -> one.skippedAlters().refresh()));
  }

  @Override
  public DdlHost runner(Source source) {
    return new DdlHost() {
      @Override
      public Cluster cluster(String name) {
        return host.cluster(name);
      }

      @Override
      public Replica replica(TableName table) {
        return host.replica(table);
      }

      @Override
      public Optional<Place> place(TableName table) {
        return host.place(table);
      }

      @Override
      public boolean changesRows(Alter.Command command) {
        return host.changesRows(command);
      }

      @Override
      public void execute(Statement statement, String current, Map<String, Literal> settings) {
        RunningEntry.inDatabase(
            () -> {
              if (source == Source.CLIENT) {
                Map<String, Literal> all = new LinkedHashMap<>(settings);
                // No UNDROP follows, and a recovery may need the UUID.
                all.put(
                    ChangeKeys.DATABASE_ATOMIC_WAIT_FOR_DROP_AND_DETACH_SYNCHRONOUSLY.name(),
                    Literal.IntegerLiteral.of(1));
                host.execute(statement, current, all);
              } else {
                create((CreateTable) statement, source == Source.REPLICA);
              }
            });
      }
    };
  }

  private void create(CreateTable create, boolean mayBeAltered) {
    TableCreation creation = new TableCreation(registry, new WaitingRows(resources, registry));
    Consumer<CreateTable> attempt =
        one -> creation.createComplete(one, MergeTreeFactory.ALLOWING_STORED);
    if (!mayBeAltered) {
      attempt.accept(create);
      return;
    }
    TableEntry entry =
        new TableEntry(
            create.name(), LoggedStatements.uuid(create.uuid().orElse("")), create, false);
    asItIsNow(
        resources,
        entry,
        one -> {
          attempt.accept(one);
          return one;
        });
  }

  /**
   * Registers or creates a table. If its other replicas have altered it since, it takes their
   * columns and keys, and will find those ALTERs done.
   */
  static <T> T asItIsNow(
      EngineResources resources, TableEntry table, Function<CreateTable, T> attempt) {
    try {
      return attempt.apply(table.create());
    } catch (EngineException e) {
      if (e.code() != ErrorCode.METADATA_MISMATCH && e.code() != ErrorCode.INCOMPATIBLE_COLUMNS) {
        throw e;
      }
      Replication.Place place =
          resources
              .requireReplication("create table " + table.name().text())
              .place(ViewStorage.innerTable(table).orElse(table));
      TableSchema now =
          Membership.find(place.ensemble().session(), place.paths()).orElseThrow(() -> e).schema();
      return attempt.apply(now.appliedTo(table.create()).from(table.create().source()));
    }
  }
}
