package io.coppice.expression.function.array;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.Bitmap;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongBiFunction;
import java.util.function.ToLongFunction;

/** Functions of bitmaps, which are the states of {@code groupBitmap}. Stateless. */
public final class BitmapFunctions {
  private static final String FUNCTION = "groupBitmap";
  private static final String TWO = "(bitmapBuild([1, 2, 3]), bitmapBuild([3, 4]))";

  private BitmapFunctions() {}

  public static void register(Family family) {
    family.add(
        "bitmapBuild(Array(Int32))",
        "A bitmap of the integers of an array.",
        "bitmapCardinality(bitmapBuild([7, 8, 7])) => 2",
        BitmapFunctions::build);
    family.add(
        "bitmapToArray(bitmap)",
        "The integers of a bitmap, in no defined order.",
        "bitmapToArray(bitmapBuild([7, 8, 7])) => [7,8]",
        BitmapFunctions::toArray);
    family.add(
        "bitmapCardinality(bitmap)",
        "How many integers a bitmap has.",
        "bitmapCardinality(bitmapBuild([7, 8, 7])) => 2",
        call -> number(call, Bitmap::size));
    family.add(
        "bitmapMin(bitmap)",
        "The smallest integer of a bitmap; the largest of 32 or 64 bits if it has none.",
        "bitmapMin(bitmapBuild([8, 7])) => 7",
        call -> {
          long largest = Bitmap.stored(unsigned(call), -1);
          return number(call, bitmap -> bitmap.min(largest));
        });
    family.add(
        "bitmapMax(bitmap)",
        "The largest integer of a bitmap; 0 if it has none.",
        "bitmapMax(bitmapBuild([8, 7])) => 8",
        call -> {
          unsigned(call);
          return number(call, Bitmap::max);
        });
    family.add(
        "bitmapContains(bitmap, small)",
        "Whether a bitmap has an integer.",
        "bitmapContains(bitmapBuild([7, 8]), 8) => 1",
        BitmapFunctions::contains);
    addOperation(family, "And", "both bitmaps have", Bitmap::and, Bitmap::commonSize, "[3]", 1);
    addOperation(
        family,
        "Or",
        "either bitmap has",
        Bitmap::or,
        (a, b) -> a.size() + b.size() - a.commonSize(b),
        "[1,2,3,4]",
        4);
    addOperation(
        family,
        "Xor",
        "exactly one of two bitmaps has",
        Bitmap::xor,
        (a, b) -> a.size() + b.size() - 2 * a.commonSize(b),
        "[1,2,4]",
        3);
    addOperation(
        family,
        "Andnot",
        "only the first bitmap has",
        Bitmap::andNot,
        (a, b) -> a.size() - a.commonSize(b),
        "[1,2]",
        2);
    family.add(
        "bitmapHasAny(bitmap, bitmap)",
        "Whether two bitmaps have an integer in common.",
        "bitmapHasAny" + TWO + " => 1",
        call -> ofTwo(call, PlainType.UINT8, (a, b) -> Math.min(1, a.commonSize(b))));
    family.add(
        "bitmapHasAll(bitmap, bitmap)",
        "Whether the first bitmap has all integers of the second.",
        "bitmapHasAll" + TWO + " => 0",
        call ->
            ofTwo(
                call,
                PlainType.UINT8,
                (a, b) -> a.size() >= b.size() && a.commonSize(b) == b.size() ? 1 : 0));
  }

  private static void addOperation(
      Family family,
      String name,
      String which,
      BiConsumer<Bitmap, Bitmap> operation,
      ToLongBiFunction<Bitmap, Bitmap> cardinality,
      String example,
      int size) {
    family.add(
        "bitmap" + name + "(bitmap, bitmap)",
        "A bitmap of the integers that " + which + ".",
        "bitmapToArray(bitmap" + name + TWO + ") => " + example,
        call -> {
          DataType type = commonElement(call);
          return Resolved.byColumns(
              call.type(0),
              (args, rows) ->
                  states(
                      type,
                      rows,
                      row -> {
                        Bitmap result = read(type, args[0], row);
                        operation.accept(result, read(type, args[1], row));
                        return result;
                      }));
        });
    family.add(
        "bitmap" + name + "Cardinality(bitmap, bitmap)",
        "How many integers " + which + ".",
        "bitmap" + name + "Cardinality" + TWO + " => " + size,
        call -> ofTwo(call, PlainType.UINT64, cardinality));
  }

  private static boolean isElement(DataType type) {
    return type.isInteger() && !type.nullable() && type.widthBytes() <= Long.BYTES;
  }

  /** The type of the integers of an argument that must be a bitmap. */
  private static DataType element(Call call, int index) {
    if (call.type(index) instanceof AggregateType state
        && state.function().equals(FUNCTION)
        && isElement(state.arguments().get(0))) {
      return state.arguments().get(0);
    }
    throw call.illegalType(index);
  }

  private static DataType commonElement(Call call) {
    call.requireCount(2, 2);
    if (!element(call, 0).equals(element(call, 1))) {
      throw call.illegalTypes();
    }
    return element(call, 0);
  }

