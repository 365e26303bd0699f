package io.coppice.parts.patch;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.StoredColumns;
import java.io.IOException;
import java.util.Arrays;
import org.apache.arrow.memory.BufferAllocator;

/** The rows of one part that one patch updates, in the order of their offsets. Immutable. */
final class PlacedPatch {
  /** Their offsets in the part. Each is there once. */
  final long[] offsets;

  /** The version of each row's update. */
  final long[] versions;

  final long minVersion;
  final long maxVersion;

  /** The granules of the patch that have them. */
  private final GranuleRange granules;

  /** Their numbers among the rows of those granules. */
  private final int[] picks;

  /** Takes the arrays over. */
  PlacedPatch(long[] offsets, long[] versions, GranuleRange granules, int[] picks) {
    this.offsets = offsets;
    this.versions = versions;
    this.minVersion = Arrays.stream(versions).min().orElse(0);
    this.maxVersion = Arrays.stream(versions).max().orElse(0);
    this.granules = granules;
    this.picks = picks;
  }

  /** How many of the rows lie before an offset. */
  int countBefore(long offset) {
    int found = Arrays.binarySearch(offsets, offset);
    return found >= 0 ? found : -found - 1;
  }

  /** Whether there is a row with this number, and it lies before an offset. */
  boolean isBefore(int row, long offset) {
    return row < offsets.length && offsets[row] < offset;
  }

  /** Reads the rows' new values from the patch, into arrays of their own. */
  Values read(StoredColumns patch, String column, DataType type, BufferAllocator allocator)
      throws IOException {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      Values all = patch.values(column, type, granules.from(), granules.to(), memory);
      return ScratchArrays.unlent(() -> all.pick(picks, picks.length));
    }
  }

  long sizeBytes() {
    return (2L * Long.BYTES + Integer.BYTES) * offsets.length;
  }
}
