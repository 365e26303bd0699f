package io.coppice.replicated.exchange;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Hash128;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.znode.ReplicaAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Between replicas in one process: the thread that fetches reads the other's files, so there is
 * nobody to wait for. Safe for many threads.
 */
public final class InProcessTransport implements PartTransport {
  private static final InProcessTransport SHARED = new InProcessTransport();

  private record Place(ReplicaAddress address, String replicaPath) {}

  private interface Call<T> {
    T run() throws IOException;
  }

  private final Map<Place, Endpoint> endpoints = new ConcurrentHashMap<>();

  /** The one by which engines find each other that were given none. */
  public static InProcessTransport shared() {
    return SHARED;
  }

  @Override
  public Runnable serve(ReplicaAddress address, String replicaPath, PartSource source) {
    Endpoint endpoint = new Endpoint(new Place(address, replicaPath), source);
    endpoints.put(endpoint.place, endpoint);
    return () -> endpoints.remove(endpoint.place, endpoint);
  }

  @Override
  public PartStream fetch(
      ReplicaAddress address, String replicaPath, PartName part, Duration receiveTimeout) {
    Endpoint endpoint = endpoints.get(new Place(address, replicaPath));
    if (endpoint == null) {
      throw EngineException.of(
          ErrorCode.NETWORK_ERROR,
          "part %s cannot be fetched: replica %s at %s:%d is not running in this JVM, and"
              + " this engine reaches only replicas in the same JVM; start that replica here,"
              + " or connect the replicas over the network",
          part,
          replicaPath,
          address.host(),
          address.port());
    }
    return new Transfer(endpoint, endpoint.ask(() -> PartSender.open(endpoint.source, part)));
  }

  private final class Endpoint {
    final Place place;
    final PartSource source;

    Endpoint(Place place, PartSource source) {
      this.place = place;
      this.source = source;
    }

    <T> T ask(Call<T> call) {
      if (endpoints.get(place) != this) {
        throw EngineException.of(
            ErrorCode.NETWORK_ERROR,
            "replica %s stopped while it sent a part; the part can be fetched again once a"
                + " replica that has it is running",
            place.replicaPath());
      }
      try {
        return call.run();
      } catch (IOException e) {
        throw failed(e);
      }
    }

    /** The receiver must not take a fault of the sender's disk for one of its own. */
    EngineException failed(IOException e) {
      return new EngineException(
          ErrorCode.NETWORK_ERROR,
          "replica "
              + place.replicaPath()
              + " failed to send a part: "
              + e
              + "; check the disk of that replica");
    }
  }

  private record Transfer(Endpoint from, PartStream sender) implements PartStream {
    @Override
    public OptionalLong totalBytes() {
      return sender.totalBytes();
    }

    @Override
    public Optional<byte[]> ttl() throws IOException {
      return sender.ttl();
    }

    @Override
    public Optional<File> next() {
      return from.ask(sender::next);
    }

    @Override
    public void read(byte[] target, int sizeBytes) {
      from.ask(
          () -> {
            sender.read(target, sizeBytes);
            return sizeBytes;
          });
    }

    @Override
    public Hash128 hash() {
      return from.ask(sender::hash);
    }

    @Override
    public void close() {
      try {
        sender.close();
      } catch (IOException e) {
        throw from.failed(e);
      }
    }
  }
}
