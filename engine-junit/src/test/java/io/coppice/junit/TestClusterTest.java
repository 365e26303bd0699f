package io.coppice.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.clickhouse.client.api.Client;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** One shard of two replicas, with ClickHouse's own clients. */
class TestClusterTest {
  @RegisterExtension
  final CoppiceExtension cluster =
      CoppiceExtension.cluster(1, 2)
          .withClusterName("main")
          .withTime(Instant.parse("2030-01-01T00:00:00Z"))
          .withConfig("profiles/default/max_threads", 3)
          .withConfig("remote_url_allow_hosts/host", "127.0.0.1")
          .withSqlResource("io/coppice/junit/schema.sql");

  private static Client client(TestServer server) {
    return new Client.Builder()
        .addEndpoint(server.httpUrl())
        .setUsername("default")
        .setPassword("")
        .build();
  }

  @Test
  void theOfficialClientMeetsAStoppedReplicaAndItsReturn() throws Exception {
    TestServer second = cluster.replica(1, 2);
    try (Client one = client(cluster.replica(1, 1));
        Client two = client(second)) {
      assertThat(two.queryAll("SELECT getSetting('max_threads') AS n").get(0).getLong("n"))
          .isEqualTo(3);
      second.stop();
      assertThatThrownBy(() -> two.queryAll("SELECT 1"))
          .hasRootCauseInstanceOf(ConnectException.class);
      assertThatThrownBy(() -> second.sql("SELECT 1")).hasMessageContaining("replica 2 of shard 1");
      one.execute("INSERT INTO events (id) VALUES (1), (2)").get().close();

      second.start();
      two.execute("INSERT INTO events (id) VALUES (3)").get().close();
      cluster.awaitIdle();
      for (Client client : List.of(one, two)) {
        assertThat(client.queryAll("SELECT sum(id) AS s FROM events").get(0).getLong("s"))
            .isEqualTo(6);
      }
    }
    assertThat(
            cluster.sql(
                "SELECT count() > 0 FROM system.query_log WHERE query LIKE 'INSERT INTO events%'"))
        .isEqualTo("1");
    URI tcp = URI.create(second.nativeUrl());
    assertThat(
            cluster.sql(
                "SELECT * FROM remote('%s', view(SELECT getMacro('replica'))) SETTINGS prefer_localhost_replica = 0"
                    .formatted(tcp.getAuthority())))
        .isEqualTo("r2");
  }

  @Test
  void aViewThatReadsItsSourceOverTheNetworkFindsTheNewRows() {
    cluster.sql(
        """
        CREATE TABLE t ON CLUSTER main (k UInt32) ENGINE = MergeTree ORDER BY k;
        CREATE TABLE spread AS t ENGINE = Distributed(main, currentDatabase(), t);
        CREATE MATERIALIZED VIEW found ENGINE = Memory AS SELECT k FROM t WHERE k IN (SELECT k FROM spread)
        SETTINGS prefer_localhost_replica = 0, load_balancing = 'in_order';
        INSERT INTO t VALUES (7)
        """);
    assertThat(cluster.sql("SELECT k FROM found")).isEqualTo("7");
  }

  @Test
  void aJumpOfYearsExpiresRowsButNoSession() {
    String session = "SELECT client_id FROM system.zookeeper_connection";
    cluster.sql(
        "INSERT INTO events (id) VALUES (1); INSERT INTO events VALUES (2, '2040-01-01 00:00:00')");
    String before = cluster.sql(session);
    cluster.clock().advance(Duration.ofDays(5 * 365 + 10));
    cluster.awaitIdle();
    for (TestServer server : cluster.servers()) {
      assertThat(server.sql("SELECT toYear(now()), groupArray(id) FROM events"))
          .isEqualTo("2035\t[2]");
    }
    assertThat(cluster.sql(session)).isEqualTo(before).isNotEmpty();

    // The entry of a statement must not look old, or it would be deleted before a replica has run
    // it.
    cluster.sql("CREATE DATABASE later ON CLUSTER main");
    assertThat(
            cluster.sql("SELECT toYear(max(query_create_time)) FROM system.distributed_ddl_queue"))
        .isEqualTo("2035");
    cluster.clock().set(Instant.parse("2001-06-01T00:00:00Z"));
    cluster.sql("INSERT INTO events (id) VALUES (3); ALTER TABLE events DELETE WHERE id = 2");
    cluster.awaitIdle();
    assertThat(cluster.replica(1, 2).sql("SELECT id, toYear(time) FROM events"))
        .isEqualTo("3\t2001");
  }

  @Test
  void awaitIdleFailsForAPartThatOnlyAStoppedReplicaHas() {
    cluster.replica(1, 2).stop();
    cluster.sql("INSERT INTO events (id) VALUES (1)");
    cluster.replica(1, 1).stop();
    cluster.replica(1, 2).start();
    assertThatThrownBy(() -> cluster.awaitIdle(Duration.ofMillis(200)))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.TIMEOUT_EXCEEDED));
    assertThat(cluster.sql("SELECT count() FROM events")).isEqualTo("0");
    cluster.replica(1, 1).start();
    cluster.awaitIdle();
    assertThat(cluster.replica(1, 2).sql("SELECT count() FROM events")).isEqualTo("1");
  }

  @Test
  void truncateReachesADetachedReplicaOnlyThroughAnother() {
    TestServer second = cluster.replica(1, 2);
    cluster.sql("INSERT INTO events (id) VALUES (1)");
    cluster.awaitIdle();
    second.sql("DETACH TABLE events");
    assertThatThrownBy(() -> second.sql("TRUNCATE TABLE events"))
        .hasMessageContaining("is detached")
        .hasMessageContaining("ATTACH TABLE");
    cluster.sql("TRUNCATE TABLE events ON CLUSTER main");
    second.sql("ATTACH TABLE events");
    cluster.awaitIdle();
    assertThat(second.sql("SELECT count() FROM events")).isEqualTo("0");
  }
}
