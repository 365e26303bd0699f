package io.coppice.bench;

import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A server on loopback in a new JVM, which has compiled nothing yet. */
final class ServerProcess implements AutoCloseable {
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Process process;
  private final URI address;

  ServerProcess(Path directory) throws IOException, InterruptedException {
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                ServerProcess.class.getName(),
                directory.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    address = URI.create(process.inputReader(StandardCharsets.UTF_8).readLine());
    // The client's own start is not the server's time.
    client.send(
        HttpRequest.newBuilder(address.resolve("/ping")).build(),
        HttpResponse.BodyHandlers.discarding());
  }

  /** The server. It prints its address, and ends with its input. */
  public static void main(String[] arguments) throws IOException {
    try (CoppiceServer server =
        new CoppiceServer(ServerConfig.NONE.with("path", arguments[0]).with("http_port", 0))) {
      System.out.println(server.addresses().get(0));
      System.in.readAllBytes();
    }
  }

  /** Sends a statement and reads its result. */
  double millis(String sql) throws IOException, InterruptedException {
    long start = System.nanoTime();
    HttpResponse<String> response =
        client.send(
            HttpRequest.newBuilder(address).POST(HttpRequest.BodyPublishers.ofString(sql)).build(),
            HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IllegalStateException(response.body());
    }
    return (System.nanoTime() - start) / 1e6;
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    process.onExit().join();
  }
}
