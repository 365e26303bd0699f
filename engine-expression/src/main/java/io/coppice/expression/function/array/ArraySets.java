package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.DistinctElements;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArraysBuilder;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/** Functions that ask which elements of arrays are equal. NULL equals NULL here. Stateless. */
public final class ArraySets {
  /** A longer comparison counts as work of the statement. */
  private static final int MAX_UNCOUNTED = 64;

  private ArraySets() {}

  /** Whether an element is kept that so many of all arrays have. */
  private interface Choice {
    boolean keeps(int having, int arrays);
  }

  public static void register(Family family) {
    String two = "(Array(Int32), Array(Int32))";
    family.add(
        "arrayEnumerateUniq(Array(Int32)) | (Array(String), Array(Int32))",
        "For each element, how often it has occurred so far.",
        "arrayEnumerateUniq([7, 8, 7]) => [1,1,2]",
        call -> enumerate(call, false));
    family.add(
        "arrayEnumerateDense(Array(Int32))",
        "Numbers the distinct elements in the order of their first occurrence.",
        "arrayEnumerateDense([7, 8, 7]) => [1,2,1]",
        call -> enumerate(call, true));
    family.add(
        "arrayIntersect" + two,
        "The distinct elements that all arrays have.",
        "arrayIntersect([1, 2], [2, 3]) => [2]",
        ArraySets::intersect);
    family.add(
        "arrayUnion([7], [7])",
        "The distinct elements of all arrays, in no defined order.",
        "arraySort(arrayUnion([1, 2], [2, 3])) => [1,2,3]",
        call -> combine(call, common(call), (having, all) -> true));
    family.add(
        "arraySymmetricDifference([7], [7, 8])",
        "The distinct elements that some array lacks, in no defined order.",
        "arraySort(arraySymmetricDifference([1, 2], [2, 3])) => [1,3]",
        call -> combine(call, common(call), (having, all) -> having < all));
    family.add(
        "arrayExcept" + two,
        "The elements of the first array that the second lacks.",
        "arrayExcept([1, 2, 1], [2]) => [1,1]",
        ArraySearch::except);
    family.add(
        "arrayRemove(Array(Int32), 7)",
        "Removes the elements that equal a value.",
        "arrayRemove([1, 2, 1], 1) => [2]",
        Formulas.of(2, "arrayFilter(x -> NOT ifNull(x = b, x IS NULL AND b IS NULL), a)"),
        HANDLES_NULLS);
    family.add(
        "arrayJaccardIndex(Array(Int32), [1, 7])",
        "The number of shared elements, divided by the sizes of both arrays without it.",
        "arrayJaccardIndex([1, 2], [2, 3, 4]) => 0.25",
        Formulas.of(
            2,
            "length(arrayIntersect(a, b)) / (length(a) + length(b) - length(arrayIntersect(a, b)))"));
    family.add(
        "hasSubstr(Array(Int32), [7])",
        "Whether the second array occurs in the first, without gaps.",
        "hasSubstr([1, 2, 3], [2, 3]) => 1",
        ArraySets::hasSubstr);
    family.add(
        "indexOfAssumeSorted([1, 3, 5], small)",
        "As `indexOf`, for a sorted array.",
        "indexOfAssumeSorted([1, 3], 3) => 2",
        ArraySearch::indexOf,
        HANDLES_NULLS);
  }

  private static Resolved enumerate(Call call, boolean dense) {
    call.requireCount(1, Integer.MAX_VALUE);
    Resolved zipped =
        call.count() == 1
            ? new Resolved(call.type(0), (args, rows) -> args[0])
            : call.resolveAs("arrayZip");
    LambdaFunctions.element(call, 0);
    DataType type = zipped.type().children().get(0).bare();
    return Resolved.byColumns(
        new ArrayType(PlainType.UINT32),
        (args, rows) -> {
          Values.Lists lists = ((Values.Lists) zipped.kernel().run(args, rows)).packed(rows);
          int[] firsts = DistinctElements.firsts(lists, type);
          int total = lists.offsets[rows];
          int[] numbers = dense ? ranks(lists.offsets, firsts) : occurrences(firsts, total);
          return new Values.Lists(
              lists.offsets, new Values.Longs(NumberBuffer.of(numbers, total), null), false, null);
        });
  }

