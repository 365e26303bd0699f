package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.query.fixture.Tenants;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The forms in which planners and tools send a filter prune as its plain form does. */
class FilterShapesTest {
  private static final String ROWS =
      "SELECT number AS id, number AS k, concat('w', toString(1000 + k)) AS s, toDate('2024-01-01') + k AS d FROM numbers(400)";

  /** Conditions that the row 205 passes, and at most three others. */
  private static final List<String> ON_NUMBER =
      List.of(
          "k = 205",
          "indexHint(k = 205) AND id = 205",
          "indexHint(k = 205 AND intDiv(1, k - 200) >= 0) AND id = 205",
          "_CAST(k, 'Int64') = 205",
          "_CAST(k, 'Nullable(UInt32)') IN (205, 206)",
          "_CAST(_CAST(k, 'UInt64'), 'Nullable(Int128)') IN (205, -1)",
          "_CAST(k, 'Float64') = 205.",
          "k = materialize(205)",
          "(id > 0 AND (k = 205 AND 'a' = 'a')) OR 'a' = 'b'",
          "(k, id) = (205, 205)",
          "(k, id) = materialize((205, 205)) OR (206, 206) = (k, id)",
          "(id, k) IN ((205, 205), (7, 206))",
          "has([205, 206], k)",
          "toInt64(k) * 2 + 1 = 411",
          "intDiv(k + 1, 2) = 103");

  private static final List<String> ON_STRING =
      List.of(
          "s = 'w1205'",
          "indexHint(s = 'w1205') AND id = 205",
          "_CAST(s, 'Nullable(String)') = 'w1205'",
          "_CAST(s, 'LowCardinality(String)') IN ('w1205', 'w1206')",
          "s = materialize('w1205')",
          "(s, d) = ('w1205', '2024-07-24')",
          "(s, id) = ('w1205', 205) OR (s, id) = ('w1206', 0)",
          "(id, s) IN ((205, 'w1205'), (7, 'w1206'))");

  private static final List<String> ON_DAY =
      List.of(
          "d = '2024-07-24'",
          "_CAST(d, 'DateTime') = '2024-07-24 00:00:00'",
          "_CAST(d, 'Nullable(DateTime)') IN (toDateTime('2024-07-24 00:00:00'))",
          "_CAST(d, 'Date32') = '2024-07-24'",
          "(d, id) IN (('2024-07-24', 205), ('2024-07-25', 7))",
          "toYYYYMMDD(d) = 20240724");

  private final Tenants db = new Tenants(0);

  @AfterEach
  void close() {
    db.close();
  }

  private void create(String index, String keys) {
    db.admin(
        "DROP TABLE IF EXISTS d.t; CREATE TABLE d.t (id UInt32, k UInt32, s String, d Date%s) ENGINE = MergeTree %s SETTINGS index_granularity = 4; INSERT INTO d.t %s"
            .formatted(index.isEmpty() ? "" : ", INDEX i " + index, keys, ROWS));
  }

  private void assertPruned(String index, String keys, List<String> conditions) {
    create(index, keys);
    for (String condition : conditions) {
      String query =
          "SELECT countIf(id = 205) FROM d.t WHERE %s SETTINGS max_rows_to_read = 100, use_query_condition_cache = 0";
      assertThat(db.admin(query.formatted(condition)).strip())
          .as("%s %s: %s", index, keys, condition)
          .isEqualTo("1");
    }
  }

  private void assertPrunedByAll(String column, String function, List<String> conditions) {
    assertPruned("", "ORDER BY " + column, conditions);
    assertPruned("", "ORDER BY " + function, conditions);
    assertPruned("", "PARTITION BY " + function + " ORDER BY tuple()", conditions);
    for (String type : List.of("minmax", "set(10)", "bloom_filter(0.001)")) {
      assertPruned(column + " TYPE " + type, "ORDER BY tuple()", conditions);
    }
  }

  @Test
  void shapesOnANumberPruneByEveryKeyAndIndex() {
    assertPrunedByAll("k", "intDiv(k, 80)", ON_NUMBER);
  }

  @Test
  @Tag("extended")
  void shapesOnADayPruneByEveryKeyAndIndex() {
    assertPrunedByAll("d", "toYYYYMM(d)", ON_DAY);
  }

  @Test
  @Tag("extended")
  void shapesOnAStringPruneByEveryKeyAndIndex() {
    assertPrunedByAll("s", "substring(s, 1, 4)", ON_STRING);
    for (String type : List.of("tokenbf_v1(256, 2, 0)", "text(tokenizer = splitByNonAlpha)")) {
      assertPruned("s TYPE " + type, "ORDER BY tuple()", ON_STRING);
    }
  }

  @Test
  @Tag("extended")
  void aLongListOfTuplesPrunesByItsElements() {
    StringBuilder tuples = new StringBuilder("(205, 205)");
    for (int i = 0; i < 250; i++) {
      tuples.append(", (206, ").append(i).append(')');
    }
    assertPruned(
        "k TYPE bloom_filter(0.001)", "ORDER BY tuple()", List.of("(k, id) IN (" + tuples + ")"));
  }

  @Test
  void aHintKeepsWholeGranulesOfATextIndex() {
    create("s TYPE text(tokenizer = splitByNonAlpha)", "ORDER BY tuple()");
    String query = "SELECT count() FROM d.t WHERE ";
    assertThat(db.admin(query + "indexHint(hasToken(s, 'w1205'))").strip()).isEqualTo("4");
    assertThat(db.admin(query + "NOT indexHint(hasToken(s, 'w1205'))").strip()).isEqualTo("0");
    assertThat(db.admin(query + "indexHint(NOT hasToken(s, 'w1205'))").strip()).isEqualTo("400");
  }

  @Test
  @Tag("extended")
  void aConditionThatCanFailSeesOnlyTheRowsThatPassedThoseBeforeIt() {
    for (String settings :
        List.of("min_bytes_for_wide_part = 0", "ratio_of_defaults_for_sparse_serialization = 1")) {
      db.admin(
          "DROP TABLE IF EXISTS d.t; CREATE TABLE d.t (id UInt32, x UInt32, word LowCardinality(String), s String,"
              + " INDEX a x TYPE set(0), INDEX b word TYPE set(0), INDEX c s TYPE text(tokenizer = splitByNonAlpha))"
              + " ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, "
              + settings
              + "; INSERT INTO d.t SELECT number, if(number % 50 = 0, 5, 0) AS x, if(x = 0, 'no', '5'), if(x = 0, 'bad', 'good one') FROM numbers(1000)");
      assertGuarded(20);
      db.admin("UPDATE d.t SET x = 0, word = 'no', s = 'bad' WHERE id = 50");
      assertGuarded(19);
      db.admin("DELETE FROM d.t WHERE id = 100");
      assertGuarded(18);
    }
  }

  private void assertGuarded(int rows) {
    for (String guard :
        List.of(
            "x != 0",
            "word != 'no'",
            "length(s) + id > id + 3",
            "nullIf(x, 0) > 0",
            "(id >= 0 AND (hasToken(s, 'good') AND 1))",
            "(hasToken(s, 'good') OR id = 5000)",
            "(s LIKE 'good o%' OR id = 5000)")) {
      for (String failing : List.of("intDiv(10, x) = 2", "toUInt8(word) = 5")) {
        String query = "SELECT count() FROM d.t WHERE " + guard + " AND " + failing;
        assertThat(db.admin(query).strip()).as(query).isEqualTo(Integer.toString(rows));
      }
    }
  }
}
