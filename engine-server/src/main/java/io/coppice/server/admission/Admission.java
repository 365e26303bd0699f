package io.coppice.server.admission;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.Logins;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.HostPattern;
import io.coppice.language.access.ProfileElement;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.setting.SettingType;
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
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.util.OversizedAllocationException;

/** Who may run statements on a server, with which settings, and how many at once. Thread-safe. */
public final class Admission {
  private static final System.Logger LOG = System.getLogger(Admission.class.getName());
  private static final int MAX_ID_CHARS = 500;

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
          "role",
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
  private final Session anonymous;

  /** Users with all rights, and what their sessions begin as; that is only copied. */
  private final Map<String, Map.Entry<Account, Session>> given = new HashMap<>();

  /** One of the engine's users, from the configuration or from SQL, who has logged in. */
  private record LoggedIn(
      UserAccess access, Login login, Map<String, String> settings, TimeSource time)
      implements Account {
    @Override
    public String name() {
      return access.name();
    }

    @Override
    public boolean local() {
      return access.user().hosts().equals(List.of(HostPattern.LOCAL));
    }

    @Override
    public boolean admits(String password, InetAddress from) {
      return Logins.refusal(access.user(), password, from, Instant.ofEpochMilli(time.wallMillis()))
          .isEmpty();
    }
  }

  /**
   * Borrows the engine.
   *
   * @param accounts users with all rights, beside those of the engine
   * @throws EngineException when a user has a setting that does not exist or is refused
   */
  public Admission(
      Engine engine, ServerState server, Collection<? extends Account> accounts, int mostQueries) {
    this.engine = engine;
    this.server = server;
    this.slots = new QuerySlots(mostQueries);
    this.anonymous = new Session(engine);
    for (Account user : accounts) {
      given.put(user.name(), Map.entry(user, with(engine, "user " + user.name(), user.settings())));
    }
  }

  /** Refuses a setting that does not exist or is refused, in the profiles that users have. */
  public static void checkSettings(Engine engine, List<Entity> configured) {
    AccessState state = AccessState.of(configured);
    for (Entity user : state.all(EntityKind.USER)) {
      with(
          engine,
          user.described(),
          texts(state.access(user.id(), Optional.empty()).orElseThrow().settings()));
    }
  }

  private static Map<String, String> texts(List<ProfileElement.Setting> settings) {
    Map<String, String> texts = new HashMap<>();
    settings.forEach(
        one -> one.value().ifPresent(value -> texts.put(one.name(), SettingType.text(value))));
    return texts;
  }

  private static Session with(Engine engine, String user, Map<String, String> settings) {
    Session session = new Session(engine);
    try {
      configure(session, supported(user, settings));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return session;
  }

  /** A user's settings without those that are refused but may stand in a profile. */
  private static Map<String, String> supported(String user, Map<String, String> settings) {
    Map<String, String> supported = new HashMap<>(settings);
    settings.forEach(
        (name, text) -> {
          RegisteredSetting setting = SettingsRegistry.ofQueries().get(name);
          if (setting != null
              && setting.toleratedInProfile()
              && setting.refuses(Session.settingValue(name, text))) {
            supported.remove(name);
            LOG.log(
                Level.WARNING,
                "the setting %s of %s is not honoured. %s".formatted(name, user, setting.reason()));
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
    if (!given.containsKey(name)) {
      Login login = engine.access().login(name, password, from);
      UserAccess access = engine.access().of(login);
      return new LoggedIn(access, login, texts(access.settings()), engine.config().time());
    }
    Account known = given.get(name).getKey();
    if (!known.admits(password, from)) {
      throw AccessControl.failed(
          name,
          from,
          known.local() && !from.isLoopbackAddress()
              ? "not allowed from this address"
              : "wrong password");
    }
    return known;
  }

  /** A new session with a user's settings. */
  public Session session(Account user) {
    return user instanceof LoggedIn own
        ? anonymous.copyFor(own.login())
        : given.get(user.name()).getValue().copy();
  }

  /** What tells a user from an earlier one of the same name. */
  public static String identity(Account user) {
    return user instanceof LoggedIn own ? own.login().user().toString() : user.name();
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
    if (id.length() > MAX_ID_CHARS) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "query_id has %d characters, expected at most %d",
          id.length(),
          MAX_ID_CHARS);
    }
    return id;
  }

  /** A client's address as {@code system.processes} shows it: an IPv6. */
  public static String address(InetAddress from) {
    String text = from.getHostAddress().split("%", 2)[0];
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
