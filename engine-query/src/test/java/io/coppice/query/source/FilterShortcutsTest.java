package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A scan asks conditions of sparse values, dictionaries, sizes and raw vectors. It must keep the
 * rows for which the same condition is true as an expression over a table without sparse columns.
 */
@Tag("extended")
class FilterShortcutsTest {
  private static final String COLUMNS =
      "(id UInt32, b UInt8, i Int16, u UInt64, d Date, m Decimal(9, 2), flag Bool, s String,"
          + " t String, n Nullable(Int32), ns Nullable(String), l LowCardinality(Nullable(String)),"
          + " a Array(UInt8))";
  private static final String ROWS =
      "SELECT number, rare % 3, -rare, if(rare = 0, 0, cityHash64(rare)), rare, rare / 4, rare > 9,"
          + " if(rare = 0, '', concat('Ab', toString(rare), 'é')), repeat('xy', cityHash64(number, 1) % 4),"
          + " nullIf(rare, 0), if(number % 3 = 0, NULL, toString(rare)), nullIf(toString(number % 5), '2'),"
          + " range(number % 3) FROM (SELECT number, if(cityHash64(number) % 25 = 0"
          + " AND intDiv(number, 500) % 3 != 1, number % 17 + 1, 0) AS rare FROM numbers(3000))";
  private static final List<String> OUTPUTS =
      List.of("id", "b", "i", "u", "d", "m", "flag", "s", "t", "n", "ns", "l", "a", "length(t)");
  private static final List<String> CONDITIONS =
      List.of(
          "b != 0",
          "b = 0",
          "b < 2",
          "i IN (-3, -4, 0)",
          "i NOT IN (-3, -4)",
          "u > 9223372036854775808",
          "u IN (SELECT cityHash64(toUInt8(number)) FROM numbers(9))",
          "d >= '1970-01-05'",
          "m > 1.5",
          "flag",
          "s != ''",
          "empty(s)",
          "s LIKE 'A%1%é'",
          "s ILIKE '%aB1%'",
          "s NOT LIKE '%b_é'",
          "match(s, 'b1[0-9]')",
          "t = ''",
          "length(t) > 2",
          "t.size = 4",
          "notEmpty(a)",
          "length(a) != 1",
          "n > 4",
          "n NOT IN (1, 2)",
          "n IS NULL",
          "ns != '0'",
          "ns LIKE '1%'",
          "l IN ('1', '3')",
          "id % 7 < 3",
          "intDiv(id, 300) % 2 = 0",
          "(b = 0 OR intDiv(4, b) = 2)");

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000_000_000})
  void theSameRowsPass(int wideFromBytes) throws IOException {
    long seed = Seeds.seed();
    Random random = new Random(seed + wideFromBytes);
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String table : List.of("sparse", "dense")) {
        session
            .execute(
                ("CREATE TABLE %s %s ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 100,"
                        + " min_bytes_for_wide_part = %s, ratio_of_defaults_for_sparse_serialization = %s")
                    .formatted(table, COLUMNS, wideFromBytes, table.equals("dense") ? "1" : "0.9"))
            .close();
        session.execute("INSERT INTO " + table + " " + ROWS).close();
      }
      String kinds = "SELECT count() FROM system.parts_columns WHERE serialization_kind = 'Sparse'";
      assertThat(Integer.parseInt(Texts.tsv(session, engine.allocator(), kinds))).isGreaterThan(5);
      for (int round = 0; round < 120; round++) {
        String condition =
            CONDITIONS.get(round % CONDITIONS.size())
                + (round < CONDITIONS.size() ? "" : " AND " + some(random, CONDITIONS, " AND "));
        String outputs = "id, " + some(random, OUTPUTS, ", ");
        String all = "SELECT toUInt8(%s) = 1, %s FROM dense".formatted(condition, outputs);
        List<String> expected =
            Texts.tsv(session, engine.allocator(), all)
                .lines()
                .filter(line -> line.startsWith("1\t"))
                .map(line -> line.substring(2))
                .toList();
        for (String table : List.of("sparse", "dense")) {
          String query = "SELECT %s FROM %s WHERE %s".formatted(outputs, table, condition);
          assertThat(Texts.tsv(session, engine.allocator(), query).lines().toList())
              .as(query)
              .isEqualTo(expected);
        }
      }
    }
  }

  private static String some(Random random, List<String> of, String separator) {
    return random
        .ints(1 + random.nextInt(2), 0, of.size())
        .mapToObj(of::get)
        .collect(Collectors.joining(separator));
  }
}
