package io.coppice.server;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.keeper.Keeper;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.query.Caller;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.query.WarmUp;
import io.coppice.query.system.MetricLog;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import io.coppice.server.admission.Admission;
import io.coppice.server.http.HttpInterface;
import io.coppice.server.http.HttpWarmUp;
import io.coppice.server.tcp.TcpInterface;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;

/**
 * An engine behind ClickHouse's HTTP interface, its native port if one is configured and, with a
 * ZooKeeper, its interserver port. Thread-safe; its owner closes it.
 */
public final class CoppiceServer implements AutoCloseable {
  private final Shutdown shutdown = new Shutdown();
  private final Certificates certificates = new Certificates();
  private final SSLContext tls = certificates.context();
  private final Reloads reloads;
  private final Optional<ReplicaLinks> links;

  private final Optional<Keeper> keeper;
  private final Engine engine;
  private final Admission admission;
  private final HttpInterface http;
  private final TcpInterface tcp;
  private final ServerState state;
  private volatile ServerSettings settings;
  private volatile Session ddlSession;

  /**
   * Opens the directory and the ports.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER; NETWORK_ERROR when a port is in use; what
   *     {@link Engine#open} throws
   */
  public CoppiceServer(ServerConfig config) {
    this(config, UnaryOperator.identity());
  }

