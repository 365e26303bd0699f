package io.coppice.expression.function.text;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.function.array.LambdaFunctions;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.StringMemo;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Splits strings into words and n-grams, and at patterns; takes the groups of patterns. Stateless.
 */
public final class SplitFunctions {
  private SplitFunctions() {}

  public static void register(Family family) {
    family.add(
        "splitByWhitespace(String)",
        "The pieces between white space. A second argument limits their number.",
        "splitByWhitespace('a  b,c') => ['a','b,c']",
        call -> words(call, c -> !space(c)));
    family.add(
        "splitByNonAlpha(String)",
        "The pieces between white space and punctuation.",
        "splitByNonAlpha('a1 b,c') => ['a1','b','c']",
        call ->
            words(
                call,
                c ->
                    !space(c)
                        && (c <= ' '
                            || c >= 0x7F
                            || ByteScans.isLetter(c)
                            || ByteScans.isDigit(c))));
    family.add(
        "alphaTokens(String)",
        "The runs of ASCII letters.",
        "alphaTokens('a1b c') => ['a','b','c']",
        call -> words(call, ByteScans::isLetter));
    family.add(
        "ngrams(String, const 3)",
        "All substrings of so many characters.",
        "ngrams('żół', 2) => ['żó','ół']",
        SplitFunctions::ngrams);
    family.add(
        "splitByRegexp(const '[ae] ', String)",
        "Splits at a regular expression. A third argument limits the number of pieces.",
        "splitByRegexp('[0-9]+', 'a12b') => ['a','b']",
        SplitFunctions::split);
    family.add(
        "extractGroups(String, const '(\\\\w+) a(.)')",
        "The groups of the first match.",
        "extractGroups('a=1', '(.)=(.)') => ['a','1']",
        call -> groups(call, false));
    family.add(
        "extractAllGroupsVertical(String, const '(.)e(.)')",
        "The groups of each match.",
        "extractAllGroupsVertical('a1b2', '(.)(.)') => [['a','1'],['b','2']]",
        call -> groups(call, true));
    family.add(
        "extractAllGroupsHorizontal(String, const '(.)e(.)')",
        "The matches of each group.",
        "extractAllGroupsHorizontal('a1b2', '(.)(.)') => [['a','b'],['1','2']]",
        call ->
            Formulas.of(
                call,
                2,
                "arrayMap(x -> arrayMap(y -> y[x], extractAllGroupsVertical(a, "
                    + literal(call)
                    + ")), range(1, "
                    + (pattern(call, 1).groupCount() + 1)
                    + "))"));
    family.add(
        "regexpExtract(String, const '(.)e(.)', 2)",
        "A group (1) of the first match; 0 is the whole match.",
        "regexpExtract('a=1', '(.)=(.)', 2) => '1'",
        SplitFunctions::group);
    family.add(
        "countMatches(String, const '[a-e]+')",
        "Counts the matches that do not overlap.",
        "countMatches('a1b22', '[0-9]+') => 2",
        call -> count(call, ""));
    family.add(
        "countMatchesCaseInsensitive(String, const '[a-e]+')",
        "As `countMatches`, ignoring case.",
        "countMatchesCaseInsensitive('aA', 'a') => 2",
        call -> count(call, "(?i)"));
    family.add(
        "multiMatchAny(String, ['^r', '7+$'])",
        "Whether any of the regular expressions matches.",
        "multiMatchAny('abc', ['^x', 'c$']) => 1",
        call -> several(call, PlainType.UINT8));
    family.add(
        "multiMatchAnyIndex(String, ['^r', '^b'])",
        "The index of some regular expression that matches, or 0.",
        "multiMatchAnyIndex('abc', ['^x', 'c$']) => 2",
        call -> several(call, PlainType.UINT64));
    family.add(
        "multiMatchAllIndices(String, ['^r', '^b'])",
        "The indexes of all regular expressions that match, in no defined order.",
        "multiMatchAllIndices('abc', ['^x', 'c$']) => [2]",
        Formulas.of(2, "arrayFilter((x, y) -> match(a, y), range(1, length(b) + 1), b)"));
  }

