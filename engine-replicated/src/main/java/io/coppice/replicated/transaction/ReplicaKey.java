package io.coppice.replicated.transaction;

import io.coppice.parts.name.FileNames;

/**
 * Names a replica among those of one server. The replicas with one name in one ZooKeeper show a
 * transaction together.
 *
 * @param text the name of the ZooKeeper, of the replica and the table's path, each escaped as a
 *     file name, with colons between
 */
public record ReplicaKey(String text) {
  public static ReplicaKey of(String ensemble, String replica, String path) {
    return new ReplicaKey(FileNames.escape(ensemble) + ":" + FileNames.escape(replica) + ":")
        .beside(path);
  }

  /** The replica of another table that belongs to this one. */
  public ReplicaKey beside(String path) {
    return new ReplicaKey(text.substring(0, text.lastIndexOf(':') + 1) + FileNames.escape(path));
  }

  /** Whether another replica has the same ZooKeeper and the same name. */
  boolean isBeside(ReplicaKey other) {
    return other.text.regionMatches(0, text, 0, text.lastIndexOf(':') + 1);
  }

  /** The path of the replica in ZooKeeper. */
  String replicaPath() {
    String name = text.substring(text.indexOf(':') + 1, text.lastIndexOf(':'));
    return path() + "/replicas/" + FileNames.unescape(name);
  }

  /** The path of the table in ZooKeeper. */
  public String path() {
    return FileNames.unescape(text.substring(text.lastIndexOf(':') + 1));
  }
}
