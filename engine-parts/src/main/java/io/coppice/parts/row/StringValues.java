package io.coppice.parts.row;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.Bytes;
import io.coppice.parts.state.StateLayout;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * String as String, and aggregate states as byte[]. Bytes that are not UTF-8 survive in a String as
 * {@link ByteText} has them.
 */
class StringValues extends OffsetValues {
  private final Optional<StateLayout> state;
  byte[] data = new byte[0];

  StringValues(Optional<StateLayout> state) {
    this.state = state;
  }

  @Override
  public Class<?> javaClass() {
    return state.isPresent() ? byte[].class : String.class;
  }

  @Override
  void loadValues(FieldVector vector, int from, int count) {
    int first = loadOffsets(vector, from, count);
    reserveBytes(ends[count]);
    vector.getDataBuffer().getBytes(first, data, 0, ends[count]);
  }

  @Override
  void storeValues(FieldVector vector, int rows) {
    Vectors.reserveBytes((BaseVariableWidthVector) vector, ends[rows], vector.getName());
    storeOffsets(vector, rows);
    vector.getDataBuffer().setBytes(0, data, 0, ends[rows]);
  }

  private void reserveBytes(long sizeBytes) {
    if (sizeBytes > data.length) {
      if (sizeBytes > Vectors.MOST_BYTES) {
        throw EngineException.of(
            ErrorCode.TOO_LARGE_STRING_SIZE,
            "strings of %d bytes are too long for one batch; use smaller batches",
            sizeBytes);
      }
      long more = Math.min(Vectors.MOST_BYTES, Math.max(sizeBytes, 2L * data.length));
      data = Heap.copyOf(data, (int) more);
    }
  }

  @Override
  public long sizeBytes(int rows) {
    return 4L * rows + ends[rows];
  }

  @Override
  Object value(int row) {
    return state.isPresent() ? bytes(row) : decoded(data, ends[row], ends[row + 1] - ends[row]);
  }

  private byte[] bytes(int row) {
    Heap.takingIfLarge(ends[row + 1] - ends[row]);
    return Arrays.copyOfRange(data, ends[row], ends[row + 1]);
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    if (boxed == byte[].class) {
      return bytes(row);
    }
    return boxed.isEnum() && value(row) instanceof String name
        ? constant(name, boxed)
        : super.converted(row, boxed, wanted);
  }

  @Override
  void put(int row, Object value) {
    if (value instanceof String text && state.isEmpty() && putAscii(row, text)) {
      return;
    }
    byte[] bytes = bytesOf(value).orElseThrow(() -> mismatch(value));
    state.ifPresent(layout -> layout.check(bytes, 0, bytes.length));
    putBytes(row, bytes, 0, bytes.length);
  }

  final void putBytes(int row, byte[] bytes, int from, int to) {
    reserveBytes((long) ends[row] + to - from);
    System.arraycopy(bytes, from, data, ends[row], to - from);
    ends[row + 1] = ends[row] + to - from;
  }

  @Override
  int loadValue(int row, byte[] bytes, int at) {
    int from = state.isPresent() ? at : at + Bytes.sizeBytes(Bytes.size(bytes, at));
    int end =
        state.isPresent() ? state.get().end(bytes, at, bytes.length) : from + Bytes.size(bytes, at);
    putBytes(row, bytes, from, end);
    return end;
  }

  @Override
  void storeValue(int row, ByteWriter out) {
    int size = ends[row + 1] - ends[row];
    (state.isPresent() ? out : out.varUInt(size)).bytes(data, ends[row], size);
  }

  private boolean putAscii(int row, String text) {
    int start = ends[row];
    int length = text.length();
    reserveBytes((long) start + length);
    byte[] to = data;
    int all = 0;
    for (int i = 0; i < length; i++) {
      char c = text.charAt(i);
      all |= c;
      to[start + i] = (byte) c;
    }
    ends[row + 1] = start + length;
    return all < 0x80;
  }

  /** The bytes of a value that a string column takes. */
  static Optional<byte[]> bytesOf(Object value) {
    if (value instanceof byte[] bytes) {
      return Optional.of(bytes);
    } else if (value instanceof Enum<?> constant) {
      return Optional.of(encoded(constant.name()));
    }
    boolean text =
        value instanceof CharSequence
            || value instanceof Character
            || value instanceof UUID
            || value instanceof BigInteger
            || ExactNumber.fitsLong(value);
    return text ? Optional.of(encoded(value.toString())) : Optional.empty();
  }

  static byte[] encoded(String text) {
    boolean strayBytes = false;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (!Character.isSurrogate(c)) {
        continue;
      }
      if (Character.isSupplementaryCodePoint(text.codePointAt(i))) {
        i++;
      } else if (c >= 0xDC80 && c <= 0xDCFF) {
        strayBytes = true;
      } else {
        throw EngineException.of(
            ErrorCode.CANNOT_CONVERT_TYPE,
            "a String has half a surrogate pair at index %d, which UTF-8 cannot hold; remove that char, and check whether the text was cut in the middle of a character",
            i);
      }
    }
    return strayBytes ? ByteText.bytes(text) : text.getBytes(StandardCharsets.UTF_8);
  }

  static String decoded(byte[] bytes, int from, int length) {
    Heap.takingIfLarge(length);
    String text = new String(bytes, from, length, StandardCharsets.UTF_8);
    return text.indexOf(0xFFFD) < 0
        ? text
        : ByteText.of(Arrays.copyOfRange(bytes, from, from + length));
  }

  /** The constant of a Java enum that has this name. */
  static Object constant(String name, Class<?> type) {
    for (Object constant : type.getEnumConstants()) {
      if (((Enum<?>) constant).name().equals(name)) {
        return constant;
      }
    }
    throw EngineException.of(
        ErrorCode.UNKNOWN_ELEMENT_OF_ENUM,
        "the enum %s has no constant %s",
        type.getSimpleName(),
        shown(name));
  }
}
