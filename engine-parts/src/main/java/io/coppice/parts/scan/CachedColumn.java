package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.Compactor;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Reads a stored column of one part through the {@link ColumnCache}. The cache has whole segments,
 * as the part's files have them or as its patches make them. Confined to one thread.
 */
final class CachedColumn {

  /** The most memory for reading a segment. One that needs more is not cached. */
  private static final long MAX_READING_BYTES = 64 << 20;

  private final ColumnCache.Column segments;
  private final DataType type;
  private final FrameSource.Counters counters;
  private Compactor compactor = new Compactor();

  /** The size of a row in the segment that was added last. */
  private double rowBytes = 1;

  /** What a scan needs to use the cache. Without a holder it defers nothing. */
  record Access(
      ColumnCache cache,
      ColumnCache.Statement statement,
      Optional<ColumnCache.PartHolder> holder) {}

  /** Reads granules from the part's files. */
  interface Reading {
    /**
     * Reads all rows of a task.
     *
     * @param spare an empty vector of the column's type, for a read that needs one. Its allocator
     *     limits any read.
     */
    BatchColumn read(GranuleReader.Task task, FieldVector spare) throws IOException;

    /** Whether the dictionary of what it reads may be kept. */
    default boolean keepsDictionaries() throws IOException {
      return false;
    }

    /** The uncompressed size of all of the column's files; 0 if that is not known. */
    default long storedBytes() {
      return 0;
    }
  }

  CachedColumn(ColumnCache.Column segments, DataType type, FrameSource.Counters counters) {
    this.segments = segments;
    this.type = type;
    this.counters = counters;
  }

  /**
   * The rows of some granules of one segment; null if that is not cached. They count as the bytes
   * that they have in the files, so that limits and quotas hold.
   */
  BatchColumn find(GranuleReader.Task task, BatchMemory memory) {
    ColumnCache.Segment found = segments.get(task.segment());
    if (found == null) {
      counters.cacheMisses++;
      return null;
    }
    counters.cacheHits++;
    BatchColumn all = found.column().open(type, memory);
    counters.uncompressedBytes += found.storedBytes() * task.rows() / all.rows();
    return only(task, all, memory);
  }

  /**
   * As {@link #find} for a segment that is not cached. It is read if the cache admits it now. The
   * statement may need only a few of its rows, so it is charged neither with the memory nor with
   * the bytes of the others, and a lack of memory only leaves the segment out.
   */
  BatchColumn admit(GranuleReader.Task task, Reading files, BatchMemory memory) throws IOException {
    GranuleReader.Task whole = task.wholeSegment();
    int rows = whole.rows();
    if (Threshold.CACHE_LARGE_SEGMENT_ROWS.isExceededBy(rows)
        || !segments.admits(task.segment(), (long) (rowBytes * rows))
        || (double) files.storedBytes() * rows / task.part().rowCount() > Heap.freeBytes() / 16.0) {
      return null;
    }
    long before = counters.uncompressedBytes;
    CompactColumn compact = compact(whole, files, memory.allocator().getRoot());
    long readBytes = counters.uncompressedBytes - before;
    if (compact == null) {
      counters.uncompressedBytes = before;
      return null;
    }
    counters.uncompressedBytes = before + readBytes * task.rows() / rows;
    rowBytes = (double) compact.sizeBytes() / rows;
    // A frame of a Wide part may have many segments, so one read says little about the size.
    long allBytes = files.storedBytes();
    long storedBytes =
        allBytes > 0 ? Math.round((double) allBytes * rows / task.part().rowCount()) : readBytes;
    segments.put(task.segment(), new ColumnCache.Segment(compact, storedBytes));
    return only(task, compact.open(type, memory), memory);
  }

  /** Reads a segment; null if the memory for that is lacking. */
  private CompactColumn compact(GranuleReader.Task whole, Reading files, BufferAllocator root)
      throws IOException {
    long limitBytes = Math.max(0, Math.min(MAX_READING_BYTES, root.getHeadroom() / 4));
    try (BufferAllocator own = root.newChildAllocator("cache of columns", 0, limitBytes);
        FieldVector spare = ArrowMapping.field("segment", type).createVector(own)) {
      BatchColumn read = files.read(whole, spare);
      return read.coded() != null && files.keepsDictionaries()
          ? Compactor.of(read.coded())
          : compactor.of(read, type);
    } catch (OutOfMemoryException | OversizedAllocationException | EngineException e) {
      if (e instanceof EngineException other && other.code() != ErrorCode.MEMORY_LIMIT_EXCEEDED) {
        throw other;
      }
      compactor = new Compactor(); // its dictionary may be half changed
      if (limitBytes == MAX_READING_BYTES) {
        segments.refuse(whole.segment());
      }
      return null;
    }
  }

  /** The rows of a task among those of its segment. */
  private static BatchColumn only(GranuleReader.Task task, BatchColumn all, BatchMemory memory) {
    int count = task.rows();
    if (count == all.rows()) {
      return all;
    }
    LoadedPart part = task.part();
    long start = part.granuleStart(task.wholeSegment().ranges().get(0).from());
    int[] rows = memory.lendingTo(() -> ScratchArrays.ints(count));
    int filled = 0;
    for (GranuleRange range : task.ranges()) {
      int end = (int) (part.granuleStart(range.to()) - start);
      for (int row = (int) (part.granuleStart(range.from()) - start); row < end; row++) {
        rows[filled++] = row;
      }
    }
    return all.pick(Selection.ascending(rows, count));
  }
}
