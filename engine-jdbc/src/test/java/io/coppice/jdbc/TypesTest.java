package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.fixtures.EdgeValues;
import java.io.ByteArrayInputStream;
import java.sql.Connection;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Values go in and come out unchanged, whatever the zones of the JVM, session and column are. */
class TypesTest {
  private final TimeZone zoneBefore = TimeZone.getDefault();
  private Connection connection;
  private Statement statement;

  @BeforeEach
  void open() throws SQLException {
    connection = DriverManager.getConnection("jdbc:coppice:?session_timezone=America/New_York");
    statement = connection.createStatement();
  }

  @AfterEach
  void close() throws SQLException {
    TimeZone.setDefault(zoneBefore);
    connection.close();
  }

  private ResultSet row(String sql) throws SQLException {
    ResultSet row = statement.executeQuery(sql);
    assertThat(row.next()).isTrue();
    return row;
  }

  private PreparedStatement insert(String table, int columns) throws SQLException {
    statement.execute(EdgeValues.createTable(table));
    return connection.prepareStatement(
        "INSERT INTO " + table + " VALUES (?" + ", ?".repeat(columns - 1) + ")");
  }

  private void assertHolds(String table, List<List<Object>> rows) throws SQLException {
    ResultSet read = statement.executeQuery("SELECT * FROM " + table + " ORDER BY id");
    for (List<Object> row : rows) {
      assertThat(read.next()).isTrue();
      for (int i = 0; i < row.size(); i++) {
        Object value = row.get(i);
        Class<?> type =
            value instanceof List<?>
                ? List.class
                : value instanceof Map<?, ?>
                    ? Map.class
                    : value == null ? String.class : value.getClass();
        assertThat((Object) read.getObject(i + 1, type))
            .as(read.getMetaData().getColumnTypeName(i + 1))
            .isEqualTo(value);
        assertThat(read.wasNull()).isEqualTo(value == null);
      }
    }
    assertThat(read.next()).isFalse();
  }

  /** Sao Paulo has days without a midnight, and Lord Howe moves its clocks by half an hour. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"Europe/Berlin", "America/Sao_Paulo", "Australia/Lord_Howe"})
  void everyTypeKeepsItsEdgeValuesAlsoThroughTheClassesOfJdbc(String zone) throws SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
    List<List<Object>> rows = EdgeValues.rows(6);
    int columns = rows.get(0).size();
    PreparedStatement insert = insert("t", columns);
    for (List<Object> row : rows) {
      for (int i = 0; i < columns; i++) {
        insert.setObject(i + 1, row.get(i));
      }
      insert.addBatch();
    }
    assertThat(insert.executeBatch()).containsExactly(1, 1, 1, 1, 1, 1);
    assertHolds("t", rows);

    PreparedStatement copy = insert("copy", columns);
    ResultSet read = statement.executeQuery("SELECT * FROM t");
    while (read.next()) {
      for (int i = 1; i <= columns; i++) {
        Object value = read.getObject(i);
        assertThat(read.getString(i) == null).isEqualTo(value == null);
        if (value != null) {
          assertThat(value).isInstanceOf(classNamed(read.getMetaData().getColumnClassName(i)));
        }
        copy.setObject(i, value, read.getMetaData().getColumnType(i));
      }
      assertThat(copy.executeUpdate()).isEqualTo(1);
    }
    assertHolds("copy", rows);
  }

  private static Class<?> classNamed(String name) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void unsignedValuesAreRightOrRefused() throws SQLException {
    ResultSet row = row("SELECT toUInt8(200), toUInt32(4294967295), 18446744073709551615, NULL");
    assertThat(row.getInt(1)).isEqualTo(200);
    assertThat(row.getLong(2)).isEqualTo(4_294_967_295L);
    assertThat(row.getBigDecimal(3)).isEqualTo("18446744073709551615");
    assertThat(row.getDouble(3)).isEqualTo(0x1p64);
    assertThatThrownBy(() -> row.getByte(1)).isInstanceOf(SQLDataException.class);
    assertThatThrownBy(() -> row.getInt(2)).isInstanceOf(SQLDataException.class);
    assertThatThrownBy(() -> row.getLong(3)).isInstanceOf(SQLDataException.class);
    assertThat(row.getInt(4)).isZero();
    assertThat(row.wasNull()).isTrue();
  }

  @Test
  void aCalendarMovesDaysButNoInstants() throws SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone("America/Sao_Paulo"));
    Calendar tokyo = Calendar.getInstance(TimeZone.getTimeZone("Asia/Tokyo"), Locale.ROOT);
    Instant second = Instant.parse("2024-11-03T06:30:00Z"); // 01:30 comes twice in New York
    PreparedStatement select = connection.prepareStatement("SELECT ?, ?, ?, ?");
    select.setTimestamp(1, Timestamp.from(second), tokyo);
    select.setDate(2, Date.valueOf("2018-11-04")); // it has no midnight
    select.setDate(3, new Date(Instant.parse("2024-01-01T20:00:00Z").toEpochMilli()), tokyo);
    select.setTime(4, Time.valueOf("13:14:15"));
    ResultSet row = select.executeQuery();
    assertThat(row.next()).isTrue();
    assertThat(row.getTimestamp(1, tokyo).toInstant()).isEqualTo(second);
    assertThat(row.getString(1)).isEqualTo("2024-11-03 01:30:00");
    assertThat(row.getObject(1, OffsetDateTime.class)).hasToString("2024-11-03T01:30-05:00");
    assertThat(row.getDate(2).toLocalDate()).hasToString("2018-11-04");
    assertThat(row.getString(3)).isEqualTo("2024-01-02");
    assertThat(row.getTimestamp(3, tokyo).toInstant()).hasToString("2024-01-01T15:00:00Z");
    assertThat(row.getTime(4).toLocalTime()).hasToString("13:14:15");
  }

  @Test
  void bytesStreamsAndArraysGoInAndOut() throws SQLException {
    byte[] bytes = {0, -1, -61};
    PreparedStatement select = connection.prepareStatement("SELECT ?, ?, ?, ? AS Numbers");
    select.setBytes(1, bytes);
    select.setBinaryStream(2, new ByteArrayInputStream(bytes), 2);
    select.setCharacterStream(3, new java.io.StringReader("ä".repeat(9000)));
    select.setArray(4, connection.createArrayOf("INTEGER", new Object[] {1, 200}));
    ResultSet row = select.executeQuery();
    assertThat(row.next()).isTrue();
    assertThat(row.getBytes(1)).isEqualTo(bytes);
    assertThat(row.getBytes(2)).containsExactly(0, -1);
    assertThat(row.getString(3)).isEqualTo("ä".repeat(9000));
    assertThat(row.getObject("numbers", int[].class)).containsExactly(1, 200);
    assertThat(row.getArray(4).getArray()).isEqualTo(new Short[] {1, 200});
    ResultSet elements = row.getArray(4).getResultSet(2, 5);
    assertThat(elements.next()).isTrue();
    assertThat(List.of(elements.getInt(1), elements.getInt(2))).containsExactly(2, 200);
  }
}
