package io.coppice.query.file;

import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.InputNames;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** How the types that one column has in several files go together. Stateless. */
final class FileTypes {
  /** A Float64 keeps so many decimal digits. */
  private static final int FLOAT_DIGITS = 15;

  private FileTypes() {}

  /** The type of a column that some file lacks. An array or a map is empty there. */
  static DataType orNull(DataType type) {
    if (type.holdsNull() || type.isSemiStructured()) {
      return type;
    }
    if (type.isTuple()) {
      return type.withChildren(type.children().stream().map(FileTypes::orNull).toList());
    }
    if (type instanceof DataType.LowCardinalityType) {
      return new DataType.LowCardinalityType(orNull(type.withoutLowCardinality()));
    }
    return type.storage().isContainer() ? type : new DataType.NullableType(type);
  }

  /**
   * The type for the values of two.
   *
   * @param text whether the files are text, where a String can take any value
   * @throws EngineException if there is none
   */
  static DataType common(DataType a, DataType b, boolean text) {
    if (a.equals(b) || b == PlainType.NOTHING) {
      return a;
    }
    if (a == PlainType.NOTHING) {
      return b;
    }
    if (a.nullable() || b.nullable()) {
      return orNull(common(a.withoutNullable(), b.withoutNullable(), text));
    }
    if (!elements(a).isEmpty() && !elements(b).isEmpty()) {
      return commonTuple(elements(a), b, text);
    }
    if (haveSameShape(a, b)) {
      return a.withChildren(
          IntStream.range(0, a.children().size())
              .mapToObj(i -> common(a.children().get(i), b.children().get(i), text))
              .toList());
    }
    if (text && (a == PlainType.STRING || b == PlainType.STRING)) {
      return PlainType.STRING;
    }
    if ((a.bare() == PlainType.STRING && isPrintable(b.bare()))
        || (b.bare() == PlainType.STRING && isPrintable(a.bare()))) {
      return a.holdsNull() || b.holdsNull() ? orNull(PlainType.STRING) : PlainType.STRING;
    }
    if (a == PlainType.BOOL || b == PlainType.BOOL) {
      return common(PlainType.UINT8, a == PlainType.BOOL ? b : a, text);
    }
    if (a.isNumber() && b.isNumber() && (a.isFloat() || b.isFloat())) {
      return PlainType.FLOAT64;
    }
    if (a.isInteger()
        && b.isInteger()
        && (a == PlainType.UINT64 || b == PlainType.UINT64)
        && (isSigned(a) || isSigned(b))) {
      return Types.common(List.of(a, b, PlainType.INT128), "the files");
    }
    return Types.common(List.of(a, b), "the files");
  }

  private static boolean isSigned(DataType type) {
    return type instanceof PlainType plain && plain.signed();
  }

  private static boolean haveSameShape(DataType a, DataType b) {
    return a.isContainer() && a.kind() == b.kind() && a.children().size() == b.children().size();
  }

  private static DataType commonTuple(Map<String, DataType> known, DataType other, boolean text) {
    Map<String, DataType> added = elementsAs(other, known.keySet());
    Map<String, DataType> all = new LinkedHashMap<>();
    known.forEach(
        (name, type) ->
            all.put(
                name,
                added.containsKey(name) ? common(type, added.get(name), text) : orNull(type)));
    added.forEach((name, type) -> all.putIfAbsent(name, orNull(type)));
    return new DataType.TupleType(
        all.entrySet().stream()
            .map(one -> new DataType.Element(Optional.of(one.getKey()), one.getValue()))
            .toList());
  }

  /** The elements of a named tuple; none of any other type. */
  private static Map<String, DataType> elements(DataType type) {
    Map<String, DataType> all = new LinkedHashMap<>();
    if (type instanceof DataType.TupleType tuple) {
      tuple.elements().forEach(one -> one.name().ifPresent(name -> all.put(name, one.type())));
    }
    return all;
  }

  /** The elements of a named tuple, in the spelling of some known names. */
  private static Map<String, DataType> elementsAs(DataType type, Set<String> known) {
    List<String> names = InputNames.matched(List.copyOf(elements(type).keySet()), known);
    Map<String, DataType> all = new LinkedHashMap<>();
    for (int i = 0; i < names.size(); i++) {
      all.put(names.get(i), type.children().get(i));
    }
    return all;
  }

  /**
   * Whether a reader's conversion either keeps the meaning of each value or refuses it.
   *
   * @param exact whether it refuses NULLs and digits that the target lacks
   * @param text whether it parses the values as the target
   */
  static boolean fits(DataType source, DataType target, boolean exact, boolean text) {
    DataType from = source.bare();
    DataType to = target.bare();
    if (!exact && source.holdsNull() && !orNull(target).equals(target)) {
      return false;
    }
    if (from.equals(to) || from == PlainType.NOTHING || to.isVariantOrDynamic()) {
      return true;
    }
    if (to == PlainType.STRING && (text || isPrintable(from))) {
      return true;
    }
    if (text && to.isFloat() && from.isInteger()) {
      return from.widthBytes() < to.widthBytes();
    }
    Map<String, DataType> wanted = elements(to);
    if (!wanted.isEmpty() && !elements(from).isEmpty()) {
      Map<String, DataType> given = elementsAs(from, wanted.keySet());
      return wanted.keySet().containsAll(given.keySet())
          && wanted.entrySet().stream()
              .allMatch(
                  one ->
                      given.containsKey(one.getKey())
                          ? fits(given.get(one.getKey()), one.getValue(), exact, text)
                          : orNull(one.getValue()).equals(one.getValue()));
    }
    if (haveSameShape(from, to)) {
      return IntStream.range(0, to.children().size())
          .allMatch(i -> fits(from.children().get(i), to.children().get(i), exact, text));
    }
    if (to.isFloat() && from instanceof DataType.DecimalType decimal) {
      return to == PlainType.FLOAT64 && decimal.precision() <= FLOAT_DIGITS;
    }
    if (to.isFloat() && from.isFloat()) {
      return from.widthBytes() <= to.widthBytes();
    }
    if (!exact
        && (from.scale() > to.scale()
            || (from.isFloat() && to.isDecimal())
            || (to.isDateOrDate32() && !from.isDateOrDate32()))) {
      return false;
    }
    return (isNumeric(from) && isNumeric(to))
        || (from.isDateOrInstant() && to.isDateOrInstant())
        || (from.isTimeOrTime64() && to.isTimeOrTime64())
        || (from.isEnum() && to.isEnum())
        || ((from.isFixedString() || from.isEnum()) && to == PlainType.STRING);
  }

  /** Whether a column of strings takes the values as their text. */
  static boolean isPrintable(DataType type) {
    return isNumeric(type) || type.isDateOrInstant();
  }

  private static boolean isNumeric(DataType type) {
    return type.isNumber() || type == PlainType.BOOL;
  }

  /** A type with Int32 for Nothing, as Parquet stores a column of unknown type. */
  static DataType storable(DataType type) {
    return type == PlainType.NOTHING
        ? PlainType.INT32
        : type.children().isEmpty()
            ? type
            : type.withChildren(type.children().stream().map(FileTypes::storable).toList());
  }
}
