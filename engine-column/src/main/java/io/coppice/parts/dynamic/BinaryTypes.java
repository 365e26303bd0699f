package io.coppice.parts.dynamic;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.NestedType;
import io.coppice.language.type.DataType.SimpleAggregateType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * ClickHouse's binary encoding of types. T is a nested type, n a varint count, and str a varint
 * size with its bytes. No code is the beginning of another.
 *
 * <pre>
 *   00 Nothing        01..06 UInt8..UInt256   07..0c Int8..Int256   0d, 0e Float32, Float64
 *   31 BFloat16       2d Bool                 15 String             16 varint FixedString
 *   0f, 10 Date, Date32                       11 DateTime           12 str DateTime with its zone
 *   13 u8 DateTime64  14 u8 str with its zone 32 Time               34 u8 Time64
 *   22 u8 Interval    1d UUID                 28, 29 IPv4, IPv6
 *   17 n (str, Int8) Enum8                    18 n (str, Int16) Enum16
 *   19..1c u8 u8      Decimal of 32..256 bits, with precision and scale
 *   1e T Array        23 T Nullable           26 T LowCardinality   27 T T Map
 *   1f n T Tuple      20 n (str, T) named     2f n (str, T) Nested  2a n T Variant
 *   2b u8 Dynamic     2c str a type known by name, such as Point
 *   25 varint str n P n T                     AggregateFunction: version, name, parameters, arguments
 *   2e str n P n T                            SimpleAggregateFunction
 *   30 00 varint u8 n (str, T) n str n str    JSON: limits, typed paths, SKIP, SKIP REGEXP
 * </pre>
 *
 * {@link BinaryParameters} has P.
 */
public final class BinaryTypes {
  private static final int MAX_DEPTH = 100;
  private static final int MAX_TEXT_CHARS = 1 << 22;

  /** The types whose code is one byte. */
  private static final DataType[] SINGLE = single();

  private final ValueInput in;
  private final StringBuilder text = new StringBuilder();

  private BinaryTypes(ValueInput in) {
    this.in = in;
  }

  private static DataType[] single() {
    DataType[] types = new DataType[256];
    List<String> first =
        List.of(
            ("Nothing UInt8 UInt16 UInt32 UInt64 UInt128 UInt256 Int8 Int16 Int32 Int64 Int128"
                    + " Int256 Float32 Float64 Date Date32")
                .split(" "));
    for (int code = 0; code < first.size(); code++) {
      types[code] = PlainType.named(first.get(code)).orElseThrow();
    }
    types[0x11] = new DateTimeType(Optional.empty());
    types[0x15] = PlainType.STRING;
    types[0x1d] = PlainType.UUID;
    types[0x28] = PlainType.IPV4;
    types[0x29] = PlainType.IPV6;
    types[0x2d] = PlainType.BOOL;
    types[0x31] = PlainType.BFLOAT16;
    types[0x32] = PlainType.TIME;
    return types;
  }

  /** The type whose whole code is this byte, if there is one. */
  static Optional<DataType> ofByte(int code) {
    return Optional.ofNullable(SINGLE[code]);
  }

