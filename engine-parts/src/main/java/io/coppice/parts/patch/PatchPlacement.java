package io.coppice.parts.patch;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.PlainType;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.expression.Values;
import io.coppice.parts.name.PartName;
import io.coppice.parts.patch.PatchSources.Run;
import io.coppice.parts.patch.RowIdOffsets.RowId;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.scan.VirtualColumns;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Finds the rows of one part that its patches update. A patch names a row by its part and offset.
 * If that part has been merged or mutated since, the row id finds it. Confined to one thread.
 */
final class PatchPlacement {
  /** About the heap of a row id in a list. */
  private static final int ID_BYTES = 40;

  private final LoadedPart part;
  private final PartName name;
  private final MarkCache marks;
  private final BufferAllocator allocator;

  /** The ids that the patches need, so that the part is searched once for all of them. */
  private final List<RowId> ids = new ArrayList<>();

  /** The granules that have those ids, if a mutation has left the rows at their offsets. */
  private final BitSet likely = new BitSet();

  /** The rows of a patch that concern the part, in the patch's order. */
  private static final class Rows {
    final GranuleRange granules;
    final int[] picks;
    final long[] versions;

    /** An offset in the part, or the complement of an index in {@link #ids}. */
    final long[] places;

    int count;

    Rows(GranuleRange granules, int capacity) {
      this.granules = granules;
      this.picks = Heap.ints(capacity);
      this.versions = Heap.longs(capacity);
      this.places = Heap.longs(capacity);
    }
  }

  private PatchPlacement(LoadedPart part, MarkCache marks, BufferAllocator allocator) {
    this.part = part;
    this.name = PartName.parseAny(part.name());
    this.marks = marks;
    this.allocator = allocator;
  }

  /** One for each patch of a part. They come from the cache, or are put there. */
  static List<PlacedPatch> of(LoadedPart part, MarkCache marks, BufferAllocator allocator)
      throws IOException {
    List<PlacedPatch> placed = new ArrayList<>(part.patches().size());
    for (LoadedPart patch : part.patches()) {
      placed.add(marks.derived().get(key(patch, part), PlacedPatch.class));
    }
    if (placed.contains(null)) {
      new PatchPlacement(part, marks, allocator).complete(placed);
    }
    return placed;
  }

  private static DerivedCache.Key key(LoadedPart patch, LoadedPart part) {
    return new DerivedCache.Key(patch.cached(), part.cached(), PlacedPatch.class);
  }

  private void complete(List<PlacedPatch> placed) throws IOException {
    Rows[] read = new Rows[placed.size()];
    for (int i = 0; i < read.length; i++) {
      read[i] = placed.get(i) == null ? read(part.patches().get(i)) : null;
    }
    long[] ofIds =
        ids.isEmpty() ? new long[0] : RowIdOffsets.find(ids, likely, part, marks, allocator);
    for (int i = 0; i < read.length; i++) {
      if (read[i] != null) {
        PlacedPatch one = sorted(read[i], ofIds);
        marks
            .derived()
            .put(key(part.patches().get(i), part), PlacedPatch.class, one, one.sizeBytes());
        placed.set(i, one);
      }
    }
  }

  private Rows read(LoadedPart patch) throws IOException {
    List<Run> runs =
        patch.sources().runs(patch, marks, allocator).stream()
            .filter(run -> name.covers(run.source()))
            .toList();
    if (runs.isEmpty()) {
      return new Rows(null, 0);
    }
    GranuleRange granules =
        new GranuleRange(
            patch.granuleOf(runs.get(0).from()),
            patch.granuleOf(runs.get(runs.size() - 1).to() - 1) + 1);
    Rows rows =
        new Rows(
            granules, Math.toIntExact(runs.stream().mapToLong(run -> run.to() - run.from()).sum()));
    long start = patch.granuleStart(granules.from());
    try (StoredColumns stored = new StoredColumns(patch, marks, allocator);
        BatchMemory memory = new BatchMemory(allocator)) {
      NumberBuffer versions = numbers(stored, VirtualColumns.DATA_VERSION, granules, memory);
      NumberBuffer offsets = numbers(stored, VirtualColumns.PART_OFFSET, granules, memory);
      NumberBuffer blocks = null;
      NumberBuffer inBlock = null;
      for (Run run : runs) {
        boolean mutated = run.source().level() == name.level();
        // A mutation that moves rows stores their ids.
        boolean byId = !run.source().equals(name) && (!mutated || RowIdOffsets.areStoredIn(part));
        if (byId && blocks == null) {
          blocks = numbers(stored, VirtualColumns.BLOCK_NUMBER, granules, memory);
          inBlock = numbers(stored, VirtualColumns.BLOCK_OFFSET, granules, memory);
        }
        for (int row = (int) (run.from() - start); row < run.to() - start; row++) {
          long offset = offsets.get(row);
          boolean inPart = offset >= 0 && offset < part.rowCount();
          // A merged patch has rows of several updates, of which the part may have got some.
          if (versions.get(row) > name.dataVersion() && (byId || inPart)) {
            rows.picks[rows.count] = row;
            rows.versions[rows.count] = versions.get(row);
            rows.places[rows.count++] = byId ? ~ids.size() : offset;
            if (byId) {
              ask(new RowId(blocks.get(row), inBlock.get(row)), mutated && inPart ? offset : -1);
            }
          }
        }
      }
    }
    return rows;
  }

  private void ask(RowId id, long likelyOffset) {
    Heap.taking(ID_BYTES);
    ids.add(id);
    if (likelyOffset >= 0) {
      likely.set(part.granuleOf(likelyOffset));
    }
  }

  private static NumberBuffer numbers(
      StoredColumns stored, String column, GranuleRange granules, BatchMemory memory)
      throws IOException {
    return ((Values.Longs)
            stored.values(column, PlainType.UINT64, granules.from(), granules.to(), memory))
        .buffer();
  }

  /** A patch may name a row by two of its parts. The newer update counts, or else the later row. */
  private static PlacedPatch sorted(Rows rows, long[] ofIds) {
    long[] places = rows.places;
    long[] offsets = Heap.longs(rows.count);
    int count = 0;
    for (int i = 0; i < rows.count; i++) {
      places[i] = places[i] >= 0 ? places[i] : ofIds[(int) ~places[i]];
      if (places[i] != RowIdOffsets.ABSENT) {
        offsets[count++] = places[i];
      }
    }
    Arrays.sort(offsets, 0, count);
    int distinct = 0;
    for (int i = 0; i < count; i++) {
      if (distinct == 0 || offsets[distinct - 1] != offsets[i]) {
        offsets[distinct++] = offsets[i];
      }
    }
    long[] versions = Heap.longs(distinct);
    int[] picks = Heap.ints(distinct);
    for (int i = 0, at = 0; i < rows.count; i++) {
      if (places[i] != RowIdOffsets.ABSENT) {
        boolean next = at + 1 < distinct && offsets[at + 1] == places[i];
        at = next ? at + 1 : Arrays.binarySearch(offsets, 0, distinct, places[i]);
        if (rows.versions[i] >= versions[at]) {
          versions[at] = rows.versions[i];
          picks[at] = rows.picks[i];
        }
      }
    }
    return new PlacedPatch(
        distinct == offsets.length ? offsets : Heap.copyOf(offsets, distinct),
        versions,
        rows.granules,
        picks);
  }
}
