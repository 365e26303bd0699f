package io.coppice.expression.regex;

import io.coppice.base.bytes.Digits;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.parts.expression.Values;
import io.coppice.parts.value.TextBytes;
import java.util.Locale;
import java.util.function.IntUnaryOperator;

/**
 * Puts a column of strings into one case. Bytes that are not UTF-8 stay as they are. Thread-safe.
 */
public final class CaseFolding {
  public static final CaseFolding LOWER = new CaseFolding(Character::toLowerCase);

  /** A final sigma is a sigma, and a dotted capital I is no i. */
  public static final CaseFolding FOR_PATTERNS =
      new CaseFolding(c -> c == 'ς' ? 'σ' : c == 'İ' ? c : Character.toLowerCase(c));

  private static final CaseFolding UPPER = new CaseFolding(CaseFolding::singleUpper);

  /** Stands for an upper case of several characters. It is the upper case of no other. */
  private static final int SEVERAL = 1;

  private static final int COMBINING_DOT = 0x307;
  private static final String INSIDE_WORDS =
      "'.:\u00b7\u0387\u055f\u05f4\u2018\u2019\u2024\u2027\ufe13\ufe52\ufe55\uff07\uff0e\uff1a";

  private final IntUnaryOperator fold;

  /** The other case of each character of two bytes, or 0 if that is not known yet. */
  private final char[] known = new char[0x800];

  private CaseFolding(IntUnaryOperator fold) {
    this.fold = fold;
  }

  /** The strings with their ASCII letters in lower case. */
  public static Values.Strings lowerAscii(Values strings) {
    return flipCase((Values.Strings) strings, 'A');
  }

  /** The strings with their ASCII letters in upper case. */
  public static Values.Strings upperAscii(Values strings) {
    return flipCase((Values.Strings) strings, 'a');
  }

  /** The strings in one case by all of Unicode's rules: ß becomes SS, and a last Σ becomes ς. */
  public static Values.Strings whole(Values strings, boolean upper) {
    Values.Strings ascii = upper ? upperAscii(strings) : lowerAscii(strings);
    if (ByteScans.endOfAscii(ascii.bytes, 0, ascii.end()) == ascii.end()) {
      return ascii;
    }
    return upper
        ? TextLoops.strings(ascii, CaseFolding::upper)
        : TextLoops.strings(ascii, CaseFolding::lower);
  }

  /** Copies the bytes up to the next character of several bytes, and gives its place. */
  private static int copyToWideCharacter(byte[] bytes, int from, int to, TextBytes out) {
    int at = ByteScans.endOfAscii(bytes, from, to);
    while (at < to && Utf8.length(bytes, at, to) == 0) {
      at = ByteScans.endOfAscii(bytes, at + 1, to);
    }
    out.put(bytes, from, at - from);
    return at;
  }

  private static void upper(byte[] bytes, int from, int to, TextBytes out) {
    int at = copyToWideCharacter(bytes, from, to, out);
    while (at < to) {
      int point = pointAt(bytes, at, to);
      int single = UPPER.folded(point);
      if (single != SEVERAL) {
        Utf8.append(single, out);
      } else {
        upperText(point).codePoints().forEach(one -> Utf8.append(one, out));
      }
      at = copyToWideCharacter(bytes, at + Utf8.lengthOf(point), to, out);
    }
  }

  private static String upperText(int point) {
    return Character.toString(point).toUpperCase(Locale.ROOT);
  }

  private static int singleUpper(int point) {
    String upper = upperText(point);
    return upper.codePointCount(0, upper.length()) == 1 ? upper.codePointAt(0) : SEVERAL;
  }

  private static void lower(byte[] bytes, int from, int to, TextBytes out) {
    // Only a sigma asks what came before it, so that is looked at only then.
    int seen = from;
    boolean afterLetter = false;
    int at = copyToWideCharacter(bytes, from, to, out);
    while (at < to) {
      int point = pointAt(bytes, at, to);
      for (; point == 'Σ' && seen < at; seen = Utf8.next(bytes, seen, to)) {
        int earlier = pointAt(bytes, seen, to);
        afterLetter = ignorable(earlier) ? afterLetter : cased(earlier);
      }
      boolean last = point == 'Σ' && afterLetter && !beforeLetter(bytes, at + 2, to);
      Utf8.append(last ? 'ς' : LOWER.folded(point), out);
      if (point == 'İ') {
        Utf8.append(COMBINING_DOT, out);
      }
      at = copyToWideCharacter(bytes, at + Utf8.lengthOf(point), to, out);
    }
  }

