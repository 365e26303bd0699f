package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.parts.aggregate.set.KeyedCounters;
import io.coppice.parts.aggregate.set.ValueCounters;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * The combinator Map: a function of the values under each key of maps. Each key of a group is one
 * group of that function. A state is the number of keys, then each key with the function's state.
 */
final class MapCombinator extends Aggregator {
  private final MapType argument;
  private final Aggregator function;

  /** The counter of a key is one more than its group in the function. */
  private final KeyedCounters maps;

  private final ValueCounters entries;
  private int innerCount;

  MapCombinator(MapType argument, DataType key, Aggregator function) {
    super(new MapType(key, function.type()));
    this.argument = argument;
    this.function = function;
    this.maps = new KeyedCounters(key, 1);
    this.entries = maps.entries();
  }

  @Override
  void grow(int groups) {
    entries.grow(groups);
  }

  /** The function's group for an entry, which gets one if it is new. */
  private int inner(int group, int entry) {
    long[] array = entries.array(group);
    if (array[entry] == 0) {
      array[entry] = ++innerCount;
    }
    return (int) array[entry] - 1;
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
    maps.read(pair.get(0), count);
    int[] inner = Heap.ints(count);
    for (int row = 0; row < rows; row++) {
      int group = groups[row];
      for (int i = map.offsets[row]; i < map.offsets[row + 1]; i++) {
        inner[i] = group < 0 ? -1 : inner(group, maps.enterRow(group, i));
      }
    }
    function.addColumns(pair.subList(1, 2), inner, count, innerCount);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    MapCombinator theirs = (MapCombinator) other;
    ValueCounters from = theirs.entries;
    int[] inner = Heap.ints(theirs.innerCount);
    Arrays.fill(inner, -1);
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      long[] array = from.array(i);
      for (int at = from.start(i); group >= 0 && at < from.end(i); at = from.next(array, at)) {
        inner[(int) array[at] - 1] = inner(group, maps.enterLike(group, array, at));
      }
    }
    function.merge(theirs.function, inner, innerCount);
  }

  @Override
  void arrange(int groups) {
    function.grow(innerCount);
    function.arrange(innerCount);
  }

  @Override
  void allowWrappedAverages() {
    function.allowWrappedAverages();
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(entries.size(group));
    for (int entry : maps.sorted(group)) {
      maps.saveKey(entries.array(group), entry, to);
      function.save(inner(group, entry), to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    for (int left = from.count("keys of a state", from.remaining()); left > 0; left--) {
      int inner = inner(group, maps.enterStored(group, from));
      function.grow(innerCount);
      function.load(inner, from);
    }
  }

  @Override
  void endLoading() {
    function.endLoading();
  }

  @Override
  public long resultBytes() {
    return heapBytes();
  }

  @Override
  public long heapBytes() {
    return maps.heapBytes() + function.heapBytes();
  }

  @Override
  Values results(int groups) {
    LongArena keys = LongArena.ofOne();
    int[] order = Heap.ints(innerCount);
    int count = 0;
    for (int group = 0; group < groups; group++) {
      for (int entry : maps.sorted(group)) {
        maps.copyKey(entries.array(group), entry, keys);
        order[count++] = inner(group, entry);
      }
    }
    return Results.arrays(
        Results.offsets(groups, entries::size),
        Results.tuples(maps.decodeKeys(keys), function.finish(innerCount).pick(order, count)));
  }

  @Override
  public void close() {
    function.close();
  }
}
