package io.coppice.language.parse;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OnClusterTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE DATABASE IF NOT EXISTS `a ON CLUSTER b` ON CLUSTER c",
        "CREATE DATABASE d UUID '00000000-0000-0000-0000-000000000001' ON CLUSTER '{cluster}'",
        "CREATE OR REPLACE TABLE d.`t\\`, u` UUID '00000000-0000-0000-0000-000000000001' ON CLUSTER c AS d.v",
        "CREATE TABLE IF NOT EXISTS t ON CLUSTER c ( `x` UInt8 ) ENGINE = MergeTree ORDER BY x",
        "REPLACE TABLE t ON CLUSTER c AS v",
        "ATTACH TABLE IF NOT EXISTS t ON CLUSTER c",
        "DETACH TABLE IF EXISTS t ON CLUSTER c PERMANENTLY",
        "DROP TABLE IF EXISTS IF EMPTY t, d.u ON CLUSTER c SYNC",
        "DROP DATABASE d ON CLUSTER c",
        "CREATE DICTIONARY d.n ON CLUSTER c ( `k` UInt64 ) PRIMARY KEY k SOURCE(NULL()) LIFETIME(MIN 0 MAX 0) LAYOUT(FLAT)",
        "DROP DICTIONARY IF EXISTS d.n ON CLUSTER c",
        "SYSTEM RELOAD DICTIONARY ON CLUSTER c d.n",
        "CREATE OR REPLACE FUNCTION f ON CLUSTER c AS x -> x",
        "DROP FUNCTION f ON CLUSTER c",
        "UNDROP TABLE t ON CLUSTER c",
        "TRUNCATE TABLE t ON CLUSTER c",
        "RENAME TABLE a TO b, c TO d ON CLUSTER c",
        "RENAME DATABASE a TO b ON CLUSTER c",
        "EXCHANGE TABLES a AND b ON CLUSTER c",
        "ALTER TABLE t ON CLUSTER c DROP COLUMN x, UPDATE y = 1, z = 2 WHERE 1 SETTINGS alter_sync = 2",
        "DELETE FROM t ON CLUSTER c WHERE x = 1",
        "UPDATE t ON CLUSTER c SET x = 1 WHERE 1",
        "OPTIMIZE TABLE t ON CLUSTER c FINAL",
        "KILL MUTATION ON CLUSTER c WHERE 1 ASYNC",
        "SYSTEM FLUSH LOGS ON CLUSTER c",
        "SYSTEM STOP MERGES ON CLUSTER c d.t",
        "SYSTEM SYNC REPLICA ON CLUSTER c t PULL",
        "SYSTEM SYNC DATABASE REPLICA ON CLUSTER c d STRICT",
        "SYSTEM RESTORE DATABASE REPLICA ON CLUSTER c d",
        "SYSTEM DROP DATABASE REPLICA 'r' FROM SHARD 's' FROM ZKPATH '/p' WITH TABLES ON CLUSTER c",
        "SYSTEM DROP DATABASE REPLICA 's|r' FROM DATABASE d ON CLUSTER c",
        "SYSTEM DROP REPLICA 'r' FROM TABLE t ON CLUSTER c"
      })
  void theClauseIsPrintedWhereItIsParsed(String sql) {
    Statement parsed = Parser.statement(sql);
    assertThat(parsed).isInstanceOf(OnCluster.class);
    assertThat(parsed.text().replaceAll("\\s+", " ")).isEqualTo(sql);
  }
}
