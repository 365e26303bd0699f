package io.coppice.backup.manifest;

import io.coppice.backup.io.Locations;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.set.ActiveParts;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The tables, partitions and system objects that one backup has. Immutable. */
record Holdings(Manifest manifest, Set<Item> items) {
  private static final Pattern FILE =
      Pattern.compile(
          "(?<host>shards/\\d+/replicas/\\d+/)?(?:metadata|data)/(?<database>[^/]+)/(?<table>[^/.]+)(?:\\.sql|/(?<plain>[^/]+)|/(?<part>[^/]+)/.*)");

  /**
   * A table of one host.
   *
   * @param partition empty for its definition; {@code all} for the rows of a table without parts
   */
  record Item(String table, Optional<String> partition) {
    String text() {
      return partition.map(id -> "partition " + id + " of ").orElse("") + table;
    }
  }

  static Holdings read(Locations locations, BackupLocation location) throws IOException {
    Set<Item> items = new LinkedHashSet<>();
    Manifest manifest =
        BackupChain.header(
            locations,
            location,
            content -> true,
            file -> itemOf(file.name()).ifPresent(items::add));
    return new Holdings(manifest, items);
  }

  private static Optional<Item> itemOf(String file) {
    Matcher path = FILE.matcher(file);
    if (!path.matches()) {
      return Optional.empty();
    }
    TableName table =
        TableName.of(
            FileNames.unescape(path.group("database")), FileNames.unescape(path.group("table")));
    return Optional.of(
        new Item(
            Objects.requireNonNullElse(path.group("host"), "") + table.text(),
            Optional.ofNullable(path.group("part"))
                .flatMap(part -> ActiveParts.name(part, Optional.empty()))
                .map(part -> part.patchedPartition().orElse(part.partition()))
                .or(() -> Optional.ofNullable(path.group("plain")).map(any -> "all"))));
  }

  /** Whether this backup has an item of an older one, or shows that its table had lost it. */
  boolean supersedes(Holdings older, Item item) {
    String origin = manifest.scope().origin();
    String other = older.manifest.scope().origin();
    return (origin.isEmpty() || other.isEmpty() || origin.equals(other))
        && (items.contains(item)
            || (manifest.scope().wholeTables()
                && items.contains(new Item(item.table(), Optional.empty()))));
  }
}
