package io.coppice.engine.catalog;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.ddl.Receipts;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.format.FormatVersionFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.table.MergingKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The databases and tables of a data directory, in memory and on the disk. Every change is durable
 * when its method returns, and after a crash is there whole or not at all.
 *
 * <pre>
 * metadata/DB.sql            ATTACH DATABASE _ UUID '…' ENGINE = Atomic
 * metadata/DB            ->  store/abc/UUID-OF-DB
 * store/abc/UUID-OF-DB/T.sql ATTACH TABLE _ UUID '…' (…)
 * store/def/UUID-OF-T/       parts, detached/, format_version.txt
 * data/DB/T              ->  store/def/UUID-OF-T
 * metadata_dropped/          files of tables whose data is being deleted, or is not complete yet
 * </pre>
 *
 * <p>Written as ClickHouse 26.7 writes it, so that each engine opens what the other left. chDB has
 * no {@code default.sql}: it finds its default database behind the link, and so do we.
 *
 * <p>Not thread-safe; the engine's lock guards it.
 */
public final class Catalog {
  /** A file in the directory of a dropped replica whose data is kept for the other replicas. */
  public static final String LEAVING = "leaving_replica.txt";

  /** The database that every directory has. */
  public static final String DEFAULT_DATABASE = "default";

  /** What a table's file calls it: its name is that of the file. */
  private static final String PLACEHOLDER = "_";

  private static final int LIMIT_BYTES = 64 << 20;
  private static final System.Logger LOG = System.getLogger(Catalog.class.getName());

  private final Disk disk;
  private final OtherDisks others;
  private final Journal journal;
  private final DefinitionNames definitionNames;
  private final Links links;
  private final Supplier<UUID> uuids;
  private final boolean readOnly;
  private final Predicate<String> supported;
  private final Map<String, DatabaseEntry> databases = new TreeMap<>();
  private final Map<String, Map<String, TableEntry>> tables = new TreeMap<>();
  private final Map<String, Unserved> unservedDatabases = new TreeMap<>();
  private final Map<TableName, Unserved> unservedTables = new LinkedHashMap<>();
  private final Set<UUID> staged = new HashSet<>();
  private final Map<UUID, TableEntry> leaving = new LinkedHashMap<>();
  private final List<TableEntry> droppedReplicas = new ArrayList<>();
  private final DetachedDatabases detached = new DetachedDatabases();
  private final AmbiguousTimes times = new AmbiguousTimes();

  private BiFunction<CreateTable, TableName, CreateTable> binding = (create, name) -> create;
  private Consumer<TableName> observer = name -> {};

  private Catalog(
      Disk disk,
      Map<String, Disk> others,
      Links links,
      Supplier<UUID> uuids,
      boolean readOnly,
      Predicate<String> supported) {
    this.supported = supported;
    this.disk = disk;
    this.journal = new Journal(disk, others);
    this.others = new OtherDisks(disk, others);
    this.definitionNames = new DefinitionNames(disk);
    this.links = links;
    this.uuids = uuids;
    this.readOnly = readOnly;
  }

  /**
   * Reads a directory, and makes what is missing unless it is opened to read only.
   *
   * @param uuids new identities of databases and tables
   * @throws EngineException when a file that decides what there is cannot be understood
   */
  public static Catalog load(Disk disk, Links links, Supplier<UUID> uuids, boolean readOnly)
      throws IOException {
    return load(disk, links, uuids, readOnly, engine -> MergingKind.ofEngine(engine).isPresent());
  }

  /**
   * As {@link #load(Disk, Links, Supplier, boolean)}, for more than the MergeTree engines.
   *
   * @param supported tells by its name whether a table engine can be opened
   */
  public static Catalog load(
      Disk disk, Links links, Supplier<UUID> uuids, boolean readOnly, Predicate<String> supported)
      throws IOException {
    return load(disk, Map.of(), links, uuids, readOnly, supported);
  }

  /**
   * The same for tables that also have directories on other disks.
   *
   * @param others those disks by name, no two with the same files
   */
  public static Catalog load(
      Disk disk,
      Map<String, Disk> others,
      Links links,
      Supplier<UUID> uuids,
      boolean readOnly,
      Predicate<String> supported)
      throws IOException {
    Catalog catalog = new Catalog(disk, others, links, uuids, readOnly, supported);
    catalog.definitionNames.requireWhole();
    if (!readOnly) {
      for (String directory : List.of(Layout.METADATA, Layout.DROPPED, Layout.STORE, Layout.DATA)) {
        disk.createDirectories(directory);
      }
      disk.syncDirectory("");
      if (catalog.journal.recover()) {
        LOG.log(System.Logger.Level.INFO, "finished a change that a crash had interrupted");
      }
    }
    catalog.loadDatabases();
    if (!readOnly && !catalog.databases.containsKey(DEFAULT_DATABASE)) {
      catalog.addDefault();
      catalog.finishChange();
    }
    for (DatabaseEntry database : List.copyOf(catalog.databases.values())) {
      catalog.loadTables(database);
    }
    if (!readOnly) {
      catalog.syncDefinitions();
      catalog.finishDrops();
      catalog.definitionNames.noted(Layout.FUNCTIONS, catalog.list(Layout.FUNCTIONS));
      catalog.definitionNames.noted(Layout.WORKLOADS, catalog.list(Layout.WORKLOADS));
      catalog.definitionNames.refreshMarker();
    }
    return catalog;
  }

  /** A killed process may have renamed a definition into place without syncing its directory. */
  private void syncDefinitions() throws IOException {
    List<String> directories =
        new ArrayList<>(List.of(Layout.METADATA, Layout.FUNCTIONS, Layout.WORKLOADS));
    databases.values().forEach(database -> directories.add(Layout.store(database.uuid())));
    for (String directory : directories) {
      if (disk.exists(directory)) {
        disk.syncDirectory(directory);
      }
    }
  }

