package io.coppice.parts.expression;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Runs simple regular expressions on the JDK's backtracking engine, which is several times faster
 * than RE2/J. It takes only syntax that means the same in both. A search may read each character a
 * fixed number of times, so its time stays linear; after that the caller uses RE2/J.
 */
final class Backtracking {
  private static final int READS_PER_CHAR = 24;

  /** Choices that read no character are not limited by the reads, so their number is. */
  private static final int MOST_PATHS = 256;

  private static final int MOST_LENGTH = 400;
  private static final Pattern REPEAT =
      Pattern.compile("(?:[*+?]|\\{\\d{1,3}(?:,\\d{0,3})?\\})\\??");
  private static final Pattern CLASS =
      Pattern.compile("\\[\\^?(?:\\\\[dw]|(?:[\\w]-[\\w]|[^\\\\\\[\\]&^-]|\\\\\\p{Punct}))+-?\\]");
  private static final Pattern ATOM =
      Pattern.compile("\\\\[dDwWnt\\p{Punct}]|[^\\\\\\[\\](){}*+?|^$]");

  /** The search has used up its reads. */
  static final class TooSlow extends RuntimeException {
    private TooSlow() {
      super(null, null, false, false);
    }
  }

  /** The JDK's pattern. */
  final Pattern pattern;

  /** Whether each match goes on to the end of the text: the pattern lacks the final {@code .*}. */
  final boolean toTheEnd;

  private Backtracking(Pattern pattern, boolean toTheEnd) {
    this.pattern = pattern;
    this.toTheEnd = toTheEnd;
  }

  /** Compiles an expression that RE2/J has accepted, if it is simple enough. */
  static Optional<Backtracking> compile(String source) {
    if (source.length() > MOST_LENGTH
        || source.chars().anyMatch(c -> Character.isSurrogate((char) c))) {
      return Optional.empty();
    }
    StringBuilder out = new StringBuilder();
    long paths = 1;
    boolean toTheEnd = false;
    for (int at = 0; at < source.length(); ) {
      String rest = source.substring(at);
      toTheEnd = (rest.equals(".*") || rest.equals(".*$")) && source.indexOf('|') < 0;
      if (toTheEnd) {
        break;
      }
      char c = source.charAt(at);
      int end = at + 1;
      if (source.startsWith("(?:", at)) {
        end = at + 3;
      } else if (c == '|') {
        paths *= 2;
      } else if (c == ')') {
        // The engines capture differently in a repeated group, so a group may only be optional.
        if (source.startsWith("?", end)) {
          end++;
          paths *= 2;
        }
      } else if (c != '(' && c != '^' && c != '$') {
        end = after(c == '[' ? CLASS : ATOM, source, at);
        if (end == at) {
          return Optional.empty();
        }
        end = after(REPEAT, source, end);
      }
      if (paths > MOST_PATHS) {
        return Optional.empty();
      }
      out.append(c == '$' ? "\\z" : source.substring(at, end));
      at = end;
    }
    try {
      return Optional.of(
          new Backtracking(Pattern.compile(out.toString(), Pattern.DOTALL), toTheEnd));
    } catch (PatternSyntaxException e) {
      return Optional.empty();
    }
  }

  private static int after(Pattern token, String source, int at) {
    Matcher matcher = token.matcher(source).region(at, source.length());
    return matcher.lookingAt() ? matcher.end() : at;
  }

  /** A text that counts its reads: ASCII where it lies, or a decoded string. For one thread. */
  static final class Text implements CharSequence {
    private byte[] ascii;
    private int first;
    private String decoded;
    private int length;
    private long readsLeft;

    void set(byte[] bytes, int from, int to) {
      ascii = bytes;
      first = from;
      decoded = null;
      begin(to - from);
    }

    void set(String text) {
      decoded = text;
      begin(text.length());
    }

    private void begin(int size) {
      length = size;
      readsLeft = (size + 8L) * READS_PER_CHAR;
    }

    @Override
    public char charAt(int index) {
      if (--readsLeft < 0) {
        throw new TooSlow();
      }
      return decoded == null ? (char) ascii[first + index] : decoded.charAt(index);
    }

    @Override
    public int length() {
      return length;
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return toString().subSequence(start, end);
    }

    @Override
    public String toString() {
      return decoded == null
          ? new String(ascii, first, length, StandardCharsets.US_ASCII)
          : decoded;
    }
  }
}
