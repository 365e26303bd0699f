package io.coppice.query.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.scan.ArrowExport;
import io.coppice.language.parse.Parser;
import io.coppice.parts.row.ColumnValues;
import io.coppice.parts.row.JsonText;
import io.coppice.parts.row.RowCursor;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.RandomDocuments;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VarBinaryVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Variant, Dynamic and JSON as Java values, and as JSON text in Arrow and Parquet. */
class SemiStructuredJavaTest {
  private static final String COLUMNS =
      " (j JSON(price Decimal(30, 2)), d Dynamic, v Array(Variant(Int8, String))) ENGINE = MergeTree ORDER BY tuple()";
  private static final String ROW =
      "('{\"at\": \"2031-02-03 04:05:06\", \"p\": \"a/b\"}', NULL, [1, '1', NULL])";

  @TempDir Path directory;
  private Engine engine;
  private Session session;

  record User(long id, List<String> tags) {}

  record Printed(String j, String d) {}

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
    session = new Session(engine);
    session.update("CREATE TABLE t" + COLUMNS);
    session.update("CREATE TABLE copy" + COLUMNS);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String tsv(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  @Test
  void mapsRecordsAndTextsBecomeDocuments() throws IOException {
    BigDecimal price = new BigDecimal("12345678901234567890.12");
    Instant at = Instant.parse("2031-02-03T04:05:06Z");
    try (Appender rows = engine.table("t").appender()) {
      rows.append(
          Map.of("user", new User(7, List.of("a")), "price", price, "at", at), 1, List.of());
      rows.append("{\"a\": 1, \"a.b\": 2}", new JsonText("[1]"), List.of());
    }
    try (RowCursor rows = session.execute("SELECT j, d FROM t").rows()) {
      assertThat(rows.next()).isTrue();
      assertThat(rows.get(0))
          .isEqualTo(
              Map.of("user", Map.of("id", 7L, "tags", List.of("a")), "price", price, "at", at));
      assertThat(rows.getLong(1)).isEqualTo(1);
      assertThat(rows.next()).isTrue();
      assertThat(rows.get(0))
          .isEqualTo(Map.of("a", 1L, "a.b", 2L, "price", new BigDecimal("0.00")));
    }
    assertThat(session.query(Printed.class, "SELECT j, d FROM t WHERE j.a = 1"))
        .containsExactly(new Printed("{\"a\":1,\"a\":{\"b\":2},\"price\":0}", "[1]"));
  }

  @Test
  void aDynamicTakesTheTypeOfTheJavaClass() {
    Map<Object, String> types = new HashMap<>();
    types.put((short) 1, "Int16");
    types.put("2031-02-03", "String");
    types.put(new BigDecimal("-1.50"), "Decimal(18, 2)");
    types.put(LocalDate.of(1900, 1, 1), "Date32");
    types.put(new UUID(1, 2), "UUID");
    types.put(Arrays.asList(1L, null), "Array(Nullable(Int64))");
    types.put(Arrays.asList(1, "a", null, List.of(true)), "Array(Dynamic)");
    types.put(Map.of("k", List.of(1f)), "Map(String, Array(Float32))");
    ColumnValues values = ColumnValues.of(Parser.type("Dynamic"), ZoneOffset.UTC);
    types.forEach(
        (value, type) -> {
          values.set(0, value);
          assertThat(values.typeAt(0).text()).isEqualTo(type);
          assertThat(values.get(0)).isEqualTo(value);
        });
  }

  @Test
  void valuesWithoutAFormAreRefused() {
    Map<String, Object> cycle = new HashMap<>();
    cycle.put("self", cycle);
    for (String type : List.of("JSON", "Dynamic", "Variant(Date, UInt8)")) {
      ColumnValues values = ColumnValues.of(Parser.type(type), ZoneOffset.UTC);
      for (Object value : List.of(new Object(), Map.of("a", new Object()), cycle)) {
        assertThatExceptionOfType(EngineException.class).isThrownBy(() -> values.set(0, value));
      }
    }
  }

  @Test
  void parametersTakeJavaValues() throws IOException {
    assertThat(
            session.query(
                String.class,
                "SELECT concat(toString({j:JSON}), dynamicType({d:Dynamic}), variantType({v:Variant(Int8, String)}))",
                Map.of("a", 1),
                5L,
                "5"))
        .containsExactly("{\"a\":1}Int64String");
  }

  @Test
  void scansAndQueriesGiveJsonTextThatInsertsTake() throws IOException {
    session.update("INSERT INTO t VALUES " + ROW);
    String text =
        "j\td\tv\n{\"at\":\"2031-02-03T04:05:06Z\",\"p\":\"a/b\",\"price\":0}\tnull\t[\"1\",\"\\\"1\\\"\",null]\n";
    try (BatchStream batches = engine.table("t").scan().jsonText(true).open(engine.allocator())) {
      assertThat(batches.next()).isTrue();
      assertThat(batches.batch().contentToTSVString()).isEqualTo(text);
      assertThat(batches.schema().getFields()).allMatch(ArrowMapping::isJsonText);
    }
    try (ArrowReader reader =
        ArrowExport.toReader(
            engine.table("t").scan().open(engine.allocator()), engine.allocator())) {
      assertThat(reader.loadNextBatch()).isTrue();
      assertThat(reader.getVectorSchemaRoot().contentToTSVString()).isEqualTo(text);
    }
    try (QueryResult result = session.execute("SELECT * FROM t")) {
      assertThat(result.next()).isTrue();
      assertThat(result.jsonTextBatch().contentToTSVString()).isEqualTo(text);
      engine.table("copy").insert(result.jsonTextBatch());
    }
    assertThat(tsv("SELECT * FROM copy")).isEqualTo(tsv("SELECT * FROM t"));
  }

  @Test
  void filesHaveJsonText() throws IOException {
    session.update("INSERT INTO t VALUES " + ROW);
    for (String name : List.of("t.arrow", "t.parquet")) {
      Path file = directory.resolve(name);
      session.update("SELECT * FROM t INTO OUTFILE '" + file + "'");
      session.update("TRUNCATE TABLE copy");
      session.update("INSERT INTO copy FROM INFILE '" + file + "'");
      assertThat(tsv("SELECT * FROM copy")).isEqualTo(tsv("SELECT * FROM t"));
      assertThat(tsv("SELECT toTypeName(d), d FROM file('" + file + "')"))
          .isEqualTo(name.endsWith("arrow") ? "Dynamic\t\\N" : "Nullable(String)\t\\N");
    }
  }

  @Test
  void binaryWithoutATypeIsText() throws IOException {
    try (VarBinaryVector texts = new VarBinaryVector("j", engine.allocator())) {
      texts.setSafe(0, "{\"a\": 1}".getBytes(UTF_8));
      texts.setValueCount(1);
      engine.table("t").insert(VectorSchemaRoot.of(texts));
    }
    assertThat(tsv("SELECT j.a FROM t")).isEqualTo("1");
  }

  /** Bytes that pass must be the one form of their value, which a part gives back. */
  @Test
  @Tag("extended")
  void damagedBytesOfTheStoredFormAreRefusedOrAreAValue() throws IOException {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    RandomDocuments documents = new RandomDocuments(seed);
    ColumnValues values =
        ColumnValues.of(Parser.type("JSON(price Decimal(30, 2))"), ZoneOffset.UTC);
    session.update(
        "CREATE TABLE m (j JSON(price Decimal(30, 2))) ENGINE = MergeTree ORDER BY tuple()");
    int refused = 0;
    for (int i = 0; i < 100; i++) {
      values.set(0, documents.document().replaceFirst("\\{ ?", "{\"price\":1,").replace(",}", "}"));
      try (FieldVector vector = values.toVector("j", 1, engine.allocator())) {
        int size = ((VarBinaryVector) vector).getValueLength(0);
        vector.getDataBuffer().setByte(random.nextInt(size), random.nextInt(0x32));
        engine.table("m").insert(VectorSchemaRoot.of(vector));
        try (BatchStream back = engine.table("m").scan().open(engine.allocator())) {
          assertThat(back.next()).isTrue();
          assertThat(back.batch().getVector(0).getObject(0)).isEqualTo(vector.getObject(0));
        }
        session.update("TRUNCATE TABLE m");
      } catch (EngineException e) {
        assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.INCORRECT_DATA);
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }
}
