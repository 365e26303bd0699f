package io.coppice.language.parse;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Definitions, mutations and the queries of shards are kept or sent as text. */
class KeywordNamesTest {
  @Test
  void aColumnNamedLikeAKeywordIsReadBackAsThatColumn() {
    List<String> words =
        new ArrayList<>(
            List.of("inf", "Infinity", "NaN", "current_date", "current_timestamp", "current_user"));
    for (int type = 1; type <= ClickHouseLexer.VOCABULARY.getMaxTokenType(); type++) {
      String literal = ClickHouseLexer.VOCABULARY.getLiteralName(type);
      if (literal != null && literal.matches("'\\w+'")) {
        words.add(literal.replace("'", ""));
      }
    }
    assertThat(words).hasSizeGreaterThan(100);
    List<String> changed = new ArrayList<>();
    for (String word : words) {
      for (String form :
          List.of(
              "$ - 1",
              "$ + 1",
              "$ * x",
              "$ IN (1)",
              "$ NOT IN (1)",
              "$ LIKE x",
              "$ NOT LIKE x",
              "$ IS NULL",
              "$ OR day",
              "$ AS day",
              "1 AS $",
              "$.1",
              "$ FROM t ORDER BY $ DESC",
              "CREATE TABLE t ($ Int8, b Int8 DEFAULT $) ENGINE = MergeTree ORDER BY $",
              "f($, $[1])",
              "$.a",
              "f(($ -> $))",
              "1 WHERE $ AND (-$)")) {
        String sql =
            (form.startsWith("CREATE") ? "" : "SELECT ") + form.replace("$", "`" + word + "`");
        try {
          if (!Parser.statement(Parser.statement(sql).text()).equals(Parser.statement(sql))) {
            changed.add(sql);
          }
        } catch (EngineException e) {
          changed.add(sql + " fails");
        }
      }
    }
    assertThat(String.join("; ", changed)).isEmpty();
  }
}
