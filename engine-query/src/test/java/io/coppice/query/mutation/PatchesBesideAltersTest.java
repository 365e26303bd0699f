package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random lightweight UPDATEs, mutations and ALTERs pile up on parts while merges are stopped. The
 * rows must then be those of a table that carried out each statement at once.
 */
@Tag("sweep")
@Tag("extended")
class PatchesBesideAltersTest {
  private static Engine open(SimDisk disk) {
    return Engine.open(EngineConfig.on(disk).withThreads(1).withBackgroundThreads(0));
  }

  private static String sql(Engine engine, String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  @Test
  void patchesAndAltersReachAPartInTheirOrder() throws IOException {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(Sweep.size(12, 200)); seed++) {
      List<String> history = new ArrayList<>();
      try {
        run(seed, history);
      } catch (EngineException | AssertionError e) {
        throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e + " after " + history, e);
      }
    }
  }

  private static void run(long seed, List<String> history) throws IOException {
    Random random = new Random(seed);
    SimDisk disk = new SimDisk(seed);
    List<String> columns = new ArrayList<>(List.of("a", "b", "c", "d"));
    try (Engine engine = open(disk)) {
      for (String table : List.of("piled", "prompt")) {
        sql(
            engine,
            "CREATE TABLE %s (id UInt32, a UInt32, b UInt32, c UInt32, d UInt32) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, add_minmax_index_for_numeric_columns = 1, index_granularity = 2, min_bytes_for_wide_part = %s"
                .formatted(table, seed % 2 * 1_000_000));
        sql(
            engine,
            "INSERT INTO %s SELECT number, number + 10, number + 20, number + 30, number + 40 FROM numbers(9)"
                .formatted(table));
      }
      sql(engine, "SYSTEM STOP MERGES piled");
      for (int step = 0; step < 8; step++) {
        String statement = statement(random, columns, step);
        history.add(statement);
        sql(engine, statement.formatted("piled") + " SETTINGS alter_sync = 0, mutations_sync = 0");
        sql(engine, statement.formatted("prompt") + " SETTINGS mutations_sync = 1");
        sql(engine, "OPTIMIZE TABLE prompt FINAL");
      }
    }
    try (Engine engine = open(disk)) {
      sql(engine, "ALTER TABLE piled DELETE WHERE id = 100 SETTINGS mutations_sync = 1");
      String rows = sql(engine, "SELECT * FROM prompt ORDER BY id");
      assertThat(sql(engine, "SELECT * FROM piled ORDER BY id")).isEqualTo(rows);
      for (String column : columns) {
        String search = "SELECT id FROM %s WHERE " + column + " BETWEEN 15 AND 35 ORDER BY id";
        assertThat(sql(engine, search.formatted("piled")))
            .isEqualTo(sql(engine, search.formatted("prompt") + " SETTINGS use_skip_indexes = 0"));
      }
      sql(engine, "OPTIMIZE TABLE piled FINAL");
      assertThat(sql(engine, "SELECT * FROM piled ORDER BY id")).isEqualTo(rows);
    }
  }

  /** A patch would not see the values of a waiting mutation, so those only delete rows. */
  private static String statement(Random random, List<String> columns, int step) {
    Collections.shuffle(columns, random);
    String one = columns.get(0);
    String other = columns.get(1);
    String fresh = "n" + step;
    switch (random.nextInt(9)) {
      case 0 -> {
        columns.set(0, fresh);
        return "ALTER TABLE %s RENAME COLUMN " + one + " TO " + fresh;
      }
      case 1 -> {
        columns.set(1, fresh);
        return "ALTER TABLE %%s RENAME COLUMN %s TO %s, RENAME COLUMN %s TO %1$s"
            .formatted(one, fresh, other);
      }
      case 2 -> {
        return "ALTER TABLE %s MODIFY COLUMN " + one + " Int64";
      }
      case 3 -> {
        return "ALTER TABLE %%s DROP COLUMN %s, ADD COLUMN %1$s UInt32 DEFAULT 21".formatted(one);
      }
      case 4 -> {
        return "ALTER TABLE %s DELETE WHERE id = " + random.nextInt(9);
      }
      case 5 -> {
        return "ALTER TABLE %s CLEAR COLUMN " + one;
      }
      default -> {
        return "UPDATE %%s SET %s = %s + %s WHERE id > %s"
            .formatted(one, other, step, random.nextInt(8));
      }
    }
  }
}
