package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random queries with WITH FILL, set operations and correlated subqueries beside 26.7. */
@Tag("peer")
class SelectFormsPeerTest {
  @TempDir Path directory;
  private Random random;

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Up to six rows of small numbers; {@code id} is unique, and {@code b} may be NULL. */
  private String rows() {
    String hash = "cityHash64(number, " + random.nextInt(1000) + ", %s) %% %s";
    return "(SELECT toUInt8(number + 1) AS id, toInt32(%s) AS a, nullIf(toInt16(%s), 5) AS b, toInt64(%s) AS c FROM numbers(%s))"
        .formatted(
            hash.formatted(1, 12), hash.formatted(2, 6), hash.formatted(3, 4), random.nextInt(7));
  }

  private String fill(String column, boolean alone) {
    int sign = random.nextInt(4) == 0 ? -1 : 1;
    int from = random.nextInt(6);
    int to = from + random.nextInt(9);
    boolean stale = alone && random.nextInt(4) == 0;
    return column
        + (sign < 0 ? " DESC" : "")
        + " WITH FILL"
        + (stale ? "" : pick("", " FROM " + (sign < 0 ? to : from)))
        + pick("", " TO " + (sign < 0 ? from : to))
        + pick("", " STEP " + sign * random.nextInt(1, 4))
        + (stale ? " STALENESS " + sign * random.nextInt(1, 5) : "");
  }

  private String filled() {
    String order =
        switch (random.nextInt(5)) {
          case 0 -> "c, " + fill("a", true);
          case 1 -> fill("a", false) + ", " + fill("c", false);
          // Behind a NULL, 26.7 adds the last row before TO once more.
          case 2 -> fill("b", true).replaceAll(" (TO|STALENESS) \\S+", "");
          default -> fill("a", true);
        };
    // Before the first row of a series, 26.7 interpolates from the series before it.
    boolean crossesSeries = order.startsWith("c, ") && order.contains("FROM");
    return "SELECT id * 10 AS v, a, b, c FROM %s ORDER BY %s, id %s"
        .formatted(
            rows(),
            order,
            crossesSeries ? "" : pick("", "", "INTERPOLATE (v)", "INTERPOLATE (v AS v + 1)"));
  }

  private String sets() {
    StringBuilder all = new StringBuilder("SELECT b % 3 AS x, c % 2 FROM " + rows());
    for (int more = random.nextInt(1, 4); more > 0; more--) {
      all.append(pick(" UNION", " INTERSECT", " EXCEPT")).append(pick(" ALL", " DISTINCT"));
      all.append(" SELECT ").append(pick("a", "b")).append(" % 3, c % 2 FROM ").append(rows());
    }
    return "SELECT * FROM (" + all + ") ORDER BY ALL";
  }

  private String correlated() {
    String condition =
        pick("i.c = o.c", "i.b = o.b", "i.c + 1 = o.a", "i.a < o.a", "(i.c = o.c OR i.id = o.id)")
            + pick("", " AND i.a > 3", " AND i.id != o.id", " AND o.c > 0");
    String from = " FROM " + rows() + " AS i WHERE " + condition + ")";
    // 26.7 counts an inner row once for each outer row with equal values, so only distinct ones are
    // added.
    String value =
        pick(
            "EXISTS (SELECT 1" + from,
            "NOT EXISTS (SELECT 1" + from,
            "(SELECT " + pick("max(i.b)", "sum(DISTINCT i.a) * 2", "avg(i.id)") + from + " > 2");
    String outer = rows() + " AS o";
    return pick(
        "SELECT o.id, " + value + " FROM " + outer + " ORDER BY o.id",
        "SELECT o.id FROM " + outer + " WHERE o.a != 3 AND " + value + " ORDER BY o.id");
  }

  @Test
  void randomQueriesGiveTheSameRows() throws IOException {
    long first = Seeds.seed();
    List<String> unlike = new ArrayList<>();
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (long seed = first; seed < first + Seeds.count(400, 4000); seed++) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        String sql = seed % 4 < 2 ? filled() : seed % 4 == 2 ? sets() : correlated();
        String theirs = peer.text(sql).strip();
        String ours =
            Texts.tsv(session, engine.allocator(), sql + pick("", " SETTINGS max_block_size = 2"));
        if (!ours.strip().equals(theirs)) {
          unlike.add(
              "seed %s: %s%n theirs: %s%n ours:   %s"
                  .formatted(seed, sql, theirs.lines().toList(), ours.lines().toList()));
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    unlike.forEach(System.out::println);
    assertThat(unlike.size()).as("queries that differ").isZero();
  }
}
