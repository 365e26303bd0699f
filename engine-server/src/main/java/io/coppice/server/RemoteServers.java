package io.coppice.server;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.DistributionConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Reads the clusters of {@code remote_servers}. */
public final class RemoteServers {
  private final ServerConfig config;
  private final boolean listening;
  private boolean anySecure;

  private RemoteServers(ServerConfig config, boolean listening) {
    this.listening = listening;
    this.config = config;
  }

  /** The clusters of a server, which is a local replica where they name its port. */
  static Clusters ofServer(ServerConfig config) {
    return new RemoteServers(config, true).clusters();
  }

  private Clusters clusters() {
    return new Clusters(config.names("remote_servers").stream().map(this::cluster).toList());
  }

  /**
   * What a process needs for Distributed tables if it opens no port, so that no replica is local.
   */
  public static DistributionConfig forClient(ServerConfig config) {
    RemoteServers servers = new RemoteServers(config, false);
    DistributionConfig distribution =
        DistributionConfig.of(servers.clusters()).withMacros(config.below("macros"));
    boolean mayNeedTls = servers.anySecure || !config.below("remote_url_allow_hosts").isEmpty();
    return mayNeedTls && config.text("tls/key_store").isPresent()
        ? distribution.withTls(config.tls())
        : distribution;
  }

  /** The key and the trusted certificates of {@code tls}; empty without that section. */
  public static Optional<SSLContext> trusted(ServerConfig config) {
    return config.text("tls/key_store").map(file -> config.tls());
  }

  private Cluster cluster(String name) {
    List<Cluster.Shard> shards = new ArrayList<>();
    for (String shard : config.items("remote_servers/" + name + "/shard")) {
      shards.add(
          new Cluster.Shard(
              (int) config.number(shard + "/weight", 1, 0, Integer.MAX_VALUE),
              config.flag(shard + "/internal_replication", false),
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
    boolean secure = config.flag(key + "/secure", false);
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

  /** A host that cannot be resolved counts as remote; if it is this one, TCP still reaches it. */
  private boolean listensOn(String host, int port, boolean secure) {
    if (!listening
        || port == 0
        || port != config.port(secure ? "tcp_port_secure" : "tcp_port", 0)) {
      return false;
    }
    try {
      InetAddress own = InetAddress.getByName(config.listenHost());
      InetAddress address = InetAddress.getByName(host);
      return own.isAnyLocalAddress()
          ? NetworkInterface.getByInetAddress(address) != null
          : own.equals(address);
    } catch (IOException e) {
      return false;
    }
  }
}
