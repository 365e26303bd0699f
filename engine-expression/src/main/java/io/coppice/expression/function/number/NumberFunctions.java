package io.coppice.expression.function.number;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.function.array.ArrayOrder;
import io.coppice.expression.function.array.LambdaFunctions;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.List;
import java.util.function.LongUnaryOperator;

/** Powers, bounds and buckets of numbers. Stateless. */
public final class NumberFunctions {
  private static final long[] FACTORIALS =
      java.util.stream.LongStream.rangeClosed(0, 20)
          .map(n -> java.util.stream.LongStream.rangeClosed(1, n).reduce(1, (a, b) -> a * b))
          .toArray();

  private NumberFunctions() {}

  public static void register(Family family) {
    family.add(
        "intExp2(small)",
        "A power of 2, as a UInt64.",
        "intExp2(3) => 8",
        toUnsigned(x -> x < 0 ? 0 : x > 63 ? -1 : 1L << x));
    family.add(
        "intExp10(small)",
        "A power of 10, as a UInt64.",
        "intExp10(3) => 1000",
        toUnsigned(x -> x < 0 ? 0 : x > 19 ? -1 : NumberLimits.power10((int) x).longValue()));
    family.add(
        "factorial(small)",
        "The factorial of up to 20.",
        "factorial(4) => 24",
        toUnsigned(
            x -> {
              if (x >= FACTORIALS.length) {
                throw EngineException.of(
                    ErrorCode.BAD_ARGUMENTS, "function factorial takes at most 20, got %d", x);
              }
              return FACTORIALS[(int) Math.max(0, x)];
            }));
    family.add(
        "roundToExp2(Int32)",
        "Rounds down to a power of 2; to 0 below 1.",
        "roundToExp2(9) => 8",
        call -> {
          call.requireCount(1, 1);
          DataType type = call.type(0);
          if (type.isFloat()) {
            return new Resolved(
                type,
                (args, rows) ->
                    Loops.doubles(
                        args[0],
                        type,
                        x -> Double.longBitsToDouble(Double.doubleToRawLongBits(x) & -1L << 52)));
          }
          TextArguments.integer(call, 0);
          long signs = Types.signed(type) ? -1 : 0;
          return new Resolved(
              type,
              (args, rows) ->
                  Loops.longs(args[0], type, x -> Long.highestOneBit(x) & ~(x >> 63 & signs)));
        });
    family.add(
        "roundDuration(Int32)",
        "Rounds seconds down to one of 16 usual durations.",
        "roundDuration(45) => 30",
        Formulas.of(
            1,
            "toUInt16(roundDown(a, [0, 1, 10, 30, 60, 120, 180, 240, 300, 600, 1200, 1800, 3600, 7200, 18000, 36000]))"));
    family.add(
        "roundAge(Int32)",
        "Rounds an age to one of 0, 17, 18, 25, 35, 45 and 55.",
        "roundAge(30) => 25",
        Formulas.of(
            1,
            "multiIf(a < 1, 0, a < 18, 17, a < 25, 18, a < 35, 25, a < 45, 35, a < 55, 45, 55)"));
    family.add(
        "roundDown(Int32, const [0, 100, 5000])",
        "The largest element that is not above a number, else the smallest.",
        "roundDown(7, [1, 5, 9]) => 5",
        NumberFunctions::roundDown);
    family.add(
        "clamp(Int32, 0, 100)",
        "A value, moved to within two bounds.",
        "clamp(7, 1, 5) => 5",
        call -> {
          Resolved clamped = Formulas.of(call, 3, "least(greatest(a, b), c)");
          Resolved check = Formulas.of(call, 3, "b > c");
          return clamped.withKernel(
              (args, rows) -> {
                for (boolean crossed : Choices.truths(check.kernel().run(args, rows), rows)) {
                  if (crossed) {
                    throw EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "function clamp: the lower bound is above the upper one");
                  }
                }
                return clamped.kernel().run(args, rows);
              });
        });
    family.add(
        "widthBucket(Float64, -500, 500, small)",
        "The number of a value's bucket among equal ones between two bounds; 0 below them.",
        "widthBucket(3, 0, 10, 5) => 2",
        NumberFunctions::bucket);
    family.add(
        "countDigits(Int64)",
        "The number of decimal digits of an integer or a decimal.",
        "countDigits(-120) => 3",
        call -> {
          call.requireCount(1, 1);
          DataType type = call.type(0);
          if (!type.isIntegerOrBool() && !type.isDecimal()) {
            throw call.illegalType(0);
          }
          return Resolved.byColumns(
              PlainType.UINT8,
              (args, rows) ->
                  Loops.rows(
                      rows,
                      false,
                      PlainType.UINT8,
                      row ->
                          (args[0] instanceof Values.Longs longs && type != PlainType.UINT64
                                  ? BigDecimal.valueOf(longs.get(row))
                                  : new BigDecimal(Types.bigAt(args[0], type, row)))
                              .precision()));
        });
    family.add(
        "isDecimalOverflow(Decimal, const 4)",
        "Whether a decimal has more digits than its precision, or than an optional one.",
        "isDecimalOverflow(toDecimal32(100, 0), 2) => 1",
        call -> {
          call.requireCount(1, 2);
          if (!(call.type(0) instanceof DecimalType type)) {
            throw call.illegalType(0);
          }
          return Formulas.of(
              call,
              call.count(),
              "a != 0 AND countDigits(a) > "
                  + (call.count() == 2 ? call.constantLong(1) : type.precision()));
        });
    family.add(
        "multiplyDecimal(Decimal, Decimal)",
        "The product of two decimals as a Decimal256, cut to an optional scale.",
        "multiplyDecimal(toDecimal32(1.5, 1), toDecimal32(1.5, 1), 2) => 2.25",
        call -> wide(call, false));
    family.add(
        "divideDecimal(Decimal, Decimal)",
        "The quotient of two decimals as a Decimal256, cut to an optional scale.",
        "divideDecimal(toDecimal32(2, 1), toDecimal32(3, 1), 2) => 0.66",
        call -> wide(call, true));
    for (String name : List.of("divide", "intDiv", "modulo", "positiveModulo")) {
      family.add(
          name + "OrNull(Int64, small)",
          "As `" + name + "`, but NULL for the divisor 0.",
          name + "OrNull(7, 0) => NULL",
          call -> {
            call.requireCount(2, 2);
            call.requireNumbers(0, 2);
            boolean overflows =
                !name.equals("divide")
                    && call.type(0).isSignedInteger()
                    && call.type(0).isNativeInteger()
                    && call.type(1).isSignedInteger();
            String fails =
                overflows
                    ? "b = 0 OR (b = -1 AND a = " + NumberLimits.minLong(call.type(0)) + ")"
                    : "b = 0";
            return Formulas.of(call, 2, "if(" + fails + ", NULL, " + name + "(a, b))");
          });
    }
  }

  private static Function toUnsigned(LongUnaryOperator function) {
    return call -> {
      call.requireCount(1, 1);
      call.requireNumbers(0, 1);
      DataType type = call.type(0);
      if (type.isDecimal() || Types.big(type)) {
        throw call.illegalType(0);
      }
      return new Resolved(
          PlainType.UINT64,
          (args, rows) ->
              Loops.longs(
                  type.isFloat()
                      ? Loops.ofDoubles(args[0], PlainType.INT64, x -> (long) x)
                      : type == PlainType.UINT64
                          ? Loops.longs(args[0], PlainType.INT64, x -> x < 0 ? Long.MAX_VALUE : x)
                          : args[0],
                  PlainType.UINT64,
                  function));
    };
  }

  private static Resolved roundDown(Call call) {
    call.requireCount(2, 2);
    call.requireNumbers(0, 1);
    DataType element = LambdaFunctions.element(call, 1);
    DataType type = Types.common(List.of(call.type(0), element), call.name());
    Values.Lists given = ((Values.Lists) call.constant(1)).packed(1);
    if (given.length(0) == 0 || element.nullable()) {
      throw call.illegalType(1);
    }
    Values sorted = ArrayOrder.sorted(given, given.elements, element, false).elements;
    Values bounds = Conversions.convert(sorted, element, type, call, sorted.size());
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          Values values = Conversions.convert(args[0], call.type(0), type, call, rows);
          if (values instanceof Values.Longs && type != PlainType.UINT64) {
            long[] sortedBounds = ((Values.Longs) bounds).values();
            return Loops.longs(
                values,
                type,
                x -> {
                  int place = 0;
                  for (int left = sortedBounds.length; left > 1; left -= left / 2) {
                    place += sortedBounds[place + left / 2] <= x ? left / 2 : 0;
                  }
                  return sortedBounds[place];
                });
          }
          int[] places = new int[rows];
          Loops.each(
              rows,
              row -> {
                for (int step = Integer.highestOneBit(bounds.size()); step > 0; step /= 2) {
                  int next = places[row] + step;
                  places[row] =
                      next < bounds.size()
                              && Comparisons.compare(bounds, next, values, row, type) <= 0
                          ? next
                          : places[row];
                }
              });
          Values rounded = bounds.pick(places, rows);
          return type.isFloat()
              ? Loops.doubles(values, rounded, type, (x, bound) -> Double.isNaN(x) ? x : bound)
              : rounded;
        });
  }

  private static Resolved bucket(Call call) {
    call.requireCount(4, 4);
    call.requireNumbers(0, 3);
    TextArguments.integer(call, 3);
    DataType type = Types.integerOf(false, Types.nextWidth(call.type(3).widthBytes()));
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          double[][] columns = call.doubleColumns(args, 3, rows);
          return Loops.rows(
              rows,
              false,
              type,
              row -> {
                double value = columns[0][row];
                double low = columns[1][row];
                double high = columns[2][row];
                long count = ((Values.Longs) args[3]).get(row);
                if (count <= 0
                    || Double.isNaN(value)
                    || !Double.isFinite(low)
                    || !Double.isFinite(high)) {
                  throw EngineException.of(
                      ErrorCode.BAD_ARGUMENTS,
                      "function widthBucket needs a value that is not nan, finite bounds and"
                          + " at least one bucket");
                }
                return value < low || low >= high
                    ? 0
                    : value >= high
                        ? count + 1
                        : (long) (count * ((value - low) / (high - low)) + 1);
              });
        });
  }

  private static Resolved wide(Call call, boolean divides) {
    call.requireCount(2, 3);
    if (!call.type(0).isDecimal() || !call.type(1).isDecimal()) {
      throw call.illegalTypes();
    }
    long scale =
        call.count() == 3
            ? call.constantLong(2)
            : Math.max(call.type(0).scale(), call.type(1).scale());
    if (scale < 0 || scale > 76) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s: the scale is %s, expected 0 to 76",
          call.name(),
          scale);
    }
    DecimalType type = new DecimalType(76, (int) scale);
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          BigInteger[] out = ValueSizes.bigs(rows);
          for (int row = 0; row < rows; row++) {
            BigDecimal x = NumberColumns.decimal(args[0], call.type(0), row);
            BigDecimal y = NumberColumns.decimal(args[1], call.type(1), row);
            if (divides && y.signum() == 0) {
              throw new EngineException(ErrorCode.ILLEGAL_DIVISION, "division by zero");
            }
            BigDecimal result =
                divides
                    ? x.divide(y, type.scale(), RoundingMode.DOWN)
                    : x.multiply(y).setScale(type.scale(), RoundingMode.DOWN);
            if (result.precision() > type.precision()) {
              throw EngineException.of(
                  ErrorCode.DECIMAL_OVERFLOW,
                  "function %s: the result does not fit into %s; ask for a smaller scale in"
                      + " the third argument",
                  call.name(),
                  type.text());
            }
            out[row] = result.unscaledValue();
          }
          return NumberColumns.ofBigs(out, type, false);
        });
  }
}
