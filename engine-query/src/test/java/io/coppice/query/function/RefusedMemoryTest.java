package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Refuses one request for heap after another. A statement is then right or fails with 241, changes
 * nothing if it fails, and keeps no memory.
 */
@Tag("sweep")
class RefusedMemoryTest {
  /** Requests count as one if they agree in so many frames of their stacks. */
  private static final int CALLERS = 20;

  private final Set<Integer> tried = new HashSet<>();
  private final Random random = new Random(Seeds.seed());
  private final List<String> wrong = new ArrayList<>();
  private DeclaredCalls calls;
  private int refusals;

  @BeforeEach
  void open() throws IOException {
    calls = new DeclaredCalls(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
  }

  @AfterEach
  void close() throws IOException {
    wrong.forEach(System.out::println);
    assertThat(wrong).isEmpty();
    assertThat(refusals).isPositive();
    calls.close();
  }

  @Test
  @Tag("extended")
  void functions() {
    for (FunctionDeclaration function : Functions.all()) {
      if (function.deterministic()) {
        DeclaredCalls.of(function)
            .forEach(call -> query(DeclaredCalls.query(function, call, false), Sweep.size(1, 4)));
      }
    }
  }

  @Test
  @Tag("extended")
  void operators() throws IOException, URISyntaxException {
    try (SmallThresholds small = SmallThresholds.draw(Seeds.seed())) {
      calls.session.update("CREATE DATABASE other");
      calls.session.update("USE other");
      for (String sql :
          Files.readAllLines(Path.of(getClass().getResource("/thresholds.sql").toURI()))) {
        if (sql.startsWith("SELECT")) {
          query(sql, Sweep.size(2, 8));
        } else if (!sql.isBlank() && !sql.startsWith("--")) {
          calls.session.update(sql);
        }
      }
    }
  }

  @Test
  void fillingTheCache() throws IOException {
    calls.session.update(
        "CREATE TABLE wide ORDER BY id SETTINGS min_bytes_for_wide_part = 0, index_granularity = 8 AS SELECT id, c_JSON0, c_Dynamic0, c_Map_String_Int32_0, toLowCardinality(c_word0) AS low, toUInt8(id = 7) AS rare FROM samples");
    String sql = "SELECT * FROM wide";
    query(
        sql,
        Sweep.size(10, 100),
        () -> {
          assertThat(rows("SYSTEM DROP COLUMNS CACHE")).isEmpty();
          rows(sql);
        });
  }

  @Test
  @Tag("extended")
  void formats(@TempDir Path directory) {
    for (DataFormat format : DataFormat.values()) {
      if (format.input() && format.output()) {
        String file =
            "file('%s', %s)"
                .formatted(
                    directory.resolve(format.text()).toString().replace('\\', '/'), format.text());
        String read = "SELECT * FROM " + file + " SETTINGS input_format_allow_errors_num = 5";
        change(
            "",
            "INSERT INTO FUNCTION "
                + file
                + " SELECT id, c_word0, c_Array_String_0 FROM samples SETTINGS engine_file_truncate_on_insert = 1",
            read,
            Sweep.size(1, 4));
        if (!rows(read).startsWith("error")) { // not every format tells its columns
          query(read, Sweep.size(1, 4));
        }
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "INSERT INTO w SELECT id, c_String0, c_JSON0 FROM samples",
        "INSERT INTO w VALUES (1, 'a', '{\"a\":[1]}'), (1 + 1, 'b', '{}')",
        "UPDATE w SET s = upper(s) WHERE id < 9",
        "OPTIMIZE TABLE w FINAL",
        "ALTER TABLE w ATTACH PARTITION 0",
        "CREATE OR REPLACE TABLE w ORDER BY id AS SELECT * FROM w WHERE id > 3"
      })
  void writes(String statement) {
    change(
        """
      DROP TABLE IF EXISTS v
      CREATE OR REPLACE TABLE w (id UInt64, s String, j JSON, INDEX i s TYPE text(tokenizer = 'splitByNonAlpha')) PARTITION BY id % 2 ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1
      CREATE MATERIALIZED VIEW v ENGINE = AggregatingMergeTree ORDER BY k AS SELECT id % 3 AS k, groupArrayState(s) AS a FROM w GROUP BY k
      INSERT INTO w SELECT id, c_String1, c_JSON1 FROM samples
      ALTER TABLE w DETACH PARTITION 0
      INSERT INTO w SELECT id, c_word1, c_JSON1 FROM samples WHERE id < 9""",
        statement,
        "SELECT *, (SELECT length(groupArrayMerge(a)) FROM v), (SELECT count() FROM w WHERE hasToken(s, 'red')) FROM w",
        Sweep.size(3, 15));
  }

  private void query(String sql, int tries) {
    query(sql, tries, () -> {});
  }

  private void query(String sql, int tries, Runnable before) {
    String right = rows(sql);
    before.run();
    for (int request : some(attempt(sql, 0).requests(), tries)) {
      before.run();
      Attempt one = attempt(sql, request);
      if (!one.refused() && !one.rows().equals(right)) {
        wrong.add(one.describe(sql));
      }
    }
  }

  private void change(String setUp, String sql, String read, int tries) {
    Runnable reset = () -> setUp.lines().forEach(line -> assertThat(rows(line)).isEmpty());
    reset.run();
    Attempt whole = attempt(sql, 0);
    String after = rows(read);
    for (int request : some(whole.requests(), tries)) {
      reset.run();
      String before = rows(read);
      Attempt one = attempt(sql, request);
      if (!rows(read).equals(one.refused() ? before : after)
          || !(one.refused() || one.rows().equals(whole.rows()))) {
        wrong.add(one.describe(sql));
      }
    }
  }

  /**
   * Some of the requests whose callers have not been refused yet. A statement may survive a
   * refusal, so more follow until one has failed.
   */
  private Iterable<Integer> some(List<Integer> requests, int tries) {
    List<Integer> all = new ArrayList<>(requests);
    Collections.shuffle(all, random);
    int enough = tried.size() + Seeds.count(tries);
    return () ->
        all.stream()
            .takeWhile(any -> tried.size() < enough || refusals == 0)
            .filter(tried::add)
            .iterator();
  }

  private static int hashOfCallers() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .limit(CALLERS)
                    .mapToInt(frame -> frame.getClassName().hashCode() + frame.getByteCodeIndex())
                    .reduce(1, (a, b) -> 31 * a + b));
  }