  private void loadDatabases() throws IOException {
    for (Disk.Entry entry : definitionNames.noted(Layout.METADATA, list(Layout.METADATA))) {
      if (entry.directory() || !entry.name().endsWith(Layout.SQL)) {
        continue;
      }
      String path = Layout.METADATA + "/" + entry.name();
      String name = FileNames.unescape(stem(entry.name()));
      if (!(statement(path) instanceof CreateDatabase create)) {
        throw notA("database", path);
      }
      String engine = create.engine().map(Definition::name).orElse("Atomic");
      if (!engine.matches("Atomic|Replicated") || create.uuid().isEmpty()) {
        unservedDatabases.put(name, new Unserved(name, "a database of engine " + engine));
        continue;
      }
      add(DatabaseEntry.of(name, uuid(create.uuid().get(), path), create));
    }
    if (!databases.containsKey(DEFAULT_DATABASE)) {
      Optional<String> target = links.target(Layout.databaseLink(DEFAULT_DATABASE));
      if (target.isPresent()) {
        UUID uuid = uuid(target.get(), Layout.databaseLink(DEFAULT_DATABASE));
        add(new DatabaseEntry(DEFAULT_DATABASE, uuid, Optional.empty()));
      }
    }
  }

  private void addDefault() throws IOException {
    createDatabase(
        new CreateDatabase(
            false, false, DEFAULT_DATABASE, Optional.empty(), Optional.empty(), Optional.empty()));
  }

  private void add(DatabaseEntry database) {
    databases.put(database.name(), database);
    tables.put(database.name(), new TreeMap<>());
  }

  private void loadTables(DatabaseEntry database) throws IOException {
    String directory = Layout.store(database.uuid());
    for (Disk.Entry entry : definitionNames.noted(directory, list(directory))) {
      String path = directory + "/" + entry.name();
      if (entry.name().endsWith(AtomicFile.TEMPORARY_SUFFIX)) {
        if (!readOnly) {
          disk.delete(path);
        }
        continue;
      }
      if (entry.directory() || !entry.name().endsWith(Layout.SQL)) {
        continue;
      }
      String table = FileNames.unescape(stem(entry.name()));
      TableName name = TableName.of(database.name(), table);
      load(name, path, read(path));
    }
  }

  private void load(TableName name, String path, String text) throws IOException {
    String database = name.database().orElseThrow();
    Optional<String> other = OtherKinds.of(text);
    if (other.isPresent() && !isView(name, path, text)) {
      Optional<TableName> source = OtherKinds.fedBy(text, database);
      unservedTables.put(
          name,
          new Unserved(
              name.text(), other.get(), source, source.isPresent() ? OtherKinds.query(text) : ""));
      return;
    }
    try {
      enter(tableOf(name, path, text));
    } catch (EngineException e) {
      unservedTables.put(name, new Unserved(name.text(), e.getMessage()));
    }
  }

  /** Whether a text is that of a view or a dictionary which can be opened. */
  private boolean isView(TableName name, String path, String text) throws IOException {
    try {
      CreateTable create = tableOf(name, path, text).create();
      return create.dictionary().isPresent()
          || create.view().map(view -> QueryTables.of(view.body())).isPresent();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false;
    }
  }

  private TableEntry tableOf(TableName name, String path, String text) throws IOException {
    CreateTable create = Parser.createTable(text);
    String engine = create.engineName().isEmpty() ? "none" : create.engineName();
    if (!supported.test(engine)) {
      throw EngineException.of(ErrorCode.UNKNOWN_STORAGE, "engine %s is not supported", engine);
    }
    UUID uuid =
        uuid(
            create
                .uuid()
                .orElseThrow(
                    () ->
                        EngineException.of(
                            ErrorCode.INCORRECT_DATA,
                            "the definition in %s has no UUID; restore the file from a backup",
                            disk.describe(path))),
            path);
    boolean detached =
        disk.exists(
            Layout.detachedFlag(databases.get(name.database().orElseThrow()).uuid(), name.table()));
    if (AmbiguousTimes.concerns(create)) {
      readInstants(uuid);
      if (times.of(uuid, create).isEmpty()) {
        times.settle(uuid);
      }
    }
    return new TableEntry(name, uuid, binding.apply(named(create, name, uuid), name), detached);
  }

  private void readInstants(UUID table) throws IOException {
    times.read(table, disk.exists(instantsFile(table)) ? read(instantsFile(table)) : "");
  }

  private static String instantsFile(UUID table) {
    return Layout.store(table) + "/" + AmbiguousTimes.FILE;
  }

  /** Adds the change that stores the list of a table's instants, unless that is empty. */
  private void writeInstants(UUID table, String list, List<Journal.Change> changes)
      throws IOException {
    if (!list.isEmpty()) {
      if (!disk.exists(Layout.store(table))) {
        makeStore(table); // ClickHouse makes none for a view
      }
      changes.add(Journal.Change.write(instantsFile(table), list));
    }
  }

  /** The columns that may hold either kind of time. Any thread may ask it. */
  public AmbiguousTimes ambiguousTimes() {
    return times;
  }

  /** Notes that only ClickHouse has written the directory, so that all its times are instants. */
  public void adoptTables() throws IOException {
    List<Journal.Change> changes = new ArrayList<>();
    for (String database : tables.keySet()) {
      for (TableEntry table : tables(database)) {
        times.settle(table.uuid());
        if (!readOnly) {
          writeInstants(table.uuid(), times.list(table.uuid(), table.create()), changes);
        }
      }
    }
    if (!changes.isEmpty()) {
      apply(changes);
    }
  }

