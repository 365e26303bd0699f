package io.coppice.bench.soak;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A process with tables, which can be killed and started again. Thread-safe. */
abstract class Member implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 300_000;

  private final Path directory;
  private volatile ProcessHandle process;
  private volatile URI address;

  Member(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
  }

  /** Starts the process, and calls {@link #started}. */
  abstract void start() throws IOException, InterruptedException;

  /** Runs statements in one session, and gives the rows of the last as TSV. */
  abstract String run(List<String> statements) throws IOException;

  final String run(String statement) throws IOException {
    return run(List.of(statement));
  }

  final void started(ProcessHandle handle, URI listening) {
    process = handle;
    address = listening;
  }

  final String name() {
    return directory.getFileName().toString();
  }

  final Path data() {
    return directory.resolve("data");
  }

  final Path backups() {
    return directory.resolve("backups");
  }

  final ProcessHandle process() {
    return process;
  }

  final String post(String parameters, String text) throws IOException {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    HttpURLConnection http =
        (HttpURLConnection) address.resolve("/?" + parameters).toURL().openConnection();
    http.setDoOutput(true);
    http.setReadTimeout(TIMEOUT_MILLIS);
    http.setFixedLengthStreamingMode(body.length); // so that the JDK does not repeat the request
    try (OutputStream out = http.getOutputStream()) {
      out.write(body);
    }
    boolean good = http.getResponseCode() == 200;
    try (InputStream in = good ? http.getInputStream() : http.getErrorStream()) {
      byte[] bytes = in == null ? new byte[0] : in.readAllBytes();
      String answer = new String(bytes, StandardCharsets.UTF_8);
      if (!good || bytes.length < http.getContentLengthLong()) {
        throw new IOException(good ? "the answer ended early" : answer);
      }
      return answer;
    }
  }

  /** Kills the process. */
  @Override
  public final void close() {
    if (process != null) {
      process.destroyForcibly();
      process.onExit().join();
    }
  }
}
