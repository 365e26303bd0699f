package io.coppice.coordination;

/** The servers of one ZooKeeper or Keeper, as one process sees them. Thread-safe. */
public interface Ensemble extends AutoCloseable {
  /**
   * The session of now, which all callers share and none closes; a new one if the last has ended. A
   * new session sees all that was committed before it began.
   *
   * @throws SessionLostException when no server answers within the connection timeout; at once
   *     shortly after such a failure, so that a thousand tables do not wait one after the other
   */
  Coordinator session();

  /** Ends the session; its ephemeral nodes go. */
  @Override
  void close();
}
