package io.coppice.parts.set;

import io.coppice.base.check.Internal;
import io.coppice.parts.name.PartName;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.roaringbitmap.RoaringBitmap;

/**
 * Some rows by their ids, and the columns that have changed in any of them. Offsets count modulo
 * 2^32. One thread fills it, and any may read it once it is in {@link Removals}.
 */
@Internal
public final class ChangedCells {
  /** Fewer rows are added one by one, because many short ranges make a bitmap slow. */
  private static final int MIN_RANGE_ROWS = 64;

  /** The offsets, by partition and block. */
  private final Map<String, NavigableMap<Long, RoaringBitmap>> rows = new HashMap<>();

  private final Set<String> columns = new TreeSet<>();

  private RoaringBitmap offsets(String partition, long block) {
    return rows.computeIfAbsent(partition, any -> new TreeMap<>())
        .computeIfAbsent(block, any -> new RoaringBitmap());
  }

  private NavigableMap<Long, RoaringBitmap> blocks(String partition) {
    return rows.getOrDefault(partition, Collections.emptyNavigableMap());
  }

  /** Returns false if the row was there already. */
  public boolean add(String partition, long block, long offset) {
    return offsets(partition, block).checkedAdd((int) offset);
  }

  /** Adds so many rows of a block, with consecutive offsets. */
  public void add(String partition, long block, long firstOffset, int count) {
    RoaringBitmap offsets = offsets(partition, block);
    long from = Integer.toUnsignedLong((int) firstOffset);
    if (count >= MIN_RANGE_ROWS && from + count <= 1L << Integer.SIZE) {
      offsets.add(from, from + count);
    } else {
      for (int i = 0; i < count; i++) {
        offsets.add((int) (firstOffset + i));
      }
    }
  }

  /** Takes a row out, and returns whether it was there. */
  public boolean remove(String partition, long block, long offset) {
    RoaringBitmap offsets = blocks(partition).get(block);
    return offsets != null && offsets.checkedRemove((int) offset);
  }

  public void addColumns(Collection<String> names) {
    columns.addAll(names);
  }

  public void addAll(ChangedCells other) {
    columns.addAll(other.columns);
    other.rows.forEach(
        (partition, blocks) -> blocks.forEach((block, some) -> offsets(partition, block).or(some)));
  }

  public Set<String> columns() {
    return Collections.unmodifiableSet(columns);
  }

  public long rowCount() {
    return rows.values().stream()
        .flatMap(blocks -> blocks.values().stream())
        .mapToLong(RoaringBitmap::getLongCardinality)
        .sum();
  }

  /** A copy with only the rows of a part. */
  public ChangedCells within(PartName part) {
    ChangedCells some = new ChangedCells();
    some.columns.addAll(columns);
    blocks(part.partition())
        .subMap(part.minBlock(), true, part.maxBlock(), true)
        .forEach((block, offsets) -> some.offsets(part.partition(), block).or(offsets));
    return some;
  }

  public boolean sharesRowWith(ChangedCells other) {
    for (Map.Entry<String, NavigableMap<Long, RoaringBitmap>> partition : rows.entrySet()) {
      for (Map.Entry<Long, RoaringBitmap> block : partition.getValue().entrySet()) {
        RoaringBitmap others = other.blocks(partition.getKey()).get(block.getKey());
        if (others != null && RoaringBitmap.intersects(block.getValue(), others)) {
          return true;
        }
      }
    }
    return false;
  }
}
