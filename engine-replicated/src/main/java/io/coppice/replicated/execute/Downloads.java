package io.coppice.replicated.execute;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.parts.name.PartName;
import io.coppice.parts.write.Placement;
import io.coppice.parts.write.SyncedFiles;
import io.coppice.replicated.exchange.PartReceiver;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.replicated.znode.ReplicaAddress;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Brings the files of parts from other replicas, and remembers which of these do well. Thread-safe.
 */
public final class Downloads {
  private final Replica replica;
  private final Map<String, FetchInfo> running = new ConcurrentSkipListMap<>();

  /** What cancels each running fetch, and what throws when it is not wanted any more. */
  private final Map<String, Runnable> checks = new ConcurrentHashMap<>();

  /** Fetches that failed in a row, by the path of their source. */
  private final Map<String, Integer> failures = new ConcurrentHashMap<>();

  /** A part that a replica says it has. */
  public record Offer(Peer peer, PartName part, PartHeader header) {}

  /**
   * A part that has come whole; the directory is the caller's.
   *
   * @param ownFiles whether all its files were written by the fetch, and none is a hard link
   */
  public record Received(String directory, PartName part, PartHeader header, boolean ownFiles) {
    public Received(String directory, PartName part, PartHeader header) {
      this(directory, part, header, false);
    }
  }

  public Downloads(Replica replica) {
    this.replica = replica;
  }

  /** Those that are going on. */
  public List<FetchInfo> now() {
    return List.copyOf(running.values());
  }

  /**
   * Replicas that serve parts: those that fail least first, then by bytes that they are sending.
   */
  public List<Peer> best(List<Peer> peers) {
    Map<String, Integer> failed = Map.copyOf(failures);
    Map<String, Long> sending = new HashMap<>();
    now()
        .forEach(
            fetch ->
                sending.merge(
                    fetch.sourcePath(), 1 + fetch.totalBytes() - fetch.doneBytes(), Long::sum));
    return peers.stream()
        .filter(Peer::serving)
        .sorted(
            Comparator.comparing((Peer peer) -> failed.getOrDefault(peer.paths().root(), 0))
                .thenComparing(peer -> sending.getOrDefault(peer.paths().root(), 0L)))
        .toList();
  }

  /** The first of some replicas that has this very part. */
  public static Optional<Offer> offer(Coordinator session, List<Peer> peers, PartName part) {
    for (Peer peer : peers) {
      Optional<PartHeader> header = peer.header(session, part);
      if (header.isPresent()) {
        return Optional.of(new Offer(peer, part, header.get()));
      }
    }
    return Optional.empty();
  }

  /**
   * Fetches a part, and compares it with what its source has told the coordinator.
   *
   * @param between run while bytes come, and by {@link #cancelUnwanted}; what it throws ends the
   *     fetch
   */
  public Received fetch(Offer offer, boolean toDetached, Runnable between) throws IOException {
    PartName part = offer.part();
    String source = offer.peer().paths().root();
    ReplicaAddress address = ReplicaAddress.parse(offer.peer().host());
    String directory = replica.registry().temporary("tmp-fetch", part);
    long started = replica.time().monotonicNanos();
    running.put(directory, new FetchInfo(part, source, address, toDetached, started, 0, 0));
    CompletableFuture<Void> cancelled = new CompletableFuture<>();
    Runnable check = () -> cancelIfUnwanted(cancelled, between);
    checks.put(directory, check);
    check.run();
    try (PartStream stream =
            replica
                .services()
                .transport()
                .fetch(
                    address,
                    replica.endpoint(source),
                    part,
                    replica.services().receiveTimeout(),
                    cancelled);
        Placement.Place place = replica.local().reserve(stream)) {
      Optional<SyncedFiles> linkable =
          toDetached ? Optional.empty() : replica.local().linkableFiles();
      PartHeader header =
          PartReceiver.receive(
              stream,
              place.directory(),
              directory,
              replica.local().durable(),
              (done, total) -> {
                between.run();
                running.put(
                    directory,
                    new FetchInfo(part, source, address, toDetached, started, done, total));
              },
              linkable);
      if (!header.sameColumns(offer.header()) || !header.sameData(offer.header())) {
        replica.registry().deleteTemporary(directory);
        throw replica.error(
            ErrorCode.CHECKSUM_DOESNT_MATCH,
            "the fetched part %s has other checksums than replica %s has announced; run"
                + " CHECK TABLE on that replica",
            part,
            source);
      }
      failures.remove(source);
      return new Received(directory, part, header, linkable.isEmpty());
    } catch (IOException | EngineException e) {
      if (!cancelled.isDone()) {
        failures.merge(source, 1, Integer::sum);
      }
      throw e;
    } finally {
      checks.remove(directory);
      running.remove(directory);
    }
  }

  /**
   * Ends the fetches that are not wanted any more, also if their peers are silent. Does not wait.
   */
  public void cancelUnwanted() {
    checks.values().forEach(Runnable::run);
  }

  private static void cancelIfUnwanted(CompletableFuture<Void> cancelled, Runnable check) {
    try {
      check.run();
    } catch (EngineException e) {
      cancelled.complete(null);
    }
  }
}
