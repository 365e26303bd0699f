package io.coppice.architecture.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.query.plan.PlanNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Statements in a {@link CrowdedHost} with 256 MiB, which ends at the first OutOfMemoryError. This
 * JVM has more, and computes the right answers. A run draws some statements of each list; {@code
 * -Dcoppice.count=1000} takes all, and {@code -Dcoppice.statements=REGEX} narrows the lists.
 */
@Tag("slow")
@Tag("sweep")
class CrowdedHostTest {
  /** A statement that waits for a mutation reports its lack of memory as 341. */
  private static final String REFUSED =
      "error 241:.*|error 341:.*(raise -Xmx|more memory is needed).*";

  private static final Pattern CHOSEN =
      Pattern.compile(System.getProperty("coppice.statements", ""));

  @TempDir static Path directory;

  private static String url() {
    return "jdbc:coppice:" + directory.resolve("db") + "?durability=fast";
  }

  @BeforeAll
  static void fill() throws Exception {
    assertThat(run(1, LargeStatements.TABLES))
        .allMatch(outcome -> outcome.result().startsWith("0 rows"));
  }

  private record Outcome(String statement, String result) {}

  private static List<Outcome> run(int connections, List<String> statements) throws Exception {
    Path file = Files.write(directory.resolve("statements.sql"), statements);
    String printed =
        ForkedJvm.run(
            List.of("-XX:+UseG1GC", "-XX:+DisableExplicitGC"),
            CrowdedHost.class,
            256,
            1024,
            url(),
            file.toString(),
            "" + connections);
    System.out.print(printed);
    assertThat(printed).contains("reserved at the end: 0");
    List<Outcome> outcomes =
        printed
            .lines()
            .filter(line -> line.startsWith("=\t"))
            .map(line -> line.split("\t", -1))
            .map(fields -> new Outcome(fields[1], fields[2]))
            .toList();
    assertThat(outcomes).hasSize(connections * statements.size());
    return outcomes;
  }

  private static void assertRight(List<Outcome> outcomes) {
    Map<String, String> right = new HashMap<>();
    List<String> wrong = new ArrayList<>();
    for (Outcome outcome : outcomes) {
      String expected =
          right.computeIfAbsent(
              outcome.statement(), text -> CrowdedHost.outcome(url(), text.replace("#", "0")));
      if (outcome.result().startsWith("error") || !outcome.result().equals(expected)) {
        wrong.add(outcome + ", expected " + expected);
      }
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  void aDistinctCountAnExportASortAndFourAggregationsSucceed() throws Exception {
    String files = "file('" + directory + "/x/{_partition_id}.parquet')";
    assertRight(
        run(
            1,
            List.of(
                "SELECT count(DISTINCT s) FROM big",
                "INSERT INTO FUNCTION "
                    + files
                    + " PARTITION BY k % 365 SELECT * FROM big SETTINGS engine_file_truncate_on_insert = 1; SELECT _file, sum(cityHash64(s)) FROM "
                    + files.replace("{_partition_id}", "*")
                    + " GROUP BY 1",
                "SELECT s FROM wide WHERE id < 60000 ORDER BY s")));
    assertRight(
        run(
            4,
            List.of("SELECT count(), sum(c) FROM (SELECT s, count() AS c FROM big GROUP BY s)")));
  }

  /** Each reader used to collect a whole piece of its file, and all were refused. */
  @Test
  void eightStatementsWriteAndReadWideParquet() throws Exception {
    String file = "file('" + directory.resolve("#.parquet") + "')";
    assertRight(
        run(
            8,
            List.of(
                "INSERT INTO FUNCTION "
                    + file
                    + " SELECT number, repeat(hex(MD5(toString(number))), 128) AS s FROM numbers(12000) SETTINGS engine_file_truncate_on_insert = 1, max_block_size = 256; SELECT sum(cityHash64(*)) FROM (SELECT * FROM "
                    + file
                    + ")")));
  }

  @Test
  void batchesParametersAndArraysOfJdbcAreRefused() throws Exception {
    String url = "jdbc:coppice:" + directory.resolve("values");
    assertThat(ForkedJvm.run(List.of("-XX:+UseG1GC"), LargeJavaValues.class, 256, 1024, url))
        .contains("refused: INSERT", "refused: DELETE", "refused: SELECT");
  }

  /** Regression: an array of a third of the heap was admitted, and found no room in one piece. */
  @ParameterizedTest
  @ValueSource(strings = {"-XX:+UseG1GC", "-XX:+UseSerialGC", "-XX:+UseParallelGC"})
  void aValueThatOutgrowsAnEmptyHeapIsRefused(String collector) throws Exception {
    assertThat(
            ForkedJvm.run(List.of(collector), GrowingValues.class, 256, 1024)
                .lines()
                .filter(line -> line.startsWith("=\t")))
        .hasSameSizeAs(GrowingValues.EXPRESSIONS)
        .allMatch(line -> line.contains("\terror 241:"));
  }

  @Test
  void everyStepOfAPlanHasAStatement() {
    assertThat(LargeStatements.STEPS.keySet())
        .containsExactlyInAnyOrderElementsOf(steps(PlanNode.class).distinct().toList());
  }

  private static Stream<Class<?>> steps(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(CrowdedHostTest::steps)
        : Stream.of(type);
  }

  @Test
  void eachStatementIsRightOrRefusedWithOneConnection() throws Exception {
    walk(1);
  }

  @Test
  void eachStatementIsRightOrRefusedWithEightConnections() throws Exception {
    walk(8);
  }

  private static void walk(int connections) throws Exception {
    List<String> drawn = new ArrayList<>();
    Random random = new Random(Seeds.seed() + connections);
    for (List<String> kind :
        List.of(
            LargeStatements.ofSteps(),
            LargeStatements.ofAggregates(),
            LargeStatements.ofFormats(directory))) {
      List<String> all = new ArrayList<>(kind);
      all.removeIf(CHOSEN.asPredicate().negate());
      Collections.shuffle(all, random);
      all.stream().limit(Seeds.count(connections == 1 ? 3 : 1)).forEach(drawn::add);
    }
    assertRight(
        run(connections, drawn).stream()
            .filter(outcome -> !outcome.result().matches(REFUSED))
            .toList());
  }
}
