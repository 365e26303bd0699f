package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.coppice.engine.Engine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Date;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.core.simple.SimpleJdbcInsert;
import org.springframework.jdbc.support.rowset.SqlRowSet;
import sqlline.SqlLine;

/** Programs that were written for other databases use the driver with their defaults. */
class ClientsTest {
  private static final String CREATE =
      "CREATE TABLE flights (id UInt64, origin LowCardinality(String), delay Nullable(UInt8),"
          + " day Date, left_at DateTime64(3)) ENGINE = MergeTree ORDER BY id";

  @TempDir Path directory;

  record Flight(long id, String origin, Integer delay, LocalDate day, Instant leftAt) {}

  private HikariDataSource pool() {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl("jdbc:coppice:" + directory);
    return new HikariDataSource(config);
  }

  @Test
  void springWritesAndReadsThroughHikari() {
    LocalDate day = LocalDate.of(2024, 10, 27);
    Instant at = Instant.parse("2024-10-27T01:30:00.250Z");
    try (HikariDataSource pool = pool()) {
      JdbcTemplate jdbc = new JdbcTemplate(pool);
      jdbc.execute(CREATE);
      String insert = "INSERT INTO flights VALUES (?, ?, ?, ?, ?)";
      assertThat(
              jdbc.batchUpdate(
                  insert,
                  List.of(
                      new Object[] {1, "SFO", 200, day, at},
                      new Object[] {2, "JFK", null, Date.valueOf(day), Timestamp.from(at)})))
          .containsExactly(1, 1);
      new SimpleJdbcInsert(jdbc)
          .withTableName("flights")
          .execute(Map.of("id", 3, "origin", "LAX", "delay", 0, "day", day, "left_at", at));
      assertThat(
              jdbc.query(
                  "SELECT * FROM flights WHERE id < ? ORDER BY id",
                  new DataClassRowMapper<>(Flight.class),
                  3))
          .containsExactly(new Flight(1, "SFO", 200, day, at), new Flight(2, "JFK", null, day, at));
      assertThat(jdbc.queryForObject("SELECT count() FROM flights", Integer.class)).isEqualTo(3);
      assertThat(
              new NamedParameterJdbcTemplate(jdbc)
                  .queryForList(
                      "SELECT origin FROM flights WHERE id IN (:ids) ORDER BY id",
                      Map.of("ids", List.of(1, 3)),
                      String.class))
          .containsExactly("SFO", "LAX");
      assertThat(
              JdbcClient.create(jdbc)
                  .sql("SELECT * FROM flights WHERE origin = :origin")
                  .param("origin", "LAX")
                  .query(Flight.class)
                  .single())
          .isEqualTo(new Flight(3, "LAX", 0, day, at));
      SqlRowSet cached = jdbc.queryForRowSet("SELECT * FROM flights ORDER BY id");
      assertThat(cached.last()).isTrue();
      assertThat(cached.getTimestamp("left_at")).isEqualTo(Timestamp.from(at));
      assertThatThrownBy(() -> jdbc.queryForList("SELECT none FROM flights"))
          .isInstanceOf(BadSqlGrammarException.class);
      assertThatThrownBy(() -> jdbc.update(insert, 4, "SFO", 256, day, at))
          .isInstanceOf(DataIntegrityViolationException.class);
    }
    Engine.open(directory).close(); // the pool has let go of the directory
  }

  @Test
  void threadsShareAPool() {
    try (HikariDataSource pool = pool()) {
      JdbcTemplate jdbc = new JdbcTemplate(pool);
      jdbc.execute(CREATE);
      IntStream.range(0, 20)
          .parallel()
          .forEach(
              id -> {
                jdbc.update("INSERT INTO flights (id) VALUES (?)", id);
                assertThat(
                        jdbc.queryForObject("SELECT id FROM flights WHERE id = ?", int.class, id))
                    .isEqualTo(id);
              });
      assertThat(jdbc.queryForObject("SELECT count() FROM flights", long.class)).isEqualTo(20);
    }
  }

  @Test
  @Tag("extended")
  void sqllineRunsAScript() throws IOException {
    Path script =
        Files.writeString(
            directory.resolve("script.sql"),
            CREATE
                + """
                ;
                INSERT INTO flights VALUES (18446744073709551615, 'SFO', 200, '2024-01-02', 0);
                SELECT id, origin, delay, day, [1, 2] AS gates FROM flights;
                !tables
                !columns flights
                !indexes flights
                !primarykeys flights
                !typeinfo
                !dbinfo
                """);
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    SqlLine sqlline = new SqlLine();
    sqlline.setOutputStream(printed);
    sqlline.setErrorStream(printed);
    String[] arguments = {
      "-u",
      "jdbc:coppice:",
      "-n",
      "",
      "-p",
      "",
      "--outputformat=csv",
      "--run=" + script,
      "--historyFile=" + directory.resolve("history")
    };
    SqlLine.Status status = sqlline.begin(arguments, InputStream.nullInputStream(), false);
    assertThat(printed.toString(StandardCharsets.UTF_8))
        .contains("'18446744073709551615','SFO','200','2024-01-02','[1,2]'")
        .contains("'default','flights','TABLE'")
        .contains("'flights','left_at','93','DateTime64(3)'")
        .doesNotContain("Error:", "Exception");
    assertThat(status).isEqualTo(SqlLine.Status.OK);
  }
}
