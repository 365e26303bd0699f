package io.coppice.parts.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A pattern of LIKE: {@code %} any characters, {@code _} one, a backslash takes both as they are.
 */
final class LikePattern {
  private static final int ANY = -1;
  private static final int ONE = -2;

  private final int[] pattern;
  private final boolean ignoreCase;

  /** The texts between the wildcards, as bytes. */
  private final List<byte[]> pieces = new ArrayList<>();

  /**
   * Whether the pieces can be looked for as bytes: they are whole characters, and no _ is there.
   */
  private boolean bytewise = true;

  LikePattern(byte[] text, boolean ignoreCase) {
    this.ignoreCase = ignoreCase;
    int[] points = fold(ByteText.of(text)).codePoints().toArray();
    int[] out = new int[points.length];
    int size = 0;
    for (int i = 0; i < points.length; i++) {
      int c = points[i];
      if (c == '\\') {
        if (i + 1 == points.length) {
          throw EngineException.of(
              ErrorCode.CANNOT_PARSE_ESCAPE_SEQUENCE, "LIKE: the pattern ends with a backslash");
        }
        int next = points[i + 1];
        if (next == '%' || next == '_' || next == '\\') {
          i++;
          out[size++] = next;
        } else {
          out[size++] = '\\';
        }
      } else if (c == '%') {
        if (size == 0 || out[size - 1] != ANY) {
          out[size++] = ANY;
        }
      } else {
        out[size++] = c == '_' ? ONE : c;
      }
    }
    pattern = Arrays.copyOf(out, size);
    int from = 0;
    for (int i = 0; i <= size; i++) {
      if (i == size || pattern[i] < 0) {
        pieces.add(ByteText.bytes(new String(pattern, from, i - from)));
        from = i + 1;
      }
      bytewise &=
          i == size || (pattern[i] != ONE && Character.getType(pattern[i]) != Character.SURROGATE);
    }
  }

  /** Bytes that every matching string contains; perhaps none. */
  byte[] required() {
    byte[] longest = new byte[0];
    for (byte[] piece : pieces) {
      longest = !ignoreCase && piece.length > longest.length ? piece : longest;
    }
    return longest;
  }

  /** Whether the string {@code bytes[from, to)} matches. */
  boolean matches(byte[] bytes, int from, int to) {
    if (bytewise && !ignoreCase) {
      return hasPieces(bytes, from, to);
    }
    byte[] value = Arrays.copyOfRange(bytes, from, to);
    return bytewise && ByteMatcher.isAscii(bytes, from, to)
        ? hasPieces(StringFunctions.lower(value), 0, value.length)
        : matchesByCharacter(value);
  }

  private boolean hasPieces(byte[] bytes, int from, int to) {
    byte[] first = pieces.get(0);
    if (pieces.size() == 1) {
      return Arrays.equals(bytes, from, to, first, 0, first.length);
    }
    byte[] last = pieces.get(pieces.size() - 1);
    int at = from + first.length;
    int end = to - last.length;
    if (at > end
        || !Arrays.equals(bytes, from, at, first, 0, first.length)
        || !Arrays.equals(bytes, end, to, last, 0, last.length)) {
      return false;
    }
    for (int i = 1; i < pieces.size() - 1; i++) {
      int found = ByteMatcher.find(bytes, at, end, pieces.get(i));
      if (found < 0) {
        return false;
      }
      at = found + pieces.get(i).length;
    }
    return true;
  }

  /**
   * The bytes that a pattern looks for, if it is but bytes with {@code %} around or beside them.
   */
  static Optional<ByteMatcher> bytes(byte[] pattern) {
    int from = 0;
    int to = pattern.length;
    while (from < to && pattern[from] == '%') {
      from++;
    }
    while (to > from && pattern[to - 1] == '%') {
      to--;
    }
    for (int i = from; i < to; i++) {
      if (pattern[i] == '%' || pattern[i] == '_' || pattern[i] == '\\') {
        return Optional.empty();
      }
    }
    boolean before = from > 0;
    boolean behind = to < pattern.length;
    ByteMatcher.Place place =
        before
            ? behind || from == to ? ByteMatcher.Place.ANYWHERE : ByteMatcher.Place.END
            : behind ? ByteMatcher.Place.START : ByteMatcher.Place.WHOLE;
    return Optional.of(new ByteMatcher(Arrays.copyOfRange(pattern, from, to), place));
  }

  private String fold(String text) {
    return ignoreCase ? text.toLowerCase(Locale.ROOT) : text;
  }

  private boolean matchesByCharacter(byte[] value) {
    int[] text = fold(ByteText.of(value)).codePoints().toArray();
    int t = 0;
    int p = 0;
    int star = -1;
    int resume = 0;
    // Greedy with one point of return: the last %.
    while (t < text.length) {
      if (p < pattern.length && (pattern[p] == ONE || pattern[p] == text[t])) {
        t++;
        p++;
      } else if (p < pattern.length && pattern[p] == ANY) {
        star = p++;
        resume = t;
      } else if (star >= 0) {
        p = star + 1;
        t = ++resume;
      } else {
        return false;
      }
    }
    while (p < pattern.length && pattern[p] == ANY) {
      p++;
    }
    return p == pattern.length;
  }
}
