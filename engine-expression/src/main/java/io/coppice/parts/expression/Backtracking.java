package io.coppice.parts.expression;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Runs simple regular expressions by backtracking, which is several times faster than RE2/J: on
 * {@link AsciiPattern} for ASCII, and on the JDK's engine for other text. It takes only syntax that
 * means the same in all three. A search may read each character a fixed number of times, so its
 * time stays linear; after that the caller uses RE2/J.
 */
final class Backtracking {
  private static final int READS_PER_CHAR = 24;

  /** Choices that read no character are not limited by the reads, so their number is. */
  private static final int MOST_PATHS = 256;

  private static final int MOST_LENGTH = 400;

  /** RE2 takes braces for text if a count in them has a leading zero. */
  private static final String COUNT = "(?:0|[1-9]\\d{0,2})";

  private static final Pattern REPEAT =
      Pattern.compile("(?:[*+?]|\\{" + COUNT + "(?:," + COUNT + "?)?\\})\\??");
  private static final Pattern CLASS =
      Pattern.compile("\\[\\^?(?:\\\\[dw]|(?:[\\w]-[\\w]|[^\\\\\\[\\]&^-]|\\\\\\p{Punct}))+-?\\]");
  private static final Pattern ATOM =
      Pattern.compile("\\\\[dDwWnt\\p{Punct}]|[^\\\\\\[\\](){}*+?|^$]");

  /** The search has used up its reads. */
  static final class TooSlow extends RuntimeException {
    TooSlow() {
      super(null, null, false, false);
    }
  }

  /** The JDK's pattern. */
  final Pattern pattern;

  final AsciiPattern ascii;

  /** Whether each match goes on to the end of the text: the pattern lacks the final {@code .*}. */
  final boolean toTheEnd;

  private Backtracking(Pattern pattern, AsciiPattern ascii, boolean toTheEnd) {
    this.ascii = ascii;
    this.pattern = pattern;
    this.toTheEnd = toTheEnd;
  }

  /** Compiles an expression that RE2/J has accepted, if it is simple enough. */
  static Optional<Backtracking> compile(String source) {
    if (source.length() > MOST_LENGTH
        || source.chars().anyMatch(c -> Character.isSurrogate((char) c))) {
      return Optional.empty();
    }
    try {
      return translate(source);
    } catch (PatternSyntaxException e) {
      return Optional.empty();
    }
  }

  private static Optional<Backtracking> translate(String source) {
    StringBuilder out = new StringBuilder();
    AsciiPattern.Builder ascii = new AsciiPattern.Builder();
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
        ascii.open(false);
      } else if (c == '(') {
        ascii.open(true);
      } else if (c == '|') {
        ascii.or();
        paths *= 2;
      } else if (c == ')') {
        // The engines capture differently in a repeated group, so a group may only be optional.
        boolean optional = source.startsWith("?", end);
        if (optional) {
          end++;
          paths *= 2;
        }
        ascii.close(optional);
      } else if (c == '^' || c == '$') {
        ascii.anchor(c == '^');
      } else {
        int atomEnd = after(c == '[' ? CLASS : ATOM, source, at);
        if (atomEnd == at) {
          return Optional.empty();
        }
        end = after(REPEAT, source, atomEnd);
        ascii.atom(source.substring(at, atomEnd), source.substring(atomEnd, end));
      }
      if (paths > MOST_PATHS) {
        return Optional.empty();
      }
      out.append(c == '$' ? "\\z" : source.substring(at, end));
      at = end;
    }
    return Optional.of(
        new Backtracking(Pattern.compile(out.toString(), Pattern.DOTALL), ascii.build(), toTheEnd));
  }

  /** How many reads the searches in a text of this length may take. */
  static long reads(int length) {
    return (length + 8L) * READS_PER_CHAR;
  }

  private static int after(Pattern token, String source, int at) {
    Matcher matcher = token.matcher(source).region(at, source.length());
    return matcher.lookingAt() ? matcher.end() : at;
  }

  /** A text that counts its reads. For one thread. */
  static final class Text implements CharSequence {
    private String text = "";
    private long readsLeft;

    void set(String other) {
      text = other;
      readsLeft = reads(other.length());
    }

    @Override
    public char charAt(int index) {
      if (--readsLeft < 0) {
        throw new TooSlow();
      }
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
