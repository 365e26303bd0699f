package io.coppice.parts.predicate;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/**
 * The bytes with which every string begins that a search finds.
 *
 * @param whole whether it finds only this string
 * @param sufficient whether it finds every string that begins so
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record TextPrefix(byte[] bytes, boolean whole, boolean sufficient) {
  /** Characters that have a meaning in a regular expression. */
  private static final String SPECIAL = ".*+?()[]{}\\^$";

  /** The prefix of LIKE, {@code startsWith} or {@code match} with a constant. */
  public static Optional<TextPrefix> of(Predicate.Search search, FilterCompiler compiler) {
    return switch (search.kind()) {
      case LIKE -> compiler.text(search.needle()).map(TextPrefix::ofLike);
      case STARTS_WITH -> compiler.text(search.needle()).map(t -> new TextPrefix(t, false, true));
      case MATCH -> compiler.text(search.needle()).map(TextPrefix::ofRegex);
      default -> Optional.empty();
    };
  }

  private static TextPrefix ofLike(byte[] pattern) {
    ByteArrayOutputStream prefix = new ByteArrayOutputStream();
    int at = 0;
    for (; at < pattern.length && pattern[at] != '%' && pattern[at] != '_'; at++) {
      // A backslash stands for itself, unless a special character follows.
      if (pattern[at] == '\\' && at + 1 < pattern.length && "%_\\".indexOf(pattern[at + 1]) >= 0) {
        at++;
      }
      prefix.write(pattern[at]);
    }
    return new TextPrefix(
        prefix.toByteArray(), at == pattern.length, at == pattern.length - 1 && pattern[at] == '%');
  }

  private static TextPrefix ofRegex(byte[] bytes) {
    String pattern = new String(bytes, StandardCharsets.UTF_8);
    int end = 1;
    if (pattern.startsWith("^") && !pattern.contains("|")) {
      // U+FFFD also matches invalid bytes.
      while (end < pattern.length() && (SPECIAL + "\uFFFD").indexOf(pattern.charAt(end)) < 0) {
        end++;
      }
    }
    // A quantifier may leave the last character out, also from behind flags or an empty quotation.
    if (end > 1 && pattern.substring(end).matches("(?s)([*?{]|[+?]*(\\(\\?[\\w-]*\\)|\\\\Q)).*")) {
      end = pattern.offsetByCodePoints(end, -1);
    }
    String prefix = end > 1 ? pattern.substring(1, end) : "";
    return new TextPrefix(prefix.getBytes(StandardCharsets.UTF_8), false, false);
  }

  public Expression start() {
    return Literal.StringLiteral.of(bytes);
  }

  /** The least string above all that have this prefix; empty if there is none. */
  public Optional<Expression> end() {
    int size = bytes.length;
    while (size > 0 && bytes[size - 1] == (byte) 0xFF) {
      size--;
    }
    if (size == 0) {
      return Optional.empty();
    }
    byte[] end = Arrays.copyOf(bytes, size);
    end[size - 1]++;
    return Optional.of(Literal.StringLiteral.of(end));
  }
}
