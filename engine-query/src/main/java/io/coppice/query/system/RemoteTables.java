package io.coppice.query.system;

import io.coppice.engine.ObjectStorage;
import io.coppice.engine.storage.DiskInfo;
import io.coppice.engine.storage.OrphanedObject;
import io.coppice.engine.storage.RemotePath;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.query.system.SystemTables.Asked;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The tables remote_data_paths and orphaned_objects. Stateless. */
final class RemoteTables {
  private RemoteTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("remote_data_paths", RemoteTables::paths);
    sources.put("orphaned_objects", RemoteTables::orphans);
  }

  private static <T> T setting(Asked asked, SettingKey<T> key) {
    String value = asked.settings().get(key.name());
    return key.in(value == null ? Map.of() : Map.of(key.name(), new Literal.StringLiteral(value)));
  }

  private static List<DiskInfo> disks(Asked asked) {
    return asked.engine().disks().stream()
        .filter(DiskInfo::remote)
        .filter(
            disk ->
                asked
                    .only()
                    .apply("disk_name")
                    .map(names -> names.contains(disk.name()))
                    .orElse(true))
        .toList();
  }

  private static List<SystemRow> paths(Asked asked) {
    ObjectStorage storage = asked.engine().objectStorage();
    boolean frozen = setting(asked, ChangeKeys.TRAVERSE_SHADOW_REMOTE_DATA_PATHS);
    List<SystemRow> rows = new ArrayList<>();
    for (DiskInfo disk : disks(asked)) {
      for (RemotePath path : storage.paths(disk.name(), frozen)) {
        rows.add(
            new SystemRow()
                .set("disk_name", disk.name())
                .set("path", disk.path() + "/")
                .set("cache_base_path", disk.cachePath().map(cache -> cache + "/").orElse(""))
                .set(
                    "cache_paths",
                    storage.cacheFiles(disk.name(), path.key()).stream()
                        .map(file -> disk.cachePath().orElse("") + "/" + file)
                        .toList())
                .set("local_path", path.localPath())
                .set("remote_path", path.key())
                .set("size", path.sizeBytes())
                .set("common_prefix_for_blobs", storage.keyPrefix(disk.name())));
      }
    }
    return rows;
  }

  private static List<SystemRow> orphans(Asked asked) {
    ObjectStorage storage = asked.engine().objectStorage();
    Duration minAge = setting(asked, ChangeKeys.ORPHANED_OBJECTS_MIN_AGE_SECONDS);
    List<SystemRow> rows = new ArrayList<>();
    // A cache disk has the orphans of the disk below it, and shows them only if it is asked for.
    for (String disk :
        asked.only().apply("disk_name").isEmpty()
            ? storage.disks()
            : disks(asked).stream().map(DiskInfo::name).toList()) {
      for (OrphanedObject orphan : storage.orphans(disk, minAge)) {
        rows.add(
            new SystemRow()
                .set("disk_name", disk)
                .set("remote_path", orphan.key())
                .set("size", orphan.sizeBytes())
                .time("modification_time", orphan.modifiedMillis())
                .set("upload_id", orphan.uploadId().orElse(""))
                .set("is_own", orphan.own()));
      }
    }
    return rows;
  }
}
