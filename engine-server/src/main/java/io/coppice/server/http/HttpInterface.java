package io.coppice.server.http;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import io.coppice.server.admission.Admission;
import io.coppice.server.admission.ClientStatement;
import io.coppice.server.admission.QuerySlots;
import io.coppice.server.listen.Listener;
import io.coppice.server.listen.Port;
import io.coppice.server.ui.Pages;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * ClickHouse's HTTP interface over an engine, which is borrowed. Thread-safe; its owner closes it.
 *
 * <p>An error is answered with its status and {@code X-ClickHouse-Exception-Code}. If rows have
 * been sent already, it follows them as {@link RowStream} says and the connection is cut, so that
 * no client takes the answer for whole.
 */
public final class HttpInterface implements AutoCloseable {
  private static final List<String> METHODS = List.of("GET", "HEAD", "OPTIONS", "POST");
  private static final Duration TIME_TO_REACH_ERROR = Duration.ofSeconds(10);
  private static final String OK = "Ok.\n";

  private final Engine engine;
  private volatile HttpSettings settings;
  private final Sessions sessions;
  private final Admission admission;
  private final ServerState server;
  private final Listener listener;

  /**
   * Opens the ports.
   *
   * @throws EngineException NETWORK_ERROR when one is in use
   */
  public HttpInterface(Engine engine, ServerState server, HttpSettings settings) {
    this(
        new Admission(engine, server, settings.users().values(), settings.mostQueries()), settings);
  }

  /** Opens the ports, for users and a limit on statements that other interfaces share. */
  public HttpInterface(Admission admission, HttpSettings settings) {
    this.admission = admission;
    this.server = admission.server();
    this.engine = admission.engine();
    this.settings = settings;
    sessions = new Sessions(admission);
    listener =
        new Listener(
            "coppice-http",
            settings.ports(),
            settings.mostQueries() + QuerySlots.SPARE,
            settings.mostConnections(),
            settings.idle(),
            new Handler.Abstract() {
              @Override
              public boolean handle(Request request, Response response, Callback callback) {
                answer(request, response, callback);
                return true;
              }
            });
  }

  /** Takes the limits and headers of other settings, which must have the same ports. */
  public void apply(HttpSettings other) {
    settings = other;
    admission.limitStatements(other.mostQueries());
    listener.limit(other.mostQueries() + QuerySlots.SPARE, other.mostConnections(), other.idle());
  }

  /** Where it listens, in the order of the settings' ports. */
  public List<URI> addresses() {
    List<URI> all = new ArrayList<>();
    for (Port port : settings.ports()) {
      all.add(
          URI.create(
              (port.tls().isPresent() ? "https://" : "http://")
                  + (port.host().contains(":") ? "[" + port.host() + "]" : port.host())
                  + ":"
                  + listener.port(all.size())
                  + "/"));
    }
    return all;
  }

  /** How many connections are open. */
  public int connectionCount() {
    return listener.connectionCount();
  }

  /** Answers requests from this process, given as text. */
  UnaryOperator<String> inProcess() {
    return listener.inProcess();
  }

