package io.coppice.engine.producer;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.producer.PositionHistory;
import io.coppice.replicated.producer.PositionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The table that a producer inserts into, as the targets of its views know it. A MergeTree table is
 * known by its id. A Null table is known by its name, because each server has a Null table of its
 * own, and a retry may come to any. Immutable.
 */
record ProducerSource(InsertRoute route, ProducerTree tree) {
  /** This source as the keys in a target name it. Plain tables of two servers can have one UUID. */
  PositionKey.Source in(ManagedStorage target) {
    ManagedStorage table = tree.table();
    String replica =
        table instanceof MergeTreeStorage && target instanceof ReplicatedStorage shared
            ? PositionKey.Source.digest(shared.protocol().name())
            : "";
    return new PositionKey.Source(table.sourceId(), replica, route.routes().of(table).name());
  }

  /** Whether a key in a target names this source. */
  boolean owns(PositionKey key, ManagedStorage target) {
    PositionKey.Source own = in(target);
    return key.source()
        .filter(
            stored ->
                own.storesRows()
                    ? stored.id().equals(own.id()) && stored.replica().equals(own.replica())
                    : !stored.storesRows() && stored.name().equals(own.name()))
        .isPresent();
  }

  /** Whether an insert of this source would go on with a key that another server has written. */
  boolean wouldTake(PositionKey key, ManagedStorage target) {
    return key.source().isPresent()
        && (owns(key, target)
            || (!in(target).storesRows() && !ofEarlier(List.of(key), target).isEmpty()));
  }

  /** The keys that name this source as it was before a RENAME, a RESTORE or a swap. */
  List<PositionKey> ofEarlier(List<PositionKey> keys, ManagedStorage target) {
    if (keys.isEmpty()) {
      return keys;
    }
    PositionKey.Source own = in(target);
    List<Predicate<PositionKey.Source>> tests;
    if (own.storesRows()) {
      Set<String> ids =
          PositionHistory.formerIds(
              tree.positions().orElseThrow().some(PositionHistory::isFormerId));
      Predicate<PositionKey.Source> former =
          one -> ids.contains(one.id()) && !one.id().equals(own.id());
      tests = List.of(former.and(one -> one.replica().equals(own.replica())), former);
    } else {
      Set<TableName> names = formerNames(own.name());
      tests =
          List.of(
              one -> one.id().equals(own.id()),
              one -> !one.storesRows() && names.contains(one.name()),
              one -> one.name().equals(own.name()));
    }
    return tests.stream()
        .map(test -> keys.stream().filter(key -> test.test(key.source().orElseThrow())).toList())
        .filter(found -> !found.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  private Set<TableName> formerNames(TableName name) {
    return tree.targets().stream()
        .flatMap(target -> route.routes().of(target.view().orElseThrow()).view().stream())
        .flatMap(view -> view.formerNames().getOrDefault(name, List.of()).stream())
        .collect(Collectors.toSet());
  }

  /** Matches the keys in a target that belong to another source of this server. */
  Predicate<PositionKey> ofOthers(ManagedStorage target) {
    Routes routes = route.routes();
    List<ProducerSource> others = new ArrayList<>();
    for (TableVersion source : routes.sources()) {
      if (routes.reached(source).stream().anyMatch(one -> one.storage().equals(target))) {
        try {
          others.add(new ProducerSource(route, ProducerTree.of(route.to(source))));
        } catch (EngineException takesNoInserts) {
          Heap.rethrowIfFull(takesNoInserts);
          // A source with a broken view uses none of its keys.
        }
      }
    }
    others.removeIf(other -> other.tree.table().equals(tree.table()));
    return key ->
        others.stream()
            .anyMatch(
                other ->
                    key.source().isPresent()
                        ? other.owns(key, target)
                        : other.tree.branchesInto(target).stream()
                            .anyMatch(branch -> branch.path().equals(key.path())));
  }
}