  /** The character at a place; 0 for a byte that is not UTF-8. */
  private static int pointAt(byte[] bytes, int at, int to) {
    int length = Utf8.length(bytes, at, to);
    return length > 1 ? Utf8.codePoint(bytes, at, length) : Math.max(0, bytes[at]);
  }

  private static boolean beforeLetter(byte[] bytes, int from, int to) {
    int at = from;
    while (at < to && ignorable(pointAt(bytes, at, to))) {
      at = Utf8.next(bytes, at, to);
    }
    return at < to && cased(pointAt(bytes, at, to));
  }

  private static boolean cased(int point) {
    return Character.isLowerCase(point)
        || Character.isUpperCase(point)
        || Character.isTitleCase(point);
  }

  /** Unicode's property Case_Ignorable: marks, modifiers, and punctuation inside words. */
  private static boolean ignorable(int point) {
    return switch (Character.getType(point)) {
      case Character.NON_SPACING_MARK, Character.ENCLOSING_MARK, Character.FORMAT -> true;
      case Character.MODIFIER_LETTER, Character.MODIFIER_SYMBOL -> true;
      case Character.OTHER_PUNCTUATION,
          Character.INITIAL_QUOTE_PUNCTUATION,
          Character.FINAL_QUOTE_PUNCTUATION ->
          INSIDE_WORDS.indexOf(point) >= 0;
      default -> false;
    };
  }

  /** Gives the 26 letters from {@code first} on the other case. */
  private static Values.Strings flipCase(Values.Strings strings, char first) {
    int end = strings.end();
    byte[] bytes = RawBytes.scratch(end + (long) Slices.SHORT_BYTES);
    for (int at = 0; at < end; at += Long.BYTES) {
      long word = ByteScans.word(strings.bytes, at);
      Memory.putLong(bytes, at, word ^ Digits.between(word, first, first + 25) >>> 2);
    }
    return strings.withBytes(bytes);
  }

  /** The strings with all their characters folded. */
  public Values.Strings apply(Values strings) {
    Values.Strings lower = lowerAscii(strings);
    int end = lower.end();
    int row = 0;
    for (int at = lower.offsets[0]; ; at = lower.offsets[row + 1]) {
      at = ByteScans.endOfAscii(lower.bytes, at, end);
      if (at == end) {
        return lower;
      }
      while (lower.offsets[row + 1] <= at) {
        row++;
      }
      if (!foldInPlace(lower.bytes, at, lower.offsets[row + 1])) {
        return resized(lowerAscii(strings));
      }
    }
  }

  /** False if a character would get another length, as a few do. */
  private boolean foldInPlace(byte[] bytes, int from, int to) {
    int at = from;
    while (at < to) {
      if (bytes[at] >= 0) {
        at = ByteScans.endOfAscii(bytes, at, to);
        continue;
      }
      int length = Utf8.length(bytes, at, to);
      if (length > 0) {
        int point = Utf8.codePoint(bytes, at, length);
        int folded = folded(point);
        if (Utf8.lengthOf(folded) != length) {
          return false;
        }
        if (folded != point) {
          Utf8.put(folded, length, bytes, at);
        }
      }
      at += Math.max(1, length);
    }
    return true;
  }

  private int folded(int point) {
    if (point >= known.length) {
      return fold.applyAsInt(point);
    }
    int folded = known[point];
    if (folded == 0) {
      folded = fold.applyAsInt(point);
      known[point] = (char) folded;
    }
    return folded;
  }

  private Values.Strings resized(Values.Strings lower) {
    return TextLoops.strings(
        lower,
        (bytes, from, to, out) -> {
          for (int at = from; at < to; at = Utf8.next(bytes, at, to)) {
            int length = Utf8.length(bytes, at, to);
            if (length > 1) {
              Utf8.append(folded(Utf8.codePoint(bytes, at, length)), out);
            } else {
              out.put(bytes[at]);
            }
          }
        });
  }
}
