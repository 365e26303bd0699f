package io.coppice.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.fixtures.Sweep;
import io.coppice.language.parse.Script;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.fixture.Texts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the SQL cases of {@code src/test/resources/cases}, each in an empty database.
 *
 * <pre>
 * -- case name: what must hold
 * SELECT 1;
 * SELECT nothing;
 * -- expect:
 * -- 1
 * -- error 47
 * </pre>
 *
 * <p>A statement ends with a semicolon at the end of a line. The expected lines are the output of
 * all statements in turn, as TSV unless a statement names a format. {@code error N} stands for a
 * statement that fails with that code. {@code -Dcoppice.case=REGEX} selects cases by name, and
 * {@code -Dcoppice.cases=FILE} runs another file.
 *
 * <p>Cases run again under {@link SmallThresholds}: a sample of them, or all in a long sweep. The
 * name of a case chooses its draw, and {@code -Dcoppice.count=N} tries N draws. The rows of a query
 * without ORDER BY may then come in any order. A case that shows plans or batches is excused by a
 * line {@code -- usual thresholds: REASON} before its statements.
 */
@Tag("sweep")
class SqlCasesTest {
  @TempDir Path directory;

  private record Case(
      String name, List<String> statements, List<String> expected, List<String> excuses) {}

  @TestFactory
  Stream<DynamicTest> cases() throws IOException, URISyntaxException {
    return selected().stream()
        .map(one -> DynamicTest.dynamicTest(one.name(), () -> run(one, false)));
  }

  @TestFactory
  @Tag("extended")
  Stream<DynamicTest> smallThresholdsChangeNoOutput() throws IOException, URISyntaxException {
    List<Case> cases = selected();
    int oneIn = cases.size() < 200 ? 1 : Sweep.size(8, 1);
    return cases.stream()
        .filter(one -> one.excuses().isEmpty() && one.name().hashCode() % oneIn == 0)
        .map(one -> DynamicTest.dynamicTest(one.name(), () -> runUnderDraws(one)));
  }

  private void runUnderDraws(Case one) throws IOException {
    for (long draw = 0; draw < Seeds.count(1); draw++) {
      try (SmallThresholds small = SmallThresholds.draw(one.name().hashCode() + draw)) {
        run(one, true);
      }
    }
  }

  private static List<Case> selected() throws IOException, URISyntaxException {
    Pattern wanted = Pattern.compile(System.getProperty("coppice.case", ""));
    List<Case> cases = new ArrayList<>();
    for (Path file : files()) {
      read(file).stream().filter(one -> wanted.matcher(one.name()).find()).forEach(cases::add);
    }
    assertThat(cases).as("cases").isNotEmpty();
    return cases;
  }

  private static List<Path> files() throws IOException, URISyntaxException {
    String other = System.getProperty("coppice.cases");
    if (other != null) {
      return List.of(Path.of(other));
    }
    try (Stream<Path> all = Files.list(Path.of(SqlCasesTest.class.getResource("/cases").toURI()))) {
      return all.sorted().toList();
    }
  }

  private static List<Case> read(Path file) throws IOException {
    List<Case> cases = new ArrayList<>();
    StringBuilder statement = new StringBuilder();
    boolean expecting = false;
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith("-- case ")) {
        String name = line.substring("-- case ".length()).split(":")[0];
        cases.add(new Case(name, new ArrayList<>(), new ArrayList<>(), new ArrayList<>()));
        expecting = false;
      } else if (line.startsWith("-- usual thresholds: ")) {
        cases.get(cases.size() - 1).excuses().add(line);
      } else if (line.equals("-- expect:")) {
        expecting = true;
      } else if (expecting && line.startsWith("--")) {
        cases.get(cases.size() - 1).expected().add(line.substring(Math.min(3, line.length())));
      } else if (!line.isBlank() && !line.startsWith("--")) {
        statement.append(line).append('\n');
        if (line.endsWith(";")) {
          cases.get(cases.size() - 1).statements().add(statement.toString().strip());
          statement.setLength(0);
        }
      }
    }
    assertThat(statement).as("a statement without a semicolon in %s", file).isEmpty();
    return cases;
  }

  private void run(Case one, boolean anyOrder) throws IOException {
    assertThat(one.expected()).as("expected lines of %s", one.name()).isNotEmpty();
    List<String> lines = new ArrayList<>();
    List<String> errors = new ArrayList<>();
    List<String> expected = new ArrayList<>(one.expected());
    try (Engine engine = Engine.open(Files.createTempDirectory(directory, "case"))) {
      Session session = new Session(engine);
      for (String sql : one.statements()) {
        try {
          int first = lines.size();
          output(engine, session, sql).lines().forEach(lines::add);
          if (anyOrder && !Texts.isOrdered(sql) && lines.size() <= expected.size()) {
            Collections.sort(lines.subList(first, lines.size()));
            Collections.sort(expected.subList(first, lines.size()));
          }
        } catch (EngineException e) {
          if (e.code() == ErrorCode.LOGICAL_ERROR) {
            throw e;
          }
          lines.add("error " + e.code().number());
          errors.add(e.getMessage());
        }
      }
    }
    assertThat(String.join("\n", lines))
        .as("case %s%s, errors %s", one.name(), anyOrder ? " under small thresholds" : "", errors)
        .isEqualTo(String.join("\n", expected));
  }

  private static String output(Engine engine, Session session, String sql) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (QueryResult result =
        session.execute(new Script(sql, session.dialect()).next().orElseThrow())) {
      if (result.givesRows()) {
        DataFormat format = result.format().map(DataFormat::named).orElse(DataFormat.TSV);
        try (BatchWriter writer =
            BatchWriter.open(
                format,
                out,
                result.schema(),
                new BatchWriter.Options(result.zone(), result.formats(), false),
                engine.allocator())) {
          while (result.next()) {
            writer.write(result.batch());
          }
          result.totals().ifPresent(writer::totals);
          result.extremes().ifPresent(writer::extremes);
          writer.finish(new BatchWriter.Statistics(0, 0, 0, result.rowsBeforeLimit()));
        }
      }
    }
    return out.toString(UTF_8);
  }
}
