package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** ORDER BY and GROUP BY that begin as the sorting key: the same answers from fewer rows. */
class KeyOrderTest {
  private static final List<String> KEYS =
      List.of("a, s, v", "a DESC, s", "s, a DESC", "v", "n, a", "f, s", "s DESC, v DESC");
  private static final List<String> ORDERS =
      List.of(
          "a",
          "a DESC",
          "a, s",
          "a DESC, s DESC",
          "a DESC, s",
          "a, v",
          "s",
          "s DESC, a",
          "s, a DESC",
          "s, v",
          "v",
          "v DESC",
          "v DESC, f",
          "n",
          "n DESC",
          "n NULLS FIRST",
          "n, a, s",
          "f",
          "f DESC",
          "f, s DESC",
          "s, f, n DESC",
          "a, s, v, n, f");
  private static final List<String> TAILS =
      List.of("", " LIMIT 7", " LIMIT 5 OFFSET 40", " LIMIT 3 WITH TIES", " LIMIT 2 BY s");

  private static final String IN_ORDER = " SETTINGS optimize_aggregation_in_order = 1";

  private static Engine engine(int threads) throws IOException {
    return Engine.open(
        EngineConfig.on(new SimDisk(1)).withThreads(threads).withBackgroundThreads(0));
  }

  @Test
  @Tag("extended")
  void rowsAreThoseOfSortingThemAll() throws IOException {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    for (String key : KEYS) {
      try (Engine engine = engine(1 + random.nextInt(3))) {
        Session session = new Session(engine);
        session
            .execute(
                "CREATE TABLE t (a Int32, s String, v UInt64, n Nullable(Int8), f Float64, id"
                    + " UInt64) ENGINE = MergeTree ORDER BY ("
                    + key
                    + ") SETTINGS index_granularity = 32, allow_nullable_key = 1")
            .close();
        for (int part = 0; part < 1 + random.nextInt(5); part++) {
          int rows = 1 + random.nextInt(700);
          int step = 1 + random.nextInt(5000);
          session
              .execute(
                  ("INSERT INTO t SELECT number * %1$s %% 17, toString(number * %1$s %% 5),"
                          + " number * %1$s %% 201, if(number %% 4 = 0, NULL, number %% 7),"
                          + " if(number %% 6 = 0, nan, number * %1$s %% 9 - 4), number + %2$s"
                          + " FROM numbers(%3$s)")
                      .formatted(step, part * 1000, rows))
              .close();
        }
        for (String order : ORDERS) {
          String where =
              List.of("", " WHERE a = 3", " WHERE s = '2'", " WHERE v > 50 AND n > 2")
                  .get(random.nextInt(4));
          String tail = TAILS.get(random.nextInt(TAILS.size()));
          // What is computed is no column of the key: so that is sorted.
          String sorted = order.replaceAll("^(\\w+)", "identity($1)");
          String read = "SELECT id, a, s, v, n, f FROM t" + where + " ORDER BY ";
          assertThat(Texts.tsv(session, engine.allocator(), read + order + tail))
              .as("key %s: %s%s%s", key, read, order, tail)
              .isEqualTo(Texts.tsv(session, engine.allocator(), read + sorted + tail));
        }
        assertThat(engine.allocator().getAllocatedMemory()).isZero();
      }
    }
  }

  @Test
  @Tag("extended")
  void groupsInKeyOrderAreThoseOfTheHashTable() throws IOException {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    int inOrder = 0;
    for (String key :
        List.of("a, s, v", "a DESC, s", "s, a DESC", "n, a", "f, s", "c, v", "a % 3, s")) {
      try (Engine engine = engine(1 + random.nextInt(3))) {
        Session session = new Session(engine);
        session
            .execute(
                "CREATE TABLE t (a Int32, s String, v UInt64, n Nullable(Int8), f Float64, c LowCardinality(String)) ENGINE = MergeTree ORDER BY (%s) SETTINGS allow_nullable_key = 1"
                    .formatted(key))
            .close();
        for (int part = 0; part < 3; part++) {
          session
              .execute(
                  ("INSERT INTO t SELECT number * %1$s %% 17, toString(number * %1$s %% 53), number"
                          + " * %1$s %% 201, if(number %% 4 = 0, NULL, number %% 7), [nan, -0., 0.,"
                          + " 1.5][number %% 4 + 1], toString(number %% 11) FROM numbers(%2$s)")
                      .formatted(1 + random.nextInt(5000), 1 + random.nextInt(25_000)))
              .close();
        }
        for (String keys : List.of("a", "s", "s, a", "v, a", "n", "f, s", "c", "s WITH TOTALS")) {
          String where =
              List.of("", "WHERE a = 3", "WHERE v > 50", "WHERE v > 999").get(random.nextInt(4));
          String sql =
              "SELECT toString((%1$s)) AS k, count(), sum(length(s)), uniqExact(v), max(c) FROM t %2$s GROUP BY %3$s ORDER BY k"
                  .formatted(keys.replace(" WITH TOTALS", ""), where, keys);
          assertThat(Texts.tsv(session, engine.allocator(), sql + IN_ORDER))
              .as("key %s: %s", key, sql)
              .isEqualTo(Texts.tsv(session, engine.allocator(), sql));
          String plan = Texts.tsv(session, engine.allocator(), "EXPLAIN " + sql + IN_ORDER);
          inOrder += plan.contains("Order: ") ? 1 : 0;
        }
        assertThat(engine.allocator().getAllocatedMemory()).isZero();
      }
    }
    assertThat(inOrder).isGreaterThanOrEqualTo(12);
  }

