package io.coppice.query.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.RandomSchemas;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.text.ByteText;
import io.coppice.merge.run.GraphiteRollup;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same random scripts in 26.7 and here: equal answers to every statement, equal codes of
 * errors; then each opens the directory that the other left, is asked again, and merges what is
 * there.
 */
@Tag("peer")
class ScriptPeerTest {
  private static final int SCRIPTS = Seeds.count(70, 300);

  private static final int MAX_SHOWN = 3;

  /** Numbers of the only scripts to run, between commas; their statements are shown whole. */
  private static final String ONLY = System.getProperty("coppice.only", "");

  /** Scripts that share a pair of directories: engines slow down with thousands of tables. */
  private static final int TOGETHER = 100;

  private static final List<String> SETTINGS =
      List.of(RandomSchemas.sessionSettings(), "SET alter_sync = 2, mutations_sync = 2");

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private final Map<String, Integer> kinds = new TreeMap<>();
  private BufferAllocator allocator;
  private int statements;
  private int errors;
  private int mergedByTheOther;

  @Test
  void scriptsHaveTheSameResults() throws IOException {
    compare(
        Seeds.seed(),
        ONLY.isEmpty()
            ? IntStream.range(0, SCRIPTS).toArray()
            : Stream.of(ONLY.split(",")).mapToInt(Integer::parseInt).toArray());
  }

  @Tag("kept")
  @Test
  void scriptsThatOnceFailedHaveTheSameResults() throws IOException {
    compare(20261201, 2009, 3472, 3921, 3932, 4599);
  }

  private void compare(long seed, int... numbers) throws IOException {
    for (int from = 0; from < numbers.length; from += TOGETHER) {
      int to = Math.min(numbers.length, from + TOGETHER);
      int before = problems.size();
      runTogether(seed, Arrays.copyOfRange(numbers, from, to), directory.resolve("both"));
      new LocalDisk(directory).deleteRecursively("both");
      problems.stream().skip(before).forEach(System.out::println);
      System.out.printf("%s scripts, %s problems%n", to, problems.size());
    }
    System.out.printf(
        "26.7: seed %s, %s scripts, %s statements, %s of them errors; %s tables merged by the"
            + " other; kinds %s%n",
        seed, numbers.length, statements, errors, mergedByTheOther, kinds);
    assertThat(problems.stream().limit(MAX_SHOWN)).as("%d problems", problems.size()).isEmpty();
    assertThat(mergedByTheOther).isGreaterThan(numbers.length * 9 / 10);
  }

