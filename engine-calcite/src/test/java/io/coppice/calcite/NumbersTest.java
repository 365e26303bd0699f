package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.calcite.CalciteFixture.Way;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Numbers that outgrow their types are right or an error. */
class NumbersTest {
  @TempDir Path directory;
  private CalciteFixture db;

  @BeforeEach
  void create() throws IOException {
    db = new CalciteFixture(directory);
    db.coppice(
        "CREATE TABLE g (a UInt8, b Int32, c Int8, d Decimal(3, 1), l Int64, u UInt64, n Nullable(UInt32)) ENGINE = MergeTree ORDER BY a",
        "INSERT INTO g SELECT 200 + number % 2, 2000000000, -128, 99.5, 9000000000000000000, 18000000000000000000, nullIf(number % 2, 0) FROM numbers(1000)");
  }

  @AfterEach
  void close() {
    db.close();
  }

  private static List<String> numbers(Connection calcite, String sql) throws SQLException {
    return List.of(rows(calcite, sql).get(0).split("\\|", -1)).stream()
        .map(text -> new BigDecimal(text).stripTrailingZeros().toPlainString())
        .toList();
  }

  /** Regression: the sum was cast to a type with only the column's digits. */
  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void averagesAndVariancesOfLargeSumsAreRight(Way way) throws SQLException {
    try (Connection calcite = db.connect(way)) {
      assertThat(
              numbers(
                  calcite,
                  "SELECT avg(a), avg(b), avg(c), avg(d), avg(u), avg(n), sum(d), sum(n) FROM g"))
          .containsExactly(
              "200.5", "2000000000", "-128", "99.5", "18000000000000000000", "1", "99500", "500");
      assertThat(
              numbers(
                  calcite,
                  "SELECT stddev_pop(a), var_pop(a), var_samp(b), var_pop(d), covar_pop(a, a) FROM g"))
          .containsExactly("0.5", "0.25", "0", "0", "0.25");
      assertThat(numbers(calcite, "SELECT avg(a) OVER (), var_pop(a) OVER () FROM g LIMIT 1"))
          .containsExactly("200.5", "0.25");
    }
  }

  /** Regression: Calcite wrapped a parameter to the type of its column. */
  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void aParameterThatItsTypeCannotHoldIsRefused(Way way) throws SQLException {
    try (Connection calcite = db.connect(way);
        PreparedStatement select = calcite.prepareStatement("SELECT count(*) FROM g WHERE a < ?");
        PreparedStatement wide =
            calcite.prepareStatement("SELECT count(*) FROM g WHERE a < CAST(? AS BIGINT)");
        PreparedStatement insert = calcite.prepareStatement("INSERT INTO g (a) VALUES (?)")) {
      for (Object value : List.of(65_556, -32_769, 200.5, Double.NaN, 1L << 32)) {
        select.setObject(1, value);
        assertThatThrownBy(() -> rows(select.executeQuery()))
            .hasStackTraceContaining("SMALLINT cannot hold");
        insert.setObject(1, value);
        assertThatThrownBy(insert::executeUpdate).hasStackTraceContaining("SMALLINT cannot hold");
      }
      select.setLong(1, 32_767);
      wide.setInt(1, 40_000);
      assertThat(rows(select.executeQuery()))
          .isEqualTo(rows(wide.executeQuery()))
          .containsExactly("1000");
    }
  }

  /** Regression: b + b was negative. */
  @Test
  void coppicesDriverLetsNoIntegerWrap() throws SQLException {
    try (Connection calcite = db.connect(Way.COPPICE_DRIVER);
        PreparedStatement select = calcite.prepareStatement("SELECT max(b / ?) FROM g")) {
      for (String value :
          List.of(
              "b + b",
              "-b - b",
              "b * 2",
              "a * a",
              "l + l",
              "-c",
              "sum(l)",
              "(SELECT max(b + b) FROM g)")) {
        assertThatThrownBy(() -> rows(calcite, "SELECT " + value + " FROM g"), value)
            .satisfiesAnyOf(
                e -> assertThat(e).hasStackTraceContaining("overflow"),
                e -> assertThat(e).hasStackTraceContaining("Overflow"),
                e -> assertThat(e).hasStackTraceContaining("out of range"));
      }
      assertThat(
              numbers(
                  calcite,
                  "SELECT avg(l), max(CAST(b AS BIGINT) + b), sum(DISTINCT l) FROM g GROUP BY a"))
          .containsExactly("9000000000000000000", "4000000000", "9000000000000000000");
      assertThat(rows(calcite, "SELECT sum(l), avg(l) FROM g WHERE a = 0"))
          .containsExactly("null|null");
      select.setLong(1, (1L << 32) + 1);
      assertThatThrownBy(select::executeQuery).hasStackTraceContaining("INTEGER cannot hold");
    }
  }
}
