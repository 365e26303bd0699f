package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The keys of the configuration that are about ZooKeeper and the other replicas. */
class ReplicaLinksTest {
  private static final ServerConfig PLAIN =
      ServerConfig.NONE
          .with("zookeeper/node/0/host", "127.0.0.1")
          .with("zookeeper/node/1/host", "localhost");

  private static ZooKeeperSettings settings(ServerConfig config) {
    try (ReplicaLinks links = new ReplicaLinks(config, 0)) {
      return ((ZooKeeperEnsemble) links.replication().ensembles().get("default")).settings();
    }
  }

  @Test
  @Tag("extended")
  void secureNodesAndTheRequestLimitReachTheClient(@TempDir Path directory) throws Exception {
    Path store = directory.resolve("keys.p12");
    Keys.make(store);
    ZooKeeperSettings settings =
        settings(
            PLAIN
                .with("zookeeper/node/0/secure", 1)
                .with("zookeeper/node/1/secure", true)
                .with("zookeeper/trust_store", store)
                .with("zookeeper/trust_store_password", "secret")
                .with("zookeeper/max_request_size", 4 << 20));
    assertThat(settings.tls())
        .contains(
            new ZooKeeperSettings.Tls(
                Optional.of(new ZooKeeperSettings.Store(store, "secret")), Optional.empty()));
    assertThat(settings.requestLimitBytes()).isEqualTo(4 << 20);
    assertThat(settings(PLAIN.with("zookeeper/secure", 1)).tls()).isPresent();
    assertThat(settings(PLAIN).tls()).isEmpty();
    Path empty = Files.createFile(directory.resolve("empty.p12"));
    assertThatThrownBy(
            () -> settings(PLAIN.with("zookeeper/secure", 1).with("zookeeper/trust_store", empty)))
        .hasMessageContaining("can't use " + empty);
    assertThatThrownBy(() -> settings(PLAIN.with("zookeeper/trust_store", store)))
        .hasMessageContaining("zookeeper/secure");
    assertThatThrownBy(() -> settings(PLAIN.with("zookeeper/node/0/secure", 1)))
        .hasMessageContaining("nodes with TLS and nodes without");
    assertThatThrownBy(() -> settings(PLAIN.with("zookeeper/secure", "maybe")))
        .hasMessageContaining("true or false");
  }

  @Test
  void compatibilityNamesARelease() {
    try (ReplicaLinks links = new ReplicaLinks(PLAIN.with("compatibility", "25.3"), 0)) {
      assertThat(links.replication().compatibility()).isEqualTo("25.3");
    }
    assertThatThrownBy(() -> settings(PLAIN.with("compatibility", "new")))
        .hasMessageContaining("expected a ClickHouse release");
  }
}
