package io.coppice.cli;

import io.coppice.backup.BackupState;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs a BACKUP or RESTORE on a server through HTTP, and follows it in {@code system.backups}. */
record RemoteBackup(URI url, String user) {
  private static final Duration REFRESH = Duration.ofMillis(200);
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final Pattern ERROR =
      Pattern.compile("(?s)Code: ([0-9]{1,9})\\. DB::Exception: (.*?)(\\. \\(\\w+\\).*)?");

  /** Gets the bytes that are done, and their total once it is known. */
  interface Listener {
    void progress(long doneBytes, long totalBytes);
  }

  /** Waits for the operation, which continues on the server if this process ends. */
  BackupState.Totals run(Backup statement, Optional<String> cluster, Listener listener)
      throws IOException {
    String id =
        statement.settings().get("id") instanceof Literal.StringLiteral given
            ? given.value()
            : UUID.randomUUID().toString();
    Literal quoted = new Literal.StringLiteral(id);
    Backup async =
        statement.withSetting("id", quoted).withSetting("async", Literal.IntegerLiteral.of(1));
    send(cluster.isPresent() ? new OnCluster(cluster.get(), async).text() : async.text());
    String query =
        "SELECT status, bytes_read, num_files, total_size, num_entries, uncompressed_size, compressed_size, error FROM system.backups WHERE id = "
            + quoted.text()
            + " FORMAT TSVRaw";
    while (true) {
      String[] row = send(query).split("\t", 8);
      if (row.length < 8) {
        throw EngineException.of(
            ErrorCode.ABORTED, "the server has restarted, and no longer knows operation %s", id);
      }
      long[] numbers = Stream.of(row).skip(1).limit(6).mapToLong(Long::parseLong).toArray();
      listener.progress(numbers[0], statement.restore() ? numbers[2] : numbers[4]);
      if (!row[7].isBlank()) {
        throw error(row[7]);
      }
      if (row[0].equals("BACKUP_CREATED") || row[0].equals("RESTORED")) {
        return new BackupState.Totals(numbers[1], numbers[2], numbers[3], numbers[4], numbers[5]);
      }
      TimeSource.system().pause(REFRESH);
    }
  }

  private static EngineException error(String text) {
    Matcher error = ERROR.matcher(text.strip());
    return error.matches()
        ? new EngineException(ErrorCode.ofNumber(Integer.parseInt(error.group(1))), error.group(2))
        : new EngineException(ErrorCode.NETWORK_ERROR, "the server answered: " + text.strip());
  }

  private String send(String statement) throws IOException {
    if (!Set.of("http", "https").contains(String.valueOf(url.getScheme()))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "--url %s, expected one like http://host:8123", url);
    }
    byte[] body = ByteText.bytes(statement);
    String password = Objects.requireNonNullElse(System.getenv("COPPICE_PASSWORD"), "");
    HttpURLConnection http = (HttpURLConnection) url.toURL().openConnection();
    http.setConnectTimeout(TIMEOUT_MILLIS);
    http.setReadTimeout(TIMEOUT_MILLIS);
    http.setInstanceFollowRedirects(false);
    http.setRequestProperty("X-ClickHouse-User", user);
    http.setRequestProperty("X-ClickHouse-Key", password);
    http.setDoOutput(true);
    http.setFixedLengthStreamingMode(body.length); // so that the JDK does not repeat the POST
    try (OutputStream out = http.getOutputStream()) {
      out.write(body);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.NETWORK_ERROR, "can't reach " + url + ": " + e.getMessage(), e);
    }
    boolean ok = http.getResponseCode() == HttpURLConnection.HTTP_OK;
    try (InputStream in = ok ? http.getInputStream() : http.getErrorStream()) {
      String text =
          in == null ? "status " + http.getResponseCode() : ByteText.of(in.readAllBytes());
      if (!ok) {
        throw error(text);
      }
      return text;
    }
  }
}
