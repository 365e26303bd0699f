package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.coppice.base.disk.EditableFile;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectFiles;
import io.coppice.base.object.sim.SimObjectStore.Request;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.fixtures.Sweep;
import io.coppice.language.parse.Parser;
import io.coppice.query.Session;
import io.coppice.query.fixture.TieredWorld;
import io.coppice.query.status.ServerStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tables in a simulated store whose requests run side by side, as those of S3 do. */
class ObjectStorageTest {
  private static final String ROWS =
      "SELECT number, cityHash64(number), toString(cityHash64(number) %% 9999), ['a', 'b'][number %% 3], range(number %% 3), concat('{\"a\":', toString(number), '}') FROM numbers(%s, %s)";

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final TieredWorld world = new TieredWorld(Seeds.seed());
  private final SimDisk cache = new SimDisk(1);

  ObjectStorageTest() {
    world.store.threads(threads).clock(world.time::wallMillis);
    world.configure =
        storage ->
            storage
                .withDisk(new DiskConfig.Cache("cached", "far", cache, 1 << 30))
                .withPolicy(
                    StoragePolicy.of(
                        "cold", Volume.of("cold", "far"), Volume.of("hot", "default")));
    world.reopen();
  }

  @AfterEach
  void close() {
    world.close();
    threads.shutdown();
  }

  /** A Wide part of so many rows, and a Compact one of an eighth. */
  private void fill(String table, String disk, int rows) throws IOException {
    world.sql(
        "CREATE TABLE %s (k UInt64, v UInt64, s String, c LowCardinality(String), a Array(UInt8), j JSON, INDEX i v TYPE minmax, PROJECTION p (SELECT c, count() GROUP BY c)) ENGINE = MergeTree ORDER BY k SETTINGS disk = '%s', min_bytes_for_wide_part = 0, min_rows_for_wide_part = %s, index_granularity = 1024, lightweight_mutation_projection_mode = 'drop'"
            .formatted(table, disk, rows / 2),
        "INSERT INTO " + table + " " + ROWS.formatted(0, rows),
        "INSERT INTO " + table + " " + ROWS.formatted(rows / 2, rows / 8));
  }

  private long reads(String sql) throws IOException {
    long before = world.store.requests(Request.GET);
    world.sql(sql);
    return world.store.requests(Request.GET) - before;
  }

  private void awaitTable(String table) {
    while (world.engine.unserved().stream().anyMatch(one -> one.name().endsWith(table))) {
      world.time.advance(Duration.ofMinutes(1));
      TimeSource.system().pause(Duration.ofMillis(20));
    }
  }

