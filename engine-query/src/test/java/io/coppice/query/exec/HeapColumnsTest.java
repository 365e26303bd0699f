package io.coppice.query.exec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.runtime.BufferPool;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Between the files of a part and the output, a query holds its rows on the heap. Each allocation
 * of Arrow memory is traced to the code that asks for it.
 */
class HeapColumnsTest {
  /** Where rows leave. */
  private static final Set<String> OUTPUT =
      Set.of(
          "QueryResult.prepare",
          "CollectedBatch.add",
          "CollectedBatch.reserve",
          "CollectedBatch.finish");

  /**
   * What is read once for many rows: the buffers of compressed bytes, and the dictionaries, keys
   * and constants of a part.
   */
  private static final Set<String> NOT_ROWS =
      Set.of(
          "Compressor.*",
          "Decompressor.*",
          "SpillFile.refill",
          "SpillFile.readBlock",
          "LowCardinality.openChunk",
          "PartPruning.*",
          "IndexConditions.*",
          "KeyPrefixes.*",
          "GranuleColumns.constant");

  private static final Set<String> ALLOCATING = ConcurrentHashMap.newKeySet();

  @TempDir static Path directory;
  private static Engine engine;

  @BeforeAll
  static void fill() throws IOException, ReflectiveOperationException {
    engine = Engine.open(EngineConfig.at(directory).withThreads(2).withBackgroundThreads(0));
    String columns =
        """
        (k UInt32, n UInt64, f Float64, d Decimal(18, 2), t DateTime, s String, ns Nullable(String),
         lc LowCardinality(String), u UUID, rare UInt32, a Array(UInt32), m Map(LowCardinality(String), String),
         p Tuple(x UInt8, y String), big Int128, twice UInt64 ALIAS n * 2)\
        """;
    run(
        "CREATE TABLE t "
            + columns
            + " ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0");
    run("CREATE TABLE r " + columns + " ENGINE = ReplacingMergeTree ORDER BY k");
    for (String table : List.of("t", "r", "t", "r")) {
      run(
          "INSERT INTO "
              + table
              + """
               SELECT number, number % 1000, number / 7, number % 50, number, concat('s', toString(number % 30000)),
                if(number % 3 = 0, NULL, toString(number)), toString(number % 5), toUUID(concat('00000000-0000-0000-0000-', leftPad(toString(number), 12, '0'))),
                number % 100 = 0, range(number % 4), map('a', toString(number)), (number % 9, toString(number)), number
              FROM numbers(80000)\
              """);
    }
    run(
        "CREATE TABLE states ENGINE = AggregatingMergeTree ORDER BY n AS SELECT n, sumState(k) AS"
            + " total, uniqState(s) AS names FROM t GROUP BY n");
    run("CREATE VIEW w AS SELECT n + 1 AS n, s FROM t");
    run(
        "CREATE TABLE pro (k UInt32, s String, PROJECTION by_s (SELECT * ORDER BY s)) ENGINE ="
            + " MergeTree ORDER BY k");
    run("INSERT INTO pro SELECT k, s FROM t");
    run("ALTER TABLE t ADD COLUMN added UInt32, ADD COLUMN derived String DEFAULT concat(s, '!')");
    ((BufferPool) field(field(engine, "resources"), "pool")).beforeGrowing(HeapColumnsTest::note);
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  private static void note() {
    List<String> frames =
        Arrays.stream(new Throwable().getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("io.coppice."))
            .map(frame -> frame.getFileName().replace("java", frame.getMethodName()))
            .skip(2)
            .toList();
    if (frames.stream().noneMatch(HeapColumnsTest::mayAllocate)) {
      ALLOCATING.add(
          String.join(
              " < ",
              frames.stream()
                  .filter(
                      frame ->
                          !frame.matches(
                              "(Vectors|Gather|ResultVectors|BatchMemory|ScratchArrays|StringPicks)\\..*|.*lambda.*"))
                  .distinct()
                  .limit(6)
                  .toList()));
    }
  }

  private static boolean mayAllocate(String frame) {
    return OUTPUT.contains(frame)
        || NOT_ROWS.contains(frame)
        || NOT_ROWS.contains(frame.replaceFirst("\\..*", ".*"));
  }

  @AfterAll
  static void close() throws IOException {
    engine.close();
  }

  private static long run(String statement) throws IOException {
    long rows = 0;
    try (QueryResult result = new Session(engine).execute(statement)) {
      for (ColumnBatch batch; (batch = result.nextColumns()) != null; ) {
        rows += batch.rows();
      }
    }
    return rows;
  }

  @Test
  @Tag("extended")
  void noArrowMemoryIsAllocatedBeforeTheOutput() throws IOException {
    Map<String, String> queriesByPlace = new TreeMap<>();
    for (String query : queries()) {
      String setting =
          query + (query.contains(" SETTINGS ") ? "," : " SETTINGS") + " use_columns_cache = ";
      run(setting + 0); // loads the indexes of the parts
      ALLOCATING.clear();
      for (int cache : new int[] {0, 1, 1, 1}) {
        assertThat(run(setting + cache)).as(query).isPositive();
      }
      ALLOCATING.forEach(place -> queriesByPlace.putIfAbsent(place, query));
    }
    queriesByPlace.forEach((place, query) -> System.out.println(place + "\n    in " + query));
    assertThat(queriesByPlace.keySet()).as("places that allocate Arrow memory").isEmpty();
  }

  @Test
  void aColumnThatIsReadIntoVectorsIsNoticed() throws IOException {
    run(
        "CREATE TABLE v ENGINE = MergeTree ORDER BY tuple() AS SELECT number::Dynamic AS d FROM"
            + " numbers(10)");
    ALLOCATING.clear();
    run("SELECT max(toString(d)) FROM v");
    assertThat(ALLOCATING).isNotEmpty();
  }

  private static List<String> queries() throws IOException {
    try (InputStream in = HeapColumnsTest.class.getResourceAsStream("heap-columns.sql")) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith("SELECT") || line.startsWith("WITH"))
          .toList();
    }
  }
}
