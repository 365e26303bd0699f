package io.coppice.engine.scan;

import io.coppice.parts.scan.GranuleRange;
import java.util.List;
import java.util.Optional;

/**
 * The share of one split in a snapshot.
 *
 * @param pieces in the order of their parts
 * @param keyLength how many elements of the primary key the bounds have
 * @param from the first key of a merging split, encoded as in the primary index
 * @param to the key that follows its last one
 */
record Slice(
    List<Piece> pieces,
    int keyLength,
    Optional<byte[]> from,
    Optional<byte[]> to,
    long rowCount,
    long sizeBytes) {

  /** Ascending ranges of granules of one part. */
  record Piece(PartRef part, List<GranuleRange> ranges) {}
}
