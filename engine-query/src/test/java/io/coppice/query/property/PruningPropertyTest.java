package io.coppice.query.property;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Keys and indexes never change an answer. For random tables with awkward values, {@code WHERE c}
 * finds the rows that {@code countIf(c)} counts, also after ALTERs, mutations and detaching. A
 * DELETE removes the rows that its condition finds in the session's zone, and MATERIALIZED columns
 * stay what their expressions give.
 */
@Tag("sweep")
@Tag("extended")
class PruningPropertyTest {
  private static final long FIRST = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(20, 150), 300);
  private static final int MAX_FAILURES = 12;
  private static final List<String> ZONES =
      List.of("UTC", "UTC", "UTC", "UTC", "Asia/Dubai", "America/New_York");

  @TempDir Path directory;

  private int compared;
  private int refused;

  @Test
  void keysAndIndexesNeverChangeAnAnswer() throws IOException {
    List<String> failures = new ArrayList<>();
    EngineConfig config =
        EngineConfig.at(directory)
            .withBackgroundThreads(0)
            .withThreads(1)
            .withDurability(Durability.FAST);
    try (Engine engine = Engine.open(config)) {
      for (long seed = FIRST; seed < FIRST + SEEDS && failures.size() < MAX_FAILURES; seed++) {
        Run run = new Run(engine, seed);
        try (SmallThresholds small = SmallThresholds.drawIfOdd(seed)) {
          run.log.add("-- " + small);
          run.all();
        } catch (AssertionError | RuntimeException e) {
          failures.add(
              "-Dcoppice.seed=%s -Dcoppice.count=1\n%s;\n%s\n"
                  .formatted(seed, String.join(";\n", run.log), described(e)));
          System.out.println("failed: seed " + seed);
        }
        new Session(engine).execute("DROP TABLE IF EXISTS t").close();
      }
    }
    System.out.printf("%s conditions compared, %s not valid for their types%n", compared, refused);
    assertThat(String.join("\n", failures)).isEmpty();
    assertThat(compared).as("most conditions are valid").isGreaterThan(2 * refused);
  }

  private static String described(Throwable failure) {
    if (failure instanceof AssertionError) {
      return failure.getMessage().replaceAll("\\s*\n\\s*", " ");
    }
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return "threw " + failure + " at " + Arrays.stream(cause.getStackTrace()).limit(6).toList();
  }

  /** One table from its creation on. */
  private final class Run {
    final List<String> log = new ArrayList<>();
    private final Engine engine;
    private final Session session;
    private final Random random;
    private final RandomTable table;

    Run(Engine engine, long seed) {
      this.engine = engine;
      this.session = new Session(engine);
      this.random = new Random(new SplittableRandom(seed).nextLong());
      this.table = new RandomTable(random);
    }

    void all() throws IOException {
      boolean created = false;
      for (int i = 0; i < 30 && !created; i++) {
        created = attempt(table.create());
      }
      if (!created) {
        refused++;
        return;
      }
      for (int i = 1 + random.nextInt(2); i > 0; i--) {
        attempt(table.insert());
      }
      ask(5);
      for (int i = random.nextInt(3); i > 0; i--) {
        attempt("SET session_timezone = '" + ZONES.get(random.nextInt(ZONES.size())) + "'");
        change();
        ask(3);
        assertThat(
                query(
                    "SELECT countIf(NOT ("
                        + table.fresh()
                        + ")) FROM t SETTINGS session_timezone = 'UTC'"))
            .as("stale MATERIALIZED values")
            .isEqualTo("0\n");
      }
    }

    private void change() throws IOException {
      switch (random.nextInt(9)) {
        case 0 -> attempt("OPTIMIZE TABLE t FINAL");
        case 1 -> insertInUtc();
        case 2 -> update("ALTER TABLE t UPDATE " + table.assignment());
        case 3 -> update("UPDATE t SET " + table.assignment());
        case 4 -> deleteInOneBatch();
        case 5 -> alterWhileDetached();
        default -> alter();
      }
    }

    /** An INSERT computes MATERIALIZED columns in the zone of its session, as in ClickHouse. */
    private void insertInUtc() throws IOException {
      attempt(table.insert().replace(" VALUES ", " SETTINGS session_timezone = 'UTC' VALUES "));
    }

    private void update(String statement) throws IOException {
      attempt(statement + " WHERE id % 3 = " + random.nextInt(3));
      attempt("KILL MUTATION WHERE NOT is_done"); // a function of the new value may have failed
    }

    private void alter() throws IOException {
      RandomTable.Change change = table.alter();
      if (attempt(change.sql())) {
        change.taken().run();
      }
      attempt("KILL MUTATION WHERE NOT is_done"); // a new index may have failed on a value
    }

    private void alterWhileDetached() throws IOException {
      String before = query("SELECT count(), sum(id) FROM t");
      query("ALTER TABLE t DETACH PARTITION ALL");
      log.add("ALTER TABLE t DETACH PARTITION ALL");
      alter();
      log.add("ALTER TABLE t ATTACH PARTITION ALL");
      query("ALTER TABLE t ATTACH PARTITION ALL");
      assertThat(query("SELECT count(), sum(id) FROM t"))
          .as("rows attached again")
          .isEqualTo(before);
    }

    private void deleteInOneBatch() throws IOException {
      List<String> gone = new ArrayList<>(List.of("0"));
      attempt("SYSTEM STOP MERGES t");
      for (int i = 1 + random.nextInt(3); i > 0; i--) {
        String condition = table.condition();
        String delete =
            random.nextBoolean() ? "DELETE FROM t WHERE " : "ALTER TABLE t DELETE WHERE ";
        if (reference(condition).isPresent()
            && attempt(
                delete
                    + condition
                    + " SETTINGS mutations_sync = 0, lightweight_deletes_sync = 0")) {
          gone.add("ifNull(" + condition + ", 0)");
        }
      }
      String left = reference("NOT (" + String.join(" OR ", gone) + ")").orElseThrow();
      attempt("SYSTEM START MERGES t");
      engine.runBackgroundWork();
      // A part that is written anew gets its indexes built, which may fail on a value.
      if (query("SELECT count() FROM system.mutations WHERE NOT is_done").equals("0\n")) {
        assertThat(reference("1")).as("rows left").contains(left);
      }
      attempt("KILL MUTATION WHERE NOT is_done");
    }

    private void ask(int conditions) throws IOException {
      for (int i = 0; i < conditions; i++) {
        String condition = table.condition();
        Optional<String> expected = reference(condition);
        if (expected.isEmpty()) {
          refused++;
          continue;
        }
        compared++;
        same("SELECT count(), sum(cityHash64(id)) FROM t WHERE " + condition, expected.get());
        same("SELECT count() FROM t WHERE " + condition, expected.get().split("\t")[0] + "\n");
        // A hint keeps the granules of its rows, also where it fails for some.
        String hint = random.nextBoolean() ? condition : condition + " AND intDiv(1, id % 3) >= 0";
        same(
            "SELECT countIf(%1$s), sumIf(cityHash64(id), %1$s) FROM t WHERE indexHint(%2$s)"
                .formatted("ifNull(" + condition + ", 0)", hint),
            expected.get());
      }
      // Answers from the small files of parts, and rows in the order of the key.
      String column = table.column();
      String value = table.value();
      String rows = "(SELECT * FROM t LIMIT 1000)";
      String statement =
          List.of(
                  "SELECT min(%1$s), max(%1$s), count() FROM %3$s",
                  "SELECT toString(%2$s) AS v, count() FROM %3$s GROUP BY v ORDER BY v",
                  "SELECT id FROM %3$s ORDER BY %1$s, id LIMIT 7",
                  "SELECT id FROM %3$s ORDER BY %1$s DESC, id LIMIT 7")
              .get(random.nextInt(4));
      Optional<String> expected = valid(statement.formatted(column, value, rows));
      if (expected.isPresent()) {
        same(statement.formatted(column, value, "t"), expected.get());
      }
    }

    private void same(String sql, String expected) throws IOException {
      log.add(sql);
      assertThat(query(sql)).isEqualTo(expected);
      log.remove(log.size() - 1);
    }

    /** Count and checksum of the rows of a condition, found without keys and indexes. */
    private Optional<String> reference(String condition) throws IOException {
      return valid(
          "SELECT countIf(%1$s), sumIf(cityHash64(id), %1$s) FROM t"
              .formatted("ifNull(" + condition + ", 0)"));
    }

    private boolean attempt(String sql) throws IOException {
      boolean taken = valid(sql).isPresent();
      if (taken) {
        log.add(sql);
      }
      return taken;
    }

    /** The result; empty if the statement is refused with one of ClickHouse's codes. */
    private Optional<String> valid(String sql) throws IOException {
      log.add(sql);
      Optional<String> result;
      try {
        result = Optional.of(query(sql));
      } catch (EngineException e) {
        if (e.code() == ErrorCode.LOGICAL_ERROR || e.code() == ErrorCode.SYNTAX_ERROR) {
          throw e;
        }
        result = Optional.empty();
      }
      log.remove(log.size() - 1);
      return result;
    }

    private String query(String sql) throws IOException {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      try (QueryResult result = session.execute(sql)) {
        if (result.givesRows()) {
          try (BatchWriter writer =
              BatchWriter.open(
                  DataFormat.TSV, out, result.schema(), ZoneOffset.UTC, engine.allocator())) {
            while (result.next()) {
              writer.write(result.batch());
            }
          }
        }
      }
      return out.toString(StandardCharsets.ISO_8859_1);
    }
  }
}
