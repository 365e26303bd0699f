package io.coppice.parts.scan;

import io.coppice.language.type.DataType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Chooses the granules that a scan reads, and cuts them into tasks.
 *
 * @param counting whether only the number of rows is wanted
 * @param describesIndexes whether the report must describe each index
 */
record GranuleChoice(
    List<LoadedPart> parts,
    boolean counting,
    boolean describesIndexes,
    int batchRows,
    long batchBytes) {
  /** The indexes of so many remote parts are fetched side by side. */
  private static final int PARTS_AHEAD = 48;

  /**
   * @param rowBytes the greatest average size of a row in a part
   */
  record Chosen(
      List<GranuleReader.Task> tasks,
      ScanReport report,
      long cachedGranules,
      long boundedGranules,
      long rowBytes) {}

  Chosen choose(
      Pruning choice,
      BoundsPruning bounds,
      Optional<RowFilter> rows,
      Optional<TextFilter> text,
      PartFilter filter,
      Prefetches indexFiles,
      Set<String> columns)
      throws IOException {
    long maxRowBytes = 1;
    List<GranuleReader.Task> tasks = new ArrayList<>();
    int partsRead = 0;
    long granules = 0;
    long afterPartition = 0;
    long afterKey = 0;
    long afterIndexes = 0;
    List<IndexReport> indexes = new ArrayList<>();
    int index = 0;
    int asked = 0;
    long startingRow = 0;
    int ranges = 0;
    long counted = 0;
    long cached = 0;
    long bounded = 0;
    Map<String, Long> partitions = new HashMap<>();
    for (LoadedPart part : parts) {
      if (index % PARTS_AHEAD == 0) {
        indexFiles.close();
        for (LoadedPart next : parts.subList(index, Math.min(parts.size(), index + PARTS_AHEAD))) {
          if (next.remote()) {
            choice.filesToRead(next).forEach(file -> indexFiles.add(next, file));
          }
        }
      }
      VirtualColumns.Place place = new VirtualColumns.Place(part, index++, startingRow);
      startingRow += part.rowCount();
      if (!filter.mayHold(place)) {
        continue;
      }
      asked++;
      Pruning.Choice chosen = choice.choose(part);
      if (text.isPresent()) {
        chosen = text.get().narrow(place, chosen, describesIndexes);
      }
      for (int i = 0; i < chosen.steps().size(); i++) {
        IndexReport step = chosen.steps().get(i);
        if (i < indexes.size()) {
          indexes.set(i, indexes.get(i).with(step));
        } else {
          indexes.add(step);
        }
      }
      granules += part.granuleCount();
      afterPartition += chosen.afterPartition();
      afterKey += chosen.afterKey();
      for (GranuleRange range : chosen.ranges()) {
        afterIndexes += range.size();
      }
      List<GranuleRange> read = GranuleRange.without(chosen.ranges(), chosen.certain());
      Optional<FoundRows> found = text.flatMap(one -> one.found(place));
      if (counting && !part.masked() && found.filter(f -> f.rest().isEmpty()).isPresent()) {
        counted += found.get().count(read, part);
        read = List.of();
      }
      ranges += read.size();
      for (GranuleRange range : chosen.certain()) {
        counted += part.granuleStart(range.to()) - part.granuleStart(range.from());
      }
      if (!chosen.ranges().isEmpty()) {
        partsRead++;
        partitions.merge(partition(part), part.rowCount(), Long::sum);
      }
      Optional<ConditionCache.Granules> known = rows.flatMap(of -> of.known(part));
      List<GranuleRange> unknown = known.isPresent() ? known.get().worthReading(read) : read;
      List<GranuleRange> left = bounds.worthReading(part, unknown);
      cached += GranuleRange.count(read) - GranuleRange.count(unknown);
      bounded += GranuleRange.count(unknown) - GranuleRange.count(left);
      long rowBytes = GranuleRange.count(left) > 1 ? rowBytes(part, columns) : 1;
      maxRowBytes = Math.max(maxRowBytes, rowBytes);
      cut(place, left, Math.min(batchRows, batchBytes / rowBytes), tasks);
    }
    return new Chosen(
        tasks,
        new ScanReport(
            asked,
            partsRead,
            granules,
            afterPartition,
            afterKey,
            afterIndexes,
            0,
            0,
            0,
            0,
            tasks.stream().mapToLong(GranuleReader.Task::rows).sum(),
            ranges,
            counted,
            partitions,
            indexes),
        cached,
        bounded,
        maxRowBytes);
  }

  /** What stands before the block numbers in a part's name. */
  private static String partition(LoadedPart part) {
    String name = part.name();
    int underscore = name.indexOf('_');
    return underscore < 0 ? name : name.substring(0, underscore);
  }

  /** The average size of a row of a part, roughly. */
  private static long rowBytes(LoadedPart part, Set<String> columns) {
    long sizeBytes = 0;
    for (String column : columns) {
      DataType type = part.columns().get(column);
      if (type != null && type.bare().widthBytes() <= 0 && !type.isLowCardinality()) {
        sizeBytes += part.uncompressedBytes(column);
      } else if (type != null) {
        sizeBytes += part.rowCount() * Math.max(1, type.bare().widthBytes());
      }
    }
    return 1 + sizeBytes / Math.max(1, part.rowCount());
  }

  /** Cuts ranges to tasks of about a batch of rows; a task has whole granules of one part. */
  private static void cut(
      VirtualColumns.Place place,
      List<GranuleRange> ranges,
      long batchRows,
      List<GranuleReader.Task> tasks) {
    LoadedPart part = place.part();
    List<GranuleRange> open = new ArrayList<>();
    long rows = 0;
    for (GranuleRange range : ranges) {
      int from = range.from();
      for (int granule = range.from(); granule < range.to(); granule++) {
        rows += part.rowsIn(granule);
        if (rows >= batchRows) {
          open.add(new GranuleRange(from, granule + 1));
          tasks.add(new GranuleReader.Task(place, List.copyOf(open)));
          open.clear();
          from = granule + 1;
          rows = 0;
        }
      }
      if (from < range.to()) {
        open.add(new GranuleRange(from, range.to()));
      }
    }
    if (!open.isEmpty()) {
      tasks.add(new GranuleReader.Task(place, List.copyOf(open)));
    }
  }
}
