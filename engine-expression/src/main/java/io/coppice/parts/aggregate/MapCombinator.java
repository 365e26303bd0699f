package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.parts.aggregate.values.MapKeys;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * The combinator Map: a function of the values under each key of maps. Each key of a group is one
 * group of that function. A state is the number of keys, then each key with the function's state.
 */
final class MapCombinator extends Aggregator {
  private static final int MAP_BYTES = 64;
  private static final int ENTRY_BYTES = 96;

  private final MapType argument;
  private final Aggregator function;
  private final MapKeys keys;
  private final List<TreeMap<Object, Integer>> maps = new ArrayList<>();
  private int entries;
  private long entryBytes;

  MapCombinator(MapType argument, DataType key, Aggregator function) {
    super(new MapType(key, function.type()));
    this.argument = argument;
    this.function = function;
    this.keys = new MapKeys(key);
  }

  @Override
  void grow(int groups) {
    while (maps.size() < groups) {
      Heap.taking(MAP_BYTES);
      maps.add(new TreeMap<>(keys));
    }
  }

  private int entry(int group, Object key) {
    return maps.get(group)
        .computeIfAbsent(
            key,
            added -> {
              Heap.taking(ENTRY_BYTES);
              entryBytes += ENTRY_BYTES + MapKeys.heapBytes(added);
              return entries++;
            });
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    Values.Lists map = columns.get(0).lists(argument);
    int count = map.offsets[rows];
    if (count == 0) {
      return;
    }
    List<BatchColumn> pair =
        columns.get(0).part(map.elements, argument.entry(), count).elements(argument.entry());
    IntFunction<Object> keyAt = keys.of(pair.get(0).values(argument.key()));
    int[] inner = Heap.ints(count);
    for (int row = 0; row < rows; row++) {
      for (int i = map.offsets[row]; i < map.offsets[row + 1]; i++) {
        inner[i] = groups[row] < 0 ? -1 : entry(groups[row], keyAt.apply(i));
      }
    }
    function.addColumns(pair.subList(1, 2), inner, count, entries);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    MapCombinator theirs = (MapCombinator) other;
    int[] inner = Heap.ints(theirs.entries);
    Arrays.fill(inner, -1);
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group >= 0) {
        theirs.maps.get(i).forEach((key, entry) -> inner[entry] = entry(group, key));
      }
    }
    function.merge(theirs.function, inner, entries);
  }

  @Override
  void arrange(int groups) {
    function.grow(entries);
    function.arrange(entries);
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(maps.get(group).size());
    maps.get(group)
        .forEach(
            (key, entry) -> {
              keys.save(key, to);
              function.save(entry, to);
            });
  }

  @Override
  void load(int group, ByteReader from) {
    for (int left = from.count("keys of a state", from.remaining()); left > 0; left--) {
      int entry = entry(group, keys.load(from));
      function.grow(entries);
      function.load(entry, from);
    }
  }

  @Override
  public long heapBytes() {
    return (long) MAP_BYTES * maps.size() + entryBytes + function.heapBytes();
  }

  @Override
  void write(FieldVector to, int groups) {
    NumberVectors.begin(to, groups);
    List<Object> all = new ArrayList<>();
    int[] order = Heap.ints(entries);
    Memory.putInt(Vectors.offsets(to), 0);
    for (int group = 0; group < groups; group++) {
      maps.get(group)
          .forEach(
              (key, entry) -> {
                order[all.size()] = entry;
                all.add(key);
              });
      Memory.putInt(Vectors.offsets(to) + (group + 1) * 4L, all.size());
    }
    FieldVector pairs = ((ListVector) to).getDataVector();
    NumberVectors.begin(pairs, all.size());
    keys.write(all, pairs.getChildrenFromFields().get(0));
    try (FieldVector results = function.finish("values", entries, to.getAllocator())) {
      Gather.append(results, order, 0, all.size(), pairs.getChildrenFromFields().get(1), 0);
    }
    Vectors.finish(to, groups);
  }

  @Override
  public void close() {
    function.close();
  }
}
