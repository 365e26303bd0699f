package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No index hides a row whose text is not UTF-8. */
@Tag("extended")
class BrokenTextIndexTest {
  private static final List<String> BYTES =
      List.of("61", "62", "41", "20", "20", "E9", "C3", "F0", "A9", "C3A9", "E4B8AD");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ngrambf_v1(1, 256, 2, 0)",
        "ngrambf_v1(3, 256, 2, 0)",
        "tokenbf_v1(256, 2, 0)",
        "text(tokenizer = ngrams(2))",
        "text(tokenizer = ngrams(2), preprocessor = lowerUTF8(s))",
        "text(tokenizer = sparseGrams(3, 5))",
        "text(tokenizer = asciiCJK)",
        "text(tokenizer = splitByNonAlpha)",
        "text(tokenizer = splitByNonAlpha, preprocessor = lowerUTF8(s))",
        "text(tokenizer = splitByString)",
        "text(tokenizer = array)"
      })
  void aSearchFindsTheSameRowsWithoutTheIndex(String index) throws IOException {
    Random random = new Random(Seeds.seed());
    List<String> texts =
        Stream.generate(
                () ->
                    random
                        .ints(10, 0, BYTES.size())
                        .mapToObj(i -> BYTES.get(random.nextBoolean() ? i : i % 5))
                        .collect(Collectors.joining()))
            .limit(60)
            .toList();
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      session
          .execute(
              "CREATE TABLE t (s String, INDEX i s TYPE %s GRANULARITY 1) ORDER BY () SETTINGS index_granularity = 1"
                  .formatted(index))
          .close();
      session
          .execute("INSERT INTO t SELECT unhex(arrayJoin(['" + String.join("', '", texts) + "']))")
          .close();
      for (int i = 0; i < Seeds.count(100); i++) {
        String text = texts.get(i % texts.size());
        int from = 2 * random.nextInt(9);
        int to = Math.min(text.length(), from + 2 + 2 * random.nextInt(7));
        String condition =
            switch (i % 5) {
              case 0 -> "startsWith(s, unhex('%s'))".formatted(text.substring(0, to));
              case 1 -> "endsWith(s, unhex('%s'))".formatted(text.substring(from));
              case 2 -> "position(s, unhex('%s')) > 0".formatted(text.substring(from, to));
              case 3 -> "multiSearchAny(s, [unhex('%s')])".formatted(text.substring(from, to));
              default -> "s LIKE unhex('25%s25')".formatted(text.substring(from, to));
            };
        assertThat(
                Texts.tsv(
                    session,
                    engine.allocator(),
                    "SELECT (SELECT count() FROM t WHERE %s) - sum(%<s) FROM t"
                        .formatted(condition)))
            .as("%s of %s", condition, text)
            .isEqualTo("0");
      }
    }
  }
}
