package io.coppice.server;

import static io.coppice.server.NativeSql.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.peer.SocketProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which replica a SELECT across shards reads, and how it gets there. */
@Timeout(300)
class ReplicaChoiceTest {
  private static final String LOOPBACK =
      "remote_url_allow_hosts: {host_regexp: '127\\.0\\.0\\.1:\\d+'}\n";

  @TempDir Path directory;

  private CoppiceServer replica(String name, EmbeddedZooKeeper zookeeper) throws IOException {
    return replica(name, "/t", zookeeper);
  }

  private CoppiceServer replica(String name, String path, EmbeddedZooKeeper zookeeper)
      throws IOException {
    CoppiceServer server =
        NativeSql.start(
            directory.resolve(name),
            LOOPBACK
                + "interserver_http_host: 127.0.0.1\ninterserver_http_port: 0\n"
                + "zookeeper: {hosts: '127.0.0.1:%s'}".formatted(zookeeper.port()));
    client(server)
        .sql(
            "CREATE TABLE t (k UInt8) ENGINE = ReplicatedMergeTree('%s', '%s') ORDER BY k"
                .formatted(path, name));
    return server;
  }

  private static Client client(CoppiceServer server) {
    return new Client(server.addresses().get(0));
  }

  @Test
  @Tag("extended")
  void aStaleReplicaIsReadOnlyWhenNoOtherIsThereAndTheSettingAllowsIt() throws IOException {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
        CoppiceServer fresh = replica("fresh", zookeeper);
        CoppiceServer stale = replica("stale", zookeeper)) {
      client(stale).sql("SYSTEM STOP FETCHES t");
      Client asking = client(fresh);
      asking.sql("INSERT INTO t VALUES (1)");
      Shard.eventually(
          () ->
              assertThat(client(stale).sql("SELECT absolute_delay > 0 FROM system.replicas"))
                  .isEqualTo("1\n"));
      String count = "SELECT count() FROM remote('127.0.0.1:%s', default.t)";
      String both =
          count.formatted("{%s|%s}".formatted(NativeSql.port(stale), NativeSql.port(fresh)));
      String staleAlone = count.formatted(NativeSql.port(stale));
      String inOrder = "load_balancing=in_order";
      String limit = "max_replica_delay_for_distributed_queries=1";

      assertThat(asking.sql(both, inOrder)).isEqualTo("0\n");
      assertThat(asking.sql(both, inOrder, limit)).isEqualTo("1\n");
      assertThat(asking.sql(staleAlone, limit)).isEqualTo("0\n");
      refused(
          ErrorCode.ALL_REPLICAS_ARE_STALE,
          () ->
              asking.sql(
                  staleAlone, limit, "fallback_to_stale_replicas_for_distributed_queries=0"));
    }
  }

  @Test
  void aReplicaThatMayHaveHalfATransactionIsNotRead() throws IOException {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
        CoppiceServer fresh = replica("fresh", zookeeper)) {
      Client asking = client(fresh);
      asking.sql("CREATE TABLE u (k UInt8) ENGINE = ReplicatedMergeTree('/u', 'fresh') ORDER BY k");
      asking.sql("CREATE MATERIALIZED VIEW v TO u AS SELECT k FROM t");
      asking.sql("INSERT INTO t VALUES (1)", "implicit_transaction=1");
      asking.sql("SYSTEM STOP REPLICATED SENDS");
      try (CoppiceServer joining = replica("joining", zookeeper)) {
        String count = "SELECT count() FROM remote('127.0.0.1:%s', default.t)";
        String both =
            count.formatted("{%s|%s}".formatted(NativeSql.port(joining), NativeSql.port(fresh)));
        assertThat(asking.sql(both, "load_balancing=in_order")).isEqualTo("1\n");
        refused(
            ErrorCode.ALL_REPLICAS_ARE_STALE,
            () -> asking.sql(count.formatted(NativeSql.port(joining))));
      }
    }
  }

  @Test
  @Tag("extended")
  void remoteSecureNeedsTlsAndATrustedCertificate() throws Exception {
    Path keys = directory.resolve("keys.p12");
    Keys.make(keys);
    String tls = "tls: {key_store: " + keys + ", password: secret}\n";
    try (CoppiceServer shard =
            NativeSql.start(directory.resolve("shard"), tls + "tcp_port_secure: 0");
        CoppiceServer trusting = NativeSql.start(directory.resolve("trusting"), LOOPBACK + tls);
        CoppiceServer stranger = NativeSql.start(directory.resolve("stranger"), LOOPBACK)) {
      String sum = "SELECT sum(number) FROM remoteSecure('127.0.0.1:%s', numbers(10))";
      String secure = sum.formatted(shard.nativeAddresses().get(1).getPort());
      String once = "connections_with_failover_max_tries=1";

      assertThat(client(trusting).sql(secure)).isEqualTo("45\n");
      refused(ErrorCode.ALL_CONNECTION_TRIES_FAILED, () -> client(stranger).sql(secure, once));
      refused(
          ErrorCode.ALL_CONNECTION_TRIES_FAILED,
          () -> client(trusting).sql(sum.formatted(NativeSql.port(shard)), once));
    }
  }

  @Test
  @Tag("extended")
  void aFailoverAfterAMoveIsRefused() throws IOException {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
        CoppiceServer source = replica("source", "/source", zookeeper);
        CoppiceServer slow = replica("slow", zookeeper);
        CoppiceServer spare = replica("spare", zookeeper);
        SocketProxy proxy = new SocketProxy(NativeSql.port(slow))) {
      client(source).sql("INSERT INTO t VALUES (1)");
      String view = "CREATE VIEW v AS SELECT k FROM t";
      client(source).sql(view);
      client(spare).sql(view);
      client(slow).sql(view + " UNION ALL SELECT 0 FROM system.numbers WHERE sleep(0.1) > number");
      String count =
          "SELECT count() FROM remote('127.0.0.1:%s,%s|127.0.0.1:%s', default.v) WHERE k != %s";
      for (int round : List.of(77, 78)) {
        CompletableFuture<String> answer =
            CompletableFuture.supplyAsync(
                () ->
                    client(source)
                        .sql(
                            count.formatted(
                                NativeSql.port(source),
                                proxy.address(),
                                NativeSql.port(spare),
                                round),
                            "load_balancing=in_order"),
                task -> new Thread(task).start());
        Shard.eventually(
            () ->
                assertThat(client(slow).sql("SELECT query FROM system.processes"))
                    .contains("" + round));
        if (round == 77) {
          client(source).sql("ALTER TABLE t MOVE PARTITION tuple() TO SHARD '/t'");
          client(slow).sql("SYSTEM SYNC REPLICA t");
          client(spare).sql("SYSTEM SYNC REPLICA t");
        }
        proxy.reset();
        assertThat(answer.exceptionally(Throwable::getMessage).join())
            .containsPattern(round == 77 ? "is moving between shards" : "^1$");
      }
    }
  }
}
