package io.coppice.spark;

import static io.coppice.spark.Sparks.lines;
import static io.coppice.spark.Sparks.read;
import static io.coppice.spark.Sparks.writer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tables of standard SQL: their rules hold for a write, and their times have no zone. */
@Tag("slow")
class SparkRulesTest {
  private static final String STANDARD = "SET standard_sql = 1";
  private static final String DUPLICATE = "two rows with the primary key";

  /** Rows that break a rule, and the words of their refusal. */
  private static final Map<String, String> REFUSED =
      Map.of(
          "(2, 'b', 1), (2, 'c', 1)", DUPLICATE,
          "(2, 'b', 1), (3, 'long', 1)", "length_of_name",
          "(2, 'b', 1), (3, 'c', -1)", "constraint",
          "(2, 'b', 1), (3, 'c', NULL)", "cannot hold NULL");

  @TempDir Path directory;
  private Path data;

  @BeforeEach
  void create() throws IOException {
    data = directory.resolve("data");
    Sql.run(
        data,
        STANDARD,
        "CREATE TABLE c (id INTEGER PRIMARY KEY, name VARCHAR(3), n INTEGER NOT NULL CHECK (n >= 0))",
        "INSERT INTO c VALUES (1, 'a', 1)");
  }

  private static Dataset<Row> rows(String values) {
    return Sparks.local().sql("SELECT * FROM VALUES " + values + " AS v(id, name, n)");
  }

