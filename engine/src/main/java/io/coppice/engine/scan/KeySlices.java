package io.coppice.engine.scan;

import io.coppice.engine.scan.SplitPlanner.Chosen;
import io.coppice.parts.scan.KeyPrefixes;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Divides parts into ranges of the primary key, so that all rows of a key are in one split. The
 * bounds are entries of the parts' primary indexes. A granule that reaches across a bound is read
 * by the splits on both sides, and each keeps its own keys.
 */
final class KeySlices {
  private KeySlices() {}

  /** The first key of a granule. */
  private record Start(KeyPrefixes index, int granule, double sizeBytes) {
    int compare(KeyPrefixes other, int row) {
      return index.compare(granule, other.values(), row);
    }
  }

  static List<Slice> divide(
      List<Chosen> chosen, TableDefinition table, long splitBytes, ScanSource.Snapshot snapshot)
      throws IOException {
    Slice whole = whole(chosen);
    int length = whole.sizeBytes() > splitBytes ? keyLength(table) : 0;
    if (length == 0) {
      return chosen.isEmpty() ? List.of() : List.of(whole);
    }
    List<KeyPrefixes> indexes = new ArrayList<>();
    try {
      for (Chosen one : chosen) {
        KeyPrefixes index =
            KeyPrefixes.of(one.part(), table, length, snapshot.marks(), snapshot.allocator());
        indexes.add(index);
        if (index.rowCount() < one.part().granuleCount()) {
          return List.of(whole);
        }
      }
      return slices(chosen, indexes, bounds(chosen, indexes, splitBytes), length);
    } finally {
      indexes.forEach(KeyPrefixes::close);
    }
  }

  /**
   * How many leading elements of the key can bound a split. Graphite's rollup changes the key's
   * values, and equal floats may have different bits.
   */
  private static int keyLength(TableDefinition table) {
    return table.kind() == MergingKind.GRAPHITE
        ? 0
        : (int)
            KeyPrefixes.expressions(table).stream()
                .takeWhile(key -> !key.type().text().contains("Float"))
                .count();
  }

  private static IntStream granules(Chosen one) {
    return one.ranges().stream().flatMapToInt(range -> IntStream.range(range.from(), range.to()));
  }

  private static Slice whole(List<Chosen> chosen) {
    SliceBuilder all = new SliceBuilder();
    chosen.forEach(one -> granules(one).forEach(granule -> all.add(one, granule)));
    return all.build(0, Optional.empty(), Optional.empty());
  }

  /** Strictly ascending keys, with granules of about {@code splitBytes} between two. */
  private static List<Start> bounds(
      List<Chosen> chosen, List<KeyPrefixes> indexes, long splitBytes) {
    List<Start> starts = new ArrayList<>();
    for (int i = 0; i < chosen.size(); i++) {
      Chosen one = chosen.get(i);
      KeyPrefixes index = indexes.get(i);
      granules(one)
          .forEach(g -> starts.add(new Start(index, g, one.part().rowsIn(g) * one.rowBytes())));
    }
    starts.sort((a, b) -> a.compare(b.index(), b.granule()));
    List<Start> bounds = new ArrayList<>();
    double bytes = 0;
    for (int i = 0; i < starts.size(); i++) {
      Start start = starts.get(i);
      if (bytes >= splitBytes && starts.get(i - 1).compare(start.index(), start.granule()) < 0) {
        bounds.add(start);
        bytes = 0;
      }
      bytes += start.sizeBytes();
    }
    return bounds;
  }

  private static List<Slice> slices(
      List<Chosen> chosen, List<KeyPrefixes> indexes, List<Start> bounds, int length) {
    List<SliceBuilder> builders =
        Stream.generate(SliceBuilder::new).limit(bounds.size() + 1L).toList();
    for (int i = 0; i < chosen.size(); i++) {
      KeyPrefixes index = indexes.get(i);
      int first = 0;
      for (int granule : granules(chosen.get(i)).toArray()) {
        first = sliceOf(index, granule, bounds, first);
        // A granule's keys reach up to the first key of the next one, and may include it.
        int last =
            granule + 1 < index.rowCount()
                ? sliceOf(index, granule + 1, bounds, first)
                : bounds.size();
        builders.get(first).add(chosen.get(i), granule);
        for (int slice = first + 1; slice <= last; slice++) {
          builders.get(slice).share(chosen.get(i), granule);
        }
      }
    }
    List<Slice> slices = new ArrayList<>();
    for (int i = 0; i < builders.size(); i++) {
      slices.add(builders.get(i).build(length, encoded(bounds, i - 1), encoded(bounds, i)));
    }
    return slices;
  }

  /** The number of the slice that a key is in, which is not below {@code least}. */
  private static int sliceOf(KeyPrefixes index, int row, List<Start> bounds, int least) {
    int slice = least;
    while (slice < bounds.size() && bounds.get(slice).compare(index, row) <= 0) {
      slice++;
    }
    return slice;
  }

  private static Optional<byte[]> encoded(List<Start> bounds, int i) {
    return i < 0 || i == bounds.size()
        ? Optional.empty()
        : Optional.of(bounds.get(i).index().encoded(bounds.get(i).granule()));
  }
}
