package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.Table;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An engine whose tables are renamed, swapped, replaced, detached and altered while rows arrive.
 *
 * <pre>
 * front (Null) -> pass -> live -> feed -> log -> onward -> deep
 * spread (Distributed) -> live -> kept (with an inner table)
 * buffered (Buffer) -> live -> seen (plain view), known (dictionary)
 * </pre>
 *
 * <p>A table that is swapped out keeps its rows under another name. So a row belongs once into each
 * family of tables, which their comment names. The seed chooses the engine of the tables, and
 * whether clients insert on threads of their own or between the statements. A row policy and a
 * revoke restrict a user on {@code live}, and must hold for each table that has had this name.
 */
final class LedgerWorld implements AutoCloseable {
  private static final List<String> ENGINES =
      List.of(
          "MergeTree ORDER BY id",
          "MergeTree ORDER BY id SETTINGS non_replicated_deduplication_window = 10000",
          "ReplicatedMergeTree ORDER BY id");
  private static final String QUEUED =
      "async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000";

  /** What an insert may be told while a statement has its table, or a column, away. */
  private static final Set<ErrorCode> REFUSALS =
      Set.of(
          ErrorCode.UNKNOWN_TABLE,
          ErrorCode.UNKNOWN_DATABASE,
          ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
          ErrorCode.TABLE_IS_READ_ONLY,
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          ErrorCode.ABORTED);

  private final Random random;
  private final String tableEngine;
  private final boolean concurrent;
  private final SimDisk disk;
  private final Ensemble ensemble = new SimKeeper(TimeSource.system()).connect();
  private final Ledger ledger = new Ledger();
  private final List<String> history = Collections.synchronizedList(new ArrayList<>());
  private final Client between;

  /** The rows that were inserted with a value for the column that no view reads. */
  private final Set<Long> noted = ConcurrentHashMap.newKeySet();

  /** Held shared by a repeated insert, which counts once only while no table is swapped. */
  private final ReadWriteLock swapping = new ReentrantReadWriteLock();

  /** Grows before and after each swap, so it is odd during one. */
  private final AtomicInteger swaps = new AtomicInteger();

  private volatile Engine engine;
  private volatile String note = "note";
  private volatile boolean ended;
  private String value = "v";
  private String feed = "feed";
  private String kept = "kept";
  private int names;

  LedgerWorld(long seed) throws IOException {
    random = new Random(seed);
    tableEngine = ENGINES.get(Math.floorMod(seed, 3));
    concurrent = Math.floorMod(seed, 2) == 0;
    disk = new SimDisk(seed);
    between = new Client(random.nextLong());
    open();
    ddl("CREATE USER ann");
    ddl("GRANT SELECT ON *.* TO ann");
    ddl("REVOKE SELECT(note) ON db.live FROM ann");
    ddl("CREATE ROW POLICY odd ON db.live USING id % 2 = 1 AND note >= 0 TO ann");
    createDatabase();
  }