  private static boolean space(int c) {
    return c == ' ' || (c >= '\t' && c <= '\r');
  }

  private static long limit(Call call, int index) {
    long limit = call.count() > index ? call.constantLong(index) : 0;
    return limit > 0 ? limit : Long.MAX_VALUE;
  }

  private static Resolved arrays(TextLoops.Writer writer) {
    return new Resolved(
        new ArrayType(PlainType.STRING), (args, rows) -> TextLoops.arrays(args[0], writer));
  }

  private static Resolved words(Call call, IntPredicate test) {
    call.requireCount(1, 2);
    TextArguments.plainString(call, 0);
    long most = limit(call, 1);
    boolean[] inWord = new boolean[256];
    IntStream.range(0, inWord.length).forEach(c -> inWord[c] = test.test(c));
    return arrays(
        (bytes, from, to, out) -> {
          long left = most;
          for (int at = from; at < to && left > 0; at++) {
            int start = at;
            while (at < to && inWord[bytes[at] & 0xFF]) {
              at++;
            }
            if (at > start) {
              out.add(bytes, start, at);
              left--;
            }
          }
        });
  }

  private static Resolved ngrams(Call call) {
    call.requireCount(2, 2);
    TextArguments.string(call, 0);
    long size = call.constantLong(1);
    if (size <= 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "function ngrams: the size must be positive");
    }
    return arrays(
        (bytes, from, to, out) -> {
          int start = from;
          for (int end = Utf8Functions.skip(bytes, from, to, size - 1);
              end < to;
              start = Utf8Functions.skip(bytes, start, to, 1)) {
            end = Utf8Functions.skip(bytes, end, to, 1);
            out.add(bytes, start, end);
          }
        });
  }

  /** The pattern as SQL, because a lambda of a formula sees the arguments as columns. */
  private static String literal(Call call) {
    call.requireCount(2, 2);
    return Identifiers.quoteString(ByteText.of(call.constantBytes(1)));
  }

  private static Regex pattern(Call call, int leastGroups) {
    call.requireCount(2, 3);
    TextArguments.string(call, 0);
    Regex regex = Regex.of(call.constantBytes(1));
    if (regex.groupCount() < leastGroups) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s: the regular expression has no group; put the part to extract in parentheses",
          call.name());
    }
    return regex;
  }

  private static Resolved split(Call call) {
    call.requireCount(2, 3);
    TextArguments.plainString(call, 1);
    byte[] expression = call.constantBytes(0);
    if (expression.length == 0) {
      return call.resolveAs("splitByString");
    }
    Regex regex = Regex.of(expression);
    long most = limit(call, 2);
    return new Resolved(
        new ArrayType(PlainType.STRING),
        (args, rows) -> {
          Regex.Search search = regex.new Search().within((Values.Strings) args[1]);
          return TextLoops.arrays(
              args[1],
              (bytes, from, to, out) -> {
                boolean more = search.begin(bytes, from, to);
                int at = from;
                for (long left = most; left > 0; left = more ? left - 1 : 0) {
                  more = more && search.find(at) && search.end(0) > search.start(0);
                  out.add(bytes, at, more ? search.start(0) : to);
                  at = more ? search.end(0) : to;
                }
              });
        });
  }

  private static Resolved groups(Call call, boolean all) {
    call.requireCount(2, 2);
    Regex regex = pattern(call, 1);
    int groups = regex.groupCount();
    DataType one = new ArrayType(PlainType.STRING);
    return new Resolved(
        all ? new ArrayType(one) : one,
        (args, rows) -> {
          Regex.Search search = regex.new Search().within((Values.Strings) args[0]);
          Values.Lists found =
              TextLoops.arrays(
                  args[0],
                  (bytes, from, to, out) -> {
                    boolean more = search.begin(bytes, from, to) && (!all || from < to);
                    for (int at = from; more && search.find(at); more = all && at < to) {
                      for (int group = 1; group <= groups; group++) {
                        search.append(group, out);
                        out.end();
                      }
                      at =
                          search.end(0) > search.start(0) || search.end(0) == to
                              ? search.end(0)
                              : search.next(search.end(0));
                    }
                  });
          if (!all) {
            return found;
          }
          int[] matches = Arrays.stream(found.offsets).map(offset -> offset / groups).toArray();
          return new Values.Lists(
              matches,
              new Values.Lists(
                  Offsets.even(matches[found.size()], groups), found.elements, false, null),
              found.constant(),
              null);
        });
  }

  private static Resolved group(Call call) {
    Regex regex = pattern(call, 0);
    if (call.count() == 3) {
      TextArguments.integer(call, 2);
    }
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          Values.Strings texts = (Values.Strings) args[0];
          Values.Longs groups = TextArguments.integers(args, 2, Math.min(1, regex.groupCount()));
          Regex.Search search = regex.new Search();
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                long group = groups.get(row);
                if (group < 0 || group > regex.groupCount()) {
                  throw EngineException.of(
                      ErrorCode.INDEX_OF_POSITIONAL_ARGUMENT_IS_OUT_OF_RANGE,
                      "function regexpExtract: group %d was asked for, but the expression has only %d",
                      group,
                      regex.groupCount());
                }
                if (search.begin(texts.bytes, texts.from(row), texts.to(row))
                    && search.find(texts.from(row))) {
                  search.append((int) group, out);
                }
              });
        });
  }

  private static Resolved count(Call call, String flags) {
    TextArguments.strings(call, 2);
    Regex regex = Regex.of(flags + ByteText.of(call.constantBytes(1)));
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          Regex.Search search = regex.new Search().within((Values.Strings) args[0]);
          return TextLoops.numbers(
              args[0],
              PlainType.UINT64,
              (bytes, from, to) -> {
                long count = 0;
                boolean possible = search.begin(bytes, from, to);
                for (int at = from; possible && at < to && search.find(at); ) {
                  boolean empty = search.end(0) == search.start(0);
                  count += empty ? 0 : 1;
                  at = empty && search.end(0) < to ? search.next(search.end(0)) : search.end(0);
                }
                return count;
              });
        });
  }

  private static Resolved several(Call call, DataType type) {
    call.requireCount(2, 2);
    TextArguments.plainString(call, 0);
    DataType element = LambdaFunctions.element(call, 1);
    if (element != PlainType.STRING && element != PlainType.NOTHING) {
      throw call.illegalType(1);
    }
    Map<String, Regex> fixed = new HashMap<>();
    call.arguments()
        .get(1)
        .constant()
        .map(array -> ((Values.Lists) array).packed(1).elements)
        .ifPresent(
            patterns -> {
              for (int i = 0; i < patterns.size(); i++) {
                fixed.computeIfAbsent(ByteText.of(((Values.Strings) patterns).get(i)), Regex::of);
              }
            });
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          Values.Strings texts = (Values.Strings) args[0];
          Values.Lists lists = (Values.Lists) args[1];
          StringMemo<Regex.Search> searches =
              new StringMemo<>(
                  pattern ->
                      Optional.ofNullable(fixed.get(ByteText.of(pattern)))
                          .orElseGet(() -> Regex.of(pattern))
                      .new Search());
          return Loops.rows(
              rows,
              false,
              type,
              row -> {
                for (int k = 0; k < lists.length(row); k++) {
                  if (searches
                      .get(lists.elements, lists.from(row) + k)
                      .isFoundIn(texts.bytes, texts.from(row), texts.to(row))) {
                    return type == PlainType.UINT8 ? 1 : k + 1;
                  }
                }
                return 0;
              });
        });
  }
}
