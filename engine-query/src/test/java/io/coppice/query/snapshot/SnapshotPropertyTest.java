package io.coppice.query.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.query.snapshot.SnapshotWorld.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Queries and INSERT SELECT run beside each change of {@code snapshot-changes.sql}. A statement in
 * whose middle a change runs gives the answer from before it. One that races with the change gives
 * that or the answer from after it. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
class SnapshotPropertyTest {
  /** The routes to the rows of the table t. */
  private static final List<String> ROUTES =
      List.of(
          "t",
          "merged",
          "spread",
          "merge('^t$')",
          "cluster(c, default, t)",
          "(SELECT k, v FROM t ORDER BY k)",
          "(SELECT k, v FROM t SETTINGS max_threads = 1)",
          "(SELECT k, v FROM t WHERE k IN (SELECT k FROM t))",
          "t AS a SEMI LEFT JOIN (SELECT k FROM t) AS b USING (k)",
          "(SELECT k, v FROM t WHERE v >= 0 SETTINGS select_sequential_consistency = 1)");

  private static final List<String> OTHER_READS =
      List.of(
          sums("u"),
          sums("log"),
          sums("to_log"),
          sums("memory"),
          sums("joined"),
          sums("direct"),
          sums("plain"),
          sums("isolated"),
          "SELECT count() FROM t",
          "SELECT max(k) FROM t",
          "SELECT sum(cityHash64(toString(tuple(*)))) FROM t",
          "SELECT sum(x) FROM (SELECT p, sum(k) AS x FROM t GROUP BY p)",
          "SELECT sum(joinGet('joined', 'v', toUInt32(number))) FROM numbers(2000)");

  private SnapshotWorld world;
  private Random random;
  private final AtomicInteger answerIds = new AtomicInteger();
  private final AtomicInteger answered = new AtomicInteger();
  private int keys;

  private static String sums(String from) {
    return "SELECT toString((count(), sum(k), sum(toFloat64(v)))) FROM " + from;
  }

  private static List<String> changes() throws IOException {
    try (InputStream in = SnapshotPropertyTest.class.getResourceAsStream("/snapshot-changes.sql")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("--"))
          .toList();
    }
  }

  @Test
  void theChangesHaveEveryCommandOfAlter() throws IOException {
    // The first two change no active part. The third needs two shards, and is a DROP on this one.
    Set<Class<?>> covered =
        new HashSet<>(
            List.of(
                Alter.FetchPartition.class,
                Alter.ForgetPartition.class,
                Alter.MovePartitionToShard.class));
    for (String line : changes()) {
      for (String step : line.split("; ")) {
        if (step.contains("ALTER")) {
          ((Alter) Parser.statement(step.substring(step.indexOf("ALTER"))))
              .commands()
              .forEach(command -> covered.add(command.getClass()));
        }
      }
    }
    assertThat(covered).contains(Alter.Command.class.getPermittedSubclasses());
  }

  @Test
  @Tag("extended")
  void eachAnswerIsThatOfOneMoment() throws Exception {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long seed = Seeds.seed();
    for (; seed < Seeds.seed() + Seeds.count(3) || System.nanoTime() < end; seed++) {
      random = new Random(seed);
      keys = 0;
      List<String> lines = new ArrayList<>(changes());
      Collections.shuffle(lines, random);
      try (SnapshotWorld opened =
          new SnapshotWorld(Kind.values()[Math.floorMod(seed, 3)], random)) {
        world = opened;
        for (String line : lines.subList(0, Sweep.size(8, lines.size()))) {
          try {
            runLine(line);
          } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("-Dcoppice.seed=" + seed + ", " + world.kind + ": " + line, e);
          }
        }
      }
    }
    System.out.println(
        (seed - Seeds.seed()) + " seeds from " + Seeds.seed() + ", " + answered + " answers");
    assertThat(answered).hasPositiveValue();
  }

  private void runLine(String line) throws Exception {
    if (line.startsWith("plain: ") && world.kind == Kind.REPLICATED) {
      return;
    }
    world.run(filled("INSERT INTO t $rows"), filled("INSERT INTO u $rows"));
    for (String step : line.replace("plain: ", "").split("; ")) {
      boolean atomic =
          !step.startsWith("~") && !(step.startsWith("^") && world.kind == Kind.REPLICATED);
      check(filled(step.replaceFirst("^[~^]", "")), atomic);
    }
  }

  private String filled(String sql) {
    keys += 10;
    return sql.replace(
            "$rows",
            "SELECT number, number % 2, number / 2, toString(number), number FROM numbers($id, 8)")
        .replace("$id", Integer.toString(keys))
        .replace("$table", world.definition());
  }

  private String pick(List<String> among) {
    return among.get(random.nextInt(among.size()));
  }

  private void check(String change, boolean atomic) throws Exception {
    // Its first two values are the same sums by two routes. The outer read opens after the change.
    String query =
        "SELECT concatWithSeparator('|', (%s), toString((count(), sum(k), sum(toFloat64(v)))), toString((SELECT %%s)), toString((%s)), toString((%s))) AS answer FROM (SELECT k, v FROM %s)"
            .formatted(sums(pick(ROUTES)), pick(OTHER_READS), pick(OTHER_READS), pick(ROUTES));
    // A query without subqueries has a kept plan.
    String racing =
        random.nextBoolean()
            ? query.formatted("0")
            : "SELECT toString(sum(cityHash64(toString(tuple(*))))) AS answer FROM t";
    boolean storing = random.nextBoolean();
    String before = answer(query.formatted("0"), false);
    Set<String> moments = new HashSet<>(List.of(answer(racing, false)));
    AtomicBoolean done = new AtomicBoolean();
    Future<Set<String>> raced =
        world.start(
            () -> {
              Set<String> seen = new HashSet<>();
              for (int i = 0; i < 200 && !done.get(); i++) {
                seen.add(answer(racing, storing && i % 8 == 7));
              }
              return seen;
            });
    Callable<String> changing = () -> world.run("SET mutations_sync = 2", change);
    try {
      // Without a statement around the change, nothing keeps the old files for the racing one.
      if (random.nextInt(3) == 0) {
        changing.call();
      } else {
        assertThat(world.during(() -> answer(query.formatted("beside()"), storing), changing))
            .as("%s inside %s", change, query)
            .isEqualTo(before);
      }
    } finally {
      done.set(true);
      SnapshotWorld.await(raced);
    }
    moments.add(answer(racing, false));
    if (atomic) {
      assertThat(raced.get()).as("%s beside %s", change, racing).isSubsetOf(moments);
    }
  }

  /** The answer of a query, which may go through a table; "absent" while a table has no name. */
  private String answer(String query, boolean stored) throws IOException {
    int id = answerIds.incrementAndGet();
    try {
      String answer =
          stored
              ? world.run(
                  "INSERT INTO answers SELECT " + id + ", answer FROM (" + query + ")",
                  "SELECT answer FROM answers WHERE id = " + id)
              : world.run(query);
      String[] values = answer.split("\\|");
      if (values.length > 1) {
        assertThat(values[1]).as("the second route in %s", query).isEqualTo(values[0]);
      }
      answered.incrementAndGet();
      return answer;
    } catch (EngineException e) {
      if (e.code() == ErrorCode.UNKNOWN_TABLE && e.getMessage().contains("default.u ")) {
        return "absent";
      }
      throw e.within(query);
    }
  }
}
