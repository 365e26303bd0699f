package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Of a narrowing MODIFY COLUMN and a concurrent value that does not fit, only one succeeds. */
class ConversionStoriesTest {
  private static final String NARROW = "ALTER TABLE t MODIFY COLUMN n Int32";
  private static final String INSERT = "INSERT INTO t VALUES (1, 5000000000)";

  private static boolean succeeds(SimReplica replica, String statement) {
    try {
      replica.sql(statement);
      return true;
    } catch (EngineException e) {
      assertThat(e.code())
          .as(e.getMessage())
          .isIn(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, ErrorCode.INCOMPATIBLE_COLUMNS);
      return false;
    }
  }

  /**
   * The write begins just before the ALTER's transaction on a path, or else the other way round.
   */
  private static void race(
      String write,
      String settings,
      String path,
      boolean sameReplica,
      UnaryOperator<Coordinator> fault) {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a", config -> config, fault);
      SimReplica b = world.add("b", config -> config, fault);
      SimReplica writer = sameReplica ? a : b;
      for (String table : List.of("t", "u")) {
        world.everywhere(
            "CREATE TABLE %s (k UInt8, n Int64) ENGINE = ReplicatedMergeTree('/%s', '{replica}') PARTITION BY k ORDER BY k %s"
                .formatted(table, table, settings));
        writer.sql("INSERT INTO " + table + " VALUES (1, 5000000000)");
      }
      writer.sql("ALTER TABLE t DETACH PARTITION 1");
      world.settle();
      List<SimWorld.Task<Boolean>> tasks = new ArrayList<>();
      Supplier<Boolean> altering = () -> succeeds(a, NARROW + " SETTINGS alter_sync = 0");
      Supplier<Boolean> writing = () -> succeeds(writer, write);
      boolean writerFirst = path.isEmpty();
      Runnable second =
          () -> {
            if (tasks.isEmpty()) {
              tasks.add(world.begin(writerFirst ? altering : writing));
              tasks.add(world.begin(() -> succeeds(writer, "INSERT INTO t VALUES (2, 7)")));
              world.run(Duration.ofSeconds(1));
            }
          };
      // Either replica may take the parts of another shard.
      for (SimReplica replica : List.of(a, b)) {
        replica
            .ensemble()
            .beforeNext(SimEnsemble.touching(writerFirst ? "/t/log/log-" : path), second);
      }
      boolean first = (writerFirst ? writing : altering).get();
      assertThat(tasks.get(0).join()).as("only one succeeds, at '%s'", path).isNotEqualTo(first);
      assertThat(tasks.get(1).join()).isTrue();
      world.check();
      assertThat(b.sql("SELECT sum(n) FROM t"))
          .containsExactly(first == writerFirst ? "5000000007" : "7");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        INSERT,
        "ALTER TABLE t ATTACH PARTITION 1",
        "ALTER TABLE t REPLACE PARTITION 1 FROM u",
        "ALTER TABLE u MOVE PARTITION 1 TO TABLE t",
        "ALTER TABLE u MOVE PARTITION 1 TO SHARD '/t'"
      })
  void noValueChanges(String write) {
    for (String path : List.of("", "coppice_v1_converting", "/t/columns")) {
      race(write, "", path, false, session -> session);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "coppice_v1_converting", "/t/columns"})
  void alsoOnOneReplicaAndWithTheOldFormats(String path) {
    race(INSERT, "", path, true, session -> session);
    race(
        INSERT,
        "SETTINGS replicated_format_version = 4, index_granularity_bytes = 0",
        path,
        false,
        session -> session);
  }

  @Test
  @Tag("extended")
  void aReplicaThatLacksPartsChecksCopiesOfThem() {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a");
      SimReplica b = world.add("b");
      world.everywhere(
          "CREATE TABLE t (k UInt8, m Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY k ORDER BY k");
      String narrow = NARROW + " SETTINGS alter_sync = 0";
      a.sql("SYSTEM STOP FETCHES t");
      b.sql("INSERT INTO t VALUES (2, 3)");
      b.sql("INSERT INTO t VALUES (2, 4)");
      b.sql("OPTIMIZE TABLE t FINAL");
      b.sql("SYSTEM STOP MERGES t");
      b.sql(INSERT);
      b.sql("ALTER TABLE t RENAME COLUMN m TO n SETTINGS alter_sync = 0");
      assertThat(succeeds(a, narrow)).isFalse();
      b.sql("ALTER TABLE t DROP PARTITION 1");
      b.sql("SYSTEM STOP REPLICATED SENDS t");
      TwoReplicas.refused(ErrorCode.TIMEOUT_EXCEEDED, () -> a.sql(narrow));
      b.sql("SYSTEM START REPLICATED SENDS t");
      a.sql(narrow);
      assertThat(a.parts("t")).isEmpty();
      a.sql("SYSTEM START FETCHES t");
      b.sql("SYSTEM START MERGES t");
      world.check();
      assertThat(a.sql("SELECT sum(n), any(toTypeName(n)) FROM t")).containsExactly("7\tInt32");
    }
  }

  @Test
  void aCommitThatIgnoresTheGateIsCaught() {
    assertThatThrownBy(
            () ->
                race(
                    INSERT,
                    "",
                    "/t/columns",
                    false,
                    PlantedFaults.ignoring("CHECK /t/nonincrement_block_numbers")))
        .hasMessageContaining("only one succeeds");
  }

  @ParameterizedTest
  @EnumSource(Fault.class)
  void aFailedAlterOpensTheGate(Fault fault) {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a");
      SimReplica b = world.add("b");
      world.everywhere(
          "CREATE TABLE t (k UInt8, n Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY k");
      a.ensemble().failNext(fault, SimEnsemble.touching("coppice_v1_converting"));
      SimWorld.Task<?> alter = world.begin(() -> a.sql(NARROW));
      assertThat(world.runUntil(Duration.ofMinutes(5), alter::done)).isTrue();
      b.sql("INSERT INTO t VALUES (2, 7)");
      world.check();
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "String | 'x' | Int32",
        "String | 'abc' | FixedString(2)",
        "String | 'x' | UUID",
        "String | 'x' | Enum8('a' = 1)",
        "String | 'x' | JSON",
        "Nullable(Int8) | NULL | Int8 DEFAULT 0",
        "Array(Nullable(Int8)) | [NULL] | Array(Int8)",
        "Enum8('a' = 1, 'b' = 2) | 'b' | Enum8('a' = 1)",
        "Int8 | 2 | Enum8('a' = 1)",
        "Int8 | -1 | UInt64",
        "Int64 | 9007199254740993 | Float64",
        "Nullable(String) | NULL | String",
        "UInt8 | 2 | Bool"
      })
  void aPartOfAnotherReplicaCountsAsALocalOne(String from, String value, String to) {
    try (SimWorld world = new SimWorld(Seeds.seed())) {
      SimReplica a = world.add("a");
      SimReplica b = world.add("b");
      List<String> outcomes = new ArrayList<>();
      for (SimReplica writer : List.of(a, b)) {
        String table = "t" + outcomes.size();
        world.everywhere(
            "CREATE TABLE %s (k UInt8, n %s) ENGINE = ReplicatedMergeTree('/%s', '{replica}') ORDER BY k"
                .formatted(table, from, table));
        a.sql("SYSTEM STOP FETCHES " + table);
        writer.sql("INSERT INTO %s VALUES (1, %s)".formatted(table, value));
        try {
          a.sql("ALTER TABLE %s MODIFY COLUMN n %s SETTINGS alter_sync = 0".formatted(table, to));
          outcomes.add("accepted");
        } catch (EngineException e) {
          outcomes.add("refused");
        }
      }
      assertThat(outcomes).isNotEqualTo(List.of("refused", "accepted"));
    }
  }
}