  /**
   * ClickHouse compares negative integers in one way while they are listed, and in another later.
   */
  private static DataType unsigned(Call call) {
    call.requireCount(1, 2);
    DataType type = element(call, 0);
    if (type.isSignedInteger()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s of a bitmap of %s is not supported; work on the array that bitmapToArray"
              + " gives, or build the bitmap from unsigned integers",
          call.name(),
          type.text());
    }
    return type;
  }

  private static Bitmap read(DataType type, Values states, int row) {
    Values.Strings all = (Values.Strings) states;
    return Bitmap.read(
        type, new ByteReader(all.bytes, all.from(row), all.length(row), "a bitmap", 0));
  }

  /** The bitmap of each row, not to be changed. A filter mostly asks one large constant. */
  private static IntFunction<Bitmap> reader(DataType type, Values states) {
    if (!states.constant()) {
      return row -> read(type, states, row);
    }
    Bitmap same = read(type, states, 0);
    return row -> same;
  }

  private static Values states(DataType type, int rows, IntFunction<Bitmap> ofRow) {
    Values.StringsBuilder out = new Values.StringsBuilder(rows);
    ByteWriter bytes = new ByteWriter();
    for (int row = 0; row < rows; row++) {
      bytes.clear();
      ofRow.apply(row).write(type, bytes);
      out.add(bytes.array(), 0, bytes.size());
    }
    return out.build(null);
  }

  private static Values numbers(int rows, IntToLongFunction ofRow) {
    long[] numbers = Heap.longs(rows);
    for (int row = 0; row < rows; row++) {
      numbers[row] = ofRow.applyAsLong(row);
    }
    return new Values.Longs(numbers);
  }

  private static Resolved build(Call call) {
    call.requireCount(1, 1);
    DataType type = LambdaFunctions.element(call, 0).withoutLowCardinality();
    if (!isElement(type)) {
      throw call.illegalType(0);
    }
    return Resolved.byColumns(
        new AggregateType(0, FUNCTION, List.of(), List.of(type)),
        (args, rows) -> {
          Values.Lists lists = (Values.Lists) args[0];
          return states(
              type,
              rows,
              row -> {
                Bitmap bitmap = new Bitmap();
                for (int i = 0; i < lists.length(row); i++) {
                  bitmap.add(
                      Bitmap.stored(
                          type, ((Values.Longs) lists.elements).get(lists.from(row) + i)));
                }
                return bitmap;
              });
        });
  }

  private static Resolved toArray(Call call) {
    call.requireCount(1, 1);
    DataType type = element(call, 0);
    boolean extended = type.isSignedInteger() && type.widthBytes() < Long.BYTES;
    return Resolved.byColumns(
        new ArrayType(type),
        (args, rows) -> {
          int[] offsets = Heap.ints(rows + 1);
          LongArena all = LongArena.ofOne();
          for (int row = 0; row < rows; row++) {
            Bitmap bitmap = read(type, args[0], row);
            offsets[row + 1] = ValueSizes.elementCount(offsets[row] + bitmap.size());
            int at = all.extend(0, offsets[row + 1] - offsets[row]);
            bitmap.copyTo(all.array(0), at);
          }
          long[] elements = Heap.longs(offsets[rows]);
          System.arraycopy(all.array(0), all.start(0), elements, 0, elements.length);
          for (int i = 0; extended && i < elements.length; i++) {
            elements[i] = (int) elements[i];
          }
          return new Values.Lists(offsets, new Values.Longs(elements), false, null);
        });
  }

  private static Resolved number(Call call, ToLongFunction<Bitmap> function) {
    call.requireCount(1, 1);
    DataType type = element(call, 0);
    return Resolved.byColumns(
        PlainType.UINT64,
        (args, rows) -> numbers(rows, row -> function.applyAsLong(read(type, args[0], row))));
  }

  private static Resolved contains(Call call) {
    call.requireCount(2, 2);
    DataType type = unsigned(call);
    if (!isElement(call.type(1))) {
      throw call.illegalType(1);
    }
    boolean signed = call.type(1).isSignedInteger();
    return Resolved.byColumns(
        PlainType.UINT8,
        (args, rows) -> {
          IntFunction<Bitmap> bitmaps = reader(type, args[0]);
          return numbers(
              rows,
              row -> {
                long value = ((Values.Longs) args[1]).get(row);
                return !(signed && value < 0) && bitmaps.apply(row).contains(value) ? 1 : 0;
              });
        });
  }

  private static Resolved ofTwo(
      Call call, DataType result, ToLongBiFunction<Bitmap, Bitmap> function) {
    DataType type = commonElement(call);
    return Resolved.byColumns(
        result,
        (args, rows) -> {
          IntFunction<Bitmap> left = reader(type, args[0]);
          IntFunction<Bitmap> right = reader(type, args[1]);
          return numbers(
              rows,
              row -> {
                Bitmap first = left.apply(row);
                Bitmap second = right.apply(row);
                Cancellation.spend(Math.min(first.heapBytes(), second.heapBytes()) / Long.BYTES);
                return function.applyAsLong(first, second);
              });
        });
  }
}
