package io.coppice.expression.json;

import io.coppice.base.bytes.Digits;
import io.coppice.expression.parse.JsonTokens;
import io.coppice.expression.parse.NumberText;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Utf8;
import io.coppice.expression.vector.Slices;
import io.coppice.parts.value.TextBytes;

/** Writes the nodes of a {@link JsonScanner} as text. Stateless. */
public final class JsonPrinter {

  private JsonPrinter() {}

  /**
   * Appends a value without white space, and with its strings and floats as ClickHouse prints them.
   */
  public static void appendJson(JsonScanner json, long node, TextBytes out) {
    byte[] bytes = json.bytes;
    int end = Slices.to(node);
    int at = Slices.from(node);
    while (at < end) {
      byte c = bytes[at];
      if (c == '"' || c == '-' || ByteScans.isDigit(c)) {
        long token = json.first(at, end);
        if (token == JsonScanner.MISSING) {
          // JsonInput takes the digits of a large float, which the scanner does not.
          token = Slices.of(at, JsonTokens.endOfInteger(bytes, at, end));
          out.put(bytes, at, Slices.to(token) - at);
        } else if (c == '"') {
          appendQuoted(json, token, out);
        } else {
          appendNumber(json, token, out);
        }
        at = Slices.to(token);
      } else {
        out.putWord(c, JsonTokens.isBlank(c) ? 0 : 1);
        at++;
      }
    }
  }

  private static void appendNumber(JsonScanner json, long node, TextBytes out) {
    int from = Slices.from(node);
    int to = Slices.to(node);
    if (json.kind(node) == JsonScanner.Kind.DOUBLE) {
      out.putDouble(NumberText.floating(json.bytes, from, to, false));
    } else {
      int start = json.bytes[from] == '-' && json.bytes[from + 1] == '0' ? from + 1 : from;
      out.put(json.bytes, start, to - start);
    }
  }

  private static void appendQuoted(JsonScanner json, long node, TextBytes out) {
    int from = Slices.from(node);
    int to = Slices.to(node);
    // The line separators U+2028 and U+2029, which are escaped, begin with 0xE2.
    if (ByteScans.indexOf(json.bytes, from, to, '\\', (char) 0xE2) == to) {
      out.put(json.bytes, from, to - from);
      return;
    }
    TextBytes string = json.unescaped(node);
    byte[] text = string.array();
    out.put('"');
    for (int at = 0; at < string.size(); ) {
      int length = Utf8.length(text, at, string.size());
      int c = Utf8.codePoint(text, at, length);
      if (c >= ' ' && c != '"' && c != '\\' && (c | 1) != 0x2029) {
        out.putWord(ByteScans.word(text, at), length);
      } else if (JsonTokens.ESCAPED.indexOf(c) >= 0) {
        out.putWord('\\' | JsonTokens.ESCAPES.charAt(JsonTokens.ESCAPED.indexOf(c)) << 8, 2);
      } else {
        out.putWord('\\' | 'u' << 8 | Digits.hex(Character.reverseBytes((char) c), 'A') << 16, 6);
      }
      at += length;
    }
    out.put('"');
  }
}
