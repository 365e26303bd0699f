package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** CustomSeparated is read back under each escaping rule, whichever of its delimiters are empty. */
@Tag("extended")
class CustomSeparatedTest extends FileStatements {
  private static final List<String> DELIMITERS =
      List.of("row_before", "row_after", "row_between", "result_before", "result_after");

  private static final List<String> TEXTS = List.of("<", ">>", "~", "BEGIN", "END");

  @ParameterizedTest
  @ValueSource(strings = {"Escaped", "Quoted", "CSV", "JSON", "Raw"})
  void rowsAreReadBackAndACutFileIsRefused(String rule) throws IOException {
    run(
        "SET engine_file_truncate_on_insert = 1, format_custom_field_delimiter = '||'",
        "SET format_custom_escaping_rule = '" + rule + "'");
    for (int present = 0; present < 1 << DELIMITERS.size(); present++) {
      if (present % 8 == 0) {
        continue; // nothing would divide the rows
      }
      for (int i = 0; i < DELIMITERS.size(); i++) {
        run(
            "SET format_custom_%s_delimiter = '%s'"
                .formatted(DELIMITERS.get(i), (present >> i & 1) == 1 ? TEXTS.get(i) : ""));
      }
      String two = "file('DIR/two', CustomSeparated, 's String, n Array(UInt8)')";
      run("INSERT INTO FUNCTION " + two + " VALUES ('a,b', [1, 2]), ('', [])");
      assertThat(rows("SELECT * FROM " + two)).as("%d", present).isEqualTo("a,b [1,2]| []");

      // Any text is a value of one String, so only the delimiters can show a cut.
      String one = "file('DIR/one', CustomSeparated, 's String')";
      run("INSERT INTO FUNCTION " + one + " VALUES ('a'), ('b')");
      assertThat(rows("SELECT * FROM " + one)).as("%d", present).isEqualTo("a|b");
      String whole = Files.readString(directory.resolve("one"));
      for (int length = 1; whole.endsWith("END") && length < whole.length(); length++) {
        write("one", whole.substring(0, length));
        assertThatThrownBy(() -> rows("SELECT * FROM " + one + " LIMIT 100"))
            .as("%d: %s", present, whole.substring(0, length))
            .isInstanceOf(EngineException.class);
      }
    }
  }
}
