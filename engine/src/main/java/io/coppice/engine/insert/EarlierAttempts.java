package io.coppice.engine.insert;

/**
 * What a table says about a block before its commit.
 *
 * @param hasRows whether it has found some parts of the block
 * @param byFormerIds whether it knows the block by its former ids, or will write these
 * @param isCertain whether the table could look for all ids
 * @param conflicts whether it has some parts from another block, and a view would count them again
 */
public record EarlierAttempts(
    boolean hasRows, boolean byFormerIds, boolean isCertain, boolean conflicts) {
  /** The answer of a table that cannot tell. */
  public static final EarlierAttempts UNKNOWN = new EarlierAttempts(false, true, false, false);
}
