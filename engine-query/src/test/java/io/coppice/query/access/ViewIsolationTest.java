package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.fixture.Tenants;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A reader's settings and conditions reach neither a row policy nor what a definer's view hides.
 */
class ViewIsolationTest {
  private static final String DEFINED = " DEFINER = admin SQL SECURITY DEFINER AS ";

  private final Tenants db = new Tenants(0);

  @BeforeEach
  void create() {
    db.admin(
        "CREATE USER admin; GRANT ALL ON *.* TO admin; CREATE DATABASE pub; GRANT SELECT ON pub.* TO ann; GRANT REMOTE ON *.* TO ann;"
            + " CREATE TABLE d.pay (id UInt32, salary String) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 1;"
            + " CREATE TABLE d.keys (id UInt32, s String) ENGINE = MergeTree ORDER BY id;"
            + " INSERT INTO d.pay VALUES (1, '100'), (2, 'hidden'); INSERT INTO d.keys VALUES (0, 'a'); INSERT INTO d.keys VALUES (2, 'secret')");
  }

  @AfterEach
  void close() {
    db.close();
  }

  @Test
  void aReadersFiltersDoNotEnterAViewWithOtherRights() {
    String rest = "SELECT * FROM d.pay WHERE id NOT IN (SELECT id FROM d.keys)";
    db.admin(
        "CREATE VIEW pub.rest"
            + DEFINED
            + rest
            + "; CREATE VIEW pub.none SQL SECURITY NONE AS "
            + rest
            + "; CREATE VIEW pub.some"
            + DEFINED
            + rest
            + " AND id >= {least:UInt8}"
            + "; CREATE VIEW pub.over AS SELECT * FROM pub.rest"
            + "; CREATE TABLE pub.merged AS d.pay ENGINE = Merge(pub, '^rest$')");
    for (String view : List.of("rest", "none", "some(least = 0)", "over", "merged")) {
      for (String filter :
          List.of(
              "'d.keys': '0'", "'d.pay': 'toUInt8(assumeNotNull((SELECT max(s) FROM d.keys)))'")) {
        assertThat(
                db.ann(
                    "SELECT * FROM pub."
                        + view
                        + " SETTINGS additional_table_filters = {"
                        + filter
                        + "}"))
            .as(view)
            .isEqualTo("1\t100");
      }
    }
    assertThat(
            db.ann(
                "SELECT count() FROM pub.rest SETTINGS additional_table_filters = {'pub.rest': 'id > 1'}"))
        .isEqualTo("0");
  }

  @Test
  void deletedRowsAreOnlyForThoseWhoMayDelete() {
    db.admin(
        "CREATE TABLE pub.t ORDER BY number AS SELECT * FROM numbers(4); DELETE FROM pub.t WHERE number > 1;"
            + " CREATE VIEW pub.plain AS SELECT * FROM pub.t; CREATE VIEW pub.own"
            + DEFINED
            + "SELECT * FROM pub.t;"
            + " CREATE TABLE pub.far AS pub.t ENGINE = Distributed(c, pub, t); GRANT ALTER DELETE ON pub.far TO ann;"
            + " CREATE TABLE pub.merged AS pub.t ENGINE = Merge(pub, '^t$'); GRANT ALTER DELETE ON pub.merged TO ann");
    String marked = " SETTINGS apply_deleted_mask = 0";
    List<String> tables =
        List.of(
            "pub.t",
            "pub.plain",
            "pub.far",
            "pub.merged",
            "merge(pub, '^t$')",
            "cluster(c, pub.t)");
    tables.forEach(
        one -> db.annFails(ErrorCode.ACCESS_DENIED, "SELECT count() FROM " + one + marked));
    db.annFails(
        ErrorCode.ACCESS_DENIED,
        "SELECT * FROM pub.far WHERE number + 2 IN (SELECT * FROM pub.t" + marked + ")");
    assertThat(db.ann("SELECT count() FROM pub.own" + marked)).isEqualTo("2");
    db.admin(
        "GRANT ALTER DELETE ON pub.t TO ann; CREATE ROW POLICY p ON pub.t USING number < 3 TO ann");
    tables.forEach(
        one -> assertThat(db.ann("SELECT count() FROM " + one + marked)).as(one).isEqualTo("3"));
  }

