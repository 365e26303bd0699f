package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Aggregate functions agree with 26.7 where groups come in runs of any length, or scattered. */
@Tag("peer")
class AggregateRunsPeerTest {
  /** The first of equal rows wins here. For 26.7 the id decides, beside what is in braces. */
  private static final List<String> CALLS =
      List.of(
          "count(), sum(i), toFloat32(avg(u)), sum(d), avg(d), sum(toDecimal32(i, 1)), avg(toInt128(i)),"
              + " sum(toUInt128(u)), sum(w), sum(f), avg(f), groupBitAnd(u), groupBitOr(i),"
              + " groupBitXor(u), sumWithOverflow(i)",
          "min(i), max(i), min(u), max(u), min(d), max(d), min(w), max(day), min(f), max(f),"
              + " min(g), max(g), min(s), max(s)",
          "any(s), anyLast(s), any(d), anyLast(z), argMin(id, {i}), argMax(s, {-u}), argMax(id,"
              + " {-day}), argMin(id, {s}), argMax([id], {-d}), argMax(id, {-w}), argMin(id, {f}),"
              + " argMax(id, {-(i, s)}), argMin(toString(z), z)",
          "count(z), sum(z), min(z), avgIf(f, c), sumIf(d, c), maxIf(z, c), countIf(c),"
              + " anyLastIf(id, toBool(c)), argMaxIf(id, {-i}, z > 0), uniqExactIf(i, c),"
              + " sumCount(z)",
          "quantileExact(0.3)(i), quantileExactIf(f, c), round(varPop(i), 3), round(covarSamp(i,"
              + " f), 3), uniq(u), uniqIf(s, c), uniqCombined(i), uniqHLL12(u), uniqUpTo(3)(z),"
              + " groupBitmap(id), arraySort(groupUniqArray(z))",
          "sumMap([i % 3, 7], [ifNull(z, 0), 1]), maxMap([s], [id]), sumMap(map(s, i)),"
              + " quantileBFloat16(f), quantileBFloat16Weighted(0.9)(i, id % 3),"
              + " round(quantileDD(0.01, 0.7)(i), 6)",
          "quantilesExactLow(0, 0.5, 1)(g), quantileExactHigh(d),"
              + " round(quantileExactInclusive(0.3)(f), 6), quantilesExactWeighted(0, 0.4, 1)(g,"
              + " c), quantileExactWeighted(u, id), quantilesTiming(0.1, 0.9)(g * 300),"
              + " quantileTimingWeighted(u % 33000, c), sumKahan(f), round(avgWeighted(i, id / 2),"
              + " 6), round(kurtPop(f), 6), round(entropy(g), 6)",
          "windowFunnel(9)(day, c = 0, i > 50, s = '7'), windowFunnel(50, 'strict_increase')(u %"
              + " 9999, c = 0, c = 1, c = 2), sequenceCount('(?1)(?t>2)(?2).(?1)')(toUInt64(50000"
              + " - id), c = 1, i > 0), retention(i = 7, c = 2, z = 1), groupArraySorted(3)(d),"
              + " groupArraySorted(4)(s), cityHash64(groupArrayMovingSum(5)(i)),"
              + " singleValueOrNull(name), singleValueOrNull(f * 0), singleValueOrNull(g * nan)");

