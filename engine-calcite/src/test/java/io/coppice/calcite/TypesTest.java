package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.rows;
import static io.coppice.calcite.CalciteFixture.update;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.calcite.CalciteFixture.Way;
import io.coppice.engine.Appender;
import io.coppice.fixtures.EdgeValues;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every type with its edge values, out through Calcite and in again. */
class TypesTest {
  private static final int ROWS = 6;
  private static final List<String> TYPES = List.copyOf(EdgeValues.byType().keySet());

  @TempDir static Path directory;
  private static CalciteFixture db;

  @BeforeAll
  static void fill() throws IOException {
    db = new CalciteFixture(directory);
    db.coppice(EdgeValues.createTable("edges"));
    try (Appender appender = db.engine.table("edges").appender()) {
      EdgeValues.rows(ROWS).forEach(row -> appender.append(row.toArray()));
    }
  }

  @AfterAll
  static void close() {
    db.close();
  }

  private static Connection connect(Way way) throws SQLException {
    return CalciteFixture.connect(
        way,
        CoppiceSchema.of(db.engine, "default").withFineTimes(FineTimes.TEXT),
        "America/New_York");
  }

  @ParameterizedTest
  @EnumSource
  void insertSelectCopiesEveryValue(Way way) throws Exception {
    db.coppice(EdgeValues.createTable(way.name()));
    try (Connection calcite = connect(way)) {
      assertThat(
              update(calcite, "INSERT INTO " + way + " SELECT * FROM edges WHERE MOD(id, 9) < 8"))
          .isEqualTo(ROWS);
    }
    assertThat(db.coppiceRows("SELECT * FROM " + way + " ORDER BY id"))
        .isEqualTo(EdgeValues.rows(ROWS));
  }

  @ParameterizedTest
  @EnumSource
  void resultsHaveTheValues(Way way) throws Exception {
    try (Connection calcite = connect(way);
        Statement statement = calcite.createStatement();
        ResultSet result = statement.executeQuery("SELECT * FROM edges")) {
      for (List<Object> row : EdgeValues.rows(ROWS)) {
        assertThat(result.next()).isTrue();
        for (int i = 0; i < TYPES.size(); i++) {
          assertValue(result, i + 2, row.get(i + 1), TYPES.get(i));
        }
      }
      assertThat(result.next()).isFalse();
    }
  }

  private static void assertValue(ResultSet result, int column, Object value, String type)
      throws SQLException {
    Calendar utc = Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT);
    if (value instanceof Instant time && type.equals("DateTime64(9)")) {
      assertThat(result.getString(column))
          .isEqualTo(time.toString().replace('T', ' ').replace("Z", ""));
    } else if (value instanceof Instant time) {
      assertThat(result.getTimestamp(column, utc).toInstant()).as(type).isEqualTo(time);
    } else if (value instanceof BigInteger whole) {
      assertThat(result.getBigDecimal(column)).as(type).isEqualTo(new BigDecimal(whole));
    } else if (value instanceof Duration time) {
      assertThat(result.getBigDecimal(column))
          .as(type)
          .isEqualByComparingTo(BigDecimal.valueOf(time.toNanos(), 9));
    } else if (value instanceof LocalDate || value instanceof UUID) {
      assertThat(result.getString(column)).as(type).isEqualTo(value.toString());
    } else if (value instanceof InetAddress) {
      assertThat(result.getString(column))
          .isIn("0.0.0.0", "255.2.3.254", "::ffff:1.2.3.4", "ff01:203:405:607:809:a0b:c0d:efe");
    } else if (value instanceof List<?> list) {
      assertThat(java.lang.reflect.Array.getLength(result.getArray(column).getArray()))
          .as(type)
          .isEqualTo(list.size());
    } else {
      assertThat(result.getObject(column)).as(type).isEqualTo(value);
    }
  }

  @Test
  void elementsOfArraysMapsAndTuplesAreRead() throws SQLException {
    String sql =
        "SELECT c%s[1], c%s['k'][1], c%s[2], c%s[1] FROM edges WHERE id = 1"
            .formatted(
                TYPES.indexOf("Array(UInt8)"),
                TYPES.indexOf("Map(String, Array(Int64))"),
                TYPES.indexOf("Point"),
                TYPES.indexOf("Tuple(a Bool, b Nullable(Date))"));
    try (Connection calcite = connect(Way.CALCITE_DRIVER)) {
      assertThat(rows(calcite, sql)).containsExactly("200|" + Long.MIN_VALUE + "|-2.0|true");
    }
  }

  @Test
  void ourConnectionTakesUnicodeAndTheLargestNumbersAsLiterals() throws SQLException {
    String sql =
        "SELECT id FROM edges WHERE c%s LIKE 'ä😀%%' AND c%s = 18446744073709551615"
            .formatted(TYPES.indexOf("String"), TYPES.indexOf("UInt64"));
    try (Connection calcite = CoppiceCalciteDriver.connect(db.engine)) {
      assertThat(rows(calcite, sql)).containsExactly("2");
    }
  }
}
