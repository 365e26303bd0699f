package io.coppice.parts.scan;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.PlainType;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.compress.Decompressor;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Reads segments of a stored column for the cache, after the scan that wanted them has ended.
 *
 * @param sizes whether the sizes of its strings or arrays are meant
 */
record DeferredColumn(
    VirtualColumns.Place place,
    ColumnPlan plan,
    boolean sizes,
    MarkCache marks,
    ColumnCache.PartHolder holder)
    implements ColumnCache.Source {
  /** It keeps no expression of the statement. */
  DeferredColumn {
    plan =
        new ColumnPlan(
            plan.name(),
            plan.type(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            plan.subcolumn());
  }

  @Override
  public void fill(ColumnCache.Column into, IntSupplier segments, BufferAllocator allocator)
      throws IOException {
    Optional<Runnable> release = holder.hold(place.part().name(), place.part().cached());
    if (release.isEmpty()) {
      return;
    }
    FrameSource.Counters counters = new FrameSource.Counters();
    try (Decompressor decompressor = new Decompressor(allocator);
        GranuleColumns.Kept kept =
            new GranuleColumns.Kept(null, BoundsPruning.NONE, marks, counters);
        BatchMemory memory = new BatchMemory(allocator);
        PartCursor cursor =
            new PartCursor(
                place.part(), marks, FrameCache.NONE, allocator, decompressor, counters)) {
      CachedColumn column =
          new CachedColumn(into, sizes ? PlainType.UINT64 : plan.type(), counters);
      for (int segment; (segment = segments.getAsInt()) >= 0; memory.release()) {
        GranuleReader.Task task = new GranuleReader.Task(place, List.of()).wholeSegment(segment);
        GranuleColumns granules =
            new GranuleColumns(cursor, task, Map.of(plan.name(), plan), kept, memory);
        column.admit(task, sizes ? granules.readingSizes(plan) : granules.reading(plan), memory);
        granules.close();
      }
    } finally {
      release.get().run();
    }
  }
}
