package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.keys.GroupTable;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A {@link GroupTable} with the shortcuts that the form of a column allows. A key that first comes
 * with a dictionary is replaced by {@link KeyNumbers}. If all keys are integers then, {@link
 * DirectGroups} may spare the hash table. Of keys in runs, one row of each run is looked up.
 * Confined to one thread at a time.
 */
final class GroupKeys {
  private final List<DataType> types;

  /** Null for a key that is grouped by its values. */
  private final KeyNumbers[] numbered;

  private GroupTable groups;
  private int[] expanded = new int[0];

  /** Null unless all keys are grouped as integers. */
  private DirectGroups direct;

  GroupKeys(List<DataType> types) {
    this.types = types;

    this.numbered = new KeyNumbers[types.size()];
    begin();
  }

  private void begin() {
    List<DataType> grouped = new ArrayList<>(types);
    for (int key = 0; key < numbered.length; key++) {
      grouped.set(key, numbered[key] == null ? types.get(key) : KeyNumbers.TYPE);
    }
    groups = new GroupTable(grouped);
    direct =
        grouped.stream().allMatch(TypePredicates::heldAsLongs) ? new DirectGroups(grouped) : null;
  }

  /** The groups of the rows of a batch, in an array that the next call uses again. */
  int[] of(List<BatchColumn> keys, int rows, BatchMemory memory) {
    return NotInlined.get(() -> of(keys, rows, true, memory));
  }

  /** As {@link #of}, for keys that seldom repeat: those of a partition, or of other groups. */
  int[] ofScattered(List<BatchColumn> keys, int rows, BatchMemory memory) {
    return NotInlined.get(() -> of(keys, rows, false, memory));
  }

  private int[] of(List<BatchColumn> keys, int rows, boolean repeating, BatchMemory memory) {
    if (count() == 0) {
      chooseNumbered(keys);
    }
    List<BatchColumn> grouped = new ArrayList<>(keys);
    for (int key = 0; key < numbered.length; key++) {
      if (numbered[key] != null) {
        grouped.set(key, numbered[key].of(keys.get(key), memory));
      }
    }
    if (direct != null) {
      direct.count(rows);
    }
    int[] ends = commonRuns(grouped);
    if (ends == null) {
      return find(grouped, rows, repeating);
    }
    Selection lasts =
        Selection.ascending(Arrays.stream(ends).map(end -> end - 1).toArray(), ends.length);
    int[] ofRuns = find(grouped.stream().map(key -> key.pick(lasts)).toList(), ends.length, true);
    expanded = expanded.length < rows ? Heap.ints(rows) : expanded;
    for (int run = 0; run < ends.length; run++) {
      Arrays.fill(expanded, run == 0 ? 0 : ends[run - 1], ends[run], ofRuns[run]);
    }
    return expanded;
  }

  private int[] find(List<BatchColumn> keys, int rows, boolean repeating) {
    DirectGroups.Lookup lookup = groups::of;
    int[] found = direct == null || !repeating ? null : direct.of(keys, rows, lookup);
    return found != null ? found : lookup.of(keys, rows);
  }

  /** The rows before which any key changes, and the end; null unless all keys are in runs. */
  private static int[] commonRuns(List<BatchColumn> keys) {
    IntStream ends = IntStream.empty();
    for (BatchColumn key : keys) {
      if (key.coded() == null || key.coded().codes().runEnds() == null) {
        return null;
      }
      ends = IntStream.concat(ends, Arrays.stream(key.coded().codes().runEnds()));
    }
    return ends.filter(end -> end > 0).sorted().distinct().toArray();
  }

  private void chooseNumbered(List<BatchColumn> keys) {
    boolean changed = false;
    for (int key = 0; key < numbered.length; key++) {
      if (numbered[key] == null
          && !TypePredicates.heldAsLongs(types.get(key))
          && keys.get(key).coded() != null) {
        numbered[key] = new KeyNumbers(types.get(key));
        changed = true;
      }
    }
    if (changed) {

      begin();
    }
  }

  /** A copy of the keys, a row for each group. It is not counted. */
  Block keys() {
    return ScratchArrays.unlent(() -> keys(CompactColumn::ofOwn));
  }

  /** The same, valid until the memory is released. */
  Block keys(BatchMemory memory) {
    return memory.lendingTo(() -> keys(CompactColumn::ofLent));
  }

  /** The keys as columns that are copied when they are read. */
  List<BatchColumn> deferredKeys(BatchMemory memory) {
    List<BatchColumn> columns = new ArrayList<>();
    for (KeyNumbers numbers : numbered) {
      int key = columns.size();
      columns.add(
          numbers == null
              ? BatchColumn.deferred(() -> groups.key(key), types.get(key), count(), memory)
              : memory
                  .lendingTo(() -> numbers.decode(() -> groups.key(key)))
                  .open(types.get(key), memory));
    }
    return columns;
  }

  private Block keys(Function<Values, CompactColumn> wrap) {
    List<CompactColumn> columns = new ArrayList<>();
    for (KeyNumbers numbers : numbered) {
      int key = columns.size();
      columns.add(
          numbers == null ? wrap.apply(groups.key(key)) : numbers.decode(() -> groups.key(key)));
    }
    return new Block(types, columns, count());
  }

  /** See {@link GroupTable#expectCacheMisses}. */
  void expectCacheMisses() {
    groups.expectCacheMisses();
  }

  int count() {
    return groups.count();
  }

  long heapBytes() {
    long bytes = groups.heapBytes() + (direct == null ? 0 : direct.heapBytes());
    for (KeyNumbers numbers : numbered) {
      bytes += numbers == null ? 0 : numbers.heapBytes();
    }
    return bytes;
  }

  /** Forgets all groups and keeps the memory. */
  void clear() {
    groups.clear();
    if (direct != null) {
      direct.clear();
    }
    Arrays.stream(numbered).filter(Objects::nonNull).forEach(KeyNumbers::clear);
  }
}