  private static int[] occurrences(int[] firsts, int total) {
    int[] numbers = ScratchArrays.ints(total);
    int[] counts = ScratchArrays.ints(total);
    for (int j = 0; j < total; j++) {
      counts[j] = 0;
      numbers[j] = ++counts[firsts[j]];
    }
    return numbers;
  }

  private static int[] ranks(int[] offsets, int[] firsts) {
    int[] numbers = ScratchArrays.ints(offsets[offsets.length - 1]);
    for (int row = 0; row < offsets.length - 1; row++) {
      int distinct = 0;
      for (int j = offsets[row]; j < offsets[row + 1]; j++) {
        distinct += firsts[j] == j ? 1 : 0;
        numbers[j] = distinct;
        numbers[j] = numbers[firsts[j]];
      }
    }
    return numbers;
  }

  private static DataType common(Call call) {
    return call.resolveAs("arrayConcat").type().children().get(0);
  }

  /** Integers of the result have the narrowest of the types, which holds what all arrays have. */
  private static Resolved intersect(Call call) {
    List<DataType> types =
        IntStream.range(0, call.count()).mapToObj(i -> LambdaFunctions.element(call, i)).toList();
    DataType wide = common(call);
    DataType narrow = wide.withoutNullable();
    if (types.stream().anyMatch(type -> type == PlainType.NOTHING)) {
      return new Resolved(
          new ArrayType(PlainType.NOTHING),
          (args, rows) -> DefaultValues.of(new ArrayType(PlainType.NOTHING)));
    }
    if (types.stream().allMatch(type -> type.bare().isNumber() && !type.bare().isDecimal())
        && types.stream().anyMatch(type -> type.bare().isInteger())) {
      List<DataType> integers =
          types.stream().map(DataType::bare).filter(DataType::isInteger).toList();
      narrow =
          integers.stream()
              .min(Comparator.comparingInt(DataType::widthBytes).thenComparing(Types::signed))
              .orElseThrow();
    }
    ArrayType type =
        new ArrayType(
            types.stream().allMatch(DataType::nullable) ? Types.nullable(narrow) : narrow);
    Resolved shared = combine(call, wide, (having, all) -> having == all);
    return new Resolved(
        type,
        (args, rows) ->
            Conversions.convert(shared.kernel().run(args, rows), shared.type(), type, call, rows));
  }

  private static Resolved combine(Call call, DataType element, Choice choice) {
    Resolved joined = call.resolveAs("arrayConcat");
    return Resolved.byColumns(
        joined.type(),
        (args, rows) -> {
          Values.Lists all = ((Values.Lists) joined.kernel().run(args, rows)).packed(rows);
          int[] firsts = DistinctElements.firsts(all, element.bare());
          int[] having = Heap.ints(all.offsets[rows]);
          int[] lastArray = Heap.ints(having.length);
          return ArraysBuilder.of(
              all.elements,
              rows,
              out ->
                  row -> {
                    int at = all.from(row);
                    for (int k = 0; k < args.length; k++) {
                      for (int end = at + ((Values.Lists) args[k]).length(row); at < end; at++) {
                        having[firsts[at]] += lastArray[firsts[at]] <= k ? 1 : 0;
                        lastArray[firsts[at]] = k + 1;
                      }
                    }
                    for (int j = all.from(row); j < at; j++) {
                      if (firsts[j] == j && choice.keeps(having[j], args.length)) {
                        out.add(j);
                      }
                    }
                    out.end(row);
                  });
        });
  }

  private static Resolved hasSubstr(Call call) {
    call.requireCount(2, 2);
    Resolved joined = call.resolveAs("arrayConcat");
    return Resolved.byColumns(
        PlainType.UINT8,
        (args, rows) -> {
          Values.Lists all = ((Values.Lists) joined.kernel().run(args, rows)).packed(rows);
          int[] firsts = DistinctElements.firsts(all, joined.type().children().get(0).bare());
          return Loops.rows(
              rows,
              false,
              PlainType.UINT8,
              row -> {
                int end = all.offsets[row + 1];
                int length = ((Values.Lists) args[1]).length(row);
                for (int at = all.from(row); at + length <= end - length; at++) {
                  int equal = Arrays.mismatch(firsts, at, at + length, firsts, end - length, end);
                  if (equal < 0) {
                    return 1;
                  }
                  if (equal > MAX_UNCOUNTED) {
                    Cancellation.spend(equal);
                  }
                }
                return 0;
              });
        });
  }
}
