package io.coppice.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.time.TimeSource;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;

/** {@code coppice server} as a process on free ports, which a test can kill and start again. */
final class ServerProcess {
  private final Path directory;
  final String name;
  private final int httpPort = FreePorts.next();
  final int tcpPort = FreePorts.next();
  private Process process;

  ServerProcess(Path directory, String name) {
    this.directory = directory;
    this.name = name;
  }

  void start(String yaml) throws Exception {
    start(yaml, UnaryOperator.identity());
  }

  /** Starts a changed command, such as that of a {@link Release}. */
  void start(String yaml, UnaryOperator<ProcessBuilder> changed) throws Exception {
    Path config = Files.writeString(directory.resolve(name + ".yaml"), yaml);
    process =
        changed
            .apply(
                Cli.process(
                    directory,
                    "server",
                    "--config",
                    config,
                    "--path",
                    directory.resolve(name),
                    "--http-port",
                    httpPort,
                    "--tcp-port",
                    tcpPort))
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(directory.resolve(name + ".log").toFile()))
            .start();
    eventually(() -> sql("SELECT 1"));
  }

  void kill() throws InterruptedException {
    if (process != null) {
      process.destroyForcibly().waitFor();
    }
  }

  /** Sends SIGTERM, and returns the exit status. */
  int stop() throws InterruptedException {
    process.destroy();
    return process.waitFor();
  }

  String sql(String statement) throws IOException {
    return sql(statement, "");
  }

  /** Sends a statement with the parameters of a URL. */
  String sql(String statement, String parameters) throws IOException {
    HttpURLConnection http =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + httpPort + "/?" + parameters).toURL().openConnection();
    byte[] body = statement.getBytes(UTF_8);
    http.setDoOutput(true);
    http.setFixedLengthStreamingMode(body.length); // so that the JDK does not repeat the POST
    http.setReadTimeout(120_000);
    http.getOutputStream().write(body);
    if (http.getResponseCode() != 200) {
      throw new IOException(name + ": " + new String(http.getErrorStream().readAllBytes(), UTF_8));
    }
    return new String(http.getInputStream().readAllBytes(), UTF_8).strip();
  }

  static void eventually(Callable<String> attempt) throws Exception {
    for (int tries = 0; ; tries++) {
      try {
        attempt.call();
        return;
      } catch (IOException e) {
        if (tries == 1200) {
          throw e;
        }
        TimeSource.system().pause(Duration.ofMillis(100));
      }
    }
  }
}
