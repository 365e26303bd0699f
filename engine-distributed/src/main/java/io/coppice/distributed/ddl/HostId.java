package io.coppice.distributed.ddl;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.parts.name.FileNames;

/**
 * A host as entries and znodes name it: {@code 127%2E0%2E0%2E1:9000}. It is never resolved. A
 * replica of a database is {@code shard|replica}, with port 0.
 */
public record HostId(String name, int port) {
  static HostId of(Cluster.Replica replica) {
    return new HostId(replica.host(), replica.port());
  }

  /** The host of an id; a malformed id is kept as a name with port 0. */
  public static HostId parse(String id) {
    int colon = id.lastIndexOf(':');
    if (colon < 0 || id.contains("|") || !id.substring(colon + 1).matches("[0-9]{1,5}")) {
      return new HostId(id, 0);
    }
    String name = id.substring(0, colon);
    return new HostId(
        FileNames.tryUnescape(name).orElse(name), Integer.parseInt(id.substring(colon + 1)));
  }

  /** The name in ZooKeeper. */
  public String id() {
    return isReplica() ? name : FileNames.escape(name) + ":" + port;
  }

  private boolean isReplica() {
    return port == 0 && name.contains("|");
  }

  @Override
  public String toString() {
    return isReplica() ? name : (name.contains(":") ? "[" + name + "]" : name) + ":" + port;
  }
}
