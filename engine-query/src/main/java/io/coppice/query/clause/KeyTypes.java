package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;

/**
 * Refuses Variant and Dynamic where rows would be told apart by the types of their values.
 * Stateless.
 */
public final class KeyTypes {
  private KeyTypes() {}

  /** For a key of GROUP BY, or of a window's PARTITION BY. */
  public static void grouped(Context context, Expression key, DataType type) {
    require(context, key, type, "grouped", TypeKeys.ALLOW_SUSPICIOUS_TYPES_IN_GROUP_BY);
  }

  /** For an element of ORDER BY. */
  public static void ordered(Context context, Expression key, DataType type) {
    require(context, key, type, "ordered", TypeKeys.ALLOW_SUSPICIOUS_TYPES_IN_ORDER_BY);
  }

  /** For a side of a join's equality. */
  public static void joined(Context context, Expression key, DataType type) {
    if (type.contains(DataType.DynamicType.class::isInstance)) {
      require(context, key, type, "joined", TypeKeys.ALLOW_DYNAMIC_TYPE_IN_JOIN_KEYS);
    }
  }

  private static void require(
      Context context, Expression key, DataType type, String how, SettingKey<Boolean> allowing) {
    if (type.contains(DataType::isVariantOrDynamic) && !allowing.in(context.settings())) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "rows cannot be %s by %s of type %s, because equal numbers of different types,"
              + " and 0 and -0, would count as different. Use a subcolumn of one type, such as"
              + " j.a.:Int64, or convert it, as in j.a::String. Set %s = 1 to allow the key,"
              + " although such equal values then count as different",
          how,
          key.text(),
          type.text(),
          allowing);
    }
  }
}
