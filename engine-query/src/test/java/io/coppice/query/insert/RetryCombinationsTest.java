package io.coppice.query.insert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Walks engines, routes, settings and views. A retry adds no row to any table, and a reload loses
 * none. The quick sweep takes a few combinations, which the seed chooses.
 */
@Tag("sweep")
@Tag("extended")
class RetryCombinationsTest {
  private static final List<Boolean> BOTH = List.of(false, true);
  private static final String COLUMNS = "(p Int32, v Int32, s Int8)";
  private static final String ZERO = "(%1$s, 1, 1), (%1$s, -1, -1)";

  @TempDir Path directory;
  private Engine engine;
  private Session session;

  enum Route {
    SYNC,
    ASYNC,
    TRANSACTION
  }

  /** How the attempts of an insert reach their table. */
  record Way(boolean replicated, boolean token, Route route) {}

  private static List<Way> ways() {
    List<Way> all = new ArrayList<>();
    for (Route route : Route.values()) {
      BOTH.forEach(replicated -> BOTH.forEach(token -> all.add(new Way(replicated, token, route))));
    }
    return all;
  }

  private static Stream<Arguments> sample(List<Arguments> all) {
    Collections.shuffle(all, new Random(Seeds.seed()));
    return all.stream().limit(Sweep.size(4, all.size()));
  }

