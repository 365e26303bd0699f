package io.coppice.expression.compare;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.ExactTexts;
import io.coppice.expression.convert.TimeConversions;
import io.coppice.expression.convert.VariantConversions;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.keys.KeyLookup;
import io.coppice.expression.parse.EnumNames;
import io.coppice.expression.parse.NumberReaders;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Sign;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the values of the left side of IN that equal a member of its set. A member that the left
 * type does not hold, at any depth, equals none. Immutable.
 */
public final class SetMembers {
  private static final Set<ErrorCode> OUT_OF_RANGE =
      Set.of(ErrorCode.DECIMAL_OVERFLOW, ErrorCode.ARGUMENT_OUT_OF_BOUND);

  private final Call call;
  private final boolean written;

  private SetMembers(Call call, boolean written) {
    this.call = call;
    this.written = written;
  }

  /**
   * For a list of constants. There a DateTime stands for its day beside a date, as in ClickHouse.
   */
  static SetMembers ofList(Call call) {
    return new SetMembers(call, true);
  }

  /** For the rows of a query. */
  public static SetMembers ofQuery(Call call) {
    return new SetMembers(call, false);
  }

  /** The keys of the values of {@code type} that equal a member. */
  public List<Object> keys(Values values, int row, DataType from, DataType type) {
    return holdsNull(values, row) ? List.of() : keys(values, row, from, type, true);
  }

  /** Whether a value is NULL, or a tuple with one. It equals nothing then. */
  public static boolean holdsNull(Values values, int row) {
    if (values instanceof Values.Tuples tuples) {
      for (Values element : tuples.elements) {
        if (holdsNull(element, tuples.at(row))) {
          return true;
        }
      }
    }
    return values.isNull(row);
  }

  /**
   * @param padding whether a FixedString equals a String with and without its zero bytes at the
   *     end, which it does outside arrays and maps
   */
  private List<Object> keys(
      Values values, int row, DataType source, DataType target, boolean padding) {
    DataType from = source.bare();
    DataType to = target.bare();
    if (values.isNull(row) || from.equals(to)) {
      return List.of(KeyLookup.key(values, row, from));
    }
    if (to == PlainType.NOTHING) {
      return List.of();
    }
    if (from.isVariantOrDynamic()) {
      return ofMember(values.constantAt(row), to, false);
    }
    if (to.isVariantOrDynamic()) {
      return asMember(values.constantAt(row).withNulls(null), from, to);
    }
    if (values instanceof Values.Tuples tuples && to.isTuple()) {
      return ofTuple(tuples, row, from, to, padding);
    }
    if (values instanceof Values.Lists lists && (to.isArray() || to.isMap())) {
      return ofArray(lists, row, LeafTypes.element(from), LeafTypes.element(to));
    }
    Values one = values.constantAt(row).withNulls(null);
    if (from.isStringOrFixedString() && to.isContainer()) {
      DataType wide = LeafTypes.map(to, leaf -> leaf.isFloat() ? leaf : ExactTexts.widened(leaf));
      return keys(Conversions.convert(one, from, wide, call, 1), 0, wide, to, padding);
    }
    List<Object> keys = new ArrayList<>();
    equal(one, from, to).ifPresent(value -> keys.add(KeyLookup.key(value, 0, to)));
    if (padding
        && from.isFixedString()
        && to == PlainType.STRING
        && !keys.contains(KeyLookup.key(one, 0, to))) {
      keys.add(KeyLookup.key(one, 0, to));
    }
    return keys;
  }

  /**
   * The keys that equal a value of a Variant or Dynamic.
   *
   * @param anyType whether the value may have another type than the left side, as in an array of
   *     literals
   */
  List<Object> ofMember(Values one, DataType to, boolean anyType) {
    List<Object> keys = new ArrayList<>();
    VariantValues.byType(
        one,
        Values.Longs.constant(0),
        (type, value, rows) -> {
          if (anyType || to.isVariantOrDynamic() || type.bare().equals(to)) {
            keys.addAll(keys(value, 0, type, to, true));
          }
          return Values.Longs.constant(0);
        });
    return keys;
  }

