package io.coppice.merge.run;

import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * What one rule of TTL does to merged rows, block by block. Confined to one thread; the owner
 * closes it.
 */
interface ExpiryRule extends AutoCloseable {
  /**
   * Whether times have come.
   *
   * @param nowSeconds seconds since 1970
   * @param firstSeconds when the first of the rows expires, 0 if none does
   * @param lastSeconds when the last does
   * @param unknown whether these are not known for all rows
   */
  record Due(long nowSeconds, long firstSeconds, long lastSeconds, boolean unknown) {
    boolean expired(long seconds) {
      return seconds != 0 && seconds <= nowSeconds;
    }

    /** Whether there may be something to do. */
    boolean first() {
      return unknown || expired(firstSeconds);
    }

    /** Whether all of it has expired. There is no last time if all times are before 1970. */
    boolean last() {
      return expired(lastSeconds != 0 ? lastSeconds : firstSeconds);
    }

    /** Whether the time of a row is outside these, as it is if there are none. */
    boolean misses(long seconds) {
      return firstSeconds == 0 || seconds < firstSeconds || seconds > lastSeconds;
    }
  }

  /** What becomes of a block, which is taken; the result may have no rows and no columns. */
  MergedBlock apply(MergedBlock block);

  /** Rows that were held back, when there are no more blocks. */
  default Optional<MergedBlock> end() {
    return Optional.empty();
  }

  @Override
  void close();

  /** The rows of a block, as expressions want them; not to be closed. */
  static VectorSchemaRoot view(MergedBlock block) {
    return new VectorSchemaRoot(
        block.columns().stream().map(c -> c.getField()).toList(), block.columns(), block.rows());
  }
}
