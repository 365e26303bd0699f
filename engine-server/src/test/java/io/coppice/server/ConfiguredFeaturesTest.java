package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import io.coppice.query.Session;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a server does only if its configuration file says so. */
class ConfiguredFeaturesTest {
  private static final String ALLOWED = "Access-Control-Allow-Origin";

  @TempDir Path directory;

  private CoppiceServer start(String yaml) throws IOException {
    Path file = Files.writeString(directory.resolve("config.yaml"), "http_port: 0\n" + yaml);
    return new CoppiceServer(ServerConfig.read(file).with("path", directory.resolve("data")));
  }

  @Test
  void otherOriginsGetTheConfiguredHeadersAlsoWithErrors() throws Exception {
    try (CoppiceServer server = start("")) {
      Client client = new Client(server.addresses().get(0));
      assertThat(client.ask("?query=SELECT 1", null, "Origin", "https://app.test").headers().map())
          .doesNotContainKey(ALLOWED);
    }
    try (CoppiceServer server =
        start(
            """
            http_options_response:
              header:
                - {name: Access-Control-Allow-Origin, value: 'https://app.test'}
                - {name: Access-Control-Allow-Headers, value: authorization}
            """)) {
      Client client = new Client(server.addresses().get(0));
      for (String query : new String[] {"SELECT 1", "SELECT nothing"}) {
        assertThat(
                client
                    .ask("?query=" + query, null, "Origin", "https://app.test")
                    .headers()
                    .firstValue(ALLOWED))
            .hasValue("https://app.test");
      }
      HttpResponse<Void> preflight =
          HttpClient.newHttpClient()
              .send(
                  HttpRequest.newBuilder(client.address())
                      .method("OPTIONS", HttpRequest.BodyPublishers.noBody())
                      .header("Origin", "https://app.test")
                      .build(),
                  HttpResponse.BodyHandlers.discarding());
      assertThat(preflight.statusCode()).isEqualTo(204);
      assertThat(preflight.headers().firstValue("Access-Control-Allow-Headers"))
          .hasValue("authorization");
    }
  }

  @Test
  void eachShardAnswersWithItsOwnMacros() throws IOException {
    try (CoppiceServer shard = start("tcp_port: 0\nmacros: {shard: '07'}");
        Engine engine = Engine.open(directory.resolve("initiator"))) {
      assertThat(new Client(shard.addresses().get(0)).sql("SELECT getMacro('shard')"))
          .isEqualTo("07\n");
      String remote = "remote('127.0.0.1:%s', system.one)".formatted(NativeSql.port(shard));
      for (String rest : List.of("", " GROUP BY 1")) {
        assertThat(
                ShardedRows.text(
                    new Session(engine),
                    "SELECT getMacro('shard') FROM " + remote + rest,
                    "TSV",
                    engine.allocator()))
            .isEqualTo("07\n");
      }
    }
  }

  @Test
  void graphiteRollsUpByTheRulesOfTheFile() throws IOException {
    try (CoppiceServer server =
        start(
            """
            graphite_rollup:
              pattern:
                - {regexp: '\\.count$', function: sum}
              default:
                function: max
                retention: [{age: 0, precision: 60}, {age: 86400, precision: 3600}]
            """)) {
      Client client = new Client(server.addresses().get(0));
      client.sql(
          "CREATE TABLE points (Path String, Time DateTime, Value Float64, Timestamp UInt32)"
              + " ENGINE = GraphiteMergeTree('graphite_rollup') ORDER BY (Path, Time)");
      client.sql(
          "INSERT INTO points VALUES ('a.count', 3700, 1, 1), ('a.count', 3900, 2, 1),"
              + " ('a.load', 3700, 1, 1), ('a.load', 3900, 2, 1)");
      client.sql("OPTIMIZE TABLE points FINAL");
      assertThat(client.sql("SELECT Path, toUInt32(Time), Value FROM points ORDER BY Path"))
          .isEqualTo("a.count\t3600\t3\na.load\t3600\t2\n");
    }
    assertThatThrownBy(() -> start("graphite_rollup: {default: {retention: {age: 0}}}"))
        .hasMessageContaining("retention/precision");
  }
}
