package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** PostgreSQL's literals of arrays, such as <code>'{a,"b c",NULL}'</code>. Stateless. */
final class ArrayTexts {
  private static final Pattern ELEMENT =
      Pattern.compile("(?s)\\s*+(?:\"((?:[^\"\\\\]++|\\\\.)*+)\"\\s*+|([^\"\\\\{},]++))(,|}$)");

  private ArrayTexts() {}

  static boolean isOne(String text) {
    return text.strip().startsWith("{");
  }

  /** The elements of an array of one dimension, as string literals and NULLs. */
  static List<Value> elements(String written) {
    String text = written.strip();
    List<Value> elements = new ArrayList<>();
    if (text.matches("\\{\\s*}")) {
      return elements;
    }
    Matcher next = ELEMENT.matcher(text);
    int at = 1;
    do {
      if (!next.region(at, text.length()).lookingAt()) {
        throw EngineException.of(
            ErrorCode.CANNOT_PARSE_TEXT,
            "'%s' is not a one-dimensional array like {a,\"b c\",NULL}; write ARRAY[…]",
            written);
      }
      String plain = next.group(2) == null ? "" : next.group(2).strip();
      elements.add(
          next.group(1) != null
              ? Value.of(next.group(1).replaceAll("(?s)\\\\(.)", "$1"))
              : plain.equalsIgnoreCase("NULL") ? Value.NULL : Value.of(plain));
      at = next.end();
    } while (next.group(3).equals(","));
    return elements;
  }
}