  /** The same with an engine that is told more than a configuration can say. */
  public CoppiceServer(ServerConfig config, UnaryOperator<EngineConfig> adjusted) {
    settings = ServerSettings.of(config, tls);
    certificates.prepare(config).run();
    reloads = new Reloads(config);
    EngineConfig local = settings.engine();
    try {
      keeper = config.keeper().map(Keeper::start);
      keeper.ifPresent(own -> shutdown.before("closing the keeper", own::close));
      links = replicates(config) ? Optional.of(link(config)) : Optional.empty();
      if (links.isPresent()) {
        shutdown.before("leaving ZooKeeper and the other replicas", links.get()::close);
        local = local.withReplication(links.get().replication());
      }
      engine =
          Engine.open(
              adjusted.apply(local),
              ChangeKeys.STOP_REFRESHABLE_MATERIALIZED_VIEWS_ON_STARTUP.inTexts(
                  config.below("profiles/default")));
      shutdown.before("closing the tables, which needs the disk and ZooKeeper", engine::close);
      engine.access().limitSources(settings.sources());
      engine.columnCache().setLimitBytes(settings.columnCacheBytes());
      UsersSection.start(engine, config);
      engine.backups().configure(settings.backups());
      engine.reconfiguration().readFrom(reloads);
      state =
          new ServerState(
              new ProcessList(engine.config().time(), settings.loggedQueries()),
              List.of(),
              () -> settings.sources().hosts(),
              new MetricLog(settings.loggedSamples()));
      ddlSession = DdlSection.session(engine, state, config);
      settings
          .ddl()
          .ifPresent(worker -> ClusterDdl.startFollowing(engine, worker, () -> ddlSession));
      admission = new Admission(engine, state, List.of(), settings.http().mostQueries());
      tcp = new TcpInterface(admission, settings.tcp());
      shutdown.before("ending the statements of the native port", tcp::close);
      http = new HttpInterface(admission, settings.http());
      shutdown.before("ending the statements", http::close);
      shutdown.before("closing the native port", tcp::refuseNewStatements);
      MetricSampler sampler =
          new MetricSampler(
              engine,
              state.metrics(),
              settings.sampleInterval(),
              () ->
                  Map.of(
                      "Query",
                      state.processes().running().size(),
                      "TCPConnection",
                      tcp.connectionCount(),
                      "HTTPConnection",
                      http.connectionCount(),
                      "InterserverConnection",
                      links.map(ReplicaLinks::connectionCount).orElse(0)));
      shutdown.before("ending the log of metrics", sampler::close);
      if (settings.warmsUp()) {
        WarmUp warmUp =
            WarmUp.start(engine, () -> !state.processes().running().isEmpty(), HttpWarmUp::run);
        shutdown.before("ending the warm-up", warmUp::close);
      }
      reloads.start(new Reloading(config));
      shutdown.before("ending a reload of the configuration", reloads::close);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private static boolean replicates(ServerConfig config) {
    return !config.below("keeper_server").isEmpty() || !config.below("zookeeper").isEmpty();
  }

  private ReplicaLinks link(ServerConfig config) {
    warnOfOpenInterserverPort(config);
    return new ReplicaLinks(withOwnKeeper(config), 9009, () -> ServerSettings.forPort(config, tls));
  }

  private ServerConfig withOwnKeeper(ServerConfig config) {
    return keeper.map(own -> KeeperSection.withOwnKeeper(config, own)).orElse(config);
  }

  /** Puts a changed configuration in force. */
  private final class Reloading implements Reloads.Server {
    private static final String STORAGE = "storage_configuration";

    private Map<String, String> storage;

    Reloading(ServerConfig config) {
      storage = config.below(STORAGE);
    }

    @Override
    public void check(ServerConfig config) {
      ServerSettings.of(config, tls);
      config.keeper();
      if (!withOwnKeeper(config).below("zookeeper").isEmpty()) {
        ReplicaLinks.check(withOwnKeeper(config));
      }
    }

    @Override
    public void apply(ServerConfig config) {
      ServerSettings next = ServerSettings.of(config, tls);
      List<Runnable> steps =
          new ArrayList<>(List.of(certificates.prepare(config), prepareUsers(config)));
      links.ifPresent(open -> steps.add(open.prepare(withOwnKeeper(config))));
      if (!config.below(STORAGE).equals(storage)) {
        // The last step that can fail, and the first that changes anything.
        engine.reconfiguration().replaceStorage(next.engine().storage());
        storage = config.below(STORAGE);
      }
      steps.forEach(Runnable::run);
      engine.access().limitSources(next.sources());
      if (next.engine().memoryBytes() != settings.engine().memoryBytes()) {
        engine.reconfiguration().limitMemory(next.engine().memoryBytes());
      }
      if (next.columnCacheBytes() != settings.columnCacheBytes()) {
        engine.columnCache().setLimitBytes(next.columnCacheBytes());
      }
      engine.distribution().replaceClusters(next.engine().distribution().clusters());
      engine.backups().configure(next.backups());
      http.apply(next.http());
      tcp.apply(next.tcp());
      settings = next;
    }

    @Override
    public void applyUsers(ServerConfig config) {
      prepareUsers(config).run();
    }

    private Runnable prepareUsers(ServerConfig config) {
      Runnable users = UsersSection.prepare(engine, config);
      Session worker = DdlSection.session(engine, state, config);
      return () -> {
        users.run();
        ddlSession = worker;
      };
    }
  }

  /**
   * Names the source of the configuration, once. SYSTEM RELOAD CONFIG reads it, and a change is
   * applied by itself unless {@code config_reload_interval_ms} is 0. Without a source, a reload
   * reads only the key store again.
   */
  public void follow(ConfigSource source) {
    reloads.follow(source, settings.reloadInterval());
  }

  private static void warnOfOpenInterserverPort(ServerConfig config) {
    if (!config.names("users").isEmpty()
        && config.below("interserver_http_credentials").isEmpty()) {
      System.getLogger(CoppiceServer.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "the configuration has users but no interserver_http_credentials: anybody who reaches"
                  + " the interserver port can fetch the parts of replicated tables");
    }
  }

  /** Its engine, which it closes. */
  public Engine engine() {
    return engine;
  }

  /** A new session with all rights, whose system tables show this server's clients. */
  @Internal
  public Session newSession() {
    return new Session(engine).copyFor(new Caller(state, "default", false, "", () -> {}));
  }

  /** The keeper of {@code keeper_server}, which it closes. */
  public Optional<Keeper> keeper() {
    return keeper;
  }

  /** Where statements are taken: the plain port first. */
  public List<URI> addresses() {
    return http.addresses();
  }

  /**
   * Where the native protocol is spoken, as {@code tcp://host:port} and then, with TLS, {@code
   * tcps://host:port}; empty without {@code tcp_port} and {@code tcp_port_secure}.
   */
  public List<URI> nativeAddresses() {
    return tcp.addresses();
  }

  /** Takes no more requests, gives those that run their time, and closes all. Twice is harmless. */
  @Override
  public void close() {
    shutdown.run();
  }

  /**
   * Closes it for a process that is to end: waits no longer than {@code shutdown_timeout} on the
   * engine's clock.
   *
   * @throws EngineException TIMEOUT_EXCEEDED when it is not closed by then, ABORTED when the thread
   *     is interrupted. Closing goes on in a daemon thread, and {@link #close} waits for it. If the
   *     process ends instead, the next start recovers as after a crash
   */
  public void stop() {
    shutdown.runWithin(settings.stopLimit(), engine.config().time());
  }

  Admission admission() {
    return admission;
  }
}