  /** The value under its own type, or else under each type of its kind that holds it. */
  private List<Object> asMember(Values one, DataType from, DataType variant) {
    Optional<DataType> own = VariantConversions.member(from, variant);
    List<Object> keys = new ArrayList<>();
    for (DataType member : own.map(List::of).orElse(variant.declaredTypes())) {
      Optional<Values> value =
          own.isPresent()
              ? Optional.of(one)
              : from.isNumber() && member.bare().isNumber()
                  ? equal(one, from, member.bare())
                  : Optional.empty();
      value.ifPresent(
          v -> keys.add(KeyLookup.key(VariantValues.wrap(v, ValueType.of(member)), 0, variant)));
    }
    if (own.isEmpty()
        && (!from.isNumber()
            || variant.declaredTypes().stream().noneMatch(member -> member.bare().isNumber()))) {
      keys.add(
          KeyLookup.key(
              Conversions.convert(one, from, variant, call.named("CAST"), 1), 0, variant));
    }
    return keys;
  }

  private List<Object> ofTuple(
      Values.Tuples tuples, int row, DataType from, DataType to, boolean padding) {
    List<DataType> given = from.children();
    List<DataType> wanted = to.children();
    if (given.size() != wanted.size()) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "IN: cannot convert %s to %s, because the tuples have different numbers of elements",
          from.text(),
          to.text());
    }
    List<List<Object>> all = List.of(List.of());
    for (int i = 0; i < given.size(); i++) {
      List<Object> keys =
          keys(tuples.elements.get(i), tuples.at(row), given.get(i), wanted.get(i), padding);
      Heap.taking((long) ValueSizes.OBJECT_BYTES * all.size() * keys.size());
      all =
          all.stream()
              .flatMap(
                  head ->
                      keys.stream()
                          .map(key -> Stream.concat(head.stream(), Stream.of(key)).toList()))
              .toList();
    }
    return List.copyOf(all);
  }

  private List<Object> ofArray(Values.Lists lists, int row, DataType from, DataType to) {
    List<Object> elements = new ArrayList<>();
    for (int i = lists.offsets[lists.at(row)]; i < lists.offsets[lists.at(row) + 1]; i++) {
      List<Object> keys = keys(lists.elements, i, from, to, false);
      if (keys.isEmpty()) {
        return keys;
      }
      elements.add(keys.get(0));
    }
    return List.of(elements);
  }

  /** The value of a scalar type that equals one value of another, if there is one. */
  public Optional<Values> equal(Values one, DataType from, DataType to) {
    if (from.isNumber() && to.isNumber()) {
      return equalNumber(one, from, to);
    }
    if (one instanceof Values.Strings text && from.isStringOrFixedString()) {
      return equalToText(text, from, to);
    }
    if (from instanceof EnumType given && to instanceof EnumType wanted) {
      requireSameNumber(((Values.Longs) one).get(0), given, wanted);
    }
    if (to.isEnum() && (from.isNumber() || from.isEnum())) {
      return equalNumber(one, from.isEnum() ? PlainType.INT16 : from, PlainType.INT16);
    }
    Optional<Values> converted = inRange(one, from, to);
    if (to.isStringOrFixedString()
        || (written
            && from.isDateTime()
            && to.isDateOrDate32()
            && (to == PlainType.DATE32 || !isBefore1970(one, from)))) {
      return converted;
    }
    return converted.filter(value -> same(value, to, one, from));
  }

  /** Enums are matched by their numbers, so a name must not have two. */
  private static void requireSameNumber(long number, EnumType from, EnumType to) {
    for (EnumType.Entry own : from.entries()) {
      if (own.value() == number
          && to.entries().stream()
              .anyMatch(other -> other.name().equals(own.name()) && other.value() != number)) {
        throw EngineException.of(
            ErrorCode.CANNOT_CONVERT_TYPE,
            "the Enum types on the two sides of IN give the element '%s' different numbers; convert one side to String",
            own.name());
      }
    }
  }

  private boolean isBefore1970(Values time, DataType type) {
    return TimeConversions.calendar(type, call).local(((Values.Longs) time).values()[0]) < 0;
  }

  private Optional<Values> equalToText(Values.Strings text, DataType from, DataType to) {
    if (to instanceof EnumType type) {
      // Only a list may give an element by its number, as in ClickHouse.
      EnumNames names = new EnumNames(type);
      if (!(written ? names.isNameOrNumber(text.get(0)) : names.isName(text.get(0)))) {
        return Optional.empty();
      }
    }
    if (to.isFixedString() || (from != PlainType.STRING && to == PlainType.STRING)) {
      byte[] bytes = text.get(0);
      int end = bytes.length;
      while (end > 0 && bytes[end - 1] == 0) {
        end--;
      }
      // In a list, a text that is too long is an error, as in ClickHouse.
      return !written && to != PlainType.STRING && end > to.widthBytes()
          ? Optional.empty()
          : Optional.of(
              Conversions.convert(
                  Values.Strings.constant(Arrays.copyOf(bytes, end)),
                  PlainType.STRING,
                  to,
                  call,
                  1));
    }
    if (from == PlainType.STRING && TextConstants.readsBeside(to)) {
      Argument read = TextConstants.read(text, to, call);
      return read.type().equals(to) ? read.constant() : Optional.empty();
    }
    if (to.isInteger()) {
      BigInteger number = NumberReaders.firstInteger(text, from, to);
      return NumberLimits.fits(number, to)
          ? Optional.of(NumberColumns.ofBigs(new BigInteger[] {number}, to, true))
          : Optional.empty();
    }
    return Optional.of(Conversions.convert(text, from, to, call, 1));
  }

  private Optional<Values> equalNumber(Values one, DataType from, DataType to) {
    if (one instanceof Values.Doubles doubles && !Double.isFinite(doubles.values()[0])) {
      return to.isFloat() ? Optional.of(one) : Optional.empty();
    }
    if (to.isFloat()) {
      return inRange(one, from, to).filter(value -> same(value, to, one, from));
    }
    BigDecimal exact = NumberColumns.decimal(one, from, 0);
    BigDecimal nearest = exact.setScale(to.scale(), RoundingMode.HALF_EVEN);
    if (!NumberLimits.fits(nearest.unscaledValue(), to)) {
      return Optional.empty();
    }
    Values value = NumberColumns.ofBigs(new BigInteger[] {nearest.unscaledValue()}, to, true);
    // No float is 19.99, but the nearest one equals that decimal.
    boolean equal =
        from.isFloat() && to.isDecimal()
            ? same(value, to, one, from)
            : nearest.compareTo(exact) == 0;
    return equal ? Optional.of(value) : Optional.empty();
  }

  private Optional<Values> inRange(Values one, DataType from, DataType to) {
    try {
      return Optional.of(Conversions.convert(one, from, to, call, 1));
    } catch (EngineException e) {
      if (OUT_OF_RANGE.contains(e.code())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Whether a converted value equals its source. Where {@code =} refuses the types, it is converted
   * back.
   */
  private boolean same(Values value, DataType type, Values source, DataType sourceType) {
    Resolved equals;
    try {
      equals =
          ComparisonFunctions.compare(
              call.withArguments(
                  List.of(
                      new Argument(type, Optional.empty()),
                      new Argument(sourceType, Optional.empty()))),
              Sign.EQUALS);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return inRange(value, type, sourceType)
          .filter(back -> Comparisons.compare(back, 0, source, 0, sourceType) == 0)
          .isPresent();
    }
    return ((Values.Longs) equals.kernel().run(new Values[] {value, source}, 1)).values()[0] != 0;
  }
}
