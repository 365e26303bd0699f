package io.coppice.engine.replicated;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.insert.PositionStore;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.MovedParts;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.producer.UnfetchedParts;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.table.SyncMode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The positions of a replicated table, which are in the coordinator. Thread-safe. */
@Internal
public record ReplicatedPositions(ReplicatedTable protocol, ProducerZnodes znodes)
    implements PositionStore {
  private static final Duration CATCH_UP_LIMIT = Duration.ofSeconds(10);

  @Override
  public Optional<Position> remembered(String key) {
    return znodes.remembered(key);
  }

  @Override
  public Optional<Position> read(String key) {
    return ReplicaWaits.during(protocol, tenure -> znodes.read(tenure, key));
  }

  @Override
  public SortedMap<String, Position> some(Predicate<String> keys) {
    return ReplicaWaits.during(protocol, tenure -> znodes.some(tenure, keys));
  }

  @Override
  public SortedMap<String, Position> lastSeen() {
    return protocol.positions().lastSeen();
  }

  @Override
  public SortedMap<String, Position> held() {
    return protocol.positions().now();
  }

  @Override
  public void catchUp(boolean always) {
    if (protocol.readOnly()) {
      return;
    }
    try {
      protocol
          .tenures()
          .during(
              tenure -> {
                protocol.positions().read(tenure);
                return tenure;
              });
      if (always || !lastSeen().isEmpty()) {
        protocol.sync(SyncMode.LIGHTWEIGHT, CATCH_UP_LIMIT);
      }
    } catch (EngineException behind) {
      Cancellation.current().check(); // its held positions then describe fewer rows, or are unknown
    }
  }

  /** If its reply is lost, the repeated change is overtaken by itself. */
  @Override
  public void change(PositionChange change) {
    ReplicaWaits.during(
        protocol,
        tenure -> {
          znodes.change(tenure, change);
          return change;
        });
  }

  @Override
  public SortedMap<String, Position> edit(
      Predicate<String> keys, Consumer<SortedMap<String, Position>> change) {
    return ReplicaWaits.during(protocol, tenure -> znodes.edit(tenure, keys, change));
  }

  @Override
  public void awaitQuorum(String key, long next, InsertSettings settings) {
    awaitQuorum(key, next, settings.replicated());
  }

  /** Waits until a producer's rows below a number have a quorum. */
  public void awaitQuorum(String key, long next, ReplicatedInsert asked) {
    new InsertCommit(protocol.tenures(), asked)
        .awaitEarlier(
            quorum ->
                ReplicaWaits.during(
                    protocol,
                    tenure ->
                        // The position comes last: it tells of a loss that has emptied a queue.
                        Stream.concat(
                                UnfetchedParts.of(tenure, key, quorum).stream(),
                                znodes.lastParts(tenure, key, next).stream())
                            .toList()));
  }

  @Override
  public Optional<ProducerZnodes.Pause> pauseIfActive() {
    return protocol.readOnly() ? Optional.empty() : Optional.of(pause());
  }

  /** See {@link MovedParts#positionsElsewhere}. */
  public Map<String, Position> elsewhere() {
    return ReplicaWaits.during(protocol, tenure -> MovedParts.positionsElsewhere(tenure, znodes));
  }

  public ProducerZnodes.Pause pause() {
    return ReplicaWaits.during(protocol, znodes::pause);
  }
}
