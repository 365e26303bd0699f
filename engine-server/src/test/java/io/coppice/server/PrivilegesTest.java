package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Timeouts;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** The table {@code privileges.txt}, over HTTP and the native protocol. */
@Tag("sweep")
@Tag("extended")
class PrivilegesTest {
  private static final String DICTIONARY =
      "CREATE DICTIONARY d.x (k UInt64, v Int64) PRIMARY KEY k SOURCE(CLICKHOUSE(DB d TABLE t)) LAYOUT(HASHED()) LIFETIME(0)";
  private static final List<String> RESET =
      List.of(
          "ATTACH TABLE IF NOT EXISTS d.t",
          "DROP DATABASE d SYNC",
          "DROP DATABASE IF EXISTS e",
          "DROP USER IF EXISTS x",
          "DROP ROLE IF EXISTS r",
          "DROP ROW POLICY IF EXISTS p ON d.t",
          "DROP QUOTA IF EXISTS q",
          "DROP SETTINGS PROFILE IF EXISTS p",
          "DROP FUNCTION IF EXISTS f");

  @TempDir static Path directory;
  private static CoppiceServer server;
  private static int port;
  private static int backups;

  @BeforeAll
  static void start() throws IOException {
    port = FreePorts.next();
    String yaml =
        """
        path: DIR/data
        durability: fast
        http_port: 0
        interserver_http_port: 0
        tcp_port: PORT
        keeper_server: {tcp_port: 0}
        distributed_ddl: {pool_size: 1}
        backups: {allowed_path: DIR/backups}
        remote_servers: {c: {shard: {replica: {host: 127.0.0.1, port: PORT}}}}
        """;
    server =
        new CoppiceServer(
            ServerConfig.read(
                Files.writeString(
                    directory.resolve("config.yaml"),
                    yaml.replace("DIR", directory.toString()).replace("PORT", "" + port))));
    admin("CREATE USER u IDENTIFIED BY 'secret'");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static void admin(String sql) {
    try {
      new Session(server.engine()).execute(sql).close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void overHttp(String sql) {
    new Client(server.addresses().get(0)).sql(sql, "user=u", "password=secret");
  }

  private static void overNative(String sql) {
    try (BufferAllocator allocator = new RootAllocator();
        NativeClient client =
            NativeClient.connect(
                new Endpoint("127.0.0.1", port, "", "u", "secret", Optional.empty()),
                Timeouts.of(Duration.ofMinutes(1)),
                allocator)) {
      NativeSql.text(client.query(QueryPacket.of(sql)), allocator);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The quick tests take a third of the lines, each by one protocol; the seed chooses. */
  @TestFactory
  Stream<DynamicTest> aStatementNeedsItsGrantsAndNoOthers() throws IOException {
    List<String> lines;
    try (InputStream in = PrivilegesTest.class.getResourceAsStream("privileges.txt")) {
      lines =
          new String(in.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .filter(line -> !line.startsWith("#"))
              .toList();
    }
    long seed = Seeds.seed();
    return lines.stream()
        .filter(line -> Math.floorMod(line.hashCode() + seed, Sweep.size(3, 1)) == 0)
        .map(
            line ->
                DynamicTest.dynamicTest(
                    line,
                    () -> {
                      for (int turn = 0; turn < Sweep.size(1, 2); turn++) {
                        boolean http = Math.floorMod(line.hashCode() + seed + turn, 2) == 0;
                        check(line, http ? PrivilegesTest::overHttp : PrivilegesTest::overNative);
                      }
                    }));
  }

  private static void check(String line, Consumer<String> user) {
    String[] fields =
        line.replace("| DICTIONARY", "| " + DICTIONARY)
            .replace("'NEW'", "'b" + backups++ + "'")
            .split(" \\| ", -1);
    List<String> grants = List.of(fields[0].split("; "));
    admin("CREATE DATABASE d");
    try {
      admin("CREATE TABLE d.t (k UInt64, v Int64, s String) ENGINE = MergeTree ORDER BY k");
      admin("CREATE TABLE d.u AS d.t");
      admin("INSERT INTO d.t VALUES (1, 1, 'a')");
      Stream.of(fields)
          .skip(2)
          .flatMap(first -> Stream.of(first.split("; ")))
          .forEach(PrivilegesTest::admin);
      admin("ALTER USER u DEFAULT DATABASE d");
      for (String missing : grants) {
        if (missing.startsWith("~")) {
          grant(grants.stream().filter(other -> !other.equals(missing)).toList());
        } else {
          grant(List.of("ALL ON *.*"));
          admin("REVOKE " + missing + " FROM u");
        }
        assertThatThrownBy(() -> user.accept(fields[1]), "without %s", missing)
            .isInstanceOfSatisfying(
                EngineException.class,
                e ->
                    assertThat(e.code())
                        .as("without %s: %s", missing, e.getMessage())
                        .isEqualTo(ErrorCode.ACCESS_DENIED));
      }
      grant(grants);
      user.accept(fields[1]);
    } finally {
      admin("CREATE DATABASE IF NOT EXISTS d");
      RESET.stream()
          .skip(fields[1].startsWith("DETACH TABLE") ? 0 : 1)
          .forEach(PrivilegesTest::admin);
    }
  }

  private static void grant(List<String> grants) {
    admin("GRANT NONE ON *.* TO u WITH REPLACE OPTION");
    grants.forEach(one -> admin("GRANT " + one.replace("~", "") + " TO u"));
  }
}
