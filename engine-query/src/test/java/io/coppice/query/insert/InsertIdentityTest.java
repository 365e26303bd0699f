package io.coppice.query.insert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.InsertBlocks;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Walks routes, defaults, views, kinds of retry and formats. A retry adds no row, another insert
 * loses none, and each view has the rows of its source. The formats take turns, from one that the
 * seed chooses; {@code -Dcoppice.count} gives each case more of them.
 */
class InsertIdentityTest {
  private static final List<String> SHARDS = List.of("s1", "s2");
  private static final String ASYNC =
      ", async_insert = 1, async_insert_deduplicate = 1, async_insert_busy_timeout_max_ms = 1";
  private static final String SMALL_BLOCKS =
      ", insert_deduplication_token = 'a', max_block_size = 20, min_insert_block_size_rows = 25";
  private static final String BLOCKS = "the native protocol";
  private static final String JAVA = "the Java API";
  private static final String QUERY = "INSERT SELECT";
  private static final String OMITTED = "JSON without the field";

  /** All formats that can say NULL for a column that holds none, and the ways without a format. */
  private static final List<String> FORMATS =
      Stream.concat(
              Stream.of(BLOCKS, JAVA, QUERY, OMITTED),
              Stream.of(DataFormat.values())
                  .filter(format -> format.input() && format.output())
                  .map(DataFormat::text)
                  .filter(name -> !name.matches("RowBinary(WithNames)?")))
          .toList();

  private static int turn = new SplittableRandom(Seeds.seed()).nextInt(FORMATS.size());

  @TempDir Path directory;
  private Engine engine;
  private Session session;
  private Route route;
  private boolean views;
  private int rowCount;
  private final SimEnsemble ensemble = new SimKeeper(TimeSource.system()).connect();

  enum Route {
    PLAIN("s1.t", ""),
    PLAIN_ASYNCHRONOUS("s1.t", ASYNC),
    REPLICATED("s1.t", ""),
    ASYNCHRONOUS("s1.t", ASYNC),
    THROUGH_NULL("default.front", ""),
    FOREGROUND("default.every", ", distributed_foreground_insert = 1"),
    SPOOLED("default.every", ", prefer_localhost_replica = 0"),
    PLAIN_SPOOLED("default.every", ", prefer_localhost_replica = 0"),
    VIEW_TO_SHARDS("default.front", "");

    final String table;
    final String settings;

    Route(String table, String settings) {
      this.table = table;
      this.settings = settings;
    }

    boolean isSharded() {
      return compareTo(FOREGROUND) >= 0;
    }
  }

  enum Default {
    CONSTANT("7", "p", "k"),
    CLOCK("toUnixTimestamp64Milli(now64(3))", "p", "rand()"),
    CLOCK_IN_PARTITION("toUnixTimestamp64Milli(now64(3))", "d", "k"),
    RANDOM_IN_PARTITION("rand64()", "d % 3", "rand()"),
    RANDOM_IN_SHARDING_KEY("rand64()", "p", "d");

    final String value;
    final String partitionKey;
    final String shardingKey;

    Default(String value, String partitionKey, String shardingKey) {
      this.value = value;
      this.partitionKey = partitionKey;
      this.shardingKey = shardingKey;
    }
  }

  enum Retry {
    REPEATED,
    WITH_TOKEN,
    AFTER_A_VIEW_HAS_MISSED_IT,
    AFTER_A_SHARD_HAS_FAILED,
    WITHIN_ANOTHER_INSERT
  }

