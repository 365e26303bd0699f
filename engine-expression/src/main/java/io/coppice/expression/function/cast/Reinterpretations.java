package io.coppice.expression.function.cast;

import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.PlainType;
import java.util.Optional;

/** Takes the bytes of a value for one of another type. Stateless. */
public final class Reinterpretations {
  private Reinterpretations() {}

  public static void register(Family family) {
    family.add(
        "reinterpret(Int32, const 'UInt16')",
        "The argument's bytes as a named type.",
        "reinterpret('A', 'UInt8') => 65",
        call -> {
          call.requireCount(2, 2);
          return as(call, Parser.type(call.constantText(1)));
        });
    family.add(
        "reinterpretAsDate(UInt32)",
        "The argument's bytes as a Date.",
        "reinterpretAsDate(1) => '1970-01-02'",
        to(PlainType.DATE));
    family.add(
        "reinterpretAsDateTime(UInt32)",
        "The argument's bytes as a DateTime.",
        "reinterpretAsDateTime(1) => '1970-01-01 00:00:01'",
        to(new DateTimeType(Optional.empty())),
        ZONE);
    family.add(
        "reinterpretAsUUID(String)",
        "The argument's bytes as a UUID.",
        "reinterpretAsUUID('A') => '00000000-0000-0041-0000-000000000000'",
        to(PlainType.UUID));
    family.add(
        "reinterpretAsFixedString(UInt32)",
        "The bytes of a value of a fixed size.",
        "reinterpretAsFixedString(65) => 'A'",
        call -> {
          call.requireCount(1, 1);
          if (call.type(0).widthBytes() == 0) {
            throw call.illegalType(0);
          }
          return as(call, new FixedStringType(call.type(0).widthBytes()));
        });
  }

  private static Function to(DataType type) {
    return call -> {
      call.requireCount(1, 1);
      return as(call, type);
    };
  }

  private static Resolved as(Call call, DataType type) {
    DataType from = call.type(0);
    int width = type.widthBytes();
    if (from.widthBytes() == 0 && from != PlainType.STRING) {
      throw call.illegalType(0);
    }
    if (type == PlainType.BOOL) {
      return Formulas.of(call, call.count(), "toBool(reinterpretAsUInt8(a))");
    }
    if (type == PlainType.STRING) {
      return Formulas.of(call, call.count(), "reinterpretAsString(a)");
    }
    if (width == 0
        || type.nullable()
        || type.isLowCardinality()
        || type.isEnum()
        || type == PlainType.BFLOAT16
        || (type.isFixedString() && width != from.widthBytes())) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s cannot reinterpret %s as %s",
          call.name(),
          from.text(),
          type.text());
    }
    if (Types.bytes(type)) {
      return new Resolved(
          type,
          (args, rows) ->
              TextLoops.strings(
                  RawBytes.of(args[0], from),
                  (bytes, start, end, out) -> {
                    out.append(bytes, start, Math.min(end, start + width));
                    for (int size = end - start; size < width; size++) {
                      out.put(0);
                    }
                  }));
    }
    boolean signed =
        type.isSignedInteger()
            || type.isDecimal()
            || type.isDateTime64()
            || type.isTimeOrTime64()
            || type.isInterval()
            || type == PlainType.DATE32;
    PlainType stored = type.isFloat() ? Types.floatOf(width) : Types.integerOf(signed, width);
    return new Resolved(type, (args, rows) -> RawBytes.asNumbers(args[0], from, stored));
  }
}
