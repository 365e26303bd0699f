package io.coppice.engine;

import io.coppice.parts.name.FileNames;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the keys of a producer's marks. A key has the names of the views that lead to its table,
 * and a RENAME or a RESTORE changes those. Below a MergeTree source that costs nothing, because the
 * source's mark counts. Below a Null source there is no other mark. So a table that has none under
 * today's key goes on with one whose views no longer lead to it. Stateless.
 */
final class ProducerKeys {
  private ProducerKeys() {}

  /** The key for each table of a tree that has marks. */
  static Map<ProducerTree, String> of(InsertRoute route, ProducerTree tree, String producer) {
    Map<ProducerTree, String> keys = new HashMap<>();
    tree.storing().forEach(node -> keys.put(node, node.key(producer)));
    for (ProducerTree top : tree.marks().isEmpty() ? tree.tops() : List.<ProducerTree>of()) {
      MarkStore marks = top.marks().orElseThrow();
      List<Object> place = List.of(top.table(), keys.get(top));
      String key = route.routes().formerKeys().getOrDefault(place, keys.get(top));
      if (marks.remembered(key).or(() -> marks.read(key)).isPresent()) {
        keys.put(top, key);
        continue;
      }
      for (String former : former(route, top, marks.all().keySet(), producer)) {
        if (!keys.containsValue(former)) {
          keys.put(top, former);
          route.routes().formerKeys().put(place, former);
          break;
        }
      }
    }
    return keys;
  }

  /** The keys of a producer that nothing leads to, first those with the same last view. */
  private static List<String> former(
      InsertRoute route, ProducerTree top, Collection<String> stored, String producer) {
    String name = FileNames.escape(producer);
    List<String> found = new ArrayList<>(stored);
    found.removeIf(key -> !key.startsWith(name + "@"));
    if (!found.isEmpty()) {
      Set<String> live = paths(route, top.table());
      found.removeIf(key -> live.contains(key.substring(name.length())));
      String view = top.path().substring(top.path().lastIndexOf(FileNames.escape(".")));
      found.sort(Comparator.comparing(key -> !key.endsWith(view)));
    }
    return found;
  }

  /** The paths by which any table's rows reach a table. */
  private static Set<String> paths(InsertRoute route, ManagedStorage target) {
    return route.routes().sources().stream()
        .filter(
            source ->
                route.routes().reached(source).stream()
                    .anyMatch(one -> one.storage().equals(target)))
        .flatMap(source -> ProducerTree.of(route.to(source)).storing().stream())
        .filter(node -> node.table().equals(target))
        .map(ProducerTree::path)
        .collect(Collectors.toSet());
  }
}
