package io.coppice.architecture;

import static io.coppice.fixtures.TypeSample.ROWS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.calcite.CoppiceSchema;
import io.coppice.calcite.FineTimes;
import io.coppice.engine.Appender;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.TypeSample;
import io.coppice.function.JavaFunction;
import io.coppice.language.parse.Parser;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.InputTable;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.calcite.jdbc.CalciteConnection;

/**
 * The routes of {@link TypeContractTest}. Each takes samples through one part of the engine, and
 * returns a column of Java values for each sample.
 */
final class TypeRoutes implements AutoCloseable {
  private static final String UNSORTED = "MergeTree ORDER BY tuple()";

  private static final int COPIES = 20;

  private final Engine engine;
  private final Session session;
  private final Map<List<TypeSample>, String> sources = new HashMap<>();
  private int tableCount;

  TypeRoutes(Path directory) {
    engine =
        Engine.open(
            EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
    session = new Session(engine);
  }

  private static String definition(String name, List<TypeSample> samples, String engine) {
    return "CREATE TABLE " + name + TypeSample.table(samples) + " ENGINE = " + engine;
  }

  private String create(List<TypeSample> samples, String clause) throws IOException {
    String name = "t" + tableCount++;
    session
        .execute(
            "SET allow_suspicious_low_cardinality_types = 1, allow_suspicious_types_in_order_by ="
                + " 1, allow_suspicious_types_in_group_by = 1")
        .close();
    session.execute(definition(name, samples, clause)).close();
    return name;
  }

  private String append(String table, List<Object[]> rows) {
    try (Appender appender = engine.table(table).appender()) {
      rows.forEach(appender::append);
    }
    return table;
  }

  /** A table that holds the samples out of order. */
  private String source(List<TypeSample> samples) throws IOException {
    if (!sources.containsKey(samples)) {
      sources.put(samples, append(create(samples, UNSORTED), TypeSample.rows(samples)));
    }
    return sources.get(samples);
  }

  private List<List<?>> query(String sql) throws IOException {
    try (QueryResult result = session.execute(sql);
        RowCursor cursor = result.rows()) {
      List<List<Object>> columns = columns(cursor.names().size());
      while (cursor.next()) {
        for (int i = 0; i < columns.size(); i++) {
          columns.get(i).add(cursor.get(i));
        }
      }
      return List.copyOf(columns);
    }
  }

  private static List<List<Object>> columns(int count) {
    return IntStream.range(0, count).<List<Object>>mapToObj(i -> new ArrayList<>()).toList();
  }

  private List<List<?>> read(String table) throws IOException {
    return query("SELECT * EXCEPT id FROM " + table + " ORDER BY id");
  }

  List<List<?>> stored(List<TypeSample> samples, String partType) throws IOException {
    String settings = partType.equals("Wide") ? " SETTINGS min_bytes_for_wide_part = 0" : "";
    String table = append(create(samples, UNSORTED + settings), TypeSample.rows(samples));
    assertThat(query("SELECT part_type FROM system.parts WHERE table = '" + table + "'"))
        .isEqualTo(List.of(List.of(partType)));
    return read(table);
  }

  List<List<?>> called(List<TypeSample> samples) throws IOException {
    String table = source(samples);
    List<String> names =
        session.query(
            String.class,
            "SELECT name FROM system.columns WHERE table = ? AND name != 'id' ORDER BY position",
            table);
    List<List<?>> columns = new ArrayList<>();
    for (TypeSample sample : samples) {
      try (JavaFunction.Registration same =
          JavaFunction.of("same", (Object value) -> value)
              .takingNulls()
              .returning(sample.type())
              .register()) {
        columns.addAll(
            query(
                "SELECT same(%s) FROM %s ORDER BY id".formatted(names.get(columns.size()), table)));
      }
    }
    return columns;
  }

  List<List<?>> iterated(List<TypeSample> samples) throws IOException {
    String table = TypeSample.table(samples).strip();
    session.input(
        "objects",
        InputTable.ofRows(
            table.substring(1, table.length() - 1),
            TypeSample.rows(samples),
            (values, row) -> Stream.of(values).forEach(row::add)));
    return read("objects");
  }

  /** Inserts the rows as two parts, and merges those. */
  private String merge(List<TypeSample> samples, String clause) throws IOException {
    String table = create(samples, clause);
    append(table, TypeSample.rows(samples).subList(0, ROWS / 2));
    append(table, TypeSample.rows(samples).subList(ROWS / 2, ROWS));
    session.execute("OPTIMIZE TABLE " + table + " FINAL").close();
    assertThat(engine.table(table).parts()).hasSize(1);
    return table;
  }

  List<List<?>> merged(List<TypeSample> samples) throws IOException {
    return read(
        merge(
            samples,
            "MergeTree ORDER BY id SETTINGS min_rows_for_wide_part = 5, min_bytes_for_wide_part"
                + " = 0"));
  }

  List<List<?>> keyed(List<TypeSample> samples) throws IOException {
    List<List<?>> columns = new ArrayList<>();
    for (TypeSample sample : samples) {
      String clause =
          "MergeTree ORDER BY c0 SETTINGS allow_nullable_key = 1, index_granularity = 3";
      String table = merge(List.of(sample), clause);
      columns.addAll(query("SELECT c0 FROM " + table + " ORDER BY _part_offset"));
    }
    return columns;
  }

  /** All samples together are the partition key, and the expression of two skip indexes. */
  List<List<?>> partitioned(List<TypeSample> samples) throws IOException {
    String key = numbered("c%s", 0, samples.size());
    String table =
        create(
            samples,
            "MergeTree PARTITION BY ("
                + key
                + ") ORDER BY id SETTINGS allow_nullable_key = 1,"
                + " allow_floating_point_partition_key = 1");
    session
        .execute(
            "ALTER TABLE %s ADD INDEX s (%s) TYPE set(0), ADD INDEX m (%s) TYPE minmax"
                .formatted(table, key, key))
        .close();
    append(table, TypeSample.rows(samples));
    assertThat(query("CHECK TABLE " + table).get(1).toString()).matches("\\[1(, 1)+]");
    return read(table);
  }

  /** Through the state of an aggregate function. */
  List<List<?>> collected(List<TypeSample> samples) throws IOException {
    return query(
        "SELECT %s FROM (SELECT arrayJoin(groupArray(tuple(*))) AS r FROM %s) ORDER BY r.1"
            .formatted(numbered("r.%s", 2, samples.size()), source(samples)));
  }

  private static String numbered(String name, int first, int count) {
    return String.join(
        ", ", IntStream.range(first, first + count).mapToObj(name::formatted).toList());
  }

  List<List<?>> sorted(List<TypeSample> samples) throws IOException {
    List<List<?>> columns = new ArrayList<>();
    String table = source(samples);
    for (int i = 0; i < samples.size(); i++) {
      columns.addAll(query("SELECT c%s FROM %s ORDER BY 1".formatted(i, table)));
    }
    return columns;
  }

  /** The rows many times over, each time with its number {@code n}. */
  private String repeated(List<TypeSample> samples) throws IOException {
    return "(SELECT *, arrayJoin(range(%s)) AS n FROM %s)".formatted(COPIES, source(samples));
  }

  /** The result of a query that must write a temporary file. */
  private List<List<?>> spilled(String sql) throws IOException {
    String spilling =
        sql
            + " SETTINGS max_bytes_before_external_sort = 1, max_bytes_before_external_join = 1,"
            + " allow_dynamic_type_in_join_keys = 1";
    List<List<?>> columns = query(spilling);
    assertThatThrownBy(() -> query(spilling + ", max_temporary_data_on_disk_size_for_query = 1"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_ROWS_OR_BYTES));
    return columns;
  }

  List<List<?>> sortedOnDisk(List<TypeSample> samples) throws IOException {
    return spilled(
        "SELECT * EXCEPT (id, n) FROM (SELECT * FROM %s ORDER BY n DESC, id) WHERE rowNumberInAllBlocks() >= %s"
            .formatted(repeated(samples), (COPIES - 1) * ROWS));
  }

  /** Each value comes from the copy of its row before, in a partition on disk. */
  List<List<?>> lagged(List<TypeSample> samples) throws IOException {
    return spilled(
        "SELECT * EXCEPT (id, n) FROM (SELECT id, n, %s FROM %s WINDOW w AS (ORDER BY n, id)) WHERE n = %s ORDER BY id"
            .formatted(
                numbered("lagInFrame(c%1$s, " + ROWS + ") OVER w AS l%1$s", 0, samples.size()),
                repeated(samples),
                COPIES - 1));
  }

  /** Each value comes from the first row that equals it. */
  List<List<?>> framed(List<TypeSample> samples) throws IOException {
    List<List<?>> columns = new ArrayList<>();
    for (int i = 0; i < samples.size(); i++) {
      columns.addAll(
          query(
              "SELECT (any(tuple(c%1$s)) OVER (PARTITION BY c%1$s ORDER BY id)).1 FROM %2$s ORDER BY id"
                  .formatted(i, source(samples))));
    }
    return columns;
  }

  /** The values are the keys of the join, and come from its right side. */
  List<List<?>> joined(List<TypeSample> samples) throws IOException {
    return spilled(
        ("SELECT %s FROM %s AS l JOIN %s AS r ON l.id = r.id AND tuple(%s) IS NOT DISTINCT FROM"
                + " tuple(%s) WHERE r.n + l.id - r.id = 1 ORDER BY l.id")
            .formatted(
                numbered("r.c%s", 0, samples.size()),
                source(samples),
                repeated(samples),
                numbered("l.c%s", 0, samples.size()),
                numbered("r.c%s", 0, samples.size())));
  }

  /** Each value is repeated into the row that is filled in behind it. */
  List<List<?>> filled(List<TypeSample> samples) throws IOException {
    String all = numbered("c%s", 0, samples.size());
    return query(
        ("SELECT %s FROM (SELECT toInt64(id) * 2 AS at, %s FROM %s ORDER BY at WITH FILL STALENESS"
                + " 2 INTERPOLATE (%s)) WHERE at %% 2 = 1")
            .formatted(all, all, source(samples), all));
  }

  List<List<?>> grouped(List<TypeSample> samples) throws IOException {
    List<List<?>> columns = new ArrayList<>();
    String table = source(samples);
    for (int i = 0; i < samples.size(); i++) {
      List<List<?>> groups =
          query(
              "SELECT c%s, toInt32(count()) FROM %s GROUP BY 1 ORDER BY min(id)"
                  .formatted(i, table));
      assertThat(groups.get(0)).as("%s", samples.get(i)).hasSameSizeAs(samples.get(i).values());
      List<Object> values = new ArrayList<>();
      for (int group = 0; group < groups.get(0).size(); group++) {
        values.addAll(
            Collections.nCopies((Integer) groups.get(1).get(group), groups.get(0).get(group)));
      }
      columns.add(values);
    }
    return columns;
  }

  List<List<?>> arrow(List<TypeSample> samples) throws IOException {
    String copy = create(samples, UNSORTED);
    try (QueryResult result = session.execute("SELECT * FROM " + source(samples))) {
      while (result.next()) {
        engine.table(copy).insert(result.batch());
      }
    }
    return read(copy);
  }

  /** JSON has no NaN or infinity, unless they are quoted. */
  private QueryResult select(List<TypeSample> samples, String rest) throws IOException {
    return session.execute(
        "SELECT * FROM "
            + source(samples)
            + rest
            + " SETTINGS output_format_json_quote_denormals = 1");
  }

  private byte[] write(DataFormat format, QueryResult result, VectorSchemaRoot batch)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    BatchWriter.Options options = new BatchWriter.Options(result.zone(), result.formats(), false);
    try (BatchWriter writer =
        BatchWriter.open(format, out, batch.getSchema(), options, engine.allocator())) {
      writer.write(batch);
    }
    return out.toByteArray();
  }

