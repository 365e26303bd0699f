package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.EdgeValues;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ParametersTest {
  @TempDir Path directory;
  private Engine engine;
  private Session session;

  private record Pair(int number, String text) {}

  @BeforeEach
  void open() {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String text(String sql, Object... values) throws IOException {
    return String.join("|", session.query(String.class, sql, values));
  }

  private void refused(ErrorCode code, String sql, Object... values) {
    assertThatThrownBy(() -> session.update(sql, values))
        .as(sql)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void aParameterThatIsAssignedTakesTheTypeOfItsColumn() throws IOException {
    session.update(
        "CREATE TABLE t (k Int8, n UInt8, m Decimal(9, 2), d Nullable(Date)) ENGINE = MergeTree ORDER BY k"
            + " SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1");
    session.update("INSERT INTO t VALUES (1, 1, 1, '2020-01-01')");
    for (String update : List.of("UPDATE t SET", "ALTER TABLE t UPDATE")) {
      session.update(update + " m = ?, n = n + ?, d = ? WHERE k = ?", 19.99, 1, null, 1);
      assertThat(text("SELECT m FROM t WHERE d IS NULL")).isEqualTo("19.99");
      assertThatThrownBy(() -> session.update(update + " n = ? WHERE 1", 300))
          .hasMessageContaining("parameter 1");
      assertThatThrownBy(() -> session.update(update + " d = ? WHERE 1", LocalDate.of(1960, 1, 1)))
          .hasMessageContaining("parameter 1");
      session.update(update + " m = ? WHERE 1", 0);
    }
    assertThat(text("SELECT n FROM t")).isEqualTo("3");
  }

  @Test
  void everyEdgeValueComesBackFromATypedParameter() throws IOException {
    session.update("SET session_timezone = 'Europe/Berlin'");
    List<String> wrong = new ArrayList<>();
    for (Map.Entry<String, List<?>> type : EdgeValues.byType().entrySet()) {
      Prepared select = session.prepare("SELECT {v:" + type.getKey() + "}");
      for (Object value : type.getValue()) {
        try {
          Object read = select.execute(value).rows().toList(Object.class).get(0);
          if (!Objects.equals(read, value)) {
            wrong.add(type.getKey() + ": " + value + " became " + read);
          }
        } catch (EngineException e) {
          wrong.add(type.getKey() + ": " + value + ": " + e.getMessage());
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  @Tag("extended")
  void aQuestionMarkFindsExactlyTheRowsWithItsValue() throws IOException {
    session.update(EdgeValues.createTable("t"));
    session.update("SET session_timezone = 'America/Sao_Paulo'");
    List<List<Object>> rows = EdgeValues.rows(5);
    InsertBatch batch =
        session
            .prepare("INSERT INTO t VALUES (?" + ", ?".repeat(rows.get(0).size() - 1) + ")")
            .batch();
    rows.forEach(row -> batch.add(row.toArray()));
    batch.execute().close();
    List<String> wrong = new ArrayList<>();
    int column = 0;
    for (Map.Entry<String, List<?>> type : EdgeValues.byType().entrySet()) {
      String sql = "SELECT id FROM t WHERE c" + column++ + " = ? AND id < ?";
      List<?> values = type.getValue();
      for (int id = 0; id < values.size(); id++) {
        Object value = values.get(id);
        boolean tuple = type.getKey().matches("(Tuple|Po).*"); // a List would be an array
        if (value == null || value.equals(Float.NaN) || tuple) {
          continue;
        }
        try {
          List<Integer> found = session.query(Integer.class, sql, value, values.size());
          if (!found.equals(List.of(id))) {
            wrong.add(type.getKey() + ": " + value + " found " + found);
          }
        } catch (EngineException e) {
          wrong.add(type.getKey() + ": " + value + ": " + e.getMessage());
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  void parametersStandWhereverExpressionsDo() throws IOException {
    assertThat(text("SELECT ?", "'); DROP TABLE t -- \\")).isEqualTo("'); DROP TABLE t -- \\");
    assertThat(text("SELECT '?{a:Int8}' || /* ? */ ? AS `?` -- ?", "😀")).isEqualTo("?{a:Int8}😀");
    assertThat(text("SELECT ? ? ? : ?", false, 1, 2)).isEqualTo("2");
    assertThat(text("SELECT number > ? ? 'a' : 'b' FROM numbers(?)", 0, 2)).isEqualTo("b|a");
    assertThat(text("SELECT (1-?, -?, ?::String, [?]::Array(Int8))", -1, -1, 5, 6))
        .isEqualTo("(2,1,'5',[6])");
    assertThat(text("SELECT number FROM numbers(9) WHERE number IN ? LIMIT ?", List.of(3, 5, 7), 2))
        .isEqualTo("3|5");
    assertThat(text("SELECT ? + INTERVAL ? DAY", LocalDate.of(2024, 2, 28), 1))
        .isEqualTo("2024-02-29");
    assertThat(text("SELECT (?, ?)", new Pair(1, "a"), null)).isEqualTo("((1,'a'),NULL)");
    session.update("SET max_threads = ?", 1);
    assertThat(session.setting("max_threads")).contains("1");
  }

  @Test
  void namedParametersRepeatAndMayBeIdentifiers() throws IOException {
    String name = "a`; b.c";
    session.update("CREATE TABLE {t:Identifier} (n Int8) ENGINE = MergeTree ORDER BY n", name);
    session.update("INSERT INTO {t:Identifier} VALUES ({n:Int8}), ({n:Int8} + 1)", name, 4);
    session.update("DELETE FROM {t:Identifier} WHERE n = ?", name, 4);
    assertThat(engine.tables().get(0).name().table()).isEqualTo(name);
    Prepared select =
        session.prepare("SELECT {c:Identifier} * {n:UInt8} + {n:UInt8} FROM {t:Identifier}");
    assertThat(select.executeNamed(Map.of("t", name, "c", "n", "n", 2)).rows().toList(int.class))
        .containsExactly(12);
    assertThatThrownBy(() -> select.executeNamed(Map.of("t", name)))
        .hasMessageContaining("parameter c");
  }

  @Test
  void valuesMixParametersWithLiteralsExpressionsAndDefaults() throws IOException {
    session.update(
        "CREATE TABLE t (a Int8, b String DEFAULT 'none', c Decimal(38, 20), d Date)"
            + " ENGINE = MergeTree ORDER BY a");
    InsertBatch batch =
        session
            .prepare(
                "INSERT INTO t VALUES (?, DEFAULT, -1.00000000000000000001, toDate(?) + 1),"
                    + " (?, default, 2, '2020-01-01');")
            .batch();
    assertThatThrownBy(() -> batch.add(9, "2024-01-01", 300)).hasMessageContaining("column a");
    batch.add(1, "2024-01-01", 2);
    assertThat(batch.execute().writtenRows()).isEqualTo(2);
    assertThat(text("SELECT (a, b, c, d) FROM t"))
        .isEqualTo("(1,'none',-1.00000000000000000001,'2024-01-02')|(2,'none',2,'2020-01-01')");
    assertThat(session.update("INSERT INTO t (a, b) FORMAT CSV 3,why?")).isEqualTo(1);
    assertThat(session.update("INSERT INTO t (a) SELECT ?", 4)).isEqualTo(1);
  }

  @Test
  void aLocalTimeIsComparedInTheZoneOfItsColumn() throws IOException {
    session.update("CREATE TABLE t (at DateTime('Europe/Berlin')) ENGINE = MergeTree ORDER BY at");
    LocalDateTime noon = LocalDateTime.of(2024, 7, 1, 12, 0);
    session.update("INSERT INTO t VALUES (?)", noon);
    Instant instant = Instant.parse("2024-07-01T10:00:00Z");
    assertThat(session.query(Instant.class, "SELECT at FROM t WHERE at = ?", noon))
        .containsExactly(instant);
    assertThat(text("SELECT count() FROM t WHERE at < ?", instant.plusMillis(1))).isEqualTo("1");
    assertThat(text("SELECT count() FROM t WHERE at >= ?", instant.plusMillis(1))).isEqualTo("0");
  }

  @Test
  @Tag("extended")
  void parametersPruneByThePrimaryKey() throws IOException {
    Instant at = Instant.ofEpochSecond(500);
    Map<String, List<?>> keys =
        Map.of(
            "UInt64", List.of(500),
            "Decimal(9, 2)", List.of(new BigDecimal("500.0")),
            "Date", List.of(LocalDate.ofEpochDay(500)),
            "Date32", List.of(LocalDate.ofEpochDay(500)),
            "DateTime('Asia/Tokyo')",
                List.of(
                    at, at.minusMillis(1), at.atZone(ZoneId.of("Asia/Tokyo")).toLocalDateTime()),
            "DateTime64(3)", List.of(at, at.minusMillis(1)));
    List<String> wrong = new ArrayList<>();
    for (Map.Entry<String, List<?>> key : keys.entrySet()) {
      session.update(
          "CREATE OR REPLACE TABLE t (k "
              + key.getKey()
              + ", n UInt64) ENGINE = MergeTree ORDER BY k"
              + " SETTINGS index_granularity = 10");
      session.update("INSERT INTO t SELECT number, number FROM numbers(510)");
      for (Object value : key.getValue()) {
        assertThat(session.query(int.class, "SELECT n FROM t WHERE k >= ?", value))
            .as(key.getKey())
            .hasSize(10);
        if (session.read().rows() > 30) {
          wrong.add(key.getKey() + " by " + value + " read " + session.read().rows());
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  void wrongParametersAreRefused() {
    refused(ErrorCode.UNKNOWN_QUERY_PARAMETER, "SELECT ?");
    refused(ErrorCode.BAD_QUERY_PARAMETER, "SELECT 1", 1);
    refused(ErrorCode.BAD_QUERY_PARAMETER, "SELECT ?", new Object());
    refused(ErrorCode.BAD_QUERY_PARAMETER, "SELECT {a:Int8}, {a:String}", 1);
    refused(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "SELECT {a:UInt8}", 256);
    refused(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "SELECT ?", BigInteger.TWO.pow(256));
    refused(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "SELECT ?", LocalDate.of(1800, 1, 1));
    refused(ErrorCode.SYNTAX_ERROR, "SELECT * FROM ?", "t");
    refused(ErrorCode.SYNTAX_ERROR, "SHOW TABLES LIKE ?", "t");
    refused(ErrorCode.SYNTAX_ERROR, "SELECT 1::Enum8(? = 1)", "t");
    refused(ErrorCode.SYNTAX_ERROR, "SELECT ?; SELECT 2", 1);
  }
}
