package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Settings and definitions that products on ClickHouse send. */
class ProductStatementsTest {
  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    open(Map.of());
  }

  private void open(Map<String, Literal> defaults) throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory).withTableDefaults(defaults).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String tsv(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      tsv(statement);
    }
  }

  private void fails(ErrorCode code, String sql) {
    assertThatThrownBy(() -> tsv(sql), sql)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void tableDefaultsAreWrittenIntoNewMergeTreeTables() throws IOException {
    run("CREATE TABLE old (n Int8) ORDER BY n");
    close();
    open(Map.of("parts_to_throw_insert", Literal.IntegerLiteral.of(77)));
    run(
        "CREATE TABLE plain (n Int8)",
        "CREATE TABLE own (n Int8) ENGINE = SummingMergeTree ORDER BY n"
            + " SETTINGS parts_to_throw_insert = 5",
        "CREATE TABLE filled ORDER BY n AS SELECT 1 AS n",
        "CREATE TABLE copy AS old",
        "CREATE TABLE small (n Int8) ENGINE = Memory",
        "CREATE VIEW simple AS SELECT n FROM plain",
        "CREATE MATERIALIZED VIEW passing TO own AS SELECT n FROM plain",
        "CREATE MATERIALIZED VIEW holding ENGINE = MergeTree ORDER BY n AS SELECT n FROM plain");
    close();
    open();
    assertThat(
            tsv(
                "SELECT left(name, 6), extract(engine_full, 'parts_to_throw_insert = ([0-9]+)') AS n"
                    + " FROM system.tables WHERE database = 'default' AND n != ''"
                    + " AND name != 'holding' ORDER BY 1"))
        .isEqualTo(".inner\t77\nfilled\t77\nown\t5\nplain\t77");
    close();
    open(Map.of("parts_to_throw_insert", Literal.IntegerLiteral.of(77)));
    assertThat(tsv("SELECT message FROM system.warnings WHERE message LIKE 'merge_tree%'"))
        .contains("parts_to_throw_insert applies to new tables only. Tables without it: 2");
  }

  @Test
  void anOverflowModeChangesNothingBelowItsLimitAndFailsAtIt() throws IOException {
    for (String name : SettingsRegistry.ofQueries().keySet()) {
      if (SettingsRegistry.ofQueries().get(name).group().equals("at-limit")
          && name.contains("overflow_mode")) {
        run("SET " + name + " = 'break'");
      }
    }
    Map<String, String> queries =
        Map.of(
            "max_rows_to_group_by",
                "SELECT count() FROM (SELECT number FROM numbers(9) GROUP BY 1)",
            "max_rows_in_distinct", "SELECT count() FROM (SELECT DISTINCT number FROM numbers(9))",
            "max_rows_in_set",
                "SELECT count() FROM numbers(9) WHERE number IN (SELECT * FROM numbers(9))",
            "max_rows_in_join", "SELECT count() FROM numbers(9) a JOIN numbers(9) b USING number",
            "max_rows_to_sort",
                "SELECT length(groupArray(number)) FROM (SELECT number FROM numbers(9) ORDER BY -number)");
    for (Map.Entry<String, String> query : queries.entrySet()) {
      run("SET " + query.getKey() + " = 9");
      assertThat(tsv(query.getValue())).isEqualTo("9");
      run("SET " + query.getKey() + " = 8");
      assertThatThrownBy(() -> tsv(query.getValue())).hasMessageContaining(query.getKey());
      run("SET " + query.getKey() + " = 0");
    }
  }

  @Test
  void settingsForOddInputChangeNoValue() throws IOException {
    run(
        "SET input_format_json_throw_on_bad_escape_sequence = 0,"
            + " input_format_json_use_string_type_for_ambiguous_paths_in_named_tuples_inference_from_objects"
            + " = 1, short_circuit_function_evaluation = 'force_enable'");
    assertThat(tsv("SELECT if(number = 0, 0, intDiv(6, number)) FROM numbers(3)"))
        .isEqualTo("0\n6\n3");
    assertThat(tsv("SELECT * FROM format(JSONEachRow, 's String', $${\"s\": \"\\u0041\"}$$)"))
        .isEqualTo("A");
    String ambiguous = "$${\"o\": {\"a\": 1}} {\"o\": {\"a\": {\"b\": 1}}}$$";
    assertThat(tsv("SELECT o.a FROM format(JSONEachRow, " + ambiguous + ")"))
        .isEqualTo("1\n{\"b\": 1}");
    for (String odd :
        new String[] {
          "'s String', $${\"s\": \"\\ud800\"}$$", "'s String', $${\"s\": \"\\u00\"}$$"
        }) {
      assertThatThrownBy(() -> tsv("SELECT * FROM format(JSONEachRow, " + odd + ")"), odd)
          .isInstanceOf(EngineException.class);
    }
  }

  @Test
  void jsonValueHonoursItsSettings() throws IOException {
    String query =
        "SELECT JSON_VALUE(j, '$.a') FROM values('j String', '{\"a\":[1]}', '{}', '{\"a\":\"\"}')";
    assertThat(tsv(query)).isEqualTo("\n\n");
    run("SET function_json_value_return_type_allow_nullable = 1");
    assertThat(tsv(query)).isEqualTo("\\N\n\\N\n");
    assertThat(tsv("SELECT JSON_VALUE('{}', '$.a'), JSON_VALUE(toNullable('{}'), '$.a')"))
        .isEqualTo("\\N\t\\N");
    run("SET function_json_value_return_type_allow_complex = 1");
    assertThat(tsv(query)).isEqualTo("[1]\n\\N\n");
  }

  @Test
  void customSeparatedHonoursItsSettings() throws IOException {
    String query = "SELECT * FROM format(CustomSeparated, 'a String, b String', '%s') SETTINGS %s";
    assertThat(tsv(query.formatted("a\\tb\\n1\\t2\\n", "input_format_custom_detect_header = 1")))
        .isEqualTo("1\t2");
    assertThat(tsv(query.formatted("a\\tb\\n1\\t2\\n", "input_format_custom_detect_header = 0")))
        .isEqualTo("a\tb\n1\t2");
    assertThat(
            tsv(
                query.formatted(
                    "1\\n2\\t3\\t4\\n",
                    "input_format_custom_allow_variable_number_of_columns = 1")))
        .isEqualTo("1\t\n2\t3");
    assertThat(
            tsv(
                query.formatted(
                    "1\\t2\\n\\n\\n", "input_format_custom_skip_trailing_empty_lines = 1")))
        .isEqualTo("1\t2");
  }

  @Test
  void theNamesOfJsonObjectsAreAColumn() throws IOException {
    run("SET format_json_object_each_row_column_for_object_name = 'name'");
    String objects = "$${\"t\\\"ea\": {\"n\": 1}, \"oil\": { }}$$";
    assertThat(tsv("SELECT name, n FROM format(JSONObjectEachRow, " + objects + ")"))
        .isEqualTo("t\"ea\t1\noil\t\\N");
    assertThat(
            tsv("SELECT * FROM format(JSONObjectEachRow, 'n Int8, name String', " + objects + ")"))
        .isEqualTo("1\tt\"ea\n0\toil");
    assertThat(objects("SELECT 'tea' AS name, 1 AS n, 2 AS m"))
        .isEqualTo("{\n\t\"tea\": {\"n\":1,\"m\":2}\n}");
    assertThat(objects("SELECT 1 AS n, 'tea' AS name")).isEqualTo("{\n\t\"tea\": {\"n\":1}\n}");
    assertThatThrownBy(() -> objects("SELECT 1 AS name"))
        .hasMessageContaining("does not name a String column");
  }

  private String objects(String query) throws IOException {
    return Texts.text(
        session,
        engine.allocator(),
        query,
        DataFormat.JSON_OBJECT_EACH_ROW,
        FormatSettings.DEFAULT.with(FormatSetting.JSON_OBJECT_NAME, "name"));
  }

  @Test
  void checksAreAsStrictAsTheDataNeeds() throws IOException {
    run(
        "CREATE TABLE calls (id Int8, peer Nullable(String), INDEX a peer TYPE bloom_filter(0.0),"
            + " INDEX b peer TYPE bloom_filter(1.0)) ORDER BY id",
        "INSERT INTO calls VALUES (1, 'north')",
        "CREATE TABLE whole (peer Nullable(String)) ENGINE = Merge(currentDatabase(), '^calls')",
        "ALTER TABLE whole MODIFY COLUMN peer String");
    assertThat(tsv("SELECT peer, toTypeName(peer) FROM whole WHERE peer = 'north'"))
        .isEqualTo("north\tString");
    run("CREATE TABLE small (peer Nullable(String)) ENGINE = Memory");
    run("INSERT INTO small VALUES (NULL)");
    fails(ErrorCode.NOT_IMPLEMENTED, "ALTER TABLE small MODIFY COLUMN peer String");
    run("TRUNCATE TABLE small", "ALTER TABLE small MODIFY COLUMN peer String");
    fails(ErrorCode.NOT_IMPLEMENTED, "ALTER TABLE calls MODIFY QUERY SELECT id FROM calls");
  }
}
