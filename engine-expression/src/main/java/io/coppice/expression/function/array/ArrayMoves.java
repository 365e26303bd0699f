package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.RANDOM;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.RandomDraws;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.ArraysBuilder;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** Functions that resize arrays, or move and repeat their elements. Stateless. */
public final class ArrayMoves {
  private static final long MAX_ELEMENTS = 1_000_000_000;

  private ArrayMoves() {}

  /** Gives the action that chooses a row's elements among its own and its filler. */
  private interface Move {
    IntConsumer of(Moved in, ArraysBuilder out);
  }

  /** Arrays, with a number and the place of a filler for each. */
  private record Moved(Values.Lists lists, Values.Longs numbers, int firstFiller, int fillerMask) {
    int from(int row) {
      return lists.offsets[row];
    }

    int to(int row) {
      return lists.offsets[row + 1];
    }

    long number(int row) {
      return numbers.buffer().get(row);
    }

    int filler(int row) {
      return firstFiller + (row & fillerMask);
    }
  }

  public static void register(Family family) {
    family.add(
        "arrayResize(Array(Int32), 3) | (Array(Int32), -3, 7)",
        "Cuts an array or fills it up with a value, at its start if the size is negative.",
        "arrayResize([1], 3, 7) => [1,7,7]",
        call -> moving(call, 3, (in, out) -> row -> resize(in, row, out)),
        HANDLES_NULLS,
        SIZED_BY_NUMBERS);
    for (String side : List.of("Left", "Right")) {
      int sign = side.equals("Left") ? 1 : -1;
      String to = " to the " + side.toLowerCase(Locale.ROOT);
      family.add(
          "arrayRotate" + side + "(Array(Int32), 2)",
          "Rotates the elements" + to + ".",
          "arrayRotate" + side + "([1, 2, 3], 1) => " + (sign > 0 ? "[2,3,1]" : "[3,1,2]"),
          call -> moving(call, 2, (in, out) -> row -> rotate(in, row, sign, out)));
      family.add(
          "arrayShift" + side + "(Array(Int32), 2)",
          "Shifts the elements" + to + ", and fills the gap with an optional value.",
          "arrayShift" + side + "([1, 2, 3], 1) => " + (sign > 0 ? "[2,3,0]" : "[0,1,2]"),
          call -> moving(call, 3, (in, out) -> row -> shift(in, row, sign, out)));
    }
    family.add(
        "arrayWithConstant(3, word)",
        "An array of a value so many times.",
        "arrayWithConstant(2, 'a') => ['a','a']",
        ArrayMoves::withConstant,
        HANDLES_NULLS,
        SIZED_BY_NUMBERS);
    family.add(
        "replicate(word, Array(Int32))",
        "An array of a value, as long as another array.",
        "replicate('a', [1, 2]) => ['a','a']",
        Formulas.of(2, "arrayWithConstant(length(b), a)"),
        HANDLES_NULLS);
    family.add(
        "arrayShingles([1, 2, 3], 2)",
        "All slices of a length.",
        "arrayShingles([1, 2, 3], 2) => [[1,2],[2,3]]",
        ArrayMoves::shingles);
    family.add(
        "arrayZipUnaligned(Array(Int32), [1, 2])",
        "As `arrayZip`, with NULL behind the end of a shorter array.",
        "arrayZipUnaligned([1], [2, 3]) => [(1,2),(NULL,3)]",
        ArrayMoves::zipUnaligned);
    family.add(
        "arrayElementOrNull(Array(Int32), 2) | (Map(String, Int32), 'k1')",
        "The element at a position or of a key, or NULL.",
        "arrayElementOrNull([1], 2) => NULL",
        ArrayMoves::elementOrNull,
        HANDLES_NULLS);
    family.add(
        "arrayShuffle(Array(Int32))",
        "The elements in a random order. A seed does not give ClickHouse's order.",
        "arraySort(arrayShuffle([2, 1])) => [1,2]",
        call -> shuffled(call, false),
        RANDOM);
    family.add(
        "arrayRandomSample(Array(Int32), const 2)",
        "So many random elements.",
        "arrayRandomSample([7, 7], 1) => [7]",
        call -> shuffled(call, true),
        RANDOM);
  }

