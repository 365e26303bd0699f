package io.coppice.expression.convert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.call.TimeOrder;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.Optional;
import java.util.Set;

/** Resolves a conversion between two types, and tells where it keeps the order. Stateless. */
public final class Casts {
  private static final Set<ErrorCode> MISMATCHES =
      Set.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          ErrorCode.TYPE_MISMATCH,
          ErrorCode.CANNOT_CONVERT_TYPE,
          ErrorCode.NO_COMMON_TYPE);

  private Casts() {}

  public static Resolved resolve(Call call, DataType target) {
    DataType from = call.type(0);
    boolean known = from.equals(target) || possible(call, from, target);
    if (!known) {
      throw EngineException.of(
          impossible(from.withoutNullable(), target.withoutNullable()),
          "%s: cannot convert %s to %s",
          call.name(),
          from.text(),
          target.text());
    }
    return new Resolved(
        target,
        (args, rows) -> Conversions.convert(args[0], from, target, call, rows),
        order(from.withoutNullable(), target.withoutNullable(), call));
  }

  /** The error code of 26.7 for an impossible conversion. */
  private static ErrorCode impossible(DataType from, DataType target) {
    if (target.contains(DataType::isVariantOrDynamic)) {
      return ErrorCode.CANNOT_CONVERT_TYPE;
    }
    if (target.isJson() || (from.isJson() && target.isContainer())) {
      return ErrorCode.TYPE_MISMATCH;
    }
    boolean named =
        from == PlainType.UUID || from == PlainType.IPV4 || from == PlainType.IPV6 || from.isEnum();
    if (!named) {
      return ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT;
    }
    if (target.isDecimal()) {
      return ErrorCode.ILLEGAL_COLUMN;
    }
    return from == PlainType.IPV6 && target == PlainType.IPV4
        ? ErrorCode.CANNOT_CONVERT_TYPE
        : ErrorCode.NOT_IMPLEMENTED;
  }

  /** Tries the conversion on a column without rows. */
  private static boolean possible(Call call, DataType from, DataType target) {
    try {
      Conversions.convert(DefaultValues.empty(from), from, target, call, 0);
      return true;
    } catch (EngineException e) {
      if (e.code() == ErrorCode.CANNOT_CONVERT_TYPE) {
        return false;
      }
      throw e;
    }
  }

  private static MonotonicityRule order(DataType from, DataType to, Call call) {
    if (call.stores() && ZonelessTimes.shifts(from, to, call.defaultZone())) {
      return MonotonicityRule.NONE;
    }
    MonotonicityRule rule = rule(from, to, call);
    return from.isInstant() && to.isDateOrDate32()
        ? TimeOrder.ofDays(from, TimeConversions.calendar(from, call), rule)
        : rule;
  }

  private static MonotonicityRule rule(DataType from, DataType to, Call call) {
    if (from == PlainType.DATE && to.isDateTime()) {
      // The first day of 1970 begins before the first DateTime east of Greenwich.
      return TimeOrder.where(
          from, (low, high) -> high < 49_710 && (low > 0 || keepsOrder(from, to, call, 0, 1)));
    }
    if (from.isDateTime() && to == PlainType.DATE) {
      // West of Greenwich the first hours of DateTime are of 1969, which wraps round to 2149.
      return TimeOrder.where(
          from, (low, high) -> low >= 86_400 || keepsOrder(from, to, call, low, 86_400));
    }
    if (from.equals(to) || Conversions.widening(from, to)) {
      return MonotonicityRule.INCREASING;
    }
    if (from.isIntegerOrBool() && to.isIntegerOrBool()) {
      return (low, high) -> narrowing(from, to, low, high);
    }
    if (to == PlainType.STRING && from.isIntegerOrBool() && from != PlainType.BOOL) {
      return (low, high) -> digits(from, low, high);
    }
    if (to == PlainType.STRING && from == PlainType.DATE) {
      return MonotonicityRule.INCREASING;
    }
    boolean fromWide = from.isDateTime64() || from == PlainType.DATE32;
    if (fromWide && (to == PlainType.DATE || to.isDateTime())) {
      return (low, high) -> wrapping(from, to, low, high);
    }
    if (from.isDateTime64() && to == PlainType.UINT32) {
      return TimeOrder.where(
          from,
          (low, high) ->
              TimeOrder.inDateTime(low, high, from, TimeConversions.calendar(from, call)));
    }
    boolean fromTime = from.isInstant();
    boolean toDay = to.isDateOrDate32();
    if (fromTime && toDay) {
      return MonotonicityRule.INCREASING;
    }
    if (from.isDateOrInstant() && to.isDateOrInstant()) {
      return MonotonicityRule.INCREASING;
    }
    boolean wholeSeconds =
        (from == PlainType.DATE && to.widthBytes() >= 2)
            || (from.isDateTime() && to.widthBytes() >= 4);
    if (wholeSeconds && to.isIntegerOrBool()) {
      boolean fits = from == PlainType.DATE ? to != PlainType.INT16 : to != PlainType.INT32;
      return fits ? MonotonicityRule.INCREASING : MonotonicityRule.NONE;
    }
    if (from.isEnum() && to.isIntegerOrBool() && Types.signed(to)) {
      return to.widthBytes() >= from.widthBytes()
          ? MonotonicityRule.INCREASING
          : MonotonicityRule.NONE;
    }
    return MonotonicityRule.NONE;
  }

  private static boolean keepsOrder(
      DataType from, DataType to, Call call, long first, long second) {
    Values pair = new Values.Longs(new long[] {first, second}, false, null);
    long[] converted = ((Values.Longs) Conversions.convert(pair, from, to, call, 2)).values();
    return converted[0] <= converted[1];
  }

  /**
   * Order is kept from the second day of 1970, which is such in all zones, to the day before the
   * narrower type is at its end.
   */
  private static Monotonicity wrapping(
      DataType from, DataType to, Optional<Values> low, Optional<Values> high) {
    if (low.isEmpty() || high.isEmpty() || low.get().isNull(0) || high.get().isNull(0)) {
      return Monotonicity.NONE;
    }
    long perDay =
        from == PlainType.DATE32 ? 1 : NumberLimits.power10(from.scale()).longValueExact() * 86400;
    long end = (to == PlainType.DATE ? 65535L : 49709L) * perDay;
    long a = ((Values.Longs) low.get()).values()[0];
    long b = ((Values.Longs) high.get()).values()[0];
    return a >= perDay && b < end ? Monotonicity.INCREASING_HERE : Monotonicity.NONE;
  }

  /** Order is kept while the values lie in one turn of the target's range. */
  private static Monotonicity narrowing(
      DataType from, DataType to, Optional<Values> low, Optional<Values> high) {
    if (low.isEmpty() || high.isEmpty() || low.get().isNull(0) || high.get().isNull(0)) {
      return Monotonicity.NONE;
    }
    int bits = 8 * to.widthBytes();
    BigInteger start = NumberLimits.min(to);
    BigInteger a = Types.bigAt(low.get(), from, 0).subtract(start).shiftRight(bits);
    BigInteger b = Types.bigAt(high.get(), from, 0).subtract(start).shiftRight(bits);
    return to != PlainType.BOOL && a.equals(b) ? Monotonicity.INCREASING_HERE : Monotonicity.NONE;
  }

  /** Integers of equally many digits are ordered as their texts, below zero the other way. */
  private static Monotonicity digits(DataType from, Optional<Values> low, Optional<Values> high) {
    if (low.isEmpty() || high.isEmpty() || low.get().isNull(0) || high.get().isNull(0)) {
      return Monotonicity.NONE;
    }
    BigInteger a = Types.bigAt(low.get(), from, 0);
    BigInteger b = Types.bigAt(high.get(), from, 0);
    boolean below = a.signum() < 0;
    if (below != b.signum() < 0 || a.abs().toString().length() != b.abs().toString().length()) {
      return Monotonicity.NONE;
    }
    return below ? Monotonicity.DECREASING_HERE : Monotonicity.INCREASING_HERE;
  }

  /** Whether an error says that a function does not take the types that it was given. */
  public static boolean isMismatch(EngineException e) {
    return MISMATCHES.contains(e.code());
  }
}
