package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.parts.scan.FormerIntervals;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.KeyPrefixes;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Divides parts into ranges of the primary key, so that all rows of a key are in one range. The
 * bounds are entries of the parts' primary indexes. A granule that reaches across a bound is read
 * by the ranges on both sides, and each keeps its own keys.
 */
public record KeyRanges(TableDefinition table, MarkCache marks, BufferAllocator allocator) {
  /**
   * The granules that are read of a part.
   *
   * @param rowWeight what one row counts for the size of a range
   */
  public record Input(LoadedPart part, List<GranuleRange> ranges, double rowWeight) {
    long rowCount() {
      long rows = 0;
      for (GranuleRange range : ranges) {
        rows += part.granuleStart(range.to()) - part.granuleStart(range.from());
      }
      return rows;
    }

    int[] granules() {
      return ranges.stream().flatMapToInt(r -> IntStream.range(r.from(), r.to())).toArray();
    }
  }

  /**
   * One range. A granule counts for the rows and the weight of the range that it begins in.
   *
   * @param granules by the name of their part, in the order of the inputs
   */
  public record Range(
      Map<String, List<GranuleRange>> granules, KeyBounds bounds, long rowCount, long weight) {}

  /**
   * The first key of a granule.
   *
   * @param preferred whether a range should begin here even if the one before is short
   */
  private record Start(KeyPrefixes index, int granule, double weight, boolean preferred) {
    int compare(KeyPrefixes other, int row) {
      return index.compare(granule, other.values(), row);
    }
  }

  private static final class Builder {
    private final Map<String, List<GranuleRange>> granules = new LinkedHashMap<>();
    private long rowCount;
    private double weight;

    void add(Input of, int granule) {
      share(of, granule);
      rowCount += of.part().rowsIn(granule);
      weight += of.part().rowsIn(granule) * of.rowWeight();
    }

    void share(Input of, int granule) {
      append(granules.computeIfAbsent(of.part().name(), name -> new ArrayList<>()), granule);
    }

    Range build(KeyBounds bounds) {
      return new Range(granules, bounds, rowCount, (long) weight);
    }
  }

  /** Adds a granule behind ascending ranges. */
  static void append(List<GranuleRange> ranges, int granule) {
    int last = ranges.size() - 1;
    if (last >= 0 && ranges.get(last).to() == granule) {
      ranges.set(last, new GranuleRange(ranges.get(last).from(), granule + 1));
    } else {
      ranges.add(new GranuleRange(granule, granule + 1));
    }
  }

  /** All granules as one range. */
  public static Range whole(List<Input> inputs) {
    Builder all = new Builder();
    for (Input input : inputs) {
      for (int granule : input.granules()) {
        all.add(input, granule);
      }
    }
    return all.build(KeyBounds.ALL);
  }

  /** Ranges of about this weight, in the order of the key. */
  public List<Range> divide(List<Input> inputs, long weight) throws IOException {
    return divide(inputs, weight, false);
  }

  /**
   * @param atLargeParts whether a range begins with each part that would fill a quarter of one.
   *     Large parts that follow each other are then in different ranges
   */
  List<Range> divide(List<Input> inputs, long weight, boolean atLargeParts) throws IOException {
    Range whole = whole(inputs);
    List<DataType> types = whole.weight() > weight ? keyTypes() : List.of();
    int length = keyLength(types);
    if (length == 0) {
      return inputs.isEmpty() ? List.of() : List.of(whole);
    }
    List<KeyPrefixes> indexes = new ArrayList<>();
    try {
      for (Input input : inputs) {
        KeyPrefixes index = KeyPrefixes.of(input.part(), table, types, length, marks, allocator);
        indexes.add(index);
        if (index.rowCount() < input.part().granuleCount()) {
          return List.of(whole);
        }
      }
      return ranges(inputs, indexes, bounds(inputs, indexes, weight, atLargeParts), length);
    } finally {
      indexes.forEach(KeyPrefixes::close);
    }
  }

  /** The types of the key's elements. None for Graphite, whose rollup changes the key's values. */
  List<DataType> keyTypes() {
    return table.kind() == MergingKind.GRAPHITE ? List.of() : KeyPrefixes.types(table);
  }

  /** How many of the {@link #keyTypes} can bound a range. Equal floats may have different bits. */
  int keyLength(List<DataType> types) {
    return (int)
        types.stream()
            .limit(FormerIntervals.sortedElements(table))
            .takeWhile(type -> !type.text().contains("Float"))
            .count();
  }

  /** Strictly ascending keys, with granules of about {@code weight} between two. */
  private static List<Start> bounds(
      List<Input> inputs, List<KeyPrefixes> indexes, long weight, boolean atLargeParts) {
    List<Start> starts = new ArrayList<>();
    for (int i = 0; i < inputs.size(); i++) {
      Input input = inputs.get(i);
      boolean preferred = atLargeParts && input.rowCount() * input.rowWeight() >= weight / 4.0;
      for (int granule : input.granules()) {
        double own = input.part().rowsIn(granule) * input.rowWeight();
        starts.add(new Start(indexes.get(i), granule, own, preferred));
        preferred = false;
      }
    }
    starts.sort((a, b) -> a.compare(b.index(), b.granule()));
    List<Start> bounds = new ArrayList<>();
    double since = 0;
    for (int i = 0; i < starts.size(); i++) {
      Start start = starts.get(i);
      if (since >= (start.preferred() ? weight / 8.0 : weight)
          && starts.get(i - 1).compare(start.index(), start.granule()) < 0) {
        bounds.add(start);
        since = 0;
      }
      since += start.weight();
    }
    return bounds;
  }

  private static List<Range> ranges(
      List<Input> inputs, List<KeyPrefixes> indexes, List<Start> bounds, int length) {
    List<Builder> builders = Stream.generate(Builder::new).limit(bounds.size() + 1L).toList();
    for (int i = 0; i < inputs.size(); i++) {
      KeyPrefixes index = indexes.get(i);
      int first = 0;
      for (int granule : inputs.get(i).granules()) {
        first = rangeOf(index, granule, bounds, first);
        // A granule's keys reach up to the first key of the next one, and may include it.
        int last =
            granule + 1 < index.rowCount()
                ? rangeOf(index, granule + 1, bounds, first)
                : bounds.size();
        builders.get(first).add(inputs.get(i), granule);
        for (int range = first + 1; range <= last; range++) {
          builders.get(range).share(inputs.get(i), granule);
        }
      }
    }
    List<Range> ranges = new ArrayList<>();
    for (int i = 0; i < builders.size(); i++) {
      ranges.add(
          builders.get(i).build(new KeyBounds(length, encoded(bounds, i - 1), encoded(bounds, i))));
    }
    return ranges;
  }

  /** The number of the range that a key is in, which is not below {@code least}. */
  private static int rangeOf(KeyPrefixes index, int row, List<Start> bounds, int least) {
    int range = least;
    while (range < bounds.size() && bounds.get(range).compare(index, row) <= 0) {
      range++;
    }
    return range;
  }

  private static Optional<byte[]> encoded(List<Start> bounds, int i) {
    return i < 0 || i == bounds.size()
        ? Optional.empty()
        : Optional.of(bounds.get(i).index().encoded(bounds.get(i).granule()));
  }
}
