package io.coppice.expression.function.time;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.PlainType;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/** A DateTime64 as a number of seconds or their fractions since 1970, and back. Stateless. */
public final class EpochFunctions {
  private EpochFunctions() {}

  public static void register(Family family) {
    List<String> units = List.of("Second", "Milli", "Micro", "Nano");
    for (int i = 0; i < units.size(); i++) {
      int scale = 3 * i;
      String suffix = "UnixTimestamp64" + units.get(i);
      String ticks = (i == 0 ? "" : units.get(i).toLowerCase(Locale.ROOT)) + "seconds since 1970";
      String two = "2" + "0".repeat(scale);
      family.add(
          "to" + suffix + "(DateTime64)",
          "The " + ticks + ".",
          "to" + suffix + "(toDateTime64(2, 3)) => " + two,
          call -> toNumber(call, scale));
      family.add(
          "from" + suffix + "(UInt32)",
          "The DateTime64 of " + ticks + ", in an optional zone.",
          "toSecond(from" + suffix + "(" + two + ")) => 2",
          call -> fromNumber(call, scale));
    }
  }

  private static Resolved toNumber(Call call, int scale) {
    call.requireCount(1, 1);
    if (!(call.type(0) instanceof DateTime64Type type)) {
      throw call.illegalType(0);
    }
    Divisor power = Divisor.ofScale(Math.abs(scale - type.scale()));
    if (scale <= type.scale()) {
      return new Resolved(
          PlainType.INT64,
          (args, rows) ->
              scale == type.scale()
                  ? args[0]
                  : Loops.longs(args[0], PlainType.INT64, power::truncated),
          MonotonicityRule.INCREASING);
    }
    // It is not monotonic, since a bound of a range may overflow where no stored value does.
    LongUnaryOperator finer =
        ticks -> {
          if (Math.multiplyHigh(ticks, power.value) != (ticks * power.value) >> 63) {
            throw EngineException.of(
                ErrorCode.DECIMAL_OVERFLOW,
                "function %s: the result does not fit into Int64, because the time is too"
                    + " far from 1970; use the function for a coarser unit",
                call.name());
          }
          return ticks * power.value;
        };
    return new Resolved(
        PlainType.INT64, (args, rows) -> Loops.longs(args[0], PlainType.INT64, finer));
  }

  private static Resolved fromNumber(Call call, int scale) {
    call.requireCount(1, 2);
    DataType type = call.type(0);
    if (!type.isIntegerOrBool() || Types.big(type)) {
      throw call.illegalType(0);
    }
    Optional<String> zone =
        call.count() == 2 ? Optional.of(Types.checkedZone(call.constantText(1))) : Optional.empty();
    return new Resolved(
        new DateTime64Type(scale, zone),
        (args, rows) -> args[0],
        type == PlainType.UINT64 ? MonotonicityRule.NONE : MonotonicityRule.INCREASING);
  }
}
