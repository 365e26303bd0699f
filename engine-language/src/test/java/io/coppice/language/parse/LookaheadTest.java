package io.coppice.language.parse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.antlr.v4.runtime.CharStreams;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.ParserRuleContext;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.tree.ParseTree;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LookaheadTest {
  private static CommonTokenStream tokens(String sql) {
    return new CommonTokenStream(new QueryWords(new ClickHouseLexer(CharStreams.fromString(sql))));
  }

  /** Each node with its alternative and the place in the grammar that called it. */
  private static String shape(ParseTree tree) {
    if (!(tree instanceof ParserRuleContext rule)) {
      return tree.getText();
    }
    List<String> children = new ArrayList<>();
    for (int i = 0; i < rule.getChildCount(); i++) {
      children.add(shape(rule.getChild(i)));
    }
    return rule.getClass().getSimpleName() + rule.invokingState + children;
  }

  /** Whether guesses read a statement. If so, they must give ANTLR's tree. */
  private static boolean guessed(String sql) {
    ParseTree guess = Parser.guessedTree(tokens(sql), ClickHouseParser::oneStatement);
    if (guess != null) {
      assertThat(shape(guess))
          .as(sql)
          .isEqualTo(shape(Parser.tree(tokens(sql), ClickHouseParser::oneStatement)));
    }
    return guess != null;
  }

  @Test
  void ordinaryStatementsNeedNoPrediction() {
    assertThat(Corpus.statements("create-26.7.txt").values()).allMatch(LookaheadTest::guessed);
    assertThat(
            List.of(
                "SELECT a, count() c FROM d.t WHERE x BETWEEN 1 AND 2 AND y NOT IN (1, 2) GROUP BY a",
                "WITH w AS (SELECT 1), 2 AS b SELECT * FROM w LEFT JOIN u USING (k) ORDER BY 1 DESC",
                "SELECT CASE WHEN a THEN b END, sum(DISTINCT -a * b + c) OVER (PARTITION BY d)",
                "SELECT arrayMap(x -> x + 1, a) FROM t WHERE at > now() - INTERVAL 1 DAY LIMIT 5"))
        .allMatch(LookaheadTest::guessed);
  }

  @Test
  void guessesRefuseDeepNesting() {
    for (String level : List.of("(", "EXISTS(SELECT ", "- ", "CASE WHEN ")) {
      assertThatThrownBy(() -> guessed("SELECT " + level.repeat(1100) + "1"))
          .hasMessageContaining("nested too deeply");
    }
  }

  @Test
  void aStatementIsReadAgainAfterAWrongGuess() {
    String sql = "SELECT arrayMap((a, b, c, d) -> a, w, x, y, z)";
    CommonTokenStream tokens = tokens(sql);
    assertThat(Parser.guessedTree(tokens, ClickHouseParser::oneStatement)).isNull();
    assertThat(shape(Parser.wholeTree(tokens, ClickHouseParser::oneStatement)))
        .contains("LambdaContext");
  }

  @Test
  void guessingEndsAfterManyTexts() {
    for (int read = 0; read < Parser.MAX_GUESSED_TOKENS; read += 1000) {
      Parser.wholeTree(tokens("SELECT 1" + ", 1".repeat(500)), ClickHouseParser::oneStatement);
    }
    assertThat(Parser.wholeTree(tokens("SELECT 1"), ClickHouseParser::getInterpreter))
        .isNotInstanceOf(Lookahead.class);
  }

  @Test
  @Tag("extended")
  void guessesGiveTheTreeOfThePredictionAlsoWithWordsInOddPlaces() {
    List<String> texts = new ArrayList<>(Corpus.statements("statements.txt").keySet());
    Corpus.rows("expressions-26.7.tsv").forEach(row -> texts.add("SELECT " + row[0]));
    List<List<String>> statements = new ArrayList<>();
    for (String text : texts) {
      statements.add(
          new ClickHouseLexer(CharStreams.fromString(text))
              .getAllTokens().stream().map(Token::getText).toList());
    }
    List<String> all = statements.stream().flatMap(List::stream).toList();
    Random random = new Random(Seeds.seed());
    int count = Seeds.count(20_000);
    int read = 0;
    for (int i = 0; i < count; i++) {
      List<String> words = new ArrayList<>(statements.get(random.nextInt(statements.size())));
      int at = random.nextInt(words.size() + 1);
      words.subList(at, Math.min(words.size(), at + random.nextInt(2))).clear();
      int from = random.nextInt(all.size() - 4);
      words.addAll(at, all.subList(from, from + random.nextInt(5)));
      read += guessed(String.join(" ", words)) ? 1 : 0;
    }
    assertThat(read).isGreaterThan(count / 20);
  }
}
