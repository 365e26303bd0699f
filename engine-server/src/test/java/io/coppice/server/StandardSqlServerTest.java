package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Timeouts;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The setting {@code standard_sql} at a server's ports, and with hosts and shards. */
class StandardSqlServerTest {
  private static final String ON = "standard_sql=1";

  @TempDir static Path directory;
  private static OneHostCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = new OneHostCluster(directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aTextIsReadInTheDialectOfItsRequest() {
    Client http = cluster.client();
    http.sql("CREATE TABLE paths (s VARCHAR, x DECIMAL(3, 1))", ON);
    http.sql("INSERT INTO PATHS VALUES ('C:\\', 1.25), (NULL, NULL)", ON);
    String query = "SELECT length('\\n'), max(length(s)), sum(x) FROM paths";
    for (int round = 0; round < 2; round++) {
      assertThat(http.sql(query, ON)).isEqualTo("2\t3\t1.3\n");
      assertThat(http.sql(query)).isEqualTo("1\t3\t1.3\n");
    }
    assertThatThrownBy(() -> http.sql("SELECT {s:String}", ON, "param_s=a"))
        .hasMessageContaining("query parameters");
  }

  @Test
  void aProfileTurnsItOnForTheNativePort() throws IOException {
    cluster.admin("CREATE USER ann SETTINGS standard_sql = 1");
    try (BufferAllocator allocator = new RootAllocator();
        NativeClient client =
            NativeClient.connect(
                new Endpoint("127.0.0.1", cluster.port, "", "ann", "", Optional.empty()),
                Timeouts.DEFAULT,
                allocator)) {
      assertThat(
              NativeSql.text(
                  client.query(QueryPacket.of("SELECT length('ë\\'), 0.1 + 0.2 = 0.3")), allocator))
          .isEqualTo("2\ttrue\n");
    }
  }

  @Test
  void hostsAndShardsGetTheTranslation() {
    Session session =
        cluster.admin(
            "SET standard_sql = 1, prefer_localhost_replica = 0, distributed_foreground_insert = 1",
            "CREATE TABLE t ON CLUSTER c (id INT PRIMARY KEY, n INT, s VARCHAR DEFAULT 'ë\\')",
            "CREATE TABLE spread AS T ENGINE = Distributed(c, default, t)",
            "INSERT INTO spread (id, n) VALUES (1, NULL), (2, 2.5), (3, 7)",
            "DELETE FROM t ON CLUSTER c WHERE n * 0.1 = 0.7");
    assertThat(
            OneHostCluster.values(
                session,
                "SELECT sum(-n) || '/' || max(length(s)) || '/' || count(*) AS n FROM Spread WHERE id NOT IN (9, n)"))
        .containsExactly("-3/2/1");
    assertThat(
            OneHostCluster.values(session, "SELECT coalesce(min(id), -1) FROM spread WHERE id > 9"))
        .containsExactly("-1");
    assertThat(
            OneHostCluster.values(
                session,
                "SELECT a.id FROM spread a LEFT JOIN t b ON b.id = a.id + 1 WHERE b.id IS NULL"))
        .containsExactly("2");
    assertThatThrownBy(() -> OneHostCluster.run(session, "INSERT INTO spread (id) VALUES (1)"))
        .hasMessageContaining("two rows with the primary key");
  }
}
