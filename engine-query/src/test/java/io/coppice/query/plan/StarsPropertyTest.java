package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The rules for joins and the estimates change no result, in either mode and in a kept plan with
 * other constants. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class StarsPropertyTest {
  private static final List<String> MODES =
      List.of("join_use_nulls = 0", "join_use_nulls = 1", "standard_sql = 1");

  /** For each rule, what it adds to the text of a plan. */
  private static final Map<String, String> SIGNS =
      Map.of(
          "inner join",
          "Type: inner",
          "semi join for EXISTS",
          "semi[^\n]*\n[^\n]*subquery \\d",
          "semi join for IN",
          "member of subquery",
          "early groups",
          "partial 0",
          "shared rows",
          "Rows of an earlier use");

  private static final String LAST_JOIN = "(?s)\\A(?>.*?Type: )";

  private Engine engine;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(2));
    for (String table : RandomStars.TABLES) {
      new Session(engine).update(table);
    }
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private Session session(String mode, boolean optimizing) throws IOException {
    Session session = new Session(engine);
    session.update(
        "SET query_plan_enable_optimizations = %s, use_statistics = %<s, coppice_use_plan_cache = %<s, %s"
            .formatted(optimizing ? 1 : 0, mode));
    return session;
  }

  private String text(Session session, String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query);
  }

  @Test
  void theRowsAreThoseOfThePlanAsItIsWritten() throws IOException {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long last = Seeds.seed() + Seeds.count(Sweep.size(45, 900));
    List<String> wrong = new ArrayList<>();
    long seed = Seeds.seed();
    for (; (seed < last || System.nanoTime() < end) && wrong.size() < 5; seed++) {
      String mode = MODES.get(Math.floorMod(seed, MODES.size()));
      String shape = new RandomStars(seed, mode.startsWith("standard")).query();
      // Two constants that give one plan would become its parameter.
      for (String constant : List.of("4", "3", seed % 2 == 0 ? "0" : "1")) {
        String query = shape.replace("?", constant);
        try {
          List<String> expected = text(session(mode, false), query).lines().sorted().toList();
          try (SmallThresholds small = SmallThresholds.draw(seed)) {
            assertThat(text(session(mode, true), query).lines().sorted().toList())
                .isEqualTo(expected);
          }
        } catch (RuntimeException | AssertionError e) {
          wrong.add("seed %s, %s: %s%n%.400s".formatted(seed, mode, query, e));
          break;
        }
      }
    }
    System.out.printf("%s shapes from seed %s%n", seed - Seeds.seed(), Seeds.seed());
    assertThat(wrong).isEmpty();
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
  }

  @Test
  void theQueriesReachEachRuleInEachMode() throws IOException {
    for (String mode : MODES) {
      Set<String> missing = new HashSet<>(SIGNS.keySet());
      missing.addAll(List.of("empty branch", "late left join", "join filter"));
      for (long seed = Seeds.FIXED; seed < Seeds.FIXED + 500 && !missing.isEmpty(); seed++) {
        String query =
            "EXPLAIN ANALYZE "
                + new RandomStars(seed, mode.startsWith("standard")).query().replace("?", "1");
        String written = text(session(mode, false), query);
        try (SmallThresholds small = SmallThresholds.draw(seed)) {
          String plan = text(session(mode, true), query);
          boolean filtered =
              missing.contains("join filter")
                  && !plan.contains("member of subquery")
                  && rowsOfReads(plan)
                      < rowsOfReads(
                          text(session(mode + ", enable_join_runtime_filters = 0", true), query));
          missing.removeIf(
              rule ->
                  switch (rule) {
                    case "empty branch" ->
                        query.contains("branch")
                            && count("ReadFrom", plan) < count("ReadFrom", written);
                    case "late left join" ->
                        !query.contains("branch")
                            && count(LAST_JOIN + "inner", written) > 0
                            && count(LAST_JOIN + "(left|right) . Strictness: all", plan) > 0;
                    case "join filter" -> filtered;
                    default -> count(SIGNS.get(rule), plan) > count(SIGNS.get(rule), written);
                  });
        }
      }
      assertThat(missing).as(mode).isEmpty();
    }
  }

  /** No setting turns subtotals off, so each set is compared with a GROUP BY of its own. */
  @Test
  void eachGroupingSetHasTheGroupsOfItsOwnQuery() throws IOException {
    List<String> keys = List.of("k", "x", "n", "s", "c");
    String select = "SELECT %s, count(), sum(price), uniqExact(id %% 9) FROM facts GROUP BY %s";
    Session session = session("group_by_use_nulls = 1", true);
    for (long seed = Seeds.seed(); seed < Seeds.seed() + Seeds.count(Sweep.size(12, 200)); seed++) {
      Random random = new Random(seed * 0x9E3779B97F4A7C15L);
      List<List<String>> sets =
          new ArrayList<>(
              Stream.generate(() -> keys.stream().filter(any -> random.nextBoolean()).toList())
                  .limit(1 + random.nextInt(20))
                  .toList());
      sets.add(random.nextInt(sets.size()), keys);
      List<String> expected = new ArrayList<>();
      List<String> written = new ArrayList<>();
      for (List<String> set : sets) {
        String by = "(" + String.join(", ", set) + ")";
        List<String> shown = keys.stream().map(key -> set.contains(key) ? key : "NULL").toList();
        text(session, select.formatted(String.join(", ", shown), by))
            .lines()
            .forEach(expected::add);
        written.add(by);
      }
      String query =
          select.formatted(
              String.join(", ", keys), "GROUPING SETS (" + String.join(", ", written) + ")");
      try (SmallThresholds small = SmallThresholds.drawIfOdd(seed)) {
        assertThat(text(session, query).lines().sorted().toList())
            .as("seed %d: %s", seed, query)
            .isEqualTo(expected.stream().sorted().toList());
      }
    }
  }

  private static long rowsOfReads(String plan) {
    return Pattern.compile("I/O: rows (\\d+) ·")
        .matcher(plan)
        .results()
        .mapToLong(one -> Long.parseLong(one.group(1)))
        .sum();
  }

  private static long count(String sign, String plan) {
    return Pattern.compile(sign).matcher(plan).results().count();
  }
}
