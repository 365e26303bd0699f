package io.coppice.engine.disks;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** Finds and reserves space on the volumes of policies, as ClickHouse does. Thread-safe. */
final class Space {
  /** Every part counts as at least this size. */
  static final long MIN_BYTES = 1 << 20;

  private static final System.Logger LOG = System.getLogger(Space.class.getName());

  private final Function<String, StorageDisk> disks;
  private final Map<Volume, AtomicInteger> turns = new ConcurrentHashMap<>();

  Space(Function<String, StorageDisk> disks) {
    this.disks = disks;
  }

  /**
   * Reserves for a part that comes into a table: where its TTL says, or on the first volume with
   * room.
   *
   * @throws EngineException NOT_ENOUGH_SPACE
   */
  StorageDisk reserveNew(
      MoveRules rules, TableDefinition table, long bytes, Optional<TtlFile> ttl, long nowSeconds) {
    return rules
        .due(table, ttl.stream().toList(), nowSeconds)
        .filter(target -> target.volume().moveOnInsert())
        .flatMap(target -> reserve(target, bytes))
        .or(() -> reserve(rules.policy(), 0, bytes))
        .orElseThrow(() -> lacking(table, bytes));
  }

  static EngineException lacking(TableDefinition table, long bytes) {
    return EngineException.of(
        ErrorCode.NOT_ENOUGH_SPACE,
        "table %s: no disk that its storage policy allows has room for a part of %d bytes;"
            + " free some space or add a disk, and see system.disks and system.storage_policies",
        table.name(),
        Math.max(MIN_BYTES, bytes));
  }

  /** Reserves on the first volume from an index on that takes the size. */
  Optional<StorageDisk> reserve(StoragePolicy policy, int firstVolume, long bytes) {
    for (Volume volume : policy.volumes().subList(firstVolume, policy.volumes().size())) {
      Optional<StorageDisk> disk = reserve(volume, bytes);
      if (disk.isPresent()) {
        return disk;
      }
    }
    return Optional.empty();
  }

  /** A volume's size limit does not hold for a disk that is named by itself. */
  Optional<StorageDisk> reserve(MoveRules.Target target, long bytes) {
    return target.disk().isEmpty()
        ? reserve(target.volume(), bytes)
        : target.disk().map(disks).filter(disk -> tryReserve(disk, bytes));
  }

  private Optional<StorageDisk> reserve(Volume volume, long bytes) {
    if (volume.maxPartBytes() > 0 && bytes > volume.maxPartBytes()) {
      return Optional.empty();
    }
    for (StorageDisk disk : inTurn(volume)) {
      if (tryReserve(disk, bytes)) {
        return Optional.of(disk);
      }
    }
    return Optional.empty();
  }

  private List<StorageDisk> inTurn(Volume volume) {
    List<StorageDisk> order = new ArrayList<>(volume.disks().stream().map(disks).toList());
    if (volume.balancing() == Volume.Balancing.LEAST_USED) {
      Map<StorageDisk, Long> free = new HashMap<>();
      order.forEach(disk -> free.put(disk, unreservedBytes(disk)));
      order.sort(Comparator.comparing(free::get, Comparator.reverseOrder()));
    } else {
      int turn = turns.computeIfAbsent(volume, any -> new AtomicInteger()).getAndIncrement();
      Collections.rotate(order, -Math.floorMod(turn, order.size()));
    }
    return order;
  }

  /** A disk that fails has no space, so that the others go on working. */
  static long unreservedBytes(StorageDisk disk) {
    try {
      return disk.unreservedBytes();
    } catch (IOException e) {
      warn(disk, e);
      return 0;
    }
  }

  private static boolean tryReserve(StorageDisk disk, long bytes) {
    try {
      return disk.tryReserve(bytes);
    } catch (IOException e) {
      warn(disk, e);
      return false;
    }
  }

  private static void warn(StorageDisk disk, IOException failure) {
    LOG.log(
        System.Logger.Level.WARNING,
        "can''t measure the free space of disk {0}: {1}",
        disk.name(),
        IoFailures.describe(failure));
  }
}
