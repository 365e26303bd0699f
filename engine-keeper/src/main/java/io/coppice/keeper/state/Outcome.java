package io.coppice.keeper.state;

import io.coppice.keeper.wire.Status;
import java.util.List;

/**
 * What a command did.
 *
 * @param tree the state after it
 * @param status SESSION_MOVED for a command that was redundant and has no answer
 * @param response the body of the answer to the client
 * @param events what watches see, in order
 */
public record Outcome(
    Tree tree, Command command, Status status, byte[] response, List<Event> events) {
  /** A change of one znode. Only clients that {@code acl} lets read are told. */
  public record Event(Type type, String path, AccessList acl) {}

  /** ZooKeeper's event types; the protocol numbers them from 1 in this order. */
  public enum Type {
    CREATED,
    DELETED,
    DATA_CHANGED,
    CHILDREN_CHANGED
  }

  public Outcome withTree(Tree other) {
    return new Outcome(other, command, status, response, events);
  }
}
