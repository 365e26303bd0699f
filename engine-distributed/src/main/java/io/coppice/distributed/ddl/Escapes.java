package io.coppice.distributed.ddl;

import io.coppice.language.text.Identifiers;
import io.coppice.language.text.Quoted;
import java.util.regex.Pattern;

/** ClickHouse's escaped strings: the inside of a string literal. Stateless. */
final class Escapes {
  private static final Pattern BARE = Pattern.compile("\\\\.|'|\\\\$", Pattern.DOTALL);

  private Escapes() {}

  static String escape(String text) {
    String quoted = Identifiers.quoteString(text);
    return quoted.substring(1, quoted.length() - 1);
  }

  /** A quote or a final backslash that is not escaped stands for itself. */
  static String unescape(String text) {
    String inside =
        BARE.matcher(text).replaceAll(found -> found.group().length() == 1 ? "\\\\$0" : "$0");
    return Quoted.value("'" + inside + "'");
  }
}
