package io.coppice.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.language.parse.Script;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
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
 */
class SqlCasesTest {
  @TempDir Path directory;

  private record Case(String name, List<String> statements, List<String> expected) {}

  @TestFactory
  List<DynamicTest> cases() throws IOException, URISyntaxException {
    Pattern wanted = Pattern.compile(System.getProperty("coppice.case", ""));
    List<DynamicTest> tests = new ArrayList<>();
    for (Path file : files()) {
      for (Case one : read(file)) {
        if (wanted.matcher(one.name()).find()) {
          tests.add(DynamicTest.dynamicTest(one.name(), () -> run(one)));
        }
      }
    }
    assertThat(tests).as("cases").isNotEmpty();
    return tests;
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
        cases.add(new Case(name, new ArrayList<>(), new ArrayList<>()));
        expecting = false;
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

  private void run(Case one) throws IOException {
    assertThat(one.expected()).as("expected lines of %s", one.name()).isNotEmpty();
    List<String> lines = new ArrayList<>();
    List<String> errors = new ArrayList<>();
    try (Engine engine = Engine.open(Files.createTempDirectory(directory, "case"))) {
      Session session = new Session(engine);
      for (String sql : one.statements()) {
        try {
          output(engine, session, sql).lines().forEach(lines::add);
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
        .as("case %s, errors %s", one.name(), errors)
        .isEqualTo(String.join("\n", one.expected()));
  }

  private static String output(Engine engine, Session session, String sql) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (QueryResult result = session.execute(new Script(sql).next().orElseThrow())) {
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
