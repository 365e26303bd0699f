package io.coppice.parts.value;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.parts.value.ValuePrinter.Style;
import org.junit.jupiter.api.Test;

/** Strings are copied in runs between the bytes that a format escapes. */
class StringEscapesTest {
  /** The value lies between two quotes, which are not part of it. */
  private static String printed(String value, Style style) {
    byte[] bytes = ("\"" + value + "\"").getBytes(UTF_8);
    TextBytes text = new TextBytes();
    ValuePrinter.appendString(bytes, 1, bytes.length - 2, style, text);
    return new String(text.array(), 0, text.size(), UTF_8);
  }

  @Test
  void csvDoublesEachQuote() {
    assertThat(printed("", Style.CSV)).isEqualTo("\"\"");
    assertThat(printed("\"a\"\"b\n\"", Style.CSV)).isEqualTo("\"\"\"a\"\"\"\"b\n\"\"\"");
  }

  @Test
  void jsonEscapesAtBothEndsOfARun() {
    String run = "é€".repeat(40);
    assertThat(printed("", Style.JSON)).isEqualTo("\"\"");
    assertThat(printed("\"\\" + run + "/\037" + run + "\u2028\u2029", Style.JSON))
        .isEqualTo("\"\\\"\\\\" + run + "\\/\\u001F" + run + "\\u2028\\u2029\"");
  }
}
