package io.coppice.keeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class ImportTest {
  @TempDir Path directory;

  private static void describe(ZooKeeper client, String path, List<String> lines) throws Exception {
    Stat stat = new Stat();
    lines.add(
        path
            + Arrays.toString(client.getData(path, false, stat))
            + stat
            + client.getACL(path, null));
    for (String child : new TreeSet<>(client.getChildren(path, false))) {
      describe(client, path + "/" + child, lines);
    }
  }

  private static List<String> describe(ZooKeeper client) throws Exception {
    List<String> lines = new ArrayList<>();
    describe(client, "/t", lines);
    return lines;
  }

  private static ZooKeeper alice(int port) throws Exception {
    ZooKeeper client = Await.client(port);
    client.addAuthInfo("digest", "alice:secret".getBytes(UTF_8));
    return client;
  }

  /** Covers ClickHouse's issue 86787, a converted snapshot that did not start. */
  @Test
  void aKeeperContinuesWhereZooKeeperStopped() throws Exception {
    Path source = directory.resolve("zookeeper");
    List<String> expected;
    ZooKeeper before;
    System.setProperty(DifferentialTest.TTL_PROPERTY, "true");
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(source)) {
      before = alice(zookeeper.port());
      before.create("/t", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
      for (int i = 0; i < 50; i++) {
        before.setData(
            before.create(
                "/t/é-", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL),
            new byte[i],
            -1);
      }
      before.delete("/t/é-0000000007", -1);
      before.create("/t/container", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.CONTAINER);
      before.create(
          "/t/ttl",
          null,
          ZooDefs.Ids.OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT_WITH_TTL,
          null,
          36_000_000);
      before.create("/ephemeral", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      expected = describe(before);
    } finally {
      System.clearProperty(DifferentialTest.TTL_PROPERTY);
    }
    before.close();

    Path target = directory.resolve("keeper");
    KeeperTools.Imported imported = KeeperTools.importZooKeeper(source, source, target);
    assertThat(List.of(imported.znodeCount(), imported.ephemeralCount())).containsExactly(56, 1);
    assertThatThrownBy(() -> KeeperTools.importZooKeeper(source, source, target))
        .hasMessageContaining("is not empty");
    assertThatThrownBy(
            () -> KeeperTools.importZooKeeper(target, target, directory.resolve("other")))
        .hasMessageContaining("is not a directory of ZooKeeper");
    try (Keeper keeper = Keeper.start(target);
        ZooKeeper client = alice(keeper.port())) {
      assertThat(describe(client)).isEqualTo(expected);
      assertThat(client.exists("/ephemeral", false)).isNull();
      Stat stat = new Stat();
      assertThat(
              client.create(
                  "/t/next-",
                  null,
                  ZooDefs.Ids.OPEN_ACL_UNSAFE,
                  CreateMode.PERSISTENT_SEQUENTIAL,
                  stat))
          .isEqualTo("/t/next-0000000052");
      assertThat(stat.getCzxid()).isGreaterThan(imported.zxid());
    }
  }
}
