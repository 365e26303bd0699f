package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.admin.RemoteServer;
import io.coppice.cli.server.LocalCluster;
import io.coppice.server.ui.ClusterReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A replica that was added with the table's own CREATE statement became a separate, empty table.
 */
@Tag("extended")
class NewReplicaTest {
  private static final String BODY = " (k UInt64) ENGINE = ReplicatedMergeTree ORDER BY k";

  @TempDir Path directory;

  private static String sql(LocalCluster cluster, int server, String statement) throws IOException {
    return new RemoteServer(cluster.servers().get(server).addresses().get(0), "default")
        .send("", statement)
        .strip();
  }

  private static List<String> problems(LocalCluster cluster) throws IOException {
    return ClusterReport.of(cluster.servers().get(2).engine()).get("finding").stream()
        .map(finding -> finding.get("problem"))
        .filter(problem -> problem.contains("ZooKeeper paths"))
        .toList();
  }

  @Test
  void newHostsJoinTheTableThatTheOthersHave() throws IOException {
    try (LocalCluster alone = new LocalCluster(directory, 1, 1, 0, 0)) {
      for (String table : List.of("t", "u", "w")) {
        sql(alone, 0, "CREATE TABLE " + table + " ON CLUSTER local" + BODY);
        sql(alone, 0, "INSERT INTO " + table + " SELECT * FROM numbers(1000)");
      }
    }
    try (LocalCluster grown = new LocalCluster(directory, 2, 2, 0, 0)) {
      assertThatThrownBy(() -> sql(grown, 1, "CREATE TABLE IF NOT EXISTS t" + BODY))
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BAD_ARGUMENTS));
      sql(grown, 1, "CREATE TABLE IF NOT EXISTS t ON CLUSTER local" + BODY);
      sql(grown, 1, "SYSTEM SYNC REPLICA t");
      assertThat(sql(grown, 1, "SELECT count() FROM t")).isEqualTo("1000");

      sql(
          grown,
          1,
          sql(
              grown,
              0,
              "SHOW CREATE TABLE u FORMAT TSVRaw SETTINGS show_table_uuid_in_table_create_query_if_not_nil = 1"));
      sql(grown, 1, "SYSTEM SYNC REPLICA u");
      assertThat(sql(grown, 1, "SELECT count() FROM u")).isEqualTo("1000");
      assertThat(problems(grown)).isEmpty();

      sql(grown, 1, "CREATE TABLE w UUID '00000000-0000-0000-0000-000000000001'" + BODY);
      assertThat(problems(grown))
          .singleElement()
          .asString()
          .startsWith("Table default.w has different");
      assertThatThrownBy(
              () -> sql(grown, 1, "CREATE TABLE IF NOT EXISTS w ON CLUSTER local" + BODY))
          .hasMessageContaining("has the UUIDs");
    }
  }
}
