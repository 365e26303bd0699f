package io.coppice.keeper.raft;

import io.coppice.keeper.state.Tree;

/** What the connections of clients need of their replica. */
public interface Member {
  /** Passes a command on to the leader. It may get lost; commands are safe to submit again. */
  void submit(byte[] command);

  /** Notes that a session's client is alive. */
  void touch(long session);

  /** The committed tree. */
  Tree tree();

  /** Whether clients may read the tree: the replica runs, and its digest is not in doubt. */
  boolean isTrusted();

  /** 0 if none is known. */
  int leader();

  int term();

  Replica.Report report();
}
