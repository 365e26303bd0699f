package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.BinaryValues;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueTypes;
import io.coppice.parts.expression.Values;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code distinctDynamicTypes}, {@code distinctJSONPaths} and {@code distinctJSONPathsAndTypes}:
 * the names that the values of a group have, sorted.
 */
final class DistinctNames extends Aggregator {
  /** A name with its entries in two maps. */
  private static final int NAME_BYTES = 160;

  private final ValueType argument;
  private final boolean withTypes;
  private final ValueTypes types = new ValueTypes();

  /** For each group, its names, each with the names of its types if these are wanted. */
  private final List<Map<ByteBuffer, Set<ValueType>>> groups = new ArrayList<>();

  private long heldBytes;

  DistinctNames(DataType argument, boolean withTypes) {
    super(type(withTypes));
    this.argument = ValueType.of(argument);
    this.withTypes = withTypes;
  }

  static DataType type(boolean withTypes) {
    DataType names = new ArrayType(PlainType.STRING);
    return withTypes ? new MapType(PlainType.STRING, names) : names;
  }

  @Override
  void grow(int count) {
    while (groups.size() < count) {
      groups.add(new HashMap<>());
      heldBytes += NAME_BYTES;
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groupOf, int rows) {
    IndexedValues indexed = columns.get(0).indexedValues(argument.type());
    Values.Strings strings = (Values.Strings) indexed.values();
    DocumentCursor cursor = argument.type().isJson() ? new DocumentCursor(argument) : null;
    ByteWriter value = new ByteWriter();
    for (int row = 0; row < rows; row++) {
      if (groupOf[row] < 0) {
        continue;
      }
      int from = strings.from(indexed.place(row));
      int size = strings.length(indexed.place(row));
      value.clear();
      byte[] bytes = value.bytes(strings.bytes, from, size).array();
      if (cursor != null) {
        cursor.reset(bytes, 0, size);
        addPaths(groupOf[row], cursor);
      } else if (size > 0) {
        add(groupOf[row], ByteBuffer.wrap(types.at(bytes, 0, size).nameBytes()));
      }
    }
  }

  private void addPaths(int group, DocumentCursor path) {
    while (path.next()) {
      Set<ValueType> seen =
          add(
              group,
              ByteBuffer.wrap(path.pathBytes(), path.pathFrom(), path.pathTo() - path.pathFrom()));
      if (withTypes) {
        int typed = path.typedIndex();
        heldBytes +=
            seen.add(
                    typed >= 0
                        ? argument.child(typed)
                        : types.at(path.valueBytes(), path.valueFrom(), path.valueTo()))
                ? NAME_BYTES
                : 0;
      }
    }
  }

  /** The types of a name, which is copied if it is new. */
  private Set<ValueType> add(int group, ByteBuffer name) {
    Set<ValueType> seen = groups.get(group).get(name);
    if (seen == null) {
      Heap.taking(NAME_BYTES + name.remaining());
      heldBytes += NAME_BYTES + name.remaining();
      seen = withTypes ? new HashSet<>() : Set.of();
      groups.get(group).put(ByteBuffer.wrap(bytes(name)), seen);
    }
    return seen;
  }

  private static byte[] bytes(ByteBuffer name) {
    byte[] copy = new byte[name.remaining()];
    name.duplicate().get(copy);
    return copy;
  }

  @Override
  void absorb(Aggregator other, int[] groupOf) {
    for (int i = 0; i < groupOf.length; i++) {
      int group = groupOf[i];
      if (group >= 0) {
        ((DistinctNames) other)
            .groups
            .get(i)
            .forEach((name, seen) -> seen.forEach(add(group, name)::add));
      }
    }
  }

  @Override
  void write(FieldVector to, int count) {
    BinaryValues results = new BinaryValues(ValueType.of(type()));
    ByteWriter out = new ByteWriter();
    for (int group = 0; group < count; group++) {
      out.clear();
      save(group, out);
      results.read(out.array(), 0, to, group);
    }
    Vectors.finish(to, count);
  }

  /** A state is the result in RowBinary, in any order. */
  @Override
  void save(int group, ByteWriter out) {
    Map<byte[], Set<ValueType>> sorted = new TreeMap<>(Arrays::compareUnsigned);
    groups.get(group).forEach((name, seen) -> sorted.put(bytes(name), seen));
    out.varUInt(sorted.size());
    sorted.forEach(
        (name, seen) -> {
          out.string(name);
          if (withTypes) {
            out.varUInt(seen.size());
            seen.stream().sorted().forEach(type -> out.string(type.nameBytes()));
          }
        });
  }

  @Override
  void load(int group, ByteReader from) {
    for (int i = from.count("names", from.remaining()); i > 0; i--) {
      Set<ValueType> seen = add(group, ByteBuffer.wrap(from.stringBytes(from.remaining())));
      for (int k = withTypes ? from.count("types", from.remaining()) : 0; k > 0; k--) {
        seen.add(ValueType.named(ByteText.of(from.stringBytes(from.remaining()))));
      }
    }
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return heldBytes;
  }
}
