package io.coppice.server.http;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.text.ByteText;
import io.coppice.query.Session;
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
import java.util.Set;
import java.util.UUID;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;

/** What a request says in its URL and headers. For the request's thread. */
final class Asked {
  private static final System.Logger LOG = System.getLogger(Asked.class.getName());
  private static final int MOST_LOGGED_CHARS = 100;
  private static final String VALUE_PREFIX = "param_";
  private static final String CANCEL_ON_CLOSE = "cancel_http_readonly_queries_on_client_close";
  private static final int MOST_ID_CHARS = 500;

  /** Parameters that are no settings of statements. */
  private static final Set<String> OWN =
      Set.of(
          "query",
          "database",
          "default_format",
          "user",
          "password",
          "query_id",
          "quota_key",
          "session_id",
          "session_timeout",
          "session_check",
          "compress",
          "decompress",
          "enable_http_compression",
          "wait_end_of_query",
          "buffer_size",
          "close_session",
          "stacktrace",
          CANCEL_ON_CLOSE,
          "send_progress_in_http_headers",
          "http_headers_progress_interval_ms");

  private final Request request;
  private final Map<String, String> parameters = new LinkedHashMap<>();
  private final User user;
  private final InetAddress from;

  /**
   * Reads a request.
   *
   * @throws EngineException AUTHENTICATION_FAILED; BAD_ARGUMENTS
   */
  Asked(Request request, Map<String, User> users) {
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
    user =
        Optional.ofNullable(users.get(name))
            .filter(known -> known.admits(password, from))
            .orElseThrow(() -> failedLogin(name, users.get(name), from));
  }

  /** Tells the log why a login failed. The client is not told. */
  private static EngineException failedLogin(String name, User known, InetAddress from) {
    String shown = name.substring(0, Math.min(name.length(), MOST_LOGGED_CHARS));
    LOG.log(
        System.Logger.Level.WARNING,
        "failed login of user '%s' from %s: %s"
            .formatted(
                shown.replaceAll("\\p{C}", "?"),
                from.getHostAddress(),
                known == null
                    ? "no such user"
                    : known.local() && !from.isLoopbackAddress()
                        ? "not allowed from this address"
                        : "wrong password"));
    return EngineException.of(
        ErrorCode.AUTHENTICATION_FAILED,
        "%s: no such user, a wrong password, or not allowed from this address",
        name);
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

  User user() {
    return user;
  }

  /** Where the request comes from, as an IPv6. */
  String address() {
    String text = from.getHostAddress().replaceFirst("%.*", "");
    return text.contains(":") ? text : "::ffff:" + text;
  }

  /** The id that it gives its statement, or a new one. */
  String queryId() {
    String id =
        either("query_id", "X-ClickHouse-Query-Id").orElseGet(() -> UUID.randomUUID().toString());
    if (id.length() > MOST_ID_CHARS) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "query_id has %d characters, expected at most %d",
          id.length(),
          MOST_ID_CHARS);
    }
    return id;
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
    configure(session, parameters);
  }

  /** Gives a session those of some texts that are settings. */
  static void configure(Session session, Map<String, String> texts) throws IOException {
    Map<String, Literal> settings = new LinkedHashMap<>();
    texts.forEach(
        (name, value) -> {
          if (!OWN.contains(name) && !name.startsWith(VALUE_PREFIX)) {
            settings.put(name, Session.settingValue(name, value));
          }
        });
    if (!settings.isEmpty()) {
      session.execute(new SetSettings(settings)).close();
    }
  }
}