  private void open() {
    engine =
        Engine.open(
            EngineConfig.on(disk)
                .withDurability(Durability.FAST)
                .withThreads(2)
                .withBackgroundThreads(concurrent ? 1 : 0)
                .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine())))
                .withReplication(
                    ReplicationConfig.of(ensemble)
                        .withMacro("replica", "r")
                        .withMacro("shard", "1")
                        .withTransport(new InProcessTransport())));
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  /** Runs a statement, again if it has given up waiting for an insert on a busy machine. */
  void ddl(String statement) throws IOException {
    history.add(statement);
    for (int attempt = 1; ; attempt++) {
      try {
        sql(statement);
        return;
      } catch (EngineException e) {
        if (attempt == 3 || !e.getMessage().endsWith("try again when it has ended")) {
          throw new AssertionError(e + " after " + history, e);
        }
      }
    }
  }

  /** A statement after which inserts may be refused until the next one. */
  private void step(String statement) throws IOException {
    ddl(statement);
    between.insert(false);
  }

  private String newName() {
    return "t" + ++names;
  }

  private String definition(String family) {
    String columns =
        switch (family) {
          case "live" -> "id UInt64, v UInt64, " + note + " UInt64";
          case "log" -> "id UInt64, " + value + " UInt64";
          default -> "id UInt64";
        };
    return "(%s) ENGINE = %s COMMENT '%s'".formatted(columns, tableEngine, family);
  }

  /** The source gets its name last, so that no row comes before its views. */
  private void createDatabase() throws IOException {
    String source = "db." + newName();
    value = "v";
    feed = "feed";
    kept = "kept";
    ddl("CREATE DATABASE db");
    ddl("CREATE TABLE " + source + definition("live"));
    ddl("CREATE TABLE db.log " + definition("log"));
    ddl("CREATE TABLE db.deep " + definition("deep"));
    ddl("CREATE MATERIALIZED VIEW db.onward TO db.deep AS SELECT log.id FROM db.log");
    ddl("CREATE MATERIALIZED VIEW db.feed TO db.log AS SELECT id, v FROM " + source);
    ddl(
        "CREATE MATERIALIZED VIEW db.kept ENGINE = %s AS SELECT id FROM %s"
            .formatted(tableEngine, source));
    ddl("CREATE VIEW db.seen AS SELECT id FROM " + source);
    ddl(
        "CREATE DICTIONARY db.known (id UInt64, v UInt64) PRIMARY KEY id SOURCE(CLICKHOUSE(QUERY 'SELECT id, v FROM %s')) LAYOUT(DIRECT())"
            .formatted(source));
    ddl("RENAME TABLE " + source + " TO db.live");
    ddl(
        "CREATE TABLE db.buffered (id UInt64, v UInt64 DEFAULT 3 * id + 1) ENGINE = Buffer(db, live, 1, 1, 1, 1, 1, 1, 1)");
    String front = "db." + newName();
    ddl("CREATE TABLE " + front + " (id UInt64, v UInt64) ENGINE = Null");
    ddl("CREATE MATERIALIZED VIEW db.pass TO db.live AS SELECT id, v FROM " + front);
    ddl("RENAME TABLE " + front + " TO db.front");
    ddl("CREATE TABLE db.spread (id UInt64, v UInt64) ENGINE = Distributed(c, db, live)");
  }

  /** Runs so many changes, with inserts between or beside them. */
  void run(int changes) throws IOException, InterruptedException, ExecutionException {
    ExecutorService threads = Executors.newCachedThreadPool();
    List<Future<Client>> clients = new ArrayList<>();
    Semaphore turns = new Semaphore(0);
    try {
      for (int i = 0; concurrent && i < 3; i++) {
        Client client = new Client(random.nextLong());
        clients.add(threads.submit(() -> client.insertAtEach(turns)));
      }
      for (int i = 0; i < changes; i++) {
        for (int inserts = random.nextInt(4); inserts > 0; inserts--) {
          between.insert(true);
        }
        turns.drainPermits();
        turns.release(12);
        change();
      }
    } finally {
      ended = true;
      turns.release(clients.size());
      threads.shutdown();
    }
    for (Future<Client> client : clients) {
      client.get().closeAppender();
    }
    between.closeAppender();
  }

  private void change() throws IOException {
    String family = List.of("live", "live", "log", "deep").get(random.nextInt(4));
    String table = "db." + family;
    switch (random.nextInt(12)) {
      case 0, 1, 2, 3 -> {
        countSwap();
        swap(family, table);
        countSwap();
      }
      case 4 -> {
        step("DETACH TABLE " + table + (random.nextBoolean() ? " PERMANENTLY" : ""));
        ddl("ATTACH TABLE " + table);
      }
      case 5 -> changeDatabase();
      case 6, 7 -> changeView();
      case 8 ->
          assertThatThrownBy(
                  () ->
                      sql(
                          replace(family, table)
                              + " WHERE NOT throwIf(id >= 0) UNION ALL SELECT %s FROM numbers(1)"
                                  .formatted(
                                      String.join(
                                          ", ",
                                          Collections.nCopies(
                                              columns(family).size(),
                                              "toUInt64(throwIf(number = 0))")))))
              .isInstanceOfSatisfying(
                  EngineException.class,
                  e -> assertThat(e.code().number()).as("%s", e).isEqualTo(395));
      default -> alter(table);
    }
  }

  private void countSwap() {
    swapping.writeLock().lock();
    try {
      swaps.incrementAndGet();
    } finally {
      swapping.writeLock().unlock();
    }
  }

  private List<String> columns(String family) {
    return switch (family) {
      case "live" -> List.of("id", "v", note);
      case "log" -> List.of("id", value);
      default -> List.of("id");
    };
  }

  private String replace(String family, String table) {
    return "CREATE OR REPLACE TABLE %s %s AS SELECT %s FROM %1$s"
        .formatted(table, definition(family), String.join(", ", columns(family)));
  }

  /** Puts another table under a name. */
  private void swap(String family, String table) throws IOException {
    String other = "db." + newName();
    String create = "CREATE TABLE " + other + " " + definition(family);
    switch (random.nextInt(7)) {
      case 0 -> {
        ddl(create);
        ddl("EXCHANGE TABLES %s AND %s".formatted(table, other));
      }
      case 1 -> {
        ddl(create);
        ddl(
            "RENAME TABLE %s TO db.between, %s TO %1$s, db.between TO %2$s"
                .formatted(table, other));
      }
      case 2 -> {
        ddl(create);
        step("RENAME TABLE %s TO db.%s".formatted(table, newName()));
        ddl("RENAME TABLE %s TO %s".formatted(other, table));
      }
      case 3 -> {
        step("RENAME TABLE %s TO %s".formatted(table, other));
        if (family.equals("live")) {
          between.send(ledger.newRow(), "INSERT INTO " + other + " (id, v) VALUES (%s, %s)", true);
        }
        ddl("CREATE TABLE " + table + " " + definition(family));
      }
      case 4 -> ddl("CREATE OR REPLACE TABLE %s CLONE AS %1$s".formatted(table));
      default -> ddl(replace(family, table));
    }
    if (family.equals("live")) {
      // Equal rows, in parts of equal names, of tables with equal names
      between.send(0, "INSERT INTO db.live (id, v) VALUES (%s, %s)", true);
    }
  }

  private void changeDatabase() throws IOException {
    String other = newName();
    switch (random.nextInt(concurrent ? 3 : 4)) {
      case 0 -> {
        step("DETACH DATABASE db");
        ddl("ATTACH DATABASE db");
      }
      case 1 -> {
        step("RENAME DATABASE db TO " + other);
        between.send(ledger.newRow(), "INSERT INTO " + other + ".front VALUES (%s, %s)", true);
        ddl("RENAME DATABASE " + other + " TO db");
      }
      case 2 -> {
        countSwap();
        between.closeAppender();
        step("RENAME DATABASE db TO " + other);
        createDatabase();
        countSwap();
      }
      default -> restart();
    }
  }

  private void restart() {
    history.add("restart");
    between.closeAppender();
    engine.close();
    open();
  }

  private void changeView() throws IOException {
    String query = "SELECT id, v AS %s FROM db.live".formatted(value);
    switch (random.nextInt(5)) {
      case 0 -> feed = renamed(feed);
      case 1 -> kept = renamed(kept);
      case 2 -> ddl("ALTER TABLE db.%s MODIFY QUERY %s".formatted(feed, query));
      case 3 ->
          ddl("CREATE OR REPLACE MATERIALIZED VIEW db.%s TO db.log AS %s".formatted(feed, query));
      default -> {
        step("DETACH TABLE db.live");
        step("DETACH VIEW db." + feed);
        ddl("ATTACH VIEW db." + feed);
        ddl("ATTACH TABLE db.live");
      }
    }
  }

  private String renamed(String view) throws IOException {
    String name = newName();
    ddl("RENAME TABLE db.%s TO db.%s".formatted(view, name));
    return name;
  }

  private void alter(String table) throws IOException {
    String column = newName();
    switch (random.nextInt(5)) {
      case 0 -> {
        ddl("ALTER TABLE db.live RENAME COLUMN %s TO %s".formatted(note, column));
        note = column;
      }
      case 1 -> {
        ddl("ALTER TABLE db.log RENAME COLUMN %s TO %s".formatted(value, column));
        value = column;
      }
      case 2 -> {
        ddl("ALTER TABLE %s ADD COLUMN %s UInt8 FIRST".formatted(table, column));
        between.insert(true);
        ddl("ALTER TABLE %s DROP COLUMN %s".formatted(table, column));
      }
      case 3 -> {
        ddl("ALTER TABLE db.log MODIFY COLUMN %s Int64".formatted(value));
        between.insert(true);
        ddl("ALTER TABLE db.log MODIFY COLUMN %s UInt64".formatted(value));
      }
      default -> {
        step("RENAME TABLE db.spread TO db." + column);
        ddl("CREATE TABLE db.spread AS db." + column);
        ddl(
            "CREATE OR REPLACE TABLE db.spread (id UInt64, v UInt64) ENGINE = Distributed(c, db, live, id)");
      }
    }
  }

  void insertDirectly() throws IOException {
    between.send(ledger.newRow(), "INSERT INTO db.live (id, v) VALUES (%s, %s)", true);
  }

  /** Inserts rows in every way. Confined to one thread. */
  private final class Client {
    private final Random choice;
    private Optional<Appender> appender = Optional.empty();
    private final List<Long> appended = new ArrayList<>();
    private int appenderSwaps;
    private Optional<Sent> last = Optional.empty();

    /** An insert that counts once however often it is sent. */
    private record Sent(long id, String statement, int swaps) {}

    Client(long seed) {
      choice = new Random(seed);
    }

    Client insertAtEach(Semaphore turns) throws IOException, InterruptedException {
      for (turns.acquire(); !ended; turns.acquire()) {
        insert(false);
      }
      return this;
    }

    /**
     * @param certain whether no statement is under way, so that nothing may be refused
     */
    void insert(boolean certain) throws IOException {
      long id = ledger.newRow();
      String withNote = "INSERT INTO db.live (id, v, " + note + ") %s VALUES (%%s, %%s, %%1$s)";
      String spread = "INSERT INTO db.spread SETTINGS %s VALUES (%%s, %%s)";
      int kind = choice.nextInt(16);
      if (kind < 6) {
        noted.add(id);
      }
      switch (kind) {
        case 0 -> repeatable(id, withNote.formatted(""), certain);
        case 1 ->
            repeatable(
                id,
                withNote.formatted("SETTINGS insert_deduplication_token = 'row " + id + "'"),
                certain);
        case 2, 3 -> send(id, withNote.formatted("SETTINGS " + QUEUED), certain);
        case 4 ->
            repeatable(
                id,
                withNote.formatted("SETTINGS async_insert_deduplicate = 1, " + QUEUED),
                certain);
        case 5 ->
            send(
                id,
                withNote.formatted(
                    "SETTINGS async_insert = 1, async_insert_busy_timeout_min_ms = 1, async_insert_busy_timeout_max_ms = 2"),
                certain);
        case 6 -> send(id, "INSERT INTO db.live (id, v) SELECT %s, %s", certain);
        case 7 -> repeatable(id, "INSERT INTO db.front VALUES (%s, %s)", certain);
        case 8 -> send(id, "INSERT INTO db.pass (id, v) VALUES (%s, %s)", certain);
        case 9 -> repeatable(id, spread.formatted("distributed_foreground_insert = 1"), certain);
        case 10 -> send(id, spread.formatted("prefer_localhost_replica = 0"), certain);
        case 11 -> append(id, certain);
        case 12 -> rewriteParts();
        case 13 -> send(id, "INSERT INTO db.buffered (id) VALUES (%s)", certain);
        default -> repeat(certain);
      }
    }

    /** Merges or mutates, and changes no row. */
    private void rewriteParts() throws IOException {
      try {
        sql(
            choice.nextBoolean()
                ? "OPTIMIZE TABLE db.log"
                : "ALTER TABLE db.deep DELETE WHERE id % 2 = 2 SETTINGS mutations_sync = 1");
      } catch (EngineException e) {
        if (e.code() != ErrorCode.UNFINISHED) {
          requireRefusal(e, false);
        }
      }
    }

    /** Sends a statement with places for a row's id and value. */
    void send(long id, String statement, boolean certain) throws IOException {
      ledger.attempt(id, statement + " at " + history.size());
      resend(id, statement, certain);
    }

    private void resend(long id, String statement, boolean certain) throws IOException {
      try {
        sql(statement.formatted(id, valueOf(id)));
        ledger.acknowledge(id);
      } catch (EngineException e) {
        requireRefusal(e, certain);
      }
    }

    private void requireRefusal(EngineException e, boolean certain) {
      if (certain || !REFUSALS.contains(e.code())) {
        throw new AssertionError(e + " after " + List.copyOf(history), e);
      }
    }

    private void repeatable(long id, String statement, boolean certain) throws IOException {
      last =
          Optional.of(new Sent(id, statement, swaps.get()))
              .filter(any -> !tableEngine.equals(ENGINES.get(0)));
      send(id, statement, certain);
    }

    private void repeat(boolean certain) throws IOException {
      swapping.readLock().lock();
      try {
        if (last.filter(sent -> sent.swaps() == swaps.get() && sent.swaps() % 2 == 0).isPresent()) {
          String statement = last.get().statement();
          resend(
              last.get().id(),
              statement,
              certain && (!noted.contains(last.get().id()) || statement.contains(note + ")")));
        }
      } finally {
        swapping.readLock().unlock();
      }
    }

    /**
     * An appender stays with its table, and a table that was swapped out feeds no view. So it is
     * opened again after a swap; what it holds by then must be written before that.
     */
    private void append(long id, boolean certain) {
      swapping.readLock().lock();
      try {
        if (appenderSwaps != swaps.get() || choice.nextInt(3) == 0) {
          closeAppender();
        }
        appenderSwaps = swaps.get();
        if (appenderSwaps % 2 == 0) {
          if (appender.isEmpty()) {
            appender =
                Optional.of(
                    engine.appender(
                        TableName.of("db", "live"),
                        AppenderSettings.DEFAULT
                            .withColumns("id", "v")
                            .withDelay(Duration.ofHours(1))));
          }
          ledger.attempt(id, "appender at " + history.size());
          appended.add(id);
          appender.get().append(id, valueOf(id));
        }
      } catch (EngineException e) {
        requireRefusal(e, certain && appender.isEmpty());
        closeAppender();
      } finally {
        swapping.readLock().unlock();
      }
    }

    void closeAppender() {
      if (appender.isPresent()) {
        try {
          appender.get().close();
        } catch (EngineException e) {
          requireRefusal(e, false);
        }
        appended.stream().limit(appender.get().committedRows()).forEach(ledger::acknowledge);
        appended.clear();
        appender = Optional.empty();
      }
    }
  }

  private static long valueOf(long id) {
    return 3 * id + 1;
  }

  /** Compares the tables with the ledger, now and after a restart. Returns how many rows it has. */
  long check() throws IOException {
    sql("SYSTEM FLUSH ASYNC INSERT QUEUE");
    engine.distribution().tables().forEach(table -> table.flush(Map.of()));
    compare();
    restart();
    compare();
    return ledger.acknowledged();
  }

  private List<String> steps() {
    return IntStream.range(0, history.size())
        .mapToObj(i -> (i + 1) + " " + history.get(i).split(" ENGINE", -1)[0])
        .toList();
  }

  private void requireRestricted(Table table) throws IOException {
    Session ann = Session.of(engine, "ann", "");
    String name = table.name().text();
    assertThat(Texts.tsv(ann, engine.allocator(), "SELECT countIf(id % 2 = 0) FROM " + name))
        .as("the hidden rows of %s after %s", name, steps())
        .isEqualTo("0");
    String hidden = table.definition().columns().get(2).name();
    assertThatThrownBy(
            () -> Texts.tsv(ann, engine.allocator(), "SELECT " + hidden + " FROM " + name),
            "the hidden column of %s after %s",
            name,
            steps())
        .hasMessageContaining("not enough privileges");
  }

  private void compare() throws IOException {
    assertThat(engine.unserved()).isEmpty();
    Map<String, List<Long>> families = new TreeMap<>();
    for (Table table : engine.tables()) {
      String family = table.create().comment().orElse("kept");
      List<Long> ids = families.computeIfAbsent(family, any -> new ArrayList<>());
      for (String line : sql("SELECT * FROM " + table.name().text()).lines().toList()) {
        List<Long> row = Stream.of(line.split("\t")).map(Long::valueOf).toList();
        long id = row.get(0);
        assertThat(row)
            .withFailMessage(
                () ->
                    "%s has the row %s: %s after %s"
                        .formatted(table.name().text(), row, ledger.describe(id), steps()))
            .isEqualTo(
                List.of(id, valueOf(id), noted.contains(id) ? id : 0).subList(0, row.size()));
        ids.add(id);
      }
      if (family.equals("live")) {
        requireRestricted(table);
      }
    }
    String distinct = "SELECT DISTINCT id FROM db.%s ORDER BY id";
    for (String reader : List.of("seen", "known", "buffered")) {
      assertThat(sql(distinct.formatted(reader)))
          .as("%s reads the present table after %s", reader, steps())
          .isEqualTo(sql(distinct.formatted("live")));
    }
    assertThat(families).containsOnlyKeys("live", "log", "deep", "kept");
    for (String family : List.of("live", "log", "deep", "kept")) {
      List<String> differences = ledger.differences(families.get(family));
      assertThat(differences)
          .withFailMessage(
              () -> "in the tables of %s: %s after %s".formatted(family, differences, steps()))
          .isEmpty();
    }
    if (tableEngine.equals(ENGINES.get(0))) {
      assertThat(families.get("deep"))
          .as("a refused insert is in no plain table")
          .hasSameElementsAs(families.get("live"));
    }
  }

  @Override
  public void close() {
    try (ensemble) {
      engine.close();
    }
  }
}
