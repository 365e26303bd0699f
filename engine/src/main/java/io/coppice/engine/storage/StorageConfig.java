package io.coppice.engine.storage;

import io.coppice.base.check.Check;
import java.util.List;
import java.util.stream.Stream;

/**
 * The disks and storage policies of an engine. Immutable.
 *
 * <pre>{@code
 * StorageConfig storage =
 *     StorageConfig.NONE
 *         .withDisk(DiskConfig.local("slow", Path.of("/mnt/slow")))
 *         .withPolicy(
 *             StoragePolicy.of("tiers", Volume.of("hot", "default"), Volume.of("cold", "slow")));
 * Engine.open(EngineConfig.at(directory).withStorage(storage));
 * }</pre>
 *
 * @param disks those beside the data directory
 * @param keepFreeBytes space of the data directory's disk that no part may take
 */
public record StorageConfig(
    List<DiskConfig> disks, List<StoragePolicy> policies, long keepFreeBytes) {
  /** The data directory alone. */
  public static final StorageConfig NONE = new StorageConfig(List.of(), List.of(), 0);

  public StorageConfig {
    String place = "the storage configuration";
    Names.requireDistinct(
        place,
        "disk",
        Stream.concat(Stream.of(DiskConfig.DEFAULT), disks.stream().map(DiskConfig::name))
            .toList());
    Names.requireDistinct(place, "policy", policies.stream().map(StoragePolicy::name).toList());
    Check.argument(
        keepFreeBytes >= 0,
        "the data directory is set to keep %s bytes free, expected 0 or more",
        keepFreeBytes);
    disks = List.copyOf(disks);
    policies = List.copyOf(policies);
  }

  /** With one more disk. */
  public StorageConfig withDisk(DiskConfig disk) {
    return new StorageConfig(
        Stream.concat(disks.stream(), Stream.of(disk)).toList(), policies, keepFreeBytes);
  }

  /** With one more policy. Its disks must be there when the engine is opened. */
  public StorageConfig withPolicy(StoragePolicy policy) {
    return new StorageConfig(
        disks, Stream.concat(policies.stream(), Stream.of(policy)).toList(), keepFreeBytes);
  }

  public StorageConfig withKeepFreeBytes(long bytes) {
    return new StorageConfig(disks, policies, bytes);
  }
}
