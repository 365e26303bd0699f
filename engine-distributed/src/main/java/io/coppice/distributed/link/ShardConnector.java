package io.coppice.distributed.link;

import io.coppice.distributed.cluster.Cluster;

/** Opens connections to replicas. Thread-safe. */
@FunctionalInterface
public interface ShardConnector {
  /**
   * Connects and logs in. The caller closes the result.
   *
   * @throws io.coppice.base.error.EngineException NETWORK_ERROR or SOCKET_TIMEOUT, or the error
   *     with which the replica refuses the login
   */
  ShardConnection connect(Cluster.Replica replica);
}
