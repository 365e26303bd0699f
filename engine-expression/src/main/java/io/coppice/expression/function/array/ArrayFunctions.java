package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.DistinctElements;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ElementMatches;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.RangePicks;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;

/** Functions that select, count or summarize the elements of an array. Stateless. */
public final class ArrayFunctions {
  /** As ClickHouse's function_range_max_elements_in_block. */
  private static final long MAX_RANGE = 500_000_000;

  private static final Bounds INTS = new Bounds(Integer.MIN_VALUE, Integer.MAX_VALUE);

  private ArrayFunctions() {}

  public static void register(Family family) {

    family.add(
        "arrayReverse(Array(Int32))",
        "The elements in reverse order.",
        "arrayReverse([1, 2]) => [2,1]",
        ArrayFunctions::reverse);
    family.add(
        "arrayDistinct(Array(Int32)) | (Array(String))",
        "The first of each set of equal elements, without NULL.",
        "arrayDistinct([2, 1, 2]) => [2,1]",
        ArrayFunctions::distinct);
    family.add(
        "arrayUniq(Array(Int32)) | (Array(String))",
        "Counts the distinct elements.",
        "arrayUniq([2, 1, 2]) => 2",
        ArrayFunctions::uniq);
    family.add(
        "arrayConcat(Array(Int32), Array(Int32))",
        "Joins arrays.",
        "arrayConcat([1], [2, 3]) => [1,2,3]",
        ArrayFunctions::concat);
    family.add(
        "mapFromArrays(Array(String), Array(Int32))",
        "A map of an array of keys and an array of values.",
        "mapFromArrays(['a'], [1]) => {'a':1}",
        ArrayFunctions::mapFromArrays,
        HANDLES_NULLS);
    family.add(
        "range(small) | (1, small, 2)",
        "The integers from a start (0) to before an end, by a step (1).",
        "range(3) => [0,1,2]",
        ArrayFunctions::range,
        SIZED_BY_NUMBERS);
  }

