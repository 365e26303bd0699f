package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Regex;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Regular expressions, SIMILAR TO, GLOB and the paths of JSON, as ClickHouse writes them. */
final class Patterns {
  /** A set of characters at the start of a text, with the names of classes in it. */
  private static final Pattern SET = Pattern.compile("(?s)\\[\\^?]?(\\[:\\w+:]|[^]])*+]");

  private final Calls calls;
  private final Conversions conversions;

  Patterns(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  /** The translation of a call by its name in small letters; empty for another function. */
  Optional<Value> call(String name, List<Value> arguments) {
    Value first = arguments.get(0);
    Value last = arguments.get(arguments.size() - 1);
    return Optional.ofNullable(
        switch (name.replace(' ', '_') + "/" + arguments.size()) {
          case "glob/2" -> matches(first, last, last.isNull() ? "" : glob(literal("GLOB", last)));
          case "similar_to/2", "similar_to/3" -> similar(arguments);
          case "regexp_replace/4" -> replaced(arguments);
          default -> null;
        });
  }

  private static String literal(String operation, Value pattern) {
    return pattern
        .text()
        .orElseThrow(
            () -> Refusals.unsupported(operation + " with a pattern that is not a literal"));
  }

  private Value string(Value value) {
    return conversions.to(value, PlainType.STRING);
  }

  private Value matches(Value text, Value pattern, String regex) {
    return pattern.isNull()
        ? conversions.to(pattern, PlainType.BOOL)
        : calls.test("match", string(text), Value.of("^(?:" + regex + ")$"));
  }

  /** A pattern with DuckDB's options. By default, its dot matches no line feed. */
  Value regex(Value pattern, String options) {
    if (!options.matches("[cis]*")) {
      throw Refusals.unsupported("'" + options + "' as the options of a regular expression");
    }
    boolean ignoresCase = options.lastIndexOf('i') > options.lastIndexOf('c');
    boolean hasDot = pattern.text().map(text -> text.contains(".")).orElse(true);
    String flags = (ignoresCase ? "(?i)" : "") + (hasDot && !options.contains("s") ? "(?-s)" : "");
    return pattern
        .text()
        .map(text -> Value.of(flags + (text.isEmpty() ? "(?:)" : text)))
        .orElseGet(() -> calls.call("concat", Value.of(flags), string(pattern)));
  }

  /** A literal pattern whose first group is the whole match. */
  Value wholeMatch(Value pattern) {
    return regex(Value.of("(" + notEmpty(pattern).text().orElseThrow() + ")"), "");
  }

  /** The same literal pattern. Each product goes on differently behind an empty match. */
  static Value notEmpty(Value pattern) {
    String text = pattern.text().orElseThrow();
    if (Regex.of(text).isFoundIn("") || text.matches("(?s).*((?<!\\[)\\^|\\\\[bBA]).*")) {
      throw Refusals.unsupported(
          "a search for all matches of '"
              + text
              + "', which matches an empty text or has an anchor,");
    }
    return pattern;
  }

  /** A literal key, index or path, as a path to one value. */
  static Value jsonPath(Value written) {
    String path =
        written.type().isInteger() && written.number().isPresent()
            ? "$[" + written.number().get() + "]"
            : literal("a search in JSON", written);
    if (path.matches("[\\p{L}_@][^\"\\\\]*+")) {
      return Value.of("$.\"" + path + "\"");
    } else if (!path.matches("\\$(\\.\\w++|\\.\"[^\"\\\\]*+\"|\\[\\d{1,9}])++")) {
      throw Refusals.unsupported("the path '" + path + "', which is not like $.a[0],");
    }
    return Value.of(path);
  }

  private Value replaced(List<Value> arguments) {
    String options = arguments.get(3).text().orElseThrow();
    return calls.any(
        options.contains("g") ? "replaceRegexpAll" : "replaceRegexpOne",
        List.of(),
        List.of(
            string(arguments.get(0)),
            regex(arguments.get(1), options.replace("g", "")),
            string(arguments.get(2))));
  }

  private Value similar(List<Value> arguments) {
    Value pattern = arguments.get(1);
    String escape = arguments.size() == 3 ? literal("SIMILAR TO", arguments.get(2)) : "";
    if (escape.length() > 1) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "ESCAPE takes one character, found '%s'", escape);
    }
    return matches(
        arguments.get(0),
        pattern,
        pattern.isNull() ? "" : similar(literal("SIMILAR TO", pattern), escape));
  }

  /** The standard's pattern: that of LIKE, with alternatives, repetitions and sets. */
  private static String similar(String pattern, String escape) {
    StringBuilder regex = new StringBuilder();
    Matcher set = SET.matcher(pattern);
    for (int i = 0; i < pattern.length(); i++) {
      char c = pattern.charAt(i);
      if (escape.indexOf(c) >= 0) {
        if (++i == pattern.length()) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS, "the pattern '%s' ends with its escape character", pattern);
        }
        regex.append(quoted(pattern.charAt(i)));
      } else if (c == '\\') {
        // PostgreSQL escapes with it, and the standard does not.
        throw Refusals.unsupported("a backslash in a pattern of SIMILAR TO without ESCAPE '\\'");
      } else if (c == '[' && set.region(i, pattern.length()).lookingAt()) {
        regex.append(set.group());
        i = set.end() - 1;
      } else {
        regex.append(
            c == '%' ? "(?:.*)" : c == '_' ? "." : ".^$".indexOf(c) >= 0 ? quoted(c) : "" + c);
      }
    }
    return regex.toString();
  }

  private static String glob(String pattern) {
    StringBuilder regex = new StringBuilder();
    for (int i = 0; i < pattern.length(); i++) {
      char c = pattern.charAt(i);
      if (c == '[') {
        boolean negated = pattern.startsWith("!", i + 1);
        int first = i + (negated ? 2 : 1);
        int end = pattern.indexOf(']', first + 1);
        if (end < 0) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS, "the pattern '%s' lacks a closing bracket", pattern);
        }
        regex.append(negated ? "[^" : "[");
        pattern
            .substring(first, end)
            .chars()
            .forEach(member -> regex.append(member == '-' ? "-" : quoted((char) member)));
        regex.append(']');
        i = end;
      } else if (c == '\\' && i + 1 < pattern.length()) {
        regex.append(quoted(pattern.charAt(++i)));
      } else {
        regex.append(c == '*' ? ".*" : c == '?' ? "." : quoted(c));
      }
    }
    return regex.toString();
  }

  private static String quoted(char c) {
    return ("\\.^$|()[]{}*+?".indexOf(c) >= 0 ? "\\" : "") + c;
  }
}
