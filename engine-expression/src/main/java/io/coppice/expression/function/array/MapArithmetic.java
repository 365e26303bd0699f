package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.DistinctElements;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ElementMatches;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Adds maps, and fills the gaps between their keys. A pair of arrays may stand for a map.
 * Stateless.
 */
public final class MapArithmetic {
  private MapArithmetic() {}

  public static void register(Family family) {
    String two = "(Map(String, Int32), Map(String, Int32))";
    family.add(
        "mapAdd" + two,
        "The sum for each key, of maps or of pairs of arrays.",
        "mapAdd(map('a', 1), map('a', 2)) => {'a':3}",
        call -> sum(call, ""));
    family.add(
        "mapSubtract" + two,
        "The first map minus the others, for each key.",
        "mapSubtract(map('a', 3), map('a', 2)) => {'a':1}",
        call -> sum(call, "-"));
    family.add(
        "mapPopulateSeries(map(1, 10, 4, 20), 6)",
        "Fills the gaps between integer keys with 0, up to an optional last key.",
        "mapPopulateSeries(map(1, 7), 3) => {1:7,2:0,3:0}",
        MapArithmetic::series,
        SIZED_BY_NUMBERS);
    family.add(
        "mapExtractKeyLike(Map(String, Int32), 'k1%')",
        "The entries whose key matches a pattern of LIKE.",
        "mapExtractKeyLike(map('ab', 1, 'b', 2), 'a%') => {'ab':1}",
        Formulas.of(2, "mapFilter((k, v) -> k LIKE b, a)"));
    family.add(
        "mapExtractValueLike(Map(String, String), 'b%')",
        "The entries whose value matches a pattern of LIKE.",
        "mapExtractValueLike(map(1, 'ab', 2, 'b'), 'a%') => {1:'ab'}",
        Formulas.of(2, "mapFilter((k, v) -> v LIKE b, a)"));
  }

  /** Sorts the entries of all maps by key, and sums each run of equal keys. */
  private static Resolved sum(Call call, String sign) {
    call.requireCount(2, Integer.MAX_VALUE);
    boolean maps = call.type(0).isMap();
    List<String> values = new ArrayList<>();
    DataType wide = null;
    for (int i = 0; i < call.count(); i++) {
      DataType type = call.type(i);
      if (maps
          ? !type.isMap()
          : !type.isTuple()
              || type.children().size() != 2
              || !type.children().stream().allMatch(DataType::isArray)) {
        throw call.illegalType(i);
      }
      DataType value =
          (maps ? type.children().get(1) : type.children().get(1).children().get(0))
              .withoutLowCardinality();
      DataType promoted =
          value.isFloat()
              ? PlainType.FLOAT64
              : value.isIntegerOrBool()
                  ? Types.integerOf(Types.signed(value), Math.max(8, value.widthBytes()))
                  : null;
      if (promoted == null || (wide != null && !promoted.equals(wide))) {
        throw call.illegalType(i);
      }
      wide = promoted;
      String convert = "to" + wide.text();
      values.add(
          "arrayMap(v -> "
              + convert
              + "("
              + (i > 0 ? sign : "")
              + convert
              + "(v)), "
              + (maps ? "mapValues(#)" : "#.2").replace("#", Formulas.name(i))
              + ")");
    }
    String keys = "arrayConcat(" + Formulas.list(call.count(), maps ? "mapKeys(#)" : "#.1") + ")";
    Resolved joined =
        Formulas.of(
            call,
            call.count(),
            "arrayZip(" + keys + ", arrayConcat(" + String.join(", ", values) + "))");
    DataType key = joined.type().children().get(0).children().get(0);
    List<Argument> arrays =
        Stream.of(key, wide)
            .map(type -> new Argument(new ArrayType(type), Optional.empty()))
            .toList();
    Kernel sums = call.resolve("arraySum", arrays.subList(1, 2)).kernel();
    Resolved result = call.resolve(maps ? "mapFromArrays" : "tuple", arrays);
    return Resolved.byColumns(
        result.type(),
        (args, rows) -> {
          Values.Lists all = ((Values.Lists) joined.kernel().run(args, rows)).packed(rows);
          Values.Lists sorted = ArrayOrder.sorted(all, column(all, 0).elements, key, false);
          boolean[] starts = DistinctElements.runStarts(column(sorted, 0), key.bare());
          Values.Lists runs = new ElementMatches(column(sorted, 1), starts).split();
          Values totals = sums.run(new Values[] {runs.elements}, runs.elements.size());
          Values[] columns = {
            new ElementMatches(column(sorted, 0), starts).kept(),
            new Values.Lists(runs.offsets, totals, false, null)
          };
          return result.kernel().run(columns, rows);
        });
  }