  /** Passes each definition that was read from a file, or will be, through a function. */
  public void bindDefinitions(BiFunction<CreateTable, TableName, CreateTable> bind) {
    binding = bind;
    for (Map<String, TableEntry> database : tables.values()) {
      database.replaceAll(
          (name, table) ->
              new TableEntry(
                  table.name(),
                  table.uuid(),
                  bind.apply(table.create(), table.name()),
                  table.detached()));
    }
  }

  /** Reports the name of each table now, and again whenever its entry is stored or removed. */
  public void observe(Consumer<TableName> changed) {
    observer = changed;
    tables.values().forEach(all -> all.values().forEach(table -> changed.accept(table.name())));
  }

  /** Writes a file that describes no table, or deletes it if there is no text. */
  public void changeFile(String path, Optional<String> text) throws IOException {
    changeFiles(Map.of(path, text));
  }

  /** As {@link #changeFile} for several files, all or none. */
  public void changeFiles(Map<String, Optional<String>> texts) throws IOException {
    List<Journal.Change> changes = new ArrayList<>();
    texts.forEach(
        (path, text) ->
            changes.add(
                text.map(content -> Journal.Change.write(path, content))
                    .orElseGet(() -> Journal.Change.delete(path))));
    apply(changes);
  }

  /** Takes the drop of tables back, whose data {@link #finishDrop} has not deleted. */
  public void undrop(List<TableEntry> dropped) throws IOException {
    undrop(dropped, new Followers(List.of(), Map.of()));
  }

  /** As {@link #undrop(List)}, together with what returns to the names. */
  public void undrop(List<TableEntry> dropped, Followers followers) throws IOException {
    dropped.forEach(table -> staged.add(table.uuid()));
    try {
      change(List.of(), dropped, followers);
    } finally {
      dropped.forEach(this::unstageTable);
    }
  }

  private static String stem(String file) {
    return file.substring(0, file.length() - Layout.SQL.length());
  }

  private List<Disk.Entry> list(String directory) throws IOException {
    try {
      return disk.list(directory);
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  private String read(String path) throws IOException {
    return new String(disk.readAll(path, LIMIT_BYTES), StandardCharsets.UTF_8);
  }

  private Statement statement(String path) throws IOException {
    try {
      return Parser.statement(read(path));
    } catch (EngineException e) {
      throw e.within(disk.describe(path));
    }
  }

  private EngineException notA(String what, String path) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "%s is damaged: expected the ATTACH statement of a %s; restore the file from a backup",
        disk.describe(path),
        what);
  }

