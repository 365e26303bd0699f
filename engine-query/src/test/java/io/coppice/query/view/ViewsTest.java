package io.coppice.query.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.language.statement.TableName;
import io.coppice.parts.write.BlockLimits;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Materialized views behind each way of inserting, beside Distributed tables, and in backups. */
class ViewsTest {
  @TempDir Path directory;

  private Engine engine;
  private Session session;

  @BeforeEach
  void start() throws IOException {
    open();
    sql("CREATE DATABASE d");
    sql("CREATE TABLE d.t (k Int64) ENGINE = MergeTree ORDER BY k");
    sql(
        "CREATE MATERIALIZED VIEW d.total ENGINE = SummingMergeTree ORDER BY tuple() AS SELECT sum(k) AS k FROM d.t");
  }

  private void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withBackgroundThreads(0)
                .withDurability(Durability.FAST)
                .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()))));
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withAllowedPath(directory)));
    session = new Session(engine);
  }

  @AfterEach
  void stop() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private String sum(String table) throws IOException {
    return sql("SELECT sum(k) FROM " + table);
  }

  private void refused(ErrorCode code, ThrowingCallable what) {
    assertThatThrownBy(what)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void everyWayOfInsertingFeedsTheView() throws IOException {
    Table table = engine.table("d.t");
    try (BigIntVector k = new BigIntVector("k", engine.allocator())) {
      k.setSafe(0, 1);
      k.setValueCount(1);
      table.insert(VectorSchemaRoot.of(k));
      k.setSafe(0, 2);
      table.insertAsync(VectorSchemaRoot.of(k)).join();
    }
    try (Appender appender = table.appender()) {
      appender.append(4L);
    }
    session.update("INSERT INTO d.t VALUES (?)", 8L);
    sql("INSERT INTO d.t SETTINGS async_insert = 1 VALUES (16)");
    sql("INSERT INTO d.t FORMAT JSONEachRow {\"k\": 32}");
    sql("CREATE TABLE d.front (k Int64) ENGINE = Null");
    sql("CREATE MATERIALIZED VIEW d.pass TO d.t AS SELECT k FROM d.front");
    try (Appender appender =
        engine.appender(TableName.of("d", "front"), AppenderSettings.DEFAULT)) {
      appender.append(64L);
    }

    assertThat(sum("d.t")).isEqualTo("127");
    assertThat(sum("d.total")).isEqualTo("127");
    refused(ErrorCode.NOT_IMPLEMENTED, () -> table.importParts(InsertSettings.DEFAULT).close());
  }

  @Test
  void anInsertThatIsNotFinishedReachesNoView() throws IOException {
    InsertSettings rowByRow = InsertSettings.DEFAULT.withBlocks(BlockLimits.exactly(1, 0));
    try (BigIntVector k = new BigIntVector("k", engine.allocator());
        TableInsert insert = engine.table("d.t").insert(rowByRow)) {
      k.setSafe(0, 1);
      k.setValueCount(1);
      for (int i = 0; i < 3; i++) {
        insert.add(VectorSchemaRoot.of(k));
      }
    }

    assertThat(sql("SELECT count() FROM d.total")).isEqualTo("0");
    assertThat(engine.table("d.total").directory().list("", name -> name.startsWith("tmp")))
        .isEmpty();
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
  }

  @Test
  void viewsAreCreatedInJavaAndOutlastARestart() throws IOException {
    engine.createTable("CREATE TABLE u (k Int64) ENGINE = MergeTree ORDER BY k");
    engine.createStorage("CREATE MATERIALIZED VIEW v TO d.t AS SELECT k * 2 AS k FROM u");
    engine.createStorage("CREATE VIEW w AS SELECT k FROM d.total");
    sql("ALTER TABLE v MODIFY QUERY SELECT k * 3 AS k FROM u");
    engine.close();
    open();
    sql("INSERT INTO u VALUES (5)");

    assertThat(engine.unserved()).isEmpty();
    assertThat(sum("w")).isEqualTo("15");
  }

  @Test
  @Tag("extended")
  void manyBlocksFromManyThreadsArriveOnce() throws IOException {
    sql(
        "CREATE TABLE d.strict AS d.t ENGINE = MergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 1000");
    sql("CREATE MATERIALIZED VIEW d.pass TO d.t AS SELECT k FROM d.strict");
    String insert =
        "INSERT INTO d.strict SETTINGS max_block_size = 1000, min_insert_block_size_rows = 3000, insert_deduplication_token = '%s' SELECT 1 FROM numbers(20000)";
    List<CompletableFuture<Void>> clients = new ArrayList<>();
    for (int client = 0; client < 6; client++) {
      String statement = insert.formatted(client / 2);
      clients.add(
          CompletableFuture.runAsync(
              () -> {
                try {
                  new Session(engine).execute(statement).close();
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              },
              work -> new Thread(work).start()));
    }
    clients.forEach(CompletableFuture::join);

    assertThat(List.of(sum("d.strict"), sum("d.t"), sum("d.total"))).containsOnly("60000");
  }

  @Test
  void viewsReadAndFillDistributedTables() throws IOException {
    sql("CREATE TABLE d.spread (k Int64 DEFAULT rand() % 1000) ENGINE = Distributed(c, d, t)");
    sql("CREATE TABLE d.front (n Int64) ENGINE = Null");
    sql("CREATE MATERIALIZED VIEW d.seen ENGINE = Memory AS SELECT k FROM d.spread");
    sql("CREATE MATERIALIZED VIEW d.send TO d.spread AS SELECT n AS k FROM d.front");
    sql("CREATE VIEW d.wide AS SELECT k FROM d.spread");
    sql("CREATE TABLE d.all AS d.t ENGINE = Merge(d, '^(spread|t)$')");
    sql("INSERT INTO d.front VALUES (1), (2)");
    sql("INSERT INTO d.spread SETTINGS prefer_localhost_replica = 0 VALUES (4)");
    sql("SYSTEM FLUSH DISTRIBUTED d.spread");

    assertThat(List.of(sum("d.t"), sum("d.total"), sum("d.seen"), sum("d.wide"), sum("d.send")))
        .containsOnly("7");
    assertThat(sum("d.all WHERE k > 1")).isEqualTo("12");

    sql("CREATE TABLE d.to_null (n Int64) ENGINE = Distributed(c, d, front)");
    sql("INSERT INTO d.to_null SETTINGS prefer_localhost_replica = 0 VALUES (8)");
    sql("SYSTEM FLUSH DISTRIBUTED d.to_null");
    assertThat(sum("d.total")).isEqualTo("15");
  }

  @Test
  void aCycleThroughADistributedTableEnds() throws IOException {
    sql("CREATE TABLE d.spread AS d.t ENGINE = Distributed(c, d, t)");
    sql("CREATE MATERIALIZED VIEW d.back TO d.spread AS SELECT k FROM d.t");

    refused(ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH, () -> sql("INSERT INTO d.t VALUES (1)"));
    assertThat(sum("d.t")).isEqualTo("0");
  }

  @Test
  @Tag("extended")
  void aRestoredDatabaseHasItsViewsWithTheirRowsOnce() throws IOException {
    sql("CREATE TABLE d.front (k Int64) ENGINE = Null");
    sql("CREATE TABLE d.held (k Int64) ENGINE = Memory");
    sql("CREATE MATERIALIZED VIEW d.a_pass TO d.t AS SELECT k FROM d.front WHERE k NOT IN d.held");
    sql("CREATE VIEW d.doubled AS SELECT k * 2 AS k FROM d.total");
    sql("CREATE TABLE d.all AS d.t ENGINE = Merge(d, '^t$')");
    sql("INSERT INTO d.front VALUES (1), (2)");
    sql("BACKUP DATABASE d TO File('b')");
    sql("RESTORE DATABASE d AS e FROM File('b')");
    sql("INSERT INTO d.held VALUES (4)");
    sql("INSERT INTO e.front VALUES (4)");

    assertThat(List.of(sum("e.t"), sum("e.total"), sum("e.all"))).containsOnly("7");
    assertThat(sum("e.doubled")).isEqualTo("14");
    assertThat(sum("d.total")).isEqualTo("3");
    refused(ErrorCode.CANNOT_BACKUP_TABLE, () -> sql("BACKUP DATABASE d TO File('c')"));
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> sql("RESTORE TABLE d.total FROM File('b')"));
    sql("TRUNCATE TABLE d.total");
    sql("RESTORE VIEW d.total FROM File('b')");
    assertThat(sum("d.total")).isEqualTo("3");
  }

  @Test
  void aTemporaryTableBelongsToItsSession() throws IOException {
    sql("CREATE TEMPORARY TABLE own (k Int64)");
    session.update("INSERT INTO own VALUES (?)", 3L);

    assertThat(sum("own")).isEqualTo("3");
    refused(ErrorCode.UNKNOWN_TABLE, () -> session.copy().execute("SELECT * FROM own").close());
    try (QueryResult reading = session.execute("SELECT k FROM own")) {
      session.dropTemporaryTables();
      assertThat(reading.rows().toList(Long.class)).containsExactly(3L);
    }
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
  }
}
