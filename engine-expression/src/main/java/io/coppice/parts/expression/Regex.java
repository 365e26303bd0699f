package io.coppice.parts.expression;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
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
  private static final int SAMPLE = 32;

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
    bytewise = !isUtf8(expression);
    String source = bytewise ? new String(expression, StandardCharsets.ISO_8859_1) : text;
    RegexSyntax syntax = new RegexSyntax(source);
    if (syntax.tooManyRepeats()) {
      throw refused("it repeats more than " + RegexSyntax.MOST_REPEATS + " times", null);
    }
    pattern = compile(source);
    simple = Backtracking.compile(source).orElse(null);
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

  static Regex of(byte[] expression) {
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
  byte[] required() {
    return required.clone();
  }

  int groupCount() {
    return pattern.groupCount();
  }

  /** Finds matches in one text after another. Positions count characters. For one thread. */
  final class Search {
    private final Backtracking.Text counted = new Backtracking.Text();

    /** Sees each new text without a reset, because {@code find(int)} resets it. */
    private final java.util.regex.Matcher quick =
        simple == null ? null : simple.pattern.matcher(counted);

    private final AsciiPattern.Cursor onBytes = simple == null ? null : simple.ascii.new Cursor();

    /** RE2/J's matcher of the text, or null while one of those two is used. */
    private Matcher linear;

    private byte[] bytes;
    private int first;
    private int length;

    /** Whether the text is matched where it lies, and was not decoded. */
    private boolean inPlace;

    /** Whether each character is one byte. */
    private boolean narrow;

    /** How many texts in a row were not ruled out by the required bytes. */
    private int passed;

    boolean isFoundIn(byte[] value, int from, int to) {
      return plain ? hasRequired(value, from, to) : begin(value, from, to) && find(0);
    }

    /** Goes to another text; false if it cannot have a match. */
    boolean begin(byte[] value, int from, int to) {
      // While the required bytes rule out nothing, they are only sampled.
      if ((passed < SAMPLE || passed % SAMPLE == 0) && !hasRequired(value, from, to)) {
        passed = 0;
        return false;
      }
      passed++;
      bytes = value;
      first = from;
      linear = null;
      narrow = ByteMatcher.isAscii(value, from, to);
      inPlace = narrow && onBytes != null;
      if (inPlace) {
        length = to - from;
        onBytes.set(value, from, to);
        return true;
      }
      if (narrow) {
        counted.set(new String(value, from, to - from, StandardCharsets.ISO_8859_1));
      } else {
        decode(Arrays.copyOfRange(value, from, to));
      }
      length = counted.length();
      if (linear == null && quick == null) {
        linear = pattern.matcher(counted.toString());
      }
      return true;
    }

    private void decode(byte[] value) {
      String chars =
          new String(value, bytewise ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_8);
      if (chars.indexOf('\uFFFD') >= 0 && !isUtf8(value)) {
        chars = ByteText.of(value);
        linear = forStrayBytes.matcher(chars);
      } else if (chars.codePointCount(0, chars.length()) != chars.length()) {
        linear =
            pattern.matcher(chars); // the JDK's engine may begin a match between two surrogates
      }
      narrow = chars.length() == value.length;
      counted.set(chars);
    }

    /** Finds the first match that begins at or behind a position. */
    boolean find(int at) {
      if (linear == null) {
        try {
          return inPlace ? onBytes.find(at) : quick.find(at);
        } catch (Backtracking.TooSlow | StackOverflowError e) {
          linear =
              pattern.matcher(
                  inPlace
                      ? new String(bytes, first, length, StandardCharsets.ISO_8859_1)
                      : counted.toString());
        }
      }
      try {
        return linear.find(at);
      } catch (StackOverflowError e) {
        throw refused("it has too many optional parts in a row", e);
      }
    }

    /** Where a group of the match begins; -1 if it took no part. */
    int start(int group) {
      if (linear != null) {
        return linear.start(group);
      }
      return inPlace ? onBytes.start(group) : quick.start(group);
    }

    int end(int group) {
      if (linear != null) {
        return linear.end(group);
      }
      if (group == 0 && simple.toTheEnd) {
        return length;
      }
      return inPlace ? onBytes.end(group) : quick.end(group);
    }

    int length() {
      return length;
    }

    /** The position behind the character at a position. */
    int next(int at) {
      return at + (narrow ? 1 : Character.charCount(counted.toString().codePointAt(at)));
    }

    /** Appends the bytes between two positions. */
    void append(int from, int to, Values.StringsBuilder out) {
      if (from < to && narrow) {
        out.append(bytes, first + from, first + to);
      } else if (from < to) {
        byte[] part = ByteText.bytes(counted.toString().substring(from, to));
        out.append(part, 0, part.length);
      }
    }
  }

  private boolean hasRequired(byte[] value, int from, int to) {
    return ByteMatcher.find(value, from, to, required) >= 0;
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
