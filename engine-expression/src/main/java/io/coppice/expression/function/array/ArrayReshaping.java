package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.RangePicks;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Arrays sliced, flattened and zipped, and maps joined. Stateless. */
public final class ArrayReshaping {
  /** A length that reaches the end of an array from any position. */
  private static final long REST = 1L << 62;

  private ArrayReshaping() {}

  public static void register(Family family) {
    family.add(
        "arraySlice(Array(Int32), 2, 2)",
        "The elements from a position, of an optional length. Negative numbers count from the end.",
        "arraySlice([1, 2, 3], 2) => [2,3]",
        ArrayReshaping::slice,
        HANDLES_NULLS);
    family.add(
        "arrayFlatten(Array(Array(Int32)))",
        "The elements of nested arrays in one array.",
        "arrayFlatten([[1], [2, 3]]) => [1,2,3]",
        ArrayReshaping::flatten);
    family.add(
        "arrayZip(Array(Int32), Array(String))",
        "Tuples of the elements at each position.",
        "arrayZip([1], ['a']) => [(1,'a')]",
        ArrayReshaping::zip);
    family.add(
        "mapConcat(Map(String, Int32), Map(String, Int32))",
        "Joins maps, keeping repeated keys.",
        "mapConcat(map('a', 1), map('b', 2)) => {'a':1,'b':2}",
        ArrayReshaping::concat);
  }

  private static ArrayType array(Call call, int index) {
    if (!(call.type(index) instanceof ArrayType array)) {
      throw call.illegalType(index);
    }
    return array;
  }

  /** Arrays of the elements from {@code starts[i]} on; the offsets give their sizes. */
  private static Values.Lists ranges(Values elements, int[] starts, int[] offsets, Values[] args) {
    return new Values.Lists(
        offsets,
        RangePicks.of(elements, starts, offsets, starts.length),
        Kernel.allConstant(args),
        null);
  }

  private static Resolved slice(Call call) {
    call.requireCount(2, 3);
    if (Types.isNothing(call.type(0))) {
      return new Resolved(call.type(0), (args, rows) -> args[0]);
    }
    for (int i = 1; i < call.count(); i++) {
      DataType type = call.type(i).withoutNullable();
      if (!Types.isNothing(type) && (!type.isIntegerOrBool() || Types.big(type))) {
        throw call.illegalType(i);
      }
    }
    return new Resolved(
        array(call, 0),
        (args, rows) -> {
          Values.Lists lists = (Values.Lists) args[0];
          int[] starts = new int[Kernel.rows(args, rows)];
          int[] offsets = new int[starts.length + 1];
          Values.Longs positions = given(args[1], 1);
          Values.Longs lengths =
              given(args.length == 3 ? args[2] : Values.Nothings.of(1, true), REST);
          long[] firsts = positions.buffer().asLongs();
          long[] counts = lengths.buffer().asLongs();
          for (int i = 0; i < starts.length; i++) {
            long size = lists.length(i);
            long offset = firsts[i & positions.mask()];
            long from = Bits.select(-offset >>> 63, offset - 1, size + offset);
            long length = counts[i & lengths.mask()];
            long to = Bits.min(size, Bits.select(length >>> 63, size, from) + length);
            from = Bits.min(size, Bits.max(0, from));
            starts[i] = lists.from(i) + (int) from;
            offsets[i + 1] = ValueSizes.elementCount(offsets[i] + Bits.max(0, to - from));
          }
          return ranges(lists.elements, starts, offsets, args);
        });
  }

  /** Positions or lengths within a range in which sums do not overflow, with a default for NULL. */
  private static Values.Longs given(Values values, long ifNull) {
    Values.Longs filler = Values.Longs.constant(ifNull);
    if (values instanceof Values.Nothings) {
      return filler;
    }
    Values bounded =
        Loops.longs(values, PlainType.INT64, x -> Bits.max(-REST / 2, Bits.min(REST / 2, x)));
    return (Values.Longs)
        Choices.replaceNulls(bounded.withNulls(values.nulls()), filler, PlainType.INT64);
  }

  private static Resolved flatten(Call call) {
    call.requireCount(1, 1);
    DataType element = array(call, 0).element();
    int depth = 0;
    for (; element.withoutLowCardinality() instanceof ArrayType inner; depth++) {
      element = inner.element();
    }
    int levels = depth;
    return new Resolved(
        new ArrayType(element),
        (args, rows) -> {
          Values.Lists lists = (Values.Lists) args[0];
          int[] offsets = lists.offsets.clone();
          Values elements = lists.elements;
          for (int level = 0; level < levels; level++) {
            Values.Lists inner = (Values.Lists) elements.full(offsets[offsets.length - 1]);
            for (int i = 0; i < offsets.length; i++) {
              offsets[i] = inner.offsets[offsets[i]];
            }
            elements = inner.elements;
          }
          return new Values.Lists(offsets, elements, lists.constant(), null);
        });
  }

  private static Resolved zip(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    List<Element> types = new ArrayList<>();
    for (int i = 0; i < call.count(); i++) {
      types.add(new Element(Optional.empty(), array(call, i).element()));
    }
    return new Resolved(
        new ArrayType(new TupleType(types)),
        (args, rows) -> {
          int count = Kernel.rows(args, rows);

          int[] offsets = null;
          List<Values> columns = new ArrayList<>();
          for (Values argument : args) {
            Values.Lists packed = ((Values.Lists) argument).packed(count);
            if (offsets != null && !Arrays.equals(offsets, packed.offsets)) {
              throw EngineException.of(
                  ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
                  "function arrayZip: argument %d has another size than argument 1; all arrays"
                      + " must have the same size",
                  columns.size() + 1);
            }
            offsets = packed.offsets;
            columns.add(packed.elements);
          }
          Values tuples = new Values.Tuples(offsets[count], columns, false, null);
          return new Values.Lists(offsets, tuples, Kernel.allConstant(args), null);
        });
  }

  /** {@code concat} of several arrays, maps or tuples; empty for other arguments. */
  public static Optional<Resolved> concatContainers(Call call) {
    List<DataType> types = call.arguments().stream().map(Argument::type).toList();
    if (types.size() < 2
        || !types.get(0).isContainer()
        || types.stream().map(DataType::getClass).distinct().count() > 1) {
      return Optional.empty();
    }
    if (!types.get(0).isTuple()) {
      return Optional.of(
          call.resolve(types.get(0).isMap() ? "mapConcat" : "arrayConcat", call.arguments()));
    }
    return Optional.of(
        new Resolved(
            Types.tupleOf(types.stream().flatMap(type -> type.children().stream()).toList()),
            (args, rows) -> {
              List<Values> elements = new ArrayList<>();
              for (Values tuple : args) {
                ((Values.Tuples) tuple)
                    .elements.forEach(
                        one -> elements.add(tuple.constant() ? one.asConstant() : one));
              }
              return new Values.Tuples(
                  Kernel.rows(args, rows), elements, Kernel.allConstant(args), null);
            }));
  }

  /** A map is held as an array of pairs, so the kernel is that of arrays. */
  private static Resolved concat(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    List<Argument> arrays = new ArrayList<>();
    for (int i = 0; i < call.count(); i++) {
      if (!(call.type(i) instanceof MapType map)) {
        throw call.illegalType(i);
      }
      arrays.add(new Argument(new ArrayType(map.entry()), Optional.empty()));
    }
    Resolved joined = call.resolve("arrayConcat", arrays);
    List<Element> pair = ((TupleType) ((ArrayType) joined.type()).element()).elements();
    return new Resolved(new MapType(pair.get(0).type(), pair.get(1).type()), joined.kernel());
  }
}
