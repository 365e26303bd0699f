package io.coppice.distributed.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.ShardServers;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Keeps each numbered directory of a spool with its {@link ShardServers} when the cluster changes.
 * Thread-safe.
 */
final class ShardDirectories {
  private final Disk disk;
  private final Map<Destination, ShardServers> servers = new ConcurrentHashMap<>();

  /** The directory of each destination of {@link #cluster}. */
  @GuardedBy("this")
  private final Map<Destination, Destination> chosen = new HashMap<>();

  @GuardedBy("this")
  private Optional<Cluster> cluster = Optional.empty();

  ShardDirectories(Disk disk) {
    this.disk = disk;
  }

  synchronized void load(Destination directory) throws IOException {
    if (!servers.containsKey(directory)) {
      ShardServers.read(disk, directory).ifPresent(read -> servers.put(directory, read));
    }
  }

  /**
   * The replicas that may take the files of a directory.
   *
   * @param forced whether the files of servers that have left go to those that have their number
   */
  List<Cluster.Replica> replicas(Destination directory, Supplier<Cluster> current, boolean forced) {
    ShardServers meant = servers.get(directory);
    if (meant == null) {
      return directory.replicas(current);
    }
    Cluster now = current.get();
    return meant
        .in(now)
        .or(() -> Optional.of(meant.destination()).filter(any -> forced))
        .orElseThrow(meant::departed)
        .replicas(() -> now);
  }

  /**
   * The directory for a new file. It is the one with the earlier files for these servers, so that
   * they keep their order.
   *
   * @param filled the directories that have files
   */
  synchronized Destination choose(
      Destination destination, Cluster of, Supplier<List<Destination>> filled) throws IOException {
    if (!destination.isNumbered()) {
      return destination;
    }
    if (!cluster.equals(Optional.of(of))) {
      cluster = Optional.of(of);
      chosen.clear();
    }
    if (!chosen.containsKey(destination)) {
      Destination directory = find(destination, of, filled.get());
      ShardServers now = ShardServers.of(destination, of);
      if (!now.equals(servers.get(directory))) {
        now.write(disk, directory);
        servers.put(directory, now);
      }
      chosen.put(destination, directory);
    }
    return chosen.get(destination);
  }

  @GuardedBy("this")
  private Destination find(Destination destination, Cluster of, List<Destination> filled) {
    Set<Destination> taken = new HashSet<>(chosen.values());
    for (Destination directory : filled) {
      ShardServers meant = servers.get(directory);
      if (taken.add(directory)
          && (meant == null
              ? directory.equals(destination)
              : meant.in(of).equals(Optional.of(destination)))) {
        return directory;
      }
    }
    Destination free = destination;
    for (int count = 2; taken.contains(free); count++) {
      free = destination.further(count);
    }
    return free;
  }
}
