package io.coppice.server.http;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.query.Session;
import io.coppice.server.admission.Account;
import io.coppice.server.admission.Admission;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;

/** What a request says in its URL and headers. For the request's thread. */
final class Asked {
  private static final String VALUE_PREFIX = "param_";
  private static final String CANCEL_ON_CLOSE = "cancel_http_readonly_queries_on_client_close";

  private final Request request;
  private final Map<String, String> parameters = new LinkedHashMap<>();
  private final Account user;
  private final InetAddress from;

  /**
   * Reads a request.
   *
   * @throws EngineException AUTHENTICATION_FAILED; BAD_ARGUMENTS
   */
  Asked(Request request, Admission admission) {
    this.request = request;
    String[] basic;
    try {
      for (String pair : Objects.toString(request.getHttpURI().getQuery(), "").split("&")) {
        String[] halves = pair.split("=", 2);
        if (!pair.isEmpty()) {
          parameters.put(decoded(halves[0]), halves.length > 1 ? decoded(halves[1]) : "");
        }
      }
      basic =
          header("Authorization")
              .map(
                  value ->
                      new String(
                          Base64.getDecoder().decode(value.replaceFirst("(?i)^Basic +", "")),
                          StandardCharsets.UTF_8))
              .orElse("default")
              .split(":", 2);
    } catch (IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the URL or the header Authorization can't be decoded: " + e.getMessage(),
          e);
    }
    String name = either("user", "X-ClickHouse-User").orElse(basic[0]);
    String password =
        either("password", "X-ClickHouse-Key").orElse(basic.length > 1 ? basic[1] : "");
    from =
        ((InetSocketAddress) request.getConnectionMetaData().getRemoteSocketAddress()).getAddress();
    user = admission.login(name, password, from);
  }

  /** Bytes that are not UTF-8 stay what they are. */
  private static String decoded(String text) {
    String raw = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    return ByteText.of(
        java.net.URLDecoder.decode(raw, StandardCharsets.ISO_8859_1)
            .getBytes(StandardCharsets.ISO_8859_1));
  }

  /** The body, once. A form is read here: its fields are parameters, and nothing is left. */
  InputStream body() throws IOException {
    if (!Form.sent(request)) {
      return Content.Source.asInputStream(request);
    }
    Form.fields(request).forEach(parameters::putIfAbsent);
    return InputStream.nullInputStream();
  }

  /** How long the client may neither send nor take a byte of this request that is waited for. */
  Duration patience() {
    return Duration.ofSeconds(
        Math.max(1, Math.max(number("http_receive_timeout", 30), number("http_send_timeout", 30))));
  }

  private long number(String name, long otherwise) {
    String text =
        parameter(name).orElse(user.settings().getOrDefault(name, Long.toString(otherwise)));
    if (!text.matches("[0-9]{1,9}")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "%s = %s, expected a whole number", name, text);
    }
    return Long.parseLong(text);
  }

  /** The revision of the Native format that the client reads; 0 for that of files. */
  long protocolVersion() {
    return number("client_protocol_version", 0);
  }

  Account user() {
    return user;
  }

  /** Where the request comes from, as an IPv6. */
  String address() {
    return Admission.address(from);
  }

  /** The id that it gives its statement, or a new one. */
  String queryId() {
    return Admission.queryId(either("query_id", "X-ClickHouse-Query-Id"));
  }

  /** Where progress goes, if it is asked for. */
  Optional<ProgressHeaders> progress() {
    if (!flag("send_progress_in_http_headers")) {
      return Optional.empty();
    }
    return Optional.of(
        new ProgressHeaders(
            request.getConnectionMetaData().getConnection().getEndPoint(),
            Duration.ofMillis(number("http_headers_progress_interval_ms", 100))));
  }

  /** What tells that the client is gone, if a query is to end then. */
  Optional<HangUp> hangUp() {
    return flag(CANCEL_ON_CLOSE) ? Optional.of(new HangUp(request)) : Optional.empty();
  }

  Optional<String> header(String name) {
    return Optional.ofNullable(request.getHeaders().get(name));
  }

  Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters.get(name)).filter(value -> !value.isEmpty());
  }

  Optional<String> either(String parameter, String header) {
    return parameter(parameter).or(() -> header(header));
  }

  boolean flag(String name) {
    return on(parameter(name).orElse(user.settings().get(name)));
  }

  private static boolean on(String value) {
    return value != null && !value.equals("0") && !value.equals("false");
  }

  /** Whether the request itself rules out changes. */
  boolean readOnly() {
    return !request.getMethod().equals("POST") || flag("readonly");
  }

  /** The values of {@code {name:Type}}, by name. */
  Map<String, String> values() {
    Map<String, String> values = new HashMap<>();
    parameters.forEach(
        (name, value) -> {
          if (name.startsWith(VALUE_PREFIX)) {
            values.put(name.substring(VALUE_PREFIX.length()), value);
          }
        });
    return values;
  }

  /** Gives a session the settings of the URL. */
  void configure(Session session) throws IOException {
    Admission.configure(session, parameters);
  }
}
