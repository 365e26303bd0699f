package io.coppice.backup.manifest;

import io.coppice.backup.io.Locations;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.ActiveParts;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The tables, partitions and system objects that one backup has. Immutable.
 *
 * @param parts how many parts of each item have each checksums.txt, which stands for all files of a
 *     part
 * @param others the files of each item that belong to no part
 */
record Holdings(
    Manifest manifest, Map<Item, Map<Content, Integer>> parts, Map<Item, Set<Content>> others) {
  private static final Pattern FILE =
      Pattern.compile(
          "(?<host>shards/\\d+/replicas/\\d+/)?(?:metadata|data)/(?<database>[^/]+)/(?<table>[^/.]+)(?:\\.sql|/(?<plain>[^/]+)|/(?<part>[^/]+)/(?<file>.*))");

  /**
   * A table of one host.
   *
   * @param partition empty for its definition; {@code all} for the rows of a table without parts
   */
  record Item(String table, Optional<String> partition) {
    String text() {
      return partition.map(id -> "these parts of partition " + id + " of ").orElse("") + table;
    }
  }

  Set<Item> items() {
    return parts.keySet();
  }

  static Holdings read(Locations locations, BackupLocation location) throws IOException {
    Map<Item, Map<Content, Integer>> parts = new LinkedHashMap<>();
    Map<Item, Set<Content>> others = new HashMap<>();
    Manifest manifest =
        BackupChain.header(locations, location, content -> true, file -> add(file, parts, others));
    return new Holdings(manifest, parts, others);
  }

  private static void add(
      FileInfo file, Map<Item, Map<Content, Integer>> parts, Map<Item, Set<Content>> others) {
    Matcher path = FILE.matcher(file.name());
    if (!path.matches()) {
      return;
    }
    TableName table =
        TableName.of(
            FileNames.unescape(path.group("database")), FileNames.unescape(path.group("table")));
    Optional<PartName> part =
        Optional.ofNullable(path.group("part"))
            .flatMap(name -> ActiveParts.name(name, Optional.empty()));
    Item item =
        new Item(
            Objects.requireNonNullElse(path.group("host"), "") + table.text(),
            part.map(one -> one.patchedPartition().orElse(one.partition()))
                .or(() -> Optional.ofNullable(path.group("plain")).map(any -> "all")));
    Map<Content, Integer> counts = parts.computeIfAbsent(item, any -> new HashMap<>());
    if (ChecksumsFile.NAME.equals(path.group("file"))) {
      counts.merge(file.content(), 1, Integer::sum);
    } else if (path.group("part") == null) {
      others.computeIfAbsent(item, any -> new HashSet<>()).add(file.content());
    }
  }

  /**
   * Whether this backup has all of an item of an older one, or shows that its table had lost it.
   */
  boolean supersedes(Holdings older, Item item) {
    String origin = manifest.scope().origin();
    String other = older.manifest.scope().origin();
    if (origin.isEmpty() || other.isEmpty()) {
      // Not even a table's UUID tells the server: ON CLUSTER gives all shards the same.
      return covers(older, item)
          && others
              .getOrDefault(item, Set.of())
              .containsAll(older.others.getOrDefault(item, Set.of()));
    }
    return origin.equals(other)
        && (covers(older, item)
            || (manifest.scope().wholeTables()
                && parts.containsKey(new Item(item.table(), Optional.empty()))));
  }

  /**
   * The names of parts prove nothing: they are used again after a drop, and a merge spans the gap
   * of a dropped part.
   */
  private boolean covers(Holdings older, Item item) {
    Map<Content, Integer> own = parts.get(item);
    return own != null
        && older.parts.get(item).entrySet().stream()
            .allMatch(part -> own.getOrDefault(part.getKey(), 0) >= part.getValue());
  }
}
