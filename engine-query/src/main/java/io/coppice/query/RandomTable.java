package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.exec.OutputColumn;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The query behind {@code generateRandom}. Every value is a hash of the seed and the row's number,
 * so a seed gives the same rows each time. They are not ClickHouse's rows for that seed.
 */
final class RandomTable {
  private static final long MOST_LENGTH = 1 << 16;

  private final long mostChars;
  private final long mostElements;
  private int draws;

  RandomTable(long mostChars, long mostElements) {
    if (mostChars < 0
        || mostChars > MOST_LENGTH
        || mostElements < 0
        || mostElements > MOST_LENGTH) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "generateRandom: strings and arrays have a length of at most %d",
          MOST_LENGTH);
    }
    this.mostChars = mostChars;
    this.mostElements = mostElements;
  }

  /** A SELECT without end. */
  String query(List<OutputColumn> columns, long seed) {
    return columns.stream()
        .map(c -> value(c.type(), "`random row`") + " AS " + Identifiers.backQuote(c.name()))
        .collect(
            Collectors.joining(
                ", ",
                "SELECT ",
                " FROM (SELECT cityHash64(number, %s) AS `random row` FROM system.numbers)"
                    .formatted(Long.toUnsignedString(seed))));
  }

  /** A value of a type that depends on {@code source}, a UInt64. */
  private String value(DataType type, String source) {
    return "CAST(%s, %s)"
        .formatted(raw(type.storage(), source), Identifiers.quoteString(type.text()));
  }

  private String draw(String source) {
    return "cityHash64(%s, %d)".formatted(source, ++draws);
  }

  private String raw(DataType type, String source) {
    String bits = draw(source);
    if (type instanceof DataType.LowCardinalityType low) {
      return value(low.inner(), "(" + bits + " % 100)");
    }
    if (type instanceof DataType.NullableType nullable) {
      return "if(%s %% 16 = 0, NULL, %s)".formatted(bits, value(nullable.inner(), source));
    }
    if (type instanceof DataType.ArrayType array) {
      return array(array.element(), bits);
    }
    if (type instanceof DataType.MapType map) {
      return "mapFromArrays(%s, %s)".formatted(array(map.key(), bits), array(map.value(), bits));
    }
    if (type instanceof DataType.TupleType tuple) {
      return tuple.elements().stream()
          .map(element -> value(element.type(), source))
          .collect(Collectors.joining(", ", "tuple(", ")"));
    }
    if (type instanceof DataType.EnumType names) {
      return names.entries().stream()
          .map(entry -> Long.toString(entry.value()))
          .collect(
              Collectors.joining(
                  ", ", "[", "][" + bits + " % " + names.entries().size() + " + 1]"));
    }
    if (type instanceof DataType.DecimalType decimal) {
      return "concat(toString(toInt64(%s) %% 1%s), 'e-%d')"
          .formatted(bits, "0".repeat(Math.min(18, decimal.precision())), decimal.scale());
    }
    if (type instanceof DataType.FixedStringType) {
      return text(bits, Integer.toString(type.widthBytes()), type.widthBytes());
    }
    if (type instanceof DataType.DateTime64Type) {
      return "fromUnixTimestamp64Nano(%s %% 4000000000000000000)".formatted(bits);
    }
    return type instanceof PlainType plain
        ? plain(plain, bits)
        : type instanceof DataType.DateTimeType ? "toUInt32(" + bits + ")" : refuse(type);
  }

  private String plain(PlainType type, String bits) {
    return switch (type) {
      case STRING -> text(bits, bits + " % " + (mostChars + 1), mostChars);
      case BOOL -> bits + " % 2";
      case DATE, DATE32 -> "toDate(toUInt16(" + bits + "))";
      case IPV4 -> "toUInt32(" + bits + ")";
      case IPV6 -> "IPv6NumToString(sipHash128(" + bits + "))";
      case UUID ->
          "replaceRegexpOne(hex(sipHash128(%s)), '(.{8})(.{4})(.{4})(.{4})', '\\\\1-\\\\2-\\\\3-\\\\4-')"
              .formatted(bits);
      default ->
          type.floating() ? "toInt32(" + bits + ") / 1024" : type.integer() ? bits : refuse(type);
    };
  }

  private static String text(String bits, String length, long most) {
    return "substring(repeat(substring(base64Encode(sipHash128(%s)), 1, 20), %d), 1, %s)"
        .formatted(bits, most / 20 + 1, length);
  }

  private String array(DataType element, String bits) {
    String index = "`random index " + ++draws + "`";
    return "arrayMap(%s -> %s, range(%s %% %d))"
        .formatted(index, value(element, "(" + bits + " + " + index + ")"), bits, mostElements + 1);
  }

  private static String refuse(DataType type) {
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED, "generateRandom does not make values of %s", type.text());
  }
}
