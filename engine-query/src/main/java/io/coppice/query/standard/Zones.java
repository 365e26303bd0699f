package io.coppice.query.standard;

import io.coppice.expression.compile.PinnedSettings;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Converts between instants and times without a zone. As in PostgreSQL and DuckDB, a time that the
 * clocks skip moves forwards, and one that they repeat is the later instant. An empty zone is that
 * of the session.
 */
final class Zones {
  private static final int DAY_SECONDS = 86_400;
  private static final List<String> UNITS = List.of("Second", "Milli", "Micro", "Nano");

  private final Calls calls;

  Zones(Calls calls) {
    this.calls = calls;
  }

  /** Whether the instants of a zone are known to have the ticks of its times. */
  boolean isUtc(Optional<String> zone) {
    return zone.or(calls::namedZone).map(ZoneId::of).filter(PinnedSettings::isUtc).isPresent();
  }

  /** Whether equal times of two types are known to have equal ticks. */
  boolean haveSameTicks(DataType a, DataType b) {
    return a.isWithoutZone() == b.isWithoutZone() || isUtc(Optional.empty());
  }

  /**
   * A comparison of a column without a zone and an instant, beside bounds that an index can use. No
   * zone is a day from UTC.
   *
   * @param exact compares their instants, which are not in the order of the column
   */
  Value bounded(String function, Value a, Value b, Value exact) {
    boolean swaps = b.sql() instanceof Expression.Identifier;
    Value column = swaps ? b : a;
    Value instant = swaps ? a : b;
    if (!(column.sql() instanceof Expression.Identifier)
        || !(column.type().isWithoutZone() || column.type().isDateOrDate32())
        || !instant.type().isInstant()
        || instant.type().isWithoutZone()
        || !ExpressionRewriter.freeNames(instant.sql()).isEmpty()
        || ExpressionRewriter.any(instant.sql(), Zones::mayVary)
        || !function.matches("equals|(less|greater)(OrEquals)?")) {
      return exact;
    }
    Value ticks = Calls.cast("CAST", instant, Types.timestamp(0));
    List<Value> tests = new ArrayList<>();
    if (!function.startsWith(swaps ? "greater" : "less")) {
      tests.add(
          calls.test("greater", column, shifted("subtractSeconds", ticks, Value.of(DAY_SECONDS))));
    }
    if (!function.startsWith(swaps ? "less" : "greater")) {
      tests.add(calls.test("less", column, shifted("addSeconds", ticks, Value.of(DAY_SECONDS))));
    }
    tests.add(exact);
    return calls.test("and", tests);
  }

  static boolean mayVary(Expression part) {
    return part instanceof Expression.Subquery
        || (part instanceof Expression.FunctionCall call
            && !call.name().matches("now(64)?|today")
            && !ExpressionCompiler.deterministic(call.name()));
  }

  /** The day and the time that an instant has in a zone. */
  Value local(Value instant, Optional<String> zone) {
    DataType type = Types.timestamp(instant.type().scale());
    if (isUtc(zone)) {
      return Calls.cast("CAST", instant, type);
    }
    Value zoned = in(instant, zone.or(calls::namedZone));
    return Calls.cast("CAST", shifted("addSeconds", zoned, offset(zoned)), type);
  }

  /** The instant at which a zone has a day and a time. Its type names the zone if that is known. */
  Value instant(Value local, Optional<String> zone) {
    Value ticks = in(local, zone.or(calls::namedZone));
    if (isUtc(zone)) {
      return ticks;
    }
    // A day later, a change of the clocks has happened. Its offset holds if it leads behind it.
    Value after = offset(shifted("addSeconds", ticks, Value.of(DAY_SECONDS)));
    return shifted("subtractSeconds", ticks, offset(shifted("subtractSeconds", ticks, after)));
  }

  /** The same ticks in a DateTime64 of a zone. */
  Value in(Value time, Optional<String> zone) {
    DataType from = time.actual().bare();
    DataType type = new DataType.DateTime64Type(from.scale(), zone);
    if (from.equals(type)) {
      return time;
    } else if (zone.isPresent() || from.zone().isEmpty()) {
      return Calls.cast("CAST", time, type);
    }
    return unnamed(time); // a CAST to a type that names no zone would keep that of its argument
  }

  /** The same ticks in the zone of the session, whichever zone their type has or is given. */
  Value unnamed(Value time) {
    DataType from = time.actual().bare();
    DataType type = new DataType.DateTime64Type(from.scale(), Optional.empty());
    int unit = (from.scale() + 2) / 3;
    Value count =
        Calls.known(PlainType.INT64, "toUnixTimestamp64" + UNITS.get(unit), in(time, from.zone()));
    Value unnamed =
        Calls.known(
            new DataType.DateTime64Type(3 * unit, Optional.empty()),
            "fromUnixTimestamp64" + UNITS.get(unit),
            count);
    return unnamed.type().equals(type) ? unnamed : Calls.cast("CAST", unnamed, type);
  }

  private static Value offset(Value instant) {
    return Calls.known(PlainType.INT32, "timezoneOffset", instant);
  }

  private static Value shifted(String function, Value instant, Value seconds) {
    return Calls.known(instant.actual().bare(), function, instant, seconds);
  }
}