  List<List<?>> formatted(List<TypeSample> samples, DataFormat format) throws IOException {
    String copy = create(samples, UNSORTED);
    try (QueryResult result = select(samples, "")) {
      return copy(result, format, copy);
    }
  }

  List<List<?>> nothing(DataFormat format) throws IOException {
    String copy = "t" + tableCount++;

    session
        .execute(
            "CREATE TABLE "
                + copy
                + " (id Int32, a Nullable(Int8), b Array(Int8)) ENGINE = "
                + UNSORTED)
        .close();
    try (QueryResult result =
        session.execute(
            "SELECT toInt32(0) AS id, NULL AS a, [] AS b GROUP BY a, b ORDER BY a, b")) {
      return copy(result, format, copy);
    }
  }

  private List<List<?>> copy(QueryResult result, DataFormat format, String table)
      throws IOException {
    while (result.next()) {
      byte[] bytes = write(format, result, result.batch());
      session
          .execute("INSERT INTO " + table + " FORMAT " + format, new ByteArrayInputStream(bytes))
          .close();
    }
    return read(table);
  }

  /** The output for the least value alone, and that for the greatest. */
  List<List<String>> printed(List<TypeSample> samples, DataFormat format) throws IOException {
    List<List<String>> columns = new ArrayList<>();
    samples.forEach(sample -> columns.add(new ArrayList<>()));
    for (int id : List.of(0, ROWS - 1)) {
      try (QueryResult result = select(samples, " WHERE id = " + id)) {
        assertThat(result.next()).isTrue();
        for (int i = 0; i < samples.size(); i++) {
          byte[] bytes =
              write(format, result, VectorSchemaRoot.of(result.batch().getVector(i + 1)));
          columns.get(i).add(new String(bytes, StandardCharsets.ISO_8859_1));
        }
      }
    }
    return columns;
  }

