package io.coppice.query.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same random scripts with projections in 26.7 and here. Answers by projections equal those
 * that 26.7 gives without any, and the projections have the same bytes. Then each engine opens the
 * other's directory, reads its projections and goes on.
 */
@Tag("peer")
class ProjectionScriptPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int SCRIPTS = Seeds.count(40, 100);

  /** Scripts that share a pair of directories: engines slow down with thousands of tables. */
  private static final int TOGETHER = 100;

  /** The limit that some scripts have for Wide parts. */
  private static final int WIDE_BYTES = 2000;

  /** The empty string and three of two letters, each with its offset. */
  private static final int DICTIONARY_BYTES = 38;

  private static final String PLAIN = " SETTINGS optimize_use_projections = 0";
  private static final String FORCED = " SETTINGS force_optimize_projection = 1";
  private static final String NOT_USED = "error 584";

  /** With room for the mutations of all parts at once: 26.7 sleeps when its pool is nearly full. */
  private static final String CONFIG =
      """
      <clickhouse>
        <background_pool_size>2</background_pool_size>
        <background_merges_mutations_concurrency_ratio>500</background_merges_mutations_concurrency_ratio>
      </clickhouse>
      """;

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private final List<String> story = new ArrayList<>();
  private ChdbPeer peer;
  private Engine engine;
  private Session session;
  private int usedHere;
  private int usedByPeer;
  private int equalBytes;

  @Test
  void scriptsHaveTheSameResultsAndBytes() throws IOException {
    for (int from = 0; from < SCRIPTS; from += TOGETHER) {
      List<ProjectionScript> scripts =
          IntStream.range(from, Math.min(from + TOGETHER, SCRIPTS))
              .mapToObj(number -> new ProjectionScript(SEED, number))
              .collect(Collectors.toCollection(ArrayList::new));
      Path one = directory.resolve("one" + from);
      Path other = directory.resolve("other" + from);
      runAll(scripts, one, other, this::begin);
      runAll(scripts, other, one, this::goOn);
    }
    System.out.printf(
        "26.7: %s scripts; %s answers by projections here, %s by 26.7 from ours; %s equal projection parts%n",
        SCRIPTS, usedHere, usedByPeer, equalBytes);
    problems.stream().limit(Integer.getInteger("coppice.shown", 3)).forEach(System.out::println);
    assertThat(problems.size()).as("problems; the first are printed above").isZero();
    assertThat(usedHere).isGreaterThan(SCRIPTS * 3);
    assertThat(usedByPeer).isGreaterThan(SCRIPTS / 2);
    assertThat(equalBytes).isGreaterThan(SCRIPTS * 3);
  }

  private interface Act {
    void of(ProjectionScript script) throws IOException;
  }

  /** A script that fails is left out from then on. */
  private void runAll(List<ProjectionScript> scripts, Path theirs, Path ours, Act act)
      throws IOException {
    Path config = Files.writeString(directory.resolve("config.xml"), CONFIG);
    try (ChdbPeer started = ChdbPeer.start(theirs, config);
        Engine opened =
            Engine.open(
                EngineConfig.at(ours).withDurability(Durability.FAST).withBackgroundThreads(0))) {
      peer = started;
      engine = opened;
      session = new Session(engine);
      peer.run(
          "SET alter_sync = 2, mutations_sync = 2, max_threads = 1, compile_aggregate_expressions = 0");
      for (ProjectionScript script : List.copyOf(scripts)) {
        story.clear();
        script
            .steps()
            .forEach(step -> story.add("-- planned: " + step.sql().replaceAll(" \\(k, p.*", "")));
        try {
          act.of(script);
        } catch (AssertionError e) {
          problems.add(String.join(";\n", story) + "\n" + e.getMessage());
          scripts.remove(script);
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }

  private void begin(ProjectionScript script) throws IOException {
    story.clear();
    boolean exact = true;
    for (ProjectionScript.Step step : script.steps()) {
      exact &= !unmaskPeer(script, step.sql());
      if (step.sql().startsWith("OPTIMIZE")) {
        dropEmptyPartsOfPeer(script);
      }
      run(step.sql());
      exact &= step.exact();
      // What these leave is seen after the statement that follows.
      if (!step.sql().matches("(?s)CREATE.*|INSERT.*|.*(MATERIALIZE PROJECTION|DETACH).*")) {
        compareAnswers(script);
        exact = exact && compareBytes(script);
      }
    }
  }

  private void goOn(ProjectionScript script) throws IOException {
    story.add("-- each engine has the other's directory");
    askPeerOfOurs(script);
    compareAnswers(script);
    for (ProjectionScript.Step step : script.sequel()) {
      unmaskPeer(script, step.sql());
      run(step.sql());
    }
    compareAnswers(script);
    run("CHECK TABLE " + script.table() + " SETTINGS check_query_single_value_result = 1");
  }

  /**
   * In a part with deleted rows, 26.7 builds a projection from all rows, or none at all. So it
   * alone drops those rows before a statement that builds one; returns whether it did.
   */
  private boolean unmaskPeer(ProjectionScript script, String sql) {
    String masked =
        "SELECT count() FROM system.parts WHERE active AND has_lightweight_delete AND table = '%s'";
    if (!sql.matches("ALTER TABLE \\w+ (MATERIALIZE|UPDATE|CLEAR COLUMN|APPLY PATCHES).*")
        || theirs(masked.formatted(script.table())).equals("0")) {
      return false;
    }
    peer.run("ALTER TABLE " + script.table() + " APPLY DELETED MASK");
    dropEmptyPartsOfPeer(script);
    return true;
  }

  /** An empty part has no projections, and would keep its partition from being merged. */
  private void dropEmptyPartsOfPeer(ProjectionScript script) {
    String empty = "SELECT name FROM system.parts WHERE active AND rows = 0 AND table = '%s'";
    for (String part : theirs(empty.formatted(script.table())).lines().toList()) {
      peer.ask(
          "ALTER TABLE %s DROP PART '%s'".formatted(script.table(), part),
          "TSV"); // or it is gone already
    }
  }

  private void run(String sql) throws IOException {
    story.add(sql);
    // A lightweight UPDATE of 26.7 that reads a projection changes the wrong rows.
    assertThat(ours(sql)).as(sql).isEqualTo(theirs(sql.startsWith("UPDATE") ? sql + PLAIN : sql));
  }

  private void compareAnswers(ProjectionScript script) throws IOException {
    for (String query : script.queries()) {
      String found = ours(query + FORCED);
      usedHere += found.equals(NOT_USED) ? 0 : 1;
      assertThat(found.equals(NOT_USED) ? ours(query) : found)
          .as(query)
          .isEqualTo(theirs(query + PLAIN))
          .doesNotStartWith("error");
    }
  }

  private void askPeerOfOurs(ProjectionScript script) {
    for (String query : script.queries()) {
      String found = theirs(query + FORCED);
      if (!found.equals(NOT_USED)) {
        usedByPeer++;
        assertThat(found).as("26.7 by our projections: %s", query).isEqualTo(theirs(query + PLAIN));
      }
    }
  }

  /** Returns false if a part has another type for a known cause, so that later ones may differ. */
  private boolean compareBytes(ProjectionScript script) throws IOException {
    // A set is written in the order of its hash table, so of those only the size counts.
    String sql =
        "SELECT name, partition_id, part_type, rows, marks, data_uncompressed_bytes, if(name = 'p12', '', hash_of_all_files)"
            + " FROM system.projection_parts WHERE active AND parent_rows > 0 AND table = '"
            + script.table()
            + "'";
    String others = ours(sql).equals(theirs(sql)) ? "" : withoutBorderlineParts(script);
    String found = ours(sql + others);
    assertThat(found).as("projection parts").isEqualTo(theirs(sql + others));
    equalBytes += (int) found.lines().count();
    return others.isEmpty();
  }

  /**
   * 26.7 does not count a dictionary that a projection shares with the block of its rows, and we
   * do. Returns the condition that leaves out the parts which are Wide only with that dictionary.
   */
  private String withoutBorderlineParts(ProjectionScript script) {
    String sizes =
        """
        SELECT name, partition_id, any(rows), parent_name, arrayStringConcat(groupArray(
          if(type LIKE 'LowCardinality%%', '1', 'byteSize(' || replace(column, '_parent', '') || ')')), ' + ')
        FROM system.projection_parts_columns WHERE active AND part_type = 'Compact' AND table = '%s'
        GROUP BY name, partition_id, parent_name
        HAVING max(type LIKE 'LowCardinality%%') AND NOT max(type LIKE 'AggregateFunction%%')
        """;
    StringBuilder condition = new StringBuilder();
    for (String line : theirs(sizes.formatted(script.table())).lines().toList()) {
      String[] part = line.split("\t", -1);
      String borderline =
          "SELECT sum(%s) BETWEEN %s AND %s FROM %s WHERE _part = '%s'"
              .formatted(
                  part[4], WIDE_BYTES - DICTIONARY_BYTES, WIDE_BYTES - 1, script.table(), part[3]);
      if (theirs(borderline + PLAIN).equals("1")) {
        condition.append(
            " AND (name, partition_id, rows) != ('%s', '%s', %s)"
                .formatted(part[0], part[1], part[2]));
        System.out.println("not compared, at the limit of Wide parts: " + line);
      }
    }
    return condition.toString();
  }

  private String theirs(String sql) {
    ChdbPeer.Answer answer = peer.ask(sql, "TSV");
    return answer.ok()
        ? sorted(new String(answer.bytes(), StandardCharsets.UTF_8))
        : "error " + answer.code();
  }

  private String ours(String sql) throws IOException {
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
      return sorted(out.toString(StandardCharsets.UTF_8));
    } catch (EngineException e) {
      String code = "error " + e.code().number();
      if (!code.equals(NOT_USED)) {
        story.add("-- " + e.getMessage());
      }
      return code;
    }
  }

  private static String sorted(String rows) {
    return rows.lines().sorted().collect(Collectors.joining("\n"));
  }
}
