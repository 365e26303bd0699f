package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.Storage;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.view.TableVersion;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.setting.SettingEffects;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingType;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.search.Searches;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.write.Workers;
import io.coppice.query.Caller;
import io.coppice.query.InputTable;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.ReadProgress;
import io.coppice.query.exec.SortRows;
import io.coppice.query.exec.SpillFiles;
import io.coppice.query.exec.SpillThreshold;
import io.coppice.query.profile.Profile;
import io.coppice.query.settings.InsertSetting;
import io.coppice.query.settings.Settings;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.SystemTables;
import io.coppice.rowformat.read.FormerTypes;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The state that all parts of one statement share.
 *
 * @param database the current one
 * @param settings of the statement, by name
 * @param inputs tables of the session by name, which hide those of the engine
 * @param surroundings the statement's fixed time, its source of randomness and its zone
 * @param formats how rows are read and written
 * @param read the progress of the statement's reads
 * @param allocator of the statement
 * @param client the user of a server whose statement it is
 * @param distributedDepth how often the query has been passed on to a shard
 * @param scope the tables that can be named
 * @param login the session's user, if it has one
 * @param access the rights in force; within a view with a definer, those of that user
 * @param onBehalfOf the user of a DDL entry, who has no session here
 */
public record Context(
    Engine engine,
    String database,
    Map<String, Literal> settings,
    Map<String, InputTable> inputs,
    Surroundings surroundings,
    FormatSettings formats,
    ReadProgress read,
    BufferAllocator allocator,
    Optional<Caller> client,
    int distributedDepth,
    TableScope scope,
    Optional<Login> login,
    Permissions access,
    Optional<String> onBehalfOf) {
  public Context {
    surroundings =
        surroundings
            .with(settings)
            .among(objects(engine, database, access, scope.snapshot(), read));
  }

  private static StoredObjects objects(
      Engine engine,
      String database,
      Permissions access,
      StatementSnapshot snapshot,
      ReadProgress read) {
    StoredObjects all = engine.objects().in(database);
    return new StoredObjects() {
      @Override
      public Lookup lookup(String name, boolean join) {
        if (access.user().isPresent()) {
          requireLookup(access, EngineObjects.name(name, database), join);
        }
        return snapshot.isOfTransaction()
            ? snapshot.lookupInTransaction(EngineObjects.name(name, database), join)
            : all.lookup(name, join);
      }

      @Override
      public Lookup lookupBound(StoredObjects bound, String name, boolean join) {
        if (bound.liveDatabase().isPresent()) {
          read.noteHiddenValues(); // a stored expression needs no grant
        }
        return bound
            .liveDatabase()
            .flatMap(in -> snapshot.lookup(EngineObjects.name(name, in), join))
            .orElseGet(() -> bound.lookup(name, join));
      }

      @Override
      public Optional<Expression.Lambda> function(String name) {
        return all.function(name);
      }
    };
  }

  /** Checks {@code dictGet} or {@code joinGet}. They apply no row policy, so one refuses them. */
  public static void requireLookup(Permissions access, TableName name, boolean join) {
    List<String> path = List.of(name.database().orElseThrow(), name.table());
    access.require(join ? Privilege.SELECT : Privilege.DICT_GET, path);
    access
        .unfiltered((join ? "joinGet" : "dictGet") + " would not apply that policy; use a join")
        .rowFilter(path);
  }

  /** The path by which a table is granted. */
  public List<String> accessPath(TableName name) {
    return AccessPaths.of(engine, name.in(database));
  }

  /** The allocator of the statement. Under EXPLAIN ANALYZE each operator has a child of it. */
  @Override
  public BufferAllocator allocator() {
    return read.meter().allocator(allocator);
  }

  /** This context for a query that EXPLAIN ANALYZE runs. */
  public Context measuredBy(Profile profile) {
    return with(settings, read.measuredBy(profile));
  }

  /** EXPLAIN ANALYZE must not show what is read with rights that the user may lack. */
  private ReadProgress readAs(Permissions other) {
    return other == access || access.readsAll() ? read : read.concealed();
  }

  /** This context with other rights. */
  public Context as(Permissions other) {
    return new Context(
        engine,
        database,
        settings,
        inputs,
        surroundings,
        formats,
        readAs(other),
        allocator,
        client,
        distributedDepth,
        scope,
        login,
        other,
        onBehalfOf);
  }

  /** This context with other settings, which are not checked, and in the zone that they name. */
  public Context under(Map<String, Literal> other) {
    return other.equals(settings) ? this : with(other, read);
  }

  /** This context for a query that must fail at a limit, where others may stop reading. */
  public Context readingWhole() {
    return with(settings, read.withoutBreaks(settings));
  }

  private Context with(Map<String, Literal> all, ReadProgress progress) {
    return new Context(
        engine,
        database,
        all,
        inputs,
        surroundings.under(all),
        Settings.formats(all).withNotesOf(formats),
        progress,
        allocator,
        client,
        distributedDepth,
        scope,
        login,
        access,
        onBehalfOf);
  }

  /** This context for the subqueries of a table's filter. It refuses a filter within itself. */
  public Context insideFilter(String condition) {
    return new Context(
        engine,
        database,
        settings,
        inputs,
        surroundings,
        formats,
        read,
        allocator,
        client,
        distributedDepth,
        scope.insideFilter(database, condition),
        login,
        access,
        onBehalfOf);
  }

  /** This context with other settings of formats. */
  public Context withFormats(FormatSettings other) {
    return new Context(
        engine,
        database,
        settings,
        inputs,
        surroundings,
        other,
        read,
        allocator,
        client,
        distributedDepth,
        scope,
        login,
        access,
        onBehalfOf);
  }

  /** This context for a statement that changes stored rows. Its files keep the former types. */
  public Context withFormerTypes(FormerTypes met) {
    return withFormats(formats.withFormerTypes(met));
  }

  /** This context with one more input. */
  public Context withInput(String name, InputTable input) {
    Map<String, InputTable> all = new HashMap<>(inputs);
    all.put(name, input);
    return new Context(
        engine,
        database,
        settings,
        all,
        surroundings,
        formats,
        read,
        allocator,
        client,
        distributedDepth,
        scope,
        login,
        access,
        onBehalfOf);
  }

  /** This context for checking the query of a new view. */
  public Context checkingView() {
    return with(settings, ReadProgress.ofViewCheck(read.cancellation()));
  }

  /** This context without the session's temporary tables and inputs, as another server has it. */
  public Context withoutSession() {
    return new Context(
        engine,
        database,
        settings,
        Map.of(),
        surroundings,
        formats,
        read,
        allocator,
        client,
        distributedDepth,
        TableScope.of(snapshot(), new TemporaryTables()),
        login,
        access,
        onBehalfOf);
  }

  /** The context of a row policy on a table: all rights, and only the custom settings. */
  public Context ofPolicy(TableName table) {
    return new Context(
        engine,
        table.database().orElseThrow(),
        CustomSettings.inForce(this),
        Map.of(),
        new Surroundings(engine.config().time(), surroundings.random(), ZoneOffset.UTC)
            .atThisMoment(),
        Settings.formats(Map.of()),
        new ReadProgress(read.cancellation(), () -> {}),
        allocator,
        client,
        distributedDepth,
        new TableScope(snapshot(), new TemporaryTables(), Optional.empty(), scope.within())
            .inside(TableName.of(table.database().orElseThrow(), "row policy on " + table.table())),
        login,
        Permissions.ALL,
        onBehalfOf);
  }

  /** The grants, settings and quotas of the session's own user. */
  public Optional<UserAccess> user() {
    return login.map(engine.access()::of);
  }

  /** The user who asked. On a shard that is the user of the server that has sent the query. */
  public String userName() {
    return onBehalfOf.or(this::initialUser).orElseGet(this::ownUserName);
  }

  String ownUserName() {
    return user().map(UserAccess::name).or(() -> client.map(Caller::user)).orElse("default");
  }

  /** The user who inserts; empty for rows that another server has passed on. */
  public Optional<String> insertingUser() {
    return distributedDepth > 0 ? Optional.empty() : Optional.of(ownUserName());
  }

  /** Any client can name a user. That counts only from one that is trusted as a server is. */
  private Optional<String> initialUser() {
    return client
        .flatMap(Caller::initialUser)
        .filter(name -> user().map(own -> speaksFor(own, name)).orElse(true));
  }

  private boolean speaksFor(UserAccess own, String other) {
    return own.permissions().readsAll()
        || own.permissions().has(Privilege.named("IMPERSONATE"), List.of(other))
        || engine.distribution().clusters().all().stream()
            .flatMap(cluster -> cluster.shards().stream())
            .flatMap(shard -> shard.replicas().stream())
            .anyMatch(
                replica -> !replica.password().isEmpty() && replica.user().equals(own.name()));
  }

  /** Whether a name is that of a temporary table or an input. */
  public boolean isOfSession(TableName name) {
    return name.database().isEmpty() && inputs.containsKey(name.table())
        || scope.temporary().find(name).isPresent();
  }

  /** A temporary table, or one of the catalog. */
  public Storage storage(TableName name) {
    return scope.temporary().find(name).orElseGet(() -> engine.storage(name.in(database)));
  }

  /** The tables as the statement reads them. */
  public StatementSnapshot snapshot() {
    return scope.snapshot();
  }

  /** A table or view that the statement reads. Throws if its snapshot has none of that name. */
  public TableVersion table(TableName name) {
    return snapshot().get().catalog().require(name.in(database));
  }

  /** A table or view of the catalog. Its database need not exist. */
  public Optional<TableVersion> find(TableName name) {
    return snapshot().catalog().find(name.in(database));
  }

  /** This context with the temporary tables that another one sees. */
  public Context withTemporaryTablesOf(Context other) {
    return new Context(
        engine,
        database,
        settings,
        inputs,
        surroundings,
        formats,
        read,
        allocator,
        client,
        distributedDepth,
        new TableScope(
            snapshot(), other.scope.temporary(), scope.newRows(), scope.within(), scope.filters()),
        login,
        access,
        onBehalfOf);
  }

  /** The context in which a view or a Merge table reads other tables. */
  public Context inside(TableName table) {
    return new Context(
        engine,
        table.database().orElseThrow(),
        settings,
        Map.of(),
        surroundings,
        formats,
        read,
        allocator,
        client,
        distributedDepth,
        scope.inside(table),
        login,
        access,
        onBehalfOf);
  }

  /**
   * Refuses something to a query that the engine runs by itself, because any client may have
   * written it.
   */
  public void requireNotUnattended(String what) {
    for (TableName owner : scope.within()) {
      if (find(owner)
          .map(TableVersion::storage)
          .filter(
              table ->
                  table.create().dictionary().isPresent() || engine.refreshOf(table).isPresent())
          .isPresent()) {
        throw EngineException.of(
            ErrorCode.DATABASE_ACCESS_DENIED,
            "the query of %s runs in the background without a user, so it may not read %s;"
                + " load the rows into a table and query that. A dictionary can also use"
                + " SOURCE(FILE(…)), or a source with HOST",
            owner.text(),
            what);
      }
    }
  }

  /** Refuses files of this machine to who is not on it. */
  public void requireFiles() {
    requireNotUnattended("files");
    access.require("FILE");
    if (client.isPresent()) {
      throw EngineException.of(
          ErrorCode.DATABASE_ACCESS_DENIED,
          "clients may not access the server's files; send and receive rows in the request itself, as with INSERT … FORMAT and SELECT … FORMAT");
    }
  }

  /**
   * The context of a subquery that has a SETTINGS clause.
   *
   * @throws EngineException as {@link SettingChanges#applyNested}
   */
  public Context nested(Map<String, Literal> own) {
    Map<String, Literal> all =
        SettingChanges.applyNested(settings, own, ProfileConstraints.of(this));
    return with(all, read.limitedBy(own, Settings.breaksRead(all)));
  }

  /**
   * The context in which this engine, as a shard, runs its share of the statement. It has all
   * rights, as on any other shard.
   */
  public Context ofLocalShard(String shardDatabase, Map<String, InputTable> tables) {
    return new Context(
        engine,
        shardDatabase,
        settings,
        tables,
        surroundings,
        formats,
        readAs(Permissions.ALL),
        allocator,
        client,
        distributedDepth + 1,
        TableScope.of(snapshot(), new TemporaryTables()),
        login,
        Permissions.ALL,
        onBehalfOf);
  }

  /**
   * Rows of a block of those that queries read and give: {@code max_block_size}, but no more than
   * may be read at all, so that a small LIMIT stays within {@code max_rows_to_read}.
   */
  public int blockRows() {
    long most = LimitKeys.MAX_ROWS_TO_READ.in(settings);
    return (int) Math.min(InsertSetting.blockRows(settings), most > 0 ? most : Long.MAX_VALUE);
  }

  /** The request for a table of the database {@code system}. */
  public SystemTables.Asked asked(Optional<Expression> filter) {
    Map<String, String> values = new HashMap<>();
    settings.forEach((name, value) -> values.put(name, SettingType.text(value)));
    Map<String, Optional<Set<String>>> confined = new HashMap<>();
    return new SystemTables.Asked(
        engine,
        client.map(Caller::server),
        values,
        column ->
            confined.computeIfAbsent(
                column,
                any -> filter.flatMap(condition -> Conditions.values(this, condition, column))),
        column -> true,
        login,
        access,
        scope.temporary().all());
  }

  /** The engine's threads, but no more than {@code max_threads}. */
  public Workers workers() {
    return read.workers(engine::workers)
        .behind(threads -> read.meter().over(read.cancellation().over(threads)))
        .atMost(Settings.maxThreads(settings).orElse(Long.MAX_VALUE));
  }

  /** The threads, memory and files for GROUP BY and DISTINCT. */
  public GroupResources groupResources() {
    return resources(SpillThreshold.ofGroupBy(settings, allocator));
  }

  /** The threads, memory and files for a join or the set of IN. */
  public GroupResources joinResources() {
    return resources(SpillThreshold.ofJoin(settings, allocator));
  }

  /** The threads, memory and files for window functions. */
  public GroupResources windowResources() {
    return resources(SpillThreshold.ofSort(settings, allocator));
  }

  private GroupResources resources(SpillThreshold threshold) {
    return new GroupResources(workers(), threshold, this::spillFiles, read, allocator());
  }

  /** Temporary files for one operator, which closes them. */
  SpillFiles spillFiles() {
    return new SpillFiles(engine::newScratch, settings, read, allocator());
  }

  /** The threads, memory and files for one sort. */
  public SortRows.Resources sortResources() {
    return new SortRows.Resources(
        allocator(),
        workers(),
        SpillThreshold.ofSort(settings, allocator),
        spillFiles(),
        read.cancellation(),
        blockRows());
  }

  /** Compiles expressions over columns. */
  public ExpressionCompiler compiler(Map<String, DataType> types) {
    return ExpressionCompiler.of(types).in(surroundings);
  }

  /** Whether an expression has the values that keys and projections were computed to have. */
  public boolean computesAsStored(Expression expression, Map<String, DataType> columns) {
    return expression.bare() instanceof Expression.Identifier
        || PinnedSettings.isUtc(surroundings().zone())
            && new SettingEffects(columns, surroundings(), Surroundings.system())
                .spares(expression);
  }

  /** Binds the statement's searches with the indexes that a function finds. */
  public Searches searches(Function<Expression, Optional<TextIndex>> indexOf) {
    return new Searches(indexOf, compiler(Map.of()));
  }
}