  @BeforeEach
  void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withReplication(
                    ReplicationConfig.of(new SimKeeper(TimeSource.system()).connect())
                        .withTransport(new InProcessTransport())));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      session.execute(statement).close();
    }
  }

  private int count(String from) throws IOException {
    return Integer.parseInt(Texts.tsv(session, engine.allocator(), "SELECT count() FROM " + from));
  }

  private void create(Way way, String table, String columns, String storage) throws IOException {
    String replicated =
        "Replicated" + storage.replaceFirst("\\(", "('/" + table + "', 'r', ").replace(", )", ")");
    run(
        "CREATE TABLE %s %s ENGINE = %s ORDER BY p SETTINGS non_replicated_deduplication_window = 100"
            .formatted(table, columns, way.replicated() ? replicated : storage));
  }

  private void view(Way way, String target, String storage, String from) throws IOException {
    create(way, target, COLUMNS, storage);
    run("CREATE MATERIALIZED VIEW to_%1$s TO %1$s AS SELECT * FROM %2$s".formatted(target, from));
  }

  private void insert(Way way, String settings, String rows) throws IOException {
    String sql =
        "INSERT INTO t SETTINGS "
            + settings
            + (way.token() ? ", insert_deduplication_token = '" + rows + "'" : "")
            + (way.route() == Route.ASYNC
                ? ", async_insert = 1, async_insert_deduplicate = 1, async_insert_busy_timeout_max_ms = 1"
                : "")
            + " VALUES "
            + rows;
    if (way.route() != Route.TRANSACTION) {
      run(sql);
      return;
    }
    run("BEGIN TRANSACTION");
    try {
      run(sql);
    } catch (RuntimeException e) {
      run("ROLLBACK");
      throw e;
    }
    run("COMMIT");
  }

  static Stream<Arguments> schemes() {
    List<Arguments> all = new ArrayList<>();
    for (String scheme :
        List.of("auto", "old_separate_hashes", "new_unified_hash", "compatible_double_hashes")) {
      ways().stream()
          .filter(way -> way.replicated() || scheme.equals("auto"))
          .forEach(
              way -> all.add(Arguments.of(way, "insert_deduplication_version = '" + scheme + "'")));
    }
    return sample(all);
  }

  @ParameterizedTest
  @MethodSource("schemes")
  void aViewCountsAPartlyDroppedBlockOnce(Way way, String scheme) throws IOException {
    String rows = "(1, 2, 1), (2, 1, 1)";
    String drop = "ALTER TABLE t DROP PARTITION 1";
    run("SET coppice_allow_partial_transactions = 1");
    create(way, "t", COLUMNS, "MergeTree() PARTITION BY p");
    view(way, "alike", "MergeTree() PARTITION BY p", "t LIMIT 99");
    insert(way, scheme, rows);
    run(drop, "ALTER TABLE alike DROP PARTITION 1");
    insert(way, scheme, rows);
    assertThat(List.of(count("t"), count("alike"))).containsExactly(2, 2);

    view(way, "whole", "MergeTree() PARTITION BY v", "t LIMIT 99");
    run("TRUNCATE TABLE t");
    insert(way, scheme, rows);
    run(drop);
    if (way.route() != Route.TRANSACTION && scheme.contains("auto")) {
      insert(way, scheme, rows);
      assertThat(List.of(count("t"), count("whole"))).containsExactly(2, 2);
      return;
    }
    assertThatThrownBy(() -> insert(way, scheme, rows))
        .hasMessageContaining("only some partitions");
    assertThat(List.of(count("t"), count("whole"))).containsExactly(1, 2);
    insert(
        new Way(way.replicated(), way.token(), Route.SYNC),
        scheme + ", deduplicate_insert_select = 'enable_even_for_bad_queries'",
        rows);
    assertThat(count("t")).isEqualTo(2);
  }

  @ParameterizedTest
  @MethodSource("schemes")
  void aRetryIsKnownInOtherPartitions(Way way, String scheme) throws IOException {
    if (scheme.contains("old_") && !way.token()) {
      return; // other files are other rows
    }
    for (String value : List.of("rand64()", "rand() % 3", "toUnixTimestamp64Milli(now64(3))")) {
      create(
          way,
          "t",
          COLUMNS.replace(")", ", d UInt64 MATERIALIZED " + value + ")"),
          "MergeTree() PARTITION BY d");
      for (boolean feeds : BOTH) {
        if (feeds) {
          view(way, "copy", "MergeTree()", "t");
        }
        for (int attempt = 0; attempt < 3; attempt++) {
          insert(way, scheme, "(1, 1, 1), (2, 1, 1), (3, 1, 1)");
          insert(way, scheme, "(4, 1, 1)");
          assertThat(count("t")).as(value).isEqualTo(4);
        }
        run("TRUNCATE TABLE t");
      }
      assertThat(count("copy")).as(value).isEqualTo(4);
      run("DROP TABLE to_copy", "DROP TABLE copy SYNC", "DROP TABLE t SYNC");
    }
  }

  static Stream<Arguments> foldings() {
    List<Arguments> all = new ArrayList<>();
    for (String kind :
        List.of(
            "SummingMergeTree()", "CollapsingMergeTree(s)", "VersionedCollapsingMergeTree(s, p)")) {
      ways().forEach(way -> BOTH.forEach(folds -> all.add(Arguments.of(way, kind, folds))));
    }
    return sample(all);
  }

  @ParameterizedTest
  @MethodSource("foldings")
  void viewsCountRowsOnceHoweverTheyAreFolded(Way way, String kind, boolean foldsFirst)
      throws IOException {
    create(way, "t", COLUMNS, kind + " PARTITION BY p");
    view(way, "joined", "MergeTree()", "t");
    view(way, "divided", "MergeTree() PARTITION BY p", "t");
    view(way, "whole", "MergeTree()", "t LIMIT 99");
    view(way, "middle", kind + " PARTITION BY p", "t");
    view(way, "behind", "MergeTree()", "middle");
    view(way, "grouped", "MergeTree()", "t GROUP BY p, v, s");
    List<String> targets =
        new ArrayList<>(List.of("joined", "divided", "whole", "behind", "grouped"));
    if (way.route() != Route.TRANSACTION) {
      run(
          "CREATE MATERIALIZED VIEW passed ENGINE = Null AS SELECT * FROM t",
          "CREATE MATERIALIZED VIEW memory ENGINE = Memory AS SELECT * FROM passed",
          "CREATE VIEW stored AS SELECT * FROM t");
      view(way, "late", "MergeTree()", "t WHERE p NOT IN (SELECT -p FROM stored)");
      targets.addAll(List.of("memory", "late"));
    }
    List<String> blocks =
        List.of(
            ZERO.formatted(1),
            ZERO.formatted(2) + ", (3, 1, 1)",
            ZERO.formatted(4) + ", " + ZERO.formatted(5));
    for (int load = 1; load <= 2; load++) {
      for (boolean folds : List.of(foldsFirst, !foldsFirst, foldsFirst)) {
        for (String rows : blocks) {
          insert(way, "optimize_on_insert = " + folds, rows);
        }
        assertThat(count("t")).isEqualTo(foldsFirst ? 1 : 9);
        for (String target : targets) {
          assertThat(count(target)).as(target).isEqualTo(9 * load);
        }
      }
      run("TRUNCATE TABLE t");
    }
  }
}
