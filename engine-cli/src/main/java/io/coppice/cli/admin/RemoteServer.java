package io.coppice.cli.admin;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server's HTTP interface. The password comes from {@code COPPICE_PASSWORD}. */
public record RemoteServer(URI url, String user) {
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final Pattern ERROR =
      Pattern.compile("(?s)Code: ([0-9]{1,9})\\. DB::Exception: (.*?)(\\. \\(\\w+\\).*)?");

  /** The error that a server's text stands for. */
  static EngineException error(String text) {
    Matcher error = ERROR.matcher(text.strip());
    return error.matches()
        ? new EngineException(ErrorCode.ofNumber(Integer.parseInt(error.group(1))), error.group(2))
        : new EngineException(
            ErrorCode.NETWORK_ERROR,
            "the server answered with an error in an unknown form; check --url and the"
                + " server's log. The answer was: "
                + text.strip());
  }

  /** Posts a statement to a route below the URL, and returns the answer. */
  public String send(String route, String statement) throws IOException {
    return send(route, statement, Duration.ofMillis(TIMEOUT_MILLIS));
  }

  /** As the other, for an answer that may take so long. */
  String send(String route, String statement, Duration timeout) throws IOException {
    if (!Set.of("http", "https").contains(String.valueOf(url.getScheme()))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "--url %s is not an HTTP or HTTPS URL; expected one like http://host:8123",
          url);
    }
    byte[] body = ByteText.bytes(statement);
    String password = Objects.requireNonNullElse(System.getenv("COPPICE_PASSWORD"), "");
    HttpURLConnection http =
        (HttpURLConnection)
            (route.isEmpty() ? url : URI.create(url.toString().replaceFirst("/*$", "/") + route))
                .toURL()
                .openConnection();
    http.setConnectTimeout(TIMEOUT_MILLIS);
    http.setReadTimeout(Math.toIntExact(timeout.toMillis()));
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
