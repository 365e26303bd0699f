package io.coppice.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.fixtures.peer.PeerException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real ClickHouse 18.16.1 servers with the keeper as their ZooKeeper. */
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
}
