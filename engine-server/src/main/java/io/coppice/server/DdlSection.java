package io.coppice.server;

import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.SetSettings;
import io.coppice.query.Caller;
import io.coppice.query.Session;
import io.coppice.query.system.ServerState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the configuration's {@code distributed_ddl} and makes the worker's session. Stateless. */
final class DdlSection {
  private static final String KEY = "distributed_ddl";

  private DdlSection() {}

  /** The worker's configuration; empty if the server takes no part in ON CLUSTER. */
  static Optional<DdlConfig> read(ServerConfig config) {
    if (config.below(KEY).isEmpty()) {
      return Optional.empty();
    }
    String host =
        config
            .text(KEY + "/host_name")
            .or(() -> config.text("interserver_http_host"))
            .orElse(config.listenHost());
    if (Set.of("", "0.0.0.0", "::").contains(host)) {
      throw config.wrong(KEY + "/host_name", "this server's name, as remote_servers spells it");
    }
    int port = config.port("tcp_port", config.port("tcp_port_secure", 0));
    if (port == 0) {
      throw config.wrong(
          "tcp_port", "this server's port in remote_servers, which distributed_ddl needs");
    }
    DdlConfig standard = DdlConfig.of(host, port);
    return Optional.of(
        standard
            .withPaths(
                path(config, "path", standard.path()),
                path(config, "replicas_path", standard.replicasPath()))
            .withPoolSize((int) config.number(KEY + "/pool_size", standard.poolSize(), 1, 1024))
            .withCleanup(
                config.count(KEY + "/max_tasks_in_queue", standard.maxTasks()),
                seconds(config, "task_max_lifetime", standard.taskLifetime()),
                seconds(config, "cleanup_delay_period", standard.cleanupPeriod())));
  }

  private static String path(ServerConfig config, String name, String otherwise) {
    String path = config.text(KEY + "/" + name).orElse(otherwise);
    if (!path.matches("(/[^/]+)+/?")) {
      throw config.wrong(KEY + "/" + name, "a ZooKeeper path such as " + otherwise);
    }
    return path;
  }

  private static Duration seconds(ServerConfig config, String name, Duration otherwise) {
    return Duration.ofSeconds(config.count(KEY + "/" + name, (int) otherwise.toSeconds()));
  }

  /**
   * What the worker's statements begin as. Like a client, it has no access to the server's files.
   */
  static Session session(Engine engine, ServerState server, ServerConfig config) {
    Session session =
        new Session(engine).copyFor(new Caller(server, "default", false, "", () -> {}));
    Optional<String> profile = config.text(KEY + "/profile");
    if (profile
        .filter(name -> !name.equals("default") && !config.names("profiles").contains(name))
        .isPresent()) {
      throw config.wrong(KEY + "/profile", "one of " + config.names("profiles"));
    }
    Map<String, Literal> settings = new LinkedHashMap<>();
    profile.ifPresent(
        name ->
            config
                .below("profiles/" + name)
                .forEach(
                    (key, text) -> {
                      if (!key.contains("/") && !key.equals("profile")) {
                        settings.put(key, Session.settingValue(key, text));
                      }
                    }));
    try {
      if (!settings.isEmpty()) {
        session.execute(new SetSettings(settings)).close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return session;
  }
}
