package io.coppice.parts.row;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.Map;

/** Enums as their names. Numbers and the constants of a Java enum are converted. */
final class EnumValues extends FixedWidthValues {
  private final Map<String, Integer> numbers = new HashMap<>();
  private final Map<Long, String> names = new HashMap<>();

  EnumValues(DataType.EnumType type) {
    super(type.widthBytes());
    for (DataType.EnumType.Entry entry : type.entries()) {
      numbers.put(entry.name(), entry.value());
      names.put((long) entry.value(), entry.name());
    }
  }

  @Override
  public Class<?> javaClass() {
    return String.class;
  }

  @Override
  Object value(int row) {
    String name = names.get(signed(row));
    if (name == null) {
      throw unknown(signed(row));
    }
    return name;
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    if (boxed.isEnum()) {
      return StringValues.constant((String) value(row), boxed);
    }
    return Number.class.isAssignableFrom(boxed)
        ? ExactNumber.convert(signed(row), boxed).orElseThrow(() -> unreadableAs(boxed))
        : super.converted(row, boxed, wanted);
  }

  @Override
  void put(int row, Object value) {
    if (ExactNumber.fitsLong(value) && names.containsKey(((Number) value).longValue())) {
      putBits(row, ((Number) value).longValue());
      return;
    }
    Integer number =
        value instanceof Enum<?> constant
            ? numbers.get(constant.name())
            : value instanceof CharSequence ? numbers.get(value.toString()) : null;
    if (number == null) {
      throw unknown(value);
    }
    putBits(row, number);
  }

  private EngineException unknown(Object value) {
    return EngineException.of(
        ErrorCode.UNKNOWN_ELEMENT_OF_ENUM,
        "%s is not an element of %s",
        shown(value),
        shown(type().text()));
  }
}
