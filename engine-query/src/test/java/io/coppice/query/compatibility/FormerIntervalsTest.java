package io.coppice.query.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.query.Session;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The release ba281d02 counted intervals of months from the year 0. It wrote {@code
 * intervals.tar.gz}: a table {@code p} of 1,000 days from 2023-01-01, partitioned by 18 months. In
 * {@code interval-keys.tar.gz}, {@code k} is sorted by that term, {@code i} has it in an index and
 * two projections, and {@code z} has 200 minutes in Kolkata, sorted by intervals of 20.
 */
class FormerIntervalsTest {
  @Test
  void partitionsWithTheFormerValuesHideNoRow(@TempDir Path directory) throws Exception {
    unpack("intervals", directory);
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      String term = "toStartOfInterval(d, INTERVAL 18 MONTH)";
      assertThat(session.query(Long.class, "SELECT count() FROM p WHERE d = '2024-03-10'"))
          .containsExactly(1L);
      assertThat(
              session.query(
                  Long.class,
                  "SELECT count() FROM p WHERE "
                      + term
                      + " = '2023-01-01' SETTINGS force_index_by_date = 1"))
          .containsExactly(547L);
      assertThat(
              session.query(Long.class, "SELECT count() FROM p GROUP BY " + term + " ORDER BY 1"))
          .containsExactly(453L, 547L);
    }
  }

  @Test
  @Tag("extended")
  void keysIndexesAndProjectionsWithTheFormerValuesHideNoRow(@TempDir Path directory)
      throws Exception {
    unpack("interval-keys", directory);
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      String term = "toStartOfInterval(d, INTERVAL 18 MONTH)";
      for (int copies = 1; copies <= 2; copies++) {
        for (String table : List.of("k", "i")) {
          String count = "SELECT count() FROM " + table;
          assertThat(session.query(Long.class, count + " WHERE " + term + " = '2023-01-01'"))
              .containsExactly(547L * copies);
          assertThat(session.query(Long.class, count + " WHERE d = '2024-03-10' AND x = 4"))
              .containsExactly((long) copies);
          assertThat(session.query(Long.class, count + " GROUP BY " + term + " ORDER BY 1"))
              .containsExactly(453L * copies, 547L * copies);
          assertThat(
                  session.query(
                      Integer.class,
                      "CHECK TABLE " + table + " SETTINGS check_query_single_value_result = 1"))
              .containsExactly(1);
          session.execute("INSERT INTO %s SELECT * FROM %1$s".formatted(table)).close();
          session.execute("OPTIMIZE TABLE " + table + " FINAL").close();
        }
      }
      assertThat(
              session.query(
                  Long.class,
                  "SELECT count() FROM z WHERE toStartOfInterval(t, INTERVAL 20 MINUTE) = toDateTime(1700004000)"))
          .containsExactly(20L);
    }
  }

  @Test
  void keysWhoseValuesHaveNotChangedStillChooseGranules(@TempDir Path directory) throws Exception {
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      for (String type : List.of("DateTime", "DateTime('Europe/Berlin')")) {
        session
            .execute(
                "CREATE OR REPLACE TABLE t (t "
                    + type
                    + ") ENGINE = MergeTree ORDER BY toStartOfInterval(t, INTERVAL 20 MINUTE)"
                    + " SETTINGS index_granularity = 10 AS SELECT 1700000400 + number * 60 FROM numbers(200)")
            .close();
        assertThat(
                session.query(
                    Long.class,
                    "SELECT count() FROM t WHERE toStartOfInterval(t, INTERVAL 20 MINUTE) = toDateTime(1700004000)"
                        + " SETTINGS max_rows_to_read = 50"))
            .containsExactly(20L);
      }
    }
  }

  private void unpack(String name, Path directory) throws Exception {
    Path archive =
        Path.of(getClass().getResource("/releases/ba281d02/" + name + ".tar.gz").toURI());
    Process tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", directory.toString()).start();
    assertThat(tar.waitFor()).isZero();
  }
}
