package io.coppice.parts.scan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt8Vector;
import org.apache.arrow.vector.VarCharVector;

/**
 * The values that lightweight UPDATEs have given to rows of one part: those of its patch parts, the
 * newest of each row. They are in memory as long as this is open.
 *
 * <p>A patch names a row by its part and place; when the part has been merged or mutated since, by
 * the block that the row came in and its place there.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class PatchedColumn implements AutoCloseable {
  private static final String PART_OFFSET = VirtualColumns.PART_OFFSET;

  /** The patched rows in order, and where their values are. */
  private final long[] rows;

  private final FieldVector values;

  private PatchedColumn(long[] rows, FieldVector values) {
    this.rows = rows;
    this.values = values;
  }

  /** A row of a patch: which patch, where, and of which update. */
  private record Source(int patch, int row, long version) {
    Source orNewer(Source other) {
      return other.version >= version ? other : this;
    }
  }

  /** The block that a row came in, and its place there. */
  private record Origin(long block, long offset) {}

  /** Reads what the patches of a part say of a column. */
  static PatchedColumn read(
      LoadedPart part, String column, DataType type, BufferAllocator allocator) throws IOException {
    Map<Long, Source> newest = new TreeMap<>();
    List<FieldVector> given = new ArrayList<>();
    FieldVector values = ArrowMapping.field(column, type).createVector(allocator);
    boolean read = false;
    try {
      for (LoadedPart patch : part.patches()) {
        if (patch.holds(column) && patch.rowCount() > 0) {
          place(part, patch, given.size(), newest, allocator);
          try (StoredColumns stored = new StoredColumns(patch, allocator)) {
            given.add(stored.read(column, type, 0, patch.granuleCount()));
          }
        }
      }
      long[] rows = new long[newest.size()];
      int next = 0;
      int[] one = new int[1];
      for (Map.Entry<Long, Source> row : newest.entrySet()) {
        one[0] = row.getValue().row();
        Gather.append(given.get(row.getValue().patch()), one, 0, 1, values, next);
        rows[next++] = row.getKey();
      }
      Vectors.finish(values, next);
      read = true;
      return new PatchedColumn(rows, values);
    } finally {
      Vectors.close(given);
      if (!read) {
        values.close();
      }
    }
  }

  /** Finds the rows of the part that a patch is about. */
  private static void place(
      LoadedPart part,
      LoadedPart patch,
      int number,
      Map<Long, Source> newest,
      BufferAllocator allocator)
      throws IOException {
    Map<Origin, Source> byOrigin = new HashMap<>();
    PartName name = PartName.parseAny(part.name());
    int granules = patch.granuleCount();
    try (StoredColumns stored = new StoredColumns(patch, allocator);
        VarCharVector parts = (VarCharVector) stored.read(VirtualColumns.PART, 0, granules);
        UInt8Vector versions = (UInt8Vector) stored.read("_part_data_version", 0, granules);
        UInt8Vector offsets = (UInt8Vector) stored.read(PART_OFFSET, 0, granules);
        UInt8Vector blocks = (UInt8Vector) stored.read(VirtualColumns.BLOCK_NUMBER, 0, granules);
        UInt8Vector inBlock = (UInt8Vector) stored.read(VirtualColumns.BLOCK_OFFSET, 0, granules)) {
      Map<String, PartName> known = new HashMap<>();
      for (int row = 0; row < parts.getValueCount(); row++) {
        // A merged patch has rows of several updates, and other patches those between them.
        Source source = new Source(number, row, versions.get(row));
        if (source.version() <= name.dataVersion()) {
          continue;
        }
        PartName of =
            known.computeIfAbsent(
                new String(parts.get(row), java.nio.charset.StandardCharsets.UTF_8),
                PartName::parseAny);
        if (of.equals(name) || (!hasIds(part) && isMutationOf(name, of))) {
          newest.merge(offsets.get(row), source, Source::orNewer);
        } else if (name.covers(of)) {
          byOrigin.merge(new Origin(blocks.get(row), inBlock.get(row)), source, Source::orNewer);
        }
      }
    }
    if (!byOrigin.isEmpty()) {
      place(part, byOrigin, newest, allocator);
    }
  }

  private static boolean hasIds(LoadedPart part) {
    return part.holds(VirtualColumns.BLOCK_NUMBER) && part.holds(VirtualColumns.BLOCK_OFFSET);
  }

  /**
   * A mutation that writes rows stores their ids. So one that has stored none has left each row at
   * its offset: it has only changed columns, or found no row to change.
   */
  private static boolean isMutationOf(PartName part, PartName earlier) {
    return part.covers(earlier) && part.level() == earlier.level();
  }

  private static void place(
      LoadedPart part,
      Map<Origin, Source> byOrigin,
      Map<Long, Source> newest,
      BufferAllocator allocator)
      throws IOException {
    if (!hasIds(part)) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "part %s has no columns _block_number and _block_offset, by which patches find its rows",
          part.name());
    }
    try (StoredColumns stored = new StoredColumns(part, allocator)) {
      for (int granule = 0; granule < part.granuleCount(); granule++) {
        try (UInt8Vector blocks =
                (UInt8Vector) stored.read(VirtualColumns.BLOCK_NUMBER, granule, granule + 1);
            UInt8Vector inBlock =
                (UInt8Vector) stored.read(VirtualColumns.BLOCK_OFFSET, granule, granule + 1)) {
          for (int row = 0; row < blocks.getValueCount(); row++) {
            Source source = byOrigin.get(new Origin(blocks.get(row), inBlock.get(row)));
            if (source != null) {
              newest.merge(part.granuleStart(granule) + row, source, Source::orNewer);
            }
          }
        }
      }
    }
  }

  /**
   * The values of some granules as they are now; the caller owns them.
   *
   * @param base the values before, which are borrowed
   */
  FieldVector apply(
      FieldVector base, List<GranuleRange> ranges, LoadedPart part, BufferAllocator allocator) {
    FieldVector patched = base.getField().createVector(allocator);
    int at = 0;
    for (GranuleRange range : ranges) {
      long start = part.granuleStart(range.from());
      int count = Math.toIntExact(part.granuleStart(range.to()) - start);
      int done = 0;
      for (int i = first(start); i < rows.length && rows[i] < start + count; i++) {
        int row = (int) (rows[i] - start);
        Gather.appendRange(base, at + done, row - done, patched, at + done);
        Gather.appendRange(values, i, 1, patched, at + row);
        done = row + 1;
      }
      Gather.appendRange(base, at + done, count - done, patched, at + done);
      at += count;
    }
    Vectors.finish(patched, at);
    return patched;
  }

  private int first(long row) {
    int found = java.util.Arrays.binarySearch(rows, row);
    return found >= 0 ? found : -found - 1;
  }

  @Override
  public void close() {
    values.close();
  }
}
