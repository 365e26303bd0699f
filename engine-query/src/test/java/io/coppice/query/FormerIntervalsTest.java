package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The release ba281d02 counted intervals of months from the year 0. It wrote {@code
 * intervals.tar.gz}: a table {@code p} of 1,000 days from 2023-01-01, partitioned by 18 months.
 */
class FormerIntervalsTest {
  @Test
  void partitionsWithTheFormerValuesHideNoRow(@TempDir Path directory) throws Exception {
    Path archive = Path.of(getClass().getResource("/releases/ba281d02/intervals.tar.gz").toURI());
    Process tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", directory.toString()).start();
    assertThat(tar.waitFor()).isZero();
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
}
