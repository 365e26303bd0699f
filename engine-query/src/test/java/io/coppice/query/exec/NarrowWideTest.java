package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Wide numbers that fit into 64 bits are held narrowly. They give the results of the same numbers
 * when those are parsed from text, and so are held in words or objects.
 */
@Tag("extended")
class NarrowWideTest {
  /** Each is one part, so that a query meets both forms. */
  private static final List<String> PARTS =
      List.of(
          "toInt8(h)",
          "toUInt8(h)",
          "toInt128([-0x8000000000000000, toInt64(0x7FFFFFFFFFFFFFFF), -1][h % 4])",
          "toInt64(h)",
          "toInt128(toInt8(h)) * 0xFFFFFFFFFFFFFFFF");

  private static final String QUERIES =
      """
      SELECT sum(v), avg(v), min(v), max(v), argMax(toString(v), v), uniqExact(v) FROM t
      SELECT id % 7 AS k, sum(v), sumIf(v, id % 9 > 0), avg(v), min(v), max(v) FROM t GROUP BY k ORDER BY k
      SELECT p, hex(sumState(v)), sum(v) + sum(w), max(v) FROM t GROUP BY p ORDER BY p
      SELECT v, count() FROM t GROUP BY v ORDER BY v DESC
      SELECT v, w, count() FROM t GROUP BY v, w ORDER BY v NULLS FIRST, w
      SELECT v + w, v - w, v * 3, -v, abs(v), v < w, v = w, toFloat64(v), least(v, w) FROM t ORDER BY id
      SELECT v > toInt128(1e30), v >= toInt128(-1e30), if(id % 9 = 0, w, v), coalesce(v, w) FROM t WHERE p != 0 AND v < 1e30 ORDER BY id
      SELECT id FROM t WHERE v IN (SELECT w FROM t WHERE id % 50 = 0) ORDER BY id
      SELECT sum(a.id * b.id) FROM t a JOIN t b ON a.v = b.w
      SELECT id FROM t ORDER BY v, id LIMIT 200
      SELECT sum(v) OVER x, max(v) OVER x FROM t WINDOW x AS (PARTITION BY p ORDER BY id) ORDER BY id
      """;

  @ParameterizedTest
  @ValueSource(
      strings = {"Int128", "UInt128", "Int256", "UInt256", "Decimal(38, 0)", "Decimal(76, 0)"})
  void bothFormsGiveTheSameRows(String type, @TempDir Path directory) throws IOException {
    System.out.println("NarrowWideTest: seed " + Seeds.seed());
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update(
          "CREATE TABLE t (id UInt32, p UInt8, v Nullable(@), w @) ENGINE = MergeTree ORDER BY id"
              .replace("@", type));
      for (int part = 0; part < PARTS.size(); part++) {
        String value = "CAST(" + PARTS.get(part) + " AS " + type + ")";
        session.update(
            """
            INSERT INTO t WITH cityHash64(number, %s) AS h, intHash64(h) AS g
            SELECT number, %s, if(h %% 11 = 0, NULL, %s), %s FROM numbers(%s, 600)"""
                .formatted(Seeds.seed(), part, value, value.replace('h', 'g'), 600 * part));
      }
      session.update(
          """
          CREATE VIEW parsed AS SELECT id, p, CAST(x AS Nullable(@)) AS v, CAST(y AS @) AS w
          FROM (SELECT id, p, toString(v) AS x, toString(w) AS y FROM t)"""
              .replace("@", type));
      for (String query : QUERIES.lines().toList()) {
        assertThat(Texts.tsv(session, engine.allocator(), query))
            .as(query)
            .isNotEmpty()
            .isEqualTo(
                Texts.tsv(session, engine.allocator(), query.replaceAll("\\bt\\b", "parsed")));
      }
    }
  }
}
