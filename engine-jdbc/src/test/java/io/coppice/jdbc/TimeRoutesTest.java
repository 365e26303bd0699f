package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.InputTable;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.GregorianCalendar;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.TimeStampVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.ipc.ArrowStreamWriter;
import org.apache.arrow.vector.types.TimeUnit;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Writes each kind of time by every route, and reads it by every other. The session is in the JVM's
 * zone. Regression: outside UTC, files, Arrow and the appender moved times by the zone's offset.
 */
@Tag("extended")
class TimeRoutesTest {
  private static final DateTimeFormatter TEXT =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSS", Locale.ROOT);
  private static final ZoneId OTHER_ZONE = ZoneId.of("Pacific/Chatham");

  /** In winter and in summer, before 1970, and just after the clocks of a zone have changed. */
  private static final List<String> TIMES =
      List.of(
          "2026-01-15T10:00:00",
          "2026-07-15T23:59:59.999999",
          "1958-04-09T06:00:00.25",
          "2025-03-09T03:00:00",
          "2025-10-05T02:30:00");

  private interface Writer {
    void write(int id, ZonedDateTime time) throws SQLException, IOException;
  }

  /** Gives the time of each row, in the order of the ids. */
  private interface Reader {
    List<ZonedDateTime> read() throws SQLException, IOException;
  }

  private interface Getter {
    ZonedDateTime get(ResultSet row) throws SQLException;
  }

  @TempDir Path directory;
  private ZoneId zone;
  private String type;
  private boolean local;
  private Connection standard;
  private Connection plain;
  private Connection duckDb;
  private Engine engine;
  private int files;

  @ParameterizedTest
  @CsvSource({
    "America/Los_Angeles, TIMESTAMP",
    "America/Los_Angeles, TIMESTAMP WITH TIME ZONE",
    "Australia/Lord_Howe, TIMESTAMP",
    "Australia/Lord_Howe, TIMESTAMP WITH TIME ZONE",
    "Asia/Kathmandu, TIMESTAMP",
    "Asia/Kathmandu, TIMESTAMP WITH TIME ZONE"
  })
  void noValueMoves(String zoneName, String columnType) throws SQLException, IOException {
    zone = ZoneId.of(zoneName);
    type = columnType;
    local = type.equals("TIMESTAMP");
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
    String url = "jdbc:coppice:" + directory.resolve("data");
    try (Connection one = DriverManager.getConnection(url + "?standard_sql=true");
        Connection two = DriverManager.getConnection(url + "?jvm_timezone=true");
        Connection three = DriverManager.getConnection("jdbc:duckdb:")) {
      standard = one;
      plain = two;
      duckDb = three;
      engine = one.unwrap(Engine.class);
      run(standard, "CREATE TABLE t (id INTEGER PRIMARY KEY, at " + type + ")");
      run(standard, "CREATE VIEW v AS SELECT id, CAST(at AS TIMESTAMP) AS at FROM t");
      for (String copy : List.of("TIMESTAMP", "TIMESTAMPTZ")) {
        run(standard, "CREATE TABLE fed_%s (id INTEGER, at %1$s)".formatted(copy));
        run(
            standard,
            "CREATE MATERIALIZED VIEW to_%s TO fed_%1$s AS SELECT * FROM t".formatted(copy));
      }
      List<String> routes = new ArrayList<>();
      List<ZonedDateTime> written = new ArrayList<>();
      for (Map.Entry<String, Writer> writer : writers().entrySet()) {
        for (String text : TIMES) {
          ZonedDateTime time = LocalDateTime.parse(text).atZone(zone);
          writer.getValue().write(written.size(), time);
          routes.add(writer.getKey());
          written.add(time);
        }
      }
      List<String> moved = new ArrayList<>();
      for (Map.Entry<String, Reader> reader : readers().entrySet()) {
        List<ZonedDateTime> read = reader.getValue().read();
        assertThat(read).as(reader.getKey()).hasSameSizeAs(written);
        for (int id = 0; id < read.size(); id++) {
          if (!read.get(id).isEqual(written.get(id))) {
            moved.add(
                "%s, read by %s: %s became %s"
                    .formatted(routes.get(id), reader.getKey(), written.get(id), read.get(id)));
          }
        }
      }
      assertThat(moved).isEmpty();
      requireFound(routes.size() / TIMES.size());
    }
  }

