package io.coppice.expression.function.web;

import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.bytes.Digits;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.function.time.CalendarFunctions;
import io.coppice.expression.function.time.TimeFunctions;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;

/** The bytes and texts of UUIDs and MAC addresses, and the times in Snowflake IDs. Stateless. */
public final class IdentifierFunctions {
  private static final String UUID = "'61f0c404-5cb3-11e7-907b-a6006ad3dba0'";
  private static final FixedStringType BYTES = new FixedStringType(16);

  private IdentifierFunctions() {}

  public static void register(Family family) {
    family.add(
        "UUIDToNum(UUID)",
        "The 16 bytes of a UUID; with the variant 2 in Microsoft's order.",
        "left(hex(UUIDToNum(toUUID(" + UUID + "))), 8) => '61F0C404'",
        call -> {
          boolean mixed = mixed(call);
          if (call.type(0) != PlainType.UUID) {
            throw call.illegalType(0);
          }
          return new Resolved(BYTES, (args, rows) -> reordered(args[0], mixed, true));
        });
    family.add(
        "UUIDStringToNum(Text(UUID))",
        "As `UUIDToNum`, of a text. One of another length gives zeros.",
        "left(hex(UUIDStringToNum(" + UUID + ")), 8) => '61F0C404'",
        call -> {
          mixed(call);
          TextArguments.string(call, 0);
          return Formulas.of(
              call,
              call.count(),
              "UUIDToNum(toUUIDOrZero(if(length(a) = 36, toString(a), ''))"
                  + (call.count() == 2 ? ", b)" : ")"));
        });
    family.add(
        "UUIDNumToString(toFixedString('abcdefghijklmnop', 16))",
        "The text of the 16 bytes of a UUID.",
        "UUIDNumToString(UUIDStringToNum(" + UUID + ")) => " + UUID,
        call -> {
          boolean mixed = mixed(call);
          if (!call.type(0).equals(BYTES)) {
            throw call.illegalType(0);
          }
          return new Resolved(
              PlainType.STRING,
              (args, rows) ->
                  Conversions.toText(reordered(args[0], mixed, false), PlainType.UUID, "UTC"));
        });
    family.add(
        "UUIDv7ToDateTime(UUID)",
        "The time in a UUID of version 7, in an optional zone.",
        "UUIDv7ToDateTime(toUUID('018f05c9-4ab8-7b86-b64e-c9f03fbd45d1')) => '2024-04-22 12:30:29.048'",
        call -> {
          call.requireCount(1, 2);
          if (call.type(0) != PlainType.UUID) {
            throw call.illegalType(0);
          }
          DataType type = new DateTime64Type(3, CalendarFunctions.zone(call, 1));
          return new Resolved(
              type,
              (args, rows) ->
                  TextLoops.numbers(
                      args[0],
                      type,
                      (bytes, from, to) -> {
                        long high = ByteScans.word(bytes, from);
                        return (high >>> 12 & 15) == 7 ? high >>> 16 : 0;
                      }));
        },
        ZONE);
    family.add(
        "MACNumToString(UInt64)",
        "The text of a MAC address.",
        "MACNumToString(toUInt64(258)) => '00:00:00:00:01:02'",
        call -> {
          call.requireCount(1, 1);
          TextArguments.integer(call, 0);
          return new Resolved(
              PlainType.STRING,
              (args, rows) ->
                  TextLoops.rows(
                      args[0],
                      (row, out) -> {
                        long bytes = Long.reverseBytes(((Values.Longs) args[0]).get(row) << 16);
                        out.putWord(withColons((int) bytes), Long.BYTES);
                        out.put(':');
                        out.putWord(withColons((int) (bytes >>> 24)), Long.BYTES);
                      }));
        });
    family.add(
        "MACStringToNum('00:00:00:00:01:02')",
        "The number of a MAC address, or 0.",
        "MACStringToNum('00:00:00:00:01:02') => 258",
        TextArguments.toNumber(
            PlainType.UINT64, (bytes, from, to) -> to - from == 17 ? octets(bytes, from, 6) : 0));
    family.add(
        "MACStringToOUI('00:01:02:00:00:00')",
        "The number of the first three bytes of a MAC address, or 0.",
        "MACStringToOUI('00:01:02:00:00:00') => 258",
        TextArguments.toNumber(
            PlainType.UINT64,
            (bytes, from, to) -> to - from >= 8 && to - from <= 17 ? octets(bytes, from, 3) : 0));
    for (String width : List.of("", "64")) {
      boolean fine = !width.isEmpty();
      family.add(
          "snowflakeIDToDateTime" + width + "(UInt64)",
          "The time in a Snowflake ID, with an optional epoch in milliseconds and a zone.",
          "snowflakeIDToDateTime"
              + width
              + "(toUInt64(4194304000)) => '1970-01-01 00:00:01"
              + (fine ? ".000'" : "'"),
          call -> {
            call.requireCount(1, 3);
            TextArguments.integer(call, 0);
            long epoch = call.count() > 1 ? call.constantLong(1) : 0;
            DataType type =
                fine
                    ? new DateTime64Type(3, CalendarFunctions.zone(call, 2))
                    : new DateTimeType(CalendarFunctions.zone(call, 2));
            long millis = fine ? 1 : 1000;
            return new Resolved(
                type,
                (args, rows) -> Loops.longs(args[0], type, id -> ((id >>> 22) + epoch) / millis));
          },
          ZONE);
      family.add(
          "dateTime" + width + "ToSnowflakeID(DateTime" + width + ")",
          "The first Snowflake ID of a time, with an optional epoch.",
          "dateTime"
              + width
              + "ToSnowflakeID(toDateTime"
              + width
              + (fine ? "(1, 3)" : "(1)")
              + ") => 4194304000",
          call -> {
            call.requireCount(1, 2);
            if (!call.type(0).isInstant()) {
              throw call.illegalType(0);
            }
            long epoch = call.count() > 1 ? call.constantLong(1) : 0;
            long ticks = TimeFunctions.ticks(call.type(0));
            return new Resolved(
                PlainType.UINT64,
                (args, rows) ->
                    Loops.longs(
                        args[0],
                        PlainType.UINT64,
                        t ->
                            ((ticks < 1000
                                        ? t * (1000 / ticks)
                                        : (t + ticks / 2000) / (ticks / 1000))
                                    - epoch)
                                << 22));
          });
    }
  }

