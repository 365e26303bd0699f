package io.coppice.server;

import io.coppice.backup.BackupConfig;
import io.coppice.base.error.EngineException;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.keeper.Keeper;
import io.coppice.query.WarmUp;
import io.coppice.query.system.MetricLog;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import io.coppice.server.admission.Admission;
import io.coppice.server.http.HttpInterface;
import io.coppice.server.http.HttpSettings;
import io.coppice.server.http.HttpWarmUp;
import io.coppice.server.listen.Port;
import io.coppice.server.tcp.TcpInterface;
import io.coppice.server.tcp.TcpSettings;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * An engine behind ClickHouse's HTTP interface, its native port if one is configured and, with a
 * ZooKeeper, its interserver port. Thread-safe; its owner closes it.
 */
public final class CoppiceServer implements AutoCloseable {
  /** What a stop has for ports and tables, beyond the time of running statements. */
  private static final int CLOSING_SECONDS = 5;

  private final Shutdown shutdown = new Shutdown();
  private final Duration stopLimit;

  private final Optional<Keeper> keeper;
  private final Engine engine;
  private final HttpInterface http;
  private final TcpInterface tcp;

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
    HttpSettings settings = http(config);
    Optional<DdlConfig> ddl = DdlSection.read(config);
    BackupConfig backups = BackupsSection.read(config);
    boolean warmsUp = config.flag("warm_up", false);
    long grace = settings.grace().toSeconds();
    stopLimit =
        Duration.ofSeconds(
            config.number(
                "shutdown_timeout", grace + CLOSING_SECONDS, grace + 1, Integer.MAX_VALUE));
    EngineConfig local =
        EngineConfig.at(
            Path.of(
                config.text("path").orElseThrow(() -> config.wrong("path", "the data directory"))));
    local =
        local
            .withDistribution(RemoteServers.of(config))
            .withGraphiteRollups(GraphiteSection.read(config))
            .withStorage(StorageSection.read(config))
            .withMemoryBytes(
                config.number("max_server_memory_usage", local.memoryBytes(), 1, Long.MAX_VALUE))
            .withDurability(
                switch (config.text("durability").orElse("durable")) {
                  case "durable" -> Durability.DURABLE;
                  case "fast" -> Durability.FAST;
                  default -> throw config.wrong("durability", "durable or fast");
                });
    IntSupplier fetching = () -> 0;
    try {
      keeper = config.keeper().map(Keeper::start);
      keeper.ifPresent(own -> shutdown.before("closing the keeper", own::close));
      if (keeper.isPresent() || !config.below("zookeeper").isEmpty()) {
        warnOfOpenInterserverPort(config);
        ReplicaLinks links =
            new ReplicaLinks(
                keeper.map(own -> KeeperSection.withOwnKeeper(config, own)).orElse(config), 9009);
        shutdown.before("leaving ZooKeeper and the other replicas", links::close);
        local = local.withReplication(links.replication());
        fetching = links::connectionCount;
      }
      engine = Engine.open(adjusted.apply(local));
      shutdown.before("closing the tables, which needs the disk and ZooKeeper", engine::close);
      engine.backups().configure(backups);
      ServerState state =
          new ServerState(
              new ProcessList(
                  engine.config().time(),
                  (int) config.number("query_log/max_size_rows", 10_000, 0, 10_000_000)),
              List.of(),
              remoteHosts(config),
              new MetricLog((int) config.number("metric_log/max_size_rows", 21_600, 0, 1_000_000)));
      ddl.ifPresent(worker -> DdlSection.start(engine, state, config, worker));
      Admission admission =
          new Admission(engine, state, settings.users().values(), settings.mostQueries());
      tcp = new TcpInterface(admission, tcp(config, settings));
      shutdown.before("ending the statements of the native port", tcp::close);
      http = new HttpInterface(admission, settings);
      shutdown.before("ending the statements", http::close);
      shutdown.before("closing the native port", tcp::refuseNewStatements);
      IntSupplier interserver = fetching;
      MetricSampler sampler =
          new MetricSampler(
              engine,
              state.metrics(),
              Duration.ofMillis(
                  config.number(
                      "metric_log/collect_interval_milliseconds", 1000, 0, Integer.MAX_VALUE)),
              () ->
                  Map.of(
                      "Query",
                      state.processes().running().size(),
                      "TCPConnection",
                      tcp.connectionCount(),
                      "HTTPConnection",
                      http.connectionCount(),
                      "InterserverConnection",
                      interserver.getAsInt()));
      shutdown.before("ending the log of metrics", sampler::close);
      if (warmsUp) {
        WarmUp warmUp =
            WarmUp.start(engine, () -> !state.processes().running().isEmpty(), HttpWarmUp::run);
        shutdown.before("ending the warm-up", warmUp::close);
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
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

  private static HttpSettings http(ServerConfig config) {
    List<Port> ports = new ArrayList<>();
    boolean secure = config.text("https_port").isPresent();
    if (!secure || config.text("http_port").isPresent()) {
      ports.add(new Port(config.listenHost(), config.port("http_port", 8123), Optional.empty()));
    }
    if (secure) {
      ports.add(
          new Port(config.listenHost(), config.port("https_port", 0), Optional.of(config.tls())));
    }
    return new HttpSettings(
        ports,
        UsersSection.read(config),
        config.count("max_connections", 4096),
        config.count("max_concurrent_queries", 200),
        config.number("max_request_size", 64L << 30, 1, Long.MAX_VALUE),
        Duration.ofSeconds(config.count("keep_alive_timeout", 30)),
        Duration.ofSeconds(config.number("shutdown_wait_unfinished", 5, 0, Integer.MAX_VALUE / 2)),
        corsHeaders(config));
  }

  private static Map<String, String> corsHeaders(ServerConfig config) {
    String key = "http_options_response/header";
    Map<String, String> headers = new TreeMap<>();
    for (String item : config.below(key).isEmpty() ? List.<String>of() : config.items(key)) {
      headers.put(
          config
              .text(item + "/name")
              .filter(name -> name.matches("[\\w-]+"))
              .orElseThrow(() -> config.wrong(item + "/name", "the name of a header")),
          config.text(item + "/value").orElseThrow(() -> config.wrong(item + "/value", "a text")));
    }
    return headers;
  }

  private static List<Pattern> remoteHosts(ServerConfig config) {
    List<Pattern> hosts = new ArrayList<>();
    for (Map.Entry<String, String> entry : config.below("remote_url_allow_hosts").entrySet()) {
      try {
        hosts.add(
            Pattern.compile(
                entry.getValue(), entry.getKey().startsWith("host_regexp") ? 0 : Pattern.LITERAL));
      } catch (java.util.regex.PatternSyntaxException e) {
        throw config.wrong("remote_url_allow_hosts/" + entry.getKey(), "a regular expression");
      }
    }
    return hosts;
  }

  private static TcpSettings tcp(ServerConfig config, HttpSettings shared) {
    List<Port> ports = new ArrayList<>();
    if (config.text("tcp_port").isPresent()) {
      ports.add(new Port(config.listenHost(), config.port("tcp_port", 0), Optional.empty()));
    }
    if (config.text("tcp_port_secure").isPresent()) {
      ports.add(
          new Port(
              config.listenHost(), config.port("tcp_port_secure", 0), Optional.of(config.tls())));
    }
    return new TcpSettings(
        ports, shared.mostConnections(), shared.mostRequestBytes(), shared.grace());
  }

  /** Its engine, which it closes. */
  public Engine engine() {
    return engine;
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
    shutdown.runWithin(stopLimit, engine.config().time());
  }
}
