package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.MapKeys;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * {@code sumMap}, {@code minMap} and {@code maxMap} of arrays: the first has keys, the others have
 * values of integers or floats, which are folded key by key. A state has the keys in their order,
 * each with its values, of which sums have eight bytes. Of sums, keys that have only zeros are left
 * out.
 */
final class KeyedFolds extends Aggregator {
  /** The operation on two values. */
  enum Fold {
    SUM,
    LEAST,
    GREATEST
  }

  private static final int MAP_BYTES = 64;
  private static final int ENTRY_BYTES = 96;

  private final Fold fold;
  private final List<DataType> arguments;
  private final MapKeys keys;
  private final List<DataType> values;
  private final boolean tuple;
  private final List<TreeMap<Object, long[]>> maps = new ArrayList<>();
  private long entryBytes;

  private KeyedFolds(Fold fold, List<DataType> arguments, List<DataType> elements, boolean tuple) {
    super(type(fold, elements));
    this.fold = fold;
    this.arguments = arguments;
    this.keys = new MapKeys(elements.get(0));
    this.values = elements.subList(1, elements.size());
    this.tuple = tuple;
  }

  /** The states for arguments; empty if there is a type among them that is not supported. */
  static Optional<KeyedFolds> of(Fold fold, List<DataType> arguments) {
    boolean tuple = arguments.size() == 1 && arguments.get(0).isTuple();
    List<DataType> arrays =
        tuple
            ? ((TupleType) arguments.get(0))
                .elements().stream().map(DataType.Element::type).toList()
            : arguments;
    List<DataType> elements = new ArrayList<>();
    for (DataType array : arrays) {
      if (!(array.storage() instanceof ArrayType of)) {
        return Optional.empty();
      }
      elements.add(of.element().withoutLowCardinality());
    }
    boolean served =
        elements.size() > 1
            && MapKeys.takes(elements.get(0))
            && elements.stream().skip(1).allMatch(t -> TypePredicates.integer(t) || t.isFloat());
    return served
        ? Optional.of(new KeyedFolds(fold, arguments, elements, tuple))
        : Optional.empty();
  }

  private static DataType type(Fold fold, List<DataType> elements) {
    List<DataType.Element> types = new ArrayList<>();
    for (DataType element : elements) {
      boolean wide = fold == Fold.SUM && !types.isEmpty();
      types.add(
          new DataType.Element(
              Optional.empty(), new ArrayType(wide ? BaseFunctions.sumType(element) : element)));
    }
    return new TupleType(types);
  }

