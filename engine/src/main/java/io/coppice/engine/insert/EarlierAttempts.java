package io.coppice.engine.insert;

import java.util.Set;

/**
 * What a table says about a block before its commit.
 *
 * @param hasRows whether it has found some parts of the block
 * @param byFormerIds whether it knows the block by its former ids, or will write these
 * @param isCertain whether the table could look for all ids
 * @param conflicts whether it has some parts from another block, and a view would count them again
 * @param ofOthers the places of such parts that views can leave out instead, because a different
 *     insert stored them before the first attempt of this one
 */
public record EarlierAttempts(
    boolean hasRows,
    boolean byFormerIds,
    boolean isCertain,
    boolean conflicts,
    Set<Integer> ofOthers) {
  /** The answer of a table that cannot tell. */
  public static final EarlierAttempts UNKNOWN =
      new EarlierAttempts(false, true, false, false, Set.of());
}
