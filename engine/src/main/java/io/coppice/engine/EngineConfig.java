package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.time.TimeSource;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.runtime.MemoryBudget;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.language.expression.Literal;
import io.coppice.merge.run.GraphiteRollup;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.table.TableSettings.Profile;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * How an engine is to work. Immutable; each {@code with} method gives a changed copy.
 *
 * @param path the directory on this machine; absent when {@code disk} is something else
 * @param disk what holds the data directory
 * @param readOnly whether nothing is to be changed, so that it may be opened beside a writer
 * @param durability when an insert is acknowledged
 * @param memoryBytes most memory that inserts, scans and results take together. The part of it that
 *     is on the heap is also limited to half of {@code -Xmx}
 * @param threads threads that scans and loading use, at least 1
 * @param backgroundThreads threads that merge and mutate parts; with 0 nothing is merged by itself,
 *     only by OPTIMIZE and {@link Engine#runBackgroundWork}
 * @param profile which ClickHouse's parts are written where a table does not say
 * @param time the clock
 * @param uuids identities of new databases and tables
 * @param loading who wants to know how far tables have come when they are opened
 * @param graphiteRollups how GraphiteMergeTree tables thin out what is old, by the names that their
 *     engines give
 * @param replication what replicated tables need; without it they are only read
 * @param distribution what Distributed tables need
 * @param storage the disks beside the data directory, and the storage policies
 * @param tableDefaults the settings that SQL's CREATE adds to a new MergeTree table
 */
public record EngineConfig(
    Optional<Path> path,
    Disk disk,
    boolean readOnly,
    Durability durability,
    long memoryBytes,
    int threads,
    int backgroundThreads,
    Profile profile,
    TimeSource time,
    Supplier<UUID> uuids,
    LoadProgress loading,
    Map<String, GraphiteRollup> graphiteRollups,
    Optional<ReplicationConfig> replication,
    DistributionConfig distribution,
    StorageConfig storage,
    Map<String, Literal> tableDefaults) {

  public EngineConfig {
    Check.argument(
        memoryBytes > 0, "the engine's memory budget is %s bytes, expected 1 or more", memoryBytes);
    Check.argument(
        threads > 0, "the engine's number of threads is %s, expected 1 or more", threads);
    Check.argument(
        backgroundThreads >= 0,
        "the engine's number of background threads is %s, expected 0 or more",
        backgroundThreads);
    graphiteRollups = Map.copyOf(graphiteRollups);
    tableDefaults = Collections.unmodifiableMap(new TreeMap<>(tableDefaults));
  }

  /** A configuration without defaults for tables. */
  public EngineConfig(
      Optional<Path> path,
      Disk disk,
      boolean readOnly,
      Durability durability,
      long memoryBytes,
      int threads,
      int backgroundThreads,
      Profile profile,
      TimeSource time,
      Supplier<UUID> uuids,
      LoadProgress loading,
      Map<String, GraphiteRollup> graphiteRollups,
      Optional<ReplicationConfig> replication,
      DistributionConfig distribution,
      StorageConfig storage) {
    this(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        Map.of());
  }

  /** A configuration without other disks. */
  public EngineConfig(
      Optional<Path> path,
      Disk disk,
      boolean readOnly,
      Durability durability,
      long memoryBytes,
      int threads,
      int backgroundThreads,
      Profile profile,
      TimeSource time,
      Supplier<UUID> uuids,
      LoadProgress loading,
      Map<String, GraphiteRollup> graphiteRollups,
      Optional<ReplicationConfig> replication,
      DistributionConfig distribution) {
    this(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        StorageConfig.NONE);
  }

  /** A configuration without clusters. */
  public EngineConfig(
      Optional<Path> path,
      Disk disk,
      boolean readOnly,
      Durability durability,
      long memoryBytes,
      int threads,
      int backgroundThreads,
      Profile profile,
      TimeSource time,
      Supplier<UUID> uuids,
      LoadProgress loading,
      Map<String, GraphiteRollup> graphiteRollups,
      Optional<ReplicationConfig> replication) {
    this(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        DistributionConfig.NONE);
  }

  /** The defaults over a directory of this machine. */
  public static EngineConfig at(Path path) {
    return new EngineConfig(
        Optional.of(path.toAbsolutePath().normalize()),
        new LocalDisk(path),
        false,
        Durability.DURABLE,
        MemoryBudget.ofThisMachine(),
        Runtime.getRuntime().availableProcessors(),
        Math.min(16, Runtime.getRuntime().availableProcessors()),
        Profile.MODERN,
        TimeSource.system(),
        UUID::randomUUID,
        LoadProgress.NONE,
        Map.of(),
        Optional.empty());
  }

  /** The defaults over any disk, which nothing else may use at the same time. */
  public static EngineConfig on(Disk disk) {
    EngineConfig local = at(Path.of("."));
    return new EngineConfig(
        Optional.empty(),
        disk,
        false,
        local.durability,
        local.memoryBytes,
        local.threads,
        local.backgroundThreads,
        local.profile,
        local.time,
        local.uuids,
        local.loading,
        local.graphiteRollups,
        local.replication);
  }

  /** What replicated tables need. */
  public EngineConfig withReplication(ReplicationConfig other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        Optional.of(other),
        distribution,
        storage,
        tableDefaults);
  }

  /** The disks and storage policies, as {@code storage_configuration} lists them. */
  public EngineConfig withStorage(StorageConfig other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        other,
        tableDefaults);
  }

  /** What Distributed tables need. */
  public EngineConfig withDistribution(DistributionConfig other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        other,
        storage,
        tableDefaults);
  }

  /** The clusters that Distributed tables can name, as {@code remote_servers} lists them. */
  public EngineConfig withClusters(Cluster... clusters) {
    return withDistribution(distribution.withClusters(Clusters.of(clusters)));
  }

  /** Whether nothing is changed. */
  public EngineConfig withReadOnly(boolean only) {
    return new EngineConfig(
        path,
        disk,
        only,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** When inserts are acknowledged. */
  public EngineConfig withDurability(Durability other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        other,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** Most bytes outside the heap. */
  public EngineConfig withMemoryBytes(long bytes) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        bytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** Threads for scans and loading. */
  public EngineConfig withThreads(int count) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        count,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** Threads that merge and mutate; 0 for none. */
  public EngineConfig withBackgroundThreads(int count) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        count,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** Which ClickHouse's parts are written. */
  public EngineConfig withProfile(Profile other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        other,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** The clock. */
  public EngineConfig withTime(TimeSource other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        other,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** Identities of new databases and tables. */
  public EngineConfig withUuids(Supplier<UUID> other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        other,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /** Who wants to know how far tables have come when they are opened. */
  public EngineConfig withLoading(LoadProgress other) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        other,
        graphiteRollups,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /**
   * What the elements of ClickHouse's server configuration say that {@code
   * GraphiteMergeTree('name')} means.
   */
  public EngineConfig withGraphiteRollups(Map<String, GraphiteRollup> byName) {
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        byName,
        replication,
        distribution,
        storage,
        tableDefaults);
  }

  /**
   * ClickHouse's section {@code merge_tree}. A CREATE in SQL writes these settings into a new
   * MergeTree table, unless it names them itself. Existing tables stay as they are.
   *
   * @throws io.coppice.base.error.EngineException for a setting or value that a table cannot have
   */
  public EngineConfig withTableDefaults(Map<String, Literal> settings) {
    TableSettings.of(settings, profile);
    SettingsRegistry.checkTable(settings);
    return new EngineConfig(
        path,
        disk,
        readOnly,
        durability,
        memoryBytes,
        threads,
        backgroundThreads,
        profile,
        time,
        uuids,
        loading,
        graphiteRollups,
        replication,
        distribution,
        storage,
        settings);
  }
}
