package io.coppice.replicated.plan;

/** Ends one attempt to move a partition. Nothing has changed, and another attempt may succeed. */
final class MoveConflict extends RuntimeException {
  private static final long serialVersionUID = 1;

  MoveConflict(String why) {
    super(why, null, false, false);
  }
}