  @BeforeEach
  void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withDurability(Durability.FAST)
                .withClusters(
                    new Cluster(
                        "c",
                        SHARDS.stream()
                            .map(
                                name ->
                                    Cluster.Shard.of(
                                        Cluster.Replica.thisEngine().withDefaultDatabase(name)))
                            .toList()))
                .withReplication(
                    ReplicationConfig.of(ensemble).withTransport(new InProcessTransport())));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      session.execute(statement).close();
    }
  }

  private String value(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query);
  }

  private List<String> shards() {
    return SHARDS.subList(0, route.isSharded() ? 2 : 1);
  }

  private String table(String name, String columns, String partitionKey) {
    boolean plain = route.name().startsWith("PLAIN");
    return "CREATE TABLE %s (%s) ENGINE = %s PARTITION BY %s ORDER BY k %s"
        .formatted(
            name,
            columns,
            plain ? "MergeTree" : "ReplicatedMergeTree('/" + name + "', 'r')",
            partitionKey,
            plain ? "SETTINGS non_replicated_deduplication_window = 1000" : "");
  }

  private void create(Route chosen, String columns, String partitionKey, String shardingKey)
      throws IOException {
    route = chosen;
    for (String shard : shards()) {
      run("CREATE DATABASE " + shard, "USE " + shard, table(shard + ".t", columns, partitionKey));
      if (views) {
        run(
            table(shard + ".copy", columns, partitionKey),
            table(shard + ".total", "k UInt64", "tuple()"),
            "CREATE TABLE last (k UInt64) ENGINE = MergeTree ORDER BY k",
            "CREATE MATERIALIZED VIEW copying TO copy AS SELECT * FROM t",
            "CREATE MATERIALIZED VIEW counting TO total AS SELECT count() AS k FROM t",
            "CREATE MATERIALIZED VIEW cascaded TO last AS SELECT count() AS k FROM copy");
      }
    }
    run(
        "USE default",
        "CREATE TABLE every (%s) ENGINE = Distributed(c, '', t, %s)"
            .formatted(columns, shardingKey));
    if (route.table.equals("default.front")) {
      run(
          route.isSharded()
              ? table("front", columns, partitionKey)
              : "CREATE TABLE front (" + columns + ") ENGINE = Null",
          "CREATE MATERIALIZED VIEW entry TO %s AS SELECT * FROM front"
              .formatted(route.isSharded() ? "every" : "s1.t"));
    }
  }

  private static String all(String table) {
    return " FROM merge(REGEXP('^s[12]$'), '^" + table + "$')";
  }

  private void expect(int rows, String what) throws IOException {
    run("SYSTEM FLUSH DISTRIBUTED every");
    for (String table : views ? List.of("t", "copy") : List.of("t")) {
      assertThat(value("SELECT count(), uniqExact(tuple(* EXCEPT d))" + all(table)))
          .as("%s: %s", table, what)
          .isEqualTo(rows + "\t" + rows);
    }
    for (String table : views ? List.of("total", "last") : List.<String>of()) {
      assertThat(value("SELECT sum(k)" + all(table)))
          .as("%s: %s", table, what)
          .isEqualTo("" + rows);
    }
  }

  /** Sends new rows, four for each p. Every third has a value for d, or none has. */
  private void send(String format, int count, boolean some, Optional<String> token)
      throws IOException {
    String rows =
        "SELECT number + %s AS k, intDiv(number, 4) AS p, if(%b AND number %% 3 = 0, number %% 2, NULL)::Nullable(UInt64) AS d FROM numbers(%s) ORDER BY ALL"
            .formatted(rowCount, some, count);
    String insert =
        "INSERT INTO %s SETTINGS insert_deduplication_token = '%s'%s "
            .formatted(route.table, token.orElse(""), route.settings);
    switch (format) {
      case QUERY -> run(insert + rows);
      case OMITTED ->
          session
              .execute(
                  insert + "FORMAT JSONEachRow",
                  new ByteArrayInputStream(
                      Files.readString(written(rows, "JSONEachRow"))
                          .replace(",\"d\":null", "")
                          .getBytes(StandardCharsets.UTF_8)))
              .close();
      case BLOCKS -> sendBlock(insert, batch(rows));
      case JAVA -> {
        String[] name = route.table.split("\\.", -1);
        try (VectorSchemaRoot batch = batch("SELECT k, p FROM (" + rows + ")");
            StorageInsert into =
                engine
                    .findStorage(TableName.of(name[0], name[1]))
                    .orElseThrow()
                    .insert(InsertSettings.DEFAULT)) {
          token.ifPresent(into::withToken);
          into.add(batch);
          into.finish();
        }
      }
      default -> {
        try (InputStream data = Files.newInputStream(written(rows, format))) {
          session.execute(insert + "FORMAT " + format, data).close();
        }
      }
    }
  }

  private Path written(String rows, String format) throws IOException {
    Path file = directory.resolve("rows");
    Files.deleteIfExists(file);
    run(
        "INSERT INTO FUNCTION file(%s, '%s') %s"
            .formatted(new Literal.StringLiteral(file.toString()).text(), format, rows));
    if (!format.matches("RowBinary.*|Native|Arrow.*|Parquet")) {
      Files.writeString(file, Files.readString(file).replace("Nullable(UInt64)", "UInt64"));
    }
    return file;
  }

  private VectorSchemaRoot batch(String query) throws IOException {
    try (QueryResult result = session.execute(query)) {
      assertThat(result.next()).isTrue();
      return BatchCopy.of(result.batch(), engine.allocator());
    }
  }

  private void sendBlock(String insert, VectorSchemaRoot block) throws IOException {
    Deque<VectorSchemaRoot> left = new ArrayDeque<>(List.of(block));
    InsertBlocks blocks =
        new InsertBlocks() {
          @Override
          public void begin(Schema expected, List<ColumnDefinition> table) {}

          @Override
          public Optional<VectorSchemaRoot> next() {
            return Optional.ofNullable(left.poll());
          }
        };
    session.execute((Insert) Parser.statement(insert + "VALUES"), blocks).close();
  }

  static Stream<Arguments> cases() {
    return Stream.of(Route.values())
        .flatMap(
            route ->
                Stream.of(Default.values())
                    // The view hands on the source's random values, which then choose the shards.
                    .filter(
                        kind ->
                            route != Route.VIEW_TO_SHARDS || kind != Default.RANDOM_IN_SHARDING_KEY)
                    .flatMap(
                        kind ->
                            Stream.of(false, true).map(views -> Arguments.of(route, kind, views))));
  }

  @ParameterizedTest
  @MethodSource("cases")
  @Tag("slow")
  void aRetryAddsNoRowAndCompletesWhatIsMissing(Route chosen, Default kind, boolean withViews)
      throws IOException {
    views = withViews;
    create(
        chosen,
        "k UInt64, p UInt64, d UInt64 DEFAULT " + kind.value,
        kind.partitionKey,
        kind.shardingKey);
    SplittableRandom random = new SplittableRandom(Seeds.seed() + turn);
    for (Retry retry : Retry.values()) {
      for (int i = 0; i < Seeds.count(1, 4); i++) {
        attempt(retry, kind, FORMATS.get(turn++ % FORMATS.size()), random);
      }
    }
    if (route.isSharded() && kind == Default.RANDOM_IN_SHARDING_KEY) {
      assertThat(value("SELECT countIf(d % 2 + 1 != _shard_num) FROM every")).isEqualTo("0");
    }
  }

  private void attempt(Retry retry, Default kind, String format, SplittableRandom random)
      throws IOException {
    boolean some = random.nextBoolean();
    boolean hasToken =
        retry == Retry.WITH_TOKEN || (retry != Retry.REPEATED && random.nextBoolean());
    Optional<String> token = Optional.of("rows from " + rowCount).filter(any -> hasToken);
    if (retry == Retry.AFTER_A_VIEW_HAS_MISSED_IT && views) {
      String view = List.of("s1.copying", "s1.counting", "s1.cascaded").get(random.nextInt(3));
      run("DETACH TABLE " + view);
      send(format, 8, some, token);
      run("SYSTEM FLUSH DISTRIBUTED every", "ATTACH TABLE " + view);
    } else if (retry == Retry.AFTER_A_SHARD_HAS_FAILED
        && (route == Route.FOREGROUND || route == Route.VIEW_TO_SHARDS)) {
      run("ALTER TABLE s2.t ADD CONSTRAINT closed CHECK k > 1000000");
      try {
        send(format, 8, some, token);
      } catch (EngineException e) {
        assertThat(e).hasMessageContaining("closed");
      }
      run("ALTER TABLE s2.t DROP CONSTRAINT closed");
    } else if (retry == Retry.WITHIN_ANOTHER_INSERT
        && kind == Default.CONSTANT
        && !hasToken
        && (route == Route.REPLICATED || route == Route.VIEW_TO_SHARDS)) {
      send(format, 4, some, token);
      send(format, 8, some, token);
    } else {
      send(format, 8, some, token);
    }
    send(format, 8, some, token);
    rowCount += 8;
    expect(rowCount, List.of(retry, format, some, token).toString());
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"PLAIN, tuple()", "PLAIN, k % 3", "REPLICATED, tuple()", "REPLICATED, k % 3"})
  void aFinishedInsertIsDroppedInBlocksOfAnySize(Route chosen, String partitionKey)
      throws IOException {
    create(chosen, "k UInt32", partitionKey, "k");
    run("SYSTEM STOP MERGES");
    List<Integer> sizes = List.of(3, 20, 40, 1000);
    for (int first : sizes) {
      insertTwice("", inBlocks(rowCount, first));
      for (int size : sizes) {
        insertTwice("", inBlocks(rowCount, size));
      }
      rowCount += 100;
      expect(rowCount, "blocks of " + first);
    }
    dropPartWith(150);
    refused(inBlocks(100, 40), "other sizes");
    refused(inBlocks(100, 1000), "other sizes");
  }

  /** The table cannot tell whether the first partition has the same rows, because of the token. */
  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Route.class)
  void aTokenIsRefusedWithFurtherPartitions(Route chosen) throws IOException {
    views = true;
    create(chosen, "k UInt64, p UInt64, d UInt64 DEFAULT 7", "p", "k");
    send("CSV", 4, false, Optional.of("a"));
    assertThatThrownBy(
            () -> {
              send("CSV", 8, false, Optional.of("a"));
              run("SYSTEM FLUSH DISTRIBUTED every");
            })
        .hasMessageContaining("rows for other partitions");
    assertThat(value("SELECT count()" + all("t"))).isEqualTo("4");
    assertThat(value("SELECT count()" + all("copy"))).isEqualTo("4");
  }

  @Test
  @Tag("extended")
  void noFormatCountsADefault() throws IOException {
    create(Route.REPLICATED, "k UInt64, p UInt64, d UInt64 DEFAULT rand64()", "tuple()", "k");
    for (boolean some : List.of(false, true)) {
      for (String format : FORMATS) {
        if (!some || !format.equals(JAVA)) {
          send(format, 8, some, Optional.empty());
          expect(rowCount + 8, format);
        }
      }
      rowCount += 8;
    }
  }

  private void insertTwice(String columns, String data) throws IOException {
    String insert =
        "INSERT INTO %s %s SETTINGS insert_deduplicate = 1%s %s"
            .formatted(route.table, columns, route.settings, data);
    run(insert, insert, "SYSTEM FLUSH DISTRIBUTED every");
  }

  private List<String> tables() {
    return Stream.concat(
            shards().stream().map(shard -> shard + ".t"), Stream.of("default.every", route.table))
        .distinct()
        .toList();
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Route.class)
  void equalBytesOfOtherColumnsAreOtherRows(Route chosen) throws IOException {
    views = true;
    create(chosen, "k UInt32, a UInt32, b UInt32", "tuple()", "k");
    insertTwice("(k, a, b)", "VALUES (1, 2, 3)");
    insertTwice("(k, b, a)", "VALUES (1, 2, 3)");
    insertTwice("(k)", "VALUES (1), (2), (3)");
    insertTwice("(k, a)", "VALUES (2, 50)");
    insertTwice("(k, b)", "VALUES (2, 50)");
    insertTwice("", "FORMAT JSONEachRow {\"k\":4,\"a\":9} {\"k\":6}");
    insertTwice("", "FORMAT JSONEachRow {\"k\":4} {\"k\":6,\"a\":9}");
    expect(11, "columns");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"THROUGH_NULL", "VIEW_TO_SHARDS"})
  void anAlterKeepsRetriesAndOtherRowsApart(Route chosen) throws IOException {
    create(chosen, "k UInt32, credit Decimal(9, 2), d UInt64 DEFAULT rand64()", "tuple()", "k");
    String json = "FORMAT JSONEachRow {\"k\":2}";
    insertTwice("", "VALUES (1, 10, 0)");
    insertTwice("", json);
    for (String table : tables()) {
      run("ALTER TABLE " + table + " ADD COLUMN debit Decimal(9, 2) AFTER credit");
    }
    insertTwice("", json);
    insertTwice("(k, credit, d)", "VALUES (1, 10, 0)");
    insertTwice("(k, debit, d)", "VALUES (1, 10, 0)");
    expect(3, "a new column");
    for (String table : tables()) {
      run("ALTER TABLE " + table + " MODIFY COLUMN credit Decimal(9, 3)");
    }
    insertTwice("(k, credit, d)", "VALUES (1, 1, 0)");
    expect(4, "a new type");
    if (!route.isSharded()) {
      run("ALTER TABLE s1.t RENAME COLUMN credit TO paid");
      insertTwice("(k, paid, d)", "VALUES (1, 1, 0)");
      expect(4, "a new name");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Route.class)
  void anEphemeralValueCountsThoughItsOnlyTraceIsRandom(Route chosen) throws IOException {
    create(chosen, "k UInt8, e UInt8 EPHEMERAL, m UInt64 DEFAULT rand() * 10 + e", "tuple()", "k");
    insertTwice("(k, e)", "VALUES (1, 1)");
    insertTwice("(k, e)", "VALUES (1, 2)");
    expect(2, "ephemeral");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"REPLICATED", "VIEW_TO_SHARDS"})
  void viewsFollowRowsThatComeInAnotherOrder(Route chosen) throws IOException {
    views = true;
    create(chosen, "p UInt8, k UInt8", "p", "rand()");
    for (String rows :
        List.of(
            "(1, 10), (1, 20)",
            "(1, 20), (1, 10)",
            "(1, 10), (1, 20), (2, 5)",
            "(3, 1), (4, 1)",
            "(4, 1)")) {
      insertTwice("", "VALUES " + rows);
    }
    expect(5, "overlapping inserts");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void rowsWithoutAFixedPartitionMayComeAgainAfterTruncate(Route chosen) throws IOException {
    create(chosen, "k UInt8, d UInt64 DEFAULT rand64()", "d % 4", "k");
    insertTwice("(k)", "VALUES (1), (2), (3)");
    run("DETACH TABLE s1.t", "ATTACH TABLE s1.t");
    insertTwice("(k)", "VALUES (1), (2), (3)");
    expect(3, "reopened");
    run("TRUNCATE TABLE s1.t", "DETACH TABLE s1.t", "ATTACH TABLE s1.t");
    insertTwice("(k)", "VALUES (1), (2), (3)");
    expect(3, "truncated");
  }

  @Test
  @Tag("extended")
  void anInsertThatAnotherOvertakesIsToldToRetry() throws IOException {
    views = true;
    create(Route.REPLICATED, "p UInt8, k UInt8", "p", "k");
    try (VectorSchemaRoot rows = batch("SELECT toUInt8(number) AS p, p AS k FROM numbers(2)");
        FeedingInsert slow = engine.route(TableName.of("s1", "t")).begin(InsertSettings.DEFAULT)) {
      slow.add(rows);
      slow.prepare();
      insertTwice("", "VALUES (1, 1)");
      assertThatThrownBy(slow::commit).hasMessageContaining("retry this insert");
    }
    insertTwice("", "VALUES (0, 0), (1, 1)");
    expect(2, "overtaken");
  }

  @ParameterizedTest
  @ValueSource(strings = {"generateUUIDv4()", "generateUUIDv7()"})
  void equalInsertsReachTheSameShardsWithNewUuids(String uuid) throws IOException {
    create(
        Route.PLAIN_SPOOLED,
        "k UInt8, d UUID DEFAULT " + uuid + ", s String DEFAULT toString(d)",
        "tuple()",
        "cityHash64(d)");
    for (String shard : SHARDS) {
      run("ALTER TABLE " + shard + ".t MODIFY SETTING non_replicated_deduplication_window = 0");
    }
    insertTwice("(k)", "SELECT number FROM numbers(100) ORDER BY ALL");
    assertThat(
            value(
                "SELECT uniqExact(d), uniqExact(k, _shard_num), uniqExact(_shard_num), min(s = toString(d) AND cityHash64(d) % 2 + 1 = _shard_num) FROM every"))
        .isEqualTo("200\t100\t2\t1");
  }

  @Test
  void aTokenKeepsTheShardsOfRowsThatComeInAnotherOrder() throws IOException {
    create(Route.FOREGROUND, "k UInt8", "tuple()", "rand()");
    String rows = ", insert_deduplication_token = 'a' SELECT number FROM numbers(100)";
    insertTwice("", rows);
    run("TRUNCATE TABLE s2.t");
    insertTwice("", rows + " ORDER BY number DESC");
    expect(100, "reversed");
  }

  @Test
  @Tag("extended")
  void oneRandomShardIsTheSameInARetry() throws IOException {
    create(Route.FOREGROUND, "k UInt8", "tuple()", "k");
    run("CREATE OR REPLACE TABLE every (k UInt8) ENGINE = Distributed(c, '', t)");
    for (int k = 0; k < 10; k++) {
      insertTwice("", ", insert_distributed_one_random_shard = 1 VALUES (" + k + ")");
    }
    expect(10, "no key");
    assertThat(value("SELECT uniqExact(_shard_num) FROM every")).isEqualTo("2");
  }

  @Test
  void aTokenIsRefusedIfTheClockChoosesTheShard() throws IOException {
    create(Route.FOREGROUND, "k UInt8, d DateTime DEFAULT now()", "tuple()", "cityHash64(d)");
    String token = ", insert_deduplication_token = 'a' ";
    assertThatThrownBy(() -> insertTwice("(k)", token + "VALUES (1)"))
        .hasMessageContaining("insert_deduplicate = 0");
    insertTwice("", token + "VALUES (1, 5)");
    run("INSERT INTO every (k) SETTINGS insert_deduplicate = 0" + token + "VALUES (2)");
    expect(2, "forced");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Route.class)
  void aRetryWithConstantDefaultsIsKnownAfterAddColumn(Route chosen) throws IOException {
    views = chosen != Route.SPOOLED;
    create(chosen, "k UInt32, a UInt32 DEFAULT 7", "k % 3", "k");
    for (String column : List.of("b UInt8 FIRST", "d UInt64 DEFAULT rand64()", "c UInt8")) {
      insertTwice("", "FORMAT JSONEachRow {\"k\":1,\"a\":1}");
      insertTwice("", "FORMAT JSONEachRow {\"k\":2} {\"k\":3}");
      insertTwice("", "FORMAT JSONEachRow {\"k\":4} {\"k\":6,\"a\":1}");
      expect(5, "before " + column);
      for (String table : tables()) {
        run("ALTER TABLE " + table + " ADD COLUMN " + column);
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"FOREGROUND, k, front", "PLAIN_SPOOLED, k, first", "SPOOLED, rand(), first"})
  void behindANullTableEqualBytesOfAnotherTypeAreOtherRows(Route chosen, String key, String entry)
      throws IOException {
    views = chosen != Route.SPOOLED;
    create(chosen, "k UInt8, v Int64", "tuple()", key);
    String insert = "INSERT INTO " + entry + " VALUES ";
    run(
        "CREATE TABLE front (k UInt8, v Int16) ENGINE = Null",
        "CREATE TABLE first AS front",
        "CREATE MATERIALIZED VIEW one TO front AS SELECT k, toInt16(v % 1000) AS v FROM first",
        "CREATE MATERIALIZED VIEW two TO every AS SELECT k, toInt64(v) AS v FROM front",
        insert + "(1, -1)",
        insert + "(1, -1)",
        "ALTER TABLE " + entry + " MODIFY COLUMN v UInt16",
        insert + "(1, 65535)",
        insert + "(1, 65535)");
    expect(2, "a new type");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"PLAIN, true", "PLAIN, false", "REPLICATED, true", "REPLICATED, false"})
  void aShardKnowsTheBlocksOfSendersWithAndWithoutIdentities(Route chosen, boolean withViews)
      throws IOException {
    views = withViews;
    create(chosen, "k UInt8", "k", "k");
    String earlier = ", coppice_block_ids = '1:id%s' VALUES (%<s), (1%<s)";
    String present = ", coppice_block_identities = '1:identity%1$s'" + earlier;
    insertTwice("", present.formatted(1));
    insertTwice("", earlier.formatted(2));
    insertTwice("", present.formatted(1));
    insertTwice("", present.formatted(3));
    insertTwice("", earlier.formatted(3));
    expect(6, "beside an earlier release");
    run("DETACH TABLE s1.t", "ATTACH TABLE s1.t");
    for (int block = 1; block <= 3; block++) {
      insertTwice("", present.formatted(block));
    }
    expect(6, "after it");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"FOREGROUND, false", "FOREGROUND, true", "PLAIN_SPOOLED, false"})
  void aRetryIsRefusedIfOnlyOneAttemptHasSeededItsShards(Route chosen, boolean withViews)
      throws IOException {
    views = withViews;
    create(chosen, "k UInt8", "tuple()", "rand()");
    String earlier =
        "INSERT INTO s%s.t SETTINGS coppice_block_ids = '1:%s' SELECT number * 2 + %1$s - 1 FROM numbers(50)";
    run(earlier.formatted(1, "a"), earlier.formatted(2, "a"));
    refused(", insert_deduplication_token = 'a'" + sparse(1), "random shards");
    insertTwice("", ", insert_deduplication_token = 'b' SELECT number FROM numbers(100, 100)");
    assertThatThrownBy(() -> run(earlier.formatted(1, "b"))).hasMessageContaining("random shards");
    expect(200, "refused");
  }

  private void refused(String data, String reason) {
    assertThatThrownBy(() -> insertTwice("", ", distributed_foreground_insert = 1" + data))
        .hasMessageContaining(reason);
  }

  @Test
  void equalInputForTablesWithOtherDefaultsIsNoRetry() throws IOException {
    create(Route.FOREGROUND, "k UInt8, tenant UInt8 DEFAULT 1", "tuple()", "k");
    run("CREATE TABLE other (k UInt8, tenant UInt8 DEFAULT 2) ENGINE = Distributed(c, '', t, k)");
    for (String table : List.of("every", "other", "every", "other")) {
      run(
          "INSERT INTO " + table + " (k) VALUES (1)",
          "INSERT INTO " + table + " FORMAT JSONEachRow {\"k\":2}");
    }
    expect(4, "two tenants");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"REPLICATED", "ASYNCHRONOUS"})
  void aVaryingDefaultKeepsOverlappingInsertsApartAfterAnAlter(Route chosen) throws IOException {
    create(chosen, "k UInt8", "k", "k");
    run("ALTER TABLE s1.t ADD COLUMN r UInt64 DEFAULT rand64()");
    insertTwice("(k)", "VALUES (2)");
    insertTwice("(k)", "VALUES (2), (3)");
    expect(3, "overlapping");
    run("ALTER TABLE s1.t DROP COLUMN r");
    insertTwice("(k)", "VALUES (2), (3)");
    assertThat(value("SELECT count() FROM s1.t")).isEqualTo("3");
  }

  /** The numbers below 100, of which each batch of the source has one in so many. */
  private static String sparse(int step) {
    return " SELECT intDiv(number, %s) AS k FROM numbers(%<s00) WHERE number %% %<s = 0"
        .formatted(step);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Route.class)
  void theBatchesOfAQueryDoNotMoveTheEndsOfBlocks(Route chosen) throws IOException {
    views = true;
    create(chosen, "k UInt8", "tuple()", "k");
    // The first block alone stands for an attempt that has failed after it.
    // A replica takes it for a whole insert, and compares the sizes of whole attempts instead.
    boolean replica =
        List.of(Route.REPLICATED, Route.ASYNCHRONOUS, Route.VIEW_TO_SHARDS).contains(route);
    insertTwice("", SMALL_BLOCKS + sparse(1) + (replica ? "" : " LIMIT 40"));
    insertTwice("", SMALL_BLOCKS + sparse(7));
    expect(100, "other batches");
  }

  /** A hundred rows with a token, in blocks of a size. A single block comes as data. */
  private static String inBlocks(int first, int size) {
    return ", insert_deduplication_token = 'from %s', max_block_size = %s, min_insert_block_size_rows = %<s "
            .formatted(first, size)
        + (size < 100
            ? "SELECT number FROM numbers(%s, 100)".formatted(first)
            : IntStream.range(first, first + 100)
                .mapToObj(k -> "(" + k + ")")
                .collect(Collectors.joining(", ", "VALUES ", "")));
  }

  /** Regression: the blocks beyond those of the first attempt were stored. */
  @ParameterizedTest
  @Tag("extended")
  @MethodSource("routesAndPartitions")
  void aTokenIsRefusedWithAnotherNumberOfRows(Route chosen, String partitionKey, boolean withViews)
      throws IOException {
    views = withViews;
    create(chosen, "k UInt32, d UInt64 DEFAULT rand64()", partitionKey, "k");
    for (int first : List.of(40, 1000)) {
      insertTwice("(k)", inBlocks(rowCount, first));
      for (int size : List.of(20, 40)) {
        String longer = inBlocks(rowCount, size).replace(", 100)", ", 130)");
        assertThatThrownBy(() -> insertTwice("(k)", ", distributed_foreground_insert = 1" + longer))
            .hasMessageContaining("other sizes");
      }
      rowCount += 100;
      expect(rowCount, "blocks of " + first);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void anotherPartitionMayHaveTheSameToken(Route chosen) throws IOException {
    create(chosen, "k UInt32", "k < 100", "k");
    insertTwice("", inBlocks(0, 40));
    insertTwice("", inBlocks(0, 20).replace("(0, 100)", "(100, 50)"));
    expect(150, "two partitions");
  }

  @ParameterizedTest
  @Tag("extended")
  @MethodSource("routesAndFixedPartitions")
  void aTokenMayComeBackWithFurtherBlocks(Route chosen, String partitionKey) throws IOException {
    views = !partitionKey.equals("tuple()");
    create(chosen, "k UInt32", partitionKey, "k");
    String shorter = inBlocks(0, 40).replace(", 100)", ", 80)");
    insertTwice("", shorter);
    insertTwice("", inBlocks(0, 40));
    insertTwice("", shorter);
    expect(100, "the shorter one again");
    assertThat(value("SELECT sum(broken_data_files) FROM system.distribution_queue"))
        .isEqualTo("0");
    refused(inBlocks(0, 40).replace(", 100)", ", 130)"), "other sizes");
    expect(100, "continued");
  }

  /** Regression: the partitions that the first of several blocks lacked got their rows twice. */
  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void aSingleBlockOfAnotherSizeIsNotStoredInPart(Route chosen) throws IOException {
    create(chosen, "k UInt32", "intDiv(k, 50)", "k");
    insertTwice("", inBlocks(0, 40));
    String longer = ", distributed_foreground_insert = 1" + inBlocks(0, 1000) + ", (0)";
    assertThatThrownBy(() -> insertTwice("", longer)).hasMessageContaining("other sizes");
    expect(100, "one block after three");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void aTruncatedTableTakesTheTokenWithAnotherNumberOfRows(Route chosen) throws IOException {
    create(chosen, "k UInt32", "intDiv(k, 50)", "k");
    insertTwice("", inBlocks(0, 40).replace(", 100)", ", 80)"));
    insertTwice("", inBlocks(0, 40).replace(", 100)", ", 130)"));
    expect(130, "continued");
    run("TRUNCATE TABLE s1.t");
    insertTwice("", inBlocks(0, 1000));
    expect(100, "truncated");
  }

  private static String inBlocksOf40(int rows) {
    return inBlocks(0, 40).replace(", 100)", ", " + rows + ")");
  }

  /** Regression: it was refused, and its spool files were set aside. */
  @ParameterizedTest
  @Tag("extended")
  @MethodSource("routesAndFixedPartitions")
  void aTokenMayComeBackWithFewerRows(Route chosen, String partitionKey) throws IOException {
    create(chosen, "k UInt32", partitionKey, "k");
    for (int rows :
        chosen == Route.VIEW_TO_SHARDS
            ? List.of(130, 80, 40, 130)
            : List.of(130, 80, 40, 10, 100, 125, 130)) {
      insertTwice("", inBlocksOf40(rows));
      expect(130, rows + " rows");
    }
    assertThat(value("SELECT sum(broken_data_files) FROM system.distribution_queue"))
        .isEqualTo("0");
    refused(inBlocksOf40(135), "other sizes");
    refused(inBlocks(0, 20).replace(", 100)", ", 60)"), "other sizes");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED", "FOREGROUND"})
  void viewsGetOnlyTheWholeBlocksOfAShorterInsert(Route chosen) throws IOException {
    views = true;
    create(chosen, "k UInt32", "tuple()", "k");
    insertTwice("", inBlocksOf40(130));
    insertTwice("", inBlocksOf40(80));
    refused(inBlocksOf40(100), "other sizes");
    expect(130, "shorter");
  }

  private void dropPartWith(int k) throws IOException {
    run(
        "ALTER TABLE s1.t DROP PART '%s'"
            .formatted(value("SELECT _part FROM s1.t WHERE k = " + k)));
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void aShorterBlockDoesNotTakeThePlaceOfAMissingOne(Route chosen) throws IOException {
    create(chosen, "k UInt32", "tuple()", "k");
    run("SYSTEM STOP MERGES");
    insertTwice("", inBlocksOf40(130));
    insertTwice("", inBlocksOf40(100));
    dropPartWith(80);
    refused(inBlocksOf40(100), "other sizes");
    insertTwice("", inBlocksOf40(130));
    expect(130, "refilled");
  }

  /** Regression: the first part of a partition took the claims of the others along. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "PLAIN, tuple()",
    "REPLICATED, tuple()",
    "REPLICATED, k < 999",
    "REPLICATED, d > 0",
    "ASYNCHRONOUS, tuple()"
  })
  void dropPartKeepsTheClaimsOfOtherParts(Route chosen, String partitionKey) throws IOException {
    create(chosen, "k UInt32, d UInt64 DEFAULT rand64()", partitionKey, "k");
    run("SYSTEM STOP MERGES");
    insertTwice("(k)", inBlocks(0, 40));
    dropPartWith(0);
    for (String other :
        List.of(inBlocks(0, 1000) + ", (100)", inBlocks(0, 1000), inBlocks(0, 20))) {
      assertThatThrownBy(() -> insertTwice("(k)", other)).hasMessageContaining("other sizes");
    }
    insertTwice("(k)", inBlocks(0, 40));
    expect(100, "refilled");
    for (int k : List.of(0, 40, 80)) {
      dropPartWith(k);
    }
    insertTwice("(k)", inBlocks(0, 20));
    expect(100, "the last part has freed the token");
  }

  /** Regression: a retry in one block found no id, and doubled the rows of the other parts. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "PLAIN, 0, 0",
    "PLAIN, 80, 0",
    "PLAIN, 40, 1",
    "REPLICATED, 0, 0",
    "REPLICATED, 0, 1",
    "REPLICATED, 80, 1"
  })
  void dropPartOfBlocksThatWereCommittedTogetherRefusesTheRetry(
      Route chosen, int dropped, int inTransaction) throws IOException {
    create(chosen, "k UInt32", "tuple()", "k");
    run(
        "CREATE TABLE source ENGINE = MergeTree ORDER BY k AS SELECT number AS k FROM numbers(100)",
        "SYSTEM STOP MERGES");
    String unordered = inBlocks(0, 40).replace("number FROM numbers(0, 100)", "k FROM source");
    unordered = ", implicit_transaction = " + inTransaction + unordered;
    insertTwice("", unordered);
    dropPartWith(dropped);
    refused(inBlocks(0, 1000), "could lose or double rows");
    refused(unordered, "deduplicate_insert = 'disable'");
    expect(dropped == 80 ? 80 : 60, "refused");
    dropPartWith((dropped + 40) % 120);
    dropPartWith((dropped + 80) % 120);
    insertTwice("", unordered);
    expect(100, "the last part has freed the token");
  }

  /** Regression: the first partition took the claims for all partitions along. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "PLAIN, DROP PARTITION 0",
    "REPLICATED, DROP PARTITION 0",
    "REPLICATED, MOVE PARTITION 0 TO TABLE s1.u",
    "THROUGH_NULL, DROP PARTITION 0"
  })
  void aPartitionThatADefaultChoseLeavesTheClaimsOfOthers(Route chosen, String removal)
      throws IOException {
    String columns = "k UInt32, d UInt64 DEFAULT rand64()";
    String key = "intDiv(k, 40) + (d = 0)";
    create(chosen, columns, key, "k");
    insertTwice("(k)", inBlocks(0, 40));
    run(table("s1.u", columns, key), "ALTER TABLE s1.t " + removal);
    for (String other :
        List.of(inBlocks(0, 1000), inBlocks(0, 20), inBlocks(0, 20).replace(", 100)", ", 110)"))) {
      assertThatThrownBy(() -> insertTwice("(k)", other)).hasMessageContaining("other sizes");
    }
    insertTwice("(k)", inBlocks(0, 40));
    expect(100, "refilled");
    for (int partition : List.of(1, 0, 2)) {
      run("ALTER TABLE s1.t DROP PARTITION " + partition);
    }
    insertTwice("(k)", inBlocks(0, 20));
    expect(100, "the last partition has freed the token");
  }

  /** Regression: the retry was dropped whole, although the table lacked some of its rows. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"PLAIN, 0", "PLAIN, 1", "REPLICATED, 0", "REPLICATED, 1", "ASYNCHRONOUS, 0"})
  void aBlockIsRefusedAfterADropOfOneOfItsRandomPartitions(Route chosen, int partition)
      throws IOException {
    create(chosen, "k UInt32, d UInt64 DEFAULT rand64()", "d % 2", "k");
    insertTwice("(k)", inBlocks(0, 1000));
    run("ALTER TABLE s1.t DROP PARTITION " + partition, "DETACH TABLE s1.t", "ATTACH TABLE s1.t");
    assertThatThrownBy(() -> insertTwice("(k)", inBlocks(0, 1000)))
        .hasMessageContaining("some parts of an earlier attempt");
    run("TRUNCATE TABLE s1.t");
    insertTwice("(k)", inBlocks(0, 1000));
    expect(100, "truncated");
  }

  /** Regression: ids that had left the window looked like those of dropped parts. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"2, 0", "4, 0", "4, 1"})
  void partsThatWereCommittedTogetherLeaveTheWindowTogether(int window, int inTransaction)
      throws IOException {
    create(Route.PLAIN, "k UInt32, d UInt64 DEFAULT rand64()", "d % 3", "k");
    run("ALTER TABLE s1.t MODIFY SETTING non_replicated_deduplication_window = " + window);
    String group = ", implicit_transaction = " + inTransaction + inBlocks(0, 1000);
    for (int later = 0; later < window; later++) {
      insertTwice("(k)", group);
      expect(100 + later, "within the window");
      insertTwice("(k)", "VALUES (%s)".formatted(100 + later));
      run("DETACH TABLE s1.t", "ATTACH TABLE s1.t");
    }
    insertTwice("(k)", group);
    assertThat(value("SELECT count() FROM s1.t WHERE k < 100")).isEqualTo("200");
    for (String other : List.of(inBlocks(200, 1000), inBlocks(300, 1000), group)) {
      insertTwice("(k)", other);
    }
    assertThat(value("SELECT count() FROM s1.t WHERE k < 100")).isEqualTo("300");
  }

  static Stream<Arguments> routesAndFixedPartitions() {
    return Stream.of(Route.values())
        .flatMap(one -> Stream.of("tuple()", "intDiv(k, 50)").map(key -> Arguments.of(one, key)));
  }

  static Stream<Arguments> routesAndPartitions() {
    return Stream.of(Route.values())
        .flatMap(
            route ->
                Stream.of(
                    Arguments.of(route, "tuple()", false),
                    Arguments.of(route, "intDiv(k, 50)", true),
                    Arguments.of(route, "d % 2", false)));
  }

  @ParameterizedTest
  @Tag("extended")
  @MethodSource("routesAndPartitions")
  void aTokenIsRefusedOrDroppedInBlocksOfOtherSizes(
      Route chosen, String partitionKey, boolean withViews) throws IOException {
    views = withViews;
    create(chosen, "k UInt32, d UInt64 DEFAULT rand64()", partitionKey, "k");
    List<Integer> sizes = List.of(40, 45, 1000);
    boolean seesAllParts = chosen.table.equals("s1.t") && partitionKey.equals("tuple()");
    for (int first : sizes) {
      insertTwice("(k)", inBlocks(rowCount, first));
      for (int size : sizes) {
        if (seesAllParts && !(chosen == Route.ASYNCHRONOUS && size == 1000 && first != size)) {
          insertTwice("(k)", inBlocks(rowCount, size));
        } else if (size != first) {
          assertThatThrownBy(
                  () ->
                      insertTwice(
                          "(k)", ", distributed_foreground_insert = 1" + inBlocks(rowCount, size)),
                  "%s after %s",
                  size,
                  first)
              .hasMessageContaining("other sizes");
        }
      }
      insertTwice("(k)", inBlocks(rowCount, first));
      insertTwice(
          "(k)",
          ", insert_deduplication_token = 'from %s' VALUES (%<s), (%<s + 1)".formatted(rowCount));
      rowCount += 100;
      expect(rowCount, "blocks of " + first);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED", "ASYNCHRONOUS"})
  void blocksWithoutAClaimOfSizesAreKnownAgain(Route chosen) throws IOException {
    create(chosen, "k UInt32", "intDiv(k, 50)", "k");
    insertTwice("", inBlocks(0, 20) + " ORDER BY number % 7");
    insertTwice("", inBlocks(0, 1000));
    insertTwice("", inBlocks(0, 30));
    expect(100, "committed together");
    insertTwice(
        "", ", deduplicate_insert_select = 'enable_even_for_bad_queries'" + inBlocks(100, 20));
    insertTwice("", inBlocks(100, 20));
    run("ALTER TABLE s1.t DROP PARTITION 2");
    insertTwice("", inBlocks(100, 20));
    expect(200, "refilled");
    run("TRUNCATE TABLE s1.t");
    insertTwice("", inBlocks(100, 1000));
    expect(100, "truncated");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"TRUNCATE TABLE s1.t", "ALTER TABLE s1.t DROP PARTITION 0"})
  void theSizeOfABlockThroughNullLeavesWithItsRows(String removal) throws IOException {
    create(Route.THROUGH_NULL, "k UInt32", "intDiv(k, 100)", "k");
    for (int size : List.of(1000, 40, 1000)) {
      insertTwice("", inBlocks(0, size));
      expect(100, "blocks of " + size);
      run(removal);
    }
  }

  @ParameterizedTest
  @CsvSource({"20, 1000", "1000, 20", "20, 30"})
  void ofTwoSizesThatRaceOneIsDropped(int slow, int fast) throws IOException {
    create(Route.REPLICATED, "k UInt32", "intDiv(k, 50)", "k");
    Runnable other =
        () -> {
          try {
            new Session(engine)
                .execute("INSERT INTO s1.t SETTINGS insert_deduplicate = 1" + inBlocks(0, fast))
                .close();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    ensemble.beforeNext(
        SimEnsemble.touching("deduplication_hashes/"),
        () -> CompletableFuture.runAsync(other).join());
    insertTwice("", inBlocks(0, slow));
    expect(100, "overtaken");
  }

  @Test
  @Tag("slow")
  void claimsAndIdsOfAllSizesFitIntoRequests() throws IOException {
    run(
        "CREATE TABLE t (k UInt32) ENGINE = ReplicatedMergeTree('/%s', 'r') PARTITION BY intDiv(k, 2) ORDER BY k"
            .formatted("p".repeat(500)));
    String load =
        "INSERT INTO t SETTINGS insert_deduplication_token = 'a', max_block_size = 99, min_insert_block_size_rows = 99 SELECT * FROM numbers(1400)";
    run(load, load);
    for (int i = 0; i < 400; i++) {
      run(
          "INSERT INTO t SETTINGS insert_deduplication_token = '%s', async_insert = 1, async_insert_deduplicate = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000 VALUES (0)"
              .formatted(i));
    }
    run("SYSTEM FLUSH ASYNC INSERT QUEUE");
    assertThat(value("SELECT count() FROM t")).isEqualTo("1800");
  }

  @Test
  @Tag("extended")
  void wideRowsEndTheirBlocksAlikeInAnyBatches() throws IOException {
    create(Route.PLAIN, "k UInt8, d Array(Tuple(String, UInt8))", "tuple()", "k");
    for (int step : List.of(1, 7)) {
      run(
          "INSERT INTO s1.t SETTINGS insert_deduplication_token = 'a', max_block_size = 100, min_insert_block_size_bytes = 1 SELECT k, [(repeat(toString(k % 10), 400000), k)] FROM ("
              + sparse(step)
              + ")");
    }
    expect(100, "wide");
    assertThat(value("SELECT max(max_block_number) FROM system.parts WHERE database = 's1'"))
        .isEqualTo("2");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void aTokenStandsForSeveralBlocksInAnyOrder(Route chosen) throws IOException {
    create(chosen, "k UInt8", "intDiv(k, 50)", "k");
    insertTwice("", SMALL_BLOCKS + sparse(1) + " ORDER BY k");
    insertTwice("", SMALL_BLOCKS + sparse(1) + " ORDER BY k DESC");
    expect(100, "reversed");
    run("ALTER TABLE s1.t DROP PARTITION 1");
    insertTwice("", SMALL_BLOCKS + sparse(1) + " ORDER BY k % 7");
    insertTwice("", SMALL_BLOCKS + sparse(1) + " ORDER BY ALL");
    expect(100, "refilled");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void blocksInNoFixedOrderAreNotRepeatedBeforeViews(Route chosen) throws IOException {
    views = true;
    create(chosen, "k UInt8", "intDiv(k, 50)", "k");
    String rows = SMALL_BLOCKS + sparse(1) + " ORDER BY k";
    assertThatThrownBy(() -> insertTwice("", rows)).hasMessageContaining("ORDER BY ALL");
    assertThatThrownBy(() -> insertTwice("", rows + " DESC")).hasMessageContaining("ORDER BY ALL");
    expect(100, "refused");
    insertTwice("", ", deduplicate_insert_select = 'enable_even_for_bad_queries'" + rows);
    expect(100, "forced");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void theResultsOfAViewMayComeInOtherBatchesAndOrder(Route chosen) throws IOException {
    create(chosen, "k UInt32", "intDiv(k, 35000)", "k");
    String query = " SELECT arrayJoin(range(n)) AS k FROM default.front ORDER BY k";
    String insert = "INSERT INTO front SETTINGS min_insert_block_size_rows = 1 VALUES (70000)";
    run(
        table("front", "n UInt32", "tuple()").replace("ORDER BY k", "ORDER BY n"),
        "CREATE MATERIALIZED VIEW v TO s1.t AS" + query,
        insert,
        "ALTER TABLE v MODIFY QUERY" + query + " DESC SETTINGS max_block_size = 9000",
        insert);
    expect(70000, "reversed");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "THROUGH_NULL, k, true",
    "FOREGROUND, k, false",
    "FOREGROUND, rand(), true",
    "SPOOLED, k, true",
    "PLAIN_SPOOLED, k, false"
  })
  void blocksInNoFixedOrderAreRefusedOnlyIfTheyHaveOtherRows(
      Route chosen, String key, boolean withViews) throws IOException {
    views = withViews;
    create(chosen, "k UInt8, d UInt64", "intDiv(k, 50)", key);
    String rows = SMALL_BLOCKS + " SELECT number AS k, rand64() FROM numbers(100) ORDER BY ";
    insertTwice("", rows + "k");
    expect(100, "repeated");
    run("DETACH TABLE s1.t", "ATTACH TABLE s1.t");
    if (!views) {
      run("ALTER TABLE s1.t DROP PARTITION 0");
    }
    refused(rows + "k DESC", "other rows in its blocks");
    refused(rows + "ALL DESC", "other rows in its blocks");
    insertTwice("", rows + "intDiv(k, 40), k DESC");
    insertTwice("", ", deduplicate_insert_select = 'enable_even_for_bad_queries'" + rows + "ALL");
    expect(100, "the same blocks");
    for (String shard : shards()) {
      run("TRUNCATE TABLE " + shard + ".t");
    }
    insertTwice("", rows + "k DESC");
    views = false;
    expect(100, "truncated");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED", "THROUGH_NULL", "FOREGROUND"})
  void aViewMustRepeatItsBlocksForShardsAndFurtherViews(Route chosen) throws IOException {
    views = true;
    create(chosen, "k UInt32", "intDiv(k, 35000)", "k");
    String query = " SELECT arrayJoin(range(n)) AS k FROM default.origin ORDER BY k";
    String insert =
        "INSERT INTO origin SETTINGS min_insert_block_size_rows = 1 VALUES (70000), (0)";
    run(
        table("origin", "n UInt32", "n").replace("ORDER BY k", "ORDER BY n"),
        "CREATE MATERIALIZED VIEW v TO " + route.table + " AS" + query,
        "DETACH TABLE s1.copying",
        insert,
        "ATTACH TABLE s1.copying",
        "ALTER TABLE v MODIFY QUERY" + query + " DESC");
    assertThatThrownBy(() -> run(insert)).hasMessageContaining("other rows in its blocks");
    run("ALTER TABLE v MODIFY QUERY" + query, insert);
    expect(70000, "completed");
  }

  private void weighFirstShard(int weight) {
    Cluster cluster = engine.distribution().clusters().require("c");
    engine
        .distribution()
        .replaceClusters(
            Clusters.of(Cluster.of("c", cluster.shard(1).withWeight(weight), cluster.shard(2))));
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "FOREGROUND, k, false",
    "FOREGROUND, k, true",
    "SPOOLED, rand(), false",
    "PLAIN_SPOOLED, k, false",
    "PLAIN_SPOOLED, k, true"
  })
  void aTokenIsRefusedAfterTheWeightsHaveChanged(Route chosen, String key, boolean upgrading)
      throws IOException {
    create(chosen, "k UInt8", "tuple()", key);
    if (upgrading) {
      run(
          "INSERT INTO s1.t SETTINGS coppice_block_ids = '1:earlier' VALUES (0)",
          "TRUNCATE TABLE s1.t");
    }
    String rows = SMALL_BLOCKS + sparse(1);
    insertTwice("", rows);
    weighFirstShard(2);
    refused(rows, "weights");
    expect(100, "refused");
    run("TRUNCATE TABLE s2.t");
    weighFirstShard(1);
    insertTwice("", rows);
    expect(100, "completed");
    run("TRUNCATE TABLE s2.t");
    weighFirstShard(2);
    refused(rows, "weights");
    insertTwice("", ", deduplicate_insert = 'disable'" + rows);
    assertThat(value("SELECT uniqExact(k) FROM every")).isEqualTo("100");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"FOREGROUND", "PLAIN_SPOOLED"})
  void otherWeightsAreRefusedWhileAnyPartitionOfTheTokenIsLeft(Route chosen) throws IOException {
    create(chosen, "k UInt8", "intDiv(k, 50)", "k");
    String rows = ", insert_deduplication_token = 'a'" + sparse(1);
    insertTwice("", rows);
    run("ALTER TABLE s1.t DROP PARTITION 0", "ALTER TABLE s2.t DROP PARTITION 0");
    weighFirstShard(2);
    refused(rows, "weights");
    expect(50, "refused");
    run("ALTER TABLE s1.t DROP PARTITION 1", "ALTER TABLE s2.t DROP PARTITION 1");
    insertTwice("", rows);
    expect(100, "all dropped");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"k", "rand()"})
  void aNewShardWithoutWeightChangesNoSplit(String key) throws IOException {
    create(Route.FOREGROUND, "k UInt8", "tuple()", key);
    insertTwice("", SMALL_BLOCKS + sparse(1));
    Cluster cluster = engine.distribution().clusters().require("c");
    Cluster.Shard added =
        Cluster.Shard.of(Cluster.Replica.thisEngine().withDefaultDatabase("s3")).withWeight(0);
    engine
        .distribution()
        .replaceClusters(Clusters.of(Cluster.of("c", cluster.shard(1), cluster.shard(2), added)));
    insertTwice("", SMALL_BLOCKS + sparse(1));
    expect(100, "repeated");
  }

  @Test
  @Tag("extended")
  void theLogHasEachClaimOncePerPart() throws IOException {
    create(Route.PLAIN, "k UInt32", "k % 20", "k");
    run(
        table("middle", "k UInt32", "tuple()"),
        "CREATE MATERIALIZED VIEW v TO middle AS SELECT DISTINCT k FROM s1.t",
        "CREATE MATERIALIZED VIEW w ENGINE = MergeTree ORDER BY k AS SELECT k FROM middle");
    insertTwice("", " SELECT number FROM numbers(70000) ORDER BY ALL");
    assertThat(value("SELECT count() FROM w")).isEqualTo("70000");
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path log : files.filter(file -> file.endsWith("deduplication_log_1.txt")).toList()) {
        assertThat(Files.readAllLines(log))
            .filteredOn(line -> line.contains("claim-1:"))
            .doesNotHaveDuplicates();
      }
    }
  }

  @Test
  void aBlockThatStaysWholeOnItsShardIsKnownUnderOtherWeights() throws IOException {
    create(Route.FOREGROUND, "k UInt8", "tuple()", "k");
    for (int weight : List.of(1, 2)) {
      weighFirstShard(weight);
      insertTwice("", ", insert_deduplication_token = 'a' VALUES (0), (6)");
    }
    expect(2, "the same shard");
  }

  @Test
  void aNullTableOnAShardPassesIdentitiesOn() throws IOException {
    create(Route.REPLICATED, "k UInt8, v Int64", "tuple()", "k");
    run(
        "CREATE TABLE s1.n AS s1.t ENGINE = Null",
        "CREATE MATERIALIZED VIEW s1.v TO s1.t AS SELECT k, v FROM s1.n",
        "CREATE TABLE nulls AS s1.t ENGINE = Distributed(c, s1, n, k)",
        "CREATE TABLE front (k UInt8, v Int16) ENGINE = Null",
        "CREATE MATERIALIZED VIEW two TO nulls AS SELECT k, toInt64(v) AS v FROM front",
        "INSERT INTO front VALUES (1, -1)",
        "ALTER TABLE front MODIFY COLUMN v UInt16",
        "INSERT INTO front VALUES (1, 65535)",
        "INSERT INTO front VALUES (1, 65535)");
    expect(2, "a new type");
    String json = "INSERT INTO nulls FORMAT JSONEachRow {\"k\":2}";
    run(
        json,
        "ALTER TABLE s1.n ADD COLUMN more UInt8",
        "ALTER TABLE nulls ADD COLUMN more UInt8",
        json);
    expect(3, "a new column");
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(names = {"PLAIN", "REPLICATED"})
  void aTokenWithOtherPartitionsIsRefusedBeforeAViewOfWholeBlocks(Route chosen) throws IOException {
    create(chosen, "k UInt8", "k", "k");
    run("CREATE MATERIALIZED VIEW u ENGINE = MergeTree ORDER BY k AS SELECT k FROM s1.t LIMIT 9");
    String token = ", insert_deduplication_token = ";
    insertTwice("", token + "'a' VALUES (1), (2)");
    insertTwice("", token + "'a' VALUES (2), (1)");
    insertTwice("", token + "'b' VALUES (4)");
    run("DETACH TABLE s1.t", "ATTACH TABLE s1.t");
    for (String rows : List.of("'a' VALUES (1)", "'a' VALUES (1), (3)", "'b' VALUES (4), (5)")) {
      assertThatThrownBy(() -> insertTwice("", token + rows)).hasMessageContaining("whole blocks");
    }
    expect(3, "refused");
    assertThat(value("SELECT count() FROM u")).isEqualTo("3");
  }

  @Test
  void aWholeBlockThatLosesARaceStoresNothing() throws IOException {
    create(Route.REPLICATED, "k UInt8", "k", "k");
    run("CREATE MATERIALIZED VIEW u ENGINE = MergeTree ORDER BY k AS SELECT k FROM s1.t LIMIT 9");
    Runnable other =
        () -> {
          try {
            new Session(engine).execute("INSERT INTO s1.t VALUES (2)").close();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    ensemble.beforeNext(
        SimEnsemble.touching("deduplication_hashes/"),
        () -> CompletableFuture.runAsync(other).join());
    assertThatThrownBy(() -> run("INSERT INTO s1.t VALUES (1), (2)"))
        .hasMessageContaining("nothing was stored");
    expect(1, "overtaken");
    assertThat(value("SELECT k FROM u")).isEqualTo("2");
  }
}
