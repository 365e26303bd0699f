package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.CHANGES_CLAUSES;
import static io.coppice.language.setting.SettingKey.Trait.CHANGES_ROWS;
import static io.coppice.language.setting.SettingKey.Trait.CHANGES_VALUES;

import io.coppice.language.expression.Literal;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The query settings of conversions, and of the types Variant and Dynamic in expressions. */
public final class TypeKeys {
  static final SettingTopic KEYS = new SettingTopic("Conversions, Variant and Dynamic");

  public static final SettingKey<Boolean> CAST_KEEP_NULLABLE =
      KEYS.flag(
              "cast_keep_nullable",
              false,
              "CAST of a Nullable, Variant or Dynamic value gives a Nullable type.")
          .with(CHANGES_VALUES);

  public static final SettingKey<String> COPPICE_FUNCTION_RULES =
      KEYS.choice(
              "coppice_function_rules",
              "FunctionRules",
              "current|former|throw",
              "Chooses between the corrected and the former behaviour of some functions."
                  + " With 'throw', a call fails if the two could give different results, which"
                  + " helps to find such calls. With 'former', four things change. First, CAST to"
                  + " DateTime drops the value's time zone. Second, toUnixTimestamp wraps around"
                  + " outside the years 1970 to 2105. Third, aggregate functions count the NULL"
                  + " of a Variant or Dynamic as a value. Fourth, a tuple or array gets default"
                  + " values in place of NULL. For example, multiplying a tuple by NULL gives"
                  + " zeros.")
          .with(SettingKey.Trait.OWN, SettingKey.Trait.CHANGES_CLAUSES);

  public static final SettingKey<Boolean> CAST_STRING_TO_VARIANT_USE_INFERENCE =
      KEYS.flag(
              "cast_string_to_variant_use_inference",
              true,
              "CAST of a string to Variant parses the string as the first of the Variant's"
                  + " types that accepts it.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> CAST_STRING_TO_DYNAMIC_USE_INFERENCE =
      KEYS.flag(
              "cast_string_to_dynamic_use_inference",
              false,
              "CAST of a string to Dynamic parses the string, and infers the value's type"
                  + " from it.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> FUNCTION_JSON_VALUE_RETURN_TYPE_ALLOW_NULLABLE =
      KEYS.flag(
              "function_json_value_return_type_allow_nullable",
              false,
              "JSON_VALUE gives NULL where it finds no value, instead of an empty string.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> FUNCTION_JSON_VALUE_RETURN_TYPE_ALLOW_COMPLEX =
      KEYS.flag(
              "function_json_value_return_type_allow_complex",
              false,
              "JSON_VALUE also gives arrays and objects, as text.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> USE_VARIANT_AS_COMMON_TYPE =
      KEYS.flag(
              "use_variant_as_common_type",
              true,
              "If the branches of a condition, the elements of an array or the queries of a"
                  + " UNION have no common type, the result is a Variant.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> DYNAMIC_THROW_ON_TYPE_MISMATCH =
      KEYS.flag(
              "dynamic_throw_on_type_mismatch",
              true,
              "A function fails for a Dynamic value of a type that it does not take. With 0,"
                  + " it gives NULL.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> VARIANT_THROW_ON_TYPE_MISMATCH =
      KEYS.flag(
              "variant_throw_on_type_mismatch",
              true,
              "A function fails for a Variant value of a type that it does not take. With 0,"
                  + " it gives NULL.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> USE_VARIANT_DEFAULT_IMPLEMENTATION_FOR_COMPARISONS =
      KEYS.flag(
              "use_variant_default_implementation_for_comparisons",
              true,
              "Comparison operators compare the values inside Variants. With 0, they compare"
                  + " the names of the values' types first.")
          .with(CHANGES_VALUES);

  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_VARIANT_TYPES =
      KEYS.flag(
              "allow_suspicious_variant_types",
              false,
              "Allows a Variant of similar types, such as two integer types, although a text"
                  + " could be read as either.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);

  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_TYPES_IN_GROUP_BY =
      KEYS.flag(
              "allow_suspicious_types_in_group_by",
              false,
              "Allows Variant and Dynamic values in GROUP BY and PARTITION BY.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);

  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_TYPES_IN_ORDER_BY =
      KEYS.flag(
              "allow_suspicious_types_in_order_by",
              false,
              "Allows Variant and Dynamic values in the ORDER BY of a query.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);

  public static final SettingKey<Boolean> ALLOW_DYNAMIC_TYPE_IN_JOIN_KEYS =
      KEYS.flag("allow_dynamic_type_in_join_keys", false, "The keys of a join may be Dynamic.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);

  private TypeKeys() {}

  /** Whether an expression may have other values under these settings than under the defaults. */
  public static boolean changeValues(Map<String, Literal> settings) {
    return ValueKeys.ALL.stream().anyMatch(key -> !key.agrees(settings, Map.of()));
  }

  /** The settings that can change values and lack their defaults, the zone among them. */
  public static Map<String, Literal> changingValues(Map<String, Literal> settings) {
    if (settings.isEmpty()) {
      return Map.of();
    }
    return Stream.concat(ValueKeys.ALL.stream(), Stream.of(QueryKeys.SESSION_TIMEZONE))
        .filter(key -> !key.agrees(settings, Map.of()))
        .collect(
            Collectors.toUnmodifiableMap(
                SettingKey::name, key -> key.canonical(key.literalIn(settings))));
  }

  /** A holder, because the list needs all topics. The zone is compared apart. */
  private static final class ValueKeys {
    static final List<SettingKey<?>> ALL =
        SettingTopic.ofQueries().stream()
            .flatMap(topic -> topic.keys().stream())
            .filter(key -> key.has(CHANGES_VALUES) && key != QueryKeys.SESSION_TIMEZONE)
            .toList();
  }
}
