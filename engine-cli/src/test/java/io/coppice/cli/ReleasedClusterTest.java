package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The keeper's files, znodes, spool and cluster backups of a release still open. That release ran
 * {@code make.sql} on {@code coppice cluster} to write {@code cluster.tar.gz}, which is never made
 * again by later code.
 */
class ReleasedClusterTest {
  private static final String ROWS =
      "SELECT arraySort(groupArray(k)) FROM cluster(local, %s) SETTINGS prefer_localhost_replica = 1, load_balancing = 'in_order'";

  @TempDir Path directory;

  @Test
  void theClusterOf60fa973eContinues() throws Exception {
    Path archive = Path.of(getClass().getResource("/releases/60fa973e/cluster.tar.gz").toURI());
    Process tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", directory.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(tar.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(tar.waitFor()).as(said).isZero();

    try (LocalCluster cluster = new LocalCluster(directory, 2, 2, 0, 0)) {
      requireThatItContinues(
          new RemoteServer(cluster.servers().get(0).addresses().get(0), "default"));
    }
  }

  /** Checks a cluster on which {@code make.sql} ran before its last start. */
  static void requireThatItContinues(RemoteServer first) throws IOException {
    sql(first, "SYSTEM FLUSH DISTRIBUTED d.every");
    sql(first, "INSERT INTO d.t (k) VALUES (6)");
    sql(first, "SYSTEM SYNC REPLICA ON CLUSTER local d.t");
    sql(first, "SYSTEM SYNC REPLICA ON CLUSTER local d.copy");
    assertThat(sql(first, ROWS.formatted("d.t"))).isEqualTo("[1,2,3,4,5,6,7]");
    assertThat(sql(first, ROWS.formatted("d.copy"))).isEqualTo("[1,2,3,4,5,6,7]");
    assertThat(sql(first, "SELECT sum(v) FROM clusterAllReplicas(local, d.t)")).isEqualTo("98");

    sql(first, "RESTORE DATABASE d AS old ON CLUSTER local FROM File('more')");
    assertThat(sql(first, ROWS.formatted("old.t"))).isEqualTo("[1,2,3,4]");
  }

  private static String sql(RemoteServer server, String statement) throws IOException {
    return server.send("", statement).strip();
  }
}
