package io.coppice.merge.run;

import java.util.Optional;

/**
 * A range of the primary key. The bounds are encoded as in the primary index.
 *
 * @param length how many leading elements of the key the bounds have
 * @param from the first key
 * @param to the key that follows the last one
 */
public record KeyBounds(int length, Optional<byte[]> from, Optional<byte[]> to) {
  public static final KeyBounds ALL = new KeyBounds(0, Optional.empty(), Optional.empty());
}
