package io.coppice.server.http;

import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Members;
import io.coppice.language.access.Ref;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.InputTable;
import io.coppice.query.Session;
import io.coppice.query.system.ProcessList;
import io.coppice.server.admission.Account;
import io.coppice.server.admission.Admission;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;

/** The parameters in the URL and headers of a request. Confined to the request's thread. */
final class RequestParameters {
  private static final String VALUE_PREFIX = "param_";

  private final Request request;
  private final Map<String, String> parameters = new LinkedHashMap<>();
  private final Map<String, InputTable> tables = new LinkedHashMap<>();
  private final List<Ref> roles = new ArrayList<>();
  private final Account user;
  private final InetAddress from;
  private boolean formRead;
  private boolean formWhole;

  /**
   * Reads a request.
   *
   * @throws EngineException AUTHENTICATION_FAILED; BAD_ARGUMENTS
   */
  RequestParameters(Request request, Admission admission) {
    this.request = request;
    String[] basic;
    try {
      for (String pair : Objects.toString(request.getHttpURI().getQuery(), "").split("&")) {
        String[] halves = pair.split("=", 2);
        if (!pair.isEmpty()) {
          parameters.put(decoded(halves[0]), halves.length > 1 ? decoded(halves[1]) : "");
        }
        if (pair.startsWith("role=")) { // it may be repeated
          roles.add(new Ref.Named(decoded(halves[1])));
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
          "the URL or the header Authorization can't be decoded; check that the URL's"
              + " parameters are percent-encoded, and that the header is Basic with user:password"
              + " in Base64: "
              + e.getMessage(),
          e);
    }
    String name = either("user", "X-ClickHouse-User").orElse(basic[0]);
    String password =
        either("password", "X-ClickHouse-Key").orElse(basic.length > 1 ? basic[1] : "");
    from =
        ((InetSocketAddress) request.getConnectionMetaData().getRemoteSocketAddress()).getAddress();
    user = admission.login(name, password, from);
  }

  /** The trace that the client names. */
  TraceContext trace() {
    return header("traceparent")
        .map(parent -> TraceContext.parse(parent, header("tracestate").orElse("")))
        .orElse(TraceContext.NONE);
  }

  /** Whether a request names a user. */
  static boolean namesUser(Request request) {
    return request.getHeaders().contains("Authorization")
        || request.getHeaders().contains("X-ClickHouse-User")
        || Objects.toString(request.getHttpURI().getQuery(), "").matches("(.*&)?user=.*");
  }

  /** Bytes that are not UTF-8 stay what they are. */
  private static String decoded(String text) {
    String raw = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    return ByteText.of(
        java.net.URLDecoder.decode(raw, StandardCharsets.ISO_8859_1)
            .getBytes(StandardCharsets.ISO_8859_1));
  }

  /**
   * What is unread of the body. A form is read here: its fields are parameters, its files are
   * tables, and nothing is left.
   */
  InputStream body() throws IOException {
    if (!Form.sent(request)) {
      return Content.Source.asInputStream(request);
    }
    if (!formRead) {
      formRead = true;
      Map<String, String> fields = new LinkedHashMap<>();
      Map<String, byte[]> files;
      try {
        files = Form.read(request, fields);
      } finally {
        fields.forEach(parameters::putIfAbsent);
      }
      formWhole = true;
      files.forEach((name, bytes) -> tables.put(name, externalTable(name, bytes)));
    } else if (!formWhole && parameter("query").isEmpty()) {
      throw new IOException("the form of a request could not be read");
    }
    return InputStream.nullInputStream();
  }

  /** Whether the body is a form whose fields are not among the parameters yet. */
  boolean hasUnreadForm() {
    return Form.sent(request) && !formRead;
  }

  /** Takes the parameters that describe a file, which are no settings. */
  private InputTable externalTable(String name, byte[] bytes) {
    String format = Objects.toString(parameters.remove(name + "_format"), "TabSeparated");
    String structure = parameters.remove(name + "_structure");
    String types = parameters.remove(name + "_types");
    if (structure == null && types == null) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the form has the file %s, which is an external table: give %s_structure or"
              + " %s_types as a parameter to describe its columns. If the file has the rows of an"
              + " INSERT, send it as the whole body, without a form",
          name,
          name,
          name);
    }
    if (structure == null) {
      List<DataType> all = Parser.type("Tuple(" + types + ")").children();
      structure =
          IntStream.range(0, all.size())
              .mapToObj(i -> "_" + (i + 1) + " " + all.get(i).text())
              .collect(Collectors.joining(", "));
    }
    return new InputTable(
        name,
        DataFormat.inputNamed(format),
        Optional.of(structure),
        () -> new ByteArrayInputStream(bytes));
  }

  /** How long the client may neither send nor take a byte of this request that is waited for. */
  Duration patience() {
    return Collections.max(
        List.of(
            Duration.ofSeconds(1),
            setting(ServerKeys.HTTP_RECEIVE_TIMEOUT),
            setting(ServerKeys.HTTP_SEND_TIMEOUT)));
  }

  /** A setting of the URL, or else of the user's profile. */
  <T> T setting(SettingKey<T> key) {
    return parameter(key.name()).map(key::parse).orElseGet(() -> key.inTexts(user.settings()));
  }

  /** The revision of the Native format that the client reads; 0 for that of files. */
  long protocolVersion() {
    String name = "client_protocol_version";
    String text = parameter(name).orElse("0");
    if (!text.matches("[0-9]{1,9}")) {
      throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "%s = %s, expected an integer", name, text);
    }
    return Long.parseLong(text);
  }

  Account user() {
    return user;
  }

  ProcessList.Client client() {
    return new ProcessList.Client(
        request.getMethod(),
        header("User-Agent").orElse(""),
        header("Referer").orElse(""),
        header("X-Forwarded-For").orElse(""),
        0,
        0,
        0,
        0,
        ProcessList.Details.of(Request.getRemotePort(request), quotaKey().orElse("")));
  }

  private Optional<String> quotaKey() {
    return either("quota_key", "X-ClickHouse-Quota");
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
    if (!setting(ServerKeys.SEND_PROGRESS_IN_HTTP_HEADERS)) {
      return Optional.empty();
    }
    return Optional.of(
        new ProgressHeaders(
            request.getConnectionMetaData().getConnection().getEndPoint(),
            Duration.ofMillis(
                Math.min(
                    Integer.MAX_VALUE, setting(ServerKeys.HTTP_HEADERS_PROGRESS_INTERVAL_MS)))));
  }

  /** What tells that the client is gone, if a query is to end then. */
  Optional<HangUp> hangUp() {
    return setting(ServerKeys.CANCEL_HTTP_READONLY_QUERIES_ON_CLIENT_CLOSE)
        ? Optional.of(new HangUp(request))
        : Optional.empty();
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

  /** A parameter that is no setting. Any text turns it on, unless it spells false. */
  boolean flag(String name) {
    return parameter(name)
        .or(() -> Optional.ofNullable(user.settings().get(name)))
        .map(text -> SettingType.flag(text).orElse(true))
        .orElse(false);
  }

  /** Whether the request itself rules out changes. */
  boolean readOnly() {
    return !request.getMethod().equals("POST") || setting(LimitKeys.READONLY) != 0;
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

  /** Gives a session the roles and settings of the URL, and the external tables. */
  void configure(Session session) throws IOException {
    quotaKey().ifPresent(session::quotaKey);
    if (!roles.isEmpty()) {
      session.execute(new AccessStatement.SetRole(Optional.of(Members.of(roles)))).close();
    }
    Admission.configure(session, parameters);
    tables.forEach(session::input);
  }
}
