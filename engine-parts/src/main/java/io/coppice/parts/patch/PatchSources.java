package io.coppice.parts.patch;

import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.parts.expression.Values;
import io.coppice.parts.format.SourcePartsFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.scan.VirtualColumns;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The parts whose rows one patch part updates. Each fact is read at its first use. All views of the
 * patch share this, and pass themselves in. Thread-safe.
 */
public final class PatchSources {
  /** More than the entry of one source takes. */
  private static final long MAX_LISTED_BYTES = 256;

  /** Consecutive rows [from, to) of the patch that name the same part. */
  record Run(PartName source, long from, long to) {}

  /** The sorted names in the patch's {@link SourcePartsFile}; null until it has been read. */
  private volatile List<PartName> listed;

  /** Null until they have been read. */
  private volatile List<Run> runs;

  /**
   * Whether the patch may update rows of a part, or of the parts that it was made of. No data is
   * read for the answer.
   */
  public boolean mayUpdate(LoadedPart patch, PartName part) {
    List<PartName> names = listed(patch);
    int low = 0;
    for (int high = names.size(); low < high; ) {
      int middle = (low + high) >>> 1;
      int order = names.get(middle).partition().compareTo(part.partition());
      if (order < 0 || (order == 0 && names.get(middle).minBlock() < part.minBlock())) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    for (; low < names.size() && !part.disjoint(names.get(low)); low++) {
      if (part.covers(names.get(low))) {
        return true;
      }
    }
    return names.isEmpty();
  }

  /**
   * Empty if the file does not tell. The patch's rows then do. They are also quicker where the file
   * names the parts of many other partitions.
   */
  private List<PartName> listed(LoadedPart patch) {
    if (listed == null
        && patch.files().containsKey(SourcePartsFile.NAME)
        && patch.files().get(SourcePartsFile.NAME)
            <= MAX_LISTED_BYTES * patch.rowCount() + MAX_LISTED_BYTES) {
      try {
        byte[] bytes = patch.readAll(SourcePartsFile.NAME, SourcePartsFile.LIMIT_BYTES);
        listed =
            SourcePartsFile.read(bytes, SourcePartsFile.NAME).sources().stream()
                .map(source -> PartName.parseAny(source.part()))
                .sorted()
                .toList();
      } catch (IOException | EngineException e) {
        return List.of();
      }
    }
    return listed == null ? List.of() : listed;
  }

  /** How many of the patch's rows name each part. */
  public SortedMap<PartName, Long> rowCounts(
      LoadedPart patch, MarkCache marks, BufferAllocator allocator) throws IOException {
    SortedMap<PartName, Long> counts = new TreeMap<>();
    for (Run run : runs(patch, marks, allocator)) {
      counts.merge(run.source, run.to - run.from, Long::sum);
    }
    return Collections.unmodifiableSortedMap(counts);
  }

  /** All rows of the patch, in their order. */
  List<Run> runs(LoadedPart patch, MarkCache marks, BufferAllocator allocator) throws IOException {
    if (runs == null) {
      List<PartName> names = listed(patch);
      runs =
          names.size() == 1 && patch.rowCount() > 0
              ? List.of(new Run(names.get(0), 0, patch.rowCount()))
              : readRuns(patch, marks, allocator);
    }
    return runs;
  }

  private static List<Run> readRuns(LoadedPart patch, MarkCache marks, BufferAllocator allocator)
      throws IOException {
    List<Run> found = new ArrayList<>();
    try (StoredColumns stored = new StoredColumns(patch, marks, allocator);
        BatchMemory memory = new BatchMemory(allocator)) {
      for (int granule = 0; granule < patch.granuleCount(); granule++, memory.release()) {
        Values names =
            stored.values(VirtualColumns.PART, VirtualColumns.NAME, granule, granule + 1, memory);
        addRuns((Values.Strings) names, patch.granuleStart(granule), found);
      }
    }
    return List.copyOf(found);
  }

  private static void addRuns(Values.Strings names, long start, List<Run> runs) {
    byte[] bytes = names.bytes;
    for (int from = 0, to = 1; from < names.size(); from = to++) {
      while (to < names.size()
          && Arrays.equals(
              bytes, names.from(from), names.to(from), bytes, names.from(to), names.to(to))) {
        to++;
      }
      PartName source = PartName.parseAny(new String(names.get(from), StandardCharsets.UTF_8));
      boolean goesOn = !runs.isEmpty() && runs.get(runs.size() - 1).source.equals(source);
      long first = goesOn ? runs.remove(runs.size() - 1).from : start + from;
      runs.add(new Run(source, first, start + to));
    }
  }
}
