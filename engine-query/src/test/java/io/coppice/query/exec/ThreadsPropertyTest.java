package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The rows of a query, their order and their bytes do not depend on the number of threads. They are
 * those of operators that take one batch at a time. A query that is cancelled or closed at any time
 * gives all its memory back. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class ThreadsPropertyTest {
  private static final int MAX_THREADS = 16;

  /** A scan that may end at a limit has no runs, and operators with so little memory take none. */
  private static final String IN_BATCHES =
      "max_threads = 1, read_overflow_mode = 'break', max_rows_to_read = 1000000000000,"
          + " max_bytes_before_external_sort = 60000000, max_bytes_before_external_group_by ="
          + " 60000000, max_bytes_before_external_join = 60000000";

  private static final List<String> LOW_MEMORY =
      List.of(
          "max_bytes_before_external_sort = 3000000",
          "max_bytes_before_external_group_by = 3000000",
          "max_bytes_before_external_join = 3000000");

  @TempDir private static Path directory;
  private static Engine engine;
  private String database = "default";

  @BeforeAll
  static void createTables() throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0)
                .withThreads(MAX_THREADS));
    Session session = new Session(engine);
    for (String statement : RandomPipelines.tables(Sweep.size(150_000, 400_000), 60_000, 1024)) {
      session.update(statement);
    }
    session.update("CREATE DATABASE tiny");
    session.update("USE tiny");
    for (String statement : RandomPipelines.tables(1200, 100, 16)) {
      session.update(statement);
    }
  }

  @AfterAll
  static void closeEngine() {
    engine.close();
  }

  @Test
  void answersDoNotDependOnThreadsAndAllMemoryComesBack() throws Exception {
    System.out.println("ThreadsPropertyTest: seeds from " + Seeds.seed());
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long last = Seeds.seed() + Seeds.count(Sweep.size(5, 30));
    long heapBefore = Heap.reservedBytes();
    for (long seed = Seeds.seed(); seed < last || System.nanoTime() < end; seed++) {
      String query = new RandomPipelines(seed).next();
      Random random = new Random(~seed);
      String context = "seed %s: %s".formatted(seed, query);
      try {
        check(query, random, context);
      } catch (RuntimeException e) {
        throw new AssertionError(context, e);
      }
      assertThat(engine.allocator().getAllocatedMemory()).as(context).isZero();
      assertThat(engine.allocator().getChildAllocators()).as(context).isEmpty();
      assertThat(Heap.reservedBytes()).as(context).isEqualTo(heapBefore);
    }
  }

  @Test
  void tinyTablesGiveTheSameAnswersUnderSmallThresholds() throws Exception {
    database = "tiny";
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long last = Seeds.seed() + Seeds.count(Sweep.size(20, 300));
    for (long seed = Seeds.seed(); seed < last || System.nanoTime() < end; seed++) {
      String query =
          new RandomPipelines(seed * 0x9E3779B97F4A7C15L).next().replace("000, 5", "0, 5");
      Random random = new Random(~seed);
      String context = "seed %s: %s".formatted(seed, query);
      List<String> usual = sorted(answer(query, "coppice_use_plan_cache = 0"));
      try (SmallThresholds small = SmallThresholds.draw(seed)) {
        String settings = "coppice_use_plan_cache = 0, max_threads = " + (1 + random.nextInt(5));
        assertThat(sorted(answer(query, settings))).as(context).isEqualTo(usual);
        stopEarly(query, settings, random);
      } catch (RuntimeException e) {
        throw new AssertionError(context, e);
      }
      assertThat(engine.allocator().getAllocatedMemory()).as(context).isZero();
    }
  }

  /** Timing decides whether the first run behind the partitions gets a table with kept keys. */
  @Test
  void statesAreTheSameWhenRepeatedKeysGiveWayToPartitions() throws IOException {
    Session session = session("min_insert_block_size_rows = 3000000");
    session.update("CREATE TABLE burst (k UInt32, x UInt32) ENGINE = MergeTree ORDER BY tuple()");
    // A run has 262,144 rows. One has only new keys, and the next overfills the sample of key 0.
    session.update(
        "INSERT INTO burst WITH intDiv(number, 262144) AS run SELECT multiIf(run = 6, number,"
            + " run = 7 AND number % 10 = 0, 0, number % 301), number FROM numbers(2400000)");
    String query =
        "SELECT sum(cityHash64(k, toString(sample), spread, total)) FROM (SELECT k,"
            + " medianState(if(k = 0, x, NULL)) AS sample, varPop(x / 3) AS spread,"
            + " sumKahan(x / 3) AS total FROM burst GROUP BY k) WHERE k < 301 OR spread < 0";
    String alone = answer(query, "max_threads = 1");
    for (int threads : new int[] {2, 3, 2, 3}) {
      assertThat(answer(query, "max_threads = " + threads)).isEqualTo(alone);
    }
  }

  /** In release 1.0.0 these states are just large enough to be partitioned. */
  @Test
  void storedSumsOfDecimalsKeepTheReleasedOrderOfGroups() throws IOException {
    Session session = session("min_insert_block_size_rows = 3000000");
    session.update(
        "CREATE TABLE prices (k UInt32, d Decimal(18, 2)) ENGINE = MergeTree ORDER BY tuple()");
    session.update(
        "INSERT INTO prices SELECT intDiv(number, 10) % 58000, number FROM numbers(2400000)");
    session.update(
        "CREATE TABLE totals (k UInt32, d Decimal(38, 2)) ENGINE = MergeTree ORDER BY tuple()");
    session.update(
        "INSERT INTO totals SELECT k, sum(d + 1) + sum(d + 2) + sum(d + 3) + sum(d + 4)"
            + " + sum(d + 5) + sum(d + 6) + sum(d + 7) + sum(d + 8) FROM prices GROUP BY k");
    assertThat(answer("SELECT k FROM totals LIMIT 5", "max_threads = 1").lines())
        .containsExactly("0", "122", "358", "501", "672");
  }

  /** The size of the states decides whether groups are partitioned, and so their order. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void statesOfABorderlineSizeGiveOneOrderOfGroups(boolean stored) throws IOException {
    Session session = session("min_insert_block_size_rows = 3000000");
    session.update(
        "CREATE TABLE IF NOT EXISTS visits (k UInt32, x UInt32) ENGINE = MergeTree ORDER BY tuple()"
            + " AS SELECT intHash32(number) % 300, number FROM numbers(4000000)");
    int small = 300_000;
    int large = 364_000;
    String unpartitioned = orderOfGroups(small, stored, 1);
    assertThat(orderOfGroups(large, stored, 1)).isNotEqualTo(unpartitioned);
    while (large - small > 64) {
      int middle = (small + large) / 2;
      if (orderOfGroups(middle, stored, 1).equals(unpartitioned)) {
        small = middle;
      } else {
        large = middle;
      }
    }
    for (int threads : new int[] {2, 4, 8}) {
      assertThat(orderOfGroups(small, stored, threads)).isEqualTo(unpartitioned);
      assertThat(orderOfGroups(large, stored, threads)).isNotEqualTo(unpartitioned);
    }
  }

  /** The first keys of a result, if so many rows have a value of their own. */
  private String orderOfGroups(int distinctRows, boolean stored, int threads) throws IOException {
    String settings = "max_threads = " + threads;
    String groups =
        ("SELECT k, uniqExact(v, 1) + uniqExact(v, 2) AS n FROM (SELECT k,"
                + " if(intHash32(x + 1) %% 1000000 < %s, x, x %% 7) AS v FROM visits) GROUP BY k")
            .formatted(distinctRows);
    if (stored) {
      Session session = session(settings);
      session.update(
          "CREATE OR REPLACE TABLE found (k UInt32, n UInt64) ENGINE = MergeTree ORDER BY tuple()");
      session.update("INSERT INTO found " + groups);
    }
    return answer(stored ? "SELECT k FROM found" : groups, settings)
        .lines()
        .limit(10)
        .map(line -> line.split("\t", -1)[0])
        .collect(Collectors.joining(" "));
  }

  private void check(String query, Random random, String context) throws Exception {
    String alone = answer(query, "max_threads = 1");
    assertThat(sorted(alone).equals(sorted(answer(query, IN_BATCHES))))
        .as("in batches, " + context)
        .isTrue();
    String threads = "max_threads = " + (2 + random.nextInt(MAX_THREADS - 1));
    assertThat(answer(query, threads).equals(alone)).as(threads + ", " + context).isTrue();
    String tight = threads + ", " + LOW_MEMORY.get(random.nextInt(LOW_MEMORY.size()));
    assertThat(sorted(answer(query, tight)).equals(sorted(alone)))
        .as(tight + ", " + context)
        .isTrue();
    for (int i = 0; i < 3; i++) {
      String settings =
          random.nextBoolean() ? "max_threads = " + (1 + random.nextInt(MAX_THREADS)) : tight;
      stopEarly(query, settings, random);
    }
  }

  private static List<String> sorted(String lines) {
    return lines.lines().sorted().toList();
  }

  private Session session(String settings) throws IOException {
    Session session = new Session(engine);
    session.update("USE " + database);
    session.update("SET " + settings);
    return session;
  }

  private String answer(String query, String settings) throws IOException {
    return Texts.tsv(session(settings), engine.allocator(), query);
  }

  /**
   * Ends a query by KILL, by an interrupt, at a limit of rows or of memory, or by closing its
   * result.
   */
  private void stopEarly(String query, String settings, Random random) throws Exception {
    int way = random.nextInt(5);
    Session session =
        session(
            settings
                + (way == 0
                    ? ", max_rows_to_read = " + (1 + random.nextInt(200_000))
                    : way == 1 ? ", max_memory_usage = " + (1 << 20 + random.nextInt(7)) : ""));
    FutureTask<Void> reading =
        new FutureTask<>(
            () -> {
              try (QueryResult result = session.execute(query)) {
                boolean more = result.next();
                while (more && way != 2) {
                  more = result.next();
                }
              } catch (EngineException e) {
                assertThat(e.code())
                    .as("%s: %s", query, e)
                    .isIn(
                        ErrorCode.QUERY_WAS_CANCELLED,
                        ErrorCode.TOO_MANY_ROWS,
                        ErrorCode.MEMORY_LIMIT_EXCEEDED);
              }
              return null;
            });
    Thread thread = new Thread(reading);
    thread.start();
    thread.join(1 + random.nextInt(1 << random.nextInt(9)));
    if (way == 3) {
      session.cancel();
    } else if (way == 4) {
      thread.interrupt();
    }
    reading.get();
  }

  @Test
  void everyFormatPrintsTheSameBytesOnThreads() throws IOException {
    String query = "SELECT id, word, x, [v, NULL] AS a FROM parts WHERE id % 7 = 0";
    for (DataFormat format : DataFormat.values()) {
      if (format.output()
          && format != DataFormat.RAW_BLOB
          && !format
              .text()
              .startsWith("Pretty")) { // tables are slow to draw, and are drawn on one thread
        String alone = Texts.text(session("max_threads = 1"), engine.allocator(), query, format);
        assertThat(
                Texts.text(session("max_threads = 3"), engine.allocator(), query, format)
                    .equals(alone))
            .as(format.text())
            .isTrue();
      }
    }
  }

  @Test
  void aWideRowMakesShortBatches() throws IOException {
    Session session = session("max_threads = 16");
    session.update("CREATE TABLE wide (k UInt32, s String) ENGINE = MergeTree ORDER BY tuple()");
    session.update(
        "INSERT INTO wide SELECT number, concat(toString(number * 7919 % 20011), repeat('x', 5000))"
            + " FROM numbers(20000)");
    session.update("SET max_memory_usage = 100000000");
    assertThat(
            Texts.tsv(
                session, engine.allocator(), "SELECT k, length(s) FROM wide ORDER BY s LIMIT 1"))
        .isEqualTo("0\t5001");
    assertThat(
            Texts.tsv(
                session,
                engine.allocator(),
                "SELECT max(b) <= 4096, count() FROM (SELECT blockSize() AS b, s FROM wide) WHERE s"
                    + " LIKE '%x'"))
        .isEqualTo("1\t20000");
  }
}