  /** Integers from one (0) to another, which is not among them, by a step (1). */
  private static Resolved range(Call call) {
    call.requireCount(1, 3);
    List<DataType> types = new ArrayList<>();
    for (int i = 0; i < call.count(); i++) {
      if (!call.type(i).isIntegerOrBool() || Types.big(call.type(i))) {
        throw call.illegalType(i);
      }
      types.add(call.type(i));
    }
    DataType element = Types.common(types, "range");
    if (Types.big(element)) {
      throw EngineException.of(
          ErrorCode.NO_COMMON_TYPE,
          "range: no common type for a signed integer and a UInt64; convert one of them");
    }
    boolean unsigned = !Types.signed(element);
    return new Resolved(
        new ArrayType(element),
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values.Longs starts =
              args.length == 1 ? Values.Longs.constant(0) : (Values.Longs) args[0];
          Values.Longs ends = (Values.Longs) args[args.length == 1 ? 0 : 1];
          Values.Longs steps = args.length == 3 ? (Values.Longs) args[2] : Values.Longs.constant(1);
          long[] froms = starts.buffer().asLongs();
          long[] tos = ends.buffer().asLongs();
          long[] bys = steps.buffer().asLongs();
          int[] offsets = new int[count + 1];
          long total = 0;
          for (int i = 0; i < count; i++) {
            long from = froms[i & starts.mask()];
            long to = tos[i & ends.mask()];
            long step = bys[i & steps.mask()];
            if (step == 0 || (args.length == 1 && to < 0 && !unsigned)) {
              throw EngineException.of(
                  ErrorCode.ARGUMENT_OUT_OF_BOUND,
                  "range from %d to %d by %d is invalid: the end must be 0 or more, and the step"
                      + " must not be 0",
                  from,
                  to,
                  step);
            }
            total += size(from, to, step, unsigned);
            if (total > MAX_RANGE) {
              throw EngineException.of(
                  ErrorCode.ARGUMENT_OUT_OF_BOUND,
                  "function range would make more than %d elements in one batch of rows; use"
                      + " shorter ranges, or lower max_block_size",
                  MAX_RANGE);
            }
            offsets[i + 1] = (int) total;
          }
          Values elements =
              steps.constant() && areInts(starts) && areInts(ends) && areInts(steps)
                  ? intSequences(offsets, i -> (int) froms[i & starts.mask()], (int) bys[0])
                  : sequences(offsets, starts, steps, element);
          return new Values.Lists(offsets, elements, Kernel.allConstant(args), null);
        });
  }

  private static boolean areInts(Values.Longs numbers) {
    return INTS.contains(numbers.buffer().knownBounds())
        || INTS.contains(numbers.buffer().bounds());
  }

  private static Values intSequences(int[] offsets, IntUnaryOperator start, int step) {
    int[] starts = ScratchArrays.ints(offsets.length - 1);
    for (int i = 0; i < offsets.length - 1; i++) {
      starts[i] = start.applyAsInt(i);
    }
    int[] numbers = Offsets.sequences(starts, step, offsets);
    return new Values.Longs(NumberBuffer.of(numbers, offsets[offsets.length - 1]), null);
  }

  /** The position of each element, from 1. Unlike ClickHouse, it takes strings and maps too. */
  static Resolved enumerate(Call call) {
    call.requireCount(1, 1);
    if (!call.type(0).isArray()) {
      return Formulas.of(call, 1, "range(1, toUInt32(length(a) + 1))");
    }
    return ofArray(
        new ArrayType(PlainType.UINT32),
        lists ->
            new Values.Lists(lists.offsets, intSequences(lists.offsets, i -> 1, 1), false, null));
  }

  /** The arrays, with the default as the one element of each that is empty. */
  static Resolved emptyToSingle(Call call) {
    if (call.count() == 1 && call.type(0).isMap()) { // unlike ClickHouse
      return Formulas.of(call, 1, "if(empty(a), [a[1]], a)");
    }
    ArrayType type = onlyArray(call);
    Values filler = DefaultValues.of(type.element());
    return ofArray(
        type,
        lists -> {
          int count = lists.size();
          int total = lists.offsets[count];
          int[] starts = ScratchArrays.ints(count);
          int[] offsets = new int[count + 1];
          for (int i = 0; i < count; i++) {
            int from = lists.offsets[i];
            int length = lists.offsets[i + 1] - from;
            starts[i] = from + ((total - from) & (length - 1) >> 31);
            offsets[i + 1] = ValueSizes.elementCount((long) offsets[i] + Math.max(1, length));
          }
          Values all = Concatenation.of(new Values[] {lists.elements, filler});
          return new Values.Lists(offsets, RangePicks.of(all, starts, offsets, count), false, null);
        });
  }

  private static Values sequences(
      int[] offsets, Values.Longs starts, Values.Longs steps, DataType type) {
    int total = offsets[offsets.length - 1];
    Heap.taking((long) total * type.widthBytes());
    int[] places = Offsets.sequences(new int[offsets.length], 1, offsets);
    DataType result = Types.integerOf(Types.signed(type), type.widthBytes());
    Values positions = new Values.Longs(NumberBuffer.of(places, total), null);
    int[] owners = starts.constant() && steps.constant() ? null : Offsets.owners(offsets);
    Values distances =
        Loops.longs(
            positions,
            steps.constant() ? steps : steps.pick(owners, total),
            result,
            (x, y) -> x * y);
    return Loops.longs(
        distances,
        starts.constant() ? starts : starts.pick(owners, total),
        result,
        (x, y) -> x + y);
  }

  private static long size(long from, long to, long step, boolean unsigned) {
    boolean up = unsigned || step > 0;
    int order = unsigned ? Long.compareUnsigned(from, to) : Long.compare(from, to);
    if (up ? order >= 0 : order <= 0) {
      return 0;
    }
    long span = (up ? to - from : from - to) - 1;
    long further = step == 1 ? span : Long.divideUnsigned(span, up ? step : -step);
    return Long.compareUnsigned(further, MAX_RANGE) > 0 ? MAX_RANGE + 1 : further + 1;
  }

  private static Resolved mapFromArrays(Call call) {
    call.requireCount(2, 2);
    DataType key = array(call, 0).element();
    DataType.MapType type =
        new DataType.MapType(key.nullable() ? key.bare() : key, array(call, 1).element());
    return new Resolved(
        type,
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values.Lists keys = ((Values.Lists) args[0]).packed(count);
          Values.Lists values = ((Values.Lists) args[1]).packed(count);
          if (!Arrays.equals(keys.offsets, values.offsets)) {
            throw EngineException.of(
                ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
                "function %s: a row has a different number of keys and values",
                call.name());
          }
          for (int i = 0; keys.elements.nulls() != null && i < keys.offsets[count]; i++) {
            if (keys.elements.isNull(i)) {
              throw EngineException.of(
                  ErrorCode.BAD_ARGUMENTS, "function %s: a key is NULL", call.name());
            }
          }
          Values pairs =
              new Values.Tuples(
                  keys.offsets[count],
                  List.of(
                      key.nullable() ? keys.elements.withNulls(null) : keys.elements,
                      values.elements),
                  false,
                  null);
          return new Values.Lists(keys.offsets, pairs, Kernel.allConstant(args), null);
        });
  }

  private static ArrayType array(Call call, int index) {
    if (!(call.type(index) instanceof ArrayType array)) {
      throw call.illegalType(index);
    }
    return array;
  }

  /** A function of one array, which gets the arrays packed. */
  static Resolved ofArray(
      DataType result, java.util.function.Function<Values.Lists, Values> function) {
    return new Resolved(
        result,
        (args, rows) ->
            Conversions.constantLike(
                function.apply(((Values.Lists) args[0]).packed(args[0].size())), args[0]));
  }

  /** The type of the only argument, which must be an array. */
  static ArrayType onlyArray(Call call) {
    call.requireCount(1, 1);
    return array(call, 0);
  }

  private static Resolved reverse(Call call) {
    return ofArray(
        onlyArray(call),
        lists -> {
          int[] offsets = lists.offsets;
          int[] lasts = ScratchArrays.ints(lists.size());
          for (int i = 0; i < lists.size(); i++) {
            lasts[i] = offsets[i + 1] - 1;
          }
          int[] places = Offsets.sequences(lasts, -1, offsets);
          return new Values.Lists(
              offsets, lists.elements.pick(places, lists.elements.size()), false, null);
        });
  }

  /** The first of equal elements; NULL is none. */
  private static Resolved distinct(Call call) {
    DataType plain = onlyArray(call).element().bare();
    return ofArray(
        new ArrayType(plain),
        lists -> {
          boolean[] first =
              NullFlags.without(DistinctElements.first(lists, plain), lists.elements.nulls());
          Values.Lists kept = new ElementMatches(lists, first).kept();
          return new Values.Lists(kept.offsets, kept.elements.withNulls(null), false, null);
        });
  }

  private static Resolved uniq(Call call) {
    DataType plain = onlyArray(call).element().bare();
    return ofArray(
        PlainType.UINT32,
        lists ->
            new ElementMatches(lists, DistinctElements.first(lists, plain))
                .counts(PlainType.UINT32));
  }

  private static Resolved concat(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    List<DataType> types = new ArrayList<>();
    for (int i = 0; i < call.count(); i++) {
      types.add(array(call, i).element());
    }
    DataType common = Types.common(types, call.name());
    return new Resolved(
        new ArrayType(common),
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values[] columns = new Values[args.length];
          for (int k = 0; k < args.length; k++) {
            Values raw = ((Values.Lists) args[k]).elements;
            raw = raw.full(((Values.Lists) args[k]).offsets[args[k].size()]);
            columns[k] =
                raw.size() == 0
                    ? DefaultValues.empty(common)
                    : Conversions.convert(raw, types.get(k), common, call, raw.size());
          }
          // Each row has one piece of each argument.
          int[] bases = Concatenation.starts(columns);
          int pieces = ValueSizes.elementCount((long) count * args.length);
          int[] starts = ScratchArrays.ints(pieces);
          int[] ends = ScratchArrays.ints(pieces + 1);
          for (int k = 0; k < args.length; k++) {
            int[] own = ((Values.Lists) args[k]).offsets;
            for (int i = 0, piece = k, mask = args[k].mask();
                i < count;
                i++, piece += args.length) {
              starts[piece] = bases[k] + own[i & mask];
              ends[piece + 1] = own[(i & mask) + 1] - own[i & mask];
            }
          }
          int[] offsets = joined(ends, count, args.length);
          Values elements = RangePicks.of(Concatenation.of(columns), starts, ends, pieces);
          return new Values.Lists(offsets, elements, Kernel.allConstant(args), null);
        });
  }

  /** Turns the sizes of pieces, from index 1 on, into their offsets. Gives those of the rows. */
  private static int[] joined(int[] pieces, int rows, int perRow) {
    pieces[0] = 0;
    long total = 0;
    for (int piece = 1; piece <= rows * perRow; piece++) {
      total += pieces[piece];
      pieces[piece] = (int) total;
    }
    ValueSizes.elementCount(total);
    int[] offsets = new int[rows + 1];
    for (int i = 0; i <= rows; i++) {
      offsets[i] = pieces[i * perRow];
    }
    return offsets;
  }
}
