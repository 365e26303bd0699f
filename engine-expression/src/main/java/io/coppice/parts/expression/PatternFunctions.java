package io.coppice.parts.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;

/** LIKE and the functions of regular expressions. Stateless. */
final class PatternFunctions {
  private enum Matching {
    LIKE,
    ILIKE,
    REGEXP
  }

  /** A test of the string {@code bytes[from, to)}. It may be confined to one thread. */
  private interface StringTest {
    boolean test(byte[] bytes, int from, int to);
  }

  /**
   * A compiled pattern.
   *
   * @param required bytes that every matching string contains
   */
  private record Compiled(Supplier<StringTest> tests, ByteMatcher required) {}

  private PatternFunctions() {}

  static void register(Family family) {
    family.add(
        "like(String, '%blue%') | (url, 'https://%/red/%')",
        "The operator `LIKE`: `%` matches any text and `_` one character.",
        "like('hello', 'h_l%') => 1",
        matching(Matching.LIKE, false));
    family.add(
        "notLike(String, '%blue%')",
        "The operator `NOT LIKE`.", "notLike('hello', 'h%') => 0", matching(Matching.LIKE, true));
    family.add(
        "ilike(String, '%BLUE%')",
        "`LIKE`, ignoring case.", "ilike('hello', 'H%') => 1", matching(Matching.ILIKE, false));
    family.add(
        "notILike(String, '%BLUE%')",
        "`NOT LIKE`, ignoring case.",
        "notILike('hello', 'H%') => 0",
        matching(Matching.ILIKE, true));
    family.add(
        "match(String, 'e [0-9]+7')",
        "Whether a regular expression of RE2's syntax matches anywhere.",
        "match('a12', '[0-9]+') => 1",
        matching(Matching.REGEXP, false));
    family.add(
        "extract(String, const '([0-9]+)')",
        "The first match, or its first group.",
        "extract('a12b3', '[0-9]+') => '12'",
        PatternFunctions::extract);
    family.add(
        "extractAll(String, const '[a-z]+')",
        "All matches, or their first groups.",
        "extractAll('a12b3', '[0-9]+') => ['12','3']",
        PatternFunctions::extractAll);
    family.add(
        "replaceRegexpOne(String, '[0-9]+', '#')",
        "Replaces the first match. `\\1` in the replacement is the first group.",
        "replaceRegexpOne('a1b2', '[0-9]', '#') => 'a#b2'",
        call -> replace(call, false));
    family.add(
        "replaceRegexpAll(String, '[0-9]+', '#')",
        "Replaces all matches.",
        "replaceRegexpAll('a1b2', '[0-9]', '#') => 'a#b#'",
        call -> replace(call, true));
  }

  private static Function matching(Matching kind, boolean not) {
    return StringFunctions.takingEnums(call -> matching(call, kind, not));
  }

  private static void strings(Call call, int count) {
    Families.count(call, count, count);
    for (int i = 0; i < count; i++) {
      if (!call.type(i).isStringOrFixedString()) {
        throw Families.illegal(call, i);
      }
    }
  }

  private static Resolved matching(Call call, Matching kind, boolean not) {
    strings(call, 2);
    Optional<byte[]> constant =
        call.arguments().get(1).constant().map(value -> ((Values.Strings) value).get(0));
    Compiled fixed = constant.map(pattern -> compile(pattern, kind)).orElse(null);
    Function.Kernel kernel =
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          long[] out = new long[Families.rows(args, rows)];
          StringTest test = fixed == null ? null : fixed.tests().get();
          byte[] last = null;
          for (int i = 0; i < out.length; i++) {
            if (fixed == null) {
              byte[] pattern = ((Values.Strings) args[1]).get(i);
              test = Arrays.equals(pattern, last) ? test : compile(pattern, kind).tests().get();
              last = pattern;
            }
            out[i] = test.test(strings.bytes, strings.from(i), strings.to(i)) != not ? 1 : 0;
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        };
    if (fixed == null || call.type(0) != PlainType.STRING) {
      return new Resolved(PlainType.UINT8, kernel);
    }
    Optional<ByteMatcher> exact =
        kind == Matching.LIKE ? LikePattern.bytes(constant.get()) : Optional.empty();
    return new Resolved(
        PlainType.UINT8,
        kernel,
        exact.isPresent()
            ? Optional.of(new ArgumentTest.Strings(0, exact.get(), not, true))
            : not
                ? Optional.empty()
                : Optional.of(new ArgumentTest.Strings(0, fixed.required(), false, false)));
  }

  private static Compiled compile(byte[] pattern, Matching kind) {
    if (kind == Matching.REGEXP) {
      Regex regex = Regex.of(pattern);
      return new Compiled(() -> regex.new Search()::isFoundIn, anywhere(regex.required()));
    }
    LikePattern like = new LikePattern(pattern, kind == Matching.ILIKE);
    return new Compiled(() -> like::matches, anywhere(like.required()));
  }

  private static ByteMatcher anywhere(byte[] bytes) {
    return new ByteMatcher(bytes, ByteMatcher.Place.ANYWHERE);
  }

