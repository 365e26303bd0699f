package io.coppice.expression.parse;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.PlainType;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** Finds the elements of an enum by the bytes of their names. Immutable. */
public final class EnumNames {
  /** A key has one character for each byte of a name. */
  private final Map<String, Integer> values = new HashMap<>();

  public EnumNames(EnumType type) {
    for (EnumType.Entry entry : type.entries()) {
      values.put(
          new String(ByteText.bytes(entry.name()), StandardCharsets.ISO_8859_1), entry.value());
    }
  }

  /** The number of the element with this name, or null. */
  public Integer valueOf(byte[] text, int from, int to) {
    return values.get(new String(text, from, to - from, StandardCharsets.ISO_8859_1));
  }

  /** The number of the element with this name, or else with this number in digits; or null. */
  public Integer valueOfNameOrNumber(byte[] text, int from, int to) {
    Integer named = valueOf(text, from, to);
    if (named != null) {
      return named;
    }
    NumberParser number = new NumberParser(PlainType.INT16, NumberParser.OutOfRange.REFUSE);
    return number.readInteger(text, from, to) && has(number.low())
        ? Integer.valueOf((int) number.low())
        : null;
  }

  /** Whether a text is the name of an element. */
  public boolean isName(byte[] text) {
    return valueOf(text, 0, text.length) != null;
  }

  /** Whether a text is the name or the number of an element. */
  public boolean isNameOrNumber(byte[] text) {
    return valueOfNameOrNumber(text, 0, text.length) != null;
  }

  /** Whether an element has this number. */
  public boolean has(long number) {
    return number == (int) number && values.containsValue((int) number);
  }
}
