package io.coppice.engine.producer;

import io.coppice.engine.insert.PositionStore;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;

/**
 * Reads the positions of one producer in a source and in the targets of its views. After each
 * change of the catalog, {@link TargetKeys} matches the targets' positions with their views anew.
 * Confined to one thread.
 */
final class ProducerKeys {
  private final ProducerSource source;
  private final String producer;
  private final Map<ProducerTree, String> keys = new HashMap<>();
  private final Map<ProducerTree, Optional<Position>> positions = new HashMap<>();
  private final List<Position> doubtful = new ArrayList<>();

  /** For each matched target, the keys that it had, and those that its views will get. */
  private final Map<ManagedStorage, Set<String>> expected = new HashMap<>();

  /**
   * Reads the positions.
   *
   * @param trusted matches remembered positions that need not be read. Targets commit first, and
   *     only a remembered position of theirs would show that the source's is outdated. So after one
   *     position had to be read, all further ones are read too
   */
  ProducerKeys(ProducerSource source, String producer, Predicate<Position> trusted)
      throws IOException {
    this.source = source;
    this.producer = producer;
    boolean remembers = true;
    // Targets first: a position that is read later is then not behind them by mistake.
    for (ProducerTree node : source.tree().storing()) {
      if (positions.containsKey(node)) {
        continue;
      }
      PositionStore store = source.route().positions(node.table());
      String wanted = wanted(node);
      Optional<String> key =
          node.view().isEmpty()
              ? Optional.of(wanted)
              : Optional.ofNullable(matched().get(List.of(node.table(), wanted)));
      Optional<Position> remembered =
          remembers ? key.flatMap(store::remembered).filter(trusted) : Optional.empty();
      remembers = remembered.isPresent();
      Optional<Position> position = remembered.or(() -> key.flatMap(store::read));
      // A RESTORE can bring a position under a former key, and leave today's without rows.
      if (position.filter(one -> one.next() > 0).isPresent() || node.view().isEmpty()) {
        keys.put(node, key.orElseThrow());
        positions.put(node, position);
      } else {
        remembers = false;
        match(node.table(), store);
      }
    }
  }

  private Map<List<Object>, String> matched() {
    return source.route().routes().matchedKeys();
  }

  /** Replicas of release ba281d02 would not follow a key that has moved, nor write the new form. */
  private static boolean hasOldReplicas(ManagedStorage target) {
    return target instanceof ReplicatedStorage replica
        && replica.protocol().tenures().replica().shard().hasProducersWithoutSources();
  }

  private String wanted(ProducerTree node) {
    boolean named = node.view().isPresent() && !hasOldReplicas(node.table());
    return new PositionKey(
            producer, named ? Optional.of(source.in(node.table())) : Optional.empty(), node.path())
        .text();
  }

  private void match(ManagedStorage target, PositionStore store) throws IOException {
    source.route().requireSameSources(target);
    Predicate<String> ofProducer = PositionKey.ofProducer(producer);
    SortedMap<String, Position> stored =
        hasOldReplicas(target)
            ? store.some(ofProducer)
            : store.edit(
                ofProducer, all -> new TargetKeys(source, target, all).rename(all, this::wanted));
    TargetKeys found = new TargetKeys(source, target, stored);
    expected.put(target, new HashSet<>(stored.keySet()));
    List<ProducerTree> branches = source.tree().branchesInto(target);
    for (ProducerTree branch : branches) {
      String wanted = wanted(branch);
      keys.put(branch, found.key(branch).orElse(wanted));
      expected.get(target).add(wanted);
      positions.put(branch, found.position(branch));
      matched().put(List.of(target, wanted), keys.get(branch));
    }
    if (branches.stream().anyMatch(source.tree().tops()::contains)) {
      found.doubtful().ifPresent(doubtful::add);
    }
  }

  String key(ProducerTree node) {
    return keys.get(node);
  }

  Optional<Position> position(ProducerTree node) {
    return positions.getOrDefault(node, Optional.empty());
  }

  /**
   * The keys under which another server may create a position that a view lacks. Its Null table has
   * another id, and its view may have another name.
   */
  Optional<Predicate<String>> rivals(ProducerTree node) {
    if (node.view().isEmpty() || position(node).isPresent()) {
      return Optional.empty();
    }
    Set<String> known = expected.get(node.table());
    return Optional.of(
        PositionKey.ofProducer(producer)
            .and(key -> !known.contains(key))
            .and(
                key ->
                    PositionKey.parse(key)
                        .filter(one -> source.wouldTake(one, node.table()))
                        .isPresent()));
  }

  /** The positions of the {@link ProducerTree#tops} that have one. */
  List<Position> tops() {
    return source.tree().tops().stream().flatMap(top -> position(top).stream()).toList();
  }

  /** See {@link TargetKeys#doubtful}; none if any top has a position. */
  List<Position> doubtful() {
    return tops().isEmpty() ? doubtful : List.of();
  }
}
