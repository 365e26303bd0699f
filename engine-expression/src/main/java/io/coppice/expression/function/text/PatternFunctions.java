package io.coppice.expression.function.text;

import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_TEXT;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.regex.ByteMatcher;
import io.coppice.expression.regex.CaseFolding;
import io.coppice.expression.regex.LikeMatcher;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.RepeatedStrings;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.StringMemo;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.LikePatterns;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** LIKE and the functions of regular expressions. Stateless. */
public final class PatternFunctions {
  private enum Matching {
    LIKE,
    ILIKE,
    REGEXP
  }

  private PatternFunctions() {}

  public static void register(Family family) {
    family.add(
        "like(String, '%blue%') | (url, 'https://%/red/%')",
        "The operator `LIKE`: `%` matches any text and `_` one character. A third argument is that"
            + " of `ESCAPE`, in the place of the backslash.",
        "like('hello', 'h_l%') => 1",
        matching(Matching.LIKE, false),
        SAFE_ON_TEXT);
    family.add(
        "notLike(String, '%blue%')",
        "The operator `NOT LIKE`.",
        "notLike('hello', 'h%') => 0",
        matching(Matching.LIKE, true),
        SAFE_ON_TEXT);
    family.add(
        "ilike(String, '%BLUE%')",
        "`LIKE`, ignoring case.",
        "ilike('hello', 'H%') => 1",
        matching(Matching.ILIKE, false),
        SAFE_ON_TEXT);
    family.add(
        "notILike(String, '%BLUE%')",
        "`NOT LIKE`, ignoring case.",
        "notILike('hello', 'H%') => 0",
        matching(Matching.ILIKE, true),
        SAFE_ON_TEXT);
    family.add(
        "match(String, 'e [0-9]+7')",
        "Whether a regular expression of RE2's syntax matches anywhere.",
        "match('a12', '[0-9]+') => 1",
        matching(Matching.REGEXP, false));
    family.add(
        "extract(String, const '([0-9]+)')",
        "The first match, or its first group.",
        "extract('a12b3', '[0-9]+') => '12'",
        call -> skippingRepeats(extract(call)));
    family.add(
        "extractAll(String, const '[a-z]+')",
        "All matches, or their first groups.",
        "extractAll('a12b3', '[0-9]+') => ['12','3']",
        call -> skippingRepeats(extractAll(call)));
    family.add(
        "replaceRegexpOne(String, '[0-9]+', '#')",
        "Replaces the first match. `\\1` in the replacement is the first group.",
        "replaceRegexpOne('a1b2', '[0-9]', '#') => 'a#b2'",
        call -> skippingRepeats(replace(call, false)));
    family.add(
        "replaceRegexpAll(String, '[0-9]+', '#')",
        "Replaces all matches.",
        "replaceRegexpAll('a1b2', '[0-9]', '#') => 'a#b#'",
        call -> skippingRepeats(replace(call, true)));
  }

  private static Resolved skippingRepeats(Resolved resolved) {
    return resolved.withKernel(RepeatedStrings.skipping(resolved.kernel()));
  }

  private static Function matching(Matching kind, boolean not) {
    return TextArguments.takingEnums(
        call -> {
          if (kind != Matching.REGEXP && call.count() == 3) {
            return likeEscaped(call, kind == Matching.ILIKE, not);
          }
          TextArguments.strings(call, 2);
          return kind == Matching.REGEXP ? match(call) : like(call, kind == Matching.ILIKE, not);
        });
  }

  private static Optional<byte[]> constantPattern(Call call) {
    return call.arguments().get(1).constant().map(value -> ((Values.Strings) value).get(0));
  }

  /** A test that rules out the strings without some bytes. */
  private static Optional<ArgumentTest> requiring(byte[] bytes) {
    return Optional.of(
        new ArgumentTest.Strings(
            0, new ByteMatcher(bytes, ByteMatcher.Place.ANYWHERE), false, false));
  }

