package io.coppice.expression.json;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.JsonTokens;
import io.coppice.expression.parse.NumberText;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.Slices;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.FloatText;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.value.TextBytes;
import java.util.Arrays;

/**
 * A cursor that reads and decodes the {@link JsonTokens} of a text. It takes the texts that {@link
 * JsonScanner} takes, and says what is wrong with the others. Confined to one thread.
 */
public final class JsonInput {
  /** The deepest nesting of objects and arrays together. */
  static final int MAX_DEPTH = 1000;

  private static final int SHOWN_BYTES = 40;

  byte[] bytes;
  public int at;
  int end;

  /** The string that was read last, without quotes and escapes. */
  byte[] text;

  int textFrom;
  int textTo;

  /** The number that was read last: an integer, or the bits of a Float64. */
  long number;

  private final TextBytes unescaped = new TextBytes();

  public void on(byte[] all, int from, int to) {
    bytes = all;
    at = from;
    end = to;
  }

  /** The first byte of the next token, to which it moves; 0 at the end. */
  public int next() {
    if (at < end && bytes[at] > ' ') {
      return bytes[at];
    }
    at = JsonTokens.endOfBlanks(bytes, at, end);
    return at < end ? bytes[at] : 0;
  }

  /** Moves into the array or object that is next; false, and past it, if it is empty. */
  boolean enter(int depth) {
    if (depth >= MAX_DEPTH) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA, "the JSON is nested deeper than %d levels", MAX_DEPTH);
    }
    int close = bytes[at++] + 2;
    boolean empty = next() == close;
    at += empty ? 1 : 0;
    return !empty;
  }

  /** Moves past a comma, or past the closing bracket and returns false. */
  boolean more(char close) {
    int c = next();
    if (c != ',' && c != close) {
      throw broken(close == '}' ? "a comma or '}'" : "a comma or ']'");
    }
    at++;
    return c == ',';
  }

  /** Reads the name of a member, without its colon. */
  void name() {
    if (next() != '"') {
      throw broken("a key in double quotes");
    }
    string();
  }

  void colon() {
    if (next() != ':') {
      throw broken("a colon");
    }
    at++;
  }

  /** Reads {@code true}, {@code false} or {@code null}, whose first letter is next. */
  public void word() {
    int stop = JsonTokens.endOfWord(bytes, at, end);
    if (stop == JsonTokens.INVALID) {
      throw broken("a value");
    }
    at = stop;
  }

  /** Reads the string whose quote is next. */
  void string() {
    int from = at + 1;
    int stop = JsonTokens.endOfPlain(bytes, from, end);
    if (stop < end && bytes[stop] == '"') {
      text = bytes;
      textFrom = from;
      textTo = stop;
      at = stop + 1;
    } else {
      rareString(from, stop);
    }
  }

  private void rareString(int from, int special) {
    int stop = JsonTokens.endOfCharacters(bytes, special, end);
    if (!ByteScans.has(bytes, stop, end, '"')) {
      at = stop;
      throw broken(expectedInString());
    }
    boolean escapes = ByteScans.indexOf(bytes, special, stop, '\\') < stop;
    at = stop + 1;
    if (escapes) {
      unescaped.clear();
      JsonTokens.appendString(bytes, Slices.of(from - 1, at), unescaped);
    }
    text = escapes ? unescaped.array() : bytes;
    textFrom = escapes ? 0 : from;
    textTo = escapes ? unescaped.size() : stop;
  }

  private String expectedInString() {
    if (at == end) {
      return "a closing quote";
    }
    if (bytes[at] != '\\') {
      return bytes[at] < 0
          ? "valid UTF-8"
          : "a closing quote, or an escape for a control character";
    }
    return JsonTokens.codeUnit(bytes, at, end) < 0
        ? "a valid escape"
        : "both halves of a surrogate pair";
  }

  /** Reads a number, and gives INT64, UINT64 or DOUBLE. */
  JsonScanner.Kind number() {
    int from = at;
    int point = JsonTokens.endOfInteger(bytes, from, end);
    if (point == JsonTokens.INVALID) {
      throw broken("a value");
    }
    int after = point < end ? bytes[point] : 0;
    if (after == '.' || (after | ' ') == 'e') {
      return fraction(point);
    }
    if (!JsonTokens.fitsInteger(bytes, from, point)) {
      return printedFloat(point);
    }
    int start = bytes[from] == '-' ? from + 1 : from;
    long magnitude = NumberText.digits(bytes, start, point);
    at = point;
    number = start > from ? -magnitude : magnitude;
    return magnitude < 0 && start == from ? JsonScanner.Kind.UINT64 : JsonScanner.Kind.INT64;
  }

  /** Moves past an integer of any size; false if another value is next. */
  boolean skipInteger() {
    int stop = JsonTokens.endOfInteger(bytes, at, end);
    if (stop == JsonTokens.INVALID
        || (stop < end && (bytes[stop] == '.' || (bytes[stop] | ' ') == 'e'))) {
      return false;
    }
    at = stop;
    return true;
  }

  /** Reads an integer beyond 64 bits, if a Float64 prints as just these digits. */
  private JsonScanner.Kind printedFloat(int stop) {
    double value = NumberText.floating(bytes, at, stop, false);
    byte[] printed = ByteText.bytes(FloatText.of(value));
    if (!Arrays.equals(printed, 0, printed.length, bytes, at, stop)) {
      throw broken("an integer of at most 64 bits (a larger one belongs in quotes)");
    }
    at = stop;
    number = Double.doubleToRawLongBits(value);
    return JsonScanner.Kind.DOUBLE;
  }

  private JsonScanner.Kind fraction(int point) {
    int digits = JsonTokens.endOfFraction(bytes, point, end);
    int stop = digits == JsonTokens.INVALID ? point : NumberText.endOfExponent(bytes, digits, end);
    if (stop == point) {
      throw broken("a number");
    }
    double value = NumberText.floating(bytes, at, stop, false);
    if (!Double.isFinite(value)) {
      throw broken("a number that a Float64 holds");
    }
    at = stop;
    number = Double.doubleToRawLongBits(value);
    return JsonScanner.Kind.DOUBLE;
  }

  /** Checks the next value, and moves past it. */
  void skip(int depth) {
    int c = next();
    switch (c) {
      case '"' -> string();
      case 't', 'f', 'n' -> word();
      case '{', '[' -> {
        for (boolean more = enter(depth); more; more = more((char) (c + 2))) {
          if (c == '{') {
            name();
            colon();
          }
          skip(depth + 1);
        }
      }
      default -> number();
    }
  }

  /** The error that something else was expected here. */
  public EngineException broken(String expected) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "invalid JSON: expected %s, found %s",
        expected,
        at >= end ? "the end" : shown(bytes, at, end));
  }

  /** The start of a text, for a message. */
  public static String shown(byte[] text, int from, int to) {
    int stop = Math.min(to, from + SHOWN_BYTES);
    while (stop < to && stop > from && Utf8.continues(text[stop])) {
      stop--;
    }
    return Identifiers.quoteString(
        ByteText.of(Arrays.copyOfRange(text, from, stop)) + (stop < to ? "…" : ""));
  }
}
