package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.keeper.Keeper;
import io.coppice.query.Session;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code coppice status} names each problem with its next step, and its exit status follows. */
class StatusCommandTest {
  @TempDir Path directory;

  private ServerConfig config() {
    return ServerConfig.NONE
        .with("path", directory.resolve("data"))
        .with("http_port", 0)
        .with("interserver_http_port", 0)
        .with("durability", "fast");
  }

  private static void sql(CoppiceServer server, String statement) throws IOException {
    new Session(server.engine()).execute(statement).close();
  }

  private static Cli.Result status(CoppiceServer server) {
    return Cli.run("status", "--url", server.addresses().get(0));
  }

  private static String get(URI address) throws IOException {
    try (InputStream in = address.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  @Tag("extended")
  void partsThatPileUpAndMutationsThatFail() throws IOException {
    try (CoppiceServer server = new CoppiceServer(config())) {
      assertThat(status(server).status()).isZero();
      assertThat(status(server).text())
          .startsWith("OK       Nothing is stuck.\n\nthis server: 0 tables");
      for (String table : new String[] {"`a\"\\n`", "b", "c", "d", "e"}) {
        sql(
            server,
            "CREATE TABLE "
                + table
                + " (x Int32, y Int32) ENGINE = MergeTree ORDER BY x SETTINGS parts_to_delay_insert = 4");
        sql(server, "SYSTEM STOP MERGES " + table);
        for (int part = 0; part < 3; part++) {
          sql(server, "INSERT INTO " + table + " VALUES (0, 0)");
        }
      }
      assertThat(status(server).status()).isEqualTo(1);
      assertThat(status(server).text())
          .contains(
              "has 3 parts in one partition", "merges are stopped", "There are 2 more tables");
      assertThat(get(server.addresses().get(0).resolve("metrics")))
          .contains("coppice_table_parts{database=\"default\",table=\"a\\\"\\n\"} 3\n");

      sql(server, "SYSTEM START MERGES b");
      assertThatThrownBy(
              () ->
                  sql(
                      server,
                      "ALTER TABLE b UPDATE y = intDiv(1, x) WHERE 1 SETTINGS mutations_sync = 1"))
          .isInstanceOf(EngineException.class);
      assertThat(status(server).status()).isEqualTo(2);
      assertThat(status(server).text())
          .startsWith("ERROR")
          .contains("division by zero", "KILL MUTATION");
    }
  }

  @Test
  @Tag("slow")
  void aTableThatIsReadOnlyWithoutItsKeeper() throws IOException {
    ServerConfig config;
    try (Keeper keeper = Keeper.start(directory.resolve("keeper"))) {
      config = config().with("zookeeper/hosts", "127.0.0.1:" + keeper.port());
      try (CoppiceServer server = new CoppiceServer(config)) {
        sql(
            server,
            "CREATE TABLE r (x Int32) ENGINE = ReplicatedMergeTree('/r', 'one') ORDER BY x");
        assertThat(status(server).text()).contains("Nothing is stuck.", ": standalone, digest ");
      }
    }
    try (CoppiceServer server =
        new CoppiceServer(config.with("zookeeper/operation_timeout_ms", 500))) {
      Cli.Result result = status(server);
      assertThat(result.status()).isEqualTo(2);
      assertThat(result.text()).contains("Table default.r is read-only", "does not answer");
    }
  }

  @Test
  void theDataNeedsALoginAndThePageDoesNot() throws IOException {
    URI address;
    try (CoppiceServer server = new CoppiceServer(config().with("users/me/password", "mine"))) {
      address = server.addresses().get(0);
      assertThat(status(server).status()).isEqualTo(3);
      assertThat(status(server).err()).contains("password");
      assertThat(get(address.resolve("ui"))).contains("<title>Coppice</title>");
      for (String route :
          new String[] {"ui/tables", "ui/table?table=t", "ui/Pages.class", "ui/none.js"}) {
        assertThatThrownBy(() -> get(address.resolve(route)))
            .as(route)
            .isInstanceOf(IOException.class);
      }
    }
    assertThat(Cli.run("status", "--url", address).status()).isEqualTo(3);
  }
}
