package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.engine.ReplicationConfig;
import io.coppice.server.exchange.ExchangeSettings;
import io.coppice.server.exchange.HttpTransport;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/**
 * The ways of a process to the other replicas: its ensembles and its interserver port. Its owner
 * closes it after the engine. Thread-safe.
 */
public final class ReplicaLinks implements AutoCloseable {
  private static final String CREDENTIALS = "interserver_http_credentials";
  private static final String AUXILIARY = "auxiliary_zookeepers";

  private final Supplier<SSLContext> tls;
  private final HttpTransport transport;
  private final ReplicationConfig replication;

  /**
   * Opens the port; ensembles are connected to when they are first needed.
   *
   * @param port unless the configuration names one; 0 for any that is free
   * @throws EngineException INVALID_CONFIG_PARAMETER; NETWORK_ERROR when the port is in use
   */
  public ReplicaLinks(ServerConfig config, int port) {
    this(config, port, config::tls);
  }

  /** The same with certificates that may change. */
  ReplicaLinks(ServerConfig config, int port, Supplier<SSLContext> tls) {
    this.tls = tls;
    ReplicationConfig made = unconnected(config);
    Duration timeout = timeout(config);
    transport = HttpTransport.listen(exchange(config, port, tls), TimeSource.system());
    replication =
        made.withNetwork(
            new ReplicationConfig.Network(transport, host(config), transport.port(), timeout));
  }

  private static ReplicationConfig unconnected(ServerConfig config) {
    ReplicationConfig made =
        ReplicationConfig.of(ensemble(config, "zookeeper"))
            .withCompatibility(compatibility(config));
    for (String name : config.names(AUXILIARY)) {
      made = made.withAuxiliary(name, ensemble(config, AUXILIARY + "/" + name));
    }
    for (Map.Entry<String, String> macro : config.below("macros").entrySet()) {
      made = made.withMacro(macro.getKey(), macro.getValue());
    }
    return made;
  }

  private static String host(ServerConfig config) {
    String host = config.text("interserver_http_host").orElse(config.listenHost());
    if (host.equals("0.0.0.0") || host.equals("::")) {
      throw config.wrong(
          "interserver_http_host", "the name by which other replicas reach this one");
    }
    return host;
  }

  private static Duration timeout(ServerConfig config) {
    return Duration.ofSeconds(config.count("replicated_fetches_http_receive_timeout", 30));
  }

  private static String compatibility(ServerConfig config) {
    return config
        .text("compatibility")
        .or(() -> config.text("profiles/default/compatibility"))
        .orElse("");
  }

  private static ExchangeSettings exchange(
      ServerConfig config, int port, Supplier<SSLContext> tls) {
    boolean secure = config.text("interserver_https_port").isPresent();
    List<String> others = new ArrayList<>();
    if (!config.below(CREDENTIALS + "/old").isEmpty()) {
      config.items(CREDENTIALS + "/old").forEach(item -> others.add(login(config, item)));
    }
    if (config.flag(CREDENTIALS + "/allow_empty", false)) {
      others.add("");
    }
    return new ExchangeSettings(
        new InetSocketAddress(
            config.text("listen_host").orElse(host(config)),
            config.port(secure ? "interserver_https_port" : "interserver_http_port", port)),
        config.below(CREDENTIALS).isEmpty()
            ? Optional.empty()
            : Optional.of(login(config, CREDENTIALS)),
        secure ? Optional.of(tls.get()) : Optional.empty(),
        config.number("max_replicated_sends_network_bandwidth_for_server", 0, 0, Long.MAX_VALUE),
        config.number("max_replicated_fetches_network_bandwidth_for_server", 0, 0, Long.MAX_VALUE),
        others);
  }

  private static String login(ServerConfig config, String key) {
    if (config.text(key + "/user").isEmpty() && config.text(key + "/password").isEmpty()) {
      throw config.wrong(key + "/user", "a name, beside a password");
    }
    return config.text(key + "/user").orElse("") + ":" + config.text(key + "/password").orElse("");
  }

