package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.PostgresPeer;
import io.coppice.language.type.DataType.DateTime64Type;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.duckdb.DuckDBArray;
import org.duckdb.DuckDBResultSet;
import org.duckdb.JsonNode;

/** A new database whose answers have one text for all products. */
final class ComparedDatabase implements AutoCloseable {
  static final String ERROR = "error";

  private static final MathContext FLOAT_DIGITS = new MathContext(6);
  private static final MathContext DIGITS = new MathContext(12);

  final Connection connection;
  private SQLException lastError;

  private final boolean isCoppice;

  private ComparedDatabase(String url) throws SQLException {
    this(DriverManager.getConnection(url));
  }

  private ComparedDatabase(Connection connection) {
    this.connection = connection;
    this.isCoppice = connection instanceof CoppiceConnection;
  }

  static ComparedDatabase coppice() throws SQLException {
    return new ComparedDatabase("jdbc:coppice:?standard_sql=true");
  }

  /** The zone of a server is that of its profile {@code default}, in which its users begin. */
  static ComparedDatabase coppice(String serverZone) throws SQLException {
    String url = "jdbc:coppice:temp:" + UUID.randomUUID();
    try (ComparedDatabase administrator = new ComparedDatabase(url)) {
      administrator.run(
          "CREATE SETTINGS PROFILE OR REPLACE default SETTINGS session_timezone = '%s'"
              .formatted(serverZone));
      administrator.runAll(List.of("CREATE USER tester", "GRANT ALL ON *.* TO tester"));
      try (ComparedDatabase fresh = new ComparedDatabase(url + "?user=tester")) {
        assertThat(fresh.answer("SELECT timezone()")).isEqualTo("'" + serverZone + "'");
      }
      return new ComparedDatabase(url + "?user=tester&standard_sql=true");
    }
  }

  static ComparedDatabase duckDb() throws SQLException {
    ComparedDatabase database = new ComparedDatabase("jdbc:duckdb:");
    database.run("SET threads = 1");
    return database;
  }

  static ComparedDatabase postgres(PostgresPeer peer) throws SQLException {
    return new ComparedDatabase(peer.connect());
  }

  static ComparedDatabase h2() throws SQLException {
    return new ComparedDatabase("jdbc:h2:mem:;DEFAULT_NULL_ORDERING=LAST");
  }

  void run(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  void runAll(List<String> statements) throws SQLException {
    for (String sql : statements) {
      run(sql);
    }
  }

  void setZone(String zone) throws SQLException {
    run((isCoppice ? "SET session_timezone = '" : "SET TIME ZONE '") + zone + "'");
  }

  /** The error of the last answer that was {@link #ERROR}. */
  SQLException lastError() {
    return lastError;
  }

  void noteError(SQLException error) {
    lastError = error;
  }

  /**
   * The rows of a query, the count of a change, or {@link #ERROR}. Rows are sorted unless the
   * statement ends in an ORDER BY.
   */
  String answer(String sql) {
    try (Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return sql.matches("(?is)(INSERT|UPDATE|DELETE|MERGE).*")
            ? statement.getUpdateCount() + " changed"
            : "done";
      }
      List<String> rows = new ArrayList<>();
      try (ResultSet result = statement.getResultSet()) {
        while (result.next()) {
          List<String> values = new ArrayList<>();
          for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
            values.add(text(value(result, i)));
          }
          rows.add(String.join(", ", values));
        }
      }
      if (!sql.matches("(?is).*ORDER BY [^)]*")) {
        Collections.sort(rows);
      }
      return rows.isEmpty() ? "no rows" : String.join("; ", rows);
    } catch (SQLException e) {
      lastError = e;
      return ERROR;
    }
  }

  /** A time of day keeps its fraction, and no time passes through the zone of the JVM. */
  private Object value(ResultSet result, int column) throws SQLException {
    String name = result.getMetaData().getColumnTypeName(column);
    return switch (result.getMetaData().getColumnType(column)) {
      case Types.TIME -> result.getObject(column, LocalTime.class);
      case Types.DATE -> result.getObject(column, LocalDate.class);
      case Types.TIMESTAMP_WITH_TIMEZONE ->
          result instanceof DuckDBResultSet
              ? instantOfDuckDb(result, column)
              : result.getObject(column, OffsetDateTime.class);
      case Types.TIMESTAMP ->
          (isCoppice ? !name.contains(DateTime64Type.NO_ZONE) : name.equals("timestamptz"))
              ? result.getObject(column, OffsetDateTime.class)
              : result.getObject(column, LocalDateTime.class);
      default -> result.getObject(column);
    };
  }

  /** DuckDB's driver takes the wrong offset where the JVM's zone changes its clocks. */
  private static Instant instantOfDuckDb(ResultSet result, int column) throws SQLException {
    return result.getObject(column) == null
        ? null
        : Instant.EPOCH.plus(result.getLong(column), ChronoUnit.MICROS);
  }

  private static String text(Object value) throws SQLException {
    if (value instanceof DuckDBArray array
        && array.getBaseTypeName().equals("TIMESTAMP_WITH_TIME_ZONE")) {
      List<String> elements = new ArrayList<>();
      try (ResultSet rows = array.getResultSet()) {
        while (rows.next()) {
          elements.add(text(instantOfDuckDb(rows, 2)));
        }
      }
      return elements.toString();
    } else if (value instanceof java.sql.Array array) {
      return text(array.getArray());
    } else if (value instanceof List<?> list) {
      return text(list.toArray());
    } else if (value instanceof Object[] array) {
      List<String> elements = new ArrayList<>();
      for (Object element : array) {
        elements.add(text(element));
      }
      return elements.toString();
    } else if (value instanceof JsonNode json) {
      return text(json.toString());
    } else if (value instanceof Duration ofDay) {
      return LocalTime.MIDNIGHT.plus(ofDay).toString();
    } else if (value instanceof java.sql.Blob blob) {
      return text(blob.length() == 0 ? new byte[0] : blob.getBytes(1, (int) blob.length()));
    } else if (value instanceof byte[] bytes) {
      return text(new String(bytes, StandardCharsets.UTF_8));
    } else if (value instanceof OffsetDateTime time) {
      return time.toInstant().toString();
    } else if (value instanceof java.sql.Timestamp time) {
      return time.toLocalDateTime().toString();
    } else if (value instanceof java.sql.Time time) {
      return time.toLocalTime().toString();
    } else if (value instanceof Number number && Double.isFinite(number.doubleValue())) {
      BigDecimal exact = new BigDecimal(number.toString());
      return (value instanceof Float
              ? exact.round(FLOAT_DIGITS)
              : value instanceof Double ? exact.round(DIGITS) : exact)
          .stripTrailingZeros()
          .toPlainString();
    }
    return value instanceof String text
        ? "'" + text.replaceAll("\\p{Cs}", "\uFFFD") + "'"
        : value == null ? "NULL" : value.toString();
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