  private UUID uuid(String text, String path) {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_UUID,
          disk.describe(path)
              + ": '"
              + text
              + "' is not a valid UUID; restore the file from a backup",
          e);
    }
  }

  /** Whether a change of several files is under way in a directory, or a crash interrupted one. */
  public static boolean changing(Disk disk) throws IOException {
    return disk.exists(Journal.FILE);
  }

  // What there is

  /** The databases by name. */
  public List<DatabaseEntry> databases() {
    return List.copyOf(databases.values());
  }

  /** A database, if there is one of that name. */
  public Optional<DatabaseEntry> database(String name) {
    return Optional.ofNullable(databases.get(name));
  }

  /**
   * A database that must be there.
   *
   * @throws EngineException UNKNOWN_DATABASE
   */
  public DatabaseEntry requireDatabase(String name) {
    return database(name).orElseThrow(() -> unknownDatabase(name, List.of()));
  }

  /** The error of naming a database that is not there. It lists the given ones, if any. */
  public static EngineException unknownDatabase(String name, Collection<String> there) {
    if (name.equals("system")) {
      return new EngineException(
          ErrorCode.UNKNOWN_DATABASE, "database system is read-only: it can only be queried");
    }
    return EngineException.of(
        ErrorCode.UNKNOWN_DATABASE,
        "database %s does not exist%s",
        name,
        there.isEmpty() ? "" : "; there are " + String.join(", ", there));
  }

  /** The tables of a database by name, detached ones among them. */
  public List<TableEntry> tables(String database) {
    return List.copyOf(tables.getOrDefault(database, Map.of()).values());
  }

  /** A table, if there is one; its name says the database. */
  public Optional<TableEntry> table(TableName name) {
    return Optional.ofNullable(
        tables.getOrDefault(name.database().orElseThrow(), Map.of()).get(name.table()));
  }

  /** What lies in the directory and is not supported, each with its reason. */
  public List<Unserved> unserved() {
    List<Unserved> all = new ArrayList<>(unservedDatabases.values());
    all.addAll(unservedTables.values());
    return all;
  }

  /** The tables and views among the {@link #unserved}. */
  public Map<TableName, Unserved> unservedTables() {
    return new LinkedHashMap<>(unservedTables);
  }

  /**
   * Refuses a name that something has which is not supported, and which would be lost.
   *
   * @throws EngineException TABLE_ALREADY_EXISTS; BAD_ARGUMENTS if the disk cannot hold it
   */
  public void requireNotUnserved(TableName name) {
    definitionNames.requireStorable(
        name.table(), tables.getOrDefault(name.database().orElse(""), Map.of()).keySet());
    Unserved there = unservedTables.get(name);
    if (there != null) {
      throw EngineException.of(
          ErrorCode.TABLE_ALREADY_EXISTS,
          "%s already exists and is not supported here: %s; it is left as it is. Drop it in"
              + " ClickHouse, or choose another name",
          name.text(),
          there.reason());
    }
  }

  private void requireNotUnserved(String database) {
    definitionNames.requireStorable(database, databases.keySet());
    Unserved there = unservedDatabases.get(database);
    if (there != null) {
      throw EngineException.of(
          ErrorCode.DATABASE_ALREADY_EXISTS,
          "database %s already exists and is not supported here: %s; it is left as it is."
              + " Drop it in ClickHouse, or choose another name",
          database,
          there.reason());
    }
  }

  // Changes

  /** Applies changes atomically, with the receipt of the ON CLUSTER statement that makes them. */
  private void apply(List<Journal.Change> changes) throws IOException {
    List<Journal.Change> all = new ArrayList<>(changes);
    definitionNames.check(changes).ifPresent(all::add);
    Receipts.take().ifPresent(path -> all.add(Journal.Change.write(path, Receipts.TEXT)));
    journal.apply(all);
  }

  /**
   * Finishes a committed change at which the disk kept failing. Until then no other change can be
   * made, and the files do not say what there is.
   */
  public void finishChange() throws IOException {
    journal.finish();
  }

  /** Whether {@link #finishChange} has work to do. Any thread may ask. */
  public boolean hasUnfinishedChange() {
    return journal.progress() != Journal.Progress.FINISHED;
  }

  /**
   * Fails if the last change has taken effect, but could not be synced.
   *
   * @throws EngineException UNKNOWN_STATUS_OF_TRANSACTION
   */
  public void requireDurable(String what) {
    if (journal.progress() == Journal.Progress.COMMITTED) {
      throw unfinished(what + ": the change has taken effect, but a power cut may undo it");
    }
  }

  private EngineException unfinished(String outcome) {
    IOException failure = journal.failure().orElseThrow();
    return new EngineException(
        ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
        outcome
            + ", because the disk keeps failing: "
            + IoFailures.describe(failure)
            + ". Repair the disk, and check the result before you repeat the statement",
        failure);
  }

  private interface Step {
    void run() throws IOException;
  }

  /** Runs a step after a commit, whose failure changes nothing of what there is. */
  private static void tidy(Step step) {
    try {
      step.run();
    } catch (IOException | OutOfMemoryError e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "can''t tidy the data directory after a change: {0}",
          IoFailures.describe(e));
    }
  }

  /**
   * The stored statement of a view or table that is not supported, if there is one of this name.
   */
  public Optional<String> unservedText(TableName name) throws IOException {
    return unservedTables.containsKey(name) ? Optional.of(read(file(name))) : Optional.empty();
  }

  /** The names of the views and tables that are not supported. */
  public List<TableName> unservedTableNames() {
    return List.copyOf(unservedTables.keySet());
  }

  /** The names of the databases that are not supported. */
  public List<String> unservedDatabaseNames() {
    return List.copyOf(unservedDatabases.keySet());
  }

  /** Stores the ATTACH statement of something that is not supported, under a name that is free. */
  public void keepUnserved(TableName name, String text) throws IOException {
    apply(List.of(Journal.Change.write(file(name), text)));
    load(name, file(name), text);
  }

  /** Forgets a database until {@link #attachDatabase} or the next start; no file changes. */
  public void detachDatabase(String name) {
    detached.add(requireDatabase(name), tables(name));
    databases.remove(name);
    removeTables(name);
    unservedTables.keySet().removeIf(table -> table.database().equals(Optional.of(name)));
  }

  /**
   * Brings a detached database back with its tables, or makes one that the statement gives a UUID.
   *
   * @throws EngineException UNKNOWN_DATABASE_ENGINE, INCORRECT_QUERY if there is no such database
   */
  public void attachDatabase(CreateDatabase attach) throws IOException {
    Optional<DatabaseEntry> known = detached.take(attach);
    DatabaseEntry database;
    if (known.isPresent()) {
      database = known.get();
      add(database);
    } else {
      database = createDatabase(attach);
    }
    loadTables(database);
  }

  /** Throws if something else has the name or the UUID of a new database. */
  public void requireFree(String name, UUID uuid) {
    requireNotUnserved(name);
    detached.refuseName(name);
    if (detached.holds(uuid) || databases.values().stream().anyMatch(d -> d.uuid().equals(uuid))) {
      throw EngineException.of(
          ErrorCode.DATABASE_ALREADY_EXISTS,
          "create database %s: another database has UUID %s; name another UUID, or none",
          name,
          uuid);
    }
  }

  /** Makes a database. The caller has checked that there is none of the name. */
  public DatabaseEntry createDatabase(CreateDatabase create) throws IOException {
    UUID uuid =
        create
            .uuid()
            .map(text -> uuid(text, Layout.databaseFile(create.database())))
            .orElseGet(uuids);
    requireFree(create.database(), uuid);
    DatabaseEntry database = DatabaseEntry.of(create.database(), uuid, create);
    makeStore(uuid);
    apply(List.of(Journal.Change.write(Layout.databaseFile(database.name()), text(database))));
    tidy(() -> links.make(Layout.databaseLink(database.name()), Layout.store(uuid)));
    add(database);
    return database;
  }

  private static String text(DatabaseEntry database) {
    return new CreateDatabase(
                true,
                false,
                PLACEHOLDER,
                Optional.of(database.uuid().toString()),
                Optional.of(database.engine()),
                database.comment(),
                database.settings())
            .text()
        + "\n";
  }

  /** Makes the directory of a database or table, durably. */
  private void makeStore(UUID uuid) throws IOException {
    String directory = Layout.store(uuid);
    disk.createDirectories(directory);
    disk.syncDirectory(DiskPath.parent(directory));
    disk.syncDirectory(Layout.STORE);
  }

  /**
   * Forgets a database and its tables, all at once, and deletes its files; {@link #finishDrop} then
   * deletes the data of each table. A crash between is made good.
   */
  public void dropDatabase(String name) throws IOException {
    DatabaseEntry database = requireDatabase(name);
    for (Map.Entry<TableName, Unserved> table : unservedTables.entrySet()) {
      if (table.getKey().database().equals(Optional.of(name))) {
        throw EngineException.of(
            ErrorCode.DATABASE_NOT_EMPTY,
            "drop database %s: Coppice does not support its table %s (%s), whose data would"
                + " be lost; drop the database in ClickHouse",
            name,
            table.getValue().name(),
            table.getValue().reason());
      }
    }
    List<Journal.Change> changes = new ArrayList<>();
    for (TableEntry table : tables(name)) {
      changes.add(Journal.Change.rename(file(table.name()), droppedFile(table)));
    }
    changes.add(Journal.Change.delete(Layout.databaseFile(name)));
    apply(changes);
    for (TableEntry table : tables(name)) {
      forget(table);
    }
    databases.remove(name);
    removeTables(name);
    definitionNames.forget(Layout.store(database.uuid()));
    tidy(() -> links.remove(Layout.databaseLink(name)));
    if (!hasUnfinishedChange()) {
      tidy(() -> disk.deleteRecursively(Layout.store(database.uuid())));
    }
    tidy(() -> disk.deleteRecursively(Layout.dataDirectory(name)));
  }

  /** Gives a database another name. */
  public void renameDatabase(String from, String to) throws IOException {
    renameDatabase(from, to, List.of());
  }

  /** Gives a database another name, together with rewrites. */
  public void renameDatabase(String from, String to, List<Rewrite> rewrites) throws IOException {
    renameDatabase(from, to, new Followers(rewrites, Map.of()));
  }

  /** Gives a database another name, together with what follows it. */
  public void renameDatabase(String from, String to, Followers followers) throws IOException {
    requireNotUnserved(to);
    detached.refuseName(to);
    DatabaseEntry database = requireDatabase(from);
    DatabaseEntry renamed = DatabaseEntry.of(to, database.uuid(), database.create());
    apply(
        List.of(
            Journal.Change.write(Layout.databaseFile(to), text(renamed)),
            Journal.Change.delete(Layout.databaseFile(from))),
        followers,
        Map.of());
    tidy(() -> links.remove(Layout.databaseLink(from)));
    tidy(() -> links.make(Layout.databaseLink(to), Layout.store(database.uuid())));
    Collection<TableEntry> moved = removeTables(from);
    databases.remove(from);
    add(renamed);
    for (TableName table : List.copyOf(unservedTables.keySet())) {
      if (table.database().equals(Optional.of(from))) {
        Unserved there = unservedTables.remove(table);
        TableName under = TableName.of(to, table.table());
        unservedTables.put(
            under, new Unserved(under.text(), there.reason(), there.fedBy(), there.query()));
      }
    }
    for (TableEntry table : moved) {
      tidy(() -> links.remove(Layout.dataLink(from, table.name().table())));
      put(under(table, TableName.of(to, table.name().table())));
    }
    tidy(() -> disk.deleteRecursively(Layout.dataDirectory(from)));
  }

  /** A new identity for a table that is about to be made. */
  public UUID newUuid() {
    return uuids.get();
  }

  /**
   * Makes the directory for a table's parts, before {@link #createTable}.
   *
   * @param attached whether the directory may be there, with parts
   * @return whether it was made
   * @throws EngineException TABLE_ALREADY_EXISTS if it is there and may not, or is another table's
   */
  public boolean prepareTable(UUID uuid, boolean attached) throws IOException {
    boolean there = requireUsable(uuid, attached);
    if (!there) {
      makeStore(uuid);
    }
    if (there && attached && !isLeftOver(uuid)) {
      readInstants(uuid);
    } else {
      times.created(uuid);
    }
    return !there;
  }

  /**
   * Makes the directory for a table that is filled before {@link #change} creates it. Until then
   * its file is among those of dropped tables, so that the next start deletes it.
   *
   * @throws EngineException as {@link #prepareTable}
   */
  public void stageTable(TableEntry table) throws IOException {
    requireUsable(table.uuid(), false);
    try {
      AtomicFile.write(disk, droppedFile(table), text(table).getBytes(StandardCharsets.UTF_8));
      makeStore(table.uuid());
    } catch (IOException e) {
      finishDrop(table);
      throw e;
    }
    staged.add(table.uuid());
    times.created(table.uuid());
  }

  /** Gives up a staged table; {@link #finishDrop} then deletes its data. */
  public void unstageTable(TableEntry table) {
    staged.remove(table.uuid());
  }

  /**
   * Whether a directory is all that a crash has left of a CREATE. A statement of a DDL queue is
   * then run again with the same UUID.
   */
  private boolean isLeftOver(UUID uuid) throws IOException {
    Disk directory = disk.within(Layout.store(uuid));
    for (Disk.Entry entry : directory.list("")) {
      if (entry.directory()
          ? !directory.list(entry.name()).isEmpty()
          : !entry.name().startsWith(FormatVersionFile.NAME)
              && !entry.name().startsWith(DiskList.FILE)) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the directory of a UUID is there. */
  private boolean requireUsable(UUID uuid, boolean attached) throws IOException {
    boolean there = disk.exists(Layout.store(uuid));
    if (!there) {
      others.requireUnused(uuid, attached);
    }
    boolean used =
        there
            && (detached.holds(uuid)
                || databases.values().stream().anyMatch(of -> of.uuid().equals(uuid))
                || tables.values().stream()
                    .flatMap(of -> of.values().stream())
                    .anyMatch(table -> table.uuid().equals(uuid)));
    if (there && (used || !(attached || isLeftOver(uuid)))) {
      throw EngineException.of(
          ErrorCode.TABLE_ALREADY_EXISTS,
          "the directory %s for the table's data already exists%s; name another UUID, or"
              + " leave the UUID out",
          Layout.store(uuid),
          used ? ", and belongs to another database or table" : "");
    }
    for (Disk.Entry dropped : disk.list(Layout.DROPPED, name -> name.endsWith(uuid + Layout.SQL))) {
      if (there) {
        throw EngineException.of(
            ErrorCode.TABLE_ALREADY_EXISTS,
            "the directory %s belongs to a dropped table and is being deleted; name another UUID",
            Layout.store(uuid));
      }
      disk.delete(
          Layout.DROPPED + "/" + dropped.name()); // the next start would delete the new data
      disk.syncDirectory(Layout.DROPPED);
    }
    return there;
  }

  /**
   * Makes a table. A table of the same name is forgotten, and its file goes to those being dropped;
   * the caller deletes its data afterwards with {@link #finishDrop}.
   */
  public TableEntry createTable(TableName name, UUID uuid, CreateTable create) throws IOException {
    change(table(name).stream().toList(), List.of(new TableEntry(name, uuid, create, false)));
    return table(name).orElseThrow();
  }

  /**
   * Forgets some tables and makes others, all at once. The caller deletes the data of the former
   * with {@link #finishDrop}.
   */
  public void change(List<TableEntry> dropped, List<TableEntry> created) throws IOException {
    change(dropped, created, List.of());
  }

  /**
   * A definition that changes together with other tables, and files of its directory by name.
   *
   * @param table as it is before the change
   */
  public record Rewrite(TableEntry table, CreateTable create, Map<String, String> files) {
    private TableEntry under(TableName name) {
      return new TableEntry(
          name, table.uuid(), named(create, name, table.uuid()), table.detached());
    }
  }

  /**
   * The definitions and files that change in the same step as a table that they depend on.
   *
   * @param files their contents by path
   */
  public record Followers(List<Rewrite> rewrites, Map<String, String> files) {}

  /**
   * Applies changes together with their followers.
   *
   * @param moved the names that the changes give to tables
   */
  private void apply(
      List<Journal.Change> changes, Followers followers, Map<TableName, TableName> moved)
      throws IOException {
    List<Rewrite> rewrites = followers.rewrites();
    List<Journal.Change> all = new ArrayList<>(changes);
    followers.files().forEach((path, content) -> all.add(Journal.Change.write(path, content)));
    Map<UUID, String> lists = new LinkedHashMap<>();
    for (Rewrite rewrite : rewrites) {
      TableEntry before = rewrite.table();
      if (!rewrite.create().columns().equals(before.create().columns())) {
        lists.put(before.uuid(), times.listAfter(before.uuid(), before.create(), rewrite.create()));
        writeInstants(before.uuid(), lists.get(before.uuid()), all);
      }
      if (!rewrite.files().isEmpty() && !disk.exists(Layout.store(before.uuid()))) {
        makeStore(before.uuid()); // ClickHouse makes none for a view
      }
      TableEntry after = rewrite.under(moved.getOrDefault(before.name(), before.name()));
      rewrite
          .files()
          .forEach(
              (name, content) ->
                  all.add(Journal.Change.write(Layout.store(before.uuid()) + "/" + name, content)));
      if (!text(after).equals(text(before)) && !staged.contains(before.uuid())) {
        String path = leaving.containsKey(before.uuid()) ? droppedFile(after) : file(after.name());
        all.add(Journal.Change.write(path, text(after)));
      }
    }
    if (!all.isEmpty()) {
      apply(all);
    }
    lists.forEach(times::update);
    for (Rewrite rewrite : rewrites) {
      TableName name = rewrite.table().name();
      if (table(name).filter(there -> there.uuid().equals(rewrite.table().uuid())).isPresent()) {
        enter(rewrite.under(name));
      }
    }
  }

  /** As {@link #change(List, List)}, together with rewrites. Staged tables get their names. */
  public void change(List<TableEntry> dropped, List<TableEntry> created, List<Rewrite> rewrites)
      throws IOException {
    change(dropped, created, new Followers(rewrites, Map.of()));
  }

  /** As {@link #change(List, List)}, together with what returns to the new names. */
  public void change(List<TableEntry> dropped, List<TableEntry> created, Followers followers)
      throws IOException {
    List<TableEntry> made = created.stream().map(one -> under(one, one.name())).toList();
    List<TableEntry> gone =
        dropped.stream()
            .filter(old -> made.stream().noneMatch(one -> one.name().equals(old.name())))
            .toList();
    List<Journal.Change> changes = new ArrayList<>();
    for (TableEntry old : dropped) {
      changes.add(
          gone.contains(old)
              ? Journal.Change.rename(file(old.name()), droppedFile(old))
              : Journal.Change.write(droppedFile(old), text(old)));
      if (old.detached()) {
        changes.add(Journal.Change.delete(flag(old)));
      }
    }
    for (TableEntry one : made) {
      changes.add(Journal.Change.write(file(one.name()), text(one)));
      writeInstants(one.uuid(), times.list(one.uuid(), one.create()), changes);
      if (staged.contains(one.uuid())) {
        changes.add(Journal.Change.delete(droppedFile(one)));
      }
    }
    apply(changes, followers, Map.of());
    made.forEach(this::unstageTable);
    for (TableEntry old : gone) {
      forget(old);
    }
    for (TableEntry one : made) {
      put(one);
    }
  }

  /**
   * Gives a table another definition, and its directory some files at the same moment.
   *
   * @param files their contents by name
   */
  public TableEntry alterTable(TableEntry table, CreateTable create, Map<String, String> files)
      throws IOException {
    return alterTable(table, create, files, List.of());
  }

  /** As the other {@code alterTable}, together with rewrites. The table may be a staged one. */
  public TableEntry alterTable(
      TableEntry table, CreateTable create, Map<String, String> files, List<Rewrite> rewrites)
      throws IOException {
    return alterTable(table, create, files, new Followers(rewrites, Map.of()));
  }

  /** As the other {@code alterTable}, together with what follows the table. */
  public TableEntry alterTable(
      TableEntry table, CreateTable create, Map<String, String> files, Followers followers)
      throws IOException {
    Rewrite own = new Rewrite(table, create, files);
    List<Rewrite> all = Stream.concat(Stream.of(own), followers.rewrites().stream()).toList();
    apply(List.of(), new Followers(all, followers.files()), Map.of());
    return own.under(table.name());
  }

  /**
   * Gives directories of parts other names, all at once. Nothing has the new names.
   *
   * @param renames the old path and the new one of each
   */
  public void renameParts(Map<String, String> renames) throws IOException {
    changeParts(renames, Map.of());
  }

  /**
   * Renames directories of parts and writes files, all at once.
   *
   * @param files their contents by path
   * @throws IOException if nothing has changed
   * @throws EngineException UNKNOWN_STATUS_OF_TRANSACTION if the change is committed, but the
   *     directories do not have their names yet
   */
  public void changeParts(Map<String, String> renames, Map<String, String> files)
      throws IOException {
    List<Journal.Change> changes = new ArrayList<>();
    renames.forEach((from, to) -> changes.add(Journal.Change.rename(from, to)));
    files.forEach((path, content) -> changes.add(Journal.Change.write(path, content)));
    apply(changes);
    if (journal.progress().compareTo(Journal.Progress.CARRIED_OUT) < 0) {
      throw unfinished(
          "the change of parts is committed, but their directories are not yet renamed");
    }
  }

  /** Forgets a table; {@link #finishDrop} then deletes its data. A crash between is made good. */
  public void dropTable(TableEntry table) throws IOException {
    change(List.of(table), List.of());
  }

  /** Deletes the data of a table that was dropped. What fails is left to the next start. */
  public void finishDrop(TableEntry table) throws IOException {
    tidy(
        () -> {
          if (journal.failure().isPresent()) {
            return; // a committed change may still rename parts of the table
          }
          if (!disk.exists(droppedFile(table))) {
            return; // the drop is not carried out yet, and a power cut could undo it
          }
          boolean deleted = others.delete(table.uuid());
          if (others.postpones(table.uuid())) {
            return;
          }
          deleteStore(table.uuid());
          if (!deleted) {
            return;
          }
          deleteIfThere(droppedFile(table));
          disk.syncDirectory(Layout.DROPPED); // a new table may be given the same UUID
        });
  }

  private void deleteStore(UUID table) throws IOException {
    String store = Layout.store(table);
    if (disk.exists(DiskPath.parent(store))) {
      disk.deleteRecursively(store);
      disk.syncDirectory(DiskPath.parent(store));
    }
  }

  /** Goes on with the drops at which another disk has failed. Any thread may call it. */
  public void retryDrops() {
    others.retry();
  }

  private void finishDrops() throws IOException {
    Set<UUID> named =
        tables.values().stream()
            .flatMap(all -> all.values().stream())
            .map(TableEntry::uuid)
            .collect(Collectors.toSet());
    for (Disk.Entry entry : list(Layout.DROPPED)) {
      String path = Layout.DROPPED + "/" + entry.name();
      if (entry.name().endsWith(Layout.SQL + AtomicFile.TEMPORARY_SUFFIX)) {
        deleteIfThere(path);
      }
      if (entry.directory() || !entry.name().endsWith(Layout.SQL)) {
        continue;
      }
      String stem = stem(entry.name());
      int dot = stem.lastIndexOf('.');
      UUID uuid = uuid(dot < 0 ? stem : stem.substring(dot + 1), path);
      if (named.contains(uuid)) { // somebody has copied the definition back
        deleteIfThere(path);
        disk.syncDirectory(Layout.DROPPED);
        continue;
      }
      Optional<TableEntry> replica = droppedReplica(path, stem, uuid);
      if (replica.isPresent() && disk.exists(Layout.store(uuid) + "/" + LEAVING)) {
        keepLeaving(replica.get());
        continue;
      }
      boolean deleted = others.delete(uuid);
      if (others.postpones(uuid)) {
        deleted = false;
      } else {
        deleteStore(uuid);
      }
      if (replica.isPresent()) {
        droppedReplicas.add(replica.get());
      } else if (deleted) {
        deleteIfThere(path);
      }
    }
  }

  private Optional<TableEntry> droppedReplica(String path, String stem, UUID uuid)
      throws IOException {
    String[] names = stem.split("\\.", -1);
    try {
      return Optional.of(Parser.createTable(read(path)))
          .filter(create -> names.length == 3 && create.engineName().startsWith("Replicated"))
          .map(
              create ->
                  new TableEntry(
                      TableName.of(FileNames.unescape(names[0]), FileNames.unescape(names[1])),
                      uuid,
                      create,
                      false))
          .filter(entry -> droppedFile(entry).equals(path));
    } catch (EngineException notATable) {
      Heap.rethrowIfFull(notATable);
      return Optional.empty();
    }
  }

  /**
   * The replicated tables whose data was deleted when the catalog was loaded. Their znodes may be
   * left, so their files stay until {@link #forgetDropped}.
   */
  public List<TableEntry> droppedReplicas() {
    return List.copyOf(droppedReplicas);
  }

  /** The dropped replicas whose data is kept, as the file {@link #LEAVING} asks. */
  public List<TableEntry> leavingReplicas() {
    return List.copyOf(leaving.values());
  }

  /** Lets a dropped replica follow ALTERs, until {@link #forgetLeaving}. */
  public void keepLeaving(TableEntry replica) {
    leaving.put(replica.uuid(), replica);
  }

  /** Gives up a dropped replica; {@link #finishDrop} then deletes its data. */
  public void forgetLeaving(TableEntry replica) {
    leaving.remove(replica.uuid());
  }

  /** Deletes the file of a dropped replica, unless it has data or is staged again. */
  public void forgetDropped(TableEntry replica) throws IOException {
    if (!disk.exists(Layout.store(replica.uuid())) && !others.deleting(replica.uuid())) {
      deleteIfThere(droppedFile(replica));
      disk.syncDirectory(Layout.DROPPED);
    }
  }

  private void deleteIfThere(String path) throws IOException {
    try {
      disk.delete(path);
    } catch (NoSuchFileException e) {
      return;
    }
  }

  private static String droppedFile(TableEntry table) {
    return Layout.droppedFile(
        table.name().database().orElseThrow(), table.name().table(), table.uuid());
  }

  /** Says on the disk that a table stays detached after a restart, or no longer does. */
  public TableEntry markDetached(TableEntry table, boolean detached) throws IOException {
    if (detached) {
      apply(List.of(Journal.Change.write(flag(table), "")));
    } else {
      apply(List.of(Journal.Change.delete(flag(table))));
    }
    TableEntry marked = new TableEntry(table.name(), table.uuid(), table.create(), detached);
    enter(marked);
    return marked;
  }

  private String flag(TableEntry table) {
    return Layout.detachedFlag(
        databases.get(table.name().database().orElseThrow()).uuid(), table.name().table());
  }

  /**
   * Gives a table another UUID, and moves its directories on all disks. Nothing may write to them.
   */
  public TableEntry reidentify(TableEntry table) throws IOException {
    // With the same first digits, the new directory has the same parent.
    UUID uuid =
        UUID.fromString(
            table.uuid().toString().substring(0, 8) + newUuid().toString().substring(8));
    requireUsable(uuid, false);
    TableEntry other =
        under(new TableEntry(table.name(), uuid, table.create(), table.detached()), table.name());
    List<Journal.Change> changes = others.renames(Layout.store(table.uuid()), Layout.store(uuid));
    if (disk.exists(Layout.store(table.uuid()))) {
      changes.add(Journal.Change.rename(Layout.store(table.uuid()), Layout.store(uuid)));
    }
    changes.add(Journal.Change.write(file(table.name()), text(other)));
    apply(changes);
    times.move(table.uuid(), uuid);
    forget(table);
    put(other);
    finishChange();
    return other;
  }

  /** One table's move to another name. */
  public record Move(TableName from, TableName to) {}

  /**
   * Gives tables other names, all at once: those that are exchanged, too. The caller has checked
   * that each is there and that no name is left to two.
   */
  public void moveTables(List<Move> moves) throws IOException {
    moveTables(moves, List.of());
  }

  /** As {@link #moveTables(List)}, together with rewrites. */
  public void moveTables(List<Move> moves, List<Rewrite> rewrites) throws IOException {
    moveTables(moves, new Followers(rewrites, Map.of()));
  }

  /** As {@link #moveTables(List)}, together with what follows the tables. */
  public void moveTables(List<Move> moves, Followers followers) throws IOException {
    List<Journal.Change> changes = new ArrayList<>();
    List<TableName> targets = moves.stream().map(Move::to).toList();
    for (Move move : moves) {
      changes.add(Journal.Change.write(file(move.to()), text(table(move.from()).orElseThrow())));
    }
    for (Move move : moves) {
      if (!targets.contains(move.from())) {
        changes.add(Journal.Change.delete(file(move.from())));
      }
    }
    apply(
        changes,
        followers,
        moves.stream().collect(Collectors.toMap(Move::from, Move::to, (first, same) -> first)));
    List<TableEntry> moved =
        moves.stream().map(move -> under(table(move.from()).orElseThrow(), move.to())).toList();
    for (Move move : moves) {
      forget(table(move.from()).orElseThrow());
    }
    for (TableEntry table : moved) {
      put(table);
    }
  }

  private static TableEntry under(TableEntry table, TableName name) {
    return new TableEntry(
        name, table.uuid(), named(table.create(), name, table.uuid()), table.detached());
  }

  private void enter(TableEntry table) {
    tables.get(table.name().database().orElseThrow()).put(table.name().table(), table);
    observer.accept(table.name());
  }

  private Collection<TableEntry> removeTables(String database) {
    Collection<TableEntry> gone = tables.remove(database).values();
    gone.forEach(table -> observer.accept(table.name()));
    return gone;
  }

  private void put(TableEntry table) {
    String database = table.name().database().orElseThrow();
    enter(table);
    tidy(
        () ->
            links.make(
                Layout.dataLink(database, table.name().table()), Layout.store(table.uuid())));
  }

  private void forget(TableEntry table) {
    String database = table.name().database().orElseThrow();
    tables.get(database).remove(table.name().table());
    observer.accept(table.name());
    tidy(() -> links.remove(Layout.dataLink(database, table.name().table())));
  }

  private String file(TableName name) {
    return Layout.tableFile(requireDatabase(name.database().orElseThrow()).uuid(), name.table());
  }

  /** The content of a table's metadata file. */
  public static String text(TableEntry table) {
    return table
            .create()
            .named(true, TableName.of(PLACEHOLDER), Optional.of(table.uuid().toString()))
            .text()
        + "\n";
  }

  private static CreateTable named(CreateTable create, TableName name, UUID uuid) {
    return create.named(false, name, Optional.of(uuid.toString()));
  }
}
