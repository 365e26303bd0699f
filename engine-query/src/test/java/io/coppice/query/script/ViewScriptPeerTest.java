package io.coppice.query.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.text.ByteText;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random scripts of views in 26.7 and here. Then each engine opens the other's directory, and the
 * scripts go on.
 */
@Tag("peer")
class ViewScriptPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int SCRIPTS = Seeds.count(40, 100);

  /** Scripts that share a pair of directories: engines slow down with thousands of tables. */
  private static final int TOGETHER = 50;

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private int statements;
  private int errors;

  @Test
  void scriptsHaveTheSameResultsInEitherDirectory() throws IOException {
    for (int from = 0; from < SCRIPTS; from += TOGETHER) {
      runTogether(from, Math.min(SCRIPTS, from + TOGETHER), directory.resolve("from" + from));
      new LocalDisk(directory).deleteRecursively("from" + from);
    }
    System.out.printf("%s statements, %s of them errors%n", statements, errors);
    problems.stream().limit(10).forEach(System.out::println);
    assertThat(problems.size()).as("problems, of which the first are printed").isZero();
    assertThat(errors).isLessThan(statements / 20);
  }

  private void runTogether(int from, int to, Path both) throws IOException {
    Map<ViewScript, List<String>> answers = new LinkedHashMap<>();
    try (Pair pair = new Pair(both.resolve("first"), both.resolve("second"))) {
      for (int number = from; number < to; number++) {
        ViewScript script = new ViewScript(SEED, number);
        if (pair.agree(script.begin()) && pair.agree(script.more(8))) {
          answers.put(script, script.lasting().stream().map(pair::ours).toList());
        }
      }
    }
    try (Pair pair = new Pair(both.resolve("second"), both.resolve("first"))) {
      assertThat(pair.engine.unserved()).isEmpty();
      answers.forEach(
          (script, before) -> {
            assertThat(script.lasting().stream().map(pair::ours)).containsExactlyElementsOf(before);
            pair.agree(script.more(4));
          });
    }
  }

  /** The lines that the other answer does not have. */
  private static List<String> without(String answer, String other) {
    List<String> lines = new ArrayList<>(answer.lines().toList());
    other.lines().forEach(lines::remove);
    return lines;
  }

  /** Both engines, each in a directory. */
  private final class Pair implements AutoCloseable {
    private final ChdbPeer peer;
    private final Engine engine;
    private final Session session;

    Pair(Path theirs, Path ours) {
      peer = ChdbPeer.start(theirs);
      peer.run("SET max_threads = 1, fsync_metadata = 0");
      engine =
          Engine.open(
              EngineConfig.at(ours).withDurability(Durability.FAST).withBackgroundThreads(0));
      session = new Session(engine);
    }

    boolean agree(List<String> steps) {
      for (int i = 0; i < steps.size(); i++) {
        ChdbPeer.Answer answer = peer.ask(steps.get(i), "TSV");
        String theirs = answer.ok() ? ByteText.of(answer.bytes()) : "error " + answer.code();
        String ours = ours(steps.get(i));
        statements++;
        errors += answer.ok() ? 0 : 1;
        if (!(answer.ok() ? ours.equals(theirs) : ours.startsWith(theirs + " "))) {
          problems.add(
              "%s%n  theirs: %s %s%n  ours: %s"
                  .formatted(
                      String.join(";\n", steps.subList(0, i + 1)),
                      without(theirs, ours),
                      answer.error(),
                      without(ours, theirs)));
          return false;
        }
      }
      return true;
    }

    String ours(String sql) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      try (QueryResult result = session.execute(sql);
          BatchWriter writer =
              BatchWriter.open(
                  DataFormat.TSV, out, result.schema(), ZoneOffset.UTC, engine.allocator())) {
        while (result.next()) {
          writer.write(result.batch());
        }
      } catch (EngineException e) {
        return "error " + e.code().number() + " " + e.getMessage();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return ByteText.of(out.toByteArray());
    }

    @Override
    public void close() {
      try (peer) {
        engine.close();
      }
    }
  }
}
