package io.coppice.parts.textindex;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Cuts texts into tokens. No token is empty. A character of UTF-8 is found by its first byte alone.
 * Immutable; equal tokenizers give equal tokens.
 */
public sealed interface Tokenizer
    permits Tokenizer.Words,
        Tokenizer.Separated,
        Tokenizer.Grams,
        Tokenizer.Whole,
        Tokenizer.AsciiCjk,
        SparseGrams {
  /** {@code splitByNonAlpha}. */
  static Tokenizer words() {
    return new Words();
  }

  /** {@code array}. */
  static Tokenizer whole() {
    return new Whole();
  }

  /** Takes a token: {@code size} bytes of {@code text} from {@code from}. */
  interface Taker {
    void take(byte[] text, int from, int size);
  }

  /** Gives the tokens of {@code text[from, to)} in their order. */
  void cut(byte[] text, int from, int to, Taker taker);

  /** What {@link #parse} reads as this tokenizer. */
  String text();

  /** Whether a byte ends a token and is in none, whatever stands around it. */
  default boolean separates(byte b) {
    return false;
  }

  /** Whether every token of a piece of a text is a token of the text. */
  default boolean overlaps() {
    return false;
  }

  /** Whether the tokens are just the pieces between the bytes that {@link #separates} tells. */
  default boolean onlySeparates() {
    return false;
  }

  /** Whether {@code hasPhrase} takes it. */
  default boolean findsPhrases() {
    return !(this instanceof Whole || this instanceof SparseGrams);
  }

  /** The tokens of a text in their order. */
  default List<byte[]> tokens(byte[] text) {
    List<byte[]> tokens = new ArrayList<>();
    cut(
        text,
        0,
        text.length,
        (bytes, from, size) -> {
          byte[] token = Heap.bytes(size);
          System.arraycopy(bytes, from, token, 0, size);
          tokens.add(token);
        });
    return tokens;
  }

  /** The tokens that a search for a text looks for. */
  default List<byte[]> needles(byte[] text) {
    return tokens(text);
  }

  /** Tokens in byte order, each once. */
  static List<byte[]> distinct(List<byte[]> tokens) {
    Set<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);
    sorted.addAll(tokens);
    return List.copyOf(sorted);
  }

  /** As {@link #of(Expression)}, from text. */
  static Tokenizer parse(String text) {
    return text.contains("(") ? of(Parser.expression(text)) : of(text, List.of());
  }

  /**
   * The tokenizer that a name or a call such as {@code ngrams(3)} stands for.
   *
   * @throws EngineException BAD_ARGUMENTS
   */
  static Tokenizer of(Expression written) {
    Expression bare = written.bare();
    if (bare instanceof FunctionCall call && !call.operator()) {
      return of(call.name(), call.arguments());
    }
    if (bare instanceof Expression.Identifier name) {
      return of(name.name(), List.of());
    }
    return of(bare instanceof Literal.StringLiteral name ? name.value() : bare.text(), List.of());
  }

  /** As the other, with parameters that are literals. */
  static Tokenizer of(String name, List<Expression> parameters) {
    TokenizerParameters given = new TokenizerParameters(name, parameters);
    return switch (name) {
      case "splitByNonAlpha", "tokenbf_v1" -> given.atMost(0, words());
      case "array" -> given.atMost(0, whole());
      case "asciiCJK", "unicodeWord" -> given.atMost(0, new AsciiCjk());
      case "splitByString" -> given.atMost(1, new Separated(given.separators()));
      case "ngrams", "ngrambf_v1" ->
          given.atMost(1, new Grams(given.number(0, 3, 1, Integer.MAX_VALUE)));
      case "sparseGrams", "sparse_grams" -> {
        int least = given.number(0, 3, 3, SparseGrams.MAX_LENGTH);
        int most = given.number(1, SparseGrams.MAX_LENGTH, least, SparseGrams.MAX_LENGTH);
        yield given.atMost(3, new SparseGrams(least, most, given.number(2, least, least, most)));
      }
      default ->
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "there is no tokenizer %s; there are splitByNonAlpha, splitByString, ngrams,"
                  + " sparseGrams, asciiCJK and array",
              name);
    };
  }

  /** Bytes of the character that begins with {@code b}. */
  static int characterBytes(byte b) {
    int first = b & 0xff;
    return first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf8 ? 4 : 1;
  }

  /** Whether it counts characters, so that a broken one changes the tokens after it. */
  default boolean countsCharacters() {
    return overlaps() || this instanceof AsciiCjk;
  }

  /** Whether the first byte of a character in a text takes bytes that do not continue it. */
  static boolean hasBrokenCharacter(byte[] text, int from, int to) {
    for (int at = from; at < to; ) {
      int end = Math.min(to, at + characterBytes(text[at]));
      for (at++; at < end; at++) {
        if ((text[at] & 0xc0) != 0x80) {
          return true;
        }
      }
    }
    return false;
  }

  /** A piece of a text from the first character on that no broken one before it can reach. */
  static byte[] beyondBrokenCharacter(byte[] piece) {
    int from = Math.min(3, piece.length);
    while (from < piece.length && (piece[from] & 0xc0) == 0x80) {
      from++;
    }
    return Arrays.copyOfRange(piece, from, piece.length);
  }

  private static boolean isLetter(byte b) {
    return (b | 0x20) >= 'a' && (b | 0x20) <= 'z';
  }

  private static boolean isDigit(byte b) {
    return b >= '0' && b <= '9';
  }

  /** The longest runs of ASCII letters, digits, and bytes that are not ASCII. */
  record Words() implements Tokenizer {
    private static final long ONES = 0x0101010101010101L;

    @Override
    public void cut(byte[] text, int from, int to, Taker taker) {
      int start = -1;
      for (int at = from; at < to; at += Math.min(64, to - at)) {
        long inside = wordBits(text, at, Math.min(64, to - at));
        for (long edges = inside ^ (inside << 1 | (start < 0 ? 0 : 1));
            edges != 0;
            edges &= edges - 1) {
          int edge = at + Long.numberOfTrailingZeros(edges);
          if (start < 0) {
            start = edge;
          } else {
            taker.take(text, start, edge - start);
            start = -1;
          }
        }
      }
      if (start >= 0) {
        taker.take(text, start, to - start);
      }
    }

    /** A bit for each of up to 64 bytes that belongs to a word. */
    private long wordBits(byte[] text, int from, int count) {
      long bits = 0;
      int i = 0;
      for (; i < count && from + i <= text.length - 8; i += 8) {
        long bytes = Memory.getLong(text, from + i);
        long low = bytes & 0x7f * ONES;
        long lower = low | 0x20 * ONES;
        long letters = (lower + (0x80 - 'a') * ONES) & ~(lower + (0x7f - 'z') * ONES);
        long digits = (low + (0x80 - '0') * ONES) & ~(low + (0x7f - '9') * ONES);
        bits |= (((letters | digits | bytes) >>> 7 & ONES) * 0x0102040810204080L >>> 56) << i;
      }
      for (; i < count; i++) {
        bits |= separates(text[from + i]) ? 0 : 1L << i;
      }
      return bits & -1L >>> (64 - count);
    }

    @Override
    public boolean separates(byte b) {
      return b >= 0 && !isLetter(b) && !isDigit(b);
    }

    @Override
    public boolean onlySeparates() {
      return true;
    }

    @Override
    public String text() {
      return "splitByNonAlpha";
    }
  }

  /** The pieces between separators. Where several separators match, the first one counts. */
  final class Separated implements Tokenizer {
    private final String text;
    private final byte[][] separators;
    private final boolean[] begins = new boolean[256];
    private final boolean singleBytes;

    private Separated(List<Literal.StringLiteral> given) {
      this.text =
          "splitByString([" + String.join(", ", given.stream().map(Literal::text).toList()) + "])";
      this.separators = given.stream().map(Literal.StringLiteral::bytes).toArray(byte[][]::new);
      this.singleBytes = Arrays.stream(separators).allMatch(one -> one.length == 1);
      for (byte[] separator : separators) {
        begins[separator[0] & 0xff] = true;
      }
    }

    @Override
    public void cut(byte[] text, int from, int to, Taker taker) {
      int start = from;
      for (int at = from; at < to; ) {
        int size = begins[text[at] & 0xff] ? separatorBytes(text, at, to) : 0;
        if (size == 0) {
          at++;
          continue;
        }
        if (at > start) {
          taker.take(text, start, at - start);
        }
        at += size;
        start = at;
      }
      if (to > start) {
        taker.take(text, start, to - start);
      }
    }

    private int separatorBytes(byte[] text, int at, int to) {
      if (singleBytes) {
        return 1;
      }
      for (byte[] one : separators) {
        if (one.length <= to - at && Arrays.equals(text, at, at + one.length, one, 0, one.length)) {
          return one.length;
        }
      }
      return 0;
    }

    @Override
    public boolean separates(byte b) {
      return singleBytes && begins[b & 0xff];
    }

    @Override
    public boolean onlySeparates() {
      return singleBytes;
    }

    @Override
    public String text() {
      return text;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Separated same && text.equals(same.text);
    }

    @Override
    public int hashCode() {
      return text.hashCode();
    }
  }

  /** All runs of so many characters. A character that the text cuts off counts as it is. */
  record Grams(int length) implements Tokenizer {
    @Override
    public void cut(byte[] text, int from, int to, Taker taker) {
      int end = from;
      for (int start = from, count = 0; end < to; ) {
        end += characterBytes(text[end]);
        if (++count >= length) {
          taker.take(text, start, Math.min(end, to) - start);
          start += characterBytes(text[start]);
        }
      }
    }

    @Override
    public boolean overlaps() {
      return true;
    }

    @Override
    public String text() {
      return "ngrams(" + length + ")";
    }
  }

  /** The whole text. */
  record Whole() implements Tokenizer {
    @Override
    public void cut(byte[] text, int from, int to, Taker taker) {
      if (to > from) {
        taker.take(text, from, to - from);
      }
    }

    @Override
    public boolean onlySeparates() {
      return true;
    }

    @Override
    public String text() {
      return "array";
    }
  }

  /**
   * Words of ASCII letters, digits and underscores, and each other character that is not ASCII by
   * itself. A colon joins letters; a dot or an apostrophe joins letters, or digits.
   */
  record AsciiCjk() implements Tokenizer {
    @Override
    public void cut(byte[] text, int from, int to, Taker taker) {
      for (int at = from; at < to; ) {
        int start = at;
        if (text[at] < 0) {
          at += characterBytes(text[at]);
          if (at <= to) {
            taker.take(text, start, at - start);
          }
          continue;
        }
        boolean onlyUnderscores = true;
        while (at < to && (inWord(text[at]) || (at > start && at + 1 < to && joins(text, at)))) {
          onlyUnderscores &= text[at++] == '_';
        }
        if (!onlyUnderscores) {
          taker.take(text, start, at - start);
        }
        at = Math.max(at, start + 1);
      }
    }

    private static boolean inWord(byte b) {
      return isLetter(b) || isDigit(b) || b == '_';
    }

    private static boolean joins(byte[] text, int at) {
      boolean mark = text[at] == '.' || text[at] == '\'';
      return isLetter(text[at - 1]) && isLetter(text[at + 1])
          ? mark || text[at] == ':'
          : mark && isDigit(text[at - 1]) && isDigit(text[at + 1]);
    }

    @Override
    public boolean separates(byte b) {
      return b >= 0 && !inWord(b) && b != '.' && b != '\'' && b != ':';
    }

    @Override
    public String text() {
      return "asciiCJK";
    }
  }
}
