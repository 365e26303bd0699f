package io.coppice.query.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.AsyncInsertSettings;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.table.SyncMode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a simulation cannot show: replicas on the engine's own threads and on a real disk. */
@Timeout(300)
class ReplicasOnThreadsTest {
  private static final String CREATE =
      "CREATE TABLE t (p UInt8, x Int32, v Int32) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY p ORDER BY x";
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir Path directory;

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final InProcessTransport transport = new InProcessTransport();

  private Engine open(String name, Ensemble ensemble) {
    return Engine.open(
        EngineConfig.at(directory.resolve(name))
            .withDurability(Durability.FAST)
            .withReplication(
                ReplicationConfig.of(ensemble)
                    .withMacro("replica", name)
                    .withTransport(transport)));
  }

  private static String sql(Engine engine, String sql) throws IOException {
    if (sql.startsWith("SELECT")) {
      return Texts.tsv(new Session(engine), engine.allocator(), sql);
    }
    new Session(engine).execute(sql).close();
    return "";
  }

  private static void sync(Engine engine) {
    engine.table("t").replica().orElseThrow().sync(SyncMode.DEFAULT, LIMIT);
  }

  @Test
  @Tag("slow")
  void eachOfManyInsertsThatAreSentTwiceCountsOnceWhileSessionsExpire() throws Exception {
    SimEnsemble first = keeper.connect();
    ExecutorService clients = Executors.newFixedThreadPool(8);
    try (Engine a = open("a", first);
        Engine b = open("b", keeper.connect())) {
      sql(a, CREATE);
      sql(b, CREATE);
      List<Callable<String>> inserts = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        String insert = "INSERT INTO t VALUES (0, %s, 1), (1, %s, 1)".formatted(i, i);
        boolean expiring = i % 50 == 25;
        inserts.add(() -> sql(a, insert));
        inserts.add(
            () -> {
              if (expiring) {
                first.expireSession();
                sql(b, "ALTER TABLE t UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 0");
              }
              return sql(b, insert);
            });
      }
      for (Future<String> done : clients.invokeAll(inserts)) {
        done.get();
      }
      sql(a, "ALTER TABLE t UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 2");
      sql(b, "OPTIMIZE TABLE t FINAL SETTINGS optimize_throw_if_noop = 1");
      for (Engine engine : List.of(a, b)) {
        sync(engine);
        assertThat(sql(engine, "SELECT count(), uniqExact(x), sum(v) FROM t"))
            .isEqualTo("600\t300\t1200");
        assertThat(engine.table("t").parts()).hasSize(2);
        engine.table("t").replica().orElseThrow().checkInvariants();
      }
    } finally {
      clients.shutdownNow();
    }
  }

  /** An insert of the rows (p, x), one for each partition, that waits until it is flushed. */
  private static CompletableFuture<InsertResult> gathered(Engine engine, int x, int partitions)
      throws IOException {
    try (QueryResult rows =
        new Session(engine)
            .execute(
                "SELECT toUInt8(number) AS p, toInt32(%s) AS x FROM numbers(%s)"
                    .formatted(x, partitions))) {
      assertThat(rows.next()).isTrue();
      return engine
          .table("t")
          .insertAsync(
              rows.batch(),
              InsertSettings.DEFAULT,
              AsyncInsertSettings.DEFAULT.withWait(Duration.ofDays(1)).withDeduplication(true));
    }
  }

  @Test
  void gatheredInsertsShareAPartAndKeepTheirOwnIds() throws Exception {
    try (Engine a = open("a", keeper.connect())) {
      sql(a, CREATE);
      var once = List.of(gathered(a, 1, 2), gathered(a, 2, 1), gathered(a, 1, 2));
      sql(a, "SYSTEM FLUSH ASYNC INSERT QUEUE");
      assertThat(once).extracting(result -> result.join().rows()).containsExactly(2L, 1L, 0L);
      assertThat(once.get(0).join().roundTrips()).isEqualTo(2);
      assertThat(a.table("t").parts()).hasSize(2);

      sql(a, "ALTER TABLE t DROP PARTITION 1");
      var again = List.of(gathered(a, 3, 2), gathered(a, 1, 2), gathered(a, 2, 1));
      sql(a, "SYSTEM FLUSH ASYNC INSERT QUEUE");
      assertThat(again)
          .extracting(result -> result.join().duplicateRows())
          .containsExactly(0L, 1L, 1L);
      sql(a, "INSERT INTO t (p, x) VALUES (0, 3), (1, 3)"); // the same rows, not gathered
      assertThat(sql(a, "SELECT p, x FROM t ORDER BY p, x").lines())
          .containsExactly("0\t1", "0\t2", "0\t3", "1\t1", "1\t3");
    }
  }

  @Test
  void directAndGatheredInsertsKnowEachOtherByTokenAndByRows() throws IOException {
    try (Engine a = open("a", keeper.connect())) {
      sql(a, CREATE);
      String insert =
          "INSERT INTO t SETTINGS async_insert = %s, async_insert_deduplicate = 1, async_insert_max_query_number = 1, insert_deduplication_token = '%s' VALUES (0, %s, %s), (1, 0, %3$s)";
      for (int way = 0; way < 8; way++) {
        String token = way < 4 ? "" : "token" + way;
        sql(a, insert.formatted(way % 2, token, way, 0));
        sql(a, insert.formatted(way / 2 % 2, token, way, token.length()));
        assertThat(a.table("t").rowCount()).as("way %d", way).isEqualTo(2L * way + 2);
      }
    }
  }

  @Test
  void withoutACoordinatorAReplicaIsReadAsItWasAlteredAndNotChanged() throws IOException {
    try (Engine a = open("a", keeper.connect())) {
      sql(a, CREATE);
      sql(a, "INSERT INTO t VALUES (0, 1, 7)");
      sql(a, "SYSTEM STOP MERGES t");
      sql(a, "ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 0");
    }
    try (Engine alone = Engine.open(directory.resolve("a"))) {
      assertThat(sql(alone, "SELECT _part, w FROM t")).isEqualTo("0_0_0_0\t7");
      for (String change :
          List.of(
              "INSERT INTO t VALUES (0, 2, 2)",
              "TRUNCATE TABLE t",
              "OPTIMIZE TABLE t FINAL",
              "ALTER TABLE t DROP PARTITION 0",
              "DELETE FROM t WHERE 1",
              "ALTER TABLE t ADD COLUMN z Int8")) {
        assertThatThrownBy(() -> sql(alone, change), change)
            .isInstanceOfSatisfying(
                EngineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.TABLE_IS_READ_ONLY));
      }
      assertThatThrownBy(() -> sql(alone, CREATE.replace("TABLE t", "TABLE u")))
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_ZOOKEEPER));
    }
  }

  @Test
  void aPathNamesItsEnsembleAndStaysWhenTheTableIsRenamed() throws IOException {
    SimKeeper other = new SimKeeper(TimeSource.system());
    EngineConfig config =
        EngineConfig.at(directory)
            .withReplication(
                ReplicationConfig.of(keeper.connect())
                    .withAuxiliary("far", other.connect())
                    .withMacro("shard", "01")
                    .withMacro("replica", "r")
                    .withTransport(transport));
    try (Engine engine = Engine.open(config)) {
      sql(engine, CREATE.replace("'/t'", "'far:/{shard}/{database}/{table}/'"));
      sql(engine, "RENAME TABLE t TO u");
      Table plain =
          engine.createTable(
              "CREATE TABLE d (x Int32, v UInt8) ENGINE = ReplicatedReplacingMergeTree(v) ORDER BY x");
      assertThat(keeper.children("/clickhouse/tables/" + plain.uuid() + "/01/replicas"))
          .containsExactly("r");
    }
    try (Engine engine = Engine.open(config)) {
      sql(engine, "INSERT INTO u VALUES (0, 1, 1)");
      assertThat(other.children("/01/default/t/replicas/r/parts")).containsExactly("0_0_0_0");
      assertThat(keeper.get("/01")).isEmpty();
    }
  }

  /** The rows were committed, and every read of the column failed. */
  @Test
  void anInsertFailsIfItsValuesCannotFollowAnAlterThatCameMeanwhile() throws IOException {
    try (SimEnsemble ensemble = keeper.connect();
        Engine engine = open("a", ensemble)) {
      sql(
          engine,
          "CREATE TABLE t (y String) ENGINE = ReplicatedMergeTree('/t', 'a') ORDER BY tuple()");
      try (TableInsert bad = engine.table("t").insert();
          TableInsert good = engine.table("t").insert();
          QueryResult text = new Session(engine).execute("SELECT 'abc' AS y");
          QueryResult number = new Session(engine).execute("SELECT '12' AS y")) {
        assertThat(text.next() && number.next()).isTrue();
        bad.add(text.batch());
        good.add(number.batch());
        sql(engine, "ALTER TABLE t MODIFY COLUMN y Int32");
        assertThatThrownBy(bad::finish).hasMessageContaining("altered during the insert");
        good.finish();
      }
      assertThat(sql(engine, "SELECT y + 1 FROM t")).isEqualTo("13");
    }
  }
}
