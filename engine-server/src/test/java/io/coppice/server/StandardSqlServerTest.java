package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteInsert;
import io.coppice.protocol.Timeouts;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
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
      cluster.admin("CREATE TABLE sent (s String)", "GRANT INSERT ON sent TO ann");
      NativeSql.text(
          client.query(
              QueryPacket.of("INSERT INTO sent VALUES ('a\\tb')")
                  .withClient(ClientInfo.secondary("ann", "", 1))),
          allocator);
      assertThat(cluster.client().sql("SELECT length(s) FROM sent"))
          .as("what another server sends is in ClickHouse's dialect")
          .isEqualTo("3\n");
    }
  }

  @Test
  @Tag("extended")
  void notNullHoldsForBlocksAndThroughADistributedTable() throws IOException {
    cluster.admin(
        "SET standard_sql = 1",
        "CREATE TABLE filled (s VARCHAR NOT NULL, n INT)",
        "CREATE TABLE front AS filled ENGINE = Distributed(c, default, filled)",
        "CREATE USER bo SETTINGS standard_sql = 1, prefer_localhost_replica = 0",
        "GRANT INSERT ON default.* TO bo");
    for (String table : List.of("filled", "front")) {
      for (int async = 0; async < 2; async++) {
        String insert = "INSERT INTO " + table + " SETTINGS async_insert = " + async + " FORMAT ";
        for (String data : List.of("TSV \\N\t1\n", "JSONEachRow {\"n\": 1}")) {
          assertThatThrownBy(() -> cluster.client().sql(insert + data, ON), insert + data)
              .hasMessageContaining("CANNOT_INSERT_NULL");
        }
        try (BufferAllocator allocator = new RootAllocator();
            NativeClient client =
                NativeClient.connect(
                    new Endpoint("127.0.0.1", cluster.port, "", "bo", "", Optional.empty()),
                    Timeouts.DEFAULT,
                    allocator);
            VectorSchemaRoot block =
                NativeSql.block(client, "SELECT CAST(NULL AS VARCHAR) AS s, 1 AS n");
            RemoteInsert rows = client.insert(QueryPacket.of(insert + "Native"))) {
          assertThatThrownBy(
                  () -> {
                    rows.write(block);
                    rows.finish();
                  },
                  insert)
              .hasMessageContaining("NULL");
        }
      }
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

  /** Regression: a host refused an entry that an earlier release had accepted. */
  @Test
  void aMissingKeyIsRefusedOnlyWhereTheStatementEnters() {
    String create = "CREATE TABLE keyless %s (n Int8) ENGINE = ReplacingMergeTree";
    assertThatThrownBy(() -> cluster.admin(create.formatted("ON CLUSTER c")))
        .hasMessageContaining("needs an ORDER BY");
    Session host = cluster.admin();
    host.runFor(Set.of());
    OneHostCluster.run(host, create.formatted(""));
    assertThat(OneHostCluster.values(host, "SELECT count() FROM keyless")).containsExactly("0");
  }

  @Test
  @Tag("extended")
  void aReplicatedTableRefusesWhatWouldNotBeAtomic() {
    Session session =
        cluster.admin(
            "SET standard_sql = 1",
            "CREATE TABLE r (id INT, s VARCHAR(3)) ENGINE = ReplicatedMergeTree('/standard/r', 'a') ORDER BY id");
    assertThatThrownBy(
            () ->
                OneHostCluster.run(
                    session, "ALTER TABLE r ADD COLUMN n BIGINT MATERIALIZED rand()"))
        .hasMessageContaining("other servers have or are inserting");
    assertThatThrownBy(() -> OneHostCluster.run(session, "ALTER TABLE r ADD COLUMN n INT NOT NULL"))
        .hasMessageContaining("other servers");
    OneHostCluster.run(session, "INSERT INTO r VALUES (1, 'a')");
    assertThatThrownBy(
            () ->
                OneHostCluster.run(
                    session, "ALTER TABLE r ADD COLUMN n INT MATERIALIZED 1 / (id - 1)"))
        .hasMessageContaining("zero");
    OneHostCluster.run(session, "ALTER TABLE r ADD COLUMN m INT MATERIALIZED id + 1");
    for (String change :
        List.of(
            "UPDATE r SET s = 'b'",
            "DELETE FROM r",
            "ALTER TABLE r ADD CONSTRAINT c CHECK (id > 0)",
            "ALTER TABLE r ALTER COLUMN s SET DATA TYPE VARCHAR(2)")) {
      assertThatThrownBy(() -> OneHostCluster.run(session, change), change)
          .hasMessageContaining("with standard_sql");
    }
    OneHostCluster.run(session, "ALTER TABLE r ALTER COLUMN s SET DATA TYPE VARCHAR(4)");
    OneHostCluster.run(session, "ALTER TABLE r UPDATE s = s || 'bcd' WHERE id = 1");
    assertThat(OneHostCluster.values(session, "SELECT s FROM r")).containsExactly("abcd");
  }
}
