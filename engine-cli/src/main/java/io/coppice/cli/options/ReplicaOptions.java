package io.coppice.cli.options;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that make a process a replica. They override the configuration file. */
public final class ReplicaOptions {
  private static final String SECURE_PORT = "interserver_https_port";

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "YAML with ClickHouse's keys; see docs/operations/server.md.")
  public Path config;

  @Option(
      names = "--zookeeper",
      paramLabel = "HOSTS",
      description = "For replicated tables: host:port,host:port and, if wanted, /root.")
  public String zookeeper;

  @Option(
      names = "--macro",
      paramLabel = "NAME=VALUE",
      description = "The value of {NAME} in the path and name of a replica; repeatable.")
  public List<String> macros = new ArrayList<>();

  @Option(
      names = "--interserver-host",
      paramLabel = "HOST",
      description = "The host name by which other replicas reach this one. Default: 127.0.0.1.")
  public String host;

  @Option(
      names = "--interserver-port",
      paramLabel = "PORT",
      description =
          "The port from which they fetch parts. Default: 9009 for a server, else a free port.")
  public String port;

  @Mixin public S3Options s3 = new S3Options();

  /** The configuration from the file and the options. */
  public ServerConfig read() throws IOException {
    ServerConfig all =
        s3.addedTo(config == null ? ServerConfig.NONE : ServerConfig.read(config), "");
    for (String macro : macros) {
      int equals = macro.indexOf('=');
      if (equals < 1) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "--macro %s is malformed, expected NAME=VALUE", macro);
      }
      all = all.with("macros/" + macro.substring(0, equals), macro.substring(equals + 1));
    }
    return with(
        with(with(all, "zookeeper/hosts", zookeeper), "interserver_http_host", host),
        all.values().containsKey(SECURE_PORT) ? SECURE_PORT : "interserver_http_port",
        port);
  }

  /** With the value of an option, if it was given. */
  public static ServerConfig with(ServerConfig config, String key, Object option) {
    return option == null ? config : config.with(key, option);
  }
}
