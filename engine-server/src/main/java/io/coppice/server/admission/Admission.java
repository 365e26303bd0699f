package io.coppice.server.admission;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.statement.SetSettings;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.Session;
import io.coppice.query.system.Secrets;
import io.coppice.query.system.ServerState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.util.OversizedAllocationException;

/** Who may run statements on a server, with which settings, and how many at once. Thread-safe. */
public final class Admission {
  private static final System.Logger LOG = System.getLogger(Admission.class.getName());
  private static final int MOST_LOGGED_CHARS = 100;
  private static final int MOST_ID_CHARS = 500;

  /** Parameters of HTTP requests, also found in profiles, that are no settings of statements. */
  private static final Set<String> OF_REQUESTS =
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
          ServerKeys.ENABLE_HTTP_COMPRESSION.name(),
          "wait_end_of_query",
          "buffer_size",
          "close_session",
          "stacktrace",
          "client_protocol_version",
          ServerKeys.CANCEL_HTTP_READONLY_QUERIES_ON_CLIENT_CLOSE.name(),
          ServerKeys.SEND_PROGRESS_IN_HTTP_HEADERS.name(),
          ServerKeys.HTTP_HEADERS_PROGRESS_INTERVAL_MS.name());

  private final Engine engine;
  private final ServerState server;
  private final QuerySlots slots;
  private volatile Map<String, Known> users = Map.of();

  /** A user, and what the user's sessions begin as; that is only copied. */
  private record Known(Account user, Session fresh) {}

  /**
   * Borrows the engine.
   *
   * @throws EngineException when a user has a setting that does not exist or is refused
   */
  public Admission(
      Engine engine, ServerState server, Collection<? extends Account> accounts, int mostQueries) {
    this.engine = engine;
    this.server = server;
    this.slots = new QuerySlots(mostQueries);
    prepareUsers(accounts).run();
  }

  /**
   * Checks other configured users, and changes nothing yet.
   *
   * @return the step that replaces the configured users at once; it cannot fail
   * @throws EngineException when a user has a setting that does not exist or is refused
   */
  public Runnable prepareUsers(Collection<? extends Account> accounts) {
    Map<String, Known> next = new HashMap<>();
    for (Account user : accounts) {
      Session session = new Session(engine);
      try {
        configure(session, supported(user));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      next.put(user.name(), new Known(user, session));
    }
    return () -> users = next;
  }

  /** A user's settings without those that are refused but may stand in a profile. */
  private static Map<String, String> supported(Account user) {
    Map<String, String> supported = new HashMap<>(user.settings());
    user.settings()
        .forEach(
            (name, text) -> {
              RegisteredSetting setting = SettingsRegistry.ofQueries().get(name);
              if (setting != null
                  && setting.toleratedInProfile()
                  && setting.refuses(Session.settingValue(name, text))) {
                supported.remove(name);
                LOG.log(
                    Level.WARNING,
                    "the setting %s of user %s is not honoured. %s"
                        .formatted(name, user.name(), setting.reason()));
              }
            });
    return supported;
  }

  public Engine engine() {
    return engine;
  }

  public ServerState server() {
    return server;
  }

  /**
   * The user with these credentials. The log says why a login failed; the client is not told.
   *
   * @throws EngineException AUTHENTICATION_FAILED
   */
  public Account login(String name, String password, InetAddress from) {
    Account known = Optional.ofNullable(users.get(name)).map(Known::user).orElse(null);
    if (known != null && known.admits(password, from)) {
      return known;
    }
    String shown = name.substring(0, Math.min(name.length(), MOST_LOGGED_CHARS));
    LOG.log(
        Level.WARNING,
        "failed login of user '%s' from %s: %s"
            .formatted(
                shown.replaceAll("\\p{C}", "?"),
                from.getHostAddress(),
                known == null
                    ? "no such user"
                    : known.local() && !from.isLoopbackAddress()
                        ? "not allowed from this address"
                        : "wrong password"));
    throw EngineException.of(
        ErrorCode.AUTHENTICATION_FAILED,
        "%s: no such user, a wrong password, or not allowed from this address",
        name);
  }

  /** A new session with a user's settings. */
  public Session session(Account user) {
    Known known = users.get(user.name());
    if (known == null) {
      throw EngineException.of(ErrorCode.AUTHENTICATION_FAILED, "%s: no such user", user.name());
    }
    return known.fresh().copy();
  }

  /** A slot for one statement; TOO_MANY_SIMULTANEOUS_QUERIES when there is none. Never waits. */
  public QuerySlots.Slot slot() {
    return slots.take();
  }

  /** Changes how many statements may run at once. Those that run go on. */
  public void limitStatements(int most) {
    slots.resize(most);
  }

  /** Gives a session those of some texts that are settings. */
  public static void configure(Session session, Map<String, String> texts) throws IOException {
    Map<String, Literal> settings = new LinkedHashMap<>();
    texts.forEach(
        (name, value) -> {
          if (!OF_REQUESTS.contains(name) && !name.startsWith("param_")) {
            settings.put(name, Session.settingValue(name, value));
          }
        });
    if (!settings.isEmpty()) {
      session.execute(new SetSettings(settings)).close();
    }
  }

  /** The id that a client gives its statement, or a new one. */
  public static String queryId(Optional<String> given) {
    String id = given.orElseGet(() -> UUID.randomUUID().toString());
    if (id.length() > MOST_ID_CHARS) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "query_id has %d characters, expected at most %d",
          id.length(),
          MOST_ID_CHARS);
    }
    return id;
  }

  /** A client's address as {@code system.processes} shows it: an IPv6. */
  public static String address(InetAddress from) {
    String text = from.getHostAddress().replaceFirst("%.*", "");
    return text.contains(":") ? text : "::ffff:" + text;
  }

  /** Any failure as an error for the client. What is not expected is logged too. */
  public static EngineException typed(Throwable failure) {
    if (failure instanceof EngineException known) {
      return known;
    }
    if (failure instanceof OutOfMemoryException
        || failure instanceof OversizedAllocationException) {
      return DirectMemory.lacking((RuntimeException) failure, "the statement");
    }
    ErrorCode code =
        failure instanceof IOException
            ? ErrorCode.NETWORK_ERROR
            : failure instanceof StackOverflowError
                ? ErrorCode.TOO_DEEP_RECURSION
                : failure instanceof OutOfMemoryError
                    ? ErrorCode.MEMORY_LIMIT_EXCEEDED
                    : ErrorCode.LOGICAL_ERROR;
    LOG.log(
        code == ErrorCode.LOGICAL_ERROR || failure instanceof OutOfMemoryError
            ? Level.ERROR
            : Level.DEBUG,
        "a request failed: " + Secrets.mask(failure.toString()),
        failure);
    return new EngineException(code, failure.toString(), failure);
  }
}
