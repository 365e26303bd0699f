package io.coppice.keeper.state;

import io.coppice.base.hash.SipHash;

/**
 * A client's session as all replicas know it. Immutable.
 *
 * @param connection the id of the connection that opened or last resumed it
 * @param epoch the zxid at which that happened; requests of earlier epochs are ignored
 * @param nextRequest the number of the only request of this epoch that may run next, which makes it
 *     safe to send requests to the leader again
 * @param ephemerals the paths of its ephemeral znodes
 */
public record Session(
    String name,
    long id,
    byte[] password,
    int timeoutMillis,
    long connection,
    long epoch,
    long nextRequest,
    NameMap<NameMap.Name> ephemerals)
    implements NameMap.Named {

  static String nameOf(long id) {
    return Long.toHexString(id);
  }

  Session afterRequest() {
    return new Session(
        name, id, password, timeoutMillis, connection, epoch, nextRequest + 1, ephemerals);
  }

  Session withEphemerals(NameMap<NameMap.Name> paths) {
    return new Session(name, id, password, timeoutMillis, connection, epoch, nextRequest, paths);
  }

  /** The ephemeral znodes are left out, because their own hashes cover their owner. */
  long computeHash() {
    SipHash sip = new SipHash().updateU64(id).updateU64(timeoutMillis).updateU64(connection);
    return sip.updateU64(epoch).updateU64(nextRequest).update(password).hash64();
  }
}
