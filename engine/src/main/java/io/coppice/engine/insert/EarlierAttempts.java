package io.coppice.engine.insert;

/**
 * What a table says about a block before its commit.
 *
 * @param mayHaveRows whether it may have some parts of the block already
 * @param byFormerIds whether it knows the block by its former ids, or will write these
 * @param isCertain whether the table could look for all ids
 */
public record EarlierAttempts(boolean mayHaveRows, boolean byFormerIds, boolean isCertain) {
  /** The answer of a table that cannot tell. */
  public static final EarlierAttempts UNKNOWN = new EarlierAttempts(true, true, false);
}
