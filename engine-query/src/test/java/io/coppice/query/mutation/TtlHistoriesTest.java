package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random histories of a table whose TTLs change. A row or value may be missing only if it has been
 * due under the TTL and the values of some moment. What is due at the end must be gone.
 */
@Tag("sweep")
@Tag("extended")
class TtlHistoriesTest {
  private static final int STEPS = 30;

  /** The delay of a rule that the table does not have. */
  private static final int NONE = -1;

  /** The day 2030-01-01, counted from 1970. */
  private static final int FIRST_DAY = 21915;

  @Test
  void onlyWhatIsDueExpires() throws IOException {
    for (int i = 0; i < Seeds.count(Sweep.size(6, 100)); i++) {
      long seed = Seeds.seed() + i;
      try (TieredWorld world = new TieredWorld(seed)) {
        History history = new History(world, new SplittableRandom(seed));
        try {
          history.run();
        } catch (AssertionError | RuntimeException e) {
          throw new AssertionError("seed " + seed + ": " + String.join("; ", history.log), e);
        }
      }
    }
  }

  /** A row whose x is its key until that value expires. A day of 0 is never. */
  private static final class Row {
    int day;
    boolean mayBeGone;
    boolean mayBeCleared;
  }

  private static final class History {
    private final TieredWorld world;
    private final SplittableRandom random;
    private final List<String> log = new ArrayList<>();
    private final Map<Integer, Row> rows = new TreeMap<>();
    private final String layout;
    private int today = FIRST_DAY;
    private int rowDelay = NONE;
    private int valueDelay = NONE;

    History(TieredWorld world, SplittableRandom random) {
      this.world = world;
      this.random = random;
      this.layout =
          "(k Int32, d Date, x Int64 %s, INDEX i x TYPE minmax, PROJECTION p (SELECT k % 2, sum(x) GROUP BY k % 2))"
              + " ORDER BY k %s SETTINGS ttl_only_drop_parts = "
              + random.nextInt(2)
              + ", min_bytes_for_wide_part = "
              + random.nextInt(2) * 1000000;
    }

    private String sql(String statement) throws IOException {
      log.add(statement);
      return world.sql(statement);
    }

    private void create(String name, String ttl) throws IOException {
      sql("CREATE TABLE " + name + " " + layout.replace("%s", ttl));
    }

    private void work() {
      log.add("background work");
      world.engine.runBackgroundWork();
    }

    private boolean isDue(Row row, int delay) {
      return delay != NONE && row.day + delay != 0 && row.day + delay <= today;
    }

    void run() throws IOException {
      create("t", "");
      for (int i = 0; i < STEPS; i++) {
        step();
        for (Row row : rows.values()) {
          row.mayBeGone |= isDue(row, rowDelay);
          row.mayBeCleared |= isDue(row, valueDelay);
        }
        check();
      }
      sql("ALTER TABLE t MODIFY SETTING ttl_only_drop_parts = 0");
      work();
      if (rowDelay != NONE || valueDelay != NONE) {
        sql("ALTER TABLE t MATERIALIZE TTL SETTINGS mutations_sync = 1");
      }
      check()
          .forEach(
              (key, value) -> {
                Row row = rows.get(key);
                assertThat(isDue(row, rowDelay)).as("row %s is due", key).isFalse();
                assertThat(value != 0 && isDue(row, valueDelay)).as("x = %s is due", key).isFalse();
              });
    }