  /**
   * @param place where memory was refused
   */
  private record Attempt(String rows, List<Integer> requests, Throwable place) {
    boolean refused() {
      return rows.startsWith("error MEMORY_LIMIT_EXCEEDED");
    }

    String describe(String sql) {
      return "%s%n  gave %.300s%n  %.4000s".formatted(sql, rows, Throwables.getStackTrace(place));
    }
  }

  /**
   * @param refused the {@link #hashOfCallers} of a request, or 0
   */
  private Attempt attempt(String sql, int refused) {
    Set<Integer> requests = Collections.synchronizedSet(new LinkedHashSet<>());
    Throwable place = new Throwable("request");
    long held = heldBytes();
    String rows;
    Heap.refuseWhen(
        () -> {
          int callers = hashOfCallers();
          return requests.add(callers) && callers == refused && place.fillInStackTrace() != null;
        });
    try {
      rows = rows(sql);
    } finally {
      Heap.refuseWhen(null);
    }
    Attempt attempt = new Attempt(rows, List.copyOf(requests), place);
    refusals += attempt.refused() ? 1 : 0;
    if (attempt.refused() && heldBytes() > held) {
      wrong.add("memory stays: " + attempt.describe(sql));
    }
    return attempt;
  }

  private long heldBytes() {
    return Heap.reservedBytes() + calls.engine.allocator().getAllocatedMemory();
  }

  private String rows(String sql) {
    try {
      if (sql.startsWith("SELECT")) {
        return Texts.tsv(calls.session, calls.engine.allocator(), sql)
            .lines()
            .sorted()
            .collect(Collectors.joining("\n"));
      }
      calls.session.update(sql);
      return "";
    } catch (EngineException e) {
      return "error " + e.code().name() + ": " + e.getMessage();
    } catch (IOException | RuntimeException e) {
      return "error " + e;
    }
  }
}
