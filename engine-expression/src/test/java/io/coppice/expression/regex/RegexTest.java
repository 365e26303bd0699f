package io.coppice.expression.regex;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.parts.expression.Regex;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RegexTest {
  private static final List<String> SYNTAX =
      List.of(
          "a",
          "a",
          "b",
          "b",
          "A",
          "é",
          "😀",
          ".",
          "*",
          "+",
          "?",
          "|",
          "(",
          ")",
          "(?:",
          "(?i)",
          "(?-s)",
          "(?i:",
          "[",
          "[^",
          "]",
          "-",
          "^",
          "$",
          "{2}",
          "{0,1}",
          "{",
          "\\.",
          "\\d",
          "\\W",
          "\\b",
          "\\x61",
          "\\141",
          "\\Q",
          "\\E",
          "\\pL",
          "\\PL",
          "\\P{^L}",
          "[:alpha:]",
          "1");
  private static final List<String> TEXT =
      List.of("a", "a", "b", "b", "A", "é", "😀", ".", "1", "\n", "-", "]", "{");

  /** The search for required bytes and the rewriting for stray bytes must not change an answer. */
  @Test
  @Tag("extended")
  void shortcutsAgreeWithRe2j() {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    int compared = 0;
    for (int i = 0; i < 30_000; i++) {
      String source = draw(random, SYNTAX);
      Pattern plain;
      try {
        plain = Pattern.compile(source, Pattern.DOTALL);
      } catch (PatternSyntaxException e) {
        assertThatThrownBy(() -> Regex.of(source), "%s", source)
            .isInstanceOf(EngineException.class);
        continue;
      }
      Regex regex = Regex.of(source);
      Pattern strict = Pattern.compile(new RegexSyntax(source).withoutStrayBytes(), Pattern.DOTALL);
      for (int k = 0; k < 10; k++) {
        String text = draw(random, TEXT);
        boolean found = plain.matcher(text).find();
        assertThat(List.of(regex.isFoundIn(text), strict.matcher(text).find()))
            .as("%s in %s", source, text)
            .containsOnly(found);
        compared++;
      }
    }
    assertThat(compared).isGreaterThan(50_000);
  }

  /** The backtracking engine must find the matches and the groups that RE2/J finds. */
  @Test
  @Tag("extended")
  void backtrackingAgreesWithRe2j() {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    List<String> syntax =
        List.of(
            "a",
            "b",
            "é",
            ".",
            "*",
            "+",
            "?",
            "*?",
            "|",
            "(",
            ")",
            "(a*)",
            "(a|ab)",
            "(b?)?",
            "(|a)?",
            "(?:.(b))??",
            "[^a]",
            ".*",
            ".*$",
            "[a-c\\]-]",
            "[\\d.]",
            "^",
            "$",
            "{2}",
            "{0,1}",
            "{1,}",
            "{1,2}?",
            "{01}",
            "aaaaaaaaa",
            "+?",
            "??",
            "(?:",
            ")?",
            "(a|b|)",
            ")*",
            ")+?",
            "){1,2}",
            "(a|ab)*",
            "(?:(a)|b)+",
            "(.b?){2}",
            "(?i)",
            "(?m)",
            "(?U)",
            "(?-s)",
            "(?P<n>a)",
            "\\b",
            "\\B",
            "\\A",
            "\\z",
            "\\s",
            "\\pL",
            "[^é]",
            "[[:alpha:]]",
            "É",
            "😀",
            "\\n",
            "\\W",
            "\\.");
    int compared = 0;
    for (int i = 0; i < 60_000; i++) {
      String source = draw(random, syntax) + (i % 2 == 0 ? "" : "(" + draw(random, syntax) + ")?a");
      Pattern plain;
      try {
        plain = Pattern.compile(source, Pattern.DOTALL);
      } catch (PatternSyntaxException e) {
        continue;
      }
      Regex.Search search = Regex.of(source).new Search();
      for (int k = 0; k < 5 && Backtracking.compile(source, false).isPresent(); k++) {
        String text = draw(random, TEXT);
        String after = "ab".repeat(random.nextInt(6)); // whole words are read where there is room
        if (k % 2 == 0) {
          text =
              (text + "a".repeat(random.nextInt(3) * 5) + draw(random, TEXT))
                  .replaceAll("\\P{ASCII}", "b");
        }
        byte[] bytes = ("ab" + text + after).getBytes(StandardCharsets.UTF_8);
        Matcher matcher = plain.matcher(text);
        int at =
            text.offsetByCodePoints(0, random.nextInt(text.codePointCount(0, text.length()) + 1));
        boolean found =
            search.begin(bytes, 2, bytes.length - after.length())
                && search.find(position(text, at));
        assertThat(found).as("%s in %s from %d", source, text, at).isEqualTo(matcher.find(at));
        for (int group = 0; found && group <= plain.groupCount(); group++) {
          assertThat(List.of(search.start(group), search.end(group)))
              .as("group %d of %s in %s from %d", group, source, text, at)
              .containsExactly(
                  position(text, matcher.start(group)), position(text, matcher.end(group)));
        }
        compared++;
      }
    }
    assertThat(compared).isGreaterThan(20_000);
  }

  /** Where a character lies in the bytes of a text that two others precede. */
  private static int position(String text, int index) {
    return index < 0 ? -1 : 2 + text.substring(0, index).getBytes(StandardCharsets.UTF_8).length;
  }

  @Test
  void aSearchThatFillsTheStackIsFinishedByRe2j() {
    assertThat(Regex.of("^(a|é)*$").isFoundIn("aé".repeat(50_000))).isTrue();
    assertThat(Regex.of("^(a|é)*$").isFoundIn("aé".repeat(50_000) + "b")).isFalse();
  }

  /** Backtracking alone would not end. */
  @Test
  void aSearchThatBacktracksMuchIsFinishedByRe2j() {
    String source = "a*".repeat(30) + "[bc]";
    assertThat(Backtracking.compile(source, false)).isPresent();
    assertThat(Regex.of(source).isFoundIn("a".repeat(2000))).isFalse();
    assertThat(Regex.of(source).isFoundIn("a".repeat(2000) + "-ac")).isTrue();
  }

  @Test
  @Tag("extended")
  void anExpressionTooDeepForTheStackIsAnError() {
    String deep = "(".repeat(50_000) + "a" + ")".repeat(50_000);
    assertThatThrownBy(() -> Regex.of(deep).isFoundIn("a"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.CANNOT_COMPILE_REGEXP));
  }

  private static String draw(Random random, List<String> pieces) {
    return random
        .ints(random.nextInt(7), 0, pieces.size())
        .mapToObj(pieces::get)
        .collect(Collectors.joining());
  }
}
