package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.PartFiles;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.query.Session;
import io.coppice.query.fixture.RandomTextTable;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Text indexes have the files of 26.7, give its answers, and go both ways between the engines. */
@Tag("peer")
class TextIndexPeerTest {
  private static final long FIRST = Seeds.seed();
  private static final int SEEDS = Seeds.count(30);
  private static final String PARTS =
      "SELECT path FROM system.parts WHERE active AND table = 't' ORDER BY name";

  @TempDir Path directory;

  private static Engine open(Path directory) throws IOException {
    return Engine.open(
        EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
  }

  private static String ask(Engine engine, String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql).strip();
  }

  private static String rows(String table, String condition) {
    return "SELECT arraySort(groupArray(id)) FROM " + table + " WHERE " + condition;
  }

  @Test
  void tokenizersCutAsIn267() throws IOException {
    Random random = new Random(FIRST);
    RandomTextTable table = new RandomTextTable(FIRST);
    List<String> bytes =
        List.of(
            "a", "b", "Z", "7", ".", ":", "_", " ", "\\xC3", "\\xA4", "\\xE2", "\\xF0", "\\xFF");
    String texts =
        Stream.generate(
                () ->
                    random.nextBoolean()
                        ? table.text(40)
                        : Stream.generate(() -> bytes.get(random.nextInt(bytes.size())))
                            .limit(random.nextInt(150))
                            .collect(Collectors.joining("", "'", "'")))
            .limit(300)
            .collect(Collectors.joining(", ", " FROM (SELECT arrayJoin([", "]) AS s)"));
    List<String> calls = new ArrayList<>(List.of("[lowerUTF8(s), upperUTF8(s)]"));
    RandomTextTable.TOKENIZERS.forEach(
        one -> calls.add("tokens(s, '" + one.replace("'", "\\'") + "')"));
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = open(directory)) {
      for (String call : calls) {
        String sql = "SELECT hex(s), arrayMap(t -> hex(t), " + call + ")" + texts;
        List<String> theirs = peer.text(sql).strip().lines().toList();
        List<String> ours = ask(engine, sql).lines().toList();
        for (int i = 0; i < theirs.size(); i++) {
          assertThat(ours.get(i)).as("%s, seed %d", call, FIRST).isEqualTo(theirs.get(i));
        }
      }
    }
  }

  @Test
  void randomTablesHaveTheSameFilesAndAnswers() throws IOException {
    List<String> problems = new ArrayList<>();
    int finding = 0;
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("theirs"));
        Engine engine = open(directory.resolve("ours"))) {
      for (long seed = FIRST; seed < FIRST + SEEDS && problems.size() < 10; seed++) {
        RandomTextTable table = new RandomTextTable(seed);
        String which =
            "-Dcoppice.seed=" + seed + " -Dcoppice.count=1 " + table.definition() + "\n  ";
        for (String sql :
            List.of(
                "DROP TABLE IF EXISTS t",
                "CREATE TABLE t " + table.definition(),
                "INSERT INTO t " + table.values(),
                "INSERT INTO t " + table.values(),
                "OPTIMIZE TABLE t FINAL",
                "INSERT INTO t " + table.values())) {
          peer.run(sql);
          new Session(engine).execute(sql).close();
        }
        List<String> theirs = peer.text(PARTS).lines().toList();
        List<String> ours = ask(engine, PARTS).lines().toList();
        for (int i = 0; i < theirs.size(); i++) {
          PartFiles.differences(Path.of(theirs.get(i)), Path.of(ours.get(i))).stream()
              .filter(line -> line.matches(".*skp_idx_i.*"))
              .forEach(line -> problems.add(which + line));
        }
        for (int i = 0; i < 40; i++) {
          // With its indexes, 26.7 loses rows of some comparisons.
          String sql = rows("t", i % 2 == 0 ? table.search() : table.comparison());
          String expected;
          try {
            expected =
                peer.text(sql + (i % 2 == 0 ? "" : " SETTINGS use_skip_indexes = 0")).strip();
          } catch (PeerException e) {
            // 26.7 cannot read some of the posting lists that it has written itself.
            assertThat(e).hasMessageContaining("expected codec type Bitpacking");
            System.out.println("not compared: " + which + e.getMessage());
            continue;
          }
          String found = ask(engine, sql);
          finding += expected.equals("[]") ? 0 : 1;
          if (!found.equals(expected)) {
            problems.add(which + sql + "\n  26.7: " + expected + "\n  here: " + found);
          }
        }
      }
    }
    assertThat(String.join("\n", problems)).isEmpty();
    assertThat(finding).as("conditions that find rows").isGreaterThan(10 * SEEDS);
  }

  /** The engines take turns on one directory. Each checks what the other left, and changes it. */
  @Test
  void partsGoBothWays() throws IOException {
    List<RandomTextTable> tables = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      tables.add(new RandomTextTable(FIRST + i));
    }
    Map<String, String> left = new LinkedHashMap<>();
    for (int turn = 0; turn < 6; turn++) {
      if (turn % 2 == 0) {
        try (ChdbPeer peer = ChdbPeer.start(directory)) {
          peer.run("SET mutations_sync = 2");
          takeTurn(sql -> peer.text(sql).strip(), tables, left, false);
        }
      } else {
        try (Engine engine = open(directory)) {
          takeTurn(sql -> ask(engine, sql), tables, left, true);
        }
      }
    }
  }

  @Test
  void filesThatClearIndexLeftBehindAreReplaced() throws IOException {
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      peer.run("SET mutations_sync = 2");
      peer.run(
          "CREATE TABLE t (id Int8, s String, u Map(String, String), INDEX i s TYPE text(tokenizer"
              + " = array), INDEX ik mapKeys(u) TYPE text(tokenizer = array), INDEX r id TYPE"
              + " minmax) ENGINE = MergeTree ORDER BY id SETTINGS packed_skip_index_max_bytes ="
              + " 10000");
      peer.run("INSERT INTO t VALUES (1, 'a', {'b': 'c'})");
      peer.run("ALTER TABLE t CLEAR INDEX i");
      peer.run("ALTER TABLE t CLEAR INDEX ik");
      assertThat(peer.text("CHECK TABLE t")).contains("Unexpected file skp_idx_ik");
    }
    try (Engine engine = open(directory)) {
      ask(engine, "ALTER TABLE t MATERIALIZE INDEX ik");

      assertThat(ask(engine, "CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
          .isEqualTo("1");
      assertThat(ask(engine, rows("t", "mapContains(u, 'b')"))).isEqualTo("[1]");
    }
  }

  private interface Asked {
    String text(String sql) throws IOException;
  }

  private static void takeTurn(
      Asked engine, List<RandomTextTable> tables, Map<String, String> left, boolean clearing)
      throws IOException {
    for (Map.Entry<String, String> query : left.entrySet()) {
      assertThat(engine.text(query.getKey()))
          .as("%s, seed %d", query.getKey(), FIRST)
          .isEqualTo(query.getValue());
    }
    boolean first = left.isEmpty();
    left.clear();
    for (int i = 0; i < tables.size(); i++) {
      RandomTextTable table = tables.get(i);
      String name = "t" + i;
      if (first) {
        engine.text("CREATE TABLE " + name + " " + table.definition());
      }
      engine.text("INSERT INTO " + name + " " + table.values());
      for (int change = 0; change < 3; change++) {
        String sql = table.change().replaceFirst(" t ", " " + name + " ");
        // In parts that lack an index 26.7 finds wrong rows, and its CLEAR INDEX leaves files.
        if (!sql.contains("CLEAR INDEX")) {
          engine.text(sql);
        } else if (clearing) {
          engine.text(sql);
          engine.text(sql.replace("CLEAR", "MATERIALIZE"));
        }
      }
      left.put("CHECK TABLE " + name + " SETTINGS check_query_single_value_result = 1", "1");
      List<String> queries = new ArrayList<>(List.of("SELECT * FROM " + name + " ORDER BY id"));
      Stream.generate(table::search).limit(8).forEach(search -> queries.add(rows(name, search)));
      for (String query : queries) {
        left.put(query, engine.text(query));
      }
    }
  }
}
