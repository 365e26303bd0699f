package io.coppice.distributed.insert;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.send.Delivery;
import io.coppice.distributed.send.SendErrors;
import io.coppice.distributed.send.Spool;
import io.coppice.distributed.send.SpoolServices;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolReader;
import io.coppice.language.setting.ClusterKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * The sends that an INSERT waits for: all of a foreground insert, and those to this engine.
 * Destinations are served in parallel. Confined to one thread, used once.
 */
final class DirectSends {
  /** How soon a closed table is noticed. */
  private static final Duration POLL = Duration.ofSeconds(1);

  private final Spool spool;
  private final Cluster cluster;
  private final SpoolServices services;
  private final Map<String, String> overrides;
  private final Signal ended;
  private final Map<Destination, Send> sends = new LinkedHashMap<>();

  DirectSends(Spool spool, Cluster cluster, boolean foreground) {
    this.cluster = cluster;
    this.spool = spool;
    this.services = spool.services();
    this.overrides =
        foreground ? Map.of(ClusterKeys.DISTRIBUTED_FOREGROUND_INSERT.name(), "1") : Map.of();
    this.ended = services.scheduler().signal();
  }

  /** A block in the form of a spool file, on disk or in memory. */
  interface Block {
    SpoolFile open(SpoolReader reader) throws IOException;
  }

  /** The blocks for one destination. */
  private final class Send {
    private final Destination destination;
    private final List<Block> blocks = new ArrayList<>();
    private final Delivery delivery;
    private final Cancellation cancellation = new Cancellation();
    private final AtomicBoolean claimed = new AtomicBoolean();
    private volatile Optional<EngineException> failure = Optional.empty();
    private volatile boolean acknowledged;
    private volatile boolean anyBlockStored;
    private volatile boolean done;

    Send(Destination destination) {
      this.destination = destination;
      delivery =
          new Delivery(
              services.connector(), spool.route(destination, cluster), services.allocator());
    }

    void run() {
      try {
        spool.sendDirectly(this::sendAll, this::abort);
        acknowledged = true;
      } catch (RuntimeException | OutOfMemoryError e) {
        failure = Optional.of(SendErrors.typed(e).within(destination.toString()));
      } finally {
        done = true;
        ended.raise();
      }
    }

    private void sendAll() {
      try (SpoolReader reader = new SpoolReader(services.allocator())) {
        for (Block block : blocks) {
          Cancellation.current().check();
          delivery.send(reader, block.open(reader), overrides);
          anyBlockStored = true;
        }
      } catch (IOException e) {
        throw SendErrors.typed(e);
      }
    }

    boolean mayHaveStored() {
      return anyBlockStored || failure.filter(SendErrors::leavesNoRows).isEmpty();
    }

    void runUnlessAborted() {
      if (claimed.compareAndSet(false, true)) {
        try (Cancellation.Binding bound = cancellation.bind()) {
          run();
        }
      }
    }

    void abort() {
      if (claimed.compareAndSet(false, true)) {
        done = true;
      }
      cancellation.cancel("the insert has stopped waiting");
      delivery.abort();
    }
  }

  /** Adds a block for a destination. */
  void add(Destination destination, Block block) {
    sends.computeIfAbsent(destination, Send::new).blocks.add(block);
  }

  /**
   * Sends all blocks, and returns when all were acknowledged.
   *
   * @throws EngineException that names the destinations that failed and those that have the rows
   */
  void run(Optional<Duration> timeout) {
    if (sends.size() == 1 && timeout.isEmpty()) {
      sends.values().forEach(Send::run);
    } else if (!sends.isEmpty()) {
      for (Send send : sends.values()) {
        services
            .scheduler()
            .execute(SpoolServices.FOREGROUND, Duration.ZERO, send::runUnlessAborted);
      }
      await(timeout);
    }
    List<Send> failed = sends.values().stream().filter(send -> !send.acknowledged).toList();
    if (!failed.isEmpty()) {
      EngineException first =
          failed
              .get(0)
              .failure
              .orElseGet(
                  () ->
                      new EngineException(
                          ErrorCode.LOGICAL_ERROR,
                          "sending rows to a shard was interrupted by an internal error, and"
                              + " the shard may have stored some of them; see the server's log,"
                              + " and check the shard before you repeat the insert"));
      EngineException error =
          sends.size() == 1
              ? first
              : new EngineException(first.code(), first.getMessage() + "; " + progress(), first);
      throw sends.values().stream().anyMatch(Send::mayHaveStored)
          ? SendErrors.afterStoring(error)
          : error;
    }
  }

  private void await(Optional<Duration> timeout) {
    long startNanos = services.time().monotonicNanos();
    try {
      while (!allDone()) {
        Duration passed = Duration.ofNanos(services.time().monotonicNanos() - startNanos);
        Duration left = timeout.map(limit -> limit.minus(passed)).orElse(POLL);
        if (left.isNegative() || left.isZero()) {
          services.events().accept(SpoolServices.Event.FOREGROUND_TIMEOUT, 1);
          throw EngineException.of(
              ErrorCode.TIMEOUT_EXCEEDED,
              "the insert has taken more than distributed_background_insert_timeout, %d s;"
                  + " %s. The shards that have not acknowledged may still store their rows, so"
                  + " check before you repeat the insert",
              timeout.orElseThrow().toSeconds(),
              progress());
        }
        Cancellation.current().check();
        spool.requireOpen();
        Cancellation.current().await(ended, left.compareTo(POLL) < 0 ? left : POLL, this::allDone);
      }
    } finally {
      if (!allDone()) {
        // A send that is still running holds no memory of the statement, and ends soon.
        sends.values().forEach(Send::abort);
      }
    }
  }

  private boolean allDone() {
    return sends.values().stream().allMatch(send -> send.done);
  }

  private String progress() {
    return "acknowledged by " + names(true) + ", not by " + names(false);
  }

  private String names(boolean acknowledged) {
    String names =
        sends.values().stream()
            .filter(send -> send.acknowledged == acknowledged)
            .map(send -> send.destination.toString())
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? "none" : names;
  }
}