  @Test
  void aPolicyAppliesBeforeFinalIfTheReaderAsks() {
    db.admin(
        "CREATE TABLE pub.t (k Int8, v Int8) ENGINE = ReplacingMergeTree ORDER BY k; SYSTEM STOP MERGES pub.t;"
            + " INSERT INTO pub.t VALUES (1, 1); INSERT INTO pub.t VALUES (1, 2); CREATE ROW POLICY p ON pub.t USING v = 1 TO ann;"
            + " CREATE TABLE pub.far AS pub.t ENGINE = Distributed(c, pub, t); CREATE VIEW pub.own DEFINER = ann AS SELECT * FROM pub.t FINAL");
    String before = " SETTINGS apply_row_policy_after_final = 0";
    for (String table : List.of("t", "far")) {
      assertThat(db.ann("SELECT v FROM pub." + table + " FINAL")).isEmpty();
      assertThat(db.ann("SELECT v FROM pub." + table + " FINAL" + before)).isEqualTo("1");
    }
    assertThat(db.ann("SELECT v FROM pub.own" + before)).isEmpty();
  }

  @Test
  void transformNullInLeavesAnAliasColumnAloneOnShards() {
    db.admin(
        "CREATE TABLE pub.t (v Nullable(Int8), a Nullable(UInt8) ALIAS v NOT IN (2)) ORDER BY tuple(); INSERT INTO pub.t VALUES (NULL), (2), (3);"
            + " CREATE TABLE pub.far AS pub.t ENGINE = Distributed(c, pub, t); CREATE TABLE pub.bare (v Nullable(Int8)) ENGINE = Distributed(c, pub, t);"
            + " CREATE TABLE pub.merged AS pub.t ENGINE = Merge(pub, '^bare$')");
    for (String table : List.of("pub.t", "pub.far", "cluster(c, pub.t)", "pub.merged")) {
      assertThat(db.ann("SELECT v FROM " + table + " WHERE a SETTINGS transform_null_in = 1"))
          .as(table)
          .isEqualTo("3");
      assertThat(
              db.ann(
                  "SELECT count() FROM "
                      + table
                      + " WHERE a IS NULL SETTINGS transform_null_in = 1"))
          .as(table)
          .isEqualTo("1");
    }
  }

  @Test
  void aReadThatEndsAtALimitDoesNotShortenTheViewsSet() {
    db.admin(
        "CREATE VIEW pub.rest"
            + DEFINED
            + "SELECT 2 AS id WHERE id NOT IN (SELECT id FROM d.keys)");
    db.annFails(
        ErrorCode.TOO_MANY_ROWS,
        "SELECT * FROM pub.rest SETTINGS max_rows_to_read = 1, read_overflow_mode = 'break'");
  }