  private final Random random = new Random(Seeds.seed());
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(2));
  private final Session session = new Session(engine);

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  @Test
  void everyFunctionAgrees() throws IOException {
    try (ChdbPeer peer = ChdbPeer.start()) {
      for (String statement :
          List.of(
              "CREATE TABLE t (id UInt32, run UInt32, name Nullable(String), i Int16, u UInt64, d"
                  + " Decimal(18, 2), w Int128, f Float64, g Float32, day Date, s String, z"
                  + " Nullable(Int8), c UInt8) ENGINE = MergeTree ORDER BY id",
              "INSERT INTO t SELECT number, toUInt32(sqrt(number / 40)) AS run, if(run %% 5 = 0, NULL, repeat('ab', run %% 3)), toInt16(h) %% 100, if(run = 3, 18446744073709551615, h), toDecimal64(toInt32(h), 2), toInt128(toInt64(h)) * 1000000007, toInt8(h) / 4, if(h %% 3 = 0 OR run = 2, nan, toInt8(h)), toDate(h %% 700), toString(h %% 30), if(h %% 7 < 3 OR run = 4, NULL, h %% 5), h %% 11 %% 3 * (run != 6) FROM (SELECT number, intHash64(number + %s) AS h FROM numbers(50000))"
                  .formatted(random.nextInt(1000)))) {
        sql(statement);
        peer.run(statement);
      }
      for (String key : List.of("", "run", "name, intDiv(run, 2)", "i % 4", "intDiv(id, 50)")) {
        for (String calls : CALLS) {
          String query =
              "SELECT "
                  + calls
                  + " FROM t"
                  + (key.isEmpty() ? "" : " GROUP BY " + key + " ORDER BY " + key)
                  + " SETTINGS max_threads = 1, compile_aggregate_expressions = 0";
          String there =
              query
                  .replaceAll("\\{(-?)(.*?)}", "($2, $1id)")
                  .replace("avg(u)", "avg(toInt128(u))") // its sum wraps
                  // It loses a chain where two steps have one time.
                  .replace(
                      "(50, 'strict_increase')(u % 9999,",
                      "(500)(toUInt32(u % 9999 * 10 + 2 - c),");

          assertThat(sql(query.replaceAll("\\{-?(.*?)}", "$1")).lines())
              .as(query)
              .containsExactlyElementsOf(peer.text(there).lines().toList());
        }
      }
    }
  }

  /** Groups of all sizes cross the limits at which a list becomes a set or a sketch. */
  @Test
  void theStatesOfManyGroupsHaveTheSameBytes() throws IOException {
    try (ChdbPeer peer = ChdbPeer.start()) {
      for (String statement :
          List.of(
              "CREATE TABLE t (id UInt32, g UInt32, piece UInt8, u UInt64, s String) ENGINE ="
                  + " MergeTree ORDER BY id",
              "INSERT INTO t SELECT number, toUInt32(pow(h %% 9973 / 9973, 4) * 500), intDiv(h, 9973) %% 5, h %% 1500 * 77, repeat(toString(h %% 900), h %% 4) FROM (SELECT number, intHash64(number + %s) AS h FROM numbers(30000))"
                  .formatted(random.nextInt(1000)))) {
        sql(statement);
        peer.run(statement);
      }
      for (String call :
          List.of(
              "uniq#(u)",
              "uniq#(s)",
              "uniqExact#(u)",
              "uniqExact#(s)",
              "uniqCombined#(u)",
              "uniqCombined#(12)(s)",
              "uniqHLL12#(u)",
              "groupBitmap#(toUInt32(u))",
              "groupUniqArray#(u)",
              "groupUniqArray#(toUInt128(u))",
              "groupUniqArray#(s)",
              "groupUniqArray#(20)(u)",
              "quantile#(0.3)(u)",
              "quantileExact#(0.3)(u)",
              "quantileTDigest#(0.3)(u)",
              "argMax#(s, u)",
              "argMin#([s], s)",
              "sumMap#([toInt8(u)], [u])",
              "maxMap#([concat('a long key ', s)], [u])")) {
        String state = call.replace("#", "State");
        String ofStates =
            call.replaceFirst("\\)\\(.*", ")").replaceFirst("#\\([^\\d].*", "#") + "(x)";
        for (String statement :
            List.of(
                "DROP TABLE IF EXISTS stored",
                "CREATE TABLE stored ENGINE = MergeTree ORDER BY (g, piece) AS SELECT g, piece, %s AS x FROM t GROUP BY g, piece SETTINGS max_threads = 1"
                    .formatted(state))) {
          sql(statement);
          peer.run(statement);
        }
        for (String select :
            List.of(
                "cityHash64(hex(" + state + ")) FROM t",
                ofStates.replace("#", "Merge") + " FROM stored",
                "cityHash64(hex(" + ofStates.replace("#", "MergeState") + ")) FROM stored")) {
          String query = "SELECT " + select + " GROUP BY g ORDER BY g SETTINGS max_threads = 1";
          assertThat(sql(query).lines())
              .as(query)
              .containsExactlyElementsOf(peer.text(query).lines().toList());
        }
      }
    }
  }
}
