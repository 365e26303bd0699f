package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Replacements;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.DynamicStatistics;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The columns of a part as they are stored, granule by granule: rows that a lightweight DELETE has
 * taken out are among them. For those who write the part anew; who wants rows opens a {@link Scan}.
 *
 * <p>Confined to one thread; the owner closes it.
 */
public final class StoredColumns implements AutoCloseable {
  private static final long MARKS_BYTES = 16 << 20;

  private final LoadedPart part;
  private final BufferAllocator allocator;
  private final Decompressor decompressor;
  private final PartCursor cursor;
  private final ColumnsAhead ahead;
  private final Map<ColumnPlan, ColumnDecoder> decoders = new HashMap<>();

  /** Opens a part's columns; the part is borrowed. */
  public StoredColumns(LoadedPart part, BufferAllocator allocator) {
    this(part, new MarkCache(MARKS_BYTES), allocator);
  }

  /** The same with a cache that other readers share. */
  @Internal
  public StoredColumns(LoadedPart part, MarkCache marks, BufferAllocator allocator) {
    this.part = part;
    this.ahead = new ColumnsAhead(part);
    this.allocator = allocator;
    this.decompressor = new Decompressor(allocator);
    this.cursor =
        new PartCursor(
            part, marks, FrameCache.NONE, allocator, decompressor, new FrameSource.Counters());
  }

  /** The values of granules [from, to) of a column that the part holds; the caller closes them. */
  public FieldVector read(String column, int from, int to) throws IOException {
    return read(column, part.columns().get(column), from, to);
  }

  /**
   * The values of granules [from, to) of a column of the table: converted if the part has it with
   * another type, defaults of the type if the part lacks it. The caller closes them.
   */
  public FieldVector read(String column, DataType type, int from, int to) throws IOException {
    return patched(column, type, from, to, unpatched(column, type, from, to));
  }

  /** As {@link #read(String, DataType, int, int)}, on the heap and until the memory is released. */
  @Internal
  public Values values(String column, DataType type, int from, int to, BatchMemory memory)
      throws IOException {
    GranuleReader.Task task =
        new GranuleReader.Task(
            new VirtualColumns.Place(part, 0, 0), List.of(new GranuleRange(from, to)));
    BatchColumn stored;
    if (task.rows() == 0) {
      return DefaultValues.empty(type);
    } else if (column.equals(VirtualColumns.ROW_EXISTS) && !part.holds(column)) {
      stored = BatchColumn.repeating(VirtualColumns.existing(), type, task.rows(), memory);
    } else if (cursor.decodes(column, type)) {
      ahead.reading(column, from);
      stored =
          decoders
              .computeIfAbsent(
                  ColumnPlan.stored(column, type), plan -> new ColumnDecoder(cursor, plan))
              .read(task, memory, allocator);
    } else {
      stored = BatchColumn.of(memory.own(unpatched(column, type, from, to)), task.rows(), memory);
    }
    Replacements fresh = cursor.patches().read(column, type, task.ranges(), memory);
    return fresh.applyTo(stored, type, memory).values(type);
  }

  private FieldVector unpatched(String column, DataType type, int from, int to) throws IOException {
    FieldVector vector = ArrowMapping.field(column, type).createVector(allocator);
    boolean read = false;
    try {
      ahead.reading(column, from);
      cursor.read(column, type, from, to, vector, 0);
      Vectors.finish(vector, Math.toIntExact(part.granuleStart(to) - part.granuleStart(from)));
      if (column.equals(VirtualColumns.ROW_EXISTS) && !part.holds(column)) {
        VirtualColumns.fillWithOnes(vector);
      }
      read = true;
    } finally {
      if (!read) {
        vector.close();
      }
    }
    return vector;
  }

  /**
   * Values of granules [from, to) of a column with what patches of the part say; the caller closes
   * them.
   *
   * @param values before that; taken over
   */
  public FieldVector patched(String column, DataType type, int from, int to, FieldVector values)
      throws IOException {
    if (!part.patched(column)) {
      return values;
    }
    try (BatchMemory memory = new BatchMemory(allocator)) {
      Replacements fresh;
      try {
        fresh = cursor.patches().read(column, type, List.of(new GranuleRange(from, to)), memory);
      } catch (IOException | RuntimeException | Error e) {
        values.close();
        throw e;
      }
      return fresh.isEmpty()
          ? values
          : fresh.applyTo(memory.own(values), fresh.vector(type, memory), allocator);
    }
  }

  /** Adds how many values the paths and types of a column have, if the part holds it. */
  public void addStatistics(String column, DynamicStatistics to) throws IOException {
    cursor.addStatistics(column, to);
  }

  /** The dictionaries that the values of a column read last have in common with the part. */
  public SharedDictionaries shared(String column) {
    return part.patched(column) ? SharedDictionaries.NONE : cursor.shared(column);
  }

  /** Closes the files of a column, which is not read any more for now. */
  public void forget(String column) throws IOException {
    ahead.forget(column);
    cursor.forget(column);
  }

  @Override
  public void close() throws IOException {
    ahead.close();
    decoders.values().forEach(ColumnDecoder::close);
    decoders.clear();
    try {
      cursor.close();
    } finally {
      decompressor.close();
    }
  }
}
