package io.coppice.engine.producer;

import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Routes;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionHistory;
import io.coppice.replicated.producer.PositionKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Matches the stored positions of one producer in one target with the views that lead there from
 * its source. A view without a position goes on with that of a view which is gone, so a producer
 * survives views that are renamed or replaced. Immutable.
 */
final class TargetKeys {
  private final Map<String, Position> stored;
  private final Map<ProducerTree, PositionKey> taken = new LinkedHashMap<>();

  /** The keys that name the source, as it is or as it was. */
  private final List<PositionKey> own = new ArrayList<>();

  /** The keys of release ba281d02 that no other source leads to. They name only views. */
  private final List<PositionKey> unowned = new ArrayList<>();

  /** The {@link #unowned} keys that are taken to be this source's. */
  private final Set<PositionKey> adopted = new HashSet<>();

  /**
   * @param stored the producer's positions in the target
   */
  TargetKeys(ProducerSource source, ManagedStorage target, SortedMap<String, Position> stored) {
    this.stored = new TreeMap<>(stored);
    List<PositionKey> keys =
        stored.keySet().stream()
            .flatMap(key -> PositionKey.parse(key).stream())
            .filter(key -> !key.path().isEmpty())
            .collect(Collectors.toCollection(ArrayList::new));
    keys.stream().filter(key -> source.owns(key, target)).forEach(own::add);
    keys.removeAll(own);
    if (!keys.isEmpty()) {
      keys.removeIf(source.ofOthers(target));
    }
    keys.stream().filter(key -> key.source().isEmpty()).forEach(unowned::add);
    keys.removeAll(unowned);
    if (highest(own) == 0) {
      own.addAll(source.ofEarlier(keys, target));
    }
    match(source.route().routes(), source.tree().branchesInto(target));
  }

  private long highest(List<PositionKey> keys) {
    return keys.stream().mapToLong(this::sequence).max().orElse(0);
  }

  private long sequence(PositionKey key) {
    return stored.get(key.text()).sequence();
  }

  private void match(Routes routes, List<ProducerTree> branches) {
    // A key without a source that is behind those with one is left from an earlier view.
    List<PositionKey> recent =
        unowned.stream().filter(key -> sequence(key) >= highest(own)).toList();
    List<PositionKey> free = new ArrayList<>(own);
    free.addAll(recent);
    for (ProducerTree branch : branches) {
      take(branch, free, key -> key.path().equals(branch.path()));
    }
    free.removeIf(key -> branches.stream().anyMatch(branch -> branch.path().equals(key.path())));
    if (highest(own) > 0) {
      free.removeAll(recent);
    }
    for (ProducerTree branch : branches) {
      String label = routes.of(branch.view().orElseThrow()).view().orElseThrow().label();
      String name = branch.path().substring(branch.path().lastIndexOf(FileNames.escape(".")));
      take(branch, free, key -> key.path().endsWith("@" + FileNames.escape(label)));
      take(branch, free, key -> key.path().endsWith(name));
    }
    branches.forEach(branch -> take(branch, free, own::contains));
    unowned.stream()
        .filter(key -> branches.stream().anyMatch(branch -> branch.path().equals(key.path())))
        .forEach(adopted::add);
  }

  /** Gives a view the highest of some free keys, unless it has one with rows. */
  private void take(ProducerTree branch, List<PositionKey> free, Predicate<PositionKey> fitting) {
    Optional<PositionKey> before = Optional.ofNullable(taken.get(branch));
    if (before.filter(key -> sequence(key) > 0).isEmpty()) {
      free.stream()
          .filter(fitting)
          .filter(key -> before.isEmpty() || sequence(key) > 0)
          .max(Comparator.comparingLong(this::sequence))
          .ifPresent(
              key -> {
                taken.put(branch, key);
                adopted.add(key);
                free.remove(key);
              });
    }
  }

  /** The stored key with which a view goes on. */
  Optional<String> key(ProducerTree branch) {
    return Optional.ofNullable(taken.get(branch)).map(PositionKey::text);
  }

  Optional<Position> position(ProducerTree branch) {
    return key(branch).map(stored::get);
  }

  /**
   * The highest position that may be this source's or another's, if the source has no other.
   * Release ba281d02 has written it for a view that is gone.
   */
  Optional<Position> doubtful() {
    return unowned.stream()
        .filter(key -> taken.isEmpty() && own.isEmpty() && sequence(key) > 0)
        .max(Comparator.comparingLong(this::sequence))
        .map(key -> stored.get(key.text()));
  }

  /**
   * Gives each position the key of its view, and deletes those of views that are gone. If one of
   * those is unknown, all become so: a lost part names its view as it was called then, and another
   * view may have had that name.
   */
  void rename(Map<String, Position> positions, Function<ProducerTree, String> keyOf) {
    SortedMap<String, Position> renamed = new TreeMap<>();
    taken.forEach((branch, key) -> renamed.put(keyOf.apply(branch), stored.get(key.text())));
    if (own.stream()
        .anyMatch(key -> !taken.containsValue(key) && !stored.get(key.text()).isKnown())) {
      Position.afterLoss(renamed);
    }
    Stream.concat(own.stream(), adopted.stream()).map(PositionKey::text).forEach(positions::remove);
    positions.putAll(renamed);
  }

  /** Deletes all positions that the source could go on with; false if there is none. */
  boolean forget(Map<String, Position> positions, boolean alsoDoubtful) {
    Set<String> keys =
        Stream.concat(own.stream(), (alsoDoubtful ? unowned : adopted).stream())
            .map(PositionKey::text)
            .collect(Collectors.toSet());
    positions.keySet().removeIf(PositionHistory.copiesOf(keys::contains));
    return positions.keySet().removeAll(keys);
  }
}
