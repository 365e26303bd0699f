package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * No {@link Threshold} changes an answer or the bytes of a part, and each is crossed. A new one may
 * need a query in {@code thresholds.sql}. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class ThresholdsTest {
  private static final List<String> MERGES =
      List.of(
          "OPTIMIZE TABLE t FINAL DEDUPLICATE BY run, few, id",
          "OPTIMIZE TABLE r FINAL",
          "OPTIMIZE TABLE states FINAL");
  private static final String PARTS =
      "SELECT table, name, hash_of_all_files FROM system.parts WHERE active";
  private static final String BACKGROUND = "the background work";

  /** They come last, because the thresholds choose between patches and rewritten parts. */
  private static final List<String> CHANGES =
      List.of(
          "UPDATE u SET wide = id WHERE id % 3 = 0",
          "DELETE FROM u WHERE id % 11 = 2",
          "SELECT id, wide, s FROM u",
          "BEGIN",
          "UPDATE u SET s = 'new' WHERE id % 4 = 0",
          "DELETE FROM u WHERE id = 14",
          "SELECT id, s FROM u",
          "COMMIT",
          "SELECT * FROM u WHERE id < 500",
          BACKGROUND,
          "SELECT * FROM u WHERE id >= 0");

  @Test
  void smallThresholdsAreAllCrossedAndChangeNothing() throws IOException, URISyntaxException {
    List<String> script =
        new ArrayList<>(
            Files.readAllLines(Path.of(getClass().getResource("/thresholds.sql").toURI())));
    script.removeIf(line -> line.isBlank() || line.startsWith("--"));
    script.addAll(MERGES);
    script.add(PARTS);
    script.addAll(CHANGES);
    Map<String, List<String>> expected = new HashMap<>();
    assertThat(differences(script, 1, expected)).isEmpty();

    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    int count = Seeds.count(Sweep.size(5, 40));
    Set<Threshold> uncrossed = EnumSet.allOf(Threshold.class);
    int done = 0;
    for (;
        done < count || System.nanoTime() < end || (!uncrossed.isEmpty() && done < 200);
        done++) {
      long seed = Seeds.seed() + done;
      try (SmallThresholds small = SmallThresholds.draw(seed)) {
        assertThat(differences(script, 1 + Math.floorMod(seed, 3), expected))
            .as("seed %d", seed)
            .isEmpty();
        small.crossed().forEach(uncrossed::remove);
      }
    }
    System.out.printf("ThresholdsTest: %s seeds from %s%n", done, Seeds.seed());
    assertThat(uncrossed).as("no statement crosses %s", uncrossed).isEmpty();
  }

  /** Runs the script in a new engine. A query without an expected answer records its own. */
  private static List<String> differences(
      List<String> script, int threads, Map<String, List<String>> expected) throws IOException {
    List<String> wrong = new ArrayList<>();
    try (Engine engine =
        Engine.open(
            EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(threads))) {
      Session session = new Session(engine);
      for (String sql : script) {
        try {
          if (sql.startsWith("SELECT")) {
            Stream<String> lines = Texts.tsv(session, engine.allocator(), sql).lines();
            List<String> rows = (Texts.isOrdered(sql) ? lines : lines.sorted()).toList();
            assertThat(rows).isNotEmpty();
            if (!rows.equals(expected.computeIfAbsent(sql, any -> rows))) {
              assertThat(rows).containsExactlyElementsOf(expected.get(sql));
            }
          } else if (sql.equals(BACKGROUND)) {
            engine.runBackgroundWork();
          } else {
            session.update(sql);
          }
        } catch (RuntimeException | AssertionError e) {
          wrong.add("%n%s%n%.1500s".formatted(sql, Throwables.getStackTrace(e)));
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    return wrong;
  }
}
