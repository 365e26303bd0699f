package io.coppice.parts.scan;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.Compactor;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.io.IOException;

/**
 * Reads a stored column of one part through the {@link ColumnCache}. The cache has whole segments,
 * as the part's files have them. Confined to one thread.
 */
final class CachedColumn {
  /** A segment with more rows has a granule that is too large to be a batch in a core's cache. */
  private static final int MAX_ROWS = 1 << 17;

  private final ColumnCache.Column segments;
  private final DataType type;
  private final FrameSource.Counters counters;
  private final Compactor compactor = new Compactor();

  /** The size of a row in the segment that was added last. */
  private double rowBytes = 1;

  /** Reads granules from the part's files. */
  interface Reading {
    BatchColumn read(GranuleReader.Task task) throws IOException;

    /** Whether the dictionary of what it reads may be kept. */
    default boolean keepsDictionaries() throws IOException {
      return false;
    }
  }

  CachedColumn(ColumnCache.Column segments, DataType type, FrameSource.Counters counters) {
    this.segments = segments;
    this.type = type;
    this.counters = counters;
  }

  /** The rows of some granules of one segment; null if that is not cached. */
  BatchColumn find(GranuleReader.Task task, BatchMemory memory) {
    ColumnCache.Segment found = segments.get(task.segment());
    if (found == null) {
      return null;
    }
    BatchColumn all = found.column().open(type, memory);
    counters.uncompressedBytes += found.storedBytes() * task.rows() / all.rows();
    return only(task, all, memory);
  }

  /** As {@link #find} for a segment that is not cached. It is read if the cache admits it now. */
  BatchColumn admit(GranuleReader.Task task, Reading files, BatchMemory memory) throws IOException {
    GranuleReader.Task whole = task.wholeSegment();
    int rows = whole.rows();
    if (rows > MAX_ROWS || !segments.admits(task.segment(), (long) (rowBytes * rows))) {
      return null;
    }
    BatchColumn read = files.read(whole);
    boolean coded = read.coded() != null && files.keepsDictionaries();
    CompactColumn compact = coded ? Compactor.of(read.coded()) : compactor.of(read.values(type));
    rowBytes = (double) compact.sizeBytes() / rows;
    long storedBytes =
        coded ? (long) rows * codeBytes(read.coded()) : storedBytes(read.values(type), type);
    segments.put(task.segment(), new ColumnCache.Segment(compact, storedBytes));
    return only(task, compact.open(type, memory), memory);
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

  private static int codeBytes(CodedValues column) {
    int count = column.dictionary().size();
    return count <= 1 << 8 ? 1 : count <= 1 << 16 ? 2 : 4;
  }

  /** What a read from the files would count, so that limits and quotas hold without one too. */
  private static long storedBytes(Values values, DataType type) {
    DataType bare = type.bare();
    long bytes = type.nullable() ? values.size() : 0;
    if (values instanceof Values.Lists lists) {
      return bytes + 8L * lists.size() + storedBytes(lists.elements, LeafTypes.element(bare));
    }
    if (values instanceof Values.Tuples tuples && bare instanceof DataType.TupleType tuple) {
      for (int i = 0; i < tuples.elements.size(); i++) {
        bytes += storedBytes(tuples.elements.get(i), tuple.elements().get(i).type());
      }
      return bytes;
    }
    return values instanceof Values.Strings strings && bare.widthBytes() <= 0
        ? bytes + 8L * strings.size() + strings.end()
        : bytes + (long) values.size() * Math.max(0, bare.widthBytes());
  }
}
