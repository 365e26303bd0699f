package io.coppice.query.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Golden;
import io.coppice.language.parse.Script;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What 26.7 did, done again here: the statements of each golden case give its rows, its parts and,
 * by the hashes of their files, its bytes.
 */
@Tag("extended")
class GoldenScriptTest {
  /** Cases that need what is not supported, by patterns of their names, with what that is. */
  private static final Map<String, String> NOT_SERVED =
      Map.ofEntries(
          Map.entry("d_map_buckets_wide", "maps in buckets are not written"),
          Map.entry("e_codec_(alp|zxc_wide)", "codecs ALP and ZXC"));

  /** Cases with equal rows and parts whose files have other bytes, and why. */
  private static final Map<String, String> OTHER_BYTES =
      Map.of(
          "c_json_compact", "statistics name shared paths in the order of a hash table",
          "c_json_wide", "the same",
          "c_json_merged_wide",
              "the same; and a path that leaves shared data gets streams for its types",
          "j_aggregating", "sets that a query makes and INSERT folds have another order inside",
          "j_aggregating_final", "as j_aggregating");

  private static final List<String> PART_COLUMNS =
      List.of(
          "name",
          "part_type",
          "partition_id",
          "partition",
          "rows",
          "marks",
          "level",
          "data_version",
          "min_block_number",
          "max_block_number");
  private static final List<String> BYTE_COLUMNS =
      List.of(
          "bytes_on_disk",
          "data_compressed_bytes",
          "data_uncompressed_bytes",
          "marks_bytes",
          "hash_of_all_files",
          "hash_of_uncompressed_files",
          "uncompressed_hash_of_compressed_files");

  /** About when the goldens were written: what had expired then is what counts. */
  private static final Instant WRITTEN = Instant.parse("2026-11-30T00:00:00Z");

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private final Map<String, String> refused = new TreeMap<>();
  private final Map<String, String> otherBytes = new TreeMap<>();
  private int equal;

  @Test
  void scriptsGiveTheSameRowsPartsAndBytes() throws IOException {
    List<Golden> cases = Golden.all(Golden.Engine.V26_7);
    int cut = 0;
    for (Golden golden : cases) {
      String ops = golden.opsSql().orElse("truncated");
      if (ops.contains("truncated")) {
        cut++;
        continue;
      }
      try (Engine engine =
          Engine.open(
              EngineConfig.at(directory.resolve(golden.name()))
                  .withDurability(Durability.FAST)
                  .withTime(new SimTime(WRITTEN.toEpochMilli()))
                  .withBackgroundThreads(0))) {
        Session session = new Session(engine);
        for (String statement :
            List.of(
                "CREATE DATABASE g",
                "SET allow_suspicious_codecs = 1, allow_suspicious_low_cardinality_types = 1")) {
          session.execute(statement).close();
        }
        run(golden, ops, engine, session);
        assertThat(engine.allocator().getAllocatedMemory()).as(golden.name()).isZero();
      }
    }
    System.out.printf(
        "golden scripts: %s cases, %s cut short, %s equal, %s equal but for bytes, %s not supported%n",
        cases.size(), cut, equal, otherBytes.size(), refused.size());
    problems.forEach(System.out::println);
    otherBytes.forEach((name, how) -> System.out.println(name + ": other bytes" + how));
    assertThat(problems.size()).as("problems, printed above").isZero();
    assertThat(
            cases.stream()
                .map(Golden::name)
                .filter(name -> NOT_SERVED.keySet().stream().anyMatch(name::matches))
                .filter(name -> !refused.containsKey(name)))
        .as("cases named as not supported that are")
        .isEmpty();
    assertThat(otherBytes.keySet()).as("%s", otherBytes).isEqualTo(OTHER_BYTES.keySet());
  }

  private void run(Golden golden, String ops, Engine engine, Session session) throws IOException {
    try {
      Script script = new Script(ops);
      for (Optional<Script.Item> item = script.next(); item.isPresent(); item = script.next()) {
        try {
          session.execute(item.get()).close();
        } catch (EngineException e) {
          String notes = golden.notes().orElse("");
          if (!notes.contains("FAILED OP") || !notes.contains("(" + e.code().name() + ")")) {
            throw e; // it did not fail there
          }
        }
        if (golden.name().startsWith("l_") && ops.contains("START MERGES")) {
          engine.runBackgroundWork(); // what 26.7 did by itself before it came to OPTIMIZE
        }
      }
    } catch (EngineException e) {
      failed(golden, e.code() + " " + e.getMessage());
      return;
    }
    String rows;
    try {
      rows =
          Texts.text(
              session,
              engine.allocator(),
              golden.selectSql().orElseThrow().strip(),
              DataFormat.TSV_WITH_NAMES_AND_TYPES,
              FormatSettings.DEFAULT.with(FormatSetting.JSON_QUOTE_64BIT_INTEGERS, "1"));
    } catch (EngineException e) {
      failed(golden, e.code() + " " + e.getMessage());
      return;
    }
    String expected =
        new String(golden.expectedTsv().orElseThrow(), StandardCharsets.UTF_8).stripTrailing();
    if (!inOrder(golden, rows).equals(inOrder(golden, expected))) {
      failed(golden, "rows\n  " + few(expected) + "\n  found " + few(rows));
      return;
    }
    String parts = theirs(golden, PART_COLUMNS);
    String ours = ours(PART_COLUMNS, session, engine);
    if (!ours.equals(parts)) {
      failed(golden, "parts\n  " + few(parts) + "\n  found " + few(ours));
      return;
    }
    String bytes = theirs(golden, BYTE_COLUMNS);
    ours = ours(BYTE_COLUMNS, session, engine);
    if (ours.equals(bytes)) {
      equal++;
    } else {
      if (NOT_SERVED.keySet().stream().anyMatch(golden.name()::matches)) {
        refused.put(golden.name(), "other bytes");
        return;
      }
      otherBytes.put(golden.name(), "\n  " + few(bytes) + "\n  " + few(ours));
    }
  }

  /** The rows; where some have the same key, and the engine told the later part first, sorted. */
  private static String inOrder(Golden golden, String rows) {
    return List.of("j_aggregating", "j_summing").contains(golden.name())
        ? rows.lines().sorted().collect(Collectors.joining("\n"))
        : rows.stripTrailing();
  }

  private void failed(Golden golden, String how) {
    if (NOT_SERVED.keySet().stream().anyMatch(golden.name()::matches)) {
      refused.put(golden.name(), how);
    } else {
      problems.add(golden.name() + ": " + how);
    }
  }

  private static String few(String text) {
    return text.length() <= 300 ? text : text.substring(0, 300) + "…";
  }

  private static String ours(List<String> columns, Session session, Engine engine)
      throws IOException {
    return Texts.tsv(
        session,
        engine.allocator(),
        "SELECT "
            + String.join(", ", columns)
            + " FROM system.parts WHERE database = 'g' AND active ORDER BY name");
  }

  /** Columns of the active parts as the engine told of them. */
  private static String theirs(Golden golden, List<String> columns) {
    List<String> lines = golden.text("parts.tsv").lines().toList();
    List<String> names = Arrays.asList(lines.get(0).split("\t"));
    int active = names.indexOf("active");
    Stream<String[]> parts =
        lines.stream().skip(1).map(line -> line.split("\t", -1)).filter(f -> f[active].equals("1"));
    return parts
        .sorted((a, b) -> a[0].compareTo(b[0]))
        .map(
            fields ->
                columns.stream()
                    .map(column -> fields[names.indexOf(column)])
                    .collect(Collectors.joining("\t")))
        .collect(Collectors.joining("\n"));
  }
}
