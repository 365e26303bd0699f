package io.coppice.parts.row;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.UUID;
import java.util.regex.Pattern;

/** UUIDs: the high and then the low 64 bits. */
final class UuidValues extends FixedWidthValues {
  private static final Pattern TEXT =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  UuidValues() {
    super(16);
  }

  @Override
  public Class<?> javaClass() {
    return UUID.class;
  }

  @Override
  Object value(int row) {
    return new UUID(word(row, 0), word(row, 1));
  }

  @Override
  void put(int row, Object value) {
    if (value instanceof UUID id) {
      putWord(row, 0, id.getMostSignificantBits());
      putWord(row, 1, id.getLeastSignificantBits());
    } else if (!(value instanceof String text)) {
      throw mismatch(value);
    } else if (TEXT.matcher(text).matches()) {
      put(row, UUID.fromString(text));
    } else {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_UUID, "expected a UUID, found '%s'", shown(text));
    }
  }
}
