package io.coppice.query.shard;

import io.coppice.base.time.TimeSource;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.link.ReplicaErrors;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.Endpoint;
import io.coppice.query.exec.ReadProgress;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.apache.arrow.memory.BufferAllocator;

/**
 * What the reading of shards needs from its statement.
 *
 * @param origin whose query it is, for the shards' process lists
 * @param endpoints how the native protocol reaches a replica
 * @param random chooses among replicas
 * @param read counts what the shards report, and ends the statement when it is cancelled
 */
public record ShardContext(
    ShardSettings settings,
    ClientInfo origin,
    Function<Cluster.Replica, Endpoint> endpoints,
    ReplicaErrors errors,
    RandomGenerator random,
    TimeSource time,
    ReadProgress read,
    BufferAllocator allocator) {
  /** A context whose errors are counted for nobody else. */
  public ShardContext(
      ShardSettings settings,
      ClientInfo origin,
      Function<Cluster.Replica, Endpoint> endpoints,
      RandomGenerator random,
      TimeSource time,
      ReadProgress read,
      BufferAllocator allocator) {
    this(settings, origin, endpoints, new ReplicaErrors(time), random, time, read, allocator);
  }
}
