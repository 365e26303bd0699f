package io.coppice.language.text;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.ByteArrayOutputStream;

/** The patterns of a LIKE that names its own escape character. Stateless. */
public final class LikePatterns {
  private LikePatterns() {}

  /**
   * The character that ESCAPE names.
   *
   * @throws EngineException BAD_ARGUMENTS unless it is one of ASCII
   */
  public static byte escape(byte[] text) {
    if (text.length != 1 || text[0] < 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "ESCAPE takes one ASCII character, found %s",
          Identifiers.quoteString(ByteText.of(text)));
    }
    return text[0];
  }

  /**
   * The pattern that means the same without ESCAPE.
   *
   * @throws EngineException CANNOT_PARSE_ESCAPE_SEQUENCE
   */
  public static byte[] withBackslashes(byte[] pattern, byte escape) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(pattern.length);
    boolean escaped = false;
    for (byte c : pattern) {
      boolean wildcard = c == '%' || c == '_';
      if (!escaped && c == escape) {
        escaped = true;
        continue;
      }
      if (escaped && !wildcard && c != escape) {
        break;
      }
      if (c == '\\' || escaped && wildcard) {
        out.write('\\');
      }
      out.write(c);
      escaped = false;
    }
    if (escaped) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_ESCAPE_SEQUENCE,
          "in the pattern of a LIKE, the escape character '%c' must stand before %%, _ or itself",
          (char) escape);
    }
    return out.toByteArray();
  }
}