  List<List<?>> jdbc(List<TypeSample> samples) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:");
        Statement statement = connection.createStatement()) {
      statement.execute("SET allow_suspicious_low_cardinality_types = 1");
      statement.execute(definition("t", samples, UNSORTED));
      try (PreparedStatement insert =
          connection.prepareStatement(
              "INSERT INTO t VALUES (?" + ", ?".repeat(samples.size()) + ")")) {
        for (Object[] row : TypeSample.rows(samples)) {
          for (int i = 0; i < row.length; i++) {
            insert.setObject(i + 1, row[i]);
          }
          insert.addBatch();
        }
        insert.executeBatch();
      }
      List<List<Object>> columns = columns(samples.size());
      try (ResultSet rows = statement.executeQuery("SELECT * EXCEPT id FROM t ORDER BY id")) {
        while (rows.next()) {
          for (int i = 0; i < columns.size(); i++) {
            columns.get(i).add(rows.getObject(i + 1, javaClass(samples.get(i))));
          }
        }
      }
      return List.copyOf(columns);
    }
  }

  private static Class<?> javaClass(TypeSample sample) {
    if (Parser.type(sample.type()).isVariantOrDynamic()) {
      return Object.class;
    }
    Object value = sample.values().get(0);
    return value instanceof List<?>
        ? List.class
        : value instanceof Map<?, ?> ? Map.class : value.getClass();
  }

  List<List<?>> calcite(List<TypeSample> samples) throws IOException, SQLException {
    String source = source(samples);
    String copy = create(samples, UNSORTED);
    try (Connection connection = DriverManager.getConnection("jdbc:calcite-coppice:");
        Statement statement = connection.createStatement()) {
      connection
          .unwrap(CalciteConnection.class)
          .getRootSchema()
          .add("db", CoppiceSchema.of(engine, "default").withFineTimes(FineTimes.TEXT));
      // The filter is not pushed down, so the values pass through Calcite's own rows.
      statement.executeUpdate(
          "INSERT INTO db.%s SELECT * FROM db.%s WHERE MOD(id, 99) < 98".formatted(copy, source));
    }
    return read(copy);
  }

  @Override
  public void close() {
    engine.close();
  }
}
