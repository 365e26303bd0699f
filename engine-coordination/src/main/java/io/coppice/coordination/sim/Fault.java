package io.coppice.coordination.sim;

/**
 * What goes wrong with a request. To its sender all look alike: silence, and the session is over.
 */
public enum Fault {
  /** It never arrives, nor do those behind it. */
  LOSE_REQUEST,
  /** It is carried out, those behind it too, and no answer comes. */
  LOSE_REPLY,
  /** It is carried out and not answered; those behind it never arrive. */
  CUT_BEHIND,
  /**
   * It and those behind it arrive after the sender has given up, but before the session expires.
   */
  APPLY_LATE,
  /** The session has expired just before; its ephemeral nodes are gone at once. */
  EXPIRE
}