  /** Regression: a text became an instant, so a time that the clocks skip moved by an hour. */
  @ParameterizedTest
  @CsvSource({
    "America/Los_Angeles, 2026-03-08 02:30:00",
    "America/Los_Angeles, 2026-11-01 01:30:00.25",
    "Australia/Lord_Howe, 2025-10-05 02:15:00.000001",
    "Asia/Kolkata, 1942-09-01 00:30:00"
  })
  void aTextWithoutAnOffsetHasNoZone(String zoneName, String text)
      throws SQLException, IOException {
    zone = ZoneId.of(zoneName);
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
    Getter asInUtc = row -> row.getObject(1, LocalDateTime.class).atZone(ZoneOffset.UTC);
    ZonedDateTime time = LocalDateTime.parse(text.replace(' ', 'T')).atZone(ZoneOffset.UTC);
    try (Connection one = DriverManager.getConnection("jdbc:coppice:temp:?standard_sql=true")) {
      standard = one;
      int digits = time.toLocalTime().get(ChronoField.NANO_OF_SECOND) == 0 ? 0 : 6;
      run(one, "CREATE TABLE t (id INTEGER, at TIMESTAMP(" + digits + "))");
      insert(one, 1, "'" + text + "'");
      for (String format : List.of("csv", "tsv", "jsonl", "json", "parquet", "arrow")) {
        String file = export(format);
        run(one, "INSERT INTO t SELECT * FROM file(" + file + ") LIMIT 1");
        assertThat(rows(one, "at", "file(" + file + ") f (id, at)", asInUtc)).containsOnly(time);
        assertThat(rows(one, "at", "t", asInUtc)).as(format).containsOnly(time);
      }

      run(one, "SET date_time_output_format = 'iso'");
      assertThat(rows(one, "at", "file(" + export("csv") + ") f (id, at)", asInUtc))
          .containsOnly(time);

      // As an instant, the text is the same in a literal and in a file.
      run(one, "CREATE TABLE instants (id INTEGER, at TIMESTAMPTZ)");
      run(one, "INSERT INTO instants VALUES (1, '" + text + "')");
      String plainText = quoted(Files.writeString(file("csv"), "2," + text + "\n"));
      run(one, "INSERT INTO instants FROM INFILE " + plainText);
      run(one, "INSERT INTO instants SELECT * FROM file(" + plainText + ")");
      assertThat(rows(one, "at", "instants", row -> row.getObject(1, Instant.class).atZone(zone)))
          .containsOnly(time.toLocalDateTime().atZone(zone).withLaterOffsetAtOverlap());

      // One offset makes a column of instants. Behind the sample, it is refused.
      run(one, "SET input_format_max_rows_to_read_for_schema_inference = 100000");
      String mixed =
          quoted(
              Files.writeString(
                  file("csv"), ("1," + text + "\n").repeat(60_000) + "2," + text + "-03\n"));
      String table = "file(" + mixed + ") f (id, at)";
      assertThat(
              rows(
                  one,
                  "at",
                  table + " WHERE id = 2",
                  row -> row.getObject(1, Instant.class).atZone(ZoneOffset.UTC)))
          .containsOnly(time.plusHours(3));
      run(one, "SET input_format_max_rows_to_read_for_schema_inference = 3");
      assertThatThrownBy(() -> rows(one, "at", table, asInUtc))
          .hasMessageContaining("inferred from a sample");
    }
  }

  // Writing

  private Map<String, Function<ZonedDateTime, Object>> javaValues() {
    return Map.of(
        "LocalDateTime", ZonedDateTime::toLocalDateTime,
        "Instant", ZonedDateTime::toInstant,
        "OffsetDateTime", time -> time.toInstant().atOffset(ZoneOffset.ofHours(-3)),
        "ZonedDateTime", time -> time,
        "Timestamp", time -> Timestamp.from(time.toInstant()));
  }