  private static long octets(byte[] text, int from, int count) {
    long number = 0;
    for (int at = from; at < from + 3 * count; at += 3) {
      number = number << 8 | ByteScans.hexDigit(text[at]) << 4 | ByteScans.hexDigit(text[at + 1]);
    }
    return Math.max(0, number);
  }

  private static boolean mixed(Call call) {
    call.requireCount(1, 2);
    long variant = call.count() == 2 ? call.constantLong(1) : 1;
    if (variant != 1 && variant != 2) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "function %s: the variant is %s, expected 1 or 2",
          call.name(),
          variant);
    }
    return variant == 2;
  }

  /** Turns the two little-endian words of stored UUIDs into their bytes, and back. */
  private static Values reordered(Values strings, boolean mixed, boolean toBytes) {
    return TextLoops.strings(
        strings,
        (bytes, from, to, out) -> {
          long high = ByteScans.word(bytes, from);
          // Microsoft's order has the first three groups little-endian.
          long groups =
              toBytes
                  ? high >>> 32 | (high >>> 16 & 0xFFFF) << 32 | high << 48
                  : high << 32 | (high >>> 32 & 0xFFFF) << 16 | high >>> 48;
          out.putWord(mixed ? groups : Long.reverseBytes(high), Long.BYTES);
          out.putWord(Long.reverseBytes(ByteScans.word(bytes, from + Long.BYTES)), Long.BYTES);
        });
  }

  /** The digits of the three lowest bytes, with colons between. */
  private static long withColons(int bytes) {
    long digits = Digits.hex(bytes, 'A');
    return (digits & 0xFFFF)
        | (digits & 0xFFFF_0000L) << 8
        | (digits & 0xFFFF_0000_0000L) << 16
        | 0x0000_3A00_003A_0000L;
  }
}
