package io.coppice.keeper.store;

import io.coppice.keeper.state.Tree;

/** The state after the log entry of this index and term. Immutable. */
public record Snapshot(long index, int term, Membership membership, Tree tree) {
  /** The state before the first entry. */
  public static Snapshot initial(boolean hashed) {
    return new Snapshot(0, 0, Membership.INITIAL, Tree.initial(hashed));
  }
}
