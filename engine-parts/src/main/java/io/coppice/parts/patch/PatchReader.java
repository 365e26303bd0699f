package io.coppice.parts.patch;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.Replacements;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.StoredColumns;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Gives the values that a part's patches have for some of its granules. The rows of each patch are
 * decoded once, and kept by their offsets in the {@link DerivedCache}. So a read costs a search in
 * each patch, and a copy of the values that it finds. Confined to one thread.
 */
public final class PatchReader {
  private final LoadedPart part;
  private final MarkCache marks;
  private final BufferAllocator allocator;
  private final Map<String, List<Column>> columns = new HashMap<>();

  /** One for each patch; null until they are needed. */
  private List<PlacedPatch> placed;

  /** One column of one patch. Its values are null until they are needed. */
  private static final class Column {
    final LoadedPart patch;
    final PlacedPatch rows;
    DataType type;
    Values values;

    Column(LoadedPart patch, PlacedPatch rows) {
      this.patch = patch;
      this.rows = rows;
    }
  }

  /** A pending RENAME gives a name to other values, so the stored name counts. */
  private record ValuesKey(String storedName, DataType type) {}

  /**
   * The rows [from, to) of a patch.
   *
   * @param shift turns their offsets into their numbers among the rows that are read
   */
  private record Slice(PlacedPatch rows, int from, int to, long shift) {}

  /** A reader of a part, which is borrowed. Nothing is read yet. */
  public PatchReader(LoadedPart part, MarkCache marks, BufferAllocator allocator) {
    this.part = part;
    this.marks = marks;
    this.allocator = allocator;
  }

  /** Whether a column has new values in some granules. No value is read. */
  public boolean changes(String name, List<GranuleRange> ranges) throws IOException {
    for (Column column : columns(name)) {
      for (GranuleRange range : ranges) {
        int from = column.rows.countBefore(part.granuleStart(range.from()));
        if (column.rows.isBefore(from, part.granuleStart(range.to()))) {
          return true;
        }
      }
    }
    return false;
  }

  /** The patches that have values of a column for the part, the oldest first. */
  public List<LoadedPart> patchesOf(String name) throws IOException {
    return columns(name).stream().map(column -> column.patch).toList();
  }

  /**
   * The new values of a column, for rows that are numbered among those of some granules. They are
   * valid until the memory is released.
   */
  public Replacements read(
      String name, DataType type, List<GranuleRange> ranges, BatchMemory memory)
      throws IOException {
    List<Slice> slices = new ArrayList<>();
    List<Concatenation.Range> values = new ArrayList<>();
    long rowCount = 0;
    for (GranuleRange range : ranges) {
      long start = part.granuleStart(range.from());
      long end = part.granuleStart(range.to());
      for (Column column : columns(name)) {
        int from = column.rows.countBefore(start);
        if (column.rows.isBefore(from, end)) {
          int to = column.rows.countBefore(end);
          slices.add(new Slice(column.rows, from, to, rowCount - start));
          values.add(new Concatenation.Range(values(column, name, type), from, to));
        }
      }
      rowCount += end - start;
    }
    int size = Math.toIntExact(rowCount);
    return slices.isEmpty()
        ? Replacements.NONE
        : memory.lendingTo(() -> newest(slices, Concatenation.of(values), size));
  }

  /** The last value of a row counts, so those that follow a newer one are left out. */
  private static Replacements newest(List<Slice> slices, Values values, int rowCount) {
    int[] rows = ScratchArrays.ints(values.size());
    int count = 0;
    long latest = 0;
    boolean inOrder = true;
    for (Slice slice : slices) {
      long[] offsets = slice.rows.offsets;
      for (int i = slice.from; i < slice.to; i++) {
        rows[count++] = (int) (offsets[i] + slice.shift);
      }
      inOrder &= slice.rows.minVersion >= latest;
      latest = Math.max(latest, slice.rows.maxVersion);
    }
    Replacements all = new Replacements(rows, values);
    return inOrder || !markOutdated(slices, rows, count, rowCount) ? all : all.moved(row -> row);
  }

  /** Changes the row of each value that follows a newer one to -1. Returns whether there is one. */
  private static boolean markOutdated(List<Slice> slices, int[] rows, int count, int rowCount) {
    long[] versions = ScratchArrays.longs(rowCount);
    for (int i = 0; i < count; i++) {
      versions[rows[i]] = 0;
    }
    boolean any = false;
    int at = 0;
    for (Slice slice : slices) {
      for (int i = slice.from; i < slice.to; i++, at++) {
        if (slice.rows.versions[i] >= versions[rows[at]]) {
          versions[rows[at]] = slice.rows.versions[i];
        } else {
          rows[at] = -1;
          any = true;
        }
      }
    }
    return any;
  }

  /** Adds those of some granules in which a column has new values. */
  public void addGranules(String name, List<GranuleRange> among, BitSet granules)
      throws IOException {
    for (Column column : columns(name)) {
      for (GranuleRange range : among) {
        long end = part.granuleStart(range.to());
        int at = column.rows.countBefore(part.granuleStart(range.from()));
        while (column.rows.isBefore(at, end)) {
          int granule = part.granuleOf(column.rows.offsets[at]);
          granules.set(granule);
          at = column.rows.countBefore(part.granuleStart(granule + 1));
        }
      }
    }
  }

  /** Lets the values of a column go. */
  public void forget(String name) {
    columns.remove(name);
  }

  private List<Column> columns(String name) throws IOException {
    List<Column> found = part.patched(name) ? columns.get(name) : List.of();
    if (found == null) {
      placed = placed != null ? placed : PatchPlacement.of(part, marks, allocator);
      found = new ArrayList<>();
      for (int i = 0; i < placed.size(); i++) {
        LoadedPart patch = part.patches().get(i);
        if (patch.holds(name) && placed.get(i).offsets.length > 0) {
          found.add(new Column(patch, placed.get(i)));
        }
      }
      columns.put(name, found);
    }
    return found;
  }

  private Values values(Column column, String name, DataType type) throws IOException {
    if (type.equals(column.type)) {
      return column.values;
    }
    LoadedPart patch = column.patch;
    LoadedPart.Seen seen = patch.stored(name);
    DerivedCache cache = seen.conversion().isEmpty() ? marks.derived() : DerivedCache.NONE;
    DerivedCache.Key key =
        new DerivedCache.Key(patch.cached(), part.cached(), new ValuesKey(seen.storedName(), type));
    Values values = cache.get(key, Values.class);
    if (values == null) {
      try (StoredColumns stored = new StoredColumns(patch, marks, allocator)) {
        values = column.rows.read(stored, name, type, allocator);
      }
      cache.put(key, Values.class, values, CompactColumn.sizeBytes(values));
    }
    column.type = type;
    column.values = values;
    return values;
  }
}
