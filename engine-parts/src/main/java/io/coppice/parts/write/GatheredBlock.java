package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.hash.Hash128;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A block of an insert, with its defaults filled in, before it is split by partition.
 *
 * @param rows all stored columns; borrowed for the call that gets the block
 * @param number from 0
 * @param hash by which ClickHouse knows the rows again
 */
@Internal
public record GatheredBlock(VectorSchemaRoot rows, long number, Hashing hash) {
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

  static GatheredBlock of(List<FieldVector> columns, int rows, long number, Hashing hash) {
    return new GatheredBlock(
        new VectorSchemaRoot(columns.stream().map(FieldVector::getField).toList(), columns, rows),
        number,
        hash);
  }
}
