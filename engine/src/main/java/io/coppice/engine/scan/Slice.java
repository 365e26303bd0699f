package io.coppice.engine.scan;

import io.coppice.merge.run.KeyBounds;
import io.coppice.parts.scan.GranuleRange;
import java.util.List;

/**
 * The share of one split in a snapshot.
 *
 * @param pieces in the order of their parts
 * @param bounds the keys of a merging split
 */
record Slice(List<Piece> pieces, KeyBounds bounds, long rowCount, long sizeBytes) {

  /** Ascending ranges of granules of one part. */
  record Piece(PartRef part, List<GranuleRange> ranges) {}
}
