package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.cli.admin.RemoteServer;
import io.coppice.cli.server.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The keeper's files, znodes, spool and cluster backups of a release still open. That release ran
 * {@code make.sql} on {@code coppice cluster} to write {@code cluster.tar.gz}, which is never made
 * again by later code.
 */
@Tag("extended")
class ReleasedClusterTest {
  private static final String ROWS =
      "SELECT arraySort(groupArray(k)) FROM cluster(local, %s) SETTINGS prefer_localhost_replica = 1, load_balancing = 'in_order'";

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(Release.class)
  void theClusterOfAReleaseContinues(Release release) throws Exception {
    release.unpack("cluster.tar.gz", directory);
    try (LocalCluster cluster = new LocalCluster(directory, 2, 2, 0, 0)) {
      requireThatItContinues(release, cluster.servers().get(0).addresses().get(0));
    }
  }

  /** Checks a cluster on which the {@code make.sql} of a release ran before its last start. */
  static void requireThatItContinues(Release release, URI address) throws IOException {
    RemoteServer first = new RemoteServer(address, "default");
    sql(first, "SYSTEM FLUSH DISTRIBUTED d.every");
    sql(first, "INSERT INTO d.t (k) VALUES (6)");
    sql(first, "SYSTEM SYNC REPLICA ON CLUSTER local d.t");
    sql(first, "SYSTEM SYNC REPLICA ON CLUSTER local d.copy");
    assertThat(sql(first, ROWS.formatted("d.t"))).isEqualTo("[1,2,3,4,5,6,7]");
    assertThat(sql(first, ROWS.formatted("d.copy"))).isEqualTo("[1,2,3,4,5,6,7]");
    assertThat(sql(first, "SELECT sum(v) FROM clusterAllReplicas(local, d.t)")).isEqualTo("98");

    sql(first, "RESTORE DATABASE d AS old ON CLUSTER local FROM File('more')");
    assertThat(sql(first, ROWS.formatted("old.t"))).isEqualTo("[1,2,3,4]");
    if (release != Release.R60FA973E) {
      requireThatTheReplicatedDatabaseContinues(first, new RemoteServer(address, "ann"));
    }
    if (release.compareTo(Release.C3A5BEF4) >= 0) {
      sql(
          first,
          "INSERT INTO r.front SETTINGS coppice_producer = 'gate', coppice_producer_sequence = 1 VALUES (2), (3)");
      assertThat(sql(first, "SELECT arraySort(groupArray(v)) FROM r.behind")).isEqualTo("[1,2,3]");
    }
    if (release.compareTo(Release.R7FAA8AB4A) >= 0) {
      requireThatTransactionsAndClaimsAreKnown(first);
    }
  }

  /** A transaction has filled r.paid and its view. A load with a token waits in a spool. */
  private static void requireThatTransactionsAndClaimsAreKnown(RemoteServer first)
      throws IOException {
    String insert = "INSERT INTO r.paid SETTINGS implicit_transaction = 1 VALUES ";
    sql(first, insert + "(1), (2)"); // a repetition
    sql(first, insert + "(4)");
    assertThat(sql(first, "SELECT (SELECT sum(v) FROM r.paid), (SELECT sum(v) FROM r.booked)"))
        .isEqualTo("7\t7");

    sql(first, "SYSTEM FLUSH DISTRIBUTED r.loads");
    String load =
        "INSERT INTO r.loads SETTINGS distributed_foreground_insert = 1, insert_deduplication_token = 'load', max_block_size = %s, min_insert_block_size_rows = %<s SELECT number FROM numbers(10)";
    sql(first, load.formatted(5));
    assertThatThrownBy(() -> sql(first, load.formatted(4))).hasMessageContaining("other sizes");
    sql(first, "SYSTEM SYNC REPLICA ON CLUSTER local r.loaded");
    assertThat(sql(first, "SELECT count() FROM r.loads")).isEqualTo("10");
  }

  /** Its table has a producer, an unfinished mutation and row policies. */
  private static void requireThatTheReplicatedDatabaseContinues(
      RemoteServer first, RemoteServer ann) throws IOException {
    sql(
        first,
        "INSERT INTO r.meter (v) SETTINGS coppice_producer = 'meter-7', coppice_producer_epoch = 2, coppice_producer_sequence = 2 VALUES (12), (13)");
    sql(first, "ALTER TABLE r.meter DELETE WHERE 0 SETTINGS mutations_sync = 2");
    assertThat(sql(first, "SELECT * FROM r.total")).isEqualTo("46\t2");
    assertThat(sql(first, "SELECT dictGet('r.known', 'w', 12)")).isEqualTo("1");
    assertThat(sql(ann, "SELECT sum(v) FROM r.meter")).isEqualTo("21");

    sql(first, "ALTER TABLE r.meter ADD COLUMN added UInt8 DEFAULT 1");
    assertThat(sql(first, "SELECT sum(added) FROM clusterAllReplicas(local, r.meter)"))
        .isEqualTo("8");
  }

  private static String sql(RemoteServer server, String statement) throws IOException {
    return server.send("", statement).strip();
  }
}
