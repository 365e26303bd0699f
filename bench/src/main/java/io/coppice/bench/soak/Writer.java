package io.coppice.bench.soak;

import io.coppice.base.time.TimeSource;
import io.coppice.bench.BenchData;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.UUID;

/**
 * One client of a group of members that have the same tables. It changes only its own rows. Each
 * step can be repeated, and is repeated on any member until it is acknowledged. For one thread.
 */
final class Writer {
  private static final int PARTITION_BATCHES = 50;
  private static final int KEPT_PARTITIONS = 3;
  private static final int SMALL_CHANGES_PER_STEP = 10;
  private static final int TTL_SECONDS = 20;
  private static final Duration MAX_OUTAGE = Duration.ofMinutes(5);
  private static final String WAITING = " SETTINGS mutations_sync = 2, alter_sync = 2";

  private final int id;
  private final List<Member> members;
  private final boolean replicated;
  private final Random random;
  private final Outcomes outcomes;
  private final TimeSource time = TimeSource.system();
  private final Ledger ledger = new Ledger();
  private final Stock stock;
  private int batchCount;
  private long transferCount;
  private long goneSeconds;

  /** The kinds of steps, and how many of a hundred each has. */
  enum Step {
    INSERT(35),
    SMALL_CHANGES(10),
    TRANSACTION(15),
    QUERY(20),
    UPDATE(4),
    DELETE(4),
    EXPIRE(1),
    ALTER(1),
    TABLE(3),
    BACKUP(1),
    CHECK(6);

    private final int percent;

    Step(int percent) {
      this.percent = percent;
    }
  }

  private interface Attempt {
    void on(Member member) throws IOException;
  }

  Writer(int id, List<Member> members, long seed, Outcomes outcomes) {
    this.id = id;
    this.members = members;
    this.replicated = members.get(0) instanceof ServerMember;
    this.random = new Random(new SplittableRandom(seed + id).nextLong());
    this.outcomes = outcomes;
    this.stock = new Stock(id, replicated, random);
  }

  Ledger ledger() {
    return ledger;
  }

  void createTables() throws IOException {
    String events =
        "(writer UInt16, batch UInt32, n UInt16, version UInt32, note String, expiry DateTime, INDEX notes note TYPE bloom_filter)";
    String sums = "(writer UInt16, amount Int64)";
    for (Member member : members) {
      member.run(
          List.of(
              create(
                  "events",
                  events,
                  "MergeTree",
                  "PARTITION BY (writer, intDiv(batch, %s)) ORDER BY (batch, n) TTL expiry WHERE n = %s"
                      .formatted(PARTITION_BATCHES, Ledger.EXPIRING_ROW)),
              create("totals", sums, "SummingMergeTree", "ORDER BY writer"),
              create("debits", sums, "SummingMergeTree", "ORDER BY writer"),
              create("credits", sums, "SummingMergeTree", "ORDER BY writer"),
              "CREATE MATERIALIZED VIEW IF NOT EXISTS counting TO totals AS SELECT writer, count() AS amount FROM events GROUP BY writer"));
      member.run(stock.creation());
    }
    members.get(0).run(stock.filling());
  }

  /** The windows and lifetimes are short, so that files and znodes level off early. */
  private String create(String table, String columns, String engine, String clauses) {
    return "CREATE TABLE IF NOT EXISTS %s %s ENGINE = %s %s SETTINGS %sreplicated_deduplication_window = 1000, old_parts_lifetime = 30, merge_with_ttl_timeout = 30"
        .formatted(
            table,
            columns,
            replicated ? "Replicated%s('/soak/%s', '{replica}')".formatted(engine, table) : engine,
            clauses,
            replicated ? "" : "non_");
  }

  /** Takes a random step. Each kind must have been taken once, in their order. */
  void takeAny() {
    int left = random.nextInt(100);
    for (Step step : Step.values()) {
      left -= step.percent;
      if (left < 0) {
        take(step);
        return;
      }
    }
  }

  void take(Step step) {
    switch (step) {
      case INSERT -> insert();
      case SMALL_CHANGES -> changeStock();
      case TRANSACTION -> transfer();
      case QUERY -> repeat(step, members, this::query);
      case UPDATE, DELETE -> mutate(step);
      case EXPIRE -> expire();
      case ALTER -> alter();
      case TABLE -> repeat(step, List.of(anyOf(members)), this::copy);
      case BACKUP -> repeat(step, List.of(anyOf(members)), this::backUp);
      case CHECK -> members.forEach(one -> repeat(step, List.of(one), this::check));
    }
  }

  private <T> T anyOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private long nowSeconds() {
    return time.wallMillis() / 1000;
  }

  private void repeat(Step step, List<Member> among, Attempt attempt) {
    long deadline = time.monotonicNanos() + MAX_OUTAGE.toNanos();
    while (true) {
      Member member = anyOf(among);
      long start = time.monotonicNanos();
      try {
        attempt.on(member);
        outcomes.succeeded(member, step, time.monotonicNanos() - start);
        return;
      } catch (IOException e) {
        outcomes.failed(step, e);
        if (time.monotonicNanos() > deadline) {
          throw new UncheckedIOException(step + " keeps failing on " + member.name(), e);
        }
        time.pause(Duration.ofMillis(500));
      }
    }
  }

  /** Sends statements until they are acknowledged, and now and then again. */
  private void send(Step step, String... statements) {
    do {
      repeat(step, members, member -> member.run(List.of(statements)));
    } while (random.nextInt(8) == 0);
  }

  private String into(String table, long token) {
    return "INSERT INTO %s SETTINGS insert_deduplication_token = '%s-%s' VALUES "
        .formatted(table, id, token);
  }

