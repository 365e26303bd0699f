package io.coppice.expression.function.lookup;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.LongStream;

/** The tree that the HIERARCHICAL attribute of a dictionary makes of its keys. Thread-safe. */
final class DictionaryHierarchy {

  private final LookupRows rows;
  private final Values.Longs parents;
  private final long root;
  private Map<Long, List<Long>> children;

  DictionaryHierarchy(LookupRows rows, int parentColumn) {
    this.rows = rows;
    this.parents = (Values.Longs) rows.column(parentColumn);
    this.root = parents.isNull(rows.absent()) ? 0 : parents.get(rows.absent());
  }

  /** A key and its ancestors, each once; none if the key is not there. */
  List<Long> upwards(long key) {
    Set<Long> path = new LinkedHashSet<>();
    long at = key;
    for (int row = rows.find(at); row != rows.absent() && path.add(at); row = rows.find(at)) {
      if (parents.isNull(row) || parents.get(row) == root) {
        break;
      }
      at = parents.get(row);
    }
    return List.copyOf(path);
  }

  /** The descendants of a key, level by level; all levels for 0. A cycle ends before the key. */
  synchronized List<Long> downwards(long key, long levels) {
    if (children == null) {
      Heap.taking(2L * ValueSizes.OBJECT_BYTES * rows.count());
      children = new HashMap<>();
      for (int i = 0; i < rows.count(); i++) {
        int row = rows.row(i);
        if (!parents.isNull(row)) {
          children
              .computeIfAbsent(parents.get(row), any -> new ArrayList<>())
              .add(((Values.Longs) rows.column(0)).get(row));
        }
      }
    }
    Set<Long> found = new LinkedHashSet<>();
    List<Long> level = List.of(key);
    for (long depth = 0; !level.isEmpty() && (levels == 0 || depth < levels); depth++) {
      level =
          level.stream()
              .flatMap(one -> children.getOrDefault(one, List.of()).stream())
              .filter(child -> child != key && found.add(child))
              .toList();
    }
    return List.copyOf(found);
  }

  /** A column of arrays of keys. */
  static Values arrays(int count, IntFunction<List<Long>> ofRow) {
    int[] offsets = Heap.ints(count + 1);
    LongStream.Builder all = LongStream.builder();
    for (int row = 0; row < count; row++) {
      Cancellation.current().check();
      List<Long> keys = ofRow.apply(row);
      Heap.taking(16L * keys.size());
      keys.forEach(all::add);
      offsets[row + 1] = ValueSizes.elementCount((long) offsets[row] + keys.size());
    }
    return new Values.Lists(offsets, new Values.Longs(all.build().toArray()), false, null);
  }
}
