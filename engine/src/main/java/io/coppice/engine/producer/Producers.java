package io.coppice.engine.producer;

import io.coppice.base.error.EngineException;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.ProducerMark;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionHistory;
import io.coppice.replicated.producer.PositionKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists, sets and forgets the producers of a table. Thread-safe. */
public record Producers(InsertRoute route) {
  static ProducerMark published(String producer, Position position) {
    return new ProducerMark(
        producer,
        position.epoch(),
        position.isKnown() && position.next() > 0 ? position.first() : 0,
        position.sequence(),
        position.isKnown());
  }

  /** The positions of the producers that insert into the table, by name. */
  public List<ProducerMark> list() {
    ManagedStorage storage = route.version().storage();
    if (storage.table().isPresent()) {
      return AbstractMergeTreeStorage.of(storage).positions().all().entrySet().stream()
          .filter(position -> !position.getKey().contains("@"))
          .map(position -> published(FileNames.unescape(position.getKey()), position.getValue()))
          .sorted(Comparator.comparing(ProducerMark::producer))
          .toList();
    }
    ProducerSource source = source();
    if (source.tree().positions().isPresent()) {
      return new Producers(route.to(route.routes().of(source.tree().table()))).list();
    }
    return inTargets(source, target -> AbstractMergeTreeStorage.of(target).positions().all())
        .entrySet()
        .stream()
        .map(position -> published(position.getKey(), position.getValue()))
        .toList();
  }

  /**
   * The positions of a Null table as its targets have last seen them, under the keys that a
   * MergeTree table would have. It makes no ZooKeeper request.
   */
  SortedMap<String, Position> seen() {
    SortedMap<String, Position> positions = new TreeMap<>();
    try {
      inTargets(source(), PositionHandOver::seenIn)
          .forEach((producer, position) -> positions.put(FileNames.escape(producer), position));
    } catch (EngineException takesNoInserts) {
      // A source with a broken view must still be dropped.
    }
    return positions;
  }

  /** The position of each producer of a source that stores no rows. */
  private static Map<String, Position> inTargets(
      ProducerSource source, Function<ManagedStorage, SortedMap<String, Position>> read) {
    List<ProducerTree> tops = source.tree().tops();
    Map<String, List<Position>> known = new TreeMap<>();
    Map<String, List<Position>> doubtful = new TreeMap<>();
    for (ManagedStorage target : tops.stream().map(ProducerTree::table).distinct().toList()) {
      byProducer(read.apply(target))
          .forEach(
              (name, stored) -> {
                TargetKeys keys = new TargetKeys(source, target, stored);
                tops.stream()
                    .flatMap(top -> keys.position(top).stream())
                    .forEach(
                        position ->
                            known.computeIfAbsent(name, any -> new ArrayList<>()).add(position));
                keys.doubtful()
                    .ifPresent(position -> doubtful.put(name, List.of(position.unknown())));
              });
    }
    doubtful.forEach(known::putIfAbsent);
    Map<String, Position> common = new TreeMap<>();
    known.forEach((name, positions) -> common.put(name, ProducerTree.common(positions)));
    return common;
  }

  private static Map<String, SortedMap<String, Position>> byProducer(
      SortedMap<String, Position> positions) {
    Map<String, SortedMap<String, Position>> all = new HashMap<>();
    positions.forEach(
        (text, position) ->
            PositionKey.parse(text)
                .ifPresent(
                    key ->
                        all.computeIfAbsent(key.producer(), any -> new TreeMap<>())
                            .put(text, position)));
    return all;
  }

  /**
   * The producers with an unknown position in a table, also as a target of views. It asks nobody.
   */
  public static List<String> unknown(AbstractMergeTreeStorage table) {
    return table.positions().lastSeen().entrySet().stream()
        .filter(position -> !position.getValue().isKnown())
        .flatMap(position -> PositionKey.parse(position.getKey()).stream())
        .map(PositionKey::producer)
        .distinct()
        .sorted()
        .toList();
  }

  private ProducerSource source() {
    return new ProducerSource(route, ProducerTree.of(route));
  }

  /**
   * States that the tables have a producer's rows below a number. If some positions are unknown,
   * only those change.
   */
  public void set(String producer, long next) throws IOException {
    ProducerSource source = source();
    source.tree().requireSupported();
    ProducerKeys keys = new ProducerKeys(source, producer, remembered -> false);
    List<ProducerTree> nodes = source.tree().storing();
    List<ProducerTree> unknown =
        nodes.stream()
            .filter(node -> keys.position(node).filter(position -> !position.isKnown()).isPresent())
            .toList();
    for (ProducerTree node : unknown.isEmpty() || keys.tops().isEmpty() ? nodes : unknown) {
      String key = keys.key(node);
      node.positions()
          .orElseThrow()
          .edit(
              key::equals,
              positions -> {
                Position before = positions.getOrDefault(key, Position.NONE);
                long first = before.next() > 0 && before.first() <= next ? before.first() : 0;
                positions.put(key, new Position(before.epoch(), next == 0 ? 1 : first, next));
              });
    }
  }

  /** Forgets a producer; false if it is not known. Once the tops have, it counts as new. */
  public boolean drop(String producer) throws IOException {
    ProducerSource source = source();
    ProducerTree tree = source.tree();
    Predicate<String> ofProducer = PositionKey.ofProducer(producer);
    AtomicBoolean known = new AtomicBoolean();
    if (tree.positions().isPresent()) {
      String own = FileNames.escape(producer);
      Predicate<String> copy = PositionHistory.copyOf(own)::equals;
      // The unknown position of a source that is gone could not be dropped in any other way.
      Predicate<Map.Entry<String, Position>> going =
          position ->
              position.getKey().equals(own)
                  || copy.test(position.getKey())
                  || !position.getValue().isKnown();
      tree.positions()
          .get()
          .edit(
              ofProducer.or(copy),
              positions -> known.compareAndSet(false, positions.entrySet().removeIf(going)));
    }
    Set<ManagedStorage> tops =
        tree.tops().stream().map(ProducerTree::table).collect(Collectors.toSet());
    for (ManagedStorage target : targets(source, ofProducer)) {
      AbstractMergeTreeStorage.of(target)
          .positions()
          .edit(
              ofProducer.or(PositionHistory.copiesOf(ofProducer)),
              positions ->
                  known.compareAndSet(
                      false,
                      new TargetKeys(source, target, positions)
                          .forget(positions, tops.contains(target))));
    }
    return known.get();
  }

  /** The tables that the source's views fill, the tops first, and those that they have filled. */
  private List<ManagedStorage> targets(ProducerSource source, Predicate<String> ofProducer) {
    Stream<ManagedStorage> former =
        route.context().tables().open().stream()
            .filter(table -> table.table().isPresent())
            .filter(
                table ->
                    PositionHandOver.seenIn(table).keySet().stream()
                        .filter(ofProducer)
                        .flatMap(key -> PositionKey.parse(key).stream())
                        .anyMatch(key -> source.owns(key, table)));
    return Stream.concat(
            Stream.concat(source.tree().tops().stream(), source.tree().storing().stream())
                .map(ProducerTree::table),
            former)
        .filter(table -> !table.equals(source.tree().table()))
        .distinct()
        .toList();
  }
}
