package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.parts.sent.BlockIdentity;
import io.coppice.parts.sent.InsertIdentity;
import java.util.Optional;

/**
 * What the rows that a block has for one partition are known by.
 *
 * @param place of the partition in the block, from 0. Those that are folded to nothing count too
 * @param sorted their own identity, in the order of the sorting key; empty if only the block counts
 * @param former the hash that release c3a5bef4 has in its place
 * @param loose the same as {@code sorted}, for rows with a default such as {@code now()}. It only
 *     finds an attempt from before the table had that default
 */
@Internal
public record PartIdentity(
    String partition,
    int place,
    int rows,
    BlockIdentity block,
    Optional<InsertIdentity> sorted,
    Optional<PartitionHash> former,
    Optional<InsertIdentity> loose) {
  /** The identity of the sorted rows, whether or not it is written. */
  public Optional<InsertIdentity> ofRows() {
    return sorted.or(() -> loose);
  }
}
