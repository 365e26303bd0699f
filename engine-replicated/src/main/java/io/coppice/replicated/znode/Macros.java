package io.coppice.replicated.znode;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Map;
import java.util.TreeSet;

/** Names in braces, such as {@code {shard}}, in the path of a table and the name of a replica. */
public final class Macros {
  private static final int MAX_LEVELS = 10;
  private static final int MAX_CHARS = 65536;

  private Macros() {}

  /**
   * Replaces every macro, also those in the values of macros.
   *
   * @throws EngineException NO_ELEMENTS_IN_CONFIG for one that has no value; SYNTAX_ERROR for a
   *     brace that is not closed, and for macros that never end
   */
  public static String expand(String text, Map<String, String> macros) {
    String expanded = text;
    for (int level = 0; expanded.indexOf('{') >= 0; level++) {
      if (level == MAX_LEVELS || expanded.length() > MAX_CHARS) {
        throw EngineException.of(
            ErrorCode.SYNTAX_ERROR,
            "the macros in '%s' expand without end; check that no macro refers to itself",
            text);
      }
      expanded = once(expanded, macros);
    }
    return expanded;
  }

  private static String once(String text, Map<String, String> macros) {
    StringBuilder out = new StringBuilder();
    int at = 0;
    for (int open = text.indexOf('{'); open >= 0; open = text.indexOf('{', at)) {
      int close = text.indexOf('}', open);
      if (close < 0) {
        throw EngineException.of(
            ErrorCode.SYNTAX_ERROR,
            "'%s' has a { without a closing }; write a macro as {name}",
            text);
      }
      String name = text.substring(open + 1, close);
      if (!macros.containsKey(name)) {
        throw EngineException.of(
            ErrorCode.NO_ELEMENTS_IN_CONFIG,
            "the macro '%s' in '%s' is not defined in the configuration; there are %s",
            name,
            text,
            new TreeSet<>(macros.keySet()));
      }
      out.append(text, at, open).append(macros.get(name));
      at = close + 1;
    }
    return out.append(text, at, text.length()).toString();
  }
}