  /** The arrays of one element of packed arrays of tuples. */
  private static Values.Lists column(Values.Lists lists, int index) {
    Values elements = ((Values.Tuples) lists.elements).elements.get(index);
    return new Values.Lists(lists.offsets, elements, false, null);
  }

  private static Resolved series(Call call) {
    boolean map = call.count() > 0 && call.type(0).isMap();
    int arrays = map ? 1 : 2;
    call.requireCount(arrays, arrays + 1);
    DataType key = map ? call.type(0).children().get(0) : LambdaFunctions.element(call, 0);
    DataType value = map ? call.type(0).children().get(1) : LambdaFunctions.element(call, 1);
    if (!key.isNativeInteger() || !value.isInteger()) {
      throw call.illegalTypes();
    }
    boolean bounded = call.count() > arrays;
    if (bounded) {
      TextArguments.integer(call, arrays);
    }
    Resolved entries =
        map
            ? new Resolved(call.type(0), (args, rows) -> args[0])
            : Formulas.of(call, call.count(), "mapFromArrays(a, b)");
    long flip = key == PlainType.UINT64 ? Long.MIN_VALUE : 0;
    return Resolved.byColumns(
        map ? call.type(0) : Types.tupleOf(List.of(call.type(0), call.type(1))),
        (args, rows) -> {
          Values.Lists lists = ((Values.Lists) entries.kernel().run(args, rows)).packed(rows);
          int total = lists.offsets[rows];
          List<Values> pair = ((Values.Tuples) lists.elements).elements;
          long[] keys = ((Values.Longs) pair.get(0).full(total)).values();
          long[] firsts = new long[rows];
          int[] offsets = new int[rows + 1];
          for (int row = 0; row < rows; row++) {
            long least = Long.MAX_VALUE;
            long most = Long.MIN_VALUE;
            for (int j = lists.offsets[row]; j < lists.offsets[row + 1]; j++) {
              least = Math.min(least, keys[j] ^ flip);
              most = Math.max(most, keys[j] ^ flip);
            }
            most =
                bounded
                    ? Math.min(
                        ((Values.Longs) args[arrays]).get(row) ^ flip,
                        flip == 0 ? NumberLimits.maxLong(key) : Long.MAX_VALUE)
                    : most;
            long size = lists.length(row) == 0 || most < least ? 0 : most - least + 1;
            if (most > least && (size <= 0 || size > 1 << 30)) {
              throw EngineException.of(
                  ErrorCode.TOO_LARGE_ARRAY_SIZE,
                  "function mapPopulateSeries: the keys are too far apart; the result may have at most 2^30 entries");
            }
            firsts[row] = least ^ flip;
            offsets[row + 1] = ValueSizes.elementCount(offsets[row] + size);
          }
          long[] series = Heap.longs(offsets[rows]);
          int[] places = Heap.ints(offsets[rows]);
          Arrays.fill(places, -1);
          for (int row = 0; row < rows; row++) {
            for (int j = offsets[row]; j < offsets[row + 1]; j++) {
              series[j] = firsts[row] + j - offsets[row];
            }
            for (int j = lists.offsets[row]; j < lists.offsets[row + 1]; j++) {
              if (Long.compareUnsigned(keys[j] - firsts[row], offsets[row + 1] - offsets[row])
                  < 0) {
                places[offsets[row] + (int) (keys[j] - firsts[row])] = j;
              }
            }
          }
          List<Values> columns =
              List.of(
                  new Values.Longs(series),
                  Choices.pickOr(pair.get(1).full(total), places, DefaultValues.of(value)));
          return map
              ? new Values.Lists(
                  offsets, new Values.Tuples(series.length, columns, false, null), false, null)
              : new Values.Tuples(
                  rows,
                  columns.stream()
                      .<Values>map(column -> new Values.Lists(offsets, column, false, null))
                      .toList(),
                  false,
                  null);
        });
  }
}