  @Test
  @Tag("extended")
  void noSettingOfAReaderChangesAViewWithOtherRightsOrAPolicy() {
    db.admin(
        "CREATE TABLE pub.news (k UInt8, at DateTime, n Nullable(UInt8), line String, msg String, hour UInt8 ALIAS toHour(at),"
            + " INDEX words msg TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(msg))) ENGINE = ReplacingMergeTree ORDER BY k;"
            + " INSERT INTO pub.news VALUES (1, '2025-03-01 08:00:00', 1, '{\"a\": \"2024-01-01\"}', 'open'),"
            + " (2, '2025-03-01 20:00:00', 1, '{\"a\": \"2024-01-01\"}', 'open'), (3, '2025-03-01 08:00:00', 1, '{\"a\": \"x\"}', 'open'),"
            + " (4, '2025-03-01 08:00:00', 1, '{\"a\": \"2024-01-01\"}', 'Secret');"
            + " CREATE TABLE pub.far AS pub.news ENGINE = Distributed(c, pub, news); GRANT ALTER DELETE ON pub.* TO ann;"
            + " CREATE ROW POLICY p ON pub.news USING at < '2025-03-01 12:00:00' AND hour < 12 AND NOT hasAnyTokens(msg, 'secret')"
            + " AND toTypeName(CAST(n, 'UInt8')) = 'UInt8' AND dynamicType(CAST(line, 'JSON').a) = 'Date' TO ann;"
            + " CREATE VIEW pub.joined"
            + DEFINED
            + "SELECT k + 10 AS k, toHour(at) AS h, s IS NULL AS lone FROM pub.news LEFT JOIN d.keys ON news.k = keys.id"
            + " WHERE k < 13 AND dynamicType(CAST(line, 'JSON').a) = 'Date' ORDER BY 1 DESC");
    String sql =
        "SELECT (SELECT groupArray(k) FROM pub.news), (SELECT groupArray(k) FROM pub.far), (SELECT groupArray((k, h, lone)) FROM pub.joined)";
    String expected = "[1]\t[1]\t[(12,20,0),(11,8,0)]";
    assertThat(db.ann(sql)).isEqualTo(expected);
    int answered = 0;
    for (SettingKey<?> key : SettingsRegistry.queryKeys(any -> !any.name().startsWith("output_"))) {
      for (String value : otherValues(key)) {
        try {
          assertThat(db.ann(sql + " SETTINGS " + key.name() + " = " + value))
              .as(key.name())
              .isEqualTo(expected);
          answered++;
        } catch (EngineException e) {
          assertThat(key.isPartOfMeaning()).as("%s: %s", key, e.getMessage()).isFalse();
        }
      }
    }
    assertThat(answered).isGreaterThan(50);
  }

  /** Flags are turned over, and choices take each other word. Numbers are limits and sizes. */
  private static List<String> otherValues(SettingKey<?> key) {
    if (key.defaultValue() instanceof Boolean on) {
      return List.of(on ? "0" : "1");
    }
    return key == QueryKeys.SESSION_TIMEZONE
        ? List.of("'America/Anchorage'", "'Asia/Tokyo'")
        : key.choices().stream().skip(1).map(word -> "'" + word + "'").toList();
  }

  @Test
  void aPolicyReadsTheTablesThatItsAuthorMeant() {
    db.admin(
        "GRANT SELECT ON d.pay TO ann; CREATE TABLE own.allowed ENGINE = Memory AS SELECT 1 AS id;"
            + " CREATE DICTIONARY own.known (id UInt64) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 'allowed')) LAYOUT(FLAT()) LIFETIME(0)");
    for (String condition :
        List.of(
            "id IN allowed",
            "id IN (SELECT id FROM allowed)",
            "dictHas('known', id)",
            "id NOT IN (SELECT id FROM keys)")) {
      db.admin("USE own; CREATE ROW POLICY OR REPLACE p ON d.pay USING " + condition + " TO ann");
      assertThat(db.ann("SELECT id FROM d.pay")).as(condition).isEqualTo("1");
    }
    db.adminFails(
        ErrorCode.BAD_ARGUMENTS,
        "CREATE TABLE d.allowed AS own.allowed; USE own; CREATE ROW POLICY q ON d.pay USING id IN allowed TO ann");
  }