    private void step() throws IOException {
      int delay = 3 * random.nextInt(4);
      String how =
          List.of("materialize_ttl_after_modify = 0", "alter_sync = 0", "alter_sync = 1")
              .get(random.nextInt(3));
      switch (random.nextInt(14)) {
        case 0, 1 -> insert("t");
        case 2, 3 -> {
          log.add("two days pass");
          today += 2;
          world.time.advance(Duration.ofDays(2));
        }
        case 4 -> {
          rowDelay = delay;
          sql("ALTER TABLE t MODIFY TTL d + %s SETTINGS %s".formatted(delay, how));
        }
        case 5 -> {
          valueDelay = delay;
          sql("ALTER TABLE t MODIFY COLUMN x Int64 TTL d + %s SETTINGS %s".formatted(delay, how));
        }
        case 6 -> removeRule();
        case 7 -> update();
        case 8 -> sql("OPTIMIZE TABLE t FINAL");
        case 9 -> work();
        case 10 -> sql("KILL MUTATION WHERE command LIKE '%MATERIALIZE TTL%'");
        case 11 -> takeFromShorterTtl();
        case 12 -> {
          sql("ALTER TABLE t DETACH PARTITION ALL");
          removeRule();
          sql("ALTER TABLE t ATTACH PARTITION ID 'all'");
        }
        default -> {
          log.add("restart");
          world.reopen();
        }
      }
    }

    private void insert(String table) throws IOException {
      List<String> values = new ArrayList<>();
      for (int i = random.nextInt(3); i >= 0; i--) {
        Row row = new Row();
        row.day = random.nextInt(8) == 0 ? 0 : today + random.nextInt(-3, 6);
        int key = rows.size() + 1;
        rows.put(key, row);
        values.add("(%s, %s, %s)".formatted(key, row.day, key));
      }
      sql("INSERT INTO " + table + " VALUES " + String.join(", ", values));
    }

    private void removeRule() throws IOException {
      if (rowDelay != NONE && random.nextBoolean()) {
        rowDelay = NONE;
        sql("ALTER TABLE t REMOVE TTL");
      } else if (valueDelay != NONE) {
        valueDelay = NONE;
        sql("ALTER TABLE t MODIFY COLUMN x REMOVE TTL");
      }
    }

    /** The mutation stays pending. */
    private void update() throws IOException {
      int rest = random.nextInt(2);
      int day = today + random.nextInt(-1, 12);
      rows.forEach((key, row) -> row.day = key % 2 == rest ? day : row.day);
      sql(
          "ALTER TABLE t UPDATE d = %s WHERE k %% 2 = %s SETTINGS mutations_sync = 0"
              .formatted(day, rest));
    }

    /** The parts come with the times of other rules, which no merge has carried out. */
    private void takeFromShorterTtl() throws IOException {
      create("u", "TTL d - 100");
      int way = random.nextInt(3);
      if (way == 0) {
        rows.values().forEach(row -> row.mayBeGone = true);
      }
      insert("u");
      switch (way) {
        case 0 -> sql("ALTER TABLE t REPLACE PARTITION ID 'all' FROM u");
        case 1 -> sql("ALTER TABLE t ATTACH PARTITION ID 'all' FROM u");
        default -> sql("ALTER TABLE u MOVE PARTITION ID 'all' TO TABLE t");
      }
      sql("DROP TABLE u SYNC");
    }

    /** Returns x by the key. The index and the projection must agree with it. */
    private Map<Integer, Integer> check() throws IOException {
      Map<Integer, Integer> found = new TreeMap<>();
      for (String line : world.sql("SELECT k, x FROM t").lines().toList()) {
        String[] fields = line.split(" ", -1);
        assertThat(found.put(Integer.valueOf(fields[0]), Integer.valueOf(fields[1]))).isNull();
      }
      rows.forEach(
          (key, row) -> {
            if (!found.containsKey(key)) {
              assertThat(row.mayBeGone).as("row %s may be gone", key).isTrue();
            } else {
              assertThat(found.get(key))
                  .as("x of row %s", key)
                  .isIn(key, row.mayBeCleared ? 0 : key);
            }
          });
      assertThat(world.sql("SELECT count() FROM t WHERE x = 0"))
          .isEqualTo(String.valueOf(found.values().stream().filter(x -> x == 0).count()));
      assertThat(world.sql("SELECT sum(s) FROM (SELECT k % 2, sum(x) s FROM t GROUP BY k % 2)"))
          .isEqualTo(String.valueOf(found.values().stream().mapToInt(x -> x).sum()));
      return found;
    }
  }
}
