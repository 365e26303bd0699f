package io.coppice.parts.compress;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Locale;

/** Checks shared by the decoders of bodies. */
final class Body {
  private Body() {}

  /** Refuses a body that is not what its codec can have written. */
  @FormatMethod
  static void expect(boolean holds, @FormatString String message, Object... values) {
    if (!holds) {
      throw refusal(message, values);
    }
  }

  /** The error of {@link #expect}, for loops that must not box its arguments. */
  @FormatMethod
  static EngineException refusal(@FormatString String message, Object... values) {
    return EngineException.of(
        ErrorCode.CANNOT_DECOMPRESS,
        "a compressed block cannot be decompressed: %s; the data is damaged, so get it again from its source or a backup",
        String.format(Locale.ROOT, message, values));
  }

  /**
   * Reads what {@link Widths#putStart} wrote, checks it, and copies the odd bytes to {@code
   * target}.
   *
   * @return the width in the low 8 bits, the number of odd bytes above them
   */
  static int start(
      String codec, long source, int sourceSize, long target, int targetSize, int widthLimit) {
    expect(sourceSize >= 2, "%s: %s bytes are too few", codec, sourceSize);
    int widthBytes = Memory.getByte(source) & 0xff;
    int skip = Memory.getByte(source + 1) & 0xff;
    expect(
        Integer.bitCount(widthBytes) == 1 && widthBytes <= widthLimit,
        "%s: the width %s is invalid",
        codec,
        widthBytes);
    expect(
        skip == targetSize % widthBytes,
        "%s: %d odd bytes, but %d bytes of width %d leave %d",
        codec,
        skip,
        targetSize,
        widthBytes,
        targetSize % widthBytes);
    expect(2 + skip <= sourceSize, "%s: %s bytes are too few", codec, sourceSize);
    Memory.copy(source + 2, target, skip);
    return widthBytes | skip << 8;
  }
}
