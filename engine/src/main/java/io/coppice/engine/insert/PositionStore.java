package io.coppice.engine.insert;

import io.coppice.engine.InsertSettings;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.ProducerZnodes;
import java.io.IOException;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The producers' positions of one MergeTree table, by {@link PositionChange#key}. Thread-safe. */
public interface PositionStore {
  /** A position that may be out of date. It costs no round trip. */
  Optional<Position> remembered(String key);

  Optional<Position> read(String key);

  default SortedMap<String, Position> all() {
    return some(key -> true);
  }

  /** The positions with some keys. */
  SortedMap<String, Position> some(Predicate<String> keys);

  /** All positions, which may be out of date. It costs no round trip. */
  default SortedMap<String, Position> lastSeen() {
    return all();
  }

  /** The positions of the rows that this server has. It costs no round trip. */
  default SortedMap<String, Position> held() {
    return all();
  }

  /**
   * Lets a replica catch up for a few seconds, if it is active.
   *
   * @param always false to wait for rows only in a table that has positions
   */
  default void catchUp(boolean always) {}

  /** Makes the producers of all replicas wait; empty for a plain table or an inactive replica. */
  default Optional<ProducerZnodes.Pause> pauseIfActive() {
    return Optional.empty();
  }

  /**
   * Changes a position without any rows.
   *
   * @throws PositionChange.Overtaken if the position is not as the change expects
   */
  void change(PositionChange change) throws IOException;

  /**
   * Adds, changes and deletes positions.
   *
   * @param change gets the positions with some keys, and is called again if a writer comes between
   * @return those positions afterwards
   */
  SortedMap<String, Position> edit(
      Predicate<String> keys, Consumer<SortedMap<String, Position>> change) throws IOException;

  /** Waits until the producer's rows below a number have the quorum that a retry asks for. */
  default void awaitQuorum(String key, long next, InsertSettings settings) {}
}
