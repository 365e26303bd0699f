package io.coppice.expression.setting;

import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tells from the types of one call whether a setting may change its result for the same arguments.
 * In doubt it says yes.
 *
 * @param function the canonical name
 */
record CallSensitivity(String function, List<DataType> arguments, DataType result) {
  private static final Set<String> COMPARISONS =
      Set.of("equals", "notEquals", "less", "greater", "lessOrEquals", "greaterOrEquals");

  /** These give a value, or a part of it, as it is. */
  private static final Set<String> ACCESSORS =
      Set.of(
          "getSubcolumn",
          "variantElement",
          "dynamicElement",
          "tupleElement",
          "isNull",
          "isNotNull");

  /** The settings of functions over Variant and Dynamic. The others concern reading text. */
  private static final Set<SettingKey<?>> OF_MEMBERS =
      Set.of(
          TypeKeys.USE_VARIANT_AS_COMMON_TYPE,
          TypeKeys.DYNAMIC_THROW_ON_TYPE_MISMATCH,
          TypeKeys.VARIANT_THROW_ON_TYPE_MISMATCH,
          TypeKeys.USE_VARIANT_DEFAULT_IMPLEMENTATION_FOR_COMPARISONS);

  /** Whether a function reads a time in that time's own zone, and not its type for another end. */
  static boolean takesZoneOfArgument(String function) {
    return COMPARISONS.contains(function)
        || Functions.has(function, Trait.TAKES_SET)
        || Stream.of(
                Trait.ZONE, Trait.ZONE_FOR_DATES, Trait.ZONE_FOR_NUMBERS, Trait.ZONE_FOR_STRINGS)
            .anyMatch(trait -> Functions.has(function, trait));
  }

  /** Whether the session's time zone matters. */
  boolean toZone() {
    if (ACCESSORS.contains(function)
        || function.equals("toTimezone")
            && first().isInstant()
            && result.bare().zone().isPresent()) {
      return false;
    }
    boolean compares = COMPARISONS.contains(function);
    if (involves(DataType::isSemiStructured)) {
      return !compares || arguments.stream().noneMatch(type -> type.bare().isNumber());
    }
    if (compares
        && arguments.stream().allMatch(type -> type.bare().isInstant() || type.bare().isNumber())) {
      return false;
    }
    if (takes(type -> type.isInstant() && type.zone().isEmpty())) {
      return true;
    }
    if (takes(DataType::isInstant)) {
      // A string or a date is compared with a time in that time's zone.
      return !compares
          && arguments.size() > 1
          && !(Functions.has(function, Trait.TAKES_SET) && arguments.get(0).bare().isInstant());
    }
    return result.contains(DataType::isInstant)
        || result.contains(DataType::isDateOrDate32)
            && !arguments.stream()
                .limit(1)
                .allMatch(type -> type.contains(DataType::isDateOrDate32))
        || arguments.isEmpty() && Functions.has(function, Trait.ZONE)
        || Functions.has(function, Trait.ZONE_FOR_DATES) && takes(DataType::isDateOrDate32)
        || Functions.has(function, Trait.ZONE_FOR_NUMBERS) && first().isNumber()
        || Functions.has(function, Trait.ZONE_FOR_STRINGS) && first().isStringOrFixedString();
  }

  /** Whether another setting that changes values matters. */
  boolean to(SettingKey<?> key) {
    if (key == TypeKeys.FUNCTION_JSON_VALUE_RETURN_TYPE_ALLOW_NULLABLE
        || key == TypeKeys.FUNCTION_JSON_VALUE_RETURN_TYPE_ALLOW_COMPLEX) {
      return function.equalsIgnoreCase("JSON_VALUE");
    }
    if (key == TypeKeys.CAST_KEEP_NULLABLE) {
      // A conversion such as toString keeps the NULL of a Nullable under any setting.
      return function.toUpperCase(Locale.ROOT).contains("CAST") && takes(DataType::nullable)
          || !ACCESSORS.contains(function)
              && !COMPARISONS.contains(function)
              && takes(DataType::isVariantOrDynamic);
    }
    if (ACCESSORS.contains(function) || !involves(DataType::isSemiStructured)) {
      return false;
    }
    return OF_MEMBERS.contains(key)
        || result.contains(DataType::isSemiStructured)
        || !(COMPARISONS.contains(function) || function.equals("CAST") || arguments.size() == 1)
        || COMPARISONS.contains(function)
            && takes(type -> type.isSemiStructured() && type.kind() != TypeKind.DYNAMIC);
  }

  private DataType first() {
    return arguments.get(0).bare();
  }

  private boolean takes(Predicate<DataType> test) {
    return arguments.stream().anyMatch(type -> type.contains(test));
  }

  private boolean involves(Predicate<DataType> test) {
    return takes(test) || result.contains(test);
  }
}
