package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a server process writes to its log. */
@Timeout(180)
class ServerLogTest {
  @TempDir Path directory;

  private boolean hasFile(String name) {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith(name));
    } catch (IOException | UncheckedIOException changedMeanwhile) {
      return false;
    }
  }

  @Test
  @Tag("extended")
  void aServerWarmsUpByDefaultAndAStopLeavesNothingOfThat() throws Exception {
    Path log = directory.resolve("log");
    ProcessBuilder command =
        Cli.process(directory, "server", "--path=" + directory.resolve("data"), "--http-port=0");
    command.command().remove("--no-warm-up");
    Process server = command.redirectError(log.toFile()).start();
    try {
      assertThat(server.inputReader().readLine()).startsWith("ready for statements");
      while (!hasFile("facts.sql")) { // its requests over HTTP come before its tables
        assertThat(log).content().isEmpty();
        TimeSource.system().pause(Duration.ofMillis(20));
      }
      server.destroy();
      server.waitFor();
    } finally {
      server.destroyForcibly().waitFor();
    }
    assertThat(log).content().isEmpty();
    assertThat(hasFile("coppice-warm-up")).isFalse();
    assertThat(hasFile("facts")).isFalse();
  }

  @Test
  void anOpenInterserverPortAndAFailedLoginAreLoggedWithTheirTimes() throws Exception {
    Path log = directory.resolve("log");
    Path config =
        Files.writeString(
            directory.resolve("config.yaml"),
            "{http_port: 0, interserver_http_port: 0, users: {me: {password: right}}}");
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      Process server =
          Cli.process(
                  directory,
                  "server",
                  "--path=" + directory.resolve("data"),
                  "--config=" + config,
                  "--zookeeper=" + zookeeper.settings().hosts())
              .redirectError(log.toFile())
              .start();
      try {
        URI login =
            URI.create(
                server.inputReader().readLine().replaceAll(".* ", "")
                    + "?query=SELECT+1&user=me&password=hunter2");
        HttpResponse<Void> answer =
            HttpClient.newHttpClient()
                .send(
                    HttpRequest.newBuilder(login).build(), HttpResponse.BodyHandlers.discarding());
        assertThat(answer.statusCode()).isEqualTo(403);
      } finally {
        server.destroyForcibly().waitFor();
      }
    }
    String time =
        "(?m)^\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}[+-]\\d{4} coppice: WARNING: ";
    assertThat(Files.readString(log))
        .containsPattern(time + ".*no interserver_http_credentials")
        .containsPattern(time + "failed login of user 'me' from 127.0.0.1: wrong password")
        .doesNotContain("hunter2");
  }
}
