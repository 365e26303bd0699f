package io.coppice.query.standard;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.engine.table.TtlWaits;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.context.Context;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Writes the session's zone into a TTL whose time has none. Merges run without a session, and would
 * take such a time for one in UTC.
 *
 * @param types of all columns of the table
 */
record TtlBinder(Calls calls, Map<String, DataType> types) {

  /** The instant at which a time of a TTL comes. It is in ClickHouse's dialect already. */
  Expression instant(Expression time) {
    Optional<DataType> type = typeOf(time).filter(DataType::isDateOrInstant);
    List<DataType> read =
        ExpressionRewriter.freeNames(time).stream().flatMap(name -> typeOf(name).stream()).toList();
    boolean readsLocal = read.stream().anyMatch(one -> one.contains(DataType::isWithoutZone));
    boolean readsInstant =
        read.stream().anyMatch(one -> one.contains(t -> t.isInstant() && !t.isWithoutZone()));
    Zones zones = new Zones(calls);
    Optional<String> zone = calls.namedZone();
    boolean local =
        type.filter(DataType::isWithoutZone).isPresent()
            || (type.filter(DataType::isDateOrDate32).isPresent()
                && !readsInstant
                && (readsLocal || !zones.isUtc(zone)));
    if (!local) {
      return time;
    }
    DataType from = type.orElseThrow();
    Value ticks = new Times(calls).to(Value.of(time, from), Types.timestamp(from.scale()));
    Value instant = zones.instant(ticks, zone);
    if (zones.isUtc(zone)) {
      return instant.sql();
    }
    // The first moment of 1970 means never, and a sum does not end there.
    if (!(time.bare() instanceof Expression.FunctionCall call && call.name().equals("plus"))) {
      Value never = calls.test("equals", calls.call("toInt64", ticks), Value.of(0));
      instant = calls.call("if", never, zones.in(ticks, zone), instant);
    }
    return Calls.cast("CAST", instant, instant.type()).sql();
  }

  /** Warns an insert whose times the table's TTL takes for those of a zone that is ahead. */
  static void warnOfEarlyExpiry(Context context, TargetTable table) {
    Instant now = Instant.ofEpochMilli(context.surroundings().time().wallMillis());
    ZoneId own = context.surroundings().zone();
    table.create().ttl().stream()
        .map(CreateTable.TtlElement::expression)
        .filter(
            time ->
                ExpressionRewriter.freeNames(time).stream()
                    .map(name -> table.types().get(name.name()))
                    .anyMatch(type -> type != null && type.bare().isWithoutZone()))
        .flatMap(time -> TtlWaits.zone(time).stream())
        .filter(
            zone ->
                now.atZone(ZoneId.of(zone))
                    .toLocalDateTime()
                    .isAfter(now.atZone(own).toLocalDateTime()))
        .findFirst()
        .ifPresent(
            zone ->
                context
                    .formats()
                    .note(
                        "table " + table.name().text(),
                        "its TTL reads times without a zone in %s, so those of %s expire early. Repeat ALTER TABLE … MODIFY TTL in this zone, or use TIMESTAMP WITH TIME ZONE"
                            .formatted(zone, own)));
  }

  /** Empty for an expression that the table will refuse. */
  private Optional<DataType> typeOf(Expression expression) {
    try {
      return Optional.of(ExpressionCompiler.of(types).typeOf(expression));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }
}
