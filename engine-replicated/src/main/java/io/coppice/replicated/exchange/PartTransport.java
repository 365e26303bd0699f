package io.coppice.replicated.exchange;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.znode.ReplicaAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** The way by which parts get from one replica to another. Safe for many threads. */
public interface PartTransport {
  /** What other replicas are told to speak: {@code http} or {@code https}. */
  default String scheme() {
    return "http";
  }

  /**
   * Whether parts come this way too. If not, a quorum does not wait for this replica to get any.
   */
  default boolean fetches() {
    return true;
  }

  /**
   * Gives out the parts of a replica, in place of whoever did under this address and path.
   *
   * @return what ends it, and breaks the streams that are under way
   */
  Runnable serve(ReplicaAddress address, String replicaPath, PartSource source);

  /**
   * Asks a replica for a part. The caller closes the stream.
   *
   * @param receiveTimeout the longest silence of the peer, here and in each call of the stream
   * @throws EngineException NO_SUCH_DATA_PART; ABORTED if the peer does not send now; here and from
   *     the stream NETWORK_ERROR, SOCKET_TIMEOUT, and CORRUPTED_DATA if the peer finds its part
   *     damaged
   */
  PartStream fetch(
      ReplicaAddress address, String replicaPath, PartName part, Duration receiveTimeout)
      throws IOException;

  /**
   * The same, until {@code cancelled} completes: then who waits for the peer, here or in the
   * stream, gets ABORTED. A transport that can't do that keeps them for the receive timeout.
   */
  default PartStream fetch(
      ReplicaAddress address,
      String replicaPath,
      PartName part,
      Duration receiveTimeout,
      CompletionStage<Void> cancelled)
      throws IOException {
    return fetch(address, replicaPath, part, receiveTimeout);
  }
}