  /**
   * Appends the code of a type.
   *
   * @throws EngineException NOT_IMPLEMENTED for a type that is known by name only
   */
  public static ByteWriter write(DataType type, ByteWriter out) {
    int single = Arrays.asList(SINGLE).indexOf(type);
    if (single >= 0) {
      return out.u8(single);
    }
    return switch (type.structure()) {
      case SCALAR -> scalar(type, out);
      case NULLABLE -> write(type.children().get(0), out.u8(0x23));
      case LOW_CARDINALITY -> write(type.children().get(0), out.u8(0x26));
      case ARRAY -> write(type.children().get(0), out.u8(0x1e));
      case MAP -> write(type.children().get(1), write(type.children().get(0), out.u8(0x27)));
      case TUPLE -> tuple((TupleType) type, out);
      case VARIANT -> all(type.declaredTypes(), out.u8(0x2a));
      case DYNAMIC -> out.u8(0x2b).u8(((DynamicType) type).maxTypes());
      case JSON -> json((JsonType) type, out);
      case AGGREGATE -> {
        AggregateType state = (AggregateType) type;
        yield function(state, out.u8(0x25).varUInt(state.version()));
      }
      case ALIAS -> alias(type, out);
      case OPAQUE ->
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "values of %s cannot be inside a Variant, Dynamic or JSON, because that type has no binary encoding; convert them to another type",
              type.text());
    };
  }

  private static ByteWriter scalar(DataType type, ByteWriter out) {
    int width = type.widthBytes();
    if (type instanceof DecimalType decimal) {
      int code = 0x19 + Integer.numberOfTrailingZeros(width / 4);
      return out.u8(code).u8(decimal.precision()).u8(decimal.scale());
    }
    if (type instanceof EnumType names) {
      out.u8(width == 1 ? 0x17 : 0x18).varUInt(names.entries().size());
      for (EnumType.Entry entry : names.entries()) {
        text(entry.name(), out).u8(entry.value());
        if (width == 2) {
          out.u8(entry.value() >> 8);
        }
      }
      return out;
    }
    if (type instanceof IntervalType interval) {
      return out.u8(0x22).u8(interval.unit().ordinal());
    }
    if (type.isFixedString()) {
      return out.u8(0x16).varUInt(width);
    }
    if (type.isDateTime()) {
      return text(type.zone().orElseThrow(), out.u8(0x12));
    }
    if (type.zone().isPresent()) {
      return text(type.zone().get(), out.u8(0x14).u8(type.scale()));
    }
    Check.invariant(type.isDateTime64() || type.isTimeOrTime64(), "no code for %s", type);
    return out.u8(type.isDateTime64() ? 0x13 : 0x34).u8(type.scale());
  }

  private static ByteWriter text(String text, ByteWriter out) {
    return out.string(ByteText.bytes(text));
  }

  private static ByteWriter all(List<DataType> types, ByteWriter out) {
    out.varUInt(types.size());
    types.forEach(type -> write(type, out));
    return out;
  }

  private static ByteWriter tuple(TupleType type, ByteWriter out) {
    boolean named = !type.elements().isEmpty() && type.elements().get(0).name().isPresent();
    return named ? named(type.elements(), out.u8(0x20)) : all(type.children(), out.u8(0x1f));
  }

  private static ByteWriter named(List<Element> elements, ByteWriter out) {
    out.varUInt(elements.size());
    elements.forEach(element -> write(element.type(), text(element.name().orElseThrow(), out)));
    return out;
  }

  private static ByteWriter json(JsonType type, ByteWriter out) {
    out.u8(0x30).u8(0).varUInt(type.maxPaths()).u8(type.maxTypes());
    out.varUInt(type.typedPaths().size());
    type.typedPaths().forEach(typed -> write(typed.type(), text(typed.path(), out)));
    for (List<String> texts : List.of(type.skippedPaths(), type.skippedPatterns())) {
      out.varUInt(texts.size());
      texts.forEach(text -> text(text, out));
    }
    return out;
  }

  private static ByteWriter alias(DataType type, ByteWriter out) {
    if (type instanceof NestedType nested) {
      return named(nested.elements(), out.u8(0x2f));
    }
    if (type instanceof SimpleAggregateType) {
      return function(
          (AggregateType) Parser.type(type.text().substring("Simple".length())), out.u8(0x2e));
    }
    return text(type.text(), out.u8(0x2c));
  }

  private static ByteWriter function(AggregateType type, ByteWriter out) {
    BinaryParameters.write(type.parameters(), text(type.function(), out));
    return all(type.arguments(), out);
  }

  /**
   * Reads the code of a type.
   *
   * @throws EngineException UNKNOWN_TYPE, or what {@link Parser#type} says of the type
   */
  public static ValueType read(ValueInput in) throws IOException {
    int code = in.readByte();
    if (SINGLE[code] != null) {
      return ValueType.ofByte(code);
    }
    BinaryTypes reader = new BinaryTypes(in);
    reader.type(code, 0);
    return ValueType.named(reader.text.toString());
  }

  /** Appends the type's text, so that the one parser of types checks it. */
  private void type(int code, int depth) throws IOException {
    if (depth > MAX_DEPTH || text.length() > MAX_TEXT_CHARS) {
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "the type of a value in binary data is nested deeper than %s levels or is too"
              + " long; use a simpler type, or check that the data is intact and in the stated"
              + " format",
          MAX_DEPTH);
    }
    if (SINGLE[code] != null) {
      text.append(SINGLE[code].text());
      return;
    }
    Item inner = () -> type(in.readByte(), depth + 1);
    Item named =
        () -> {
          text.append(name()).append(' ');
          inner.read();
        };
    switch (code) {
      case 0x12 -> text.append("DateTime(" + quoted() + ")");
      case 0x13 -> text.append("DateTime64(" + in.readByte() + ")");
      case 0x14 -> text.append("DateTime64(" + in.readByte() + ", " + quoted() + ")");
      case 0x34 -> text.append("Time64(" + in.readByte() + ")");
      case 0x16 -> text.append("FixedString(" + in.readCount() + ")");
      case 0x17 -> list("Enum8(", in.readCount(), () -> text.append(quoted() + "=" + int8()));
      case 0x18 -> list("Enum16(", in.readCount(), () -> text.append(quoted() + "=" + int16()));
      case 0x19, 0x1a, 0x1b, 0x1c ->
          text.append("Decimal(" + in.readByte() + ", " + in.readByte() + ")");
      case 0x22 -> interval(in.readByte());
      case 0x1e -> list("Array(", 1, inner);
      case 0x23 -> list("Nullable(", 1, inner);
      case 0x26 -> list("LowCardinality(", 1, inner);
      case 0x27 -> list("Map(", 2, inner);
      case 0x1f -> list("Tuple(", in.readCount(), inner);
      case 0x2a -> list("Variant(", in.readCount(), inner);
      case 0x20 -> list("Tuple(", in.readCount(), named);
      case 0x2f -> list("Nested(", in.readCount(), named);
      case 0x2b -> text.append("Dynamic(max_types=" + in.readByte() + ")");
      case 0x2c -> text.append(name());
      case 0x25 -> readFunction("AggregateFunction(" + in.readCount() + ", ", inner);
      case 0x2e -> readFunction("SimpleAggregateFunction(", inner);
      case 0x30 -> readJson(named);
      default -> throw unknown(code);
    }
  }

  private interface Item {
    void read() throws IOException;
  }

  private void list(String start, int count, Item item) throws IOException {
    text.append(start);
    for (int i = 0; i < count; i++) {
      text.append(i == 0 ? "" : ", ");
      item.read();
    }
    text.append(')');
  }

  /** A count, and as many items, each behind a comma. */
  private void more(Item item) throws IOException {
    for (int left = in.readCount(); left > 0; left--) {
      text.append(", ");
      item.read();
    }
  }

  private void interval(int unit) {
    IntervalType.Unit[] units = IntervalType.Unit.values();
    if (unit >= units.length) {
      throw unknown(0x22);
    }
    text.append(new IntervalType(units[unit]).text());
  }

  private void readFunction(String start, Item argument) throws IOException {
    text.append(start).append(name()).append(BinaryParameters.read(in));
    more(argument);
    text.append(')');
  }

  private void readJson(Item typedPath) throws IOException {
    if (in.readByte() != 0) {
      throw unknown(0x30);
    }
    text.append("JSON(max_dynamic_paths=" + in.readCount());
    text.append(", max_dynamic_types=" + in.readByte());
    more(typedPath);
    more(() -> text.append("SKIP " + name()));
    more(() -> text.append("SKIP REGEXP " + quoted()));
    text.append(')');
  }

  private String name() throws IOException {
    return Identifiers.backQuote(in.readText());
  }

  private String quoted() throws IOException {
    return Identifiers.quoteString(in.readText());
  }

  private int int8() throws IOException {
    return (byte) in.readByte();
  }

  private int int16() throws IOException {
    return (short) (in.readByte() | in.readByte() << 8);
  }

  private static EngineException unknown(int code) {
    return EngineException.of(
        ErrorCode.UNKNOWN_TYPE,
        "a value has an unknown type, whose binary code begins with %02x; if a newer release wrote it, convert it there to a supported type. Otherwise the data is damaged, so get it again from its source or a backup",
        code);
  }
}