  private static Resolved likeEscaped(Call call, boolean anyCase, boolean not) {
    TextArguments.strings(call, 3);
    byte escape = LikePatterns.escape(call.constantBytes(2));
    Function.Argument anyPattern = new Function.Argument(PlainType.STRING, Optional.empty());
    Kernel plain =
        like(call.withArguments(List.of(call.arguments().get(0), anyPattern)), anyCase, not)
            .kernel();
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Values patterns =
              TextLoops.strings(
                  args[1],
                  (bytes, from, to, out) -> {
                    byte[] pattern =
                        LikePatterns.withBackslashes(Arrays.copyOfRange(bytes, from, to), escape);
                    out.put(pattern, 0, pattern.length);
                  });
          return plain.run(new Values[] {args[0], patterns}, rows);
        });
  }

  private static Resolved like(Call call, boolean anyCase, boolean not) {
    Kernel kernel =
        (args, rows) -> {
          Values.Strings strings =
              anyCase ? CaseFolding.FOR_PATTERNS.apply(args[0]) : (Values.Strings) args[0];
          Values.Strings patterns =
              anyCase ? CaseFolding.FOR_PATTERNS.apply(args[1]) : (Values.Strings) args[1];
          if (patterns.constant()) {
            LikeMatcher pattern = new LikeMatcher(patterns.get(0)).within(strings);
            return TextLoops.numbers(
                strings,
                PlainType.UINT8,
                (bytes, from, to) -> pattern.matches(bytes, from, to) != not ? 1 : 0);
          }
          StringMemo<LikeMatcher> compiled = new StringMemo<>(LikeMatcher::new);
          return Loops.rows(
              rows,
              false,
              PlainType.UINT8,
              row ->
                  compiled
                              .get(patterns, row)
                              .matches(strings.bytes, strings.from(row), strings.to(row))
                          != not
                      ? 1
                      : 0);
        };
    Optional<byte[]> pattern = constantPattern(call);
    Optional<LikeMatcher> fixed = pattern.map(LikeMatcher::new);
    if (fixed.isEmpty() || anyCase || call.type(0) != PlainType.STRING) {
      return new Resolved(PlainType.UINT8, kernel);
    }
    Optional<ByteMatcher> exact = LikeMatcher.bytes(pattern.get());
    return new Resolved(
        PlainType.UINT8,
        kernel,
        exact.isPresent()
            ? Optional.of(new ArgumentTest.Strings(0, exact.get(), not, true))
            : not ? Optional.empty() : requiring(fixed.get().required()));
  }

  /** The search for each row of a batch. Confined to one thread. */
  private static final class Searches {
    private final Values patterns;
    private final Regex.Search fixed;
    private final StringMemo<Regex.Search> compiled;

    Searches(Optional<Regex> constant, Values[] args) {
      patterns = args[1];
      fixed =
          constant.map(regex -> regex.new Search().within((Values.Strings) args[0])).orElse(null);
      compiled = fixed != null ? null : new StringMemo<>(pattern -> Regex.of(pattern).new Search());
    }

    Regex.Search of(int row) {
      return fixed != null ? fixed : compiled.get(patterns, row);
    }
  }

  private static Resolved match(Call call) {
    Optional<Regex> fixed = constantPattern(call).map(Regex::of);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Searches searches = new Searches(fixed, args);
          return Loops.rows(
              Kernel.rows(args, rows),
              Kernel.allConstant(args),
              PlainType.UINT8,
              row ->
                  searches.of(row).isFoundIn(strings.bytes, strings.from(row), strings.to(row))
                      ? 1
                      : 0);
        },
        fixed
            .filter(regex -> call.type(0) == PlainType.STRING)
            .flatMap(regex -> requiring(regex.required())));
  }

  private static Regex extracting(Call call) {
    call.requireCount(2, 2);
    TextArguments.plainString(call, 0);
    return Regex.of(call.constantBytes(1));
  }

  /** The first group of the first match, or the whole match if there is no group. */
  private static Resolved extract(Call call) {
    Regex regex = extracting(call);
    int group = Math.min(1, regex.groupCount());
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Regex.Search search = regex.new Search().within((Values.Strings) args[0]);
          return TextLoops.slices(
              args[0],
              (bytes, from, to) ->
                  search.begin(bytes, from, to) && search.find(from) && search.start(group) >= 0
                      ? Slices.of(search.start(group), search.end(group))
                      : Slices.EMPTY);
        });
  }

  /** Extracts all matches. A match of no characters ends them. */
  private static Resolved extractAll(Call call) {
    Regex regex = extracting(call);
    int group = Math.min(1, regex.groupCount());
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) -> {
          Regex.Search search = regex.new Search().within((Values.Strings) args[0]);
          return TextLoops.arrays(
              args[0],
              (bytes, from, to, out) -> {
                boolean possible = search.begin(bytes, from, to);
                for (int at = from;
                    possible && search.find(at) && search.end(0) > search.start(0);
                    at = search.end(0)) {
                  search.append(group, out);
                  out.end();
                }
              });
        });
  }

  private static Resolved replace(Call call, boolean all) {
    TextArguments.strings(call, 3);
    Optional<Regex> fixed = constantPattern(call).map(Regex::of);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.Strings patterns = (Values.Strings) args[1];
          Values.Strings replacements = ((Values.Strings) args[2]).padded();
          Searches searches = new Searches(fixed, args);
          boolean alike = patterns.constant() && replacements.constant();
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                Regex.Search search = searches.of(row);
                if (row == 0 || !alike) {
                  requireGroups(replacements, row, search.groupCount(), call);
                }
                if (patterns.length(row) > 0
                    && search.begin(strings.bytes, strings.from(row), strings.to(row))) {
                  replace(search, strings, replacements, row, all, out);
                } else {
                  out.append(strings, row);
                }
              });
        });
  }

  private static void requireGroups(
      Values.Strings replacements, int row, int groupCount, Call call) {
    byte[] bytes = replacements.bytes;
    for (int i = replacements.from(row); i < replacements.to(row) - 1; i++) {
      if (bytes[i] == '\\' && ByteScans.isDigit(bytes[++i]) && bytes[i] - '0' > groupCount) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "function %s: the replacement names group %d, but the regular expression has only %d group(s)",
            call.name(),
            bytes[i] - '0',
            groupCount);
      }
    }
  }

  private static void replace(
      Regex.Search search,
      Values.Strings strings,
      Values.Strings replacements,
      int row,
      boolean all,
      StringsBuilder out) {
    int to = strings.to(row);
    int copied = strings.from(row);
    int at = copied;
    while (search.find(at)) {
      out.append(strings.bytes, copied, search.start(0));
      substitute(search, replacements.bytes, replacements.from(row), replacements.to(row), out);
      copied = search.end(0);
      boolean empty = search.start(0) == copied;
      if (!all || (empty && copied == to)) {
        break;
      }
      at = empty ? search.next(copied) : copied;
    }
    out.append(strings.bytes, copied, to);
  }

  /** A backslash before a digit stands for that group; before another byte, for that byte. */
  private static void substitute(
      Regex.Search search, byte[] bytes, int from, int to, StringsBuilder out) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == '\\' && i + 1 < to && ByteScans.isDigit(bytes[++i])) {
        search.append(bytes[i] - '0', out);
      } else {
        out.put(bytes[i]);
      }
    }
  }
}