  @Test
  @Tag("extended")
  void queriesAnswerAsOnALocalDiskWithFewRequests() throws IOException {
    fill("here", "default", 400_000);
    fill("t", "far", 400_000);
    world.sql("DELETE FROM here WHERE k % 1000 = 7", "DELETE FROM t WHERE k % 1000 = 7");
    for (String sql :
        List.of(
            "SELECT sum(cityHash64(k, v, s, c, a)) FROM %s",
            "SELECT sum(length(s)), sum(length(a)), sum(j.a::Int64) FROM %s WHERE s != ''",
            "SELECT * FROM %s WHERE k = 222222",
            "SELECT s FROM %s WHERE v = cityHash64(toUInt64(77))",
            "SELECT sum(v) FROM %s WHERE k IN (5, 100000, 100001, 230000, 399999)",
            "SELECT k, s, a FROM %s ORDER BY v LIMIT 3",
            "SELECT k, v FROM %s ORDER BY k DESC LIMIT 30000, 2",
            "SELECT c, count() FROM %s GROUP BY c ORDER BY c",
            "SELECT count() FROM (SELECT v FROM %s GROUP BY v)")) {
      world.sql("SYSTEM DROP MARK CACHE");
      long before = world.store.requests();
      assertThat(world.sql(sql.formatted("t"))).as(sql).isEqualTo(world.sql(sql.formatted("here")));
      assertThat(world.store.requests() - before).as(sql).isLessThan(50);
    }
    assertThat(reads("SELECT sum(v) FROM t")).isLessThan(6);
    long before = world.store.readBytes();
    world.sql("SELECT v FROM t WHERE k = 333333");
    assertThat(world.store.readBytes() - before).isLessThan(400_000);
    world.sql("SYSTEM DROP MARK CACHE");
    before = world.store.readBytes();
    world.sql("SELECT sum(v) FROM t");
    assertThat(world.store.readBytes() - before).as("no byte is read twice").isLessThan(5_000_000);
    assertThat(reads("OPTIMIZE TABLE t FINAL")).isLessThan(150);
    assertThat(world.sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
        .isEqualTo("1");
  }

  @Test
  void theCacheServesScansAndItsDamageReachesNoQuery() throws IOException {
    fill("t", "cached", 100_000);
    String sql = "SELECT sum(cityHash64(k, v, s, c, a)) FROM t";
    String expected = world.sql(sql);
    world.reopen();
    assertThat(reads(sql)).isZero();
    Random random = new Random(Seeds.seed());
    for (int round = 0; round < 6; round++) {
      assertThat(world.sql("SELECT sum(length(cache_paths)) > 0 FROM system.remote_data_paths"))
          .isEqualTo("1");
      for (String path : TieredWorld.files(cache, "")) {
        try (EditableFile file = cache.edit(path)) {
          byte[] bytes = file.readAll(1 << 30);
          bytes[
                  round < 3
                      ? Math.min(bytes.length - 1, 17 + round)
                      : random.nextInt(bytes.length)] ^=
              0x20;
          file.overwrite(bytes);
        }
      }
      assertThat(world.sql("SYSTEM DROP MARK CACHE", sql)).isEqualTo(expected);
    }
    assertThat(world.sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
        .isEqualTo("1");
    world.sql("SYSTEM DROP FILESYSTEM CACHE");
    assertThat(TieredWorld.files(cache, "")).isEmpty();
    assertThat(reads(sql)).isPositive();
    world.sql("DROP TABLE t SYNC");
    assertThat(TieredWorld.files(cache, "")).isEmpty();
  }

  @Test
  @Tag("extended")
  @Tag("sweep")
  void anOutageFromAnyRequestOnBreaksNoPart() throws IOException {
    fill("t", "far", 200);
    String sum = "SELECT count(), sum(cityHash64(k, v, s)) FROM t";
    String expected = world.sql(sum);
    for (String sql :
        List.of(
            "CHECK TABLE t SETTINGS check_query_single_value_result = 1",
            "SELECT min(k) = 0 FROM t WHERE k < 150 AND v > 0",
            "DETACH TABLE t; ATTACH TABLE t",
            "ALTER TABLE t DETACH PARTITION tuple(); ALTER TABLE t ATTACH PARTITION tuple()",
            "OPTIMIZE TABLE t FINAL")) {
      String[] steps = sql.split("; ");
      boolean failed = true;
      for (int from = 0; failed; from += Sweep.size(4, 1)) {
        if (steps.length == 2) {
          world.sql(steps[0]);
        }
        world.sql("SYSTEM DROP MARK CACHE");
        AtomicInteger left = new AtomicInteger(from);
        world.store.hook(
            (request, key) -> {
              if (left.getAndDecrement() <= 0) {
                throw new EngineException(ErrorCode.S3_ERROR, "the store is away");
              }
            });
        String last = steps[steps.length - 1];
        try {
          assertThat(world.sql(last)).as("%s from request %d", sql, from).isIn("", "1");
          failed = false;
        } catch (EngineException e) {
          assertThat(e.code())
              .as("%s from request %d: %s", sql, from, e)
              .isEqualTo(ErrorCode.S3_ERROR);
        }
        world.store.hook((request, key) -> {});
        if (failed && steps.length == 2) {
          world.sql(last);
        }
        assertThat(world.sql(sum)).as("%s from request %d", sql, from).isEqualTo(expected);
        assertThat(world.sql("SELECT name FROM system.detached_parts")).isEmpty();
      }
    }
  }

  @Test
  @Tag("extended")
  @Tag("sweep")
  void aWriteWhoseRequestFailsIsDoneWhollyOrNotAtAll() throws IOException {
    String sum = "SELECT count(), sum(v) FROM t";
    for (String sql :
        List.of(
            "INSERT INTO t SELECT number, 1 FROM numbers(4)",
            "ALTER TABLE t REPLACE PARTITION 1 FROM u",
            "ALTER TABLE t MOVE PARTITION 1 TO DISK 'default'",
            "OPTIMIZE TABLE t FINAL")) {
      for (int at = 0; ; at += Sweep.size(9, 1)) {
        world.sql(
            "CREATE TABLE t (k UInt64, v UInt64, PROJECTION p (SELECT sum(v))) ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k SETTINGS storage_policy = 'cold'",
            "CREATE TABLE u AS t", "INSERT INTO t VALUES (1, 10)", "INSERT INTO u VALUES (1, 7)");
        AtomicInteger left = new AtomicInteger(at);
        world.store.hook(
            (request, key) -> {
              if (request != Request.DELETE && left.getAndDecrement() == 0) {
                throw new EngineException(ErrorCode.S3_ERROR, "the store is away");
              }
            });
        String expected =
            sql.contains("INSERT") ? "5 14" : sql.contains("REPLACE") ? "1 7" : "1 10";
        try {
          world.sql(sql);
        } catch (EngineException e) {
          assertThat(e.code()).as("%s at request %d: %s", sql, at, e).isEqualTo(ErrorCode.S3_ERROR);
          expected = "1 10";
        }
        world.store.hook((request, key) -> {});
        assertThat(world.sql(sum)).as("%s at request %d", sql, at).isEqualTo(expected);
        world.restart();
        assertThat(world.sql(sum)).as("%s at request %d", sql, at).isEqualTo(expected);
        assertThat(world.sql("SELECT name FROM system.detached_parts")).isEmpty();
        world.sql("DROP TABLE t SYNC", "DROP TABLE u SYNC");
        if (left.get() >= 0) {
          break;
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void aTableWhoseStoreIsAwayAtTheStartIsOpenedWhenItIsBack() throws IOException {
    fill("t", "far", 200);
    fill("here", "default", 200);
    world.store.outage(true);
    world.reopen();
    assertThat(world.sql("SELECT count() FROM here")).isEqualTo("225");
    world.refuses(ErrorCode.S3_ERROR, "SELECT count() FROM t");
    assertThat(world.engine.unserved())
        .singleElement()
        .satisfies(one -> assertThat(one.reason()).contains("disk far", "the store is away"));
    assertThat(world.sql("EXISTS TABLE t")).isEqualTo("1");
    assertThat(world.sql("EXISTS VIEW t")).isEqualTo("0");
    assertThat(world.sql("SHOW TABLES")).isEqualTo("here\nt");
    assertThat(world.sql("SELECT engine, total_rows IS NULL FROM system.tables WHERE name = 't'"))
        .isEqualTo("MergeTree 1");
    for (String sql :
        List.of(
            "CREATE TABLE IF NOT EXISTS t (k UInt8) ORDER BY k",
            "SYSTEM SYNC REPLICA t IF EXISTS")) {
      world.refuses(ErrorCode.S3_ERROR, sql);
    }
    assertThat(world.sql("SELECT message FROM system.warnings"))
        .contains("default.t is not available", "the store is away");
    assertThat(ServerStatus.of(world.engine).toString())
        .contains("tables=2", "default.t is not available", "the store is away");
    world.store.outage(false);
    awaitTable("t");
    assertThat(world.sql("SELECT message FROM system.warnings")).isEmpty();
    assertThat(world.sql("INSERT INTO t (k) VALUES (1)", "SELECT count() FROM t")).isEqualTo("226");
  }

  @Test
  void systemUnfreezeDeletesOneBackupOfDroppedTablesOnAllDisks() throws IOException {
    fill("t", "far", 200);
    fill("here", "default", 200);
    world.sql(
        "ALTER TABLE t FREEZE WITH NAME 'f'",
        "ALTER TABLE t FREEZE WITH NAME '../g'",
        "ALTER TABLE here FREEZE WITH NAME 'f'",
        "DROP TABLE t SYNC");
    for (String name : List.of("..", ".", "../store", "/", "increment.txt", "f/store", "other")) {
      world.sql("SYSTEM UNFREEZE WITH NAME '" + name + "'");
    }
    world.refuses(ErrorCode.SYNTAX_ERROR, "SYSTEM UNFREEZE WITH NAME ''");
    world.refuses(ErrorCode.BAD_ARGUMENTS, "SYSTEM UNFREEZE");
    String unfreeze = "SYSTEM UNFREEZE WITH NAME 'f'";
    assertThat(Parser.statement(unfreeze).text()).isEqualTo(unfreeze);
    Session reader = new Session(world.engine);
    reader.execute("SET readonly = 1").close();
    assertThatThrownBy(() -> reader.execute(unfreeze)).hasMessageContaining("readonly");
    try (Engine readOnly = Engine.open(world.engine.config().withReadOnly(true))) {
      assertThatThrownBy(() -> readOnly.unfreeze("f")).hasMessageContaining("read-only");
    }
    assertThat(TieredWorld.files(world.data, "shadow/f")).isNotEmpty();
    int objects = world.store.keys().size();
    world.sql(unfreeze);
    assertThat(TieredWorld.files(world.data, "shadow")).containsExactly("shadow/increment.txt");
    assertThat(world.store.keys()).isNotEmpty().hasSize(objects);
    world.sql("SYSTEM UNFREEZE WITH NAME '../g'");
    world.reopen();
    assertThat(world.store.keys()).isEmpty();
    assertThat(world.sql("SELECT count() FROM here")).isEqualTo("225");
  }

  @Test
  void errorsNameTheDiskOfATableThatHasNoPolicy() throws IOException {
    world.sql(
        "CREATE TABLE t (d Date) ORDER BY d SETTINGS disk = 'cached'", "INSERT INTO t VALUES (1)");
    for (String command :
        List.of(
            "MODIFY SETTING disk = 'far'",
            "MOVE PART 'all_1_1_0' TO DISK 'slow'",
            "MODIFY TTL d TO DISK 'slow'")) {
      assertThatThrownBy(() -> world.sql("ALTER TABLE t " + command))
          .hasMessageContaining("disk cached")
          .hasMessageNotContaining("__");
    }
  }

  @Test
  void aReaderWithoutAServerGetsAdviceOnlyForAMissingObject() {
    ObjectFiles files = new ObjectFiles(world.store, "read again");
    Supplier<EngineException> failure =
        () ->
            files.advised(
                catchThrowableOfType(EngineException.class, () -> world.store.readAll("gone", 1)));
    assertThat(failure.get()).hasMessageEndingWith("read again");
    world.store.outage(true);
    assertThat(failure.get()).hasMessageEndingWith("the store is away");
    world.store.outage(false);
  }

  @Test
  void theTimeLimitEndsTheWaitForASilentStore() throws IOException {
    fill("t", "far", 200);
    world.store.hook(
        (request, key) -> {
          while (request != Request.DELETE) {
            world.time.advance(Duration.ofSeconds(1));
            Cancellation.current().check();
            TimeSource.system().pause(Duration.ofMillis(5));
          }
        });
    world.store.outage(true);
    for (String sql :
        List.of(
            "SELECT sum(v) FROM t SETTINGS max_execution_time = 20",
            "INSERT INTO t (k) SETTINGS max_execution_time = 20 VALUES (1)")) {
      world.refuses(ErrorCode.S3_ERROR, sql);
    }
    world.store.outage(false).hook((request, key) -> {});
    assertThat(world.sql("SELECT count() FROM t")).isEqualTo("225");
  }

  @Test
  void orphansAreListedAndRemovedButNotWhatIsDetachedOrFrozen() throws IOException {
    fill("t", "far", 200);
    fill("u", "far", 200);
    world.sql("ALTER TABLE u FREEZE", "DROP TABLE u SYNC", "ALTER TABLE t DETACH PART 'all_2_2_0'");
    String used =
        "SELECT DISTINCT remote_path FROM system.remote_data_paths ORDER BY 1 SETTINGS traverse_shadow_remote_data_paths = 1";
    assertThat(world.sql(used).lines()).containsExactlyElementsOf(world.store.keys());
    String lost = "data/abc/" + "x".repeat(29);
    world.store.write(lost, new byte[5]);
    String orphans = "SELECT disk_name, remote_path, size, is_own FROM system.orphaned_objects";
    assertThat(world.sql(orphans)).isEmpty();
    assertThat(world.sql(orphans + " SETTINGS orphaned_objects_min_age_seconds = 0"))
        .contains(lost);
    world.sql("SYSTEM DROP FOREIGN ORPHANED OBJECTS far");
    world.time.advance(Duration.ofDays(2));
    world.sql("SYSTEM DROP ORPHANED OBJECTS far");
    assertThat(world.sql(orphans)).isEqualTo("far " + lost + " 5 0");
    world.sql("SYSTEM DROP FOREIGN ORPHANED OBJECTS cached");
    assertThat(world.sql(used).lines()).containsExactlyElementsOf(world.store.keys());
    world.refuses(ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP ORPHANED OBJECTS");
    world.refuses(ErrorCode.BAD_ARGUMENTS, "SYSTEM DROP ORPHANED OBJECTS slow");
    world.refuses(ErrorCode.UNKNOWN_DISK, "SYSTEM DROP ORPHANED OBJECTS other");
  }
}
