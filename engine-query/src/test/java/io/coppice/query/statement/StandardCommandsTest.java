package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Statement;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Walks all statements and ALTER commands under {@code standard_sql}. Each one is refused, or keeps
 * the values and constraints of a table. A new kind fails this test until it has a line here.
 */
class StandardCommandsTest {
  /** Behind {@code =>} stands a part of the error. The others run in this order. */
  private static final String COMMANDS =
      """
      ADD COLUMN y INT NOT NULL => NOT NULL
      ADD COLUMN y INT NOT NULL DEFAULT 5, ALTER COLUMN y DROP DEFAULT => NOT NULL
      ALTER COLUMN z SET DEFAULT 6 => its new default
      ALTER COLUMN z DROP DEFAULT => its new default
      MODIFY COLUMN m REMOVE MATERIALIZED => its new default
      MODIFY COLUMN x INT ALIAS -k => its new default
      MODIFY COLUMN e REMOVE EPHEMERAL => NOT NULL
      MODIFY COLUMN e INT DEFAULT rand() % 9 => not constant
      RENAME COLUMN z TO y, ALTER COLUMN y DROP DEFAULT => its new default
      RENAME COLUMN a TO y, CLEAR COLUMN y => CLEAR COLUMN
      RENAME COLUMN a TO y, MODIFY TTL d + INTERVAL 1 DAY GROUP BY k SET y = min(-k) => a TTL computes
      RENAME COLUMN e TO y, MODIFY COLUMN y REMOVE EPHEMERAL => NOT NULL
      DROP COLUMN b, RENAME COLUMN r TO b, DELETE WHERE b + 1 = 2 => this name
      DROP COLUMN b, RENAME COLUMN z TO b, ADD CONSTRAINT c CHECK (b = 1) => this name
      CLEAR COLUMN a => CLEAR COLUMN
      CLEAR COLUMN r => each read
      CLEAR COLUMN b, ADD CONSTRAINT c CHECK (b > 0) => CLEAR COLUMN
      MODIFY COLUMN a INT MATERIALIZED b, MODIFY COLUMN b INT MATERIALIZED a, CLEAR COLUMN b => CLEAR COLUMN
      MODIFY COLUMN a INT MATERIALIZED -k, MATERIALIZE COLUMN a => MATERIALIZE COLUMN
      MODIFY TTL d + INTERVAL 1 DAY GROUP BY k SET a = min(-a) => a TTL computes
      MODIFY QUERY SELECT 1 AS k => NOT NULL
      (DETACH PARTITION tuple()), (ATTACH PARTITION tuple())
      REPLACE PARTITION tuple() FROM loose => different columns
      MOVE PARTITION tuple() TO TABLE strict => different columns
      MOVE PARTITION tuple() TO DISK 'none' => none
      MOVE PARTITION tuple() TO SHARD '/other' => replicated
      FETCH PARTITION tuple() FROM '/other' => replicated
      FORGET PARTITION tuple() => replicated
      DROP PART 'all_99_99_0' => all_99_99_0
      COMMENT COLUMN z 'five'
      MODIFY COMMENT 'one row'
      MODIFY COLUMN z MODIFY SETTING min_compress_block_size = 8192
      MODIFY COLUMN z RESET SETTING min_compress_block_size
      MODIFY SETTING merge_max_block_size = 100
      RESET SETTING merge_max_block_size
      MODIFY SAMPLE BY k
      REMOVE SAMPLE BY
      ADD COLUMN y INT NOT NULL, MODIFY ORDER BY (k, y) => NOT NULL
      ADD INDEX i z TYPE minmax
      ADD STATISTICS b TYPE minmax
      FREEZE WITH NAME 'f'
      UNFREEZE WITH NAME 'f'
      UPDATE b = 2 WHERE true
      DELETE WHERE a < 0
      APPLY DELETED MASK
      APPLY PATCHES
      MODIFY TTL d + INTERVAL 1 DAY
      MATERIALIZE TTL
      REMOVE TTL
      ADD PROJECTION p (SELECT a ORDER BY a)
      """;