  /**
   * Checks what a start with this configuration would read, and opens nothing.
   *
   * @throws EngineException as the constructor
   */
  static void check(ServerConfig config) {
    exchange(config, 0, config::tls);
    timeout(config);
    unconnected(config).ensembles().values().forEach(Ensemble::close);
  }

  /**
   * Checks other hosts, credentials and bandwidths, and changes nothing yet.
   *
   * @param config with the same ensembles and port
   * @return the step that applies them
   */
  Runnable prepare(ServerConfig config) {
    ExchangeSettings exchange = exchange(config, 0, tls);
    List<Runnable> steps = new ArrayList<>(List.of(() -> transport.apply(exchange)));
    replication
        .ensembles()
        .forEach(
            (name, ensemble) -> {
              String key =
                  name.equals(ReplicationConfig.DEFAULT) ? "zookeeper" : AUXILIARY + "/" + name;
              steps.add(((ZooKeeperEnsemble) ensemble).prepare(ensemble(config, key).settings()));
            });
    return () -> steps.forEach(Runnable::run);
  }

  private static ZooKeeperEnsemble ensemble(ServerConfig config, String key) {
    Map<String, String> nodes = config.below(key + "/node");
    String hosts =
        config
            .text(key + "/hosts")
            .orElseGet(
                () ->
                    nodes.keySet().stream()
                        .filter(name -> name.endsWith("host"))
                        .map(
                            name ->
                                nodes.get(name)
                                    + ":"
                                    + nodes.getOrDefault(name.replace("host", "port"), "2181"))
                        .collect(Collectors.joining(",")));
    try {
      ZooKeeperSettings settings =
          ZooKeeperSettings.of(hosts + config.text(key + "/root").orElse(""))
              .withSessionTimeout(
                  Duration.ofMillis(config.count(key + "/session_timeout_ms", 30_000)))
              .withOperationTimeout(
                  Duration.ofMillis(config.count(key + "/operation_timeout_ms", 10_000)));
      settings =
          settings.withRequestLimitBytes(
              config.count(key + "/max_request_size", settings.requestLimitBytes()));
      settings = tls(config, key).map(settings::withTls).orElse(settings);
      return ZooKeeperEnsemble.of(
          config.text(key + "/identity").map(settings::withIdentity).orElse(settings));
    } catch (IllegalArgumentException e) {
      throw new EngineException(ErrorCode.BAD_ARGUMENTS, key + ": " + e.getMessage(), e);
    }
  }

  /** One client serves all nodes of an ensemble, so all are secure or none is. */
  private static Optional<ZooKeeperSettings.Tls> tls(ServerConfig config, String key) {
    boolean all = config.flag(key + "/secure", false);
    List<Boolean> nodes =
        config.items(key + "/node").stream()
            .map(node -> config.flag(node + "/secure", all))
            .distinct()
            .toList();
    if (nodes.size() > 1) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "the configuration's %s has nodes with TLS and nodes without; give all of them"
              + " the same value of secure",
          key);
    }
    ZooKeeperSettings.Tls tls =
        new ZooKeeperSettings.Tls(
            store(config, key + "/trust_store"), store(config, key + "/key_store"));
    if (!nodes.get(0) && (tls.trusted().isPresent() || tls.own().isPresent())) {
      throw config.wrong(key + "/secure", "1, as a trust_store or key_store is given");
    }
    return Optional.of(tls).filter(any -> nodes.get(0));
  }

  private static Optional<ZooKeeperSettings.Store> store(ServerConfig config, String key) {
    Optional<Path> file = config.text(key).map(Path::of);
    if (file.filter(path -> !Files.isReadable(path)).isPresent()) {
      throw config.wrong(key, "a readable .p12, .jks or .pem file");
    }
    return file.map(
        path -> new ZooKeeperSettings.Store(path, config.text(key + "_password").orElse("")));
  }

  /** What an engine is given. */
  public ReplicationConfig replication() {
    return replication;
  }

  @Override
  public void close() {
    try (transport) {
      replication.ensembles().values().forEach(Ensemble::close);
    }
  }

  /** How many connections are open. */
  public int connectionCount() {
    return transport.connectionCount();
  }
}
