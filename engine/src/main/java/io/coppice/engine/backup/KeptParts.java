package io.coppice.engine.backup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The parts that an unfinished RESTORE has staged. Those of one table lie in {@code
 * tmp/tmp_backup_kept1_KEY_MILLIS} of a disk, where 1 is the format's version and MILLIS is when
 * the last run began. Earlier releases delete these directories when they start. Thread-safe.
 */
final class KeptParts {
  private static final String PREFIX = EngineBackupHost.PREFIX + "kept1_";

  private static final Duration LIFETIME = Duration.ofDays(1);
  private static final Pattern NAME = Pattern.compile(PREFIX + "(\\w+)_(-?\\d{1,18})");

  private final EngineResources resources;

  /** The keys that a running restore uses. */
  @GuardedBy("this")
  private final Set<String> claimed = new HashSet<>();

  private record Directory(String path, String key, long millis) {}

  KeptParts(EngineResources resources) {
    this.resources = resources;
  }

  private static List<Directory> list(Disk disk) throws IOException {
    List<Directory> found = new ArrayList<>();
    if (disk.exists(EngineBackupHost.TEMPORARY)) {
      for (Disk.Entry entry :
          disk.list(EngineBackupHost.TEMPORARY, name -> name.startsWith(PREFIX))) {
        Matcher name = NAME.matcher(entry.name());
        if (name.matches()) {
          found.add(
              new Directory(
                  EngineBackupHost.TEMPORARY + "/" + entry.name(),
                  name.group(1),
                  Long.parseLong(name.group(2))));
        }
      }
    }
    return found;
  }

  /** Reserves a key's directories. Returns false if another restore has them. */
  synchronized boolean claim(String key) {
    return claimed.add(key);
  }

  synchronized void release(String key) {
    claimed.remove(key);
  }

  /** The directory of a key on a disk, if there is one. */
  static Optional<String> find(Disk disk, String key) throws IOException {
    return list(disk).stream()
        .filter(one -> one.key().equals(key))
        .map(Directory::path)
        .findFirst();
  }

  /** The directory of a claimed key, with the files of earlier runs and a new lifetime. */
  String open(Disk disk, String key) throws IOException {
    String path =
        EngineBackupHost.TEMPORARY
            + "/"
            + PREFIX
            + key
            + "_"
            + resources.config().time().wallMillis();
    Optional<String> earlier = find(disk, key);
    if (earlier.isEmpty()) {
      disk.createDirectories(path);
    } else if (!earlier.get().equals(path)) {
      // A power cut can bring a deleted directory back, and the clock can repeat a time.
      if (disk.exists(path)) {
        disk.deleteRecursively(path);
      }
      disk.rename(earlier.get(), path);
    }
    return path;
  }

  /** Deletes the directories of a claimed key. */
  void delete(String key) {
    deleteOnAllDisks(one -> one.key().equals(key));
  }

  /** Whether a name in {@code tmp} is that of a directory which a restore may still resume. */
  boolean isFresh(String name) {
    Matcher kept = NAME.matcher(name);
    return kept.matches() && !isExpired(Long.parseLong(kept.group(2)));
  }

  private boolean isExpired(long millis) {
    return resources.config().time().wallMillis() - millis > LIFETIME.toMillis();
  }

  /** Deletes the directories that no restore has used for a day. */
  synchronized void deleteExpired() {

    Set<String> used = Set.copyOf(claimed);
    deleteOnAllDisks(one -> isExpired(one.millis()) && !used.contains(one.key()));
  }

  private void deleteOnAllDisks(Predicate<Directory> unwanted) {
    Stream.concat(
            Stream.of(resources.disk()), resources.disks().others().stream().map(StorageDisk::root))
        .forEach(
            disk ->
                Cleanup.run(
                    "delete staged parts",
                    () -> {
                      for (Directory one : list(disk)) {
                        if (unwanted.test(one)) {
                          disk.deleteRecursively(one.path());
                        }
                      }
                    }));
  }
}
