package io.coppice.engine.scan;

import io.coppice.base.disk.Disk;
import io.coppice.base.time.TimeSource;
import io.coppice.language.statement.Alter;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.format.FormatVersionFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.SharedContents;
import io.coppice.parts.set.ActiveParts;
import io.coppice.parts.set.DroppedParts;
import io.coppice.parts.set.PartSetSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/** The opened parts of a table that no engine has open. Thread-safe. */
record FixedSource(Described describe, List<StoredPart> parts, MarkCache marks, Holder holder)
    implements ScanSource {

  /** The active parts among the entries of a table's directory. */
  static List<String> active(Described table, Disk directory, List<String> entries)
      throws IOException {
    List<String> counted = DroppedParts.without(DroppedParts.read(directory, entries), entries);
    return List.copyOf(ActiveParts.of(counted, format(table)).active());
  }

  private static Optional<FormatVersionFile> format(Described table) {
    return Optional.of(PartSetSettings.of(table.definition()).formatVersion());
  }

  /**
   * Opens some active parts.
   *
   * @param directories gives the directory that has a part
   */
  static FixedSource open(
      Described table,
      List<String> active,
      Function<String, Disk> directories,
      BiFunction<PartName, LoadedPart, List<Alter.Command>> changes,
      Holder holder)
      throws IOException {
    LoadedPart.Hints hints = PartSetSettings.of(table.definition()).hints();
    Optional<FormatVersionFile> format = format(table);
    List<StoredPart> parts = new ArrayList<>();
    try (BufferAllocator allocator = new RootAllocator();
        Decompressor decompressor = new Decompressor(allocator)) {
      SharedContents shared = new SharedContents();
      for (String part : active) {
        PartName name = ActiveParts.name(part, format).orElseThrow();
        Disk directory = directories.apply(part).within(part);
        LoadedPart loaded = LoadedPart.open(directory, part, hints, decompressor, shared);
        parts.add(new StoredPart(name, loaded, changes.apply(name, loaded)));
      }
    }
    return new FixedSource(table, parts, new MarkCache(Split.MARK_CACHE_BYTES), holder);
  }

  @Override
  public ScanPlan plan(Planner planner) throws IOException {
    try (BufferAllocator allocator = new RootAllocator()) {
      return planner.plan(
          new Snapshot(describe, parts, TimeSource.system(), Map.of(), marks, allocator, holder));
    }
  }
}
