package io.coppice.expression.convert;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.parse.IpText;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.text.FloatText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Converts a column to another type, under the {@link ConversionPolicy} of its call. Stateless. */
public final class Conversions {

  private Conversions() {}

  /**
   * Converts; NULLs stay where {@code to} allows them.
   *
   * @param call for the zone and for messages
   */
  @SuppressWarnings("ReferenceEquality")
  public static Values convert(Values values, DataType from, DataType to, Call call, int rows) {
    DataType source = from.withoutLowCardinality();
    DataType target = to.withoutLowCardinality();
    if (source.equals(target)) {
      return values;
    }
    if (source.isVariantOrDynamic() || target.isVariantOrDynamic()) {
      return VariantConversions.convert(values, from, target, call);
    }
    DataType inner = target.withoutNullable();
    if (values instanceof Values.Nothings) {
      boolean[] nulls = new boolean[values.size()];
      Arrays.fill(nulls, true);
      Values filler = DefaultValues.of(inner).pick(new int[values.size()], values.size());
      // An element of an empty array is the default of any type.
      Values result =
          source == PlainType.NOTHING && !target.nullable() ? filler : filler.withNulls(nulls);
      return values.constant() ? result.asConstant() : result;
    }
    if (hasNull(values.nulls()) && !target.nullable()) {
      throw EngineException.of(
          ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
          "cannot convert NULL of %s to %s, which is not Nullable; convert to a Nullable"
              + " type, or replace NULL with ifNull",
          from.text(),
          to.text());
    }
    DataType plain = source.withoutNullable();
    if (plain.equals(inner)) {
      return values;
    }
    boolean lenient =
        plain.isStringOrFixedString()
            && target.nullable()
            && !inner.isStringOrFixedString()
            && !inner.isJson()
            && (source.nullable() || inner.isInteger())
            && !(inner.isDateOrInstant() && call.stores());
    if (lenient) {
      return orNull((Values.Strings) values, plain, inner, call);
    }
    Values converted =
        NotInlined.get(() -> ConversionPolicy.of(call).convert(values, plain, inner, call));
    if (!target.nullable()) {
      return converted;
    }
    return converted.nulls() == values.nulls() ? converted : converted.withNulls(values.nulls());
  }

  private static boolean hasNull(boolean[] nulls) {
    for (int i = 0; nulls != null && i < nulls.length; i++) {
      if (nulls[i]) {
        return true;
      }
    }
    return false;
  }

  /** Reads texts, with NULL for an invalid one and for an integer that the type does not hold. */
  public static Values orNull(Values.Strings values, DataType from, DataType to, Call call) {
    return TextConversions.read(values, from, to, call, true);
  }

  /** Converts between two different types, neither of them Nullable. */
  static Values inner(Values values, DataType from, DataType to, Call call) {
    if (from.isStringOrFixedString() && to != PlainType.STRING) {
      require(from == PlainType.STRING || !to.isJson(), from, to, call);
      return TextConversions.read((Values.Strings) values, from, to, call, false);
    }
    return switch (to.kind()) {
      case STRING -> toText(values, from, call.defaultZone());
      case FIXED_STRING -> {
        require(from.isEnum(), from, to, call);
        yield TextConversions.read(
            toText(values, from, call.defaultZone()), PlainType.STRING, to, call, false);
      }
      case UINT8,
          UINT16,
          UINT32,
          UINT64,
          UINT128,
          UINT256,
          INT8,
          INT16,
          INT32,
          INT64,
          INT128,
          INT256,
          FLOAT32,
          FLOAT64,
          BFLOAT16,
          BOOL,
          DECIMAL,
          IPV4,
          ENUM,
          TIME,
          TIME64,
          INTERVAL ->
          from.isDateOrInstant()
              ? TimeConversions.convert(values, from, to, call)
              : toNumeric(values, from, to, call);
      case DATE, DATE32, DATE_TIME, DATE_TIME64 -> TimeConversions.convert(values, from, to, call);
      case IPV6 -> {
        require(from == PlainType.IPV4, from, to, call);
        yield mappedToIpv6(values).withNulls(values.nulls());
      }
      case TUPLE -> {
        require(from.isTuple(), from, to, call);
        yield tuples((Values.Tuples) values, (TupleType) from, (TupleType) to, call);
      }
      case ARRAY -> toArray(values, from, (ArrayType) to, call);
      case MAP -> toMap(values, from, (MapType) to, call);
      case JSON -> {
        require(from.isJson() || from.isMap() || from.isTuple(), from, to, call);
        yield DocumentConversions.convert(values, from, (JsonType) to, call);
      }
      case VARIANT, DYNAMIC -> VariantConversions.convert(values, from, to, call);
      case UUID, NOTHING, AGGREGATE, NULLABLE, LOW_CARDINALITY, ALIAS, OPAQUE ->
          throw impossible(from, to, call);
    };
  }