  @SuppressWarnings("ReferenceEquality")
  private Map<String, Writer> writers() {
    Map<String, Writer> all = new LinkedHashMap<>();
    all.put("a text", (id, time) -> insert(standard, id, "'" + TEXT.format(time) + "'"));
    all.put(
        "a literal", (id, time) -> insert(standard, id, "TIMESTAMP '" + TEXT.format(time) + "'"));
    all.put("an instant", (id, time) -> insert(standard, id, instant(time)));
    all.put(
        "an instant without standard_sql",
        (id, time) -> insert(plain, id, "fromUnixTimestamp64Micro(" + micros(time) + ")"));
    for (Map.Entry<String, Function<ZonedDateTime, Object>> value : javaValues().entrySet()) {
      Function<ZonedDateTime, Object> of = value.getValue();
      for (Connection connection : List.of(standard, plain)) {
        String name = value.getKey() + (connection == plain ? " without standard_sql" : "");
        all.put(
            "VALUES with " + name,
            (id, time) -> run(connection, "INSERT INTO t VALUES (?, ?)", id, of.apply(time)));
        all.put(
            "INSERT SELECT with " + name,
            (id, time) -> run(connection, "INSERT INTO t SELECT ?, ?", id, of.apply(time)));
      }
      // An appender takes a LocalDateTime for an instant in UTC, unless its settings name a zone.
      if (!value.getKey().equals("Timestamp") && (local || !value.getKey().startsWith("Local"))) {
        all.put("an appender with " + value.getKey(), (id, time) -> append(id, of.apply(time)));
      }
    }
    all.put("a Calendar", this::insertWithCalendar);
    all.put(
        "CSV",
        (id, time) -> load(Files.writeString(file("csv"), id + "," + TEXT.format(time) + "\n")));
    for (boolean naive : List.of(true, false)) {
      String kind = naive ? " without a zone" : " in UTC";
      all.put("Parquet" + kind, (id, time) -> load(parquet(id, time, naive)));
      all.put("a query of Parquet" + kind, (id, time) -> select(parquet(id, time, naive)));
      all.put("an Arrow file" + kind, (id, time) -> load(arrowFile(id, time, naive)));
      all.put("a query of an Arrow file" + kind, (id, time) -> select(arrowFile(id, time, naive)));
      all.put("a query of Arrow vectors" + kind, (id, time) -> selectVectors(id, time, naive));
      if (local || !naive) {
        all.put("Arrow vectors" + kind, (id, time) -> insertVectors(id, time, naive));
      }
    }
    return all;
  }

