package io.coppice.expression.convert;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Values;

/** Keeps CAST from wrapping or cutting the value of a text column of an input. Stateless. */
public final class ExactTexts {
  private static final DecimalType WIDE_DECIMAL = new DecimalType(76, 38);

  private ExactTexts() {}

  /** The type to parse text as, so that its numbers can be narrowed exactly afterwards. */
  public static DataType widened(DataType declared) {
    return LeafTypes.map(declared, ExactTexts::widenedScalar);
  }

  private static DataType widenedScalar(DataType type) {
    if (type instanceof DecimalType t && t.precision() <= 38) {
      return WIDE_DECIMAL;
    }
    if (type.isIntegerOrBool() && type != PlainType.BOOL && type != PlainType.UINT256) {
      return PlainType.INT256;
    }
    return type.isFloat() ? PlainType.FLOAT64 : type;
  }

  /**
   * Refuses a time of day for a date, and more digits of a second than a time keeps.
   *
   * @throws RefusedValue for the first such text
   */
  public static void requireWholeTimes(Values.Strings texts, DataType to) {
    if (!to.isDateOrInstant() && !to.isTimeOrTime64()) {
      return;
    }
    boolean day = to.isDateOrDate32();
    int scale = to.scale();
    for (int row = 0; row < texts.size(); row++) {
      if (!texts.isNull(row)
          && losesDigits(texts.bytes, texts.from(row), texts.to(row), day, scale)) {
        throw new RefusedValue(
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            row,
            "'"
                + Conversions.string(texts, row, true)
                + "' has "
                + (day ? "a time of day" : "digits of a second")
                + ", which "
                + to.text()
                + " does not keep; shorten the value, or use a type that keeps it");
      }
    }
  }

  private static boolean losesDigits(byte[] text, int from, int end, boolean day, int scale) {
    int colon = from;
    while (colon < end && text[colon] != ':') {
      colon++;
    }
    int point = end;
    // From the hour to the last digit of the second; an offset may follow.
    for (int at = Math.max(from, colon - 2); colon < end && at < end; at++) {
      boolean digit = text[at] >= '0' && text[at] <= '9';
      if (digit && text[at] != '0' && (day || at - point > scale)) {
        return true;
      }
      if (at > colon && text[at] == '.') {
        point = at;
      } else if (at > colon && !digit && text[at] != ':') {
        break;
      }
    }
    return false;
  }
}
