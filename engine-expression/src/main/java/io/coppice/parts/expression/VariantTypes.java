package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.scalar.Types;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.VariantType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Variant as the common type of types that have no other. Stateless. */
@Internal
public final class VariantTypes {
  private VariantTypes() {}

  /** The common type of branches or elements, which is a Variant if they have no other. */
  public static DataType common(List<DataType> types, Call call) {
    boolean allowed = call.setting(TypeKeys.USE_VARIANT_AS_COMMON_TYPE);
    try {
      DataType common = Types.common(types, call.name());
      boolean losesNull =
          (common.isArray() || common.isMap()) && types.stream().anyMatch(DataType::nullable);
      return allowed && losesNull ? of(types) : common;
    } catch (EngineException e) {
      if (e.code() != ErrorCode.NO_COMMON_TYPE || !allowed) {
        throw e;
      }
      return of(types);
    }
  }

  /** The Variant that holds the values of all types. */
  public static DataType of(List<DataType> types) {
    List<DataType> members =
        types.stream()
            .map(DataType::bare)
            .flatMap(
                type ->
                    type.kind() == TypeKind.VARIANT
                        ? type.declaredTypes().stream()
                        : Stream.of(type))
            .filter(type -> type != PlainType.NOTHING)
            .distinct()
            .toList();
    if (members.size() > VariantType.MOST_MEMBERS) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a Variant has %d types, but at most %d are allowed",
          members.size(),
          VariantType.MOST_MEMBERS);
    }
    return members.isEmpty()
        ? new NullableType(PlainType.NOTHING)
        : members.stream().allMatch(VariantType::canHold)
            ? new VariantType(members)
            : new DynamicType();
  }

  /**
   * Refuses a type with a Variant of which two members have a common type, unless the settings
   * allow it.
   *
   * @throws EngineException ILLEGAL_COLUMN
   */
  public static void refuseSuspicious(DataType type, Map<String, Literal> settings) {
    if (!type.contains(DataType::isSemiStructured)
        || TypeKeys.ALLOW_SUSPICIOUS_VARIANT_TYPES.in(settings)) {
      return;
    }
    type.storage().children().forEach(child -> refuseSuspicious(child, settings));
    List<DataType> members = type.storage().declaredTypes();
    for (int i = 0; i < members.size(); i++) {
      DataType one = members.get(i);
      refuseSuspicious(one, settings);
      for (DataType other : type.isJson() ? List.<DataType>of() : members.subList(0, i)) {
        if (alike(one, other)) {
          throw EngineException.of(
              ErrorCode.ILLEGAL_COLUMN,
              "%s has the similar types %s and %s, so a value read from text could be"
                  + " either; keep only one of them, or set %s = 1 to accept that ambiguity",
              type.text(),
              other.text(),
              one.text(),
              TypeKeys.ALLOW_SUSPICIOUS_VARIANT_TYPES);
        }
      }
    }
  }

  private static boolean alike(DataType a, DataType b) {
    if (a.bare() == PlainType.BOOL || b.bare() == PlainType.BOOL) {
      return false;
    }
    try {
      // In ClickHouse, Int64 and UInt64 have no common type.
      Predicate<DataType> wide = type -> type.contains(DataType::isWideInteger);
      return !wide.test(Types.common(List.of(a, b), "a Variant")) || wide.test(a) || wide.test(b);
    } catch (EngineException e) {
      return false; // they have no common type
    }
  }
}
