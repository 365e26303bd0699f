package io.coppice.backup.run;

import io.coppice.backup.io.DataFileNames;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The manifest's entries, and which of them are stored. Every host computes the same plan from the
 * same file lists. Immutable.
 *
 * <p>Replicas may have merged the same rows differently. So the parts of one replica stand for the
 * table, and are listed under the directory of each replica. One host stands for all its tables,
 * because only its snapshot has whole transactions. Any host that has a file's content can write
 * it.
 */
final class BackupPlan {
  private static final int RANGE_FILES = 2000;
  private static final long RANGE_BYTES = 256L << 20;

  private final List<FileInfo> entries = new ArrayList<>();
  private final List<FileInfo> stored = new ArrayList<>();

  /** The host that stands for each replicated table, by {@link FileList.Group#replicaOf}. */
  private final SortedMap<String, FileList> sources = new TreeMap<>();

  /**
   * What is stored of a file. Equal files with different parts in the base store different tails.
   */
  private record Tail(Content content, Content base) {}

  /**
   * Stored files that the same hosts have. One of these hosts writes them.
   *
   * @param index that of its first file among the stored files
   */
  record Range(int index, BitSet holders, List<FileInfo> files) {}

  BackupPlan(List<FileList> hosts, boolean deduplicate) {
    this(hosts, deduplicate, OptionalLong.empty(), true);
  }

  /**
   * @param prefixLength given if whole files are stored under their checksums
   * @param byHost false to choose a replica for each table alone, as releases up to 0.4 do
   */
  BackupPlan(List<FileList> hosts, boolean deduplicate, OptionalLong prefixLength, boolean byHost) {
    List<FileList.Group> groups = hosts.stream().flatMap(host -> host.groups().stream()).toList();
    Map<String, FileList.Group> chosen = new HashMap<>();
    List<FileList> ranked = new ArrayList<>(hosts);
    if (byHost) {
      ranked.sort(
          Comparator.comparingInt((FileList host) -> -replicas(host).size())
              .thenComparingLong(
                  host -> replicas(host).stream().mapToLong(one -> one.files().size()).sum()));
    }
    for (FileList host : ranked) {
      for (FileList.Group group : replicas(host)) {
        FileList.Group best = chosen.get(group.replicaOf());
        if (best == null || (!byHost && group.files().size() < best.files().size())) {
          chosen.put(group.replicaOf(), group);
          sources.put(group.replicaOf(), host);
        }
      }
    }
    for (FileList.Group group : groups) {
      list(group.replicaOf().isEmpty() ? group : chosen.get(group.replicaOf()), group.directory());
    }
    entries.sort(FileInfo.BY_NAME);
    Map<Tail, FileInfo> first = new HashMap<>();
    Map<Tail, String> sharedNames = new HashMap<>();
    for (int i = 0; i < entries.size(); i++) {
      FileInfo file = entries.get(i);
      if (i > 0 && FileInfo.BY_NAME.compare(entries.get(i - 1), file) == 0) {
        throw EngineException.of(
            ErrorCode.BACKUP_ENTRY_ALREADY_EXISTS,
            "%s would be in the backup twice; name each table only once",
            file.name());
      }
      if (file.storedBytes() > 0) {
        Tail tail = new Tail(file.content(), file.base());
        FileInfo same = deduplicate ? first.putIfAbsent(tail, file) : null;
        if (same == null) {
          if (prefixLength.isPresent() && file.base().sizeBytes() == 0) {
            String name =
                DataFileNames.of(file.content().checksum().numberHex(), prefixLength.getAsLong());
            sharedNames.put(tail, name);
            entries.set(i, file.storedAs(name));
          }
          stored.add(entries.get(i));
        } else {
          entries.set(i, file.storedAs(sharedNames.computeIfAbsent(tail, key -> same.name())));
        }
      }
    }
  }

  private static List<FileList.Group> replicas(FileList host) {
    return host.groups().stream().filter(one -> !one.replicaOf().isEmpty()).toList();
  }

  /** Whether it takes the replicated tables of two places from different hosts. */
  boolean separates(String one, String other) {
    return sourcesOf(one).stream()
        .anyMatch(host -> !sourcesOf(other).stream().allMatch(host::equals));
  }

  /** In a key, a space and the selected partitions follow the place. */
  private Collection<FileList> sourcesOf(String place) {
    return sources.subMap(place, place + "!").values();
  }

  private void list(FileList.Group group, String directory) {
    if (group.directory().equals(directory)) {
      entries.addAll(group.files());
      return;
    }
    Map<String, String> moved = new HashMap<>();
    for (FileInfo file : group.files()) {
      entries.add(
          file.in(
              moved.computeIfAbsent(
                  file.directory(), old -> directory + old.substring(group.directory().length()))));
    }
  }

  /** The manifest's entries, by name. */
  List<FileInfo> entries() {
    return entries;
  }

  /** The entries whose bytes are written, by name. */
  List<FileInfo> stored() {
    return stored;
  }

  /** The stored files in ranges. Each file is in one range, and each range has a holder. */
  List<Range> ranges(List<FileList> hosts) {
    Map<Content, BitSet> holders = new HashMap<>();
    stored.forEach(file -> holders.put(file.content(), new BitSet(hosts.size())));
    for (int host = 0; host < hosts.size(); host++) {
      for (FileList.Group group : hosts.get(host).groups()) {
        for (FileInfo file : group.files()) {
          if (holders.containsKey(file.content())) {
            holders.get(file.content()).set(host);
          }
        }
      }
    }
    List<Range> ranges = new ArrayList<>();
    Map<BitSet, Range> open = new HashMap<>();
    Map<BitSet, Long> openBytes = new HashMap<>();
    for (int i = 0; i < stored.size(); i++) {
      FileInfo file = stored.get(i);
      BitSet key = holders.get(file.content());
      if (!open.containsKey(key)) {
        open.put(key, new Range(i, key, new ArrayList<>()));
        ranges.add(open.get(key));
      }
      open.get(key).files().add(file);
      if (openBytes.merge(key, file.storedBytes(), Long::sum) >= RANGE_BYTES
          || open.get(key).files().size() >= RANGE_FILES) {
        open.remove(key);
        openBytes.remove(key);
      }
    }
    return ranges;
  }

  /**
   * The ranges that a host writes. Each goes to the holder that has the fewest bytes so far, so the
   * hosts agree without ZooKeeper. Ranges with few holders are given out first.
   */
  List<Range> rangesOf(int host, List<FileList> hosts) {
    long[] bytes = new long[hosts.size()];
    List<Range> ranges = new ArrayList<>(ranges(hosts));
    ranges.sort(Comparator.comparingInt(range -> range.holders().cardinality()));
    List<Range> own = new ArrayList<>();
    for (Range range : ranges) {
      int writer =
          range.holders().stream()
              .boxed()
              .min(
                  Comparator.<Integer>comparingLong(one -> bytes[one]).thenComparingInt(one -> one))
              .orElseThrow();
      bytes[writer] += range.files().stream().mapToLong(FileInfo::storedBytes).sum();
      if (writer == host) {
        own.add(range);
      }
    }
    return own;
  }
}
