package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Memory;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.ValueCounters;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueTypes;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * {@code distinctDynamicTypes}, {@code distinctJSONPaths} and {@code distinctJSONPathsAndTypes}:
 * the names that the values of a group have, sorted.
 */
final class DistinctNames extends Aggregator {
  private static final byte[] NO_TYPE = {};
  private static final int RECENT_TYPES = 1 << 11;

  private final ValueType argument;
  private final boolean withTypes;
  private final ValueTypes types = new ValueTypes();
  private final ValueLongs encoding = ValueLongs.of(PlainType.STRING);

  /**
   * For each group its names. With types, an entry is a path, a type's name and the path's size.
   */
  private final ValueCounters names = new ValueCounters(encoding, 0);

  private final ByteWriter entry = new ByteWriter();

  // Types of Dynamic values that groups are known to have, by a hash of both.
  private final int[] recentGroups = new int[RECENT_TYPES];
  private final ValueType[] recentTypes = new ValueType[RECENT_TYPES];

  DistinctNames(DataType argument, boolean withTypes) {
    super(type(withTypes));
    this.argument = ValueType.of(argument);
    this.withTypes = withTypes;
  }

  static DataType type(boolean withTypes) {
    DataType names = new DataType.ArrayType(PlainType.STRING);
    return withTypes ? new DataType.MapType(PlainType.STRING, names) : names;
  }

  @Override
  void grow(int groups) {
    names.grow(groups);
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    IndexedValues indexed = columns.get(0).indexedValues(argument.type());
    Values.Strings strings = (Values.Strings) indexed.values();
    DocumentCursor cursor = argument.type().isJson() ? new DocumentCursor(argument) : null;
    for (int row = 0; row < rows; row++) {
      int from = strings.from(indexed.place(row));
      int to = strings.to(indexed.place(row));
      if (groups[row] >= 0 && cursor != null) {
        cursor.reset(strings.bytes, from, to);
        addPaths(groups[row], cursor);
      } else if (groups[row] >= 0 && from < to) {
        addType(groups[row], types.at(strings.bytes, from, to), strings.bytes[from]);
      }
    }
  }

  private void addType(int group, ValueType type, byte code) {
    int slot = group * 37 + code & recentTypes.length - 1;
    if (recentGroups[slot] != group || !type.equals(recentTypes[slot])) {
      recentGroups[slot] = group;
      recentTypes[slot] = type;
      add(group, type.nameBytes(), 0, type.nameBytes().length, NO_TYPE);
    }
  }

  private void addPaths(int group, DocumentCursor path) {
    while (path.next()) {
      byte[] type = withTypes ? typeOf(path).nameBytes() : NO_TYPE;
      add(group, path.pathBytes(), path.pathFrom(), path.pathTo(), type);
    }
  }

  private ValueType typeOf(DocumentCursor path) {
    return path.typedIndex() >= 0
        ? argument.child(path.typedIndex())
        : types.at(path.valueBytes(), path.valueFrom(), path.valueTo());
  }

  private void add(int group, byte[] name, int from, int to, byte[] type) {
    if (withTypes) {
      entry.clear();
      entry.bytes(name, from, to - from).bytes(type).u32(to - from);
      names.enter(group, encoding.encode(entry.array(), 0, entry.size()), 0);
    } else {
      names.enter(group, encoding.encode(name, from, to), 0);
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    names.merge(((DistinctNames) other).names, groups);
  }

  @Override
  Values results(int count) {
    GrowingColumn results = GrowingColumn.of(type());
    GrowingColumn entries = results.child(0);
    for (int group = 0; group < count; group++) {
      sorted(group)
          .forEach(
              (name, seen) -> {
                (withTypes ? entries.child(0) : entries).addBytes(name, 0, name.length);
                if (withTypes) {
                  seen.forEach(type -> entries.child(1).child(0).addBytes(type, 0, type.length));
                  entries.child(1).endRow();
                  entries.endRow();
                }
              });
      results.endRow();
    }
    return results.copy();
  }

  /** The names of a group, each with the names of its types. */
  private Map<byte[], List<byte[]>> sorted(int group) {
    Cancellation.spend(names.size(group));
    Map<byte[], List<byte[]>> sorted = new TreeMap<>(Arrays::compareUnsigned);
    for (int at : names.entries(group)) {
      entry.clear();
      encoding.decode(names.array(group), at, entry);
      int end = entry.size() - (withTypes ? Integer.BYTES : 0);
      int size = withTypes ? Memory.getInt(entry.array(), end) : end;
      List<byte[]> seen =
          sorted.computeIfAbsent(Arrays.copyOf(entry.array(), size), name -> new ArrayList<>());
      if (size < end) {
        seen.add(Arrays.copyOfRange(entry.array(), size, end));
      }
    }
    sorted.values().forEach(seen -> seen.sort(Arrays::compareUnsigned));
    return sorted;
  }

  /** A state is the result in RowBinary, in any order. */
  @Override
  void save(int group, ByteWriter out) {
    Map<byte[], List<byte[]>> sorted = sorted(group);
    out.varUInt(sorted.size());
    sorted.forEach(
        (name, seen) -> {
          out.string(name);
          if (withTypes) {
            out.varUInt(seen.size());
            seen.forEach(out::string);
          }
        });
  }

  @Override
  void load(int group, ByteReader from) {
    for (int i = from.count("names", from.remaining()); i > 0; i--) {
      byte[] name = from.stringBytes(from.remaining());
      add(group, name, 0, name.length, NO_TYPE);
      for (int k = withTypes ? from.count("types", from.remaining()) : 0; k > 0; k--) {
        ValueType type = ValueType.named(ByteText.of(from.stringBytes(from.remaining())));
        add(group, name, 0, name.length, type.nameBytes());
      }
    }
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public boolean clear() {
    Arrays.fill(recentTypes, null);
    return names.clear();
  }

  @Override
  public long heapBytes() {
    return names.heapBytes() + encoding.heapBytes();
  }
}
