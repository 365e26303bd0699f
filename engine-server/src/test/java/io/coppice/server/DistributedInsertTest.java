package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.fixtures.peer.SocketProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inserts from one server into another, over the native protocol. */
class DistributedInsertTest {
  private static final String TABLE =
      "CREATE TABLE t (k UInt64, s String) ENGINE = MergeTree ORDER BY k";
  private static final String DISTRIBUTED =
      "CREATE TABLE d (k UInt64, s String) ENGINE = Distributed(c, '', t, k)";
  private static final String FOREGROUND = "distributed_foreground_insert=1";

  @TempDir Path directory;
  private final List<CoppiceServer> servers = new ArrayList<>();

  /** Fails too if a server has not given all memory back. */
  @AfterEach
  void stop() {
    Collections.reverse(servers);
    servers.forEach(CoppiceServer::close);
  }

  private CoppiceServer start(String name, String yaml, int tcpPort) throws IOException {
    Path file = Files.writeString(directory.resolve(name + ".yaml"), yaml);
    servers.add(
        new CoppiceServer(
            ServerConfig.read(file)
                .with("path", directory.resolve(name))
                .with("durability", "fast")
                .with("http_port", 0)
                .with("tcp_port", tcpPort)));
    return servers.get(servers.size() - 1);
  }

  private static Client client(CoppiceServer server) {
    return new Client(server.addresses().get(0));
  }

  private CoppiceServer shard(String yaml) throws IOException {
    CoppiceServer shard = start("shard", yaml, 0);
    shard.engine().createTable(TABLE);
    return shard;
  }

  private Client front(String replica, String more) throws IOException {
    Client front =
        client(
            start(
                "front", "remote_servers: {c: {shard: {replica: {" + replica + "}}}}\n" + more, 0));
    front.sql(DISTRIBUTED.replace("TABLE", "TABLE IF NOT EXISTS"));
    return front;
  }

  private static String at(CoppiceServer shard) {
    return "host: 127.0.0.1, port: " + NativeSql.port(shard);
  }

  @Test
  @Tag("extended")
  void largeAndConcurrentInsertsArriveWhole() throws IOException {
    CoppiceServer shard = shard("");
    Client front = front(at(shard), "");
    String rows = "SELECT number AS k, hex(sipHash128(number)) AS s FROM numbers(300000)";
    front.sql("INSERT INTO d " + rows, "min_insert_block_size_rows=100000");
    IntStream.range(0, 4)
        .mapToObj(
            thread ->
                CompletableFuture.runAsync(
                    () -> {
                      for (int i = 0; i < 25; i++) {
                        front.sql(
                            "INSERT INTO d VALUES (1000000, '')", i % 5 == 0 ? FOREGROUND : "");
                      }
                      front.sql("SYSTEM FLUSH DISTRIBUTED d");
                    }))
        .toList()
        .forEach(CompletableFuture::join);
    String digest = "SELECT count(), sum(cityHash64(k, s)) FROM ";
    assertThat(client(shard).sql(digest + "t WHERE s != ''"))
        .isEqualTo(front.sql(digest + "(" + rows + ")"));
    assertThat(client(shard).sql("SELECT count() FROM t WHERE s = ''")).isEqualTo("100\n");
  }

  @Test
  void documentsKeepTheirTypesInTheSpoolAndInTheAnswersOfShards() throws IOException {
    CoppiceServer shard = shard("");
    String columns = "(j JSON(max_dynamic_paths = 1), d Dynamic, v Variant(Date, String))";
    client(shard).sql("CREATE TABLE docs " + columns + " ENGINE = MergeTree ORDER BY tuple()");
    Client front = front(at(shard), "");
    front.sql("CREATE TABLE all_docs " + columns + " ENGINE = Distributed(c, default, docs)");
    front.sql(
        "INSERT INTO all_docs SELECT '{\"a\":1,\"b\":[{\"c\":1.0}]}', toInt8(2), '2031-02-03'::Variant(Date, String)",
        "cast_string_to_variant_use_inference=0");
    front.sql("SYSTEM FLUSH DISTRIBUTED all_docs");
    assertThat(
            front.sql(
                "SELECT j, j.b[].c.:Float64, dynamicType(d), variantType(v) FROM (SELECT * FROM all_docs WHERE j.a = 1)",
                "output_format_native_write_json_as_string=1"))
        .isEqualTo("{\"a\":1,\"b\":[{\"c\":1}]}\t[1]\tInt8\tString\n");
    assertThat(front.sql("SELECT j.a::Int8 AS a, any(j.b) FROM all_docs GROUP BY a"))
        .isEqualTo("1\t['{\"c\":1}']\n");
  }

