package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.KeyedCounters;
import io.coppice.parts.aggregate.set.ValueCounters;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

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

  private final Fold fold;
  private final List<DataType> arguments;
  private final DataType key;
  private final List<DataType> values;
  private final boolean[] floats;
  private final boolean[] signed;
  private final boolean tuple;
  private final KeyedCounters maps;
  private final ValueCounters entries;

  /** The values that are folded in next. */
  private final long[] next;

  private KeyedFolds(Fold fold, List<DataType> arguments, List<DataType> elements, boolean tuple) {
    super(type(fold, elements));
    this.fold = fold;
    this.arguments = arguments;
    this.key = elements.get(0);
    this.values = elements.subList(1, elements.size());
    this.tuple = tuple;
    this.maps = new KeyedCounters(key, values.size());
    this.entries = maps.entries();
    this.next = new long[values.size()];
    this.floats = new boolean[next.length];
    this.signed = new boolean[next.length];
    for (int i = 0; i < next.length; i++) {
      floats[i] = values.get(i).isFloat();
      signed[i] = TypePredicates.signed(values.get(i));
    }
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
            && KeyedCounters.takes(elements.get(0))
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
    entries.grow(groups);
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
    int count = arrays[0].offsets[rows];
    maps.read(given.get(0).part(arrays[0].elements, key, count), count);
    long[][] folded = new long[values.size()][];
    Arrays.setAll(folded, i -> longs(arrays[i + 1].elements));

    for (int row = 0; row < rows; row++) {
      for (int i = 0; groups[row] >= 0 && i < arrays[0].length(row); i++) {
        for (int v = 0; v < next.length; v++) {
          next[v] = folded[v][arrays[v + 1].from(row) + i];
        }
        int before = entries.size(groups[row]);
        put(groups[row], maps.enterRow(groups[row], arrays[0].from(row) + i), before);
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
              "an aggregate function such as sumMap got an array of %s keys and an array of %s values; both must have the same size",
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

  /** Folds the {@link #next} values into an entry. It is new if the group had fewer before. */
  private void put(int group, int entry, int sizeBefore) {
    long[] array = entries.array(group);
    boolean fresh = entries.size(group) > sizeBefore;
    for (int i = 0; i < next.length; i++) {
      array[entry + i] = fresh ? next[i] : folded(i, array[entry + i], next[i]);
    }
  }

  private long folded(int value, long a, long b) {
    if (floats[value]) {
      double x = Double.longBitsToDouble(a);
      double y = Double.longBitsToDouble(b);
      return switch (fold) {
        case SUM -> Double.doubleToRawLongBits(x + y);
        case LEAST -> y < x || Double.isNaN(x) ? b : a;
        case GREATEST -> y > x || Double.isNaN(x) ? b : a;
      };
    }
    int compared = signed[value] ? Long.compare(b, a) : Long.compareUnsigned(b, a);
    return switch (fold) {
      case SUM -> a + b;
      case LEAST -> compared < 0 ? b : a;
      case GREATEST -> compared > 0 ? b : a;
    };
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ValueCounters theirs = ((KeyedFolds) other).entries;
    for (int i = 0; i < groups.length; i++) {
      long[] array = theirs.array(i);
      for (int at = theirs.start(i);
          groups[i] >= 0 && at < theirs.end(i);
          at = theirs.next(array, at)) {
        System.arraycopy(array, at, next, 0, next.length);
        int before = entries.size(groups[i]);
        put(groups[i], maps.enterLike(groups[i], array, at), before);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(entries.size(group));
    long[] array = entries.array(group);
    for (int entry : maps.sorted(group)) {
      maps.saveKey(array, entry, to);
      for (int i = 0; i < next.length; i++) {
        to.u64(array[entry + i]);
      }
    }
  }

  @Override
  void load(int group, ByteReader from) {
    for (int left = from.count("keys of a state", from.remaining()); left > 0; left--) {
      int before = entries.size(group);
      int entry = maps.enterStored(group, from);
      for (int i = 0; i < next.length; i++) {
        next[i] = from.u64();
      }
      put(group, entry, before);
    }
  }

  @Override
  public boolean clear() {
    return entries.clear();
  }

  @Override
  public long resultBytes() {
    return heapBytes();
  }

  @Override
  public long heapBytes() {
    return maps.heapBytes();
  }

  private boolean isInResult(long[] array, int entry) {
    for (int i = 0; i < next.length; i++) {
      if (array[entry + i] << (floats[i] ? 1 : 0) != 0) {
        return true;
      }
    }
    return fold != Fold.SUM;
  }

  @Override
  Values results(int groups) {
    LongArena keys = LongArena.ofOne();
    LongArena folds = new LongArena(); // a list for each array of values
    folds.grow(next.length);
    int[] sizes = Heap.ints(groups);
    for (int group = 0; group < groups; group++) {
      long[] array = entries.array(group);
      for (int entry : maps.sorted(group)) {
        if (isInResult(array, entry)) {
          sizes[group]++;
          maps.copyKey(array, entry, keys);
          for (int i = 0; i < next.length; i++) {
            folds.add(i, array[entry + i]);
          }
        }
      }
    }
    int[] offsets = Results.offsets(groups, group -> sizes[group]);
    Values[] lists = new Values[next.length + 1];
    lists[0] = Results.arrays(offsets, maps.decodeKeys(keys));
    for (int i = 0; i < next.length; i++) {
      DataType element = LeafTypes.element(type().bare().children().get(i + 1));
      Heap.taking((floats[i] ? 16L : 8L) * (folds.end(i) - folds.start(i)));
      long[] bits = Arrays.copyOfRange(folds.array(i), folds.start(i), folds.end(i));
      lists[i + 1] =
          Results.arrays(
              offsets,
              floats[i]
                  ? Results.of(
                      Arrays.stream(bits).mapToDouble(Double::longBitsToDouble).toArray(),
                      bits.length,
                      element)
                  : Results.of(bits, bits.length, element));
    }
    return Results.tuples(lists);
  }
}
