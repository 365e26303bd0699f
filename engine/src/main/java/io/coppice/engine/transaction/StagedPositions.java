package io.coppice.engine.transaction;

import io.coppice.engine.InsertSettings;
import io.coppice.engine.insert.PositionStore;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The producers' positions of one table, as a transaction has moved them. The commit requires that
 * each is still where the transaction has found it. Thread-safe.
 */
final class StagedPositions implements PositionStore {
  private final PositionStore stored;
  private final String table;
  private final Consumer<Repeat> onRepeat;
  private final Map<String, PositionChange> changes = new ConcurrentSkipListMap<>();
  private final Set<Repeat> repeats = new CopyOnWriteArraySet<>();

  /** The number at which each producer had begun when its position was first read. */
  private final Map<String, Long> firsts = new ConcurrentSkipListMap<>();

  /** An insert that has repeated rows of a producer, and the quorum that it has waited for. */
  record Repeat(String key, long next, ReplicatedInsert asked) {}

  StagedPositions(PositionStore stored, String table, Consumer<Repeat> onRepeat) {
    this.onRepeat = onRepeat;
    this.stored = stored;
    this.table = table;
  }

  /** One change for each position. */
  Collection<PositionChange> changes() {
    return List.copyOf(changes.values());
  }

  List<Repeat> repeats() {
    return List.copyOf(repeats);
  }

  /** Whether a position was set back after an insert had repeated the rows before it. */
  boolean isAnyRepeatUndone() {
    return repeats.stream().anyMatch(this::isUndone);
  }

  /**
   * A producer that has begun again at a later number lacks rows too. One whose position has become
   * unknown may lack them.
   */
  private boolean isUndone(Repeat repeat) {
    Position now = stored.read(repeat.key()).orElse(Position.NONE);
    return now.next() < repeat.next()
        || (repeat.next() > 0
            && (!now.isKnown() || now.first() > firsts.getOrDefault(repeat.key(), Long.MAX_VALUE)));
  }

  private void noteRead(String key, Position found) {
    if (found.next() > 0) {
      firsts.putIfAbsent(key, found.first());
    }
  }

  @Override
  public void awaitQuorum(String key, long next, InsertSettings settings) {
    PositionChange staged = changes.get(key);
    long storedNext = staged == null ? next : staged.before().map(Position::next).orElse(0L);
    stored.awaitQuorum(key, storedNext, settings);
    Repeat repeat = new Repeat(key, storedNext, settings.replicated());
    if (repeats.add(repeat)) {
      onRepeat.accept(repeat);
    }
  }

  /** Only staged positions are trusted, because an old one would fail the whole transaction. */
  @Override
  public Optional<Position> remembered(String key) {
    return Optional.ofNullable(changes.get(key)).map(PositionChange::after);
  }

  @Override
  public Optional<Position> read(String key) {
    Optional<Position> staged = remembered(key);
    if (staged.isPresent()) {
      return staged;
    }
    Optional<Position> found = stored.read(key);
    found.ifPresent(position -> noteRead(key, position));
    return found;
  }

  @Override
  public SortedMap<String, Position> some(Predicate<String> keys) {
    return staged(stored.some(keys), keys);
  }

  private SortedMap<String, Position> staged(
      SortedMap<String, Position> found, Predicate<String> keys) {
    found.forEach(this::noteRead);
    SortedMap<String, Position> all = new TreeMap<>(found);
    changes.values().stream()
        .filter(change -> keys.test(change.key()))
        .forEach(change -> all.put(change.key(), change.after()));
    return all;
  }

  @Override
  public void change(PositionChange change) {
    changes.merge(
        change.key(),
        change,
        (earlier, later) -> {
          if (!later.before().equals(Optional.of(earlier.after()))) {
            throw new PositionChange.Overtaken(table);
          }
          return new PositionChange(
              change.key(), earlier.before(), later.after(), earlier.rivals());
        });
  }

  /** An insert edits only the keys of renamed views, which needs no rollback. */
  @Override
  public SortedMap<String, Position> edit(
      Predicate<String> keys, Consumer<SortedMap<String, Position>> change) throws IOException {
    return staged(stored.edit(keys, change), keys);
  }
}
