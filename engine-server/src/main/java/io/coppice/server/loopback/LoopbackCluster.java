package io.coppice.server.loopback;

import io.coppice.server.ServerConfig;
import java.nio.file.Path;
import java.util.List;

/**
 * The configurations of shards and replicas on 127.0.0.1 that share a keeper.
 *
 * @param name of the cluster
 * @param directory holds a directory for each server, and one for their backups
 * @param replicas of each shard
 * @param tcpPorts the native ports of all servers, shard by shard
 */
public record LoopbackCluster(
    String name, Path directory, int keeperPort, int replicas, List<Integer> tcpPorts) {
  public static final String HOST = "127.0.0.1";

  public LoopbackCluster {
    tcpPorts = List.copyOf(tcpPorts);
  }

  /** The data directory of a server. Shards and replicas count from 1. */
  public static Path serverDirectory(Path directory, int shard, int replica) {
    return directory.resolve("shard" + shard + "-replica" + replica);
  }

  /** The data directory of the server with an index in {@link #tcpPorts}. */
  public Path serverDirectory(int index) {
    return serverDirectory(directory, index / replicas + 1, index % replicas + 1);
  }

  /** The configuration of the server with an index in {@link #tcpPorts}, without its HTTP port. */
  public ServerConfig config(int index) {
    ServerConfig config =
        ServerConfig.NONE
            .with("path", serverDirectory(index))
            .with("tcp_port", tcpPorts.get(index))
            .with("zookeeper/hosts", HOST + ":" + keeperPort)
            .with("interserver_http_port", 0)
            .with("distributed_ddl/host_name", HOST)
            .with("backups/allowed_path", directory.resolve("backups"))
            .with("macros/cluster", name)
            .with("macros/shard", index / replicas + 1)
            .with("macros/replica", "r" + (index % replicas + 1));
    for (int i = 0; i < tcpPorts.size(); i++) {
      String shard = "remote_servers/" + name + "/shard/" + i / replicas;
      String replica = shard + "/replica/" + i % replicas;
      config =
          config
              .with(shard + "/internal_replication", true)
              .with(replica + "/host", HOST)
              .with(replica + "/port", tcpPorts.get(i));
    }
    return config;
  }
}