  private static Regex extracting(Call call) {
    Families.count(call, 2, 2);
    if (call.type(0) != PlainType.STRING) {
      throw Families.illegal(call, 0);
    }
    return Regex.of(Families.constantBytes(call, 1));
  }

  /** The first group of the first match, or the whole match if there is no group. */
  private static Resolved extract(Call call) {
    Regex regex = extracting(call);
    int group = Math.min(1, regex.groupCount());
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.StringsBuilder out = new Values.StringsBuilder(strings.size());
          Regex.Search search = regex.new Search();
          RepeatedStrings repeated = new RepeatedStrings(strings);
          for (int i = 0; i < strings.size(); i++) {
            int earlier = repeated.earlier(i);
            if (earlier >= 0) {
              out.repeat(earlier);
              continue;
            }
            if (search.begin(strings.bytes, strings.from(i), strings.to(i)) && search.find(0)) {
              search.append(search.start(group), search.end(group), out);
            }
            out.end();
          }
          return Conversions.constantLike(out.build(null), strings);
        });
  }

  /** The same for all matches. A match of no characters ends them. */
  private static Resolved extractAll(Call call) {
    Regex regex = extracting(call);
    int group = Math.min(1, regex.groupCount());
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) -> {
          Values.Strings strings = (Values.Strings) args[0];
          Values.StringsBuilder out = new Values.StringsBuilder(strings.size());
          int[] offsets = new int[strings.size() + 1];
          Regex.Search search = regex.new Search();
          for (int i = 0; i < strings.size(); i++) {
            offsets[i + 1] = offsets[i];
            boolean possible = search.begin(strings.bytes, strings.from(i), strings.to(i));
            int at = 0;
            while (possible && search.find(at) && search.end(0) > search.start(0)) {
              search.append(search.start(group), search.end(group), out);
              out.end();
              offsets[i + 1]++;
              at = search.end(0);
            }
          }
          return new Values.Lists(offsets, out.build(null), strings.constant(), null);
        });
  }

  private static Resolved replace(Call call, boolean all) {
    strings(call, 3);
    Regex fixed =
        call.arguments()
            .get(1)
            .constant()
            .map(v -> Regex.of(((Values.Strings) v).get(0)))
            .orElse(null);
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Strings strings = (Values.Strings) args[0];
          Values.Strings patterns = (Values.Strings) args[1];
          Values.Strings replacements = (Values.Strings) args[2];
          Values.StringsBuilder out = new Values.StringsBuilder(count);
          Regex regex = fixed;
          Regex.Search search = null;
          byte[] replacement = null;
          RepeatedStrings repeated = new RepeatedStrings(strings);
          boolean alike = patterns.constant() && replacements.constant();
          for (int i = 0; i < count; i++) {
            int earlier = alike ? repeated.earlier(i) : -1;
            if (earlier >= 0) {
              out.repeat(earlier);
              continue;
            }
            if (i == 0 || !alike) {
              regex = fixed != null ? fixed : Regex.of(patterns.get(i));
              search = regex.new Search();
              replacement = checked(replacements.get(i), regex, call);
            }
            if (patterns.length(i) > 0
                && search.begin(strings.bytes, strings.from(i), strings.to(i))) {
              replace(search, replacement, all, out);
            } else {
              out.append(strings.bytes, strings.from(i), strings.to(i));
            }
            out.end();
          }
          return Families.allConstant(args) ? out.build(null).asConstant() : out.build(null);
        });
  }

  private static byte[] checked(byte[] replacement, Regex regex, Call call) {
    for (int i = 0; i < replacement.length - 1; i++) {
      if (replacement[i] == '\\' && group(replacement[++i]) > regex.groupCount()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "function %s: the replacement names group %d, but the expression has %d",
            call.name(),
            group(replacement[i]),
            regex.groupCount());
      }
    }
    return replacement;
  }

  private static int group(byte digit) {
    return digit >= '0' && digit <= '9' ? digit - '0' : -1;
  }

  private static void replace(
      Regex.Search search, byte[] replacement, boolean all, Values.StringsBuilder out) {
    int copied = 0;
    int at = 0;
    while (search.find(at)) {
      search.append(copied, search.start(0), out);
      substitute(search, replacement, out);
      copied = search.end(0);
      boolean empty = search.start(0) == copied;
      if (!all || (empty && copied == search.length())) {
        break;
      }
      at = empty ? search.next(copied) : copied;
    }
    search.append(copied, search.length(), out);
  }

  /** A backslash before a digit stands for that group; before another byte, for that byte. */
  private static void substitute(
      Regex.Search search, byte[] replacement, Values.StringsBuilder out) {
    for (int i = 0; i < replacement.length; i++) {
      boolean escape = replacement[i] == '\\' && i + 1 < replacement.length;
      int group = escape ? group(replacement[++i]) : -1;
      if (group < 0) {
        out.append(replacement[i]);
      } else {
        search.append(search.start(group), search.end(group), out);
      }
    }
  }
}