  private static Resolved moving(Call call, int mostArguments, Move move) {
    call.requireCount(2, mostArguments);
    if (Types.isNothing(call.type(0))) {
      return new Resolved(call.type(0), (args, rows) -> args[0]);
    }
    DataType given = LambdaFunctions.element(call, 0);
    TextArguments.integer(call, 1);
    DataType element =
        call.count() == 3 ? Types.common(List.of(given, call.type(2)), call.name()) : given;
    ArrayType type = new ArrayType(element);
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          Values.Lists lists =
              ((Values.Lists) Conversions.convert(args[0], call.type(0), type, call, rows))
                  .packed(rows);
          Values fillers =
              args.length == 3
                  ? Conversions.convert(args[2], call.type(2), element, call, rows)
                  : DefaultValues.of(element);
          Values.Longs numbers = (Values.Longs) args[1];
          int total = lists.offsets[rows];
          if (element == PlainType.NOTHING
              && call.name().equals("arrayResize")
              && IntStream.range(0, rows).anyMatch(row -> numbers.get(row) != 0)) {
            throw new EngineException(
                ErrorCode.NOT_IMPLEMENTED,
                "function arrayResize needs its third argument, the value to fill with, because"
                    + " the array's type is unknown");
          }
          Moved in = new Moved(lists, numbers, total, fillers.mask());
          return ArraysBuilder.of(
              Concatenation.of(new Values[] {lists.elements, fillers}),
              rows,
              out -> move.of(in, out));
        });
  }

  private static void rotate(Moved in, int row, int sign, ArraysBuilder out) {
    int size = Math.max(1, in.to(row) - in.from(row));
    long by = in.number(row);
    int steps = sign * (by == (int) by ? (int) by % size : (int) (by % size));
    int start = in.from(row) + steps + (steps >> 31 & size);
    out.range(start, in.to(row));
    out.range(in.from(row), start);
    out.end(row);
  }

  private static void shift(Moved in, int row, int sign, ArraysBuilder out) {
    int size = in.to(row) - in.from(row);
    int steps = sign * (int) Math.max(-size, Math.min(size, in.number(row)));
    out.repeat(in.filler(row), Math.max(0, -steps));
    out.range(in.from(row) + Math.max(0, steps), in.to(row) + Math.min(0, steps));
    out.repeat(in.filler(row), Math.max(0, steps));
    out.end(row);
  }

  private static void resize(Moved in, int row, ArraysBuilder out) {
    long wanted = requireSize(Math.abs(in.number(row)));
    int kept = (int) Math.min(wanted, in.to(row) - in.from(row));
    if (in.number(row) < 0) {
      out.repeat(in.filler(row), wanted - kept);
      out.range(in.to(row) - kept, in.to(row));
    } else {
      out.range(in.from(row), in.from(row) + kept);
      out.repeat(in.filler(row), wanted - kept);
    }
    out.end(row);
  }

  private static long requireSize(long size) {
    if (size < 0 || size > MAX_ELEMENTS) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "the size %d of an array is out of range, expected 0 to %d",
          size,
          MAX_ELEMENTS);
    }
    return size;
  }

  private static Resolved withConstant(Call call) {
    call.requireCount(2, 2);
    TextArguments.integer(call, 0);
    return Resolved.byColumns(
        new ArrayType(call.type(1)),
        (args, rows) -> {
          long[] sizes = ((Values.Longs) args[0]).buffer().asLongs();
          int[] offsets = new int[rows + 1];
          for (int row = 0, mask = args[0].mask(); row < rows; row++) {
            offsets[row + 1] =
                ValueSizes.elementCount(offsets[row] + requireSize(sizes[row & mask]));
          }
          return new Values.Lists(
              offsets, args[1].pick(Offsets.owners(offsets), offsets[rows]), false, null);
        });
  }

  private static Resolved shingles(Call call) {
    call.requireCount(2, 2);
    LambdaFunctions.element(call, 0);
    TextArguments.integer(call, 1);
    Resolved slices =
        Formulas.of(
            call, 2, "arrayMap(x -> arraySlice(a, x + 1, b), range(length(a) + 1 - toInt64(b)))");
    return slices.withKernel(
        (args, rows) -> {
          for (int row = 0; row < rows; row++) {
            long length = ((Values.Longs) args[1]).get(row);
            if (length < 1 || length > ((Values.Lists) args[0]).length(row)) {
              throw EngineException.of(
                  ErrorCode.BAD_ARGUMENTS,
                  "function arrayShingles: the length is %d, expected 1 to the array's size",
                  length);
            }
          }
          return slices.kernel().run(args, rows);
        });
  }

  private static Resolved zipUnaligned(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    List<DataType> types = new ArrayList<>();
    for (int i = 0; i < call.count(); i++) {
      types.add(orNull(LambdaFunctions.element(call, i)));
    }
    return Resolved.byColumns(
        new ArrayType(Types.tupleOf(types)),
        (args, rows) -> {
          int[] offsets = new int[rows + 1];
          for (int row = 0; row < rows; row++) {
            int longest = 0;
            for (Values lists : args) {
              longest = Math.max(longest, ((Values.Lists) lists).length(row));
            }
            offsets[row + 1] = ValueSizes.elementCount((long) offsets[row] + longest);
          }
          List<Values> columns = new ArrayList<>();
          for (int i = 0; i < args.length; i++) {
            columns.add(padded((Values.Lists) args[i], offsets, DefaultValues.of(types.get(i))));
          }
          return new Values.Lists(
              offsets, new Values.Tuples(offsets[rows], columns, false, null), false, null);
        });
  }

  /** The elements of arrays that are filled up to the sizes of some offsets. */
  private static Values padded(Values.Lists lists, int[] offsets, Values filler) {
    int[] places = Heap.ints(offsets[offsets.length - 1]);
    for (int row = 0; row < offsets.length - 1; row++) {
      int end = lists.from(row) + lists.length(row);
      for (int j = offsets[row], place = lists.from(row); j < offsets[row + 1]; j++, place++) {
        places[j] = place | (end - 1 - place) >> 31;
      }
    }
    return Choices.pickOr(lists.elements, places, filler);
  }

  private static DataType orNull(DataType type) {
    return type.bare().canBecomeNullable() && !type.isContainer() ? Types.nullable(type) : type;
  }

  private static Resolved elementOrNull(Call call) {
    Resolved plain = call.resolveAs("arrayElement");
    if (!plain.type().bare().canBecomeNullable() || plain.type().isContainer()) {
      return plain;
    }
    return CollectionFunctions.arrayElement(call, true);
  }

  private static Resolved shuffled(Call call, boolean sample) {
    call.requireCount(sample ? 2 : 1, 2);
    LambdaFunctions.element(call, 0);
    long number = call.count() == 2 ? call.constantLong(1) : 0;
    return new Resolved(
        call.type(0),
        (args, rows) -> {
          RandomGenerator random =
              call.count() == 2 && !sample
                  ? new java.util.SplittableRandom(number)
                  : RandomDraws.fast(call.surroundings().random());
          Values.Lists lists = ((Values.Lists) args[0]).packed(rows);
          int[] order = Offsets.first(lists.offsets[rows]);
          return ArraysBuilder.of(
              lists.elements,
              rows,
              out ->
                  row -> {
                    int from = lists.offsets[row];
                    int to = lists.offsets[row + 1];
                    for (int j = from;
                        j < to && (!sample || Long.compareUnsigned(j - from, number) < 0);
                        j++) {
                      int drawn = random.nextInt(j, to);
                      out.add(order[drawn]);
                      order[drawn] = order[j];
                    }
                    out.end(row);
                  });
        });
  }
}
