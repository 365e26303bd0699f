package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.SampleColumns;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The result for a row depends neither on the rest of its batch nor on the thread that computes it.
 */
@Tag("extended")
class BatchSizesTest {
  private final Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withThreads(3));
  private final Session session = new Session(engine);

  BatchSizesTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private String answer(String query) throws IOException {
    try {
      return sql(query);
    } catch (EngineException e) {
      return "error " + e.code();
    }
  }

  /** The whole table is one batch of three chunks. */
  @Test
  @Tag("slow")
  void everyFunctionGivesTheSameInALargeBatchAsInASmallOne() throws IOException {
    for (String statement : SampleColumns.table("samples", 1100)) {
      sql(statement);
    }
    sql("SET session_timezone = 'America/Sao_Paulo'"); // its clocks have changed at midnight
    for (FunctionDeclaration function : Functions.all()) {
      if (function.kind() != FunctionDeclaration.Kind.SCALAR
          || !function.deterministic()
          || function.name().equals("grouping")) {
        continue;
      }
      for (SampleColumns.Call plain : DeclaredCalls.of(function)) {
        List<SampleColumns.Call> forms = new ArrayList<>(List.of(plain));
        IntStream.of(DeclaredCalls.scalarColumns(plain))
            .forEach(i -> forms.add(DeclaredCalls.withNulls(plain, i)));
        for (SampleColumns.Call call : forms) {
          String query = "SELECT " + call.sql() + ", id FROM samples";
          List<String> all = answer(query).lines().toList();
          assertThat(answer(query + " WHERE id % 27 = 0").lines())
              .as(query)
              .containsExactlyElementsOf(
                  IntStream.range(0, all.size())
                      .filter(i -> i % 27 == 0)
                      .mapToObj(all::get)
                      .toList());
        }
      }
    }
  }

  private void fill() throws IOException {
    sql(
        "CREATE TABLE t (id UInt32, w LowCardinality(String), n LowCardinality(Nullable(String)), a Array(UInt8)) ENGINE = MergeTree ORDER BY id");
    sql(
        "INSERT INTO t SELECT number, toString(number % 11), nullIf(toString(number % 3), '0'), range(number % 3) FROM numbers(270000)");
    sql("INSERT INTO t VALUES (270000, 'x', NULL, [])");
  }

  @Test
  void theThreadsOfAScanComputeItsProjectionInTheOrderOfTheRows() throws IOException {
    fill();
    long held = engine.allocator().getAllocatedMemory();
    for (String items :
        List.of(
            "id + 1, id, id, concat(w, n), upper(n), a, arraySum(a)",
            "w, length(w), n IS NULL",
            "length(a), empty(a), notEmpty(a) + id")) {
      for (String where : List.of("", " WHERE id % 90000 < 2 OR w = 'x'", " WHERE w = 'none'")) {
        // A function that is not deterministic keeps the projection on the query's thread.
        assertThat(sql("SELECT " + items + ", 0 FROM t" + where))
            .isEqualTo(sql("SELECT " + items + ", sleep(0) FROM t" + where));
      }
    }
    assertThat(answer("SELECT intDiv(1, id - 200000) FROM t")).isEqualTo("error ILLEGAL_DIVISION");
    assertThat(answer("SELECT DISTINCT intDiv(1, id - 100000) FROM t LIMIT 1")).isEqualTo("0");
    assertThat(answer("SELECT toUInt8(w) FROM t WHERE id % 270000 = 1")).isEqualTo("1");
    // The dictionary's empty string is no number, but no row has it.
    assertThat(answer("SELECT sum(toUInt8(w) + length(w)) FROM t WHERE id < 110000"))
        .isEqualTo("670000");
    assertThat(answer("SELECT sum(toUInt8(w)) FROM t")).startsWith("error CANNOT_PARSE");
    assertThat(answer("SELECT id + 1 FROM t SETTINGS max_bytes_to_read = 1000"))
        .isEqualTo("error TOO_MANY_BYTES");
    assertThat(engine.allocator().getAllocatedMemory()).isEqualTo(held);
  }
}
