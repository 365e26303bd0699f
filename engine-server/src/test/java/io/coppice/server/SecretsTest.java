package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No password or key reaches what other users and the log can see. */
@Timeout(300)
class SecretsTest {
  @TempDir Path directory;

  private ServerConfig config(String yaml) throws IOException {
    return ServerConfig.read(Files.writeString(directory.resolve("config.yaml"), yaml))
        .with("path", directory.resolve("data"));
  }

  /** Regression: the definitions of views, DDL entries and syntax errors showed them. */
  @Test
  @Tag("extended")
  void noSystemTableShowsASecret() throws IOException {
    String port = Integer.toString(FreePorts.next());
    String yaml =
        """
        keeper_server: {tcp_port: 0, secret: hush}
        zookeeper: {identity: 'z:hush'}
        http_port: 0
        tcp_port: PORT
        interserver_http_port: 0
        interserver_http_credentials: {user: i, password: hush}
        durability: fast
        distributed_ddl: {host_name: 127.0.0.1}
        users: {default: {password: ''}, me: {password: hush}}
        remote_url_allow_hosts: {host: '127.0.0.1:PORT'}
        remote_servers: {c: {shard: {replica: {host: 127.0.0.1, port: PORT, user: me, password: hush}}}}
        """;
    try (CoppiceServer server = new CoppiceServer(config(yaml.replace("PORT", port)))) {
      Client client = new Client(server.addresses().get(0));
      client.sql("CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k");
      List<String> tables =
          List.of(
              "default, t",
              "'default', 't'",
              "default.t",
              "'default.t'",
              "currentDatabase(), t",
              "numbers(1)");
      for (int i = 0; i < tables.size(); i++) {
        String source = "remote('127.0.0.1:" + port + "', " + tables.get(i) + ", 'me', 'hush')";
        client.sql("CREATE VIEW v" + i + " ON CLUSTER c AS SELECT 'kept' FROM " + source);
        client.sql("SELECT * FROM v" + i);
        assertThat(client.sql("SHOW CREATE v" + i + " FORMAT TSVRaw"))
            .contains("'kept'", "'me', '[HIDDEN]')")
            .doesNotContain("hush");
      }
      String named = "remote('127.0.0.1:" + port + "', default.t, {u:String}, {p:String})";
      assertThat(client.sql("SELECT count() FROM " + named, "param_u=me", "param_p=hush"))
          .isEqualTo("0\n");
      client.sql(
          "CREATE VIEW scalar AS SELECT (SELECT max(k) FROM " + named + ")",
          "param_u=me",
          "param_p=hush");
      assertThat(client.sql("SELECT * FROM scalar FORMAT TSVWithNames")).doesNotContain("hush");
      for (String refused :
          List.of(
              "SELECT * FROM remote('127.0.0.1:1', default.t, 'me', $x$hush$x$)",
              "BACKUP TABLE t TO S3('http://127.0.0.1:1/b?X-Amz-Signature=hush')",
              "BACKUP TABLE t TO S3('http://127.0.0.1:1/b', 'key' 'hush')")) {
        assertThatThrownBy(() -> client.sql(refused)).hasMessageContaining("Code: ");
      }
      client.sql("SYSTEM FLUSH LOGS");
      for (String table :
          client.sql("SELECT name FROM system.tables WHERE database = 'system'").lines().toList()) {
        String where =
            table.equals("zookeeper") ? " WHERE path = '/clickhouse/task_queue/ddl'" : "";
        assertThat(client.sql("SELECT * FROM system." + table + where + " LIMIT 5000"))
            .as(table)
            .doesNotContain("hush");
      }
    }
  }

  /** Regression: the errors quoted the line or the value. */
  @Test
  void anErrorInTheConfigurationShowsNoPassword() {
    assertThatThrownBy(() -> config("users: {me: {password: hush: x, y}"))
        .hasMessageContaining("line 1, column 28")
        .hasMessageNotContaining("hush")
        .hasNoCause();
    assertThatThrownBy(
            () ->
                new CoppiceServer(
                    config("{http_port: 0, users: {me: {password_sha256_hex: hush}}}")))
        .hasMessageContaining("password_sha256_hex")
        .hasMessageNotContaining("hush");
  }
}
