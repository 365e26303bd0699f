package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A pending mutation of t looks up a dictionary whose source m reads a shard of this engine. */
@Tag("extended")
class ShardLookupsInRestoreTest {
  private static final String RESTORE = "RESTORE DATABASE d FROM Disk('b', 'one')";
  private static final String IN_USE = RESTORE + " SETTINGS allow_non_empty_tables = 1";
  private static final String DISTRIBUTED = "TABLE d.m (k UInt64, v UInt64) ENGINE = Distributed";
  private static final String VIEW = "VIEW d.m AS SELECT k, v FROM ";

  private final Engine engine =
      Engine.open(
          EngineConfig.on(new SimDisk(1))
              .withBackgroundThreads(0)
              .withClusters(
                  Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine())),
                  Cluster.of(
                      "in_d",
                      Cluster.Shard.of(Cluster.Replica.thisEngine().withDefaultDatabase("d")))));

  @AfterEach
  void close() {
    engine.close();
  }

  private String run(String... statements) throws IOException {
    String rows = "";
    for (String sql : statements) {
      rows = Texts.tsv(new Session(engine), engine.allocator(), sql).strip();
    }
    return rows;
  }

  private void backUpAndEmpty(String source) throws IOException {
    backUpAndEmpty(source, "", "DB 'd' TABLE 'm'");
  }

  private void backUpAndEmpty(String source, String attribute, String options) throws IOException {
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", new SimDisk(0))));
    run(
        "CREATE DATABASE d",
        "CREATE TABLE d.j (k UInt64, v UInt64) ENGINE = Join(ANY, LEFT, k)",
        "CREATE TABLE d.t (k UInt64, v UInt64) ORDER BY k",
        "CREATE TABLE d.z AS d.t",
        "INSERT INTO d.j VALUES (1, 7)",
        "INSERT INTO d.t VALUES (1, 5)",
        "INSERT INTO d.z VALUES (1, 6)",
        "CREATE " + source,
        "CREATE DICTIONARY d.x (k UInt64, v UInt64 %s) PRIMARY KEY k SOURCE(CLICKHOUSE(%s)) LAYOUT(HASHED()) LIFETIME(0)"
            .formatted(attribute, options),
        "SYSTEM STOP MERGES d.t",
        "SYSTEM STOP MERGES d.z",
        "ALTER TABLE d.t UPDATE v = dictGet('d.x', 'v', k) WHERE 1 SETTINGS mutations_sync = 0",
        "ALTER TABLE d.z UPDATE v = joinGet('d.j', 'v', k) WHERE 1 SETTINGS mutations_sync = 0",
        "BACKUP DATABASE d TO Disk('b', 'one')",
        "DROP DATABASE d SYNC",
        RESTORE + " SETTINGS structure_only = 1",
        "SELECT dictGet('d.x', 'v', 1)");
  }

  /** Regression: the mutation stored the defaults of the empty dictionary. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        DISTRIBUTED + "(c, d, z)",
        DISTRIBUTED + "(in_d, '', z)",
        VIEW + "cluster('c', d.z)",
        VIEW + "cluster('c', 'd.z', k)",
        VIEW + "cluster(in_d, '', z)",
        VIEW + "clusterAllReplicas(c, d, z)",
        VIEW + "cluster(c, merge('d', '^z'))",
        VIEW + "cluster(lower('C'), d, z)",
        VIEW + "cluster(lower('IN_D'), z)",
        VIEW + "cluster(lower('C'), merge('d', '^z'))",
        VIEW + "cluster(c, view(SELECT k, v FROM d.z))",
        VIEW + "cluster(c, view(SELECT k, v FROM merge('d', '^z')))",
        VIEW + "merge(lower('D'), '^z')"
      })
  void theSourceIsFilledFirst(String source) throws IOException {
    backUpAndEmpty(source);
    assertThat(run(IN_USE, "SELECT v FROM d.t")).isEqualTo("7");
  }

  /** Regression: the mutation stored the defaults of the empty dictionary. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          EXPRESSION (SELECT max(v) FROM d.z) | TABLE 'm'
          ""                                  | TABLE 'm' WHERE 'v IN (SELECT v FROM merge(''^z''))'
          ""                                  | TABLE 'm' WHERE '(k, v) IN z'
          ""                                  | DB 'default' QUERY 'SELECT k, v FROM merge(''^z'')'
          """)
  void eachClauseOfADictionaryMayNameTheSource(String attribute, String options)
      throws IOException {
    backUpAndEmpty("VIEW d.m AS SELECT toUInt64(1) AS k, toUInt64(7) AS v", attribute, options);
    assertThat(run(IN_USE, "SELECT v FROM d.t")).isEqualTo("7");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT k, v FROM dictionary(concat(''d'', ''.m''))",
        "SELECT toUInt64(1) AS k, dictGet(concat(''d'', ''.m''), ''v'', k) AS v",
        "WITH ''d.m'' AS n SELECT toUInt64(1) AS k, dictGet(n, ''v'', k) AS v"
      })
  void aComputedDictionaryMayReadTheMutatedTable(String query) throws IOException {
    backUpAndEmpty(
        "DICTIONARY d.m (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'z')) LAYOUT(DIRECT())",
        "",
        "QUERY '" + query + "'");
    assertThatThrownBy(() -> run(IN_USE)).hasMessageContaining("own rows");
  }

  /** Regression: no text named the source, so the mutation stored what it read too early. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "(SELECT max(v) FROM d.z)",
        "dictGet('d.y', 'v', toUInt64(a))",
        "(SELECT max(v) FROM cluster(c, d.z))"
      })
  void aSourceThatOnlyTheLookupFindsIsNotReadBeforeItIsFilled(String body) throws IOException {
    backUpAndEmpty(VIEW + "d.z");
    run(
        "CREATE DICTIONARY d.y (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 'z')) LAYOUT(HASHED()) LIFETIME(0)",
        "CREATE FUNCTION f AS a -> " + body,
        "CREATE DICTIONARY d.w (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT 1, f(1)')) LAYOUT(HASHED()) LIFETIME(0)",
        "CREATE OR REPLACE VIEW d.m AS SELECT k, v FROM d.w",
        "SELECT dictGet('d.w', 'v', 1)");
    String both = IN_USE.replace("DATABASE d", "TABLE d.j, TABLE d.t, TABLE d.z");
    assertThatThrownBy(() -> run(both)).hasMessageContaining("Restore that other table first");
    run(both.replace("TABLE d.t, ", ""));
    run(IN_USE.replace("DATABASE d", "TABLE d.t"));
    assertThat(run("SELECT v FROM d.t UNION ALL SELECT v FROM d.z")).isEqualTo("7\n7");
  }

  /** Regression: the copy read the original's table. */
  @Test
  void anExpressionOfADictionaryFollowsItsDatabase() throws IOException {
    backUpAndEmpty(VIEW + "d.z");
    run(
        RESTORE,
        "CREATE DICTIONARY d.y (k UInt64, v UInt64 EXPRESSION (SELECT max(v) FROM d.z)) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 't')) LAYOUT(HASHED()) LIFETIME(0)",
        "BACKUP DATABASE d TO Disk('b', 'two')",
        "RESTORE DATABASE d AS r FROM Disk('b', 'two')",
        "INSERT INTO d.z VALUES (2, 100)");
    assertThat(run("SELECT dictGet('r.y', 'v', 1), dictGet('d.y', 'v', 1)")).isEqualTo("7\t100");
  }

  @Test
  void aLookupOfOwnRowsIsRefused() throws IOException {
    backUpAndEmpty(DISTRIBUTED + "(c, d, t)");
    assertThatThrownBy(() -> run(IN_USE)).hasMessageContaining("own rows");
  }

  /** Regression: only the tables of the backup were compared with the pattern. */
  @Test
  void aPatternFindsAViewOutsideTheBackup() throws IOException {
    run("CREATE DATABASE e", "CREATE VIEW e.w AS SELECT toUInt64(1) AS k, toUInt64(0) AS v");
    backUpAndEmpty("TABLE d.m (k UInt64, v UInt64) ENGINE = Merge(e, '^w')");
    run("CREATE OR REPLACE VIEW e.w AS SELECT k, v FROM d.z");
    assertThat(run(IN_USE, "SELECT v FROM d.t")).isEqualTo("7");
  }

  /** Regression: the mutation stored the defaults of the empty dictionary. */
  @ParameterizedTest
  @ValueSource(strings = {"cluster(c, concat('d', '.z'))", "cluster(c, 'd', lower('Z'))"})
  void aComputedNameMayBeThatOfTheMutatedTable(String source) throws IOException {
    backUpAndEmpty(VIEW + source);
    assertThatThrownBy(() -> run(IN_USE)).hasMessageContaining("own rows");
  }
}
