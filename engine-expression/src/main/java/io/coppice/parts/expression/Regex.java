package io.coppice.parts.expression;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A regular expression in RE2's syntax, matched as ClickHouse matches it: in time linear in the
 * text, with a dot that matches a line feed too. A byte of the text that is not UTF-8 matches
 * nothing; an expression that is not UTF-8 itself is matched byte by byte.
 *
 * <p>Immutable; any thread may use it.
 */
public final class Regex {
  private final String text;
  private final boolean bytewise;
  private final Pattern pattern;
  private final Pattern forStrayBytes;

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
    return isFoundIn(ByteText.bytes(value));
  }

  boolean isFoundIn(byte[] value) {
    return hasRequired(value) && (plain || find(matcher(value)));
  }

  /**
   * What the first group matched, or the whole expression if it has no group, for up to {@code
   * most} matches. A match of no characters ends them.
   */
  List<byte[]> extract(byte[] value, int most) {
    List<byte[]> found = new ArrayList<>();
    if (!hasRequired(value)) {
      return found;
    }
    Matcher matcher = matcher(value);
    while (found.size() < most && find(matcher) && matcher.end() > matcher.start()) {
      String group = matcher.group(Math.min(1, matcher.groupCount()));
      found.add(
          ValueSizes.kept(
              group == null
                  ? new byte[0]
                  : bytewise
                      ? group.getBytes(StandardCharsets.ISO_8859_1)
                      : ByteText.bytes(group)));
    }
    return found;
  }

  private boolean hasRequired(byte[] value) {
    return required.length == 0 || StringFunctions.find(value, 0, value.length, required) >= 0;
  }

  private Matcher matcher(byte[] value) {
    if (bytewise) {
      return pattern.matcher(new String(value, StandardCharsets.ISO_8859_1));
    }
    return isUtf8(value)
        ? pattern.matcher(new String(value, StandardCharsets.UTF_8))
        : forStrayBytes.matcher(ByteText.of(value));
  }

  private boolean find(Matcher matcher) {
    try {
      return matcher.find();
    } catch (StackOverflowError e) {
      throw refused("it has too many optional parts in a row", e);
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