  @Test
  @Tag("extended")
  void credentialsDefaultDatabaseAndTlsAreUsed() throws Exception {
    Path keys = directory.resolve("keys.p12");
    Keys.make(keys);
    String tls = "tls: {key_store: " + keys + ", password: secret}\n";
    CoppiceServer shard =
        start("shard", tls + "tcp_port_secure: 0\nusers: {bob: {password: pw}}", 0);
    client(shard).sql("CREATE DATABASE other", "user=bob", "password=pw");
    shard.engine().createTable(TABLE.replace(" t ", " other.t "));
    String replica =
        "host: 127.0.0.1, secure: true, default_database: other, user: bob, port: "
            + shard.nativeAddresses().get(1).getPort();

    Client refused = front(replica + ", password: wrong", tls);
    refused.sql("INSERT INTO d VALUES (1, 'a')");
    NativeSql.refused(
        ErrorCode.AUTHENTICATION_FAILED, () -> refused.sql("SYSTEM FLUSH DISTRIBUTED d"));
    servers.get(1).close();

    front(replica + ", password: pw", tls).sql("SYSTEM FLUSH DISTRIBUTED d");
    assertThat(shard.engine().table("other.t").rowCount()).isEqualTo(1);
  }

  @Test
  void replicaAtTheOwnPortIsLocal() throws IOException {
    int port = FreePorts.next();
    String yaml =
        "remote_servers: {c: {shard: [{replica: {host: 127.0.0.1, port: %s}},".formatted(port)
            + " {weight: 0, replica: {host: 127.0.0.2, port: %s}}]}}".formatted(port);
    Client server = client(start("one", yaml, port));
    server.sql(TABLE);
    server.sql(DISTRIBUTED);
    server.sql("SYSTEM STOP DISTRIBUTED SENDS");
    server.sql("INSERT INTO d VALUES (1, 'a'), (2, 'b')");
    assertThat(server.sql("SELECT is_local FROM system.clusters")).isEqualTo("1\n0\n");
    assertThat(server.sql("SELECT count() FROM t")).isEqualTo("2\n");
  }

  @Test
  void connectionToARestartedShardIsReplaced() throws IOException {
    CoppiceServer shard = shard("");
    Client front = front(at(shard), "");
    int port = NativeSql.port(shard);
    front.sql("INSERT INTO d VALUES (1, 'a')", FOREGROUND);
    shard.close();
    CoppiceServer again = start("shard", "", port);
    front.sql("INSERT INTO d VALUES (2, 'b')", FOREGROUND);
    assertThat(again.engine().table("t").rowCount()).isEqualTo(2);
  }

  @Test
  @Tag("slow")
  void silentShardEndsAForegroundInsertAtItsTimeoutAndDoesNotHoldUpAStop() throws IOException {
    CoppiceServer shard = shard("");
    try (SocketProxy proxy = new SocketProxy(NativeSql.port(shard))) {
      String replica = "host: " + proxy.address().replace(":", ", port: ");
      Client front = front(replica, "");
      front.sql("INSERT INTO d VALUES (1, 'a')", FOREGROUND);
      proxy.set(SocketProxy.Mode.SWALLOW_REQUESTS);
      assertThatThrownBy(
              () ->
                  front.sql(
                      "INSERT INTO d VALUES (2, 'b')",
                      FOREGROUND,
                      "distributed_background_insert_timeout=1"))
          .hasMessageContaining("distributed_background_insert_timeout, 1 s")
          .hasMessageContaining("not by shard1_replica1");
      front.sql("INSERT INTO d VALUES (3, 'c')");
      servers.get(1).close();

      proxy.set(SocketProxy.Mode.PASS);
      front(replica, "").sql("SYSTEM FLUSH DISTRIBUTED d");
      assertThat(client(shard).sql("SELECT k FROM t ORDER BY k")).isEqualTo("1\n3\n");
    }
  }

  @Test
  @Tag("extended")
  void serversThatPointToEachOtherEndAtTheDepthLimit() throws IOException {
    int port = FreePorts.next();
    String yaml =
        "remote_servers: {c: {shard: {replica: {host: 127.0.0.1, default_database: default, port: %s}}}}";
    Client server = client(start("one", yaml.formatted(port), port));
    server.sql(DISTRIBUTED.replace(", t,", ", d,"));
    NativeSql.refused(
        ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH,
        () -> server.sql("INSERT INTO d VALUES (1, 'a')", FOREGROUND));
    server.sql("INSERT INTO d VALUES (1, 'a')");
    Shard.eventually(
        () ->
            assertThat(
                    server.sql(
                        "SELECT data_files, broken_data_files FROM system.distribution_queue"))
                .isEqualTo("0\t1\n"));
  }
}
