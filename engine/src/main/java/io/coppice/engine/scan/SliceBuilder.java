package io.coppice.engine.scan;

import io.coppice.merge.run.KeyBounds;
import io.coppice.parts.scan.GranuleRange;
import java.util.ArrayList;
import java.util.List;

/** Collects the granules of a split, which are added part after part in ascending order. */
final class SliceBuilder {
  private final List<Slice.Piece> pieces = new ArrayList<>();
  private long rowCount;
  private double sizeBytes;

  void add(SplitPlanner.Chosen of, int granule) {
    rowCount += of.part().rowsIn(granule);
    sizeBytes += of.part().rowsIn(granule) * of.rowBytes();
    if (pieces.isEmpty() || !pieces.get(pieces.size() - 1).part().name().equals(of.ref().name())) {
      pieces.add(new Slice.Piece(of.ref(), new ArrayList<>()));
    }
    List<GranuleRange> ranges = pieces.get(pieces.size() - 1).ranges();
    int last = ranges.size() - 1;
    if (last >= 0 && ranges.get(last).to() == granule) {
      ranges.set(last, new GranuleRange(ranges.get(last).from(), granule + 1));
    } else {
      ranges.add(new GranuleRange(granule, granule + 1));
    }
  }

  long sizeBytes() {
    return (long) sizeBytes;
  }

  Slice build() {
    return new Slice(pieces, KeyBounds.ALL, rowCount, sizeBytes());
  }
}
