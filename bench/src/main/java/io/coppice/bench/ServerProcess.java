package io.coppice.bench;

import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A server on loopback in a new JVM, which has compiled nothing yet.
 *
 * <p>{@code bench/run} names the {@code coppice} script in the property {@code
 * coppice.bench.command}, so the server starts as a user's does. Without the property it runs from
 * this JVM's class path, with the script's flags but without its archive of classes. Both take
 * {@code COPPICE_OPTS}.
 */
public final class ServerProcess implements AutoCloseable {
  private static final String READY = "ready for statements at ";
  private static final String FLAGS =
      " -XX:GCTimeRatio=4 -XX:-G1UseAdaptiveIHOP -XX:MinHeapFreeRatio=20 -XX:-UsePerfData"
          + " -XX:Tier3InvocationThreshold=400 -XX:Tier3MinInvocationThreshold=2"
          + " -XX:Tier3CompileThreshold=4000 -XX:Tier3BackEdgeThreshold=8000"
          + " -XX:Tier4InvocationThreshold=80000 -XX:Tier4MinInvocationThreshold=2"
          + " -XX:Tier4CompileThreshold=120000 -XX:Tier4BackEdgeThreshold=400000"
          + " -XX:Tier4LoadFeedback=1000 -XX:TieredCompileTaskTimeout=5000"
          + " -XX:MaxRecursiveInlineLevel=0 -XX:InlineSmallCode=1000 -XX:MaxInlineLevel=9"
          + " -XX:-UseProfiledLoopPredicate -XX:MetaspaceSize=128m -XX:CompileCommand=quiet"
          + " -XX:CompileCommand=dontinline,org.antlr.v4.runtime.atn.*::*"
          + Stream.of(
                  "io.coppice.server",
                  "io.coppice.query.insert",
                  "io.coppice.rowformat.read",
                  "io.coppice.engine",
                  "io.coppice.replicated",
                  "io.coppice.coordination",
                  "io.coppice.parts.write",
                  "io.coppice.parts.set",
                  "io.coppice.parts.format",
                  "io.coppice.base.disk",
                  "org.eclipse.jetty",
                  "org.apache.zookeeper",
                  "org.apache.jute",
                  "org.apache.hc",
                  "sun.nio")
              .map(name -> " -XX:CompileCommand=CompileThresholdScaling," + name + ".*::*,0.0625")
              .collect(Collectors.joining())
          + (Runtime.getRuntime().availableProcessors() < 4 ? " -XX:CICompilerCount=3" : "");

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Process process;
  private final URI address;

  ServerProcess(Path directory) throws IOException, InterruptedException {
    this(directory, Optional.empty());
  }

  /** A server with a configuration file. */
  public ServerProcess(Path directory, Optional<Path> config)
      throws IOException, InterruptedException {
    this(directory, config, "");
  }

  /** A server with further options for its JVM. */
  public ServerProcess(Path directory, Optional<Path> config, String moreOptions)
      throws IOException, InterruptedException {
    String options = System.getenv().getOrDefault("COPPICE_OPTS", "") + " " + moreOptions;
    ProcessBuilder builder = new ProcessBuilder(command(directory, config, options));
    builder.environment().put("COPPICE_OPTS", options);
    process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    String line =
        process
            .inputReader(StandardCharsets.UTF_8)
            .lines()
            .filter(each -> each.startsWith(READY))
            .findFirst()
            .orElseThrow(() -> new IOException("the server did not start"));
    address = URI.create(line.substring(READY.length()));
    // The client's own start is not the server's time.
    client.send(
        HttpRequest.newBuilder(address.resolve("/ping")).build(),
        HttpResponse.BodyHandlers.discarding());
  }

  private static List<String> command(Path directory, Optional<Path> config, String options) {
    String script = System.getProperty("coppice.bench.command");
    List<String> command = new ArrayList<>();
    if (script != null) {
      command.addAll(List.of(script, "server", "--path", directory.toString(), "--http-port", "0"));
      config.ifPresent(file -> command.addAll(List.of("--config", file.toString())));
      return command;
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    String flags = FLAGS + " " + options;
    command.addAll(List.of(flags.strip().split(" +", -1)));
    command.addAll(
        List.of(
            "-cp",
            System.getProperty("java.class.path"),
            ServerProcess.class.getName(),
            directory.toString()));
    config.ifPresent(file -> command.add(file.toString()));
    return command;
  }

  /** The server. It prints its address, and ends with its input. */
  public static void main(String[] arguments) throws IOException {
    try (CoppiceServer server =
        new CoppiceServer(
            (arguments.length > 1 ? ServerConfig.read(Path.of(arguments[1])) : ServerConfig.NONE)
                .with("path", arguments[0])
                .with("http_port", 0)
                .with("warm_up", true))) {
      System.out.println(READY + server.addresses().get(0));
      System.in.readAllBytes();
    }
  }

  public URI address() {
    return address;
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

  /** The answer to a statement, by the light client that also asks the ClickHouse servers. */
  public String text(String sql) throws IOException {
    byte[] body = sql.getBytes(StandardCharsets.UTF_8);
    HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection();
    http.setDoOutput(true);
    http.setFixedLengthStreamingMode(body.length);
    try (OutputStream out = http.getOutputStream()) {
      out.write(body);
    }
    boolean good = http.getResponseCode() == 200;
    try (InputStream in = good ? http.getInputStream() : http.getErrorStream()) {
      String answer = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      if (!good) {
        throw new IllegalStateException(answer);
      }
      return answer;
    }
  }

  public ProcessHandle handle() {
    return process.toHandle();
  }

  /** Processor time that the server has taken so far. */
  Duration cpu() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    if (System.getProperty("coppice.bench.command") != null) {
      process.destroy();
    }
    process.onExit().join();
  }
}