  private static void require(boolean possible, DataType from, DataType to, Call call) {
    if (!possible) {
      throw impossible(from, to, call);
    }
  }

  static EngineException impossible(DataType from, DataType to, Call call) {
    return EngineException.of(
        ErrorCode.CANNOT_CONVERT_TYPE,
        "%s: cannot convert %s to %s",
        call.name(),
        from.text(),
        to.text());
  }

  private static Values toArray(Values values, DataType from, ArrayType to, Call call) {
    require(from.isArray() || from.isMap() && isPair(to.element()), from, to, call);
    // A map's entries are converted by position, whatever the target's elements are called.
    DataType element = from.isMap() ? Types.tupleOf(from.children()) : from.children().get(0);
    Values.Lists lists = (Values.Lists) values;
    Values elements = convert(lists.elements, element, to.element(), call, lists.elements.size());
    return new Values.Lists(lists.offsets, elements, values.constant(), values.nulls());
  }

  private static Values toMap(Values values, DataType from, MapType to, Call call) {
    if (from instanceof MapType map) {
      Values.Lists lists = (Values.Lists) values;
      Values pairs = tuples((Values.Tuples) lists.elements, map.entry(), to.entry(), call);
      return new Values.Lists(lists.offsets, pairs, values.constant(), values.nulls());
    }
    if (isPair(from)) {
      List<Function.Argument> arrays =
          from.children().stream()
              .map(type -> new Function.Argument(type, Optional.empty()))
              .toList();
      Function.Resolved map = call.resolve("mapFromArrays", arrays);
      Values[] both = ((Values.Tuples) values).elements.toArray(Values[]::new);
      return convert(map.kernel().run(both, values.size()), map.type(), to, call, values.size());
    }
    require(from.isArray(), from, to, call);
    DataType element = from.children().get(0);
    if (Types.isNothing(element)) {
      return constantLike(DefaultValues.of(to).full(values.size()), values);
    }
    require(isPair(element), from, to, call);
    return toArray(values, from, new ArrayType(Types.tupleOf(to.children())), call);
  }

  /** UUIDs or IPv6 addresses as the numbers that their hexadecimal digits spell. */
  private static Values ofSixteenBytes(Values.Strings values, DataType type) {
    // Each half of a UUID is kept with its lowest byte first.
    int turned = type == PlainType.UUID ? 7 : 0;
    BigInteger[] numbers = new BigInteger[values.size()];
    byte[] digits = new byte[16];
    for (int row = 0; row < numbers.length; row++) {
      int from = values.offsets[row];
      boolean there = values.offsets[row + 1] > from;
      for (int i = 0; i < digits.length; i++) {
        digits[i] = there ? values.bytes[from + (i ^ turned)] : 0;
      }
      numbers[row] = new BigInteger(1, digits);
    }
    return new Values.Bigs(numbers, values.constant(), values.nulls());
  }

  /** Converts to a number, or to a type other than a date or instant that is stored as one. */
  private static Values toNumeric(Values values, DataType from, DataType to, Call call) {
    if (to == PlainType.UINT128 && (from == PlainType.UUID || from == PlainType.IPV6)) {
      return ofSixteenBytes((Values.Strings) values, from);
    }
    boolean possible =
        switch (from.kind()) {
          case UINT8,
              UINT16,
              UINT32,
              UINT64,
              UINT128,
              UINT256,
              INT8,
              INT16,
              INT32,
              INT64,
              INT128,
              INT256,
              FLOAT32,
              FLOAT64,
              BFLOAT16,
              BOOL,
              DECIMAL,
              TIME,
              TIME64,
              INTERVAL ->
              true;
          case ENUM -> to != PlainType.IPV4 && !to.isDecimal();
          case IPV4 -> unsignedOf32(to);
          case STRING,
              DATE,
              DATE32,
              UUID,
              IPV6,
              NOTHING,
              FIXED_STRING,
              DATE_TIME,
              DATE_TIME64,
              AGGREGATE,
              NULLABLE,
              LOW_CARDINALITY,
              ARRAY,
              TUPLE,
              MAP,
              ALIAS,
              OPAQUE,
              VARIANT,
              DYNAMIC,
              JSON ->
              false;
        };
    require(possible, from, to, call);
    if (to.isTimeOrTime64()) {
      return TimeConversions.toTimeOfDay(values, from, to);
    }
    if (from.isInterval() && to.isInterval()) {
      return TimeConversions.intervals(
          (Values.Longs) values, (IntervalType) from, (IntervalType) to);
    }
    return to instanceof EnumType names
        ? elements(values, from, names)
        : NumberConversions.convert(values, from, to);
  }