  @Override
  void grow(int groups) {
    while (maps.size() < groups) {
      Heap.taking(MAP_BYTES);
      maps.add(new TreeMap<>(keys));
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    List<BatchColumn> given = tuple ? columns.get(0).elements(arguments.get(0)) : columns;
    List<DataType> types = tuple ? arguments.get(0).children() : arguments;
    Values.Lists[] arrays = new Values.Lists[given.size()];
    Arrays.setAll(arrays, i -> given.get(i).lists(types.get(i)));
    if (!anyKeys(arrays, groups, rows)) {
      return;
    }
    IntFunction<Object> keyAt = keys.of(arrays[0].elements);
    long[][] folded = new long[values.size()][];
    Arrays.setAll(folded, i -> longs(arrays[i + 1].elements));
    long[] next = new long[folded.length];
    for (int row = 0; row < rows; row++) {
      for (int i = 0; groups[row] >= 0 && i < arrays[0].length(row); i++) {
        for (int v = 0; v < next.length; v++) {
          next[v] = folded[v][arrays[v + 1].from(row) + i];
        }
        put(groups[row], keyAt.apply(arrays[0].from(row) + i), next);
      }
    }
  }

  /** Whether a row that counts has keys. Refuses one that has more or fewer values. */
  private static boolean anyKeys(Values.Lists[] arrays, int[] groups, int rows) {
    boolean any = false;
    for (int row = 0; row < rows; row++) {
      int count = arrays[0].length(row);
      for (int i = 1; groups[row] >= 0 && i < arrays.length; i++) {
        any |= count > 0;
        if (arrays[i].length(row) != count) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "an array of %d keys has one of %d values beside it",
              count,
              arrays[i].length(row));
        }
      }
    }
    return any;
  }

  private static long[] longs(Values numbers) {
    return (numbers instanceof Values.Longs longs
            ? longs
            : RawBytes.bits(numbers, PlainType.FLOAT64))
        .values();
  }

  /** Folds values, which are borrowed, into those of a key. */
  private void put(int group, Object at, long[] next) {
    long[] now = maps.get(group).get(at);
    if (now == null) {
      maps.get(group).put(at, next.clone());
      int sizeBytes = ENTRY_BYTES + 8 * next.length + MapKeys.heapBytes(at);
      entryBytes += sizeBytes;
      Heap.taking(sizeBytes);
      return;
    }
    for (int i = 0; i < now.length; i++) {
      now[i] = folded(values.get(i), now[i], next[i]);
    }
  }

  private long folded(DataType type, long a, long b) {
    if (type.isFloat()) {
      double x = Double.longBitsToDouble(a);
      double y = Double.longBitsToDouble(b);
      return switch (fold) {
        case SUM -> Double.doubleToRawLongBits(x + y);
        case LEAST -> y < x ? b : a;
        case GREATEST -> y > x ? b : a;
      };
    }
    int compared = TypePredicates.signed(type) ? Long.compare(b, a) : Long.compareUnsigned(b, a);
    return switch (fold) {
      case SUM -> a + b;
      case LEAST -> compared < 0 ? b : a;
      case GREATEST -> compared > 0 ? b : a;
    };
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    KeyedFolds theirs = (KeyedFolds) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        int group = groups[i];
        theirs.maps.get(i).forEach((at, next) -> put(group, at, next));
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(maps.get(group).size());
    maps.get(group)
        .forEach(
            (at, folds) -> {
              keys.save(at, to);
              for (long value : folds) {
                to.u64(value);
              }
            });
  }

  @Override
  void load(int group, ByteReader from) {
    int count = from.count("keys of a state", from.remaining());
    for (int i = 0; i < count; i++) {
      Object at = keys.load(from);
      long[] next = new long[values.size()];
      for (int v = 0; v < next.length; v++) {
        next[v] = from.u64();
      }
      put(group, at, next);
    }
  }

  @Override
  public long heapBytes() {
    return (long) MAP_BYTES * maps.size() + entryBytes;
  }

  private boolean told(long[] folds) {
    for (int i = 0; i < folds.length; i++) {
      boolean zero = values.get(i).isFloat() ? folds[i] << 1 == 0 : folds[i] == 0;
      if (!zero) {
        return true;
      }
    }
    return fold != Fold.SUM;
  }

  @Override
  void write(FieldVector to, int groups) {
    NumberVectors.begin(to, groups);
    List<Map.Entry<Object, long[]>> all = new ArrayList<>();
    int[] ends = Heap.ints(groups + 1);
    for (int group = 0; group < groups; group++) {
      maps.get(group).entrySet().stream().filter(e -> told(e.getValue())).forEach(all::add);
      ends[group + 1] = all.size();
    }
    List<FieldVector> lists = to.getChildrenFromFields();
    for (int i = 0; i < lists.size(); i++) {
      NumberVectors.begin(lists.get(i), groups);
      for (int group = 0; group <= groups; group++) {
        Memory.putInt(Vectors.offsets(lists.get(i)) + group * 4L, ends[group]);
      }
      FieldVector elements = ((ListVector) lists.get(i)).getDataVector();
      int value = i - 1;
      if (i == 0) {
        keys.write(all.stream().map(Map.Entry::getKey).toList(), elements);
      } else if (values.get(value).isFloat()) {
        double[] doubles =
            all.stream().mapToDouble(e -> Double.longBitsToDouble(e.getValue()[value])).toArray();
        NumberVectors.write(doubles, all.size(), elements);
      } else {
        long[] longs = all.stream().mapToLong(e -> e.getValue()[value]).toArray();
        NumberVectors.write(longs, all.size(), elements);
      }
    }
    Vectors.finish(to, groups);
  }
}
