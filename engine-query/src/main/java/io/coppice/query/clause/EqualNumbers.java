package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.VariantType;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The value of one type that equals a value of another, for number types without a common type,
 * such as Int64 and Float64. Both components are SQL.
 *
 * @param value the equal value, if there is one
 * @param exists whether there is one
 */
public record EqualNumbers(String value, String exists) {
  /** Whether a common type keeps numbers of two types apart in a Variant, where none are equal. */
  public static boolean areKeptApart(DataType common) {
    return common.contains(
        type ->
            type instanceof VariantType variant
                && variant.members().stream()
                        .filter(one -> one.contains(DataType::isNumber))
                        .count()
                    > 1);
  }

  /** Whether two types differ in kind, as a number and an array do, so that no values are equal. */
  public static boolean differInShape(DataType a, DataType b) {
    return !a.isVariantOrDynamic()
        && !b.isVariantOrDynamic()
        && (a.bare().isContainer() || b.bare().isContainer())
        && a.bare().kind() != b.bare().kind();
  }

  /**
   * Converts the SQL expression {@code given}.
   *
   * @throws EngineException NO_COMMON_TYPE unless only numbers differ, also in arrays and tuples
   */
  public static EqualNumbers of(String given, DataType from, DataType to) {
    DataType source = from.bare();
    DataType target = to.bare();
    String mayBeNull = to.holdsNull() ? "isNull(" + given + ")" : "0";
    if (source.equals(target)) {
      return new EqualNumbers(given, "(isNotNull(%s) OR %s)".formatted(given, mayBeNull));
    }
    if (source.isNumber() && target.isNumber()) {
      // A cast cuts the float 19.99 to the Decimal 19.98; its text has the digits that were meant.
      String exact = source.isFloat() && target.isDecimal() ? "toString(" + given + ")" : given;
      String value =
          "accurateCastOrNull(%s, %s)".formatted(exact, Identifiers.quoteString(target.text()));
      String nan = source.isFloat() && target.isFloat() ? "isNaN(" + given + ")" : "0";
      return new EqualNumbers(
          value, "ifNull(%s = %s OR %s OR %s, 0)".formatted(value, given, nan, mayBeNull));
    }
    if (source instanceof ArrayType array && target instanceof ArrayType other) {
      EqualNumbers element = of("element", array.element(), other.element());
      return new EqualNumbers(
          "arrayMap(element -> %s, %s)".formatted(element.value(), given),
          "arrayAll(element -> %s, %s)".formatted(element.exists(), given));
    }
    if (from.isTuple() && to.isTuple() && from.children().size() == to.children().size()) {
      List<EqualNumbers> elements =
          IntStream.range(0, from.children().size())
              .mapToObj(
                  i ->
                      of(
                          "tupleElement(%s, %s)".formatted(given, i + 1),
                          from.children().get(i),
                          to.children().get(i)))
              .toList();
      return new EqualNumbers(
          elements.stream()
              .map(EqualNumbers::value)
              .collect(Collectors.joining(", ", "tuple(", ")")),
          elements.stream()
              .map(EqualNumbers::exists)
              .collect(Collectors.joining(" AND ", "(", ")")));
    }
    throw EngineException.of(
        ErrorCode.NO_COMMON_TYPE,
        "INTERSECT or EXCEPT cannot compare %s with %s; CAST both to one type",
        to.text(),
        from.text());
  }
}
