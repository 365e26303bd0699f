package io.coppice.parts.row;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.lang.reflect.Type;

/** FixedString as a String of all its bytes. Shorter values are padded with zero bytes. */
final class FixedStringValues extends FixedWidthValues {
  FixedStringValues(int sizeBytes) {
    super(sizeBytes);
  }

  @Override
  public Class<?> javaClass() {
    return String.class;
  }

  @Override
  Object value(int row) {
    return StringValues.decoded(data, row * width, width);
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    return boxed == byte[].class ? bytes(row) : super.converted(row, boxed, wanted);
  }

  @Override
  void put(int row, Object value) {
    byte[] bytes = StringValues.bytesOf(value).orElseThrow(() -> mismatch(value));
    if (bytes.length > width) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "a value of %d bytes is too long for %s",
          bytes.length,
          type().text());
    }
    putDefault(row);
    System.arraycopy(bytes, 0, data, row * width, bytes.length);
  }
}