  private void assertRefused(DataFrameWriter<Row> write, String reason) {
    assertThatThrownBy(() -> write.save(data.toString())).hasStackTraceContaining(reason);
    assertThat(lines(read(data, "c"))).containsExactly("1|a|1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"append", "overwrite"})
  void aRefusedWriteStoresNothing(String mode) {
    REFUSED.forEach(
        (values, reason) -> {
          assertRefused(writer(rows(values).coalesce(1), "c").mode(mode), reason);
          assertRefused(writer(rows(values), "c").mode(mode), reason);
        });
    assertRefused(
        writer(rows("(2, 'b', 1)").drop("n"), "c").mode(mode), "column n of table c is NOT NULL");
  }

  @Test
  void aKeyOfTheTableIsRefusedUnlessItsRowIsReplaced() {
    assertRefused(writer(rows("(2, 'b', 1), (1, 'b', 1)"), "c"), DUPLICATE);
    writer(rows("(1, 'b', 2)"), "c").mode("overwrite").save(data.toString());
    assertThat(lines(read(data, "c"))).containsExactly("1|b|2");
  }

  @Test
  void aStreamKeepsTheRules() throws IOException {
    Map<List<String>, String> batches =
        Map.of(
            List.of("2,b,1\n1,b,1"), DUPLICATE,
            List.of("2,b,1\n2,c,1"), DUPLICATE,
            List.of("2,b,1", "2,c,1"), DUPLICATE,
            List.of("2,b,1", "3,long,1"), "length_of_name");
    for (Map.Entry<List<String>, String> batch : batches.entrySet()) {
      Path input = Files.createTempDirectory(directory, "input");
      for (String text : batch.getKey()) {
        Files.writeString(Files.createTempFile(input, "rows", ".csv"), text);
      }
      assertThatThrownBy(
              () ->
                  Sparks.local()
                      .readStream()
                      .schema("id INT, name STRING, n INT")
                      .csv(input.toString())
                      .writeStream()
                      .format("coppice")
                      .option("table", "c")
                      .option("checkpointLocation", input + "-checkpoint")
                      .trigger(Trigger.AvailableNow())
                      .start(data.toString())
                      .awaitTermination())
          .hasStackTraceContaining(batch.getValue());
      assertThat(lines(read(data, "c"))).containsExactly("1|a|1");
    }
  }

  @Test
  void anOptionChoosesWhetherAColumnMayBeLeftOut() throws IOException {
    Sql.run(data, "CREATE TABLE plain (id Int32, n Int32) ENGINE = MergeTree ORDER BY id");
    Dataset<Row> ids = rows("(2, 'b', 1)").select("id");
    assertRefused(
        writer(ids, "plain").option("requireValues", true), "column n of table plain is NOT NULL");
    writer(ids, "plain").save(data.toString());
    writer(ids, "c").option("requireValues", false).save(data.toString());
    assertThat(Sql.run(data, "SELECT c.n, plain.n FROM c JOIN plain USING id"))
        .containsExactly("0|0");
  }

  @Test
  void theOptionTableTakesAnotherCase() throws IOException {
    writer(rows("(2, 'b', 1)"), "DEFAULT.C").save(data.toString());
    assertThat(read(data, "C").count()).isEqualTo(2);
    Sql.run(data, "CREATE TABLE ab AS c", "CREATE TABLE AB AS c", "INSERT INTO AB SELECT * FROM c");
    assertThat(read(data, "AB").count()).isEqualTo(2);
    assertThatThrownBy(() -> read(data, "Ab"))
        .hasMessageContaining("no MergeTree table default.Ab");
  }

  /** The session is in Los Angeles. */
  @Test
  void aTimeWithoutAZoneMeetsInstantsInTheZoneOfTheSession() throws IOException {
    Sql.run(
        data,
        STANDARD,
        "CREATE TABLE e (ts TIMESTAMP, wall TIMESTAMP DEFAULT CURRENT_TIMESTAMP, moment TIMESTAMP WITH TIME ZONE DEFAULT CURRENT_TIMESTAMP)");
    for (String time : List.of("TIMESTAMP", "TIMESTAMP_NTZ")) {
      writer(Sparks.local().sql("SELECT " + time + " '2026-01-15 10:00:00.000001' AS ts"), "e")
          .save(data.toString());
    }
    Dataset<Row> found =
        read(data, "e")
            .where("ts = TIMESTAMP_NTZ '2026-01-15 10:00:00.000001'")
            .selectExpr("ts", "wall = CAST(moment AS TIMESTAMP_NTZ)");
    assertThat(found.schema().fields()[0].dataType()).isEqualTo(DataTypes.TimestampNTZType);
    assertThat(lines(found)).hasSize(2).containsOnly("2026-01-15T10:00:00.000001|true");
    assertThat(Sparks.plan(found)).contains("ts = '2026-01-15T10:00:00.000001'");
  }

  @Test
  void aLocalTimeIsInUtcWhereAColumnOfInstantsNamesNoZone() throws IOException {
    Sql.run(data, STANDARD, "CREATE TABLE e (moment TIMESTAMP WITH TIME ZONE)");
    for (String kind : List.of("TIMESTAMP", "TIMESTAMP_NTZ", "DATE", "")) {
      writer(Sparks.local().sql("SELECT " + kind + " '2026-01-15' AS moment"), "e")
          .save(data.toString());
    }
    assertThat(lines(read(data, "e")))
        .containsExactlyInAnyOrder(
            "2026-01-15T08:00:00Z",
            "2026-01-15T00:00:00Z",
            "2026-01-15T00:00:00Z",
            "2026-01-15T00:00:00Z");
  }

  private SparkSession withCatalog() {
    SparkSession spark = Sparks.local().newSession();
    spark.conf().set("spark.sql.catalog.shop", CoppiceCatalog.class.getName());
    spark.conf().set("spark.sql.catalog.shop.path", data.toString());
    spark.sql("USE shop.default");
    return spark;
  }

  @Test
  void anInsertThroughACatalogTakesTheDefaults() throws IOException {
    Sql.run(
        data,
        STANDARD,
        """
        CREATE TABLE e (id INTEGER, n INTEGER NOT NULL DEFAULT -4, s VARCHAR(9) DEFAULT 'it''s',
          x DECIMAL(5, 2) DEFAULT -1.5, f REAL DEFAULT 0.1, b BOOLEAN DEFAULT TRUE,
          d DATE DEFAULT DATE '2020-01-02', t TIMESTAMP DEFAULT TIMESTAMP '2020-01-02 10:00:00',
          millis TIMESTAMP(3) DEFAULT LOCALTIMESTAMP,
          nothing INTEGER DEFAULT NULL, wall TIMESTAMP DEFAULT CURRENT_TIMESTAMP,
          moment TIMESTAMP WITH TIME ZONE DEFAULT CURRENT_TIMESTAMP, today DATE DEFAULT CURRENT_DATE)
        """,
        "INSERT INTO e (id) VALUES (1)");
    SparkSession spark = withCatalog();
    spark.sql("INSERT INTO e (id) VALUES (2)");
    spark.sql("INSERT INTO e (id, n, s) VALUES (3, DEFAULT, DEFAULT)");
    assertThat(lines(spark.sql("SELECT n, s, x, f, b, d, t, nothing FROM e")))
        .hasSize(3)
        .containsOnly("-4|it's|-1.50|0.1|true|2020-01-02|2020-01-02T10:00|null");
    String hours =
        "timestampdiff(HOUR, wall, CAST(moment AS TIMESTAMP_NTZ)), timestampdiff(HOUR, wall, millis)";
    assertThat(
            lines(spark.sql("SELECT " + hours + ", today <= date(moment) + 1 FROM e WHERE id > 1")))
        .containsExactly("0|0|true", "0|0|true");
  }

  @Test
  void theDefaultsOfClickHousesTypesAreTakenToo() throws IOException {
    Sql.run(
        data,
        """
        CREATE TABLE e (id Int32, big UInt64 DEFAULT 18446744073709551615, f Float64 DEFAULT 1e-7,
          kind Enum8('a' = 1, 'b' = 2) DEFAULT 'b', s LowCardinality(String) DEFAULT '${x}\\\\n',
          t DateTime('Asia/Tokyo') DEFAULT '2020-01-02 10:00:00', at DateTime DEFAULT now(),
          fine DateTime64(2, 'UTC') DEFAULT now64(), day Date DEFAULT today())
        ENGINE = MergeTree ORDER BY id
        """,
        "INSERT INTO e (id) VALUES (1)");
    withCatalog().sql("INSERT INTO e (id) VALUES (2)");
    assertThat(
            Sql.run(
                data,
                "SELECT count(), uniqExact(big, f, kind, s, t), min(at) > t, min(fine) > t, min(day) > toDate(t) FROM e GROUP BY t"))
        .containsExactly("2|1|1|1|1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TIMESTAMP_LTZ", "TIMESTAMP_NTZ"})
  void theInstantOfADefaultDoesNotDependOnSparksSession(String timestampType) throws IOException {
    Sql.run(
        data,
        """
        CREATE TABLE e (id Int32, plain DateTime DEFAULT '2020-01-02 10:00:00',
          zoned DateTime('Asia/Tokyo') DEFAULT '2020-01-02', midnight DateTime DEFAULT today())
        ENGINE = MergeTree ORDER BY id
        """,
        "INSERT INTO e (id) VALUES (1)");
    SparkSession spark = withCatalog();
    spark.conf().set("spark.sql.timestampType", timestampType);
    spark.sql("INSERT INTO e (id) VALUES (2)");
    assertThat(Sql.run(data, "SELECT count() FROM e GROUP BY plain, zoned, toHour(midnight)"))
        .containsExactly("2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Dynamic DEFAULT '12'", "String DEFAULT '\\xff'"})
  void aTextThatSparkWouldChangeIsNoDefaultForIt(String column) throws IOException {
    Sql.run(data, "CREATE TABLE e (id Int32, x " + column + ") ENGINE = MergeTree ORDER BY id");
    assertThatThrownBy(() -> withCatalog().sql("INSERT INTO e (id) VALUES (1)"))
        .hasStackTraceContaining("Spark cannot compute the default of column x");
  }

  @Test
  void aDefaultThatSparkCannotComputeIsNeverReplacedByNull() throws IOException {
    Sql.run(
        data,
        "CREATE TABLE e (id Int32, twice Nullable(Int64) DEFAULT id * 2) ENGINE = MergeTree ORDER BY id");
    SparkSession spark = withCatalog();
    assertThatThrownBy(() -> spark.sql("INSERT INTO e (id) VALUES (1)"))
        .hasStackTraceContaining("Spark cannot compute the default of column twice");
    spark.sql("INSERT INTO e VALUES (2, NULL)");
    writer(spark.sql("SELECT 3 AS id"), "e").save(data.toString());
    spark.sql("CREATE TABLE spark_catalog.default.copied USING parquet AS SELECT * FROM e");
    assertThat(lines(spark.sql("SELECT * FROM spark_catalog.default.copied")))
        .containsExactlyInAnyOrder("2|null", "3|6");
    spark.sql("DROP TABLE spark_catalog.default.copied");
    spark.sql("USE spark_catalog.default");
    spark.table("shop.default.e").write().saveAsTable("copied");
    assertThat(lines(spark.table("copied"))).containsExactlyInAnyOrder("2|null", "3|6");
    spark.sql("DROP TABLE copied");
  }
}