  private void answer(Request request, Response response, Callback callback) {
    boolean bare = request.getHttpURI().getQuery() == null && !request.getMethod().equals("POST");
    String path = Objects.toString(request.getHttpURI().getPath(), "");
    if (request.getHeaders().contains(HttpHeader.ORIGIN)) {
      settings.corsHeaders().forEach(response.getHeaders()::put);
      if (request.getMethod().equals("OPTIONS")) { // a browser's preflight carries no login
        response.setStatus(HttpStatus.NO_CONTENT_204);
        callback.succeeded();
        return;
      }
    }
    try {
      if (!METHODS.contains(request.getMethod())) {
        response.getHeaders().put("Allow", String.join(", ", METHODS));
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "the method %s is not supported; send queries by GET, and all statements by POST",
            request.getMethod());
      }
      switch (path.equals("/") && bare ? "/ping" : path) {
        case "/" -> query(request, response, callback);
        case "/ping" -> say(response, HttpStatus.OK_200, OK, callback);
        case "/metrics" ->
            say(
                response,
                HttpStatus.OK_200,
                Health.metrics(engine, server.processes().running().size(), monitored(request)),
                callback);
        case "/replicas_status" -> {
          String complaints = Health.complaints(engine, monitored(request));
          say(
              response,
              complaints.isEmpty() ? HttpStatus.OK_200 : HttpStatus.SERVICE_UNAVAILABLE_503,
              complaints.isEmpty() ? OK : complaints,
              callback);
        }
        case "/ui/" -> Response.sendRedirect(request, response, callback, "../ui");
        default -> page(path, request, response, callback);
      }
    } catch (IOException | RuntimeException | StackOverflowError | OutOfMemoryError e) {
      fail(request, response, Admission.typed(e), AnswerEncoding.NONE, callback);
    }
  }

  private void page(String path, Request request, Response response, Callback callback)
      throws IOException {
    Optional<Pages.Body> body =
        Pages.DATA.contains(path) ? Optional.of(data(path, request)) : Pages.file(path);
    if (body.isEmpty()) {
      say(
          response,
          HttpStatus.NOT_FOUND_404,
          "There are /?query=..., /ping, /replicas_status, /metrics and /ui.\n",
          callback);
      return;
    }
    response
        .getHeaders()
        .put("Content-Type", body.get().type())
        .put("Content-Security-Policy", Pages.POLICY)
        .put("X-Content-Type-Options", "nosniff")
        .put("Cache-Control", "no-store");
    response.write(true, ByteBuffer.wrap(body.get().bytes()), callback);
  }

  /**
   * The tables that a monitor is told of. Once users are restricted, that takes a login and the
   * right to read {@code system.parts}.
   */
  private Predicate<TableName> monitored(Request request) {
    if (!engine.access().inUse()) {
      return table -> true;
    }
    return RequestParameters.namesUser(request)
        ? Pages.listed(
            engine,
            admission.session(new RequestParameters(request, admission).user()).permissions())
        : table -> false;
  }

  private Pages.Body data(String path, Request request) throws IOException {
    RequestParameters asked = new RequestParameters(request, admission);
    try (QuerySlots.Slot place = admission.slot()) {
      return Pages.data(
          path,
          engine,
          admission.session(asked.user()).permissions(),
          name -> asked.parameter(name).orElse("default"));
    }
  }

  private void query(Request request, Response response, Callback callback) throws IOException {
    RequestParameters asked = new RequestParameters(request, admission);
    request.addIdleTimeoutListener(timeout -> false); // a statement that works is not idle
    EndPoint connection = request.getConnectionMetaData().getConnection().getEndPoint();
    AnswerEncoding encoding = AnswerEncoding.NONE;
    ByteBuffer last;
    boolean admitted = false;
    try {
      connection.setIdleTimeout(asked.patience().toMillis());
      Request.addCompletionListener(
          request, failure -> connection.setIdleTimeout(settings.idle().toMillis()));
      encoding = AnswerEncoding.of(asked, engine.allocator());
      try (QuerySlots.Slot place = admission.slot()) {
        InputStream body = asked.body();
        try (Sessions.Lease lease = sessions.take(asked)) {
          QueryCall call =
              new QueryCall(engine, server, asked, response, encoding, lease.session(), place);
          admitted = true;
          last = call.run(body, settings.mostRequestBytes());
        }
      }
    } catch (IOException | RuntimeException | StackOverflowError | OutOfMemoryError e) {
      EngineException failure = Admission.typed(e);
      if (!admitted) {
        refusedSession(asked).ifPresent(session -> noteRefusal(asked, session, failure));
      }
      fail(request, response, failure, encoding, callback);
      return;
    }
    response.write(
        true, last, callback); // only now: the client's next request may want the session
  }

  /** A form may name it. That takes memory without a slot, so it is read only for a transaction. */
  private Optional<Session> refusedSession(RequestParameters asked) {
    if (asked.parameter("session_id").isEmpty()
        && asked.hasUnreadForm()
        && sessions.anyTransaction(asked)) {
      try {
        asked.body();
      } catch (IOException | RuntimeException | StackOverflowError | OutOfMemoryError unreadable) {
        // The client gets the first error. The fields that were read still count.
      }
    }
    return sessions.find(asked);
  }

  private void noteRefusal(RequestParameters asked, Session session, EngineException failure) {
    ClientStatement.noteFailure(
        session,
        () -> QueryCall.unread(engine, asked, session, asked.body(), settings.mostRequestBytes()),
        failure);
  }

  private void fail(
      Request request,
      Response response,
      EngineException error,
      AnswerEncoding encoding,
      Callback callback) {
    if (response.isCommitted()) {
      cut(request, response, () -> callback.failed(new EofException(error)));
      return;
    }
    response.setStatus(status(error.code()));
    response
        .getHeaders()
        .put("X-ClickHouse-Exception-Code", error.code().number())
        .put("Content-Type", "text/plain; charset=UTF-8")
        .remove("Content-Encoding");
    boolean sending =
        Request.getContentBytesRead(request) > 0
            || !request.getHeaders().contains(HttpHeader.EXPECT);
    response.write(
        true,
        encoding.whole(response, Listener.errorText(error.code(), error.getMessage())),
        sending ? Callback.from(() -> discard(request, callback), callback::failed) : callback);
  }

  /**
   * Cuts the connection; Jetty does not log an EofException. Node's client drops what it has not
   * yet decompressed when that happens, and a browser what the SQL page has not yet read. So they
   * get time to reach the error, and stop reading there.
   */
  private static void cut(Request request, Response response, Runnable cut) {
    if (request.getHeaders().contains("X-Coppice-Page")
        || response.getHeaders().contains(HttpHeader.CONTENT_ENCODING)
            && String.valueOf(request.getHeaders().get(HttpHeader.USER_AGENT))
                .contains("clickhouse-js/")) {
      request.getComponents().getScheduler().schedule(cut, TIME_TO_REACH_ERROR);
    } else {
      cut.run();
    }
  }

  /**
   * Reads the rest of a body that is of no use, without a thread that waits. Closed with bytes
   * unread, a connection is reset, and a client that is still sending never sees the error.
   */
  private void discard(Request request, Callback callback) {
    while (true) {
      Content.Chunk chunk = request.read();
      if (chunk == null) {
        request.demand(() -> discard(request, callback));
        return;
      }
      chunk.release();
      if (chunk.isLast()
          || Content.Chunk.isFailure(chunk)
          || Request.getContentBytesRead(request) > settings.mostRequestBytes()) {
        callback.succeeded();
        return;
      }
    }
  }

  private static int status(ErrorCode code) {
    return switch (code) {
      case AUTHENTICATION_FAILED, DATABASE_ACCESS_DENIED, ACCESS_DENIED -> HttpStatus.FORBIDDEN_403;
      case UNKNOWN_TABLE,
          UNKNOWN_DATABASE,
          UNKNOWN_FUNCTION,
          UNKNOWN_IDENTIFIER,
          UNKNOWN_TYPE,
          UNKNOWN_FORMAT,
          UNKNOWN_SETTING,
          UNKNOWN_AGGREGATE_FUNCTION,
          UNKNOWN_DATABASE_ENGINE,
          UNKNOWN_ROLE,
          UNKNOWN_STORAGE ->
          HttpStatus.NOT_FOUND_404;
      case TIMEOUT_EXCEEDED -> HttpStatus.REQUEST_TIMEOUT_408;
      case TOO_MANY_BYTES -> HttpStatus.PAYLOAD_TOO_LARGE_413;
      case NOT_IMPLEMENTED -> HttpStatus.NOT_IMPLEMENTED_501;
      case TOO_MANY_SIMULTANEOUS_QUERIES, SOCKET_TIMEOUT, CANNOT_OPEN_FILE ->
          HttpStatus.SERVICE_UNAVAILABLE_503;
      case SYNTAX_ERROR,
          BAD_ARGUMENTS,
          INCORRECT_DATA,
          TYPE_MISMATCH,
          CANNOT_COMPILE_REGEXP,
          CANNOT_PARSE_TEXT,
          CANNOT_PARSE_ESCAPE_SEQUENCE,
          CANNOT_PARSE_QUOTED_STRING,
          CANNOT_PARSE_DATE,
          CANNOT_PARSE_DATETIME,
          CANNOT_PARSE_NUMBER,
          CANNOT_PARSE_IPV4,
          CANNOT_PARSE_IPV6,
          CANNOT_PARSE_UUID,
          CANNOT_PARSE_INPUT_ASSERTION_FAILED,
          DUPLICATE_COLUMN,
          ILLEGAL_COLUMN,
          THERE_IS_NO_COLUMN,
          TOO_BIG_AST,
          UNEXPECTED_AST_STRUCTURE,
          VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE ->
          HttpStatus.BAD_REQUEST_400;
      default -> HttpStatus.INTERNAL_SERVER_ERROR_500;
    };
  }

  private static void say(Response response, int status, String text, Callback callback) {
    response.setStatus(status);
    response.getHeaders().put("Content-Type", "text/plain; charset=UTF-8");
    Content.Sink.write(response, true, text, callback);
  }

  /**
   * Refuses new statements, waits for those that run as long as the settings say, and cuts the
   * rest.
   */
  @Override
  public void close() {
    try (listener) {
      if (!listener.awaitAnswers(settings.grace())) {
        server.processes().running().values().forEach(ProcessList.Running::kill);
      }
    }
  }
}
