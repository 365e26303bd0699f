package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.FileKeys;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A pattern of paths. {@code *} stands for any characters but a slash, {@code **} for any at all,
 * {@code ?} for one, {@code {a,b}} for one of the texts, and {@code {1..9}} or {@code {01..10}} for
 * one of the numbers. The time of a match is at most the product of both lengths. Immutable.
 */
final class PathPattern {
  /** The most patterns that the lists in braces may make of a path of files or objects. */
  static final int MAX_ALTERNATIVES = 100_000;

  private static final int MAX_DIGITS = 18;
  private static final Pattern RANGE = Pattern.compile("\\{([0-9]{1,18})\\.\\.([0-9]{1,18})}");
  private static final Pattern BRACES = Pattern.compile("\\{([^{}]*)}");
  private static final Pattern WILDCARD = Pattern.compile("[*?]|\\{[^{}]*}");

  private final List<Step> steps = new ArrayList<>();

  /** A piece of a pattern. */
  private interface Step {
    /** Notes each offset at which the piece can end, if it begins at {@code from}. */
    void match(String path, int from, BitSet ends);
  }

  /** Numbers that have at least so many digits. */
  private record Range(long min, long max, int digits) implements Step {
    static Range of(MatchResult range) {
      long first = Long.parseLong(range.group(1));
      long last = Long.parseLong(range.group(2));
      boolean padded =
          Stream.of(range.group(1), range.group(2)).anyMatch(end -> end.matches("0[0-9]+"));
      int digits = padded ? Math.max(range.group(1).length(), range.group(2).length()) : 1;
      return new Range(Math.min(first, last), Math.max(first, last), digits);
    }

    String text(long number) {
      String plain = Long.toString(number);
      return "0".repeat(Math.max(0, digits - plain.length())) + plain;
    }

    @Override
    public void match(String path, int from, BitSet ends) {
      long number = 0;
      for (int at = from; at < Math.min(path.length(), from + MAX_DIGITS); at++) {
        if (path.charAt(at) < '0' || path.charAt(at) > '9') {
          return;
        }
        number = 10 * number + path.charAt(at) - '0';
        if (number >= min && number <= max && text(number).length() == at + 1 - from) {
          ends.set(at + 1);
        }
      }
    }
  }

  /** One of the {@link #alternatives} of a pattern, or a piece of it. */
  PathPattern(String text) {
    Matcher range = RANGE.matcher(text);
    for (int at = 0; at < text.length(); ) {
      char next = text.charAt(at);
      if (text.startsWith("**/", at) && (at == 0 || text.charAt(at - 1) == '/')) {
        steps.add(PathPattern::matchDirectories);
        at += 3;
      } else if (text.startsWith("**", at)) {
        steps.add((path, from, ends) -> ends.set(from, path.length() + 1));
        at += 2;
      } else if (next == '{' && range.region(at, text.length()).lookingAt()) {
        steps.add(Range.of(range));
        at = range.end();
      } else {
        steps.add(
            next == '*'
                ? PathPattern::matchWithinName
                : next == '?'
                    ? PathPattern::matchCharacter
                    : (path, from, ends) -> {
                      if (from < path.length() && path.charAt(from) == next) {
                        ends.set(from + 1);
                      }
                    });
        at++;
      }
    }
  }

  private static void matchDirectories(String path, int from, BitSet ends) {
    ends.set(from);
    for (int slash = from - 1; (slash = path.indexOf('/', slash + 1)) >= 0; ) {
      ends.set(slash + 1);
    }
  }

  private static void matchWithinName(String path, int from, BitSet ends) {
    if (!ends.get(from)) {
      int slash = path.indexOf('/', from);
      ends.set(from, (slash < 0 ? path.length() : slash) + 1);
    }
  }

  private static void matchCharacter(String path, int from, BitSet ends) {
    if (from < path.length() && path.charAt(from) != '/') {
      ends.set(path.offsetByCodePoints(from, 1));
    }
  }

  boolean matches(String path) {
    BitSet starts = new BitSet();
    starts.set(0);
    for (int i = 0; i < steps.size() && !starts.isEmpty(); i++) {
      BitSet ends = new BitSet();
      for (int from = starts.nextSetBit(0); from >= 0; from = starts.nextSetBit(from + 1)) {
        steps.get(i).match(path, from, ends);
      }
      Cancellation.spend(starts.cardinality());
      starts = ends;
    }
    return starts.get(path.length());
  }

  static boolean isPattern(String text) {
    return WILDCARD.matcher(text).find();
  }

  /** The text before the first wildcard or brace. */
  static String prefix(String text) {
    return text.replaceFirst("(?s)[*?{].*", "");
  }

  /** A pattern for each choice among the lists in braces. Ranges stay. */
  static List<String> alternatives(String text) {
    return expanded(
        text,
        MAX_ALTERNATIVES,
        braces -> RANGE.matcher(braces.group()).matches() ? List.of() : split(braces, ","));
  }

  /** An address for each choice among the lists and ranges in braces. Lists with bars stay. */
  static List<String> addresses(String text, long limit) {
    return expanded(
        text,
        limit,
        braces -> {
          Matcher numbers = RANGE.matcher(braces.group());
          if (!numbers.matches()) {
            return braces.group().contains("|") ? List.of() : split(braces, ",");
          }
          Range range = Range.of(numbers);
          if (range.max() - range.min() >= Math.min(limit, MAX_ALTERNATIVES)) {
            throw tooMany(limit);
          }
          return LongStream.rangeClosed(range.min(), range.max()).mapToObj(range::text).toList();
        });
  }

  /** The addresses that the lists with bars make of one. They have the same content. */
  static List<String> mirrors(String address, long limit) {
    return expanded(address, limit, braces -> split(braces, "\\|"));
  }

  private static List<String> split(MatchResult braces, String separator) {
    return List.of(braces.group(1).split(separator, -1));
  }

  /**
   * @param choices of a pair of braces; none if it stays
   */
  private static List<String> expanded(
      String text, long limit, Function<MatchResult, List<String>> choices) {
    List<String> done = new ArrayList<>();
    Deque<String> left = new ArrayDeque<>(List.of(text));
    while (!left.isEmpty()) {
      String next = left.pop();
      Matcher braces = BRACES.matcher(next);
      List<String> found = List.of();
      while (found.isEmpty() && braces.find()) {
        found = choices.apply(braces);
      }
      if (found.isEmpty()) {
        done.add(next);
      }
      for (int i = found.size() - 1; i >= 0; i--) {
        Heap.taking(next.length());
        Cancellation.spend(next.length());
        left.push(next.substring(0, braces.start()) + found.get(i) + next.substring(braces.end()));
      }
      if (done.size() + left.size() > Math.min(limit, MAX_ALTERNATIVES)) {
        throw tooMany(limit);
      }
    }
    return done;
  }

  private static EngineException tooMany(long limit) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "in the path or URL, the braces of the pattern stand for more than %d names%s",
        Math.min(limit, MAX_ALTERNATIVES),
        limit < MAX_ALTERNATIVES
            ? "; " + FileKeys.GLOB_EXPANSION_MAX_ELEMENTS + " allows more"
            : "");
  }
}
