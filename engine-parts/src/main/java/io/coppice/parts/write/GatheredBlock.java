package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.hash.Hash128;
import io.coppice.parts.sent.BlockIdentity;
import io.coppice.parts.sent.SentValues;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A block of an insert, with its defaults filled in, before it is split by partition.
 *
 * @param rows all stored columns; borrowed for the call that gets the block
 * @param number from 0
 * @param hash by which ClickHouse knows the rows again
 * @param origin empty if the insert is not deduplicated
 */
@Internal
public record GatheredBlock(
    VectorSchemaRoot rows, long number, Hashing hash, Optional<Origin> origin) {
  /** A block that is not deduplicated. */
  public GatheredBlock(VectorSchemaRoot rows, long number, Hashing hash) {
    this(rows, number, hash, Optional.empty());
  }

  /** What a block is known by. It is valid during the call that gets the block. */
  public interface Origin {
    SentValues sent();

    BlockIdentity identity() throws IOException;

    /** The rows of each partition; empty for a table without a partition key. */
    default Map<String, int[]> partitions() {
      return Map.of();
    }

    /** Waits until the parts of the block are written. */
    default List<PartIdentity> parts() throws IOException {
      return List.of();
    }
  }

  /** Gives the hash of a block, and may compute it only then. */
  public interface Hashing {
    Hash128 get() throws IOException;
  }

  /** Gets the blocks of an insert one after another, on any thread. */
  public interface Observer {
    void observe(GatheredBlock block) throws IOException;

    /** May be told, between blocks, that one more follows at most. */
    default void expectEnd() {}
  }

  static GatheredBlock of(
      List<FieldVector> columns, int rows, long number, Optional<Origin> origin) {
    return new GatheredBlock(
        new VectorSchemaRoot(columns.stream().map(FieldVector::getField).toList(), columns, rows),
        number,
        () -> origin.orElseThrow().identity().former(),
        origin);
  }
}
