package io.coppice.expression.function.number;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.ComparisonFunctions;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.Sign;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;

/** {@code least} and {@code greatest}, of all arguments that are not NULL. Stateless. */
final class LeastGreatest {
  private LeastGreatest() {}

  static Resolved resolve(Call call, boolean least) {
    if (call.count() == 0) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, "function %s needs arguments", call.name());
    }
    DataType result = extremeType(call, least);
    DataType type = result.withoutNullable();
    boolean two = call.count() == 2;
    boolean aligned = two && DecimalArithmetic.oneIsInteger(call.type(0), call.type(1));
    // The result of an Int64 and a UInt64 holds only the one that is chosen.
    Kernel integers =
        two && call.type(0).isIntegerOrBool() && call.type(1).isIntegerOrBool()
            ? ComparisonFunctions.compare(call, least ? Sign.GREATER : Sign.LESS).kernel()
            : null;
    boolean inLongs =
        DefaultValues.of(type) instanceof Values.Longs
            && type != PlainType.UINT64
            && call.arguments().stream().noneMatch(one -> one.type().bare() == PlainType.UINT64);
    Kernel kernel =
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values best = null;
          for (int k = 0; k < args.length; k++) {
            Values next =
                aligned && call.type(k).isIntegerOrBool()
                    ? DecimalArithmetic.aligned(args[k], call.type(k), result, call)
                    : Conversions.convert(args[k], call.type(k), result, call, rows);
            next = VariantValues.withNullFlags(next, result);
            if (best == null) {
              best = next;
              continue;
            }
            if (inLongs && best.nulls() == null && next.nulls() == null) {
              best = Loops.longs(best, next, type, least ? Bits::min : Bits::max);
              continue;
            }
            if (type == PlainType.FLOAT64 && best.nulls() == null && next.nulls() == null) {
              best = floats(best, next, least);
              continue;
            }
            Values better =
                integers != null
                    ? integers.run(args, rows)
                    : better(best, next, type, least, count);
            best = Choices.choose(taken(better, best, next, count), next, best, type, count);
          }
          best = result.isVariantOrDynamic() ? best.withNulls(null) : best;
          return Kernel.allConstant(args) ? best.asConstant() : best;
        };
    return new Resolved(result, kernel);
  }

  private static Values floats(Values best, Values next, boolean least) {
    return Loops.doubles(
        best,
        next,
        PlainType.FLOAT64,
        least ? (x, y) -> select(less(y, x), y, x) : (x, y) -> select(less(x, y), y, x));
  }

  /** NaN is the greatest. */
  private static long less(double x, double y) {
    return Bits.lessFloat(x, y) | (Bits.nan(y) & ~Bits.nan(x));
  }

  private static double select(long truth, double yes, double no) {
    return Double.longBitsToDouble(
        Bits.select(truth, Double.doubleToRawLongBits(yes), Double.doubleToRawLongBits(no)));
  }

  /** Where {@code next} lies beyond {@code best}. */
  private static Values better(Values best, Values next, DataType type, boolean least, int count) {
    Values x = least ? next : best;
    Values y = least ? best : next;
    if (WideIntegers.narrowest(x) instanceof Values.Longs a
        && WideIntegers.narrowest(y) instanceof Values.Longs b) {
      return Loops.longs(
          a, b, PlainType.BOOL, type == PlainType.UINT64 ? Bits::lessUnsigned : Bits::less);
    }
    if (x instanceof Values.Doubles && y instanceof Values.Doubles) {
      return Loops.ofDoubles(x, y, PlainType.BOOL, LeastGreatest::less);
    }
    int missing = least || !type.isContainer() ? 1 : -1;
    return Loops.rows(
        count, false, PlainType.BOOL, i -> Comparisons.compare(x, i, y, i, type, missing) >>> 31);
  }

  /** A value is taken in place of NULL, and NULL never in place of a value. */
  private static boolean[] taken(Values better, Values best, Values next, int count) {
    boolean[] taken = Choices.truths(better.withNulls(null), count);
    return NullFlags.either(
        NullFlags.without(taken, NullFlags.of(next, count)), NullFlags.of(best, count));
  }

  private static DataType extremeType(Call call, boolean least) {
    List<DataType> types = call.arguments().stream().map(Function.Argument::type).toList();
    if (types.size() == 2 && types.stream().allMatch(DataType::isIntegerOrBool)) {
      boolean mixed = Types.signed(types.get(0)) != Types.signed(types.get(1));
      DataType unsigned = Types.signed(types.get(0)) ? types.get(1) : types.get(0);
      boolean words = types.stream().allMatch(t -> t.widthBytes() == 8);
      if (mixed && words && unsigned == PlainType.UINT64) {
        return least ? PlainType.INT64 : PlainType.UINT64;
      }
    }
    if (types.size() == 2 && types.stream().allMatch(DataType::isNumber)) {
      DataType a = types.get(0);
      DataType b = types.get(1);
      if (DecimalArithmetic.oneIsInteger(a, b)) {
        return a.isDecimal() ? a : b;
      }
      if ((a.isFloat() && b.isIntegerOrBool() && b.widthBytes() >= 8)
          || (b.isFloat() && a.isIntegerOrBool() && a.widthBytes() >= 8)) {
        throw call.illegalTypes();
      }
    }
    boolean decimal = types.stream().anyMatch(DataType::isDecimal);
    if (decimal && types.stream().anyMatch(DataType::isFloat)) {
      return PlainType.FLOAT64;
    }
    DataType common = Types.common(types, call.name());
    return common == PlainType.BOOL ? PlainType.UINT8 : common;
  }
}