  private static final String STATEMENTS =
      """
      INSERT INTO t (k, d, a) VALUES (2, DATE '2100-01-01', -1) => violated
      UPDATE t SET a = NULL => NULL
      UPDATE t SET a = -1 => violated
      DELETE FROM t WHERE 1 / (a - 1) > 0 => zero
      MERGE INTO t USING loose ON t.k = 1 WHEN MATCHED THEN UPDATE SET a = loose.a => violated
      MERGE INTO t USING loose ON t.k = 1 WHEN MATCHED THEN UPDATE SET a = NULL => NULL
      MERGE INTO t USING loose ON t.k = 2 WHEN NOT MATCHED THEN INSERT (k, d, a) VALUES (2, DATE '2100-01-01', loose.a) => violated
      ALTER TABLE t ADD CONSTRAINT c CHECK (z < 5) => violates
      CREATE TABLE u (a INT CHECK (a > 0)) AS SELECT a FROM loose => violated
      CREATE TABLE u (a INT CHECK (a > 0)) CLONE AS loose => may violate
      CREATE TEMPORARY TABLE u (a INT CHECK (a > 0)) AS SELECT a FROM loose => violated
      OPTIMIZE TABLE t FINAL
      """;

  /** They store no value, or keep whole tables together with their definitions. */
  private static final String STORE_NOTHING =
      """
      AccessStatement AttachTable CheckTable CopyProducers CreateDatabase CreateFunction CreateWorkload
      DescribeTable Detach Drop DropDatabaseReplica DropFunction DropProducer DropReplica DropWorkload
      ExchangeTables Exists Explain Kill Query Rename RestoreDatabaseReplica SetProducer SetSettings Show
      SyncDatabaseReplica SyncReplica SystemCommand TransactionControl TruncateTable TruncateTables
      UndropTable UseDatabase
      """;

  /** StandardWritesTest has RESTORE, and StandardAltersTest has ON CLUSTER. */
  private static final String TESTED_ELSEWHERE = "Backup BackupTable OnCluster";

  @TempDir Path directory;

  @Test
  void noCommandOfAlterGoesRoundTheRules() throws IOException {
    Set<String> seen = new HashSet<>();
    for (Statement alter : walk("ALTER TABLE t ", COMMANDS)) {
      ((Alter) alter).commands().forEach(one -> seen.add(one.getClass().getSimpleName()));
    }
    assertThat(seen).containsExactlyInAnyOrderElementsOf(kinds(Alter.Command.class));
  }

  @Test
  void noStatementGoesRoundTheRules() throws IOException {
    Set<String> seen = new HashSet<>(List.of((STORE_NOTHING + TESTED_ELSEWHERE).split("\\s+")));
    walk("", STATEMENTS).forEach(one -> seen.add(one.getClass().getSimpleName()));
    assertThat(seen).containsExactlyInAnyOrderElementsOf(kinds(Statement.class));
  }

  private static List<String> kinds(Class<?> sealed) {
    return Stream.of(sealed.getPermittedSubclasses()).map(Class::getSimpleName).toList();
  }

  private List<Statement> walk(String head, String lines) throws IOException {
    List<Statement> all = new ArrayList<>();
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String setup :
          List.of(
              "SET standard_sql = 1, mutations_sync = 1",
              "CREATE TABLE loose (a INT) AS SELECT -1",
              "CREATE TABLE strict (a INT CHECK (a > 1))",
              "CREATE TABLE t (k UInt32, d DATE NOT NULL, a INT NOT NULL CHECK (a > 0), b INT DEFAULT -1, r BIGINT DEFAULT rand(), x INT ALIAS k, e INT NOT NULL EPHEMERAL 1) ORDER BY k",
              "INSERT INTO t VALUES (1, DATE '2100-01-01', 1, 1, 1)",
              "ALTER TABLE t ADD COLUMN z INT DEFAULT 5, ADD COLUMN m INT MATERIALIZED x + 1")) {
        session.update(setup);
      }
      for (String line : lines.lines().toList()) {
        String[] parts = line.split(" => ", -1);
        String sql = head + parts[0];
        if (parts.length > 1) {
          assertThatThrownBy(() -> session.update(sql), "%s", sql).hasMessageContaining(parts[1]);
        } else {
          session.update(sql);
        }
        assertThat(session.query(String.class, "SELECT concat(a, r, z, m) FROM t"))
            .as("%s", sql)
            .containsExactly("1152");
        all.add(Parser.statement(sql));
      }
    }
    return all;
  }
}
