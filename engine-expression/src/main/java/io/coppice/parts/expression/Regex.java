package io.coppice.parts.expression;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.regex.Backtracking;
import io.coppice.expression.regex.BacktrackingCursor;
import io.coppice.expression.regex.Needle;
import io.coppice.expression.regex.RegexSyntax;
import io.coppice.expression.scalar.Utf8;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A regular expression in RE2's syntax, matched as ClickHouse matches it: in time linear in the
 * text, with a dot that matches a line feed too. A byte of the text that is not UTF-8 matches
 * nothing; an expression that is not UTF-8 itself is matched byte by byte.
 *
 * <p>Immutable; any thread may use it.
 */
public final class Regex {
  /** A search that may take more steps reads its text through a {@link CountedText}. */
  private static final long MAX_UNCOUNTED_STEPS = 1 << 18;

  /** RE2/J parses a pattern in quadratic time, and cannot be stopped meanwhile. */
  private static final int MAX_BYTES = 1 << 18;

  /** The work of compiling one instruction. */
  private static final long COMPILE_STEPS = 64;

  private final String text;
  private final boolean bytewise;
  private final Pattern pattern;
  private final Pattern forStrayBytes;

  /** The same for the faster engine, or null. */
  private final Backtracking simple;

  /** Bytes that every match contains. Most texts are ruled out by them without the automaton. */
  private final byte[] required;

  private final boolean plain;

  private Regex(byte[] expression) {
    text = ByteText.of(expression);
    if (expression.length > MAX_BYTES) {
      throw refused("it is longer than " + MAX_BYTES + " bytes", null);
    }
    bytewise = !isUtf8(expression);
    String source = bytewise ? new String(expression, StandardCharsets.ISO_8859_1) : text;
    RegexSyntax syntax = new RegexSyntax(source);
    if (syntax.tooManyRepeats()) {
      throw refused("it repeats more than " + RegexSyntax.MAX_REPEATS + " times", null);
    }
    pattern = compile(source);
    Cancellation.spend(COMPILE_STEPS * pattern.programSize());
    simple = Backtracking.compile(source, bytewise).orElse(null);
    String strict = syntax.withoutStrayBytes();
    forStrayBytes = bytewise || strict.equals(source) ? pattern : compile(strict);
    required =
        syntax.required().getBytes(bytewise ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_8);
    plain = syntax.required().equals(source);
  }

  /**
   * Compiles an expression.
   *
   * @throws EngineException {@code CANNOT_COMPILE_REGEXP}
   */
  public static Regex of(String expression) {
    return new Regex(ByteText.bytes(expression));
  }

  @Internal
  public static Regex of(byte[] expression) {
    return new Regex(expression);
  }

  private Pattern compile(String source) {
    try {
      return Pattern.compile(source, Pattern.DOTALL);
    } catch (PatternSyntaxException e) {
      throw refused(e.getDescription(), e);
    } catch (StackOverflowError e) {
      throw refused("it is nested too deeply", e);
    }
  }

  private EngineException refused(String reason, Throwable cause) {
    String shown = text.length() > 200 ? text.substring(0, 200) + "…" : text;
    return new EngineException(
        ErrorCode.CANNOT_COMPILE_REGEXP,
        "regular expression " + Identifiers.quoteString(shown) + " (RE2 syntax): " + reason,
        cause);
  }

  /** Whether some part of a text matches. */
  public boolean isFoundIn(String value) {
    byte[] bytes = ByteText.bytes(value);
    return new Search().isFoundIn(bytes, 0, bytes.length);
  }

  /** Bytes that every match contains; perhaps none. */
  @Internal
  public byte[] required() {
    return required.clone();
  }

  @Internal
  public int groupCount() {
    return pattern.groupCount();
  }

  /**
   * Finds matches in one text after another. Positions are indexes of the text's array. For one
   * thread.
   */
  @Internal
  public final class Search {
    private final Needle needed = new Needle(required);
    private final BacktrackingCursor cursor =
        simple == null ? null : new BacktrackingCursor(simple);
    private final boolean requiredIsPrefix = cursor != null && cursor.hasPrefix(required);

    /** No match in the present text begins before this byte. */
    private int earliest;

    /** RE2/J's matcher of the text, or null while it is not used. */
    private Matcher linear;

