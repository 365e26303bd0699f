package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Inserts of every kind run against random DDL, and each acknowledged row ends up once in each
 * place where it belongs. {@code -Dcoppice.minutes=N} goes on with further seeds for so long.
 */
@Tag("sweep")
@Tag("extended")
class DdlLedgerTest {
  private static final long SEED = Seeds.seed();
  private static final Logger LOG = Logger.getLogger("io.coppice");

  @BeforeAll
  static void beQuiet() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void speakAgain() {
    LOG.setLevel(null);
  }

  @Test
  void eachAcknowledgedRowIsOnceInEachPlace() throws Exception {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long seed = SEED;
    long rows = 0;
    List<AssertionError> failures = new ArrayList<>();
    while (seed < SEED + Seeds.count(Sweep.size(6, 24)) || System.nanoTime() < end) {
      try (LedgerWorld world = new LedgerWorld(seed)) {
        world.run(Sweep.size(20, 30));
        rows += world.check();
      } catch (RuntimeException | AssertionError | ExecutionException e) {
        failures.add(new AssertionError("-Dcoppice.seed=" + seed + ": " + e, e));
        System.out.println(failures.get(failures.size() - 1).getMessage());
      }
      seed++;
    }
    System.out.println((seed - SEED) + " seeds, " + rows + " acknowledged rows");
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
    assertThat(rows).isPositive();
  }

  @Test
  void rowsThatMissAViewOrPassItTwiceAreCaught() throws IOException {
    for (String fault :
        List.of(
            "DETACH VIEW db.feed",
            "CREATE MATERIALIZED VIEW db.twin TO db.log AS SELECT id, v FROM db.live")) {
      try (LedgerWorld world = new LedgerWorld(SEED)) {
        world.ddl(fault);
        world.insertDirectly();
        assertThatThrownBy(world::check).hasMessageContaining("in the tables of log");
      }
    }
  }
}
