package io.coppice.parts.unique;

import io.coppice.base.check.Check;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Finds a primary key that a new part has twice, or that another part has too. Deleted rows do not
 * count. The new part is read in pieces, and {@link StoredKeys} looks for each piece in the other
 * parts. Immutable.
 */
public final class DuplicateSearch {
  private final KeyColumns key;
  private final MarkCache marks;
  private final BufferAllocator allocator;

  /**
   * A part with rows.
   *
   * @param asRead gives it with its pending ALTERs and its patches; most searches do not need that
   */
  public record Part(LoadedPart stored, Supplier<LoadedPart> asRead) {}

  /**
   * @param columns the elements of the primary key: stored columns without NULLs or floats
   */
  public DuplicateSearch(
      TableDefinition table, List<String> columns, MarkCache marks, BufferAllocator allocator) {
    this.key = new KeyColumns(table, columns);
    this.marks = marks;
    this.allocator = allocator;
  }

  /** The text of such a key, as {@code a = 1, b = x}; empty if there is none. */
  public Optional<String> find(Part fresh, List<Part> others) throws IOException {
    LoadedPart files = fresh.stored();
    SortedKeys last = null;
    try (StoredKeys own = new StoredKeys(key, fresh, marks, allocator);
        BatchMemory memory = new BatchMemory(allocator)) {
      for (int from = 0; from < files.granuleCount(); memory.release()) {
        Cancellation.current().check();
        int to = endOfPiece(files, from);
        SortedKeys keys = own.existing(from, to, memory);
        from = to;
        if (keys.size() > 0) {
          int found = firstRepeated(last, keys, files);
          found = found >= 0 ? found : find(new SoughtKeys(keys), others);
          if (found >= 0) {
            return Optional.of(key.text(keys, found, allocator));
          }
          last = keys.copy(new int[] {keys.size() - 1}, 1);
        }
      }
    }
    return Optional.empty();
  }

  private static int endOfPiece(LoadedPart part, int from) {
    int to = from + 1;
    while (to < part.granuleCount()
        && !Threshold.UNIQUE_SOUGHT_ROWS.isExceededBy(
            part.granuleStart(to + 1) - part.granuleStart(from))) {
      to++;
    }
    return to;
  }

  /**
   * The part is sorted, so its own equal keys are neighbours.
   *
   * @param last the one key before these, or null
   */
  private static int firstRepeated(SortedKeys last, SortedKeys keys, LoadedPart part) {
    for (int row = last == null ? 1 : 0; row < keys.size(); row++) {
      int order = row == 0 ? last.compare(0, keys, 0) : keys.compare(row - 1, keys, row);
      if (order >= 0) {
        Check.invariant(order == 0, "part %s is not sorted by its primary key", part.name());
        return row;
      }
    }
    return -1;
  }

  private int find(SoughtKeys sought, List<Part> others) throws IOException {
    for (Part other : others) {
      try (StoredKeys keys = new StoredKeys(key, other, marks, allocator)) {
        int found = keys.find(sought);
        if (found >= 0) {
          return found;
        }
      }
    }
    return -1;
  }
}
