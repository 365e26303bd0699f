package io.coppice.expression.regex;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Utf8;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A pattern of LIKE: {@code %} any characters, {@code _} one, a backslash takes both as they are. A
 * byte of the text that is not UTF-8 counts as a character. Confined to one thread.
 */
public final class LikeMatcher {
  /** A segment with more pieces, or more skipped characters, counts as work of the statement. */
  private static final int MAX_UNCOUNTED = 64;

  /** Literal bytes, and how many {@code _} stand before them. */
  private record Piece(int skipped, Needle literal) {}

  /** The pieces before the first {@code %}, between two, and after the last. */
  private final Piece[][] segments;

  /** Whether the first and the last segment are empty. */
  private final boolean openStart;

  private final boolean openEnd;

  private byte[] required = new byte[0];

  public LikeMatcher(byte[] pattern) {
    List<Piece[]> all = new ArrayList<>();
    List<Piece> pieces = new ArrayList<>();
    byte[] literal = new byte[pattern.length];
    int size = 0;
    int skipped = 0;
    for (int i = 0; i <= pattern.length; i++) {
      byte c = i == pattern.length ? (byte) '%' : pattern[i];
      if (c == '%' || (c == '_' && size > 0)) {
        byte[] bytes = Arrays.copyOf(literal, size);
        required = size > required.length ? bytes : required;
        pieces.add(new Piece(skipped, new Needle(bytes)));
        size = 0;
        skipped = 0;
      }
      if (c == '%') {
        all.add(pieces.toArray(Piece[]::new));
        pieces.clear();
      } else if (c == '_') {
        skipped++;
      } else if (c == '\\' && i + 1 == pattern.length) {
        throw EngineException.of(
            ErrorCode.CANNOT_PARSE_ESCAPE_SEQUENCE,
            "LIKE: the pattern ends with a backslash; to match a backslash, double it in the pattern");
      } else {
        literal[size++] = c == '\\' && "%_\\".indexOf(pattern[i + 1]) >= 0 ? pattern[++i] : c;
      }
    }
    segments = all.toArray(Piece[][]::new);
    openStart = isEmpty(segments[0]);
    openEnd = isEmpty(segments[segments.length - 1]);
  }

  private static boolean isEmpty(Piece[] segment) {
    return segment[0].skipped == 0 && segment[0].literal.length() == 0;
  }

  /** Prepares this pattern for the rows of a column in their order. */
  public LikeMatcher within(Values.Strings strings) {
    for (Piece[] segment : segments) {
      segment[0].literal.within(strings);
    }
    return this;
  }

  /** Bytes that every matching string contains; perhaps none. */
  public byte[] required() {
    return required;
  }

  /** Whether the string {@code bytes[from, to)} matches. */
  public boolean matches(byte[] bytes, int from, int to) {
    int at = openStart ? from : endOf(segments[0], 0, bytes, from, to);
    int last = segments.length - 1;
    if (last == 0) {
      return at == to;
    }
    for (int i = 1; i < last && at >= 0; i++) {
      at = find(segments[i], bytes, at, to, false);
    }
    if (at < 0 || openEnd) {
      return at >= 0;
    }
    Piece[] ending = segments[last];
    if (ending.length == 1 && ending[0].skipped == 0) {
      return ending[0].literal.isAt(bytes, Math.max(at, to - ending[0].literal.length()), to);
    }
    return find(ending, bytes, at, to, true) >= 0;
  }

  /** The end of the leftmost match of a segment, or -1. */
  private static int find(Piece[] segment, byte[] bytes, int from, int to, boolean toTheEnd) {
    Needle first = segment[0].literal;
    int at = skip(segment[0].skipped, bytes, from, to);
    if (toTheEnd && first.length() == 0) {
      return at;
    }
    for (; at >= 0; at++) {
      at = first.find(bytes, at, to);
      if (at < 0) {
        break;
      }
      if (segment.length > MAX_UNCOUNTED) {
        Cancellation.spend(segment.length);
      }
      int end = endOf(segment, 1, bytes, at + first.length(), to);
      if (toTheEnd ? end == to : end >= 0) {
        return end;
      }
    }
    return -1;
  }

  /** The end of the pieces from one on, if they begin at a place; else -1. */
  private static int endOf(Piece[] segment, int first, byte[] bytes, int from, int to) {
    int at = from;
    for (int i = first; i < segment.length; i++) {
      at = skip(segment[i].skipped, bytes, at, to);
      if (at < 0 || !segment[i].literal.isAt(bytes, at, to)) {
        return -1;
      }
      at += segment[i].literal.length();
    }
    return at;
  }

  private static int skip(int characters, byte[] bytes, int from, int to) {
    if (characters > MAX_UNCOUNTED) {
      Cancellation.spend(characters);
    }
    int at = from;
    for (int i = 0; i < characters; i++) {
      if (at == to) {
        return -1;
      }
      at = Utf8.next(bytes, at, to);
    }
    return at;
  }

  /**
   * The bytes that a pattern looks for, if it is but bytes with {@code %} around or beside them.
   */
  public static Optional<ByteMatcher> bytes(byte[] pattern) {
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
}
