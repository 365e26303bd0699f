package io.coppice.query.system;

import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.engine.storage.DiskInfo;
import io.coppice.engine.storage.MoveInfo;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The tables disks, storage_policies and moves. Stateless. */
final class StorageTables {
  /** The space of an object store, as ClickHouse shows it. */
  private static final BigInteger UNLIMITED = BigInteger.TWO.pow(64).subtract(BigInteger.ONE);

  private StorageTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put(
        "disks",
        asked -> asked.engine().disks().stream().map(disk -> disk(asked.engine(), disk)).toList());
    sources.put("storage_policies", asked -> policies(asked.engine()));
    sources.put("moves", asked -> moves(asked));
  }

  private static SystemRow disk(Engine engine, DiskInfo disk) {
    boolean remote = disk.remote();
    return new SystemRow()
        .set("name", disk.name())
        .set("path", disk.path() + "/")
        .set("free_space", space(disk, disk.freeBytes()))
        .set("total_space", space(disk, disk.totalBytes().orElse(0)))
        .set("unreserved_space", space(disk, disk.unreservedBytes()))
        .set("keep_free_space", disk.keepFreeBytes())
        .set("type", remote ? "ObjectStorage" : "Local")
        .set("object_storage_type", remote ? "S3" : "None")
        .set("metadata_type", remote ? "Local" : "None")
        .set("is_read_only", engine.config().readOnly())
        .set("is_remote", remote)
        .set("is_broken", disk.failure().isPresent())
        .set("cache_path", disk.cachePath().map(path -> path + "/").orElse(""));
  }

  private static BigInteger space(DiskInfo disk, long bytes) {
    return disk.remote() ? UNLIMITED : BigInteger.valueOf(bytes);
  }

  private static List<SystemRow> policies(Engine engine) {
    List<SystemRow> rows = new ArrayList<>();
    for (StoragePolicy policy : engine.storagePolicies()) {
      int priority = 0;
      for (Volume volume : policy.volumes()) {
        rows.add(
            new SystemRow()
                .set("policy_name", policy.name())
                .set("volume_name", volume.name())
                .set("volume_priority", ++priority)
                .set("disks", volume.disks())
                .set("volume_type", "JBOD")
                .set("max_data_part_size", volume.maxPartBytes())
                .set("move_factor", policy.moveFactor())
                .set("prefer_not_to_merge", volume.preferNotToMerge())
                .set("perform_ttl_move_on_insert", volume.moveOnInsert())
                .set("load_balancing", volume.balancing().name()));
      }
    }
    return rows;
  }

  private static List<SystemRow> moves(SystemTables.Asked asked) throws IOException {
    return ServedTables.rows(
        asked.tables(), (table, rows) -> table.moves().forEach(one -> rows.add(move(table, one))));
  }

  private static SystemRow move(Table table, MoveInfo move) {
    return new SystemRow()
        .set("database", table.name().database())
        .set("table", table.name().table())
        .set("elapsed", move.elapsedNanos() / 1e9)
        .set("target_disk_name", move.targetDisk())
        .set("target_disk_path", move.targetPath() + "/")
        .set("part_name", move.part().text())
        .set("thread_id", move.threadId())
        .set("part_size", move.sizeBytes());
  }
}
