package io.coppice.server;

import io.coppice.backup.BackupConfig;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.access.SourceLimits;
import io.coppice.engine.resources.EngineResources;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingType;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.server.http.HttpSettings;
import io.coppice.server.listen.Port;
import io.coppice.server.tcp.TcpSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * The values of a configuration, checked. Reading them opens no port and changes no file.
 *
 * @param engine without replication
 */
record ServerSettings(
    HttpSettings http,
    TcpSettings tcp,
    EngineConfig engine,
    Optional<DdlConfig> ddl,
    BackupConfig backups,
    SourceLimits sources,
    Duration stopLimit,
    int loggedQueries,
    int loggedSamples,
    Duration sampleInterval,
    Duration reloadInterval,
    boolean warmsUp,
    long columnCacheBytes) {
  /** What a stop has for ports and tables, beyond the time of running statements. */
  private static final int CLOSING_SECONDS = 5;

  /**
   * Reads a configuration.
   *
   * @param context for all connections with TLS
   * @throws EngineException INVALID_CONFIG_PARAMETER, UNKNOWN_ELEMENT_IN_CONFIG
   */
  static ServerSettings of(ServerConfig config, SSLContext context) {
    Supplier<SSLContext> tls = () -> forPort(config, context);
    HttpSettings http = http(config, tls);
    UsersSection.read(config);
    long grace = http.grace().toSeconds();
    return new ServerSettings(
        http,
        tcp(config, http, tls),
        engine(config, context),
        DdlSection.read(config),
        BackupsSection.read(config),
        sources(config),
        Duration.ofSeconds(
            config.number(
                "shutdown_timeout", grace + CLOSING_SECONDS, grace + 1, Integer.MAX_VALUE)),
        (int) config.number("query_log/max_size_rows", 10_000, 0, 10_000_000),
        (int) config.number("metric_log/max_size_rows", 21_600, 0, 1_000_000),
        Duration.ofMillis(
            config.number("metric_log/collect_interval_milliseconds", 1000, 0, Integer.MAX_VALUE)),
        Duration.ofMillis(config.number("config_reload_interval_ms", 2000, 0, Integer.MAX_VALUE)),
        config.flag("warm_up", false),
        config.number("columns_cache_size", EngineResources.COLUMN_CACHE_BYTES, 0, Long.MAX_VALUE));
  }

  /** A port needs a key of its own, where a client can do with the JVM's certificates. */
  static SSLContext forPort(ServerConfig config, SSLContext context) {
    if (config.text("tls/key_store").isEmpty()) {
      throw config.wrong("tls/key_store", "a PKCS12 file, for a port with TLS");
    }
    return context;
  }

  private static EngineConfig engine(ServerConfig config, SSLContext tls) {
    EngineConfig local =
        EngineConfig.at(
            Path.of(
                config.text("path").orElseThrow(() -> config.wrong("path", "the data directory"))));
    return local
        .withDistribution(
            DistributionConfig.of(RemoteServers.ofServer(config))
                .withMacros(config.below("macros"))
                .withTls(tls))
        .withGraphiteRollups(GraphiteSection.read(config))
        .withStorage(StorageSection.read(config))
        .withTableDefaults(tableDefaults(config))
        .withMemoryBytes(
            config.number("max_server_memory_usage", local.memoryBytes(), 1, Long.MAX_VALUE))
        .withDurability(
            switch (config.text("durability").orElse("durable")) {
              case "durable" -> Durability.DURABLE;
              case "fast" -> Durability.FAST;
              default -> throw config.wrong("durability", "durable or fast");
            });
  }

  private static Map<String, Literal> tableDefaults(ServerConfig config) {
    Map<String, Literal> settings = new TreeMap<>();
    config
        .below("merge_tree")
        .forEach(
            (name, text) -> {
              RegisteredSetting setting = SettingsRegistry.ofTables().get(name);
              if (setting == null) {
                throw EngineException.of(
                    ErrorCode.UNKNOWN_SETTING,
                    "the configuration has merge_tree/%s, which is not a table setting; check its name",
                    name);
              }
              settings.put(
                  name,
                  SettingType.named(setting.type()).parse(name, new Literal.StringLiteral(text)));
            });
    return settings;
  }

  private static HttpSettings http(ServerConfig config, Supplier<SSLContext> tls) {
    List<Port> ports = new ArrayList<>();
    boolean secure = config.text("https_port").isPresent();
    if (!secure || config.text("http_port").isPresent()) {
      ports.add(new Port(config.listenHost(), config.port("http_port", 8123), Optional.empty()));
    }
    if (secure) {
      ports.add(
          new Port(config.listenHost(), config.port("https_port", 0), Optional.of(tls.get())));
    }
    return new HttpSettings(
        ports,
        Map.of(),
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

  private static SourceLimits sources(ServerConfig config) {
    Optional<String> userFiles = config.text("user_files_path");
    SourceLimits limits =
        new SourceLimits(
            userFiles.map(Path::of),
            remoteHosts(config),
            config.names("s3").stream()
                .map(name -> "s3/" + name + "/")
                .filter(key -> config.flag(key + "allow_table_function", false))
                .map(key -> EndpointSection.read(config, key))
                .toList());
    Path data = Path.of(config.text("path").orElseThrow()).toAbsolutePath().normalize();
    if (userFiles.filter(String::isBlank).isPresent()
        || limits.userFiles().filter(data::startsWith).isPresent()) {
      throw config.wrong("user_files_path", "a directory that does not contain the data directory");
    }
    return limits;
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

  private static TcpSettings tcp(
      ServerConfig config, HttpSettings shared, Supplier<SSLContext> tls) {
    List<Port> ports = new ArrayList<>();
    if (config.text("tcp_port").isPresent()) {
      ports.add(new Port(config.listenHost(), config.port("tcp_port", 0), Optional.empty()));
    }
    if (config.text("tcp_port_secure").isPresent()) {
      ports.add(
          new Port(config.listenHost(), config.port("tcp_port_secure", 0), Optional.of(tls.get())));
    }
    return new TcpSettings(
        ports, shared.mostConnections(), shared.mostRequestBytes(), shared.grace());
  }
}
