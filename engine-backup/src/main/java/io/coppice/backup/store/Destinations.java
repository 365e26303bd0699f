package io.coppice.backup.store;

import io.coppice.base.disk.Disk;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The locations that an engine knows for backups. The clients of a server can use only these. An
 * embedding program can also use any path, and any URL. Immutable.
 *
 * @param allowedPaths the directories for {@code File}; a relative path starts at the first
 * @param disks by the name that {@code Disk} gives
 */
public record Destinations(
    List<Path> allowedPaths, List<S3Endpoint> endpoints, Map<String, Disk> disks) {
  /** No location. */
  public static final Destinations NONE = new Destinations(List.of(), List.of(), Map.of());

  public Destinations {
    allowedPaths = allowedPaths.stream().map(path -> path.toAbsolutePath().normalize()).toList();
    endpoints = List.copyOf(endpoints);
    disks = Map.copyOf(disks);
  }

  /** With one more directory. */
  public Destinations withAllowedPath(Path path) {
    return new Destinations(
        Stream.concat(allowedPaths.stream(), Stream.of(path)).toList(), endpoints, disks);
  }

  /** With one more S3 endpoint. */
  public Destinations withEndpoint(S3Endpoint endpoint) {
    return new Destinations(
        allowedPaths, Stream.concat(endpoints.stream(), Stream.of(endpoint)).toList(), disks);
  }

  /** With one more disk, which is borrowed. */
  public Destinations withDisk(String name, Disk disk) {
    Map<String, Disk> more = new HashMap<>(disks);
    more.put(name, disk);
    return new Destinations(allowedPaths, endpoints, more);
  }
}