  private void runTogether(long seed, int[] numbers, Path both) throws IOException {
    Path theirs = both.resolve("theirs");
    Path ours = both.resolve("ours");
    Map<Integer, List<RandomScript.Step>> sound = new LinkedHashMap<>();
    Map<Integer, List<String>> answers = new LinkedHashMap<>();
    try (ChdbPeer peer = start(theirs);
        Engine engine = open(ours)) {
      Session session = new Session(engine);
      allocator = engine.allocator();
      begin(peer, session);
      for (int number : numbers) {
        List<RandomScript.Step> run = new ArrayList<>();
        try {
          RandomScript.run(
              seed, number, engine.allocator(), step -> run(number, run, step, peer, session));
        } catch (RandomScript.Unlike e) {
          continue;
        }
        List<RandomScript.Step> last = RandomScript.last(run);
        sound.put(number, run);
        answers.put(number, last.stream().map(step -> shape(step, ask(peer, step.sql()))).toList());
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    askTheOther(theirs, ours, sound, answers);
  }

  /** With room for the mutations of all parts at once: 26.7 sleeps when its pool is nearly full. */
  private ChdbPeer start(Path data) throws IOException {
    String config =
        """
        <clickhouse>
          <background_pool_size>2</background_pool_size>
          <background_merges_mutations_concurrency_ratio>500</background_merges_mutations_concurrency_ratio>
          <thin><default>
            <function>sum</function><retention><age>0</age><precision>60</precision></retention>
          </default></thin>
        </clickhouse>
        """;
    return ChdbPeer.start(data, Files.writeString(directory.resolve("config.xml"), config));
  }

  private static void begin(ChdbPeer peer, Session session) throws IOException {
    for (String setting : SETTINGS) {
      peer.run(setting);
      session.execute(setting).close();
    }
    // Aggregates that 26.7 compiles take a DateTime64 before 1970 for one behind all others.
    // A default made of a column that an earlier step of its PREWHERE asked for is made of zero.
    peer.run(
        "SET max_threads = 1, compile_aggregate_expressions = 0,"
            + " enable_multiple_prewhere_read_steps = 0");
    // Its FINAL would pass over merged rows that overlap no others, though mutations changed them.
    peer.run(
        "SET split_parts_ranges_into_intersecting_and_non_intersecting_final = 0,"
            + " enable_automatic_decision_for_merging_across_partitions_for_final = 0");
  }

  private static Engine open(Path path) {
    GraphiteRollup.Rule thin =
        new GraphiteRollup.Rule(
            GraphiteRollup.Metrics.ALL,
            Optional.empty(),
            Optional.of("sum"),
            List.of(new GraphiteRollup.Retention(0, 60)));
    return Engine.open(
        EngineConfig.at(path)
            .withDurability(Durability.FAST)
            .withBackgroundThreads(0)
            .withGraphiteRollups(Map.of("thin", GraphiteRollup.of(List.of(thin)))));
  }

  private boolean run(
      int number,
      List<RandomScript.Step> before,
      RandomScript.Step step,
      ChdbPeer peer,
      Session session)
      throws RandomScript.Unlike {
    before.add(step);
    String theirs = shape(step, ask(peer, step.sql()));
    String ours = shape(step, ask(session, step.sql()));
    boolean failed = theirs.startsWith("error ");
    statements++;
    errors += failed ? 1 : 0;
    kinds.merge(kind(step.sql()), 1, Integer::sum);
    if (!code(ours).equals(code(theirs))) {
      problems.add(
          "script %s, statement %s:%n%s%n  theirs: %s%n  ours:   %s"
              .formatted(
                  number,
                  before.size() - 1,
                  story(before),
                  few(without(theirs, ours), 600),
                  few(without(ours, theirs), 600)));
      throw new RandomScript.Unlike();
    }
    return !failed;
  }

  /** The statements that change something, and the last. */
  private static String story(List<RandomScript.Step> steps) {
    return IntStream.range(0, steps.size())
        .filter(i -> i == steps.size() - 1 || !RandomScript.asks(steps.get(i).sql()))
        .mapToObj(i -> steps.get(i).sql())
        .map(
            sql ->
                ONLY.isEmpty() && sql.startsWith("INSERT") ? few(sql.replace('\n', ' '), 80) : sql)
        .collect(Collectors.joining(";\n    ", "    ", ";"));
  }

  private static String kind(String sql) {
    return sql.replaceAll(
        "(?s)^(ALTER) TABLE \\S+( \\w+ \\w+).*|^(SELECT).*|^(\\w+ \\w+).*", "$1$2$3$4");
  }

  private void askTheOther(
      Path theirs,
      Path ours,
      Map<Integer, List<RandomScript.Step>> sound,
      Map<Integer, List<String>> answers)
      throws IOException {
    try (ChdbPeer peer = start(ours);
        Engine engine = open(theirs)) {
      Session session = new Session(engine);
      allocator = engine.allocator();
      begin(peer, session);
      sound.forEach(
          (number, run) -> {
            List<RandomScript.Step> steps = RandomScript.last(run);
            for (int i = 0; i < steps.size(); i++) {
              String sql = steps.get(i).sql();
              String said = answers.get(number).get(i);
              again(
                  number,
                  story(run) + "\n    " + sql,
                  said,
                  "26.7 of ours",
                  shape(steps.get(i), ask(peer, sql)));
              again(
                  number,
                  story(run) + "\n    " + sql,
                  said,
                  "we of theirs",
                  shape(steps.get(i), ask(session, sql)));
            }
            mergeTheOthers(number, run, peer, session);
          });
    }
  }

  /** Each engine merges the parts that the other wrote, and the same rows come of it. */
  private void mergeTheOthers(
      int number, List<RandomScript.Step> run, ChdbPeer peer, Session session) {
    List<String> tables = peer.text(RandomScript.tablesOf(number)).lines().toList();
    try {
      for (String table : tables) {
        RandomScript.Step merge =
            new RandomScript.Step("OPTIMIZE TABLE " + table + " FINAL /* of the other */", false);
        mergedByTheOther += run(number, run, merge, peer, session) ? 1 : 0;
        run(number, run, new RandomScript.Step("SELECT * FROM " + table, false), peer, session);
      }
    } catch (RandomScript.Unlike e) {
      // It is among the problems.
    }
  }

  private void again(int number, String sql, String said, String who, String now) {
    if (!code(now).equals(code(said))) {
      problems.add(
          "script %s, %s:%n%s%n  before: %s%n  now:    %s"
              .formatted(
                  number, who, sql, few(without(said, now), 600), few(without(now, said), 600)));
    }
  }

  private static String ask(ChdbPeer peer, String sql) {
    ChdbPeer.Answer answer = peer.ask(sql, "TSV");
    return answer.ok()
        ? ByteText.of(answer.bytes())
        : "error " + answer.code() + "\n" + answer.error();
  }

  private String ask(Session session, String sql) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (QueryResult result = session.execute(sql)) {
      if (result.columns().isEmpty()) {
        return "";
      }
      try (BatchWriter writer =
          BatchWriter.open(DataFormat.TSV, out, result.schema(), ZoneOffset.UTC, allocator)) {
        while (result.next()) {
          writer.write(result.batch());
        }
      }
      return ByteText.of(out.toByteArray());
    } catch (EngineException e) {
      return "error " + e.code().number() + "\n" + e.getMessage();
    } catch (IOException | RuntimeException e) {
      return "failure " + e + " at " + Stream.of(e.getStackTrace()).limit(6).toList();
    }
  }

  /** Rows without an order in a defined one. */
  private static String shape(RandomScript.Step step, String answer) {
    if (step.ordered() || answer.startsWith("error ")) {
      return answer;
    }
    return answer.lines().sorted().collect(Collectors.joining("\n"));
  }

  /** The lines that the other answer does not have; the whole where there are none. */
  private static String without(String answer, String other) {
    List<String> lines = new ArrayList<>(answer.lines().toList());
    int all = lines.size();
    other.lines().forEach(lines::remove);
    return lines.isEmpty() ? "nothing more of " + all + " lines" : String.join("\n", lines);
  }

  private static String code(String answer) {
    return answer.startsWith("error ") ? answer.lines().findFirst().get() : answer.strip();
  }

  private static String few(String text, int most) {
    return text.length() <= most ? text : text.substring(0, most) + "…";
  }
}