    /** The position of each of its characters, and of their end. */
    private int[] positions;

    private int charCount;

    private byte[] bytes;
    private int from;
    private int to;

    /** Prepares this search for the rows of a column in their order. */
    @Internal
    public Search within(Values.Strings strings) {
      needed.within(strings);
      return this;
    }

    @Internal
    public int groupCount() {
      return pattern.groupCount();
    }

    @Internal
    public boolean isFoundIn(byte[] text, int start, int end) {
      return plain ? needed.find(text, start, end) >= 0 : begin(text, start, end) && find(start);
    }

    /** Goes to another text; false if it cannot have a match. */
    public boolean begin(byte[] text, int start, int end) {
      boolean anchored = cursor != null && cursor.anchored();
      int found = anchored || required.length == 0 ? start : needed.find(text, start, end);
      if (found < 0) {
        return false;
      }
      earliest = requiredIsPrefix ? found : start;
      bytes = text;
      from = start;
      to = end;
      linear = null;
      if (cursor == null) {
        decode();
      } else {
        cursor.set(text, start, end);
      }
      return true;
    }

    /** Gives the text to RE2/J, with the characters of {@link ByteText}. */
    private void decode() {
      positions = Heap.ints(to - from + 1);
      StringBuilder chars = new StringBuilder(to - from);
      boolean stray = false;
      for (int at = from; at < to; at = next(at)) {
        int length = bytewise ? 1 : Utf8.length(bytes, at, to);
        stray |= length == 0;
        int before = chars.length();
        chars.appendCodePoint(
            length > 1
                ? Utf8.codePoint(bytes, at, length)
                : bytes[at] & 0xFF | (length == 0 ? 0xDC00 : 0));
        positions[chars.length() - 1] = at + 1; // the second of two surrogates is never asked for
        positions[before] = at;
      }
      charCount = chars.length();
      positions[charCount] = to;
      linear =
          (stray ? forStrayBytes : pattern)
              .matcher(
                  cost() > MAX_UNCOUNTED_STEPS
                      ? new CountedText(chars.toString(), pattern.programSize())
                      : chars.toString());
    }

    /** Finds the first match that begins at or behind a position. */
    public boolean find(int at) {
      if (linear == null) {
        try {
          return cursor.find(Math.max(at, earliest));
        } catch (BacktrackingCursor.TooSlow e) {
          decode();
        }
      }
      Cancellation.spend(Math.min(cost(), MAX_UNCOUNTED_STEPS));
      try {
        return linear.find(Arrays.binarySearch(positions, 0, charCount + 1, at));
      } catch (StackOverflowError e) {
        throw refused("it has too many optional parts in a row", e);
      }
    }

    /** Where a group of the match begins; -1 if it took no part. */
    public int start(int group) {
      return linear == null ? cursor.start(group) : position(linear.start(group));
    }

    public int end(int group) {
      return linear == null ? cursor.end(group) : position(linear.end(group));
    }

    /** The most steps of one search by RE2/J. */
    private long cost() {
      return (to - from + 1L) * pattern.programSize();
    }

    private int position(int index) {
      return index < 0 ? -1 : positions[index];
    }

    /** The position behind the character at a position. */
    @Internal
    public int next(int at) {
      return bytewise ? at + 1 : Utf8.next(bytes, at, to);
    }

    /** Appends a group of the match. */
    @Internal
    public void append(int group, StringsBuilder out) {
      int start = start(group);
      if (start >= 0) {
        out.append(bytes, start, end(group));
      }
    }
  }

  /** A text that counts each character that RE2/J reads as work of the statement. */
  private record CountedText(String text, int stepsPerChar) implements CharSequence {
    @Override
    public int length() {
      return text.length();
    }

    @Override
    public char charAt(int index) {
      Cancellation.spend(stepsPerChar);
      return text.charAt(index);
    }

    @Override
    public CharSequence subSequence(int from, int to) {
      return text.subSequence(from, to);
    }

    @Override
    public String toString() {
      return text;
    }
  }

  private static boolean isUtf8(byte[] bytes) {
    for (byte b : bytes) {
      if (b < 0) {
        return Arrays.equals(
            bytes, new String(bytes, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8));
      }
    }
    return true;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Regex regex && text.equals(regex.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  /** The expression as it was written. */
  @Override
  public String toString() {
    return text;
  }
}