  /** Numbers as the elements of an enum that have them. */
  private static Values elements(Values values, DataType from, EnumType to) {
    int[] known = to.entries().stream().mapToInt(EnumType.Entry::value).sorted().toArray();
    double[] numbers = NumberColumns.doubles(values, from).values();
    long[] out = new long[numbers.length];
    for (int i = 0; i < out.length; i++) {
      int number = values.isNull(i) ? known[0] : (int) numbers[i];
      if (Arrays.binarySearch(known, number) < 0
          || (!values.isNull(i) && Double.isNaN(numbers[i]))) {
        boolean fits =
            NumberLimits.fits(BigInteger.valueOf(number), Types.integerOf(true, to.widthBytes()));
        throw EngineException.of(
            fits ? ErrorCode.UNKNOWN_ELEMENT_OF_ENUM : ErrorCode.CANNOT_CONVERT_TYPE,
            "%s is not an element of %s",
            FloatText.of(numbers[i]),
            to.text());
      }
      out[i] = number;
    }
    return new Values.Longs(out, values.constant(), values.nulls());
  }

  private static boolean isPair(DataType type) {
    return type.isTuple() && type.children().size() == 2;
  }

  /** Unsigned integers that hold an address of 32 bits. */
  private static boolean unsignedOf32(DataType type) {
    return type.isIntegerOrBool() && !Types.signed(type) && type.widthBytes() >= 4;
  }

  public static Values constantLike(Values values, Values pattern) {
    return pattern.constant() ? values.asConstant() : values;
  }

  private static Values tuples(Values.Tuples values, TupleType a, TupleType b, Call call) {
    List<Optional<String>> names = a.elements().stream().map(DataType.Element::name).toList();
    if (b.elements().stream().anyMatch(e -> e.name().isPresent() && names.contains(e.name()))) {
      // Tuples that share a name are converted by name; an element that is new gets its default.
      List<Values> named = new ArrayList<>();
      for (DataType.Element element : b.elements()) {
        int at = names.indexOf(element.name());
        named.add(
            at < 0
                ? DefaultValues.of(element.type()).pick(new int[values.size()], values.size())
                : convert(
                    values.elements.get(at),
                    a.elements().get(at).type(),
                    element.type(),
                    call,
                    values.size()));
      }
      return new Values.Tuples(values.size(), named, values.constant(), values.nulls());
    }
    if (a.elements().size() != b.elements().size()) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "cannot convert %s to %s, because the tuples have different numbers of elements",
          a.text(),
          b.text());
    }
    List<Values> elements = new ArrayList<>();
    for (int i = 0; i < a.elements().size(); i++) {
      elements.add(
          convert(
              values.elements.get(i),
              a.elements().get(i).type(),
              b.elements().get(i).type(),
              call,
              values.size()));
    }
    return new Values.Tuples(values.size(), elements, values.constant(), values.nulls());
  }

  // Text

  public static Values.Strings toText(Values values, DataType from, String zone) {
    return PrintedValues.of(values, from, zone);
  }

  /** The text of a row, without the zeros that fill up a FixedString. */
  public static String string(Values.Strings values, int row, boolean trimmed) {
    int from = values.from(row);
    int to =
        trimmed ? ByteScans.startOfPadding(values.bytes, from, values.to(row)) : values.to(row);
    return new String(values.bytes, from, to - from, StandardCharsets.UTF_8);
  }

  /** Whether converting is monotonic everywhere; the rules of ranges are the caller's. */
  static boolean widening(DataType from, DataType to) {
    if (from.isIntegerOrBool() && to.isIntegerOrBool()) {
      return NumberLimits.fits(NumberLimits.min(from), to)
          && NumberLimits.fits(NumberLimits.max(from), to);
    }
    if ((from.isIntegerOrBool() && to.isFloat()) || (from.isFloat() && to.isFloat())) {
      return true;
    }
    return from.isDateTime() && to.isDateTime();
  }

  /** The IPv6 addresses that IPv4 addresses are mapped to. */
  public static Values.Strings mappedToIpv6(Values addresses) {
    long[] numbers = ((Values.Longs) addresses).values();
    byte[] out = RawBytes.allocate(numbers.length, 16);
    for (int i = 0; i < numbers.length; i++) {
      Memory.putLong(out, 16 * i + 8, Long.reverseBytes(IpText.MAPPED | numbers[i] & 0xFFFFFFFFL));
    }
    return Values.Strings.ofWidth(out, 16, numbers.length, addresses.constant());
  }
}
