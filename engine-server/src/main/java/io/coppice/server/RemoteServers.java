package io.coppice.server;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.DistributionConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Reads the clusters of {@code remote_servers}. */
final class RemoteServers {
  private final ServerConfig config;
  private boolean anySecure;

  private RemoteServers(ServerConfig config) {
    this.config = config;
  }

  /** What the engine of a server needs for Distributed tables. */
  static DistributionConfig of(ServerConfig config) {
    RemoteServers servers = new RemoteServers(config);
    DistributionConfig distribution =
        DistributionConfig.of(
                new Clusters(
                    config.names("remote_servers").stream().map(servers::cluster).toList()))
            .withMacros(config.below("macros"));
    return servers.anySecure && config.text("tls/key_store").isPresent()
        ? distribution.withTls(config.tls())
        : distribution;
  }

  private Cluster cluster(String name) {
    List<Cluster.Shard> shards = new ArrayList<>();
    for (String shard : config.items("remote_servers/" + name + "/shard")) {
      shards.add(
          new Cluster.Shard(
              (int) config.number(shard + "/weight", 1, 0, Integer.MAX_VALUE),
              flag(shard + "/internal_replication"),
              config.items(shard + "/replica").stream().map(this::replica).toList()));
    }
    return new Cluster(name, shards);
  }

  private Cluster.Replica replica(String key) {
    String host =
        config
            .text(key + "/host")
            .filter(text -> !text.isEmpty())
            .orElseThrow(() -> config.wrong(key + "/host", "a name or an address"));
    boolean secure = flag(key + "/secure");
    anySecure |= secure;
    int port = config.port(key + "/port", secure ? 9440 : 9000);
    String database = config.text(key + "/default_database").orElse("");
    return new Cluster.Replica(
        host,
        port,
        config.text(key + "/user").orElse("default"),
        config.text(key + "/password").orElse(""),
        database,
        secure,
        config.number(key + "/priority", 1, 0, Integer.MAX_VALUE),
        database.isEmpty() && listensOn(host, port, secure));
  }

  private boolean flag(String key) {
    return switch (config.text(key).orElse("0").toLowerCase(Locale.ROOT)) {
      case "1", "true", "yes", "on" -> true;
      case "0", "false", "no", "off" -> false;
      default -> throw config.wrong(key, "true or false");
    };
  }

  /** A host that cannot be resolved counts as remote; if it is this one, TCP still reaches it. */
  private boolean listensOn(String host, int port, boolean secure) {
    if (port == 0 || port != config.port(secure ? "tcp_port_secure" : "tcp_port", 0)) {
      return false;
    }
    try {
      InetAddress listening = InetAddress.getByName(config.listenHost());
      InetAddress address = InetAddress.getByName(host);
      return listening.isAnyLocalAddress()
          ? NetworkInterface.getByInetAddress(address) != null
          : listening.equals(address);
    } catch (IOException e) {
      return false;
    }
  }
}