  private static void run(Connection connection, String sql, Object... values) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, values[i]);
      }
      statement.execute();
    }
  }

  private static void insert(Connection connection, int id, String value) throws SQLException {
    run(connection, "INSERT INTO t VALUES (" + id + ", " + value + ")");
  }

  private static String instant(ZonedDateTime time) {
    return "CAST('"
        + TEXT.format(time.withZoneSameInstant(ZoneOffset.UTC))
        + "+00' AS TIMESTAMPTZ)";
  }

  private static long micros(ZonedDateTime time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time.toInstant());
  }

  /** A Calendar says in which zone a Timestamp shows a time without one. */
  private void insertWithCalendar(int id, ZonedDateTime time) throws SQLException {
    try (PreparedStatement insert = standard.prepareStatement("INSERT INTO t VALUES (?, ?)")) {
      insert.setInt(1, id);
      Instant shown = (local ? time.withZoneSameLocal(OTHER_ZONE) : time).toInstant();
      insert.setTimestamp(2, Timestamp.from(shown), calendar());
      insert.execute();
    }
  }

  private static Calendar calendar() {
    return new GregorianCalendar(TimeZone.getTimeZone(OTHER_ZONE), Locale.ROOT);
  }

  private void append(int id, Object value) throws IOException {
    try (Appender appender = engine.table("t").appender()) {
      appender.append(id, value);
    }
  }

  private Path file(String suffix) {
    return directory.resolve(files++ + "." + suffix);
  }

  private static String quoted(Path file) {
    return "'" + file.toString().replace('\\', '/') + "'";
  }

  private void load(Path file) throws SQLException {
    run(standard, "INSERT INTO t FROM INFILE " + quoted(file));
  }

  private void select(Path file) throws SQLException {
    run(standard, "INSERT INTO t SELECT * FROM file(" + quoted(file) + ")");
  }

  private Path parquet(int id, ZonedDateTime time, boolean naive) throws SQLException {
    Path file = file("parquet");
    String value = naive ? "TIMESTAMP '" + TEXT.format(time) + "'" : instant(time);
    run(duckDb, "COPY (SELECT %s AS id, %s AS \"at\") TO %s".formatted(id, value, quoted(file)));
    return file;
  }

  private VectorSchemaRoot vectors(int id, ZonedDateTime time, boolean naive) {
    ArrowType arrow = new ArrowType.Timestamp(TimeUnit.MICROSECOND, naive ? null : "UTC");
    Schema schema =
        new Schema(
            List.of(
                Field.notNullable("id", new ArrowType.Int(32, true)), Field.nullable("at", arrow)));
    VectorSchemaRoot root = VectorSchemaRoot.create(schema, engine.allocator());
    ((IntVector) root.getVector(0)).setSafe(0, id);
    ((TimeStampVector) root.getVector(1))
        .setSafe(0, micros(naive ? time.withZoneSameLocal(ZoneOffset.UTC) : time));
    root.setRowCount(1);
    return root;
  }

  private Path arrowFile(int id, ZonedDateTime time, boolean naive) throws IOException {
    Path file = file("arrows");
    try (VectorSchemaRoot root = vectors(id, time, naive);
        ArrowStreamWriter writer = new ArrowStreamWriter(root, null, Files.newOutputStream(file))) {
      writer.writeBatch();
    }
    return file;
  }

  private void insertVectors(int id, ZonedDateTime time, boolean naive) throws IOException {
    try (VectorSchemaRoot root = vectors(id, time, naive)) {
      engine.table("t").insert(root);
    }
  }

  private void selectVectors(int id, ZonedDateTime time, boolean naive) throws SQLException {
    try (VectorSchemaRoot root = vectors(id, time, naive)) {
      standard.unwrap(Session.class).input("given", InputTable.ofArrow(root));
      run(standard, "INSERT INTO t SELECT * FROM given");
    }
  }

  // Reading

  private Map<String, Reader> readers() {
    Map<String, Getter> getters = new LinkedHashMap<>();
    getters.put("getString", row -> ofText(row.getString(1)));
    getters.put("LocalDateTime", row -> row.getObject(1, LocalDateTime.class).atZone(zone));
    getters.put("Instant", row -> row.getObject(1, Instant.class).atZone(zone));
    getters.put("OffsetDateTime", row -> row.getObject(1, OffsetDateTime.class).toZonedDateTime());
    getters.put("getTimestamp", row -> row.getTimestamp(1).toInstant().atZone(zone));
    getters.put(
        "a Calendar",
        row -> {
          ZonedDateTime shown = row.getTimestamp(1, calendar()).toInstant().atZone(OTHER_ZONE);
          return local ? shown.withZoneSameLocal(zone) : shown;
        });
    Map<String, Reader> all = new LinkedHashMap<>();
    getters.forEach(
        (name, getter) -> {
          all.put(name, () -> rows(standard, "at", "t", getter));
          all.put(name + " without standard_sql", () -> rows(plain, "at", "t", getter));
        });
    Getter instants = getters.get("Instant");
    for (String table : List.of("v", "fed_TIMESTAMP", "fed_TIMESTAMPTZ")) {
      all.put(table, () -> rows(standard, "at", table, instants));
    }
    all.put("a CAST", () -> rows(standard, "CAST(at AS TIMESTAMPTZ)", "t", instants));
    all.put("Arrow", this::readArrow);
    all.put("a scan", this::scan);
    for (String format : List.of("parquet", "arrow", "native", "csv")) {
      all.put(
          format,
          () ->
              rows(
                  standard,
                  "c2",
                  "(SELECT * FROM file(" + export(format) + ")) f (id, c2)",
                  instants));
    }
    all.put("DuckDB", this::readInDuckDb);
    return all;
  }

  private ZonedDateTime ofText(String text) {
    return LocalDateTime.parse(text.replace(' ', 'T')).atZone(zone);
  }

  private static List<ZonedDateTime> rows(
      Connection connection, String item, String table, Getter getter) throws SQLException {
    List<ZonedDateTime> times = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet rows =
            statement.executeQuery("SELECT " + item + " FROM " + table + " ORDER BY id")) {
      while (rows.next()) {
        times.add(getter.get(rows));
      }
    }
    return times;
  }

  private String export(String format) throws SQLException {
    String file = quoted(file(format));
    run(standard, "INSERT INTO FUNCTION file(" + file + ") SELECT * FROM t");
    return file;
  }

  private List<ZonedDateTime> readInDuckDb() throws SQLException {
    return rows(
        duckDb,
        "epoch_us(\"at\"), typeof(\"at\")",
        export("parquet"),
        row -> {
          assertThat(row.getString(2)).isEqualTo(type);
          return ofTicks(row.getLong(1));
        });
  }

  private ZonedDateTime ofTicks(long micros) {
    ZonedDateTime inUtc = Instant.EPOCH.plus(micros, ChronoUnit.MICROS).atZone(ZoneOffset.UTC);
    return local ? inUtc.withZoneSameLocal(zone) : inUtc;
  }

  private List<ZonedDateTime> readArrow() throws SQLException, IOException {
    List<ZonedDateTime> times = new ArrayList<>();
    try (Statement statement = standard.createStatement();
        ResultSet rows = statement.executeQuery("SELECT at FROM t ORDER BY id")) {
      ArrowReader reader = rows.unwrap(ArrowReader.class);
      while (reader.loadNextBatch()) {
        TimeStampVector vector = (TimeStampVector) reader.getVectorSchemaRoot().getVector(0);
        assertThat(((ArrowType.Timestamp) vector.getField().getType()).getTimezone())
            .isEqualTo(local ? null : "UTC");
        for (int row = 0; row < vector.getValueCount(); row++) {
          times.add(ofTicks(vector.get(row)));
        }
      }
    }
    return times;
  }

  private List<ZonedDateTime> scan() throws IOException {
    Map<Integer, ZonedDateTime> times = new TreeMap<>();
    try (BatchStream batches = engine.table("t").scan().open(engine.allocator());
        RowCursor rows = RowCursor.of(batches)) {
      while (rows.next()) {
        assertThat(rows.get(1, Object.class))
            .isInstanceOf(local ? LocalDateTime.class : Instant.class);
        times.put(rows.get(0, Integer.class), rows.get(1, Instant.class).atZone(zone));
      }
    }
    return List.copyOf(times.values());
  }

  /** A parameter of each class finds the rows that any route has written, and changes them. */
  @SuppressWarnings("ReferenceEquality")
  private void requireFound(int copies) throws SQLException {
    ZonedDateTime time = LocalDateTime.parse(TIMES.get(0)).atZone(zone);
    for (Connection connection : List.of(standard, plain)) {
      for (Map.Entry<String, Function<ZonedDateTime, Object>> value : javaValues().entrySet()) {
        Object given = value.getValue().apply(time);
        run(connection, "UPDATE t SET at = ? WHERE at = ?", given, given);
        for (String condition : List.of("at = ?", "at IN (?)", "at >= ? AND at < '2026-01-16'")) {
          try (PreparedStatement count =
              connection.prepareStatement("SELECT count(*) FROM t WHERE " + condition)) {
            count.setObject(1, given);
            ResultSet rows = count.executeQuery();
            assertThat(rows.next()).isTrue();
            assertThat(rows.getInt(1))
                .as(
                    "%s with %s, standard_sql: %s",
                    condition, value.getKey(), connection == standard)
                .isEqualTo(copies);
          }
        }
      }
    }
  }
}
