package io.coppice.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.fixtures.peer.PeerException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real ClickHouse engines with the keeper as their ZooKeeper. */
@Tag("peer")
@Timeout(600)
class KeeperPeerTest {
  @TempDir Path directory;

  @Test
  void twoServersReplicateDeduplicateMergeAndMutate() throws Exception {
    try (Ensembles ensemble =
        new Ensembles(directory, settings -> settings.with("snapshot_distance", 50))) {
      ensemble.start(1, 2, 3);
      int leader = ensemble.awaitLeader();
      int follower = leader % 3 + 1;
      try (ClickHousePeer servers =
          ClickHousePeer.up(
              directory.resolve("servers"),
              2,
              "--zk",
              "127.0.0.1:" + ensemble.clientPort(follower))) {
        for (int server : List.of(1, 2)) {
          servers.query(
              server,
              "CREATE TABLE t (d Date, x Int32) ENGINE = ReplicatedMergeTree('/t', 'r"
                  + server
                  + "') ORDER BY d",
              "TSV");
        }
        for (int x = 1; x <= 10; x++) {
          if (x == 6) {
            ensemble.stop(leader);
          }
          for (int server : List.of(1, 2)) {
            String insert = "INSERT INTO t VALUES ('2020-01-01', " + x + ")";
            Await.until("the insert is acknowledged", () -> succeeds(servers, server, insert));
          }
        }
        servers.query(1, "ALTER TABLE t DELETE WHERE x = 10", "TSV");
        for (int server : List.of(1, 2)) {
          Await.until(
              "the replica has the rows in one part",
              () -> {
                succeeds(servers, server, "OPTIMIZE TABLE t");
                return new String(
                        servers.query(
                            server, "SELECT count(), sum(x), uniqExact(_part) FROM t", "TSV"),
                        UTF_8)
                    .equals("9\t45\t1\n");
              });
        }
      }
      ensemble.awaitEqualDigests();
    }
  }

  /** An election on a loaded machine can outlast the server's patience. */
  private static boolean succeeds(ClickHousePeer servers, int server, String statement) {
    try {
      servers.query(server, statement, "TSV");
      return true;
    } catch (PeerException e) {
      System.out.println(statement + ": " + e.getMessage());
      return false;
    }
  }

  /** Regression: 26.7 died at a full keeper, and took a large multi for a bug of its own. */
  @Test
  void aRecentClickHouseSurvivesTheLimits() throws Exception {
    try (Keeper keeper =
        Keeper.start(
            KeeperSettings.at(directory.resolve("keeper"))
                .with("max_memory_usage_soft_limit", 60_000)
                .with("max_request_size", 100_000))) {
      Path config =
          Files.writeString(
              directory.resolve("config.xml"),
              """
              <clickhouse><keeper_map_path_prefix>/map</keeper_map_path_prefix>
                <zookeeper><node><host>127.0.0.1</host><port>%s</port></node></zookeeper>
              </clickhouse>
              """
                  .formatted(keeper.port()));
      try (ChdbPeer peer = ChdbPeer.start(directory.resolve("peer"), config)) {
        peer.run("CREATE TABLE m (k UInt64, s String) ENGINE = KeeperMap('/m') PRIMARY KEY k");
        String insert = "INSERT INTO m SELECT number + %s, repeat('x', 1000) FROM numbers(%s)";
        assertThat(peer.ask(insert.formatted(0, 200), "TSV").code()).isEqualTo(999);
        peer.run(insert.formatted(0, 60));
        assertThat(peer.ask(insert.formatted(100, 5), "TSV").code()).isEqualTo(999);
        assertThat(peer.ask("SELECT generateSerialID('zz')", "TSV").code()).isEqualTo(999);
        assertThat(peer.text("SELECT count() FROM m")).isEqualTo("60");
      }
    }
  }
}