  @Test
  void groupsInKeyOrderNeedLittleMemoryAndALimitEndsTheRead() throws IOException {
    try (Engine engine = engine(2)) {
      Session session = new Session(engine);
      session
          .execute("CREATE TABLE t (a UInt8, k UInt64) ENGINE = MergeTree ORDER BY (a, k)")
          .close();
      session
          .execute(
              "INSERT INTO t SELECT number % 2, intDiv(number, 4) * 1000000000 FROM"
                  + " numbers(1000000)")
          .close();
      String groups = "SELECT count(), sum(c) FROM (SELECT count() AS c FROM t GROUP BY %s)";
      String small = ", max_memory_usage = 8000000, max_bytes_ratio_before_external_group_by = 0";
      assertThat(
              Texts.tsv(session, engine.allocator(), groups.formatted("a, k") + IN_ORDER + small))
          .isEqualTo("500000\t1000000");
      assertThatThrownBy(
              () ->
                  Texts.tsv(
                      session,
                      engine.allocator(),
                      groups.formatted("a, k") + " SETTINGS max_threads = 1" + small))
          .hasMessageContaining("memory");
      // One value of the sorted key has so many groups that they spill.
      assertThat(
              Texts.tsv(
                  session,
                  engine.allocator(),
                  groups.formatted("a, k + 1")
                      + IN_ORDER
                      + ", max_bytes_before_external_group_by = 1000000"))
          .isEqualTo("500000\t1000000");
      String first = "SELECT k, count(), sum(throwIf(k > 2e14)) FROM t GROUP BY a, k LIMIT 2";
      assertThat(Texts.tsv(session, engine.allocator(), first + IN_ORDER))
          .isEqualTo("0\t2\t0\n1000000000\t2\t0");
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }

  @Test
  @Tag("extended")
  void manyRowsWithOneValueOfTheKeyAreSortedLikeAnyOthers() throws IOException {
    try (Engine engine = engine(2)) {
      Session session = new Session(engine);
      session
          .execute("CREATE TABLE t (a UInt8, v UInt8, id UInt32) ENGINE = MergeTree ORDER BY a")
          .close();
      for (int part = 0; part < 2; part++) {
        session
            .execute(
                "INSERT INTO t SELECT if(number %% 50 = 0, number %% 7, 2 + number %% 3 %% 2), number * 31, number FROM numbers(%s, 150000)"
                    .formatted(part * 150_000))
            .close();
      }
      for (String order : List.of("a, v", "a DESC", "a DESC, v LIMIT 5 OFFSET 9000")) {
        String sql =
            "SELECT count(), cityHash64(groupArray(id)) FROM (SELECT id FROM t ORDER BY %s)"
                + " SETTINGS max_bytes_before_external_sort = 1000000";
        assertThat(Texts.tsv(session, engine.allocator(), sql.formatted(order)))
            .as(order)
            .isEqualTo(
                Texts.tsv(
                    session,
                    engine.allocator(),
                    sql.formatted(order.replaceFirst("a", "identity(a)"))));
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }

  @Test
  @Tag("extended")
  void fewRowsAreReadForTheFirst() throws IOException {
    try (Engine engine = engine(2)) {
      Session session = new Session(engine);
      session
          .execute(
              "CREATE TABLE t (a UInt64, b String) ENGINE = MergeTree ORDER BY (a, b)"
                  + " SETTINGS index_granularity = 100")
          .close();
      for (int part = 0; part < 4; part++) {
        session
            .execute("INSERT INTO t SELECT number * 4 + " + part + ", 'x' FROM numbers(20000)")
            .close();
      }
      for (String query :
          List.of(
              "SELECT a FROM t ORDER BY a LIMIT 3",
              "SELECT a FROM t ORDER BY a DESC LIMIT 3",
              "SELECT a, b FROM t ORDER BY a, b LIMIT 3 OFFSET 2",
              "SELECT a FROM t WHERE a = 400 ORDER BY b LIMIT 1")) {
        Texts.tsv(session, engine.allocator(), query);
        assertThat(session.read().rows()).as(query).isLessThanOrEqualTo(800).isPositive();
      }
      assertThat(Texts.tsv(session, engine.allocator(), "SELECT a FROM t ORDER BY a DESC LIMIT 3"))
          .isEqualTo("79999\n79998\n79997");
    }
  }

  @Tag("slow")
  @Test
  void anOrderOfTheKeyNeedsLittleMemory() throws IOException {
    try (Engine engine =
        Engine.open(
            EngineConfig.on(new SimDisk(1))
                .withThreads(2)
                .withMemoryBytes(48L << 20)
                .withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.execute("CREATE TABLE t (a UInt64, b String) ENGINE = MergeTree ORDER BY a").close();
      for (int part = 0; part < 4; part++) {
        session
            .execute(
                "INSERT INTO t SELECT number * 4 + "
                    + part
                    + ", repeat('x', 50) FROM numbers(250000)")
            .close();
      }
      assertThat(
              Texts.tsv(
                  session,
                  engine.allocator(),
                  "SELECT count(), sum(length(b)) FROM (SELECT a, b FROM t ORDER BY a)"
                      + " SETTINGS query_plan_enable_optimizations = 0"))
          .isEqualTo("1000000\t50000000");
    }
  }
}
