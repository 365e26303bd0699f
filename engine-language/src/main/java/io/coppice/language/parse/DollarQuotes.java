package io.coppice.language.parse;

import java.util.HashMap;
import java.util.Map;
import org.antlr.v4.runtime.CharStream;
import org.antlr.v4.runtime.misc.Interval;

/** Finds the strings {@code $$…$$} and {@code $tag$…$tag$} of one text. Not thread-safe. */
final class DollarQuotes {
  /**
   * Where each mark stands for the last time. It is filled when a mark has lacked its end, because
   * searching again for each such mark would take quadratic time.
   */
  private final Map<String, Integer> lastMarks = new HashMap<>();

  /** The length of the string that begins at an index; 0 if none does. Moves the stream. */
  int length(CharStream input, int start) {
    String mark = markAt(input, start);
    int from = start + mark.length();
    if (mark.isEmpty() || !lastMarks.isEmpty() && lastMarks.getOrDefault(mark, -1) < from) {
      return 0;
    }
    Map<String, Integer> seen = new HashMap<>(Map.of(mark, start));
    for (int at = from; at < input.size(); at++) {
      String other = markAt(input, at);
      if (other.equals(mark)) {
        return at + mark.length() - start;
      }
      if (!other.isEmpty() && lastMarks.isEmpty()) {
        seen.put(other, at);
      }
    }
    lastMarks.putAll(seen);
    return 0;
  }

  /** The tag at an index with its two dollar signs; empty if there is none. */
  private static String markAt(CharStream input, int at) {
    input.seek(at);
    if (input.LA(1) != '$') {
      return "";
    }
    int length = 2;
    while (isOfTag(input.LA(length))) {
      length++;
    }
    return input.LA(length) == '$' ? input.getText(Interval.of(at, at + length - 1)) : "";
  }

  private static boolean isOfTag(int c) {
    return c == '_' || c > 0 && c < 128 && Character.isLetterOrDigit(c);
  }

  /** The value of such a string. */
  static String value(String token) {
    int mark = token.indexOf('$', 1) + 1;
    return token.substring(mark, token.length() - mark);
  }
}
