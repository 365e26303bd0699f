package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.JDBCType;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TimeZone;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The calls of JDBC that had other results with {@code standard_sql} than in DuckDB and H2. */
class StandardCallsTest {
  private ComparedDatabase database;
  private Connection connection;

  @BeforeEach
  void open() throws SQLException {
    database = ComparedDatabase.coppice();
    connection = database.connection;
    database.run(
        "CREATE TABLE t (id INT PRIMARY KEY, price DECIMAL(9, 4), s VARCHAR, seen TIMESTAMP, day DATE, opens TIME)");
    database.run(
        "INSERT INTO t VALUES (1, 1, 'a', '2024-01-01 10:00:00', '1960-05-01', '10:20'), (2, 2, 'b', NULL, NULL, NULL)");
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  private static ResultSet first(PreparedStatement query) throws SQLException {
    ResultSet row = query.executeQuery();
    assertThat(row.next()).isTrue();
    return row;
  }

  private ResultSet first(String query) throws SQLException {
    return first(connection.prepareStatement(query));
  }

  @Test
  void aParameterTakesTheGivenType() throws SQLException {
    PreparedStatement less = connection.prepareStatement("SELECT ? < ?");
    less.setObject(1, "9", Types.INTEGER);
    less.setObject(2, "10", JDBCType.INTEGER);
    assertThat(first(less).getObject(1)).isEqualTo(true);
    less.setObject(1, 9, Types.VARCHAR);
    less.setObject(2, 10, Types.VARCHAR);
    assertThat(first(less).getObject(1)).isEqualTo(false);
    for (Object bad : List.of("x", 1L << 40, "1e999999999")) {
      assertThatThrownBy(() -> less.setObject(1, bad, Types.INTEGER))
          .isInstanceOf(SQLDataException.class);
    }
    PreparedStatement insert =
        connection.prepareStatement("INSERT INTO t VALUES (3, ?, ?, ?, ?, ?)");
    Timestamp time = Timestamp.valueOf("2024-01-01 10:00:00.123");
    insert.setObject(1, new BigDecimal("1.234"), Types.DECIMAL, 2);
    insert.setObject(2, null, Types.VARCHAR);
    insert.setObject(3, time, Types.TIMESTAMP);
    insert.setObject(4, time, Types.DATE);
    insert.setObject(5, "07:08", Types.TIME);
    insert.execute();
    assertThat(database.answer("SELECT * FROM t WHERE id = 3"))
        .isEqualTo("3, 1.23, NULL, 2024-01-01T10:00:00.123, 2024-01-01, 07:08");
  }

  @Test
  void aGetterOfIntegersDropsAFractionButDoesNotWrap() throws SQLException {
    ResultSet row = first("SELECT avg(id), -1.9, avg(id) FILTER (WHERE id > 9), 3e9, 1e30 FROM t");
    assertThat(row.getInt(1)).isEqualTo(1);
    assertThat(row.getLong(2)).isEqualTo(-1);
    assertThat(row.getBigDecimal(3)).isNull();
    assertThatThrownBy(() -> row.getInt(4)).isInstanceOf(SQLDataException.class);
    assertThatThrownBy(() -> row.getLong(5)).isInstanceOf(SQLDataException.class);
  }

  @Test
  void aDayOfAnyYearIsABound() throws SQLException {
    PreparedStatement query =
        connection.prepareStatement(
            "SELECT b.s, a.seen FROM t a JOIN t b ON b.id > a.id WHERE a.day BETWEEN ? AND ?");
    query.setObject(1, LocalDate.of(1, 1, 1));
    query.setObject(2, LocalDate.of(9999, 12, 31));
    ResultSet row = first(query);
    assertThat(row.getString("s")).isEqualTo("b");
    assertThat(
            row.getTimestamp(2, Calendar.getInstance(TimeZone.getTimeZone("America/New_York")))
                .toInstant())
        .hasToString("2024-01-01T15:00:00Z");
  }

  @Test
  void anEarlyDayIsFoundInAFile(@TempDir Path directory) throws SQLException {
    String file = "file('" + directory.resolve("days.native") + "')";
    database.run("INSERT INTO FUNCTION " + file + " SELECT day FROM t");
    assertThat(database.answer("SELECT day FROM " + file + " WHERE day > DATE '1960-01-01'"))
        .isEqualTo("1960-05-01");
  }

  @Test
  void aTimeIsATimeOfDay() throws SQLException {
    ResultSet row = first("SELECT opens FROM t WHERE id = 1");
    assertThat(row.getMetaData().getColumnType(1)).isEqualTo(Types.TIME);
    assertThat(row.getObject(1)).isEqualTo(Time.valueOf("10:20:00"));
    PreparedStatement insert =
        connection.prepareStatement("INSERT INTO t (id, opens) VALUES (3, ?)");
    PreparedStatement update = connection.prepareStatement("UPDATE t SET opens = ? WHERE id = 3");
    for (PreparedStatement change : List.of(insert, update)) {
      for (Object bad : List.of("25:00:00", Duration.ofHours(25))) {
        change.setObject(1, bad);
        assertThatThrownBy(change::execute).isInstanceOf(SQLDataException.class);
      }
      change.setObject(1, LocalTime.MAX);
      change.execute();
      assertThat(first("SELECT opens FROM t WHERE id = 3").getObject(1, LocalTime.class))
          .hasToString("23:59:59.999999");
    }
  }

  @Test
  void anInsertGeneratesNoKeys() throws SQLException {
    PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO t (id) VALUES (3)", Statement.RETURN_GENERATED_KEYS);
    assertThat(insert.getMetaData()).isNull();
    insert.execute();
    assertThat(insert.getGeneratedKeys().next()).isFalse();
    assertThat(insert.getUpdateCount()).isEqualTo(1);
    ResultSet keys = insert.getGeneratedKeys();
    insert.close();
    assertThat(keys.isClosed()).isTrue();
  }

  @Test
  void aQueryHasColumnsBeforeItRuns() throws SQLException {
    ResultSetMetaData columns =
        connection
            .prepareStatement(
                "SELECT a.id, b.id, count(*) AS n FROM t a, t b WHERE a.s = ? GROUP BY 1, 2")
            .getMetaData();
    assertThat(columns.getColumnLabel(2)).isEqualTo("id");
    assertThat(columns.getColumnType(3)).isEqualTo(Types.BIGINT);
  }

  @Test
  void aQuotedNameStaysAsItIs() throws SQLException {
    Statement statement = connection.createStatement();
    assertThat(statement.enquoteIdentifier("\"a b\"", true)).isEqualTo("\"a b\"");
    assertThat(statement.enquoteIdentifier("\"a\", \"b\"", true))
        .isEqualTo("\"\"\"a\"\", \"\"b\"\"\"");
  }

  @Test
  void theMetadataHasTheUniqueKeyAndTheFeatures() throws SQLException {
    DatabaseMetaData all = connection.getMetaData();
    assertThat(
            List.of(
                all.supportsCorrelatedSubqueries(),
                all.supportsLikeEscapeClause(),
                all.supportsSubqueriesInQuantifieds()))
        .containsOnly(true);
    for (ResultSet key :
        List.of(
            all.getPrimaryKeys(null, null, "t"), all.getIndexInfo(null, null, "t", true, true))) {
      assertThat(key.next()).isTrue();
      assertThat(key.getString("COLUMN_NAME")).isEqualTo("id");
    }
  }

  @Test
  void errorsHaveTheirStatesAndPlainReasons() {
    Map.of("INSERT INTO t (id) VALUES (1)", "23505", "UPDATE t SET price = id * 100000", "22003")
        .forEach(
            (sql, state) ->
                assertThatThrownBy(() -> database.run(sql))
                    .isInstanceOfSatisfying(
                        SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(state)));
    assertThatThrownBy(() -> first("SELECT CAST(id * 10 AS DECIMAL(2, 1)) FROM t"))
        .hasMessageStartingWith("a number is out of the range of Decimal(2, 1)");
  }

  @Test
  void aScriptStopsAtItsFirstFailure() {
    assertThat(
            database.answer(
                "INSERT INTO t (id, s) VALUES (3, ';x\\'); SELECT 1 / (id - 3) FROM t; DELETE FROM t"))
        .isEqualTo(ComparedDatabase.ERROR);
    assertThat(database.answer("SELECT s FROM t WHERE id = 3; -- the end")).isEqualTo("';x\\'");
  }

  @Test
  void aChainOfManyJoinsIsPlannedInAnyOrder() {
    List<String> tables = new ArrayList<>(IntStream.range(0, 64).mapToObj(i -> "t t" + i).toList());
    Collections.shuffle(tables, new Random(Seeds.seed()));
    String links =
        IntStream.range(0, 63)
            .mapToObj(i -> " AND t%s.id = t%s.id".formatted(i, i + 1))
            .collect(Collectors.joining());
    assertThat(
            database.answer(
                "SELECT t63.s FROM " + String.join(", ", tables) + " WHERE t0.price = 2" + links))
        .isEqualTo("'b'");
  }
}
