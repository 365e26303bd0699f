package io.coppice.parts.scan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt8Vector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.complex.ListVector;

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

  /** A row of a patch: which patch, where in the granules that were read, and of which update. */
  private record Source(int patch, int row, long version) {
    Source orNewer(Source other) {
      return other.version >= version ? other : this;
    }
  }

  /** The block that a row came in, and its place there. */
  private record Origin(long block, long offset) {}

  /** Rows of a patch, with both ends. */
  private record Span(long first, long last) {
    Span with(Span other) {
      return new Span(Math.min(first, other.first), Math.max(last, other.last));
    }
  }

  /** Where a patch has the rows of each part, so that no part reads all of it. Immutable. */
  static final class RowsByPart {
    private final NavigableMap<PartName, Span> spans = new TreeMap<>();

    private RowsByPart(LoadedPart patch, BufferAllocator allocator) throws IOException {
      Map<String, Span> found = new HashMap<>();
      try (StoredColumns stored = new StoredColumns(patch, allocator);
          VarCharVector parts =
              (VarCharVector) stored.read(VirtualColumns.PART, 0, patch.granuleCount())) {
        for (int row = 0; row < parts.getValueCount(); row++) {
          found.merge(
              new String(parts.get(row), StandardCharsets.UTF_8), new Span(row, row), Span::with);
        }
      }
      found.forEach((name, span) -> spans.put(PartName.parseAny(name), span));
    }

    /** A span with all rows of a part and of those that it was made of. */
    private static Optional<Span> of(LoadedPart patch, PartName part, BufferAllocator allocator)
        throws IOException {
      if (patch.rowsByPart.get() == null) {
        patch.rowsByPart.set(new RowsByPart(patch, allocator));
      }
      return patch
          .rowsByPart
          .get()
          .spans
          .subMap(
              new PartName(part.partition(), part.minBlock(), part.minBlock(), 0),
              new PartName(part.partition(), part.maxBlock(), Long.MAX_VALUE, 0))
          .values()
          .stream()
          .reduce(Span::with);
    }
  }

  /** Reads what the patches of a part say of a column. */
  static PatchedColumn read(
      LoadedPart part, String column, DataType type, BufferAllocator allocator) throws IOException {
    Map<Long, Source> newest = new TreeMap<>();
    List<FieldVector> given = new ArrayList<>();
    FieldVector values = ArrowMapping.field(column, type).createVector(allocator);
    boolean read = false;
    try {
      for (LoadedPart patch : part.patches()) {
        Optional<Span> span =
            patch.holds(column) && patch.rowCount() > 0
                ? RowsByPart.of(patch, PartName.parseAny(part.name()), allocator)
                : Optional.empty();
        if (span.isPresent()) {
          place(part, patch, span.get(), given.size(), newest, allocator);
          try (StoredColumns stored = new StoredColumns(patch, allocator)) {
            given.add(
                stored.read(
                    column,
                    type,
                    patch.granuleOf(span.get().first()),
                    patch.granuleOf(span.get().last()) + 1));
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

  /** The same rows of an array, with as many defaults as they have elements here. */
  PatchedColumn asDefaults(String column, ArrayType type, BufferAllocator allocator) {
    FieldVector defaults = ArrowMapping.field(column, type).createVector(allocator);
    try {
      Vectors.fillArrays(defaults, type.element(), (ListVector) values, rows.length);
      return new PatchedColumn(rows, defaults);
    } catch (RuntimeException e) {
      defaults.close();
      throw e;
    }
  }

  /** Finds the rows of the part that a patch is about. */
  private static void place(
      LoadedPart part,
      LoadedPart patch,
      Span span,
      int number,
      Map<Long, Source> newest,
      BufferAllocator allocator)
      throws IOException {
    Map<Origin, Source> byOrigin = new HashMap<>();
    PartName name = PartName.parseAny(part.name());
    int from = patch.granuleOf(span.first());
    int to = patch.granuleOf(span.last()) + 1;
    long start = patch.granuleStart(from);
    try (StoredColumns stored = new StoredColumns(patch, allocator);
        VarCharVector parts = (VarCharVector) stored.read(VirtualColumns.PART, from, to);
        UInt8Vector versions = (UInt8Vector) stored.read("_part_data_version", from, to);
        UInt8Vector offsets = (UInt8Vector) stored.read(PART_OFFSET, from, to);
        UInt8Vector blocks = (UInt8Vector) stored.read(VirtualColumns.BLOCK_NUMBER, from, to);
        UInt8Vector inBlock = (UInt8Vector) stored.read(VirtualColumns.BLOCK_OFFSET, from, to)) {
      Map<String, PartName> known = new HashMap<>();
      for (int row = (int) (span.first() - start); row <= span.last() - start; row++) {
        // A merged patch has rows of several updates, and other patches those between them.
        Source source = new Source(number, row, versions.get(row));
        if (source.version() <= name.dataVersion()) {
          continue;
        }
        PartName of =
            known.computeIfAbsent(
                new String(parts.get(row), StandardCharsets.UTF_8), PartName::parseAny);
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
