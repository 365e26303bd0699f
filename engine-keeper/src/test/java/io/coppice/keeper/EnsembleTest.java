package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.UnaryOperator;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Three keepers over real sockets. */
@Timeout(300)
@ExtendWith(QuietLog.class)
class EnsembleTest {
  private static final List<ACL> OPEN = ZooDefs.Ids.OPEN_ACL_UNSAFE;

  @TempDir Path directory;

  /** Sets a znode, again if the connection is lost. */
  private static void set(ZooKeeper client, String path, byte[] data) throws Exception {
    Await.until(
        "a write is acknowledged",
        () -> {
          try {
            return client.setData(path, data, -1) != null;
          } catch (KeeperException.ConnectionLossException e) {
            return false;
          } catch (KeeperException.NoNodeException e) {
            client.create(
                path, data, OPEN, CreateMode.PERSISTENT, (code, at, context, name) -> {}, null);
            return false;
          }
        });
  }

  @Test
  void aSessionItsEphemeralsAndItsWatchesSurviveTheLossOfItsServer() throws Exception {
    try (Ensembles ensemble = new Ensembles(directory, UnaryOperator.identity())) {
      ensemble.start(1, 2, 3);
      int leader = ensemble.awaitLeader();
      int other = leader % 3 + 1;
      try (ZooKeeper client = Await.client(ensemble.clientPort(leader));
          ZooKeeper witness = Await.client(ensemble.clientPort(other))) {
        client.create("/e", null, OPEN, CreateMode.EPHEMERAL);
        BlockingQueue<Watcher.Event.EventType> events = new LinkedBlockingQueue<>();
        client.getData("/e", event -> events.add(event.getType()), null);
        ensemble.stop(leader);
        set(witness, "/e", new byte[1]);
        client.updateServerList(ensemble.hosts());
        Await.until(
            "the watch fires", () -> events.contains(Watcher.Event.EventType.NodeDataChanged));
        assertThat(client.exists("/e", false).getEphemeralOwner()).isEqualTo(client.getSessionId());
        ensemble.start(leader);
        ensemble.awaitEqualDigests();
      }
    }
  }

  @Test
  @Tag("slow")
  void aLostMemberOfFiveIsReplaced() throws Exception {
    try (Ensembles ensemble = new Ensembles(directory, 5, settings -> settings)) {
      ensemble.start(1, 2, 3, 4, 5);
      ensemble.awaitLeader();
      try (ZooKeeper client = Await.client(ensemble.clientPort(1))) {
        set(client, "/before", null);
        ensemble.stop(5);
        ensemble.running.put(6, Keeper.start(ensemble.settings(6).with("join", true)));
        KeeperTools.replace(ensemble.settings(6), 5, 6, Duration.ofSeconds(120), step -> {});
        ensemble.stop(3);
        ensemble.stop(4); // a majority now needs the new member
        set(client, "/after", null);
        ensemble.awaitEqualDigests();
        assertThat(RawClient.figure(ensemble.clientPort(6), "zk_znode_count")).isEqualTo("6");
      }
    }
  }

  @Test
  @Tag("extended")
  void aMemberIsReplacedOverTlsAndGetsASnapshotOfSeveralPieces() throws Exception {
    Path store = Ensembles.keyStore(directory);
    try (Ensembles ensemble =
        new Ensembles(
            directory,
            settings ->
                settings
                    .with("snapshot_distance", 20)
                    .with("secure", true)
                    .with("key_store", store)
                    .with("key_store_password", "password"))) {
      ensemble.start(1, 2, 3);
      int old = ensemble.awaitLeader();
      int staying = old % 3 + 1;
      try (ZooKeeper client = Await.client(ensemble.clientPort(staying))) {
        Random random = new Random(1);
        for (int i = 0; i < 30; i++) {
          byte[] data = new byte[200_000];
          random.nextBytes(data);
          set(client, "/n" + i, data);
        }
        ensemble.running.put(4, Keeper.start(ensemble.settings(4).with("join", true)));
        assertThatThrownBy(
                () ->
                    KeeperTools.replace(
                        ensemble.settings(4).with("secret", "wrong"),
                        old,
                        4,
                        Duration.ZERO,
                        step -> {}))
            .hasMessageContaining("check the secret");
        assertThatThrownBy(
                () ->
                    KeeperTools.replace(
                        ensemble.settings(4), 9, 4, Duration.ofSeconds(90), step -> {}))
            .hasMessageContaining("member 9 is not among the voters [1, 2, 3]");
        KeeperTools.replace(ensemble.settings(4), old, 4, Duration.ofSeconds(120), step -> {});
        ensemble.stop(old);
        // The member that stays finds the new one's address in its log. Only they are left for a
        // majority.
        ensemble.stop(staying);
        ensemble.start(staying);
        ensemble.stop(6 - old - staying);
        set(client, "/after", null);
        ensemble.awaitEqualDigests();
        assertThat(RawClient.figure(ensemble.clientPort(4), "zk_znode_count")).isEqualTo("35");
      }
    }
  }

  @Test
  @Tag("extended")
  void anEmbeddedKeeperThatDivergesClosesTellsItsOwnerAndRejoins() throws Exception {
    try (Ensembles ensemble =
        new Ensembles(directory, settings -> settings.with("snapshot_distance", 1000))) {
      ensemble.start(1, 2);
      ensemble.awaitLeader();
      Keeper odd =
          Keeper.start(
              ensemble.settings(3).with("recover_automatically", false),
              (committing, index, tree) ->
                  tree.find("/trigger") != null ? tree.withData("/a", new byte[2]) : tree);
      try (odd;
          ZooKeeper client = Await.client(ensemble.clientPort(1))) {
        set(client, "/a", new byte[1]);
        set(client, "/trigger", null);
        assertThat(odd.stopped().get().orElseThrow())
            .hasMessageContainingAll("digest mismatch", "create /trigger", "at log index");
        assertThat(odd.mode()).isEmpty();
        assertThat(KeeperTools.diff(ensemble.directory(3), ensemble.directory(1)).differences())
            .containsExactly("/a: data (2 and 1 bytes)");
        assertThatThrownBy(
                () -> Keeper.start(ensemble.settings(3).with("recover_automatically", false)))
            .hasMessageContainingAll("stopped at a digest mismatch", "--recover");

        ensemble.running.put(3, Keeper.start(ensemble.settings(3).with("recover", true)));
        ensemble.awaitEqualDigests();
        assertThat(KeeperTools.diff(ensemble.directory(3), ensemble.directory(1)).differences())
            .isEmpty();
        assertThat(ensemble.directory(3).resolve("evidence-1/report.txt"))
            .content()
            .contains("create /trigger");
      }
    }
  }
}