  private void insert() {
    Ledger.Batch batch =
        new Ledger.Batch(batchCount++, 2 + random.nextInt(300), 0, nowSeconds() + TTL_SECONDS);
    StringJoiner rows = new StringJoiner(", ");
    for (int row = 0; row < batch.rows(); row++) {
      rows.add(
          "(%s, %s, %s, '%s', %s)"
              .formatted(id, batch.id(), row, batch.note(row), batch.expirySeconds()));
    }
    send(Step.INSERT, into("events (writer, batch, n, note, expiry)", batch.id()) + rows);
    ledger.insert(batch);
    int oldest = batch.id() / PARTITION_BATCHES - KEPT_PARTITIONS;
    if (batch.id() % PARTITION_BATCHES == 0 && oldest >= 0) {
      take(Step.CHECK);
      send(
          Step.DELETE,
          "ALTER TABLE events DROP PARTITION (%s, %s)".formatted(id, oldest) + WAITING);
      ledger.dropBefore((oldest + 1) * PARTITION_BATCHES);
    }
  }

  private void changeStock() {
    for (int i = 0; i < SMALL_CHANGES_PER_STEP; i++) {
      send(Step.SMALL_CHANGES, stock.change().toArray(String[]::new));
    }
  }

  private void transfer() {
    String row = "(%s, %s)".formatted(id, ++transferCount);
    send(
        Step.TRANSACTION,
        "BEGIN",
        into("debits", transferCount) + row,
        into("credits", transferCount) + row,
        "COMMIT");
  }

  /** A mutation whose reply was lost may run after later ones, so it must not undo those. */
  private void mutate(Step step) {
    Ledger.Batch old = anyOf(ledger.batches());
    boolean updates = step == Step.UPDATE;
    int version = old.version() + (updates ? 1 : 0);
    int rows = updates ? old.rows() : 1 + random.nextInt(old.rows());
    String where = " WHERE writer = %s AND batch = %s AND ".formatted(id, old.id());
    String delete = random.nextBoolean() ? "DELETE FROM events" : "ALTER TABLE events DELETE";
    String statement =
        updates
            ? "ALTER TABLE events UPDATE version = " + version + where + "version < " + version
            : delete + where + "n >= " + rows;
    send(step, statement + WAITING);
    ledger.replace(new Ledger.Batch(old.id(), rows, version, old.expirySeconds()));
  }

  private void expire() {
    long before = nowSeconds();
    send(Step.EXPIRE, "ALTER TABLE events MATERIALIZE TTL" + WAITING);
    goneSeconds = before;
  }

  private void alter() {
    String change =
        random.nextBoolean() ? "ADD COLUMN IF NOT EXISTS @ UInt8" : "DROP COLUMN IF EXISTS @";
    send(Step.ALTER, "ALTER TABLE events " + change.replace("@", "extra" + id) + WAITING);
  }

  /** These hold in any snapshot of any replica. Each text is new, to fill the caches of queries. */
  private void query(Member member) throws IOException {
    expect(
        member, "SELECT (SELECT sum(amount) FROM debits) - (SELECT sum(amount) FROM credits)", 0);
    expect(
        member,
        "SELECT count() - uniqExact(writer, batch, n) AS a%s FROM events WHERE note LIKE '%%%x%%'"
            .formatted(random.nextInt(1 << 30), random.nextInt(256)),
        0);
  }

  private void copy(Member member) throws IOException {
    String table = "copy" + id;
    sync(member, "events");
    member.run(
        List.of(
            "DROP TABLE IF EXISTS " + table + " SYNC",
            "CREATE OR REPLACE TABLE new_%s ENGINE = MergeTree ORDER BY note AS SELECT * FROM events WHERE writer = %s"
                .formatted(table, id),
            "RENAME TABLE new_" + table + " TO " + table));
    checkRows(member, table);
  }

  private void backUp(Member member) throws IOException {
    Path own = member.backups().resolve("writer" + id);
    BenchData.deleteRecursively(own);
    String file = "File('" + own.resolve(UUID.randomUUID().toString()) + "')";
    String table = "restored_" + member.name() + id;
    sync(member, "events");
    member.run(
        List.of(
            "DROP TABLE IF EXISTS " + table + " SYNC",
            "BACKUP TABLE events TO " + file,
            "RESTORE TABLE events AS " + table + " FROM " + file));
    checkRows(member, table);
    member.run("DROP TABLE " + table + " SYNC");
  }

  private void check(Member member) throws IOException {
    for (String table : List.of("events", "totals", "debits", "credits", "stock")) {
      sync(member, table);
    }
    checkRows(member, "events");
    stock.check(member.name() + ": " + stock.query(), member.run(stock.query()));
    String sum = "SELECT sum(amount) FROM @ WHERE writer = " + id;
    expect(member, sum.replace("@", "totals"), ledger.insertedRows());
    expect(member, sum.replace("@", "debits"), transferCount * (transferCount + 1) / 2);
    expect(member, sum.replace("@", "credits"), transferCount * (transferCount + 1) / 2);
  }

  private void sync(Member member, String table) throws IOException {
    if (replicated) {
      member.run("SYSTEM SYNC REPLICA " + table);
    }
  }

  private void checkRows(Member member, String table) throws IOException {
    String query = "SELECT batch, n, version, note FROM " + table + " WHERE writer = " + id;
    String rows = member.run(query);
    ledger.check(member.name() + ": " + query, rows, goneSeconds, nowSeconds());
  }

  private static void expect(Member member, String query, long expected) throws IOException {
    String found = member.run(query).strip();
    if (!found.equals(Long.toString(expected))) {
      throw new Ledger.Mismatch(
          "%s: %s gives %s, expected %s".formatted(member.name(), query, found, expected));
    }
  }
}
