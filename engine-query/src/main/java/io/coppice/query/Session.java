package io.coppice.query;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineStatistics;
import io.coppice.engine.Event;
import io.coppice.engine.Storage;
import io.coppice.engine.Transaction;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.access.UserLimits;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Dialect;
import io.coppice.language.parse.Script;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Kill;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TransactionControl;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.text.ByteText;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.FormatSettings;
import io.coppice.query.context.Context;
import io.coppice.query.context.ProfileConstraints;
import io.coppice.query.context.SettingChanges;
import io.coppice.query.context.StatementSnapshot;
import io.coppice.query.context.TableScope;
import io.coppice.query.context.TemporaryTables;
import io.coppice.query.exec.ReadProgress;
import io.coppice.query.insert.InsertData;
import io.coppice.query.settings.KnownSettings;
import io.coppice.query.settings.Settings;
import io.coppice.query.shard.StagedSelect;
import io.coppice.query.standard.StandardValues;
import io.coppice.query.statement.Effect;
import io.coppice.query.statement.Execution;
import io.coppice.query.statement.ParsedQueries;
import io.coppice.query.statement.SessionState;
import io.coppice.query.statement.SessionTransaction;
import io.coppice.query.statement.StatementDeclarations;
import io.coppice.query.statement.StatementResult;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.SystemTables;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.SequenceInputStream;
import java.net.InetAddress;
import java.nio.file.FileSystemException;
import java.security.SecureRandom;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Carries out statements of ClickHouse's dialect on an {@link Engine}: queries, INSERT, and what
 * makes, changes and shows databases and tables. It has a current database and settings.
 *
 * <pre>{@code
 * Session session = new Session(engine);
 * session.execute("CREATE TABLE t (a Int64) ENGINE = MergeTree ORDER BY a").close();
 * session.execute("INSERT INTO t VALUES (1), (2)").close();
 * try (QueryResult sums = session.execute("SELECT sum(a) FROM t")) { … }
 * }</pre>
 *
 * <p>Confined to one thread; an engine may have many sessions. Results do not depend on how many
 * threads the engine has. What ClickHouse has and this does not is refused by NOT_IMPLEMENTED. A
 * statement ends by {@link #cancel}, or by the {@link Cancellation} to which its thread is bound.
 */
public final class Session {
  private final Engine engine;
  private SessionState state = SessionState.INITIAL;

  /** The client's session, if this one is a copy for a single request. */
  private Optional<Session> lasting = Optional.empty();

  private final Map<String, InputTable> inputs = new LinkedHashMap<>();
  private volatile ReadProgress read = new ReadProgress(new Cancellation(), () -> {});
  private volatile Optional<BufferAllocator> memory = Optional.empty();
  private final SecureRandom random;
  private final Optional<Caller> client;
  private TemporaryTables temporary = new TemporaryTables();
  private SessionTransaction transaction = new SessionTransaction();
  private boolean refusesChanges;
  private boolean countsChanges;
  private long begunCount;
  private boolean forwarded;

  private Optional<String> onBehalfOf = Optional.empty();
  private boolean changed;
  private Optional<StagedSelect.Request> stage = Optional.empty();
  private Optional<Consumer<String>> notes = Optional.empty();

  /** A session in the database {@code default} of an engine, which is borrowed. */
  public Session(Engine engine) {
    this(engine, Optional.empty(), new SecureRandom());
  }

  private Session(Engine engine, Optional<Caller> client, SecureRandom random) {
    this.engine = engine;
    this.client = client;
    this.random = random;
  }

  /**
   * A {@link #copy} for a server's client, to whom the files of this machine are refused. It shares
   * this session's temporary tables and its transaction.
   */
  public Session copyFor(Caller caller) {
    Session copy = copyAs(Optional.of(caller));
    copy.temporary = temporary;
    copy.transaction = transaction;
    copy.lasting = Optional.of(this);
    return copy;
  }

  /**
   * A new session of a user that CREATE USER has made, with that user's grants, row policies,
   * settings and quotas. A session without a user has all rights.
   *
   * @throws EngineException AUTHENTICATION_FAILED
   */
  public static Session of(Engine engine, String user, String password) {
    return new Session(engine)
        .copyFor(engine.access().login(user, password, InetAddress.getLoopbackAddress()));
  }

  /** A {@link #copy} for a user who has logged in, with the settings of that user. */
  @Internal
  public Session copyFor(Login user) {
    UserAccess access = engine.access().of(user);
    Session copy = copy();
    copy.state =
        new SessionState(
            access.user().defaultDatabase().orElse(database()),
            SettingChanges.ofProfile(engine, access),
            state.parameters(),
            Optional.of(user));
    return copy;
  }

  /**
   * Counts this session for {@code max_sessions_for_user} until the result is closed.
   *
   * @throws EngineException USER_SESSION_LIMIT_EXCEEDED
   */
  @Internal
  public UserLimits.OpenSession open() {
    return engine.access().limits().open(state.login().map(Login::user), state.settings());
  }

  /** The values of SET param_NAME, as text, with those of a request over them. */
  @Internal
  public Map<String, String> parameters(Map<String, String> ofRequest) {
    Map<String, String> all = new HashMap<>(state.parameters());
    all.putAll(ofRequest);
    return all;
  }

  /** Whether a statement lists or kills others, so that a full server must still run it. */
  @Internal
  public static boolean managesOthers(Statement statement, String database) {
    return statement instanceof Kill kill && kill.queries()
        || statement instanceof Show show && show.kind() == Show.Kind.PROCESSLIST
        || statement instanceof Query query
            && query.body() instanceof Select select
            && select.joins().isEmpty()
            && select.from().orElse(null) instanceof Select.Source.Table table
            && table.name().in(database).equals(TableName.of(SystemTables.DATABASE, "processes"));
  }

  /** Names the key of the quotas that are keyed by the client. */
  public void quotaKey(String key) {
    state = state.withLogin(state.login().map(user -> user.withQuotaKey(key)));
  }

  /** What the session's user may do now. */
  @Internal
  public Permissions permissions() {
    return state
        .login()
        .map(user -> engine.access().of(user).permissions())
        .orElse(Permissions.ALL);
  }

  /** Whether a statement is a query, or an EXPLAIN ANALYZE, which runs one. */
  @Internal
  public static boolean runsQuery(Statement statement) {
    return statement instanceof Query
        || statement instanceof Explain explain && explain.kind() == Explain.Kind.ANALYZE;
  }

  /** Whether a statement changes nothing but its session: SET, SET ROLE and USE. */
  public static boolean changesSession(Statement statement) {
    return StatementDeclarations.of(statement).effect() == Effect.SESSION
        && !(statement instanceof TransactionControl);
  }

  /**
   * Frees the memory of the session's temporary tables, which otherwise last as the engine does.
   */
  public void dropTemporaryTables() {
    temporary.dropAll();
  }

  /**
   * Runs BEGIN. The session's statements belong to the result until it is committed or closed.
   *
   * @throws EngineException INVALID_TRANSACTION if the session has a transaction
   */
  public Transaction begin() throws IOException {
    execute(new TransactionControl(TransactionControl.Kind.BEGIN)).close();
    return transaction().orElseThrow();
  }

  /** Without auto-commit, the first statement that may touch a table begins a transaction. */
  @Internal
  public void autoCommit(boolean on) {
    transaction.autoCommit(on);
  }

  /** The transaction that has begun and not ended. */
  public Optional<Transaction> transaction() {
    return transaction.open();
  }

  /** Rolls back the session's transaction, and drops its temporary tables. */
  public void end() {
    transaction().ifPresent(Transaction::rollback);
    dropTemporaryTables();
  }

  /** Another session, which begins with the database and the settings that this one has now. */
  public Session copy() {
    return copyAs(client);
  }

  /** Takes part in a BACKUP or RESTORE ON CLUSTER, with this session's access to files. */
  void join(Backup announced) {
    requireAllowed(announced, Effect.CHANGE);
    engine.backups().join(announced, client.isPresent());
  }

  /** A {@link #copy} in another database, which need not exist. */
  Session copyIn(String otherDatabase) {
    Session copy = copy();
    copy.state = state.withDatabase(otherDatabase);
    return copy;
  }

  private Session copyAs(Optional<Caller> caller) {
    Session copy = new Session(engine, caller, random);
    copy.refusesChanges = refusesChanges;
    copy.state = state;
    return copy;
  }

  /** The value that a text without quotes, as of a URL, is for a setting. */
  public static Literal settingValue(String name, String text) {
    return KnownSettings.value(name, text);
  }

  /** The current database. */
  public String database() {
    return state.database();
  }

  /**
   * Carries out the one statement that a text is, with the data behind an INSERT.
   *
   * @return what the caller closes; other statements than queries are done when this returns
   * @throws EngineException with ClickHouse's code for what is wrong with the statement or in
   *     carrying it out; QUERY_WAS_CANCELLED too when the thread is interrupted
   * @throws IOException of a stream that the caller gave
   * @throws IllegalStateException when the engine is closed
   */
  public QueryResult execute(String sql) throws IOException {
    return attempt(() -> executeParsed(ParsedQueries.one(sql, dialect())));
  }

  /**
   * Carries out the one statement that a text is; an INSERT takes its data from a stream, which is
   * read to its end bit by bit and left open. Data behind the statement comes first.
   */
  public QueryResult execute(String sql, InputStream data) throws IOException {
    return attempt(() -> executeParsed(ParsedQueries.one(sql, dialect()), data));
  }

  /** Parses a statement with parameters, {@code ?} or {@code {name:Type}}, to run it later. */
  public Prepared prepare(String sql) {
    Heap.beginStatement();
    return new Prepared(this, sql);
  }

  /**
   * All rows of a query with parameters, as records or as the values of its only column.
   *
   * @see io.coppice.parts.row.RowCursor#as
   */
  public <T> List<T> query(Class<T> row, String sql, Object... parameters) throws IOException {
    try (QueryResult result = prepare(sql).execute(parameters)) {
      return result.rows().toList(row);
    }
  }

  /**
   * Runs a statement with parameters to its end. Returns the number of rows that it inserted, or
   * that the condition of a DELETE or UPDATE found.
   */
  public long update(String sql, Object... parameters) throws IOException {
    boolean before = countsChanges;
    countsChanges = true;
    try (QueryResult result = attempt(() -> prepare(sql)).execute(parameters)) {
      while (result.next()) {
        // Errors may come with the rows, as those of ON CLUSTER do.
      }
      return result.writtenRows();
    } finally {
      countsChanges = before;
    }
  }

  /** Makes each DELETE and UPDATE count its rows for {@link QueryResult#writtenRows}. */
  @Internal
  public void countChanges() {
    countsChanges = true;
  }

  /** As {@link #execute(String, InputStream)}, for a statement of a script. */
  public QueryResult execute(Script.Item item, InputStream data) throws IOException {
    return attempt(() -> executeParsed(inDialect(item), data));
  }

  /** The way in which this session reads a text. */
  @Internal
  public Dialect dialect() {
    return !forwarded && QueryKeys.STANDARD_SQL.in(state.settings())
        ? Dialect.STANDARD
        : Dialect.CLICKHOUSE;
  }

  /** A script does not know the session, so a standard statement is read again from its text. */
  private Script.Item inDialect(Script.Item item) {
    if (dialect() == Dialect.CLICKHOUSE) {
      return item;
    }
    boolean ofValues =
        item.data().isPresent() && item.text().matches("(?is).*(?<!FORMAT\\s)\\bVALUES");
    Script.Item again =
        ParsedQueries.one(
            ofValues ? item.text() + " " + item.data().get() : item.text(), dialect());
    return ofValues ? again : new Script.Item(again.statement(), item.text(), item.data());
  }

  private QueryResult executeParsed(Script.Item item, InputStream data) throws IOException {
    if (dialect() == Dialect.STANDARD
        && StandardValues.hasRows(item.statement())
        && data.read() >= 0) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "with standard_sql, an INSERT that has rows after VALUES cannot take more rows"
              + " from an input stream; put all rows into the statement, or all into the stream");
    }
    InputStream all =
        item.data().isEmpty() || item.data().get().isEmpty()
            ? data
            : new SequenceInputStream(bytes(item.data().get()), data);
    return execute(item.statement(), InsertData.of(Optional.of(all)));
  }

  /** Carries out an INSERT whose rows come as blocks; the format that it names does not count. */
  public QueryResult execute(Insert insert, InsertBlocks blocks) throws IOException {
    return execute(insert, new InsertData(Optional.empty(), Optional.of(blocks)));
  }

  /**
   * Ends the statement that runs, if one does, from any thread: it fails by QUERY_WAS_CANCELLED
   * when it reads its next batch of rows, be it in the midst of grouping or ordering them. One that
   * waits for other replicas, a mutation or a merge waits no more; what it has begun goes on.
   */
  public void cancel() {
    read.cancellation().cancel("the query was cancelled before its end");
  }

  /** What the last statement begun has read; any thread may ask while it runs. */
  public ReadCounter read() {
    return new ReadCounter(read);
  }

  /**
   * The most memory outside the heap that the last statement begun has held. Any thread may ask.
   */
  public long peakMemoryBytes() {
    return memory.map(BufferAllocator::getPeakMemoryAllocation).orElse(0L);
  }

  /** As {@link #peakMemoryBytes}, at this moment. */
  @Internal
  public long memoryBytes() {
    return memory.map(BufferAllocator::getAllocatedMemory).orElse(0L);
  }

  /**
   * Tells a listener in sentences what reading an input detected, skipped or filled with defaults.
   * It is called on the thread that reads.
   */
  public void onNote(Consumer<String> listener) {
    notes = Optional.of(listener);
  }

  /** Adds a listener for the statements that start until the result is run. */
  @Internal
  public Runnable alsoOnNote(Consumer<String> listener) {
    Optional<Consumer<String>> before = notes;
    notes = Optional.of(before.map(listener::andThen).orElse(listener));
    return () -> notes = before;
  }

  /** Lets statements of this session read an input as a table of that name. */
  public void input(String table, InputTable input) {
    inputs.put(table, input);
  }

  /** Forgets an input, if there is one of that name. */
  public void removeInput(String table) {
    inputs.remove(table);
  }

  /**
   * Says that the statements come from another server, which has given them their meaning. This
   * server's profile then cannot change it.
   *
   * @param sent the settings that came with them
   */
  @Internal
  public void runFor(Set<String> sent) {
    forwarded = true;
    Map<String, Literal> kept = new LinkedHashMap<>(state.settings());
    kept.keySet()
        .removeIf(
            name ->
                !sent.contains(name)
                    && SettingsRegistry.queryKey(name)
                        .filter(SettingKey::isPartOfMeaning)
                        .isPresent());
    state = state.withSettings(kept);
  }

  /**
   * Says that the statements are in ClickHouse's dialect, whatever the profile and its constraints
   * say.
   */
  @Internal
  public void leaveStandardSql() {
    Map<String, Literal> kept = new LinkedHashMap<>(state.settings());
    if (kept.remove(QueryKeys.STANDARD_SQL.name()) != null) {
      state = state.withSettings(kept);
    }
  }

  /** Names the user of a DDL entry to {@code currentUser()}. The rights stay as they are. */
  void runOnBehalfOf(String user) {
    onBehalfOf = Optional.of(user);
  }

  /** Makes queries give only what another server asks of a shard. */
  @Internal
  public void stopAt(StagedSelect.Request request) {
    stage = Optional.of(request);
  }

  private static InputStream bytes(String text) {
    Heap.takingIfLarge(text.length());
    return new ByteArrayInputStream(ByteText.bytes(text));
  }

  /** Carries out a statement of a script, as {@link #execute(String)} does. */
  public QueryResult execute(Script.Item item) throws IOException {
    return attempt(() -> executeParsed(inDialect(item)));
  }

  private QueryResult executeParsed(Script.Item item) throws IOException {
    if (state.parameters().isEmpty()) {
      return executeBound(item);
    }
    String sql = item.text() + item.data().map(data -> " " + data).orElse("");
    if (!sql.contains("{")) {
      return executeBound(item);
    }
    Prepared prepared =
        prepare(
            item.statement() instanceof Insert insert
                    && insert.takesData()
                    && !insert.dataFormat().equals(Optional.of("Values"))
                ? item.text()
                : sql);
    boolean staysOpen =
        item.statement() instanceof CreateTable create
            && create.view().isPresent()
            && !prepared.parameters().stream()
                .allMatch(one -> one.name().filter(state.parameters()::containsKey).isPresent());
    return prepared.parameters().isEmpty() || staysOpen
        ? executeBound(item)
        : prepared.executeNamed(state.parameters());
  }

  /** Carries out a statement whose parameters have their values. */
  QueryResult executeBound(Script.Item item) throws IOException {
    return execute(item.statement(), InsertData.of(item.data().map(Session::bytes)));
  }

  /** Carries out a statement, as {@link #execute(String)} does; an INSERT has no data then. */
  public QueryResult execute(Statement statement) throws IOException {
    return execute(statement, InsertData.of(Optional.empty()));
  }

  private QueryResult execute(Statement statement, InsertData data) throws IOException {
    engine.requireOpen();
    begunCount++;
    EngineStatistics statistics = engine.statistics();
    statistics.count(Event.QUERY, 1);
    if (runsQuery(statement)) {
      statistics.count(Event.SELECT_QUERY, 1);
    } else if (statement instanceof Insert) {
      statistics.count(Event.INSERT_QUERY, 1);
    }
    Heap.beginStatement();
    Cancellation cancellation = Cancellation.current();
    read =
        new ReadProgress(
            cancellation, client.map(Caller::progress).orElse(() -> {}), Optional.of(statistics));
    // Another server may store the rows that it asks for.
    if ((runsQuery(statement) || statement instanceof Explain)
        && client.map(Caller::distributedDepth).orElse(0) == 0) {
      read.noteOnlyAnswers();
    }
    memory = Optional.empty();
    Effect effect = StatementDeclarations.of(statement).effect();
    boolean changedBefore = changed;
    long queuedBefore = statistics.count(Event.ASYNC_INSERT_QUERY);
    Permissions access = Permissions.ALL;
    try (Cancellation.Binding bound = cancellation.bind()) {
      access = permissions();
      requireAllowed(statement, effect);
      changed |= effect.changes() && transaction().isEmpty();
      QueryResult result = charged(statement, data, access);
      if (countsChanges
          && (statement instanceof DeleteRows || statement instanceof UpdateRows)
          && !result.givesRows()
          && result.writtenRows() == 0) {
        changed = changedBefore; // it found no row
      }
      return result;
    } catch (EngineException | FileSystemException | InterruptedIOException e) {
      if (statement instanceof Insert
          && read.rows() == 0
          && statistics.count(Event.ASYNC_INSERT_QUERY) == queuedBefore
          && e instanceof EngineException refusal
          && refusal.code().kind() == ErrorCode.Kind.USAGE) {
        changed = changedBefore; // it was refused before its first row was read or queued
      }
      EngineException shown = Failures.counted(statistics, e, access, read);
      noteFailure(statement, shown);
      throw shown;
    } catch (OutOfMemoryError e) {
      noteFailure(statement, e);
      if (effect.changes() || statement instanceof TransactionControl) {
        throw e; // a change may be half done
      }
      throw Failures.counted(statistics, Heap.exhausted(e), access, read);
    }
  }

  /** Fails the session's transaction if a statement that has failed or was refused is a write. */
  @Internal
  public void noteFailure(Statement statement, Throwable cause) {
    transaction.noteFailure(statement, cause, engine.transactions());
  }

  /** Fails the session's transaction if a statement could not be read, unless its text is bad. */
  @Internal
  public void noteUnread(Throwable cause) {
    transaction.noteUnread(cause, engine.transactions());
  }

  /** Work that reads or binds a statement, and may then run it. */
  @Internal
  public interface Attempt<T> {
    T run() throws IOException;
  }

  /**
   * Does such work, and {@linkplain #noteUnread notes} a lack of memory before the statement
   * begins.
   */
  @Internal
  public <T> T attempt(Attempt<T> work) throws IOException {
    long before = begunCount;
    try {
      try {
        return work.run();
      } catch (OutOfMemoryException | OversizedAllocationException e) {
        throw DirectMemory.lacking(e, "the statement");
      }
    } catch (EngineException | OutOfMemoryError e) {
      boolean noMemory =
          !(e instanceof EngineException known) || known.code() == ErrorCode.MEMORY_LIMIT_EXCEEDED;
      if (noMemory && begunCount == before) {
        noteUnread(e);
      }
      throw e;
    }
  }

  /**
   * Whether a statement may have changed anything since the last call. One that failed counts too,
   * unless it is known to have had no effect.
   */
  public boolean takeChanged() {
    boolean was = changed;
    changed = false;
    return was;
  }

  /** Whether the setting {@code readonly} is on, so that changes are refused by READONLY. */
  public boolean readOnly() {
    return Settings.readOnly(state.settings());
  }

  /** Refuses changes by READONLY, or allows them again. No statement can undo this. */
  public void refuseChanges(boolean refuse) {
    refusesChanges = refuse;
  }

  /**
   * The longest statement that a server is to read for this session, in bytes: {@code
   * max_query_size}. The rows of an INSERT do not count.
   */
  public int maxQueryBytes() {
    return Settings.queryBytes(state.settings());
  }

  /** The text of a setting that this session has changed. */
  public Optional<String> setting(String name) {
    return Optional.ofNullable(state.settings().get(name)).map(Settings::text);
  }

  /** The value of a setting, if a statement or this session states it. */
  @Internal
  public <T> Optional<T> setting(SettingKey<T> key, Statement statement) {
    return key.given(StatementDeclarations.querySettings(statement))
        .or(() -> key.given(state.settings()));
  }

  /** The settings that a statement and this session state. */
  @Internal
  public Map<String, Literal> settings(Statement statement) {
    Map<String, Literal> all = new LinkedHashMap<>(state.settings());
    all.putAll(StatementDeclarations.querySettings(statement));
    return all;
  }

  /** Whether a server is to keep a statement in its query log: {@code log_queries}. */
  public boolean logs(Statement statement) {
    Literal own = StatementDeclarations.querySettings(statement).get(ServerKeys.LOG_QUERIES.name());
    // A statement with a bad value fails when it runs, and is logged.
    return own == null
        ? ServerKeys.LOG_QUERIES.in(state.settings())
        : !SettingsRegistry.ofQueries().get(ServerKeys.LOG_QUERIES.name()).text(own).equals("0");
  }

  private void requireAllowed(Statement statement, Effect effect) {
    if (effect.allowedReadOnly()) {
      return;
    }
    if (refusesChanges) {
      throw new EngineException(
          ErrorCode.READONLY,
          "the session is read-only, and runs only queries; use a session without that"
              + " restriction to change data");
    }
    if (readOnly()
        || Settings.readOnly(StatementDeclarations.querySettings(statement))
        || client.filter(Caller::readOnly).isPresent()) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "this statement changes data, but the setting readonly or an HTTP GET request"
              + " allows only queries; send it by POST, in a session without readonly");
    }
  }

  /** Carries out a statement within the user's quotas. */
  private QueryResult charged(Statement statement, InsertData data, Permissions access)
      throws IOException {
    Optional<QuotaCharge> charge =
        access
            .user()
            .flatMap(
                user ->
                    QuotaCharge.begin(
                        engine, user, state.login().orElseThrow(), statement, read()));
    if (charge.isEmpty()) {
      return carryOut(statement, data, access);
    }
    try {
      return carryOut(statement, data, access).chargedTo(charge.get());
    } catch (IOException | RuntimeException e) {
      charge.get().failed();
      charge.get().end();
      throw e;
    }
  }

  private QueryResult carryOut(Statement given, InsertData data, Permissions access)
      throws IOException {
    Effect effect = StatementDeclarations.of(given).effect();
    ProfileConstraints constraints = ProfileConstraints.of(engine, access.user());
    Map<String, Literal> all =
        SettingChanges.apply(
            constraints.enforced(state.settings()),
            StatementDeclarations.querySettings(given),
            constraints);
    Settings.timeLimit(all)
        .filter(
            any -> effect != Effect.SESSION) // a server runs these before the client's statement
        .ifPresent(limit -> read.cancellation().limit(engine.config().time(), limit));
    boolean sendsRows =
        given instanceof Insert insert && !(insert.source() instanceof Insert.Source.Rows);
    UserLimits.RunningStatement running =
        engine
            .access()
            .limits()
            .begin(
                state.login().map(Login::user),
                all,
                effect != Effect.SESSION,
                managesOthers(given, database()),
                engine.allocator());
    BufferAllocator allocator = running.allocator();
    memory = Optional.of(allocator);
    StatementSnapshot snapshot = new StatementSnapshot(engine);
    boolean handedOver = false;
    try {
      FormatSettings formats =
          notes.map(Settings.formats(all)::withNotes).orElseGet(() -> Settings.formats(all));
      Context context =
          new Context(
              engine,
              database(),
              all,
              Map.copyOf(inputs),
              surroundings(all),
              formats,
              sendsRows ? read : read.limitedBy(all, Settings.breaksRead(all)),
              allocator,
              client,
              client.map(Caller::distributedDepth).orElse(0),
              TableScope.of(snapshot, temporary),
              state.login(),
              access,
              onBehalfOf);
      StatementResult outcome =
          new Execution(context, state, transaction, data, stage, countsChanges)
              .run(given, !forwarded);
      outcome.session().ifPresent(next -> state = next);
      if (given instanceof Insert) {
        state = state.afterInsert();
        lasting.ifPresent(session -> session.state = session.state.afterInsert());
      }
      if (outcome.rows().isEmpty()) {
        return QueryResult.withoutRows(outcome);
      }
      if (effect.changes()) {
        context.read().tookEffect();
      }
      handedOver = true;
      QueryResult result = QueryResult.of(outcome.rows().get(), context, given.format(), running);
      if (given instanceof Query && stage.isEmpty() && QueryKeys.EXTREMES.in(all)) {
        result.keepExtremes();
      }
      return result;
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "the statement");
    } finally {
      if (!handedOver) {
        try (running) {
          snapshot.close();
        }
      }
    }
  }

  /** The table of a batch: a temporary one, or one of the catalog. */
  Storage storage(TableName name) {
    return temporary.find(name).orElseGet(() -> shownStorage(name.in(database())));
  }

  /** The errors of a batch name columns and types, and come before the check of its INSERT. */
  private Storage shownStorage(TableName name) {
    Permissions access = permissions();
    List<String> path = AccessPaths.of(engine, name);
    if (!access.shows(path)) {
      throw access.denied(new Right(Privilege.INSERT, path));
    }
    return engine.storage(name);
  }

  /** As {@link #storage}, for a name whose case does not count. */
  Storage storageOfAnyCase(TableName name) {
    return storage(StandardValues.table(engine, database(), temporary.names(), name));
  }

  Engine engine() {
    return engine;
  }

  /** The zone of times that name none: {@code session_timezone}. */
  ZoneId zone() {
    return zone(state.settings());
  }

  private static ZoneId zone(Map<String, Literal> all) {
    Literal zone = all.get(Settings.TIMEZONE);
    return zone == null ? ZoneOffset.UTC : Settings.zone(zone);
  }

  Surroundings surroundings() {
    return surroundings(state.settings());
  }

  private Surroundings surroundings(Map<String, Literal> all) {
    return new Surroundings(engine.config().time(), random, zone(all)).atThisMoment();
  }
}