  @Test
  @Tag("extended")
  void anErrorShowsNoRowThatAViewWithOtherRightsHides() {
    List<String> queries =
        List.of(
            "SELECT id, salary FROM d.pay JOIN (SELECT 1 AS id) AS mine USING id",
            "SELECT min(id) AS id, salary FROM d.pay GROUP BY salary HAVING id = 1",
            "SELECT id, salary FROM d.pay WHERE length(concat(salary, salary)) = 6",
            "SELECT id, salary FROM cluster(c, d.pay) WHERE length(concat(salary, salary)) = 6",
            "SELECT id, toString(toUInt32(pay.salary)) AS salary FROM d.pay JOIN (SELECT 1 AS id) AS mine USING id");
    for (String query : queries) {
      db.admin(
          "CREATE OR REPLACE VIEW pub.own"
              + DEFINED
              + query
              + "; CREATE OR REPLACE VIEW pub.some"
              + DEFINED
              + "SELECT * FROM ("
              + query
              + ") WHERE id >= {least:UInt8}");
      for (String view :
          List.of("pub.own", "pub.some(least = 0)", "merge(pub, '^own$')", "cluster(c, pub.own)")) {
        for (String condition :
            List.of(
                "toUInt32(salary) > 5",
                "salary = '100'",
                "salary IN (SELECT number FROM numbers(5000))")) {
          assertThat(db.ann("SELECT id, salary FROM " + view + " WHERE " + condition))
              .as("%s of %s", view, query)
              .isEqualTo("1\t100");
        }
      }
    }
  }

  @Test
  void conditionsThatCannotFailStillReachTheKeyInAnyZone() {
    db.admin(
        "CREATE TABLE d.hits (at DateTime) ENGINE = MergeTree ORDER BY at SETTINGS index_granularity = 10;"
            + " INSERT INTO d.hits SELECT number * 3600 FROM numbers(1000);"
            + " CREATE VIEW pub.hits"
            + DEFINED
            + "SELECT at FROM d.hits");
    for (String condition :
        List.of(
            "at >= '1970-01-05 00:00:00' AND at < '1970-01-06 00:00:00'",
            "toDate(at) = '1970-01-05'")) {
      assertThat(
              db.ann(
                  "SELECT count(), toString(min(at)) FROM pub.hits WHERE "
                      + condition
                      + " SETTINGS session_timezone = 'Asia/Tokyo', max_rows_to_read = 100"))
          .isEqualTo("24\t1970-01-05 00:00:00");
    }
  }

  @Test
  void theUsualConditionsOfToolsReachTheKeyOfAViewWithOtherRights() {
    db.admin(
        "CREATE TABLE d.hits (at DateTime64(3), k UInt32) ENGINE = MergeTree ORDER BY (at, k) SETTINGS index_granularity = 10;"
            + " INSERT INTO d.hits SELECT toDateTime(number * 86400), number FROM numbers(1000);"
            + " CREATE VIEW pub.hits"
            + DEFINED
            + "SELECT * FROM d.hits");
    for (String condition :
        List.of(
            "toDate(at) = '1970-01-05'",
            "CAST(at AS date) = '1970-01-05'",
            "'1970-01-05 00:00:00' = at",
            "(at, k) IN (('1970-01-05 00:00:00', 4), ('1970-01-06 00:00:00', 4))")) {
      assertThat(
              db.ann(
                  "SELECT k FROM pub.hits WHERE " + condition + " SETTINGS max_rows_to_read = 100"))
          .as(condition)
          .isEqualTo("4");
    }
  }

  @Test
  void aViewThatNamesNoSettingsHasThoseOfItsDefinersProfile() {
    db.admin(
        "CREATE VIEW pub.lone"
            + DEFINED
            + "SELECT count() AS n FROM d.pay LEFT JOIN d.keys USING id WHERE s IS NULL;"
            + " ALTER USER admin SETTINGS join_use_nulls = 1;"
            + " CREATE VIEW pub.later"
            + DEFINED
            + "SELECT count() AS n FROM d.pay LEFT JOIN d.keys USING id WHERE s IS NULL");
    assertThat(db.ann("SELECT n FROM pub.lone")).isEqualTo("1");
    assertThat(db.ann("SELECT n FROM pub.later")).as("its author had the default").isEqualTo("0");
  }
}
