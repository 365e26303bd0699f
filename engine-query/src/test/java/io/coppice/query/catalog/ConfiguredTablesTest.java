package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.merge.run.GraphiteRollup;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tables that need a configuration, or a definition that only ClickHouse creates. */
class ConfiguredTablesTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "String, UInt32",
    "LowCardinality(String), DateTime",
    "LowCardinality(String), UInt32"
  })
  void graphiteRollsUpEveryTypeOfPathAndTime(String path, String time) throws IOException {
    GraphiteRollup hourly =
        GraphiteRollup.of(
            List.of(
                new GraphiteRollup.Rule(
                    GraphiteRollup.Metrics.ALL,
                    Optional.empty(),
                    Optional.of("avg"),
                    List.of(new GraphiteRollup.Retention(0, 3600)))));
    try (Engine engine =
        Engine.open(EngineConfig.at(directory).withGraphiteRollups(Map.of("hourly", hourly)))) {
      Session session = new Session(engine);
      run(
          session,
          "CREATE TABLE points (Path "
              + path
              + ", Value Float64, Time "
              + time
              + ", Timestamp UInt32) ENGINE = GraphiteMergeTree('hourly') ORDER BY (Path, Time)");
      run(
          session,
          "INSERT INTO points VALUES ('cpu', 1, 1577836810, 1), ('cpu', 3, 1577837410, 1), ('disk', 5, 1577836810, 1)");
      run(
          session,
          "INSERT INTO points VALUES ('disk', 7, 1577840410, 1), ('fan', 9, 1577836810, 1)");
      String points =
          "SELECT toString(arraySort(groupArray((Path, Value, toUInt32(Time))))) FROM points";
      String expected =
          "[('cpu',2,1577836800),('disk',5,1577836800),('disk',7,1577840400),('fan',9,1577836800)]";
      assertThat(text(session, points + " FINAL")).isEqualTo(expected);
      run(session, "OPTIMIZE TABLE points FINAL");
      assertThat(text(session, points)).isEqualTo(expected);
      // A condition sees the rounded time, also where a part has the exact one.
      run(session, "SYSTEM STOP MERGES points");
      run(
          session,
          "INSERT INTO points SETTINGS optimize_on_insert = 0 VALUES ('fan', 1, 1577836820, 1)");
      assertThat(text(session, points + " FINAL WHERE Path = 'fan' AND Time = 1577836800"))
          .isEqualTo("[('fan',5,1577836800)]");
      assertThat(text(session, points + " FINAL WHERE Path = 'fan' AND Time > 1577836800"))
          .isEqualTo("[]");
      // A condition does not change which rows are rolled up together.
      for (String key : List.of("Path, Host, Time", "Host, Path, Time")) {
        run(
            session,
            "CREATE OR REPLACE TABLE hosts (Host String, Path String, Value Float64, Time UInt32,"
                + " Timestamp UInt32) ENGINE = GraphiteMergeTree('hourly') ORDER BY ("
                + key
                + ")");
        run(
            session,
            "INSERT INTO hosts SETTINGS optimize_on_insert = 0"
                + " VALUES ('a', 'cpu', 1, 10, 1), ('a', 'fan', 8, 10, 1), ('b', 'cpu', 3, 20, 1)");
        for (String condition : List.of("Host = 'a'", "Host = 'b'", "Path = 'cpu'")) {
          assertThat(
                  text(session, "SELECT toString(sum(Value)) FROM hosts FINAL WHERE " + condition))
              .isEqualTo(
                  text(
                      session,
                      "SELECT toString(sumIf(Value, " + condition + ")) FROM hosts FINAL"));
        }
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "a TYPE bloom_filter, 0",
    "a TYPE bloom_filter, 1000000",
    "h TYPE bloom_filter, 0",
    "soundex(toString(a)) TYPE minmax, 0",
    "toString(a) TYPE sparse_grams, 0"
  })
  void anIndexThatCannotBeBuiltStopsNoMergeAndNoMutation(String index, int wideBytes)
      throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      run(
          session,
          "CREATE TABLE samples (id UInt32, a Array(Nullable(Float64)), h BFloat16, INDEX i id TYPE set(7) GRANULARITY 1, INDEX kept id TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY tuple() SETTINGS min_bytes_for_wide_part = "
              + wideBytes);
      run(session, "INSERT INTO samples VALUES (1, [1.5, NULL], 1)");
      run(session, "INSERT INTO samples VALUES (2, [2.5], 2)");
    }
    Path definition = directory.resolve("metadata/default/samples.sql");
    String written = Files.readString(definition);
    assertThat(written).contains("INDEX i id TYPE set(7)");
    Files.writeString(
        definition, written.replace("INDEX i id TYPE set(7)", "INDEX foreign_one " + index));
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      run(session, "OPTIMIZE TABLE samples FINAL");
      assertThat(text(session, "SELECT toString(uniqExact(_part)) FROM samples")).isEqualTo("1");
      run(
          session,
          "ALTER TABLE samples UPDATE a = [3.5], h = 3 WHERE id = 2 SETTINGS mutations_sync = 1");
      assertThat(
              text(
                  session,
                  "SELECT toString(a) FROM samples WHERE id = 2 AND has(a, 3.5) AND h = 3 SETTINGS force_data_skipping_indices = 'kept'"))
          .isEqualTo("[3.5]");
      run(session, "ALTER TABLE samples DELETE WHERE id = 2 SETTINGS mutations_sync = 1");
      assertThat(text(session, "SELECT toString(groupArray(a)) FROM samples"))
          .isEqualTo("[[1.5,NULL]]");
    }
  }

  private static void run(Session session, String sql) throws IOException {
    session.execute(sql).close();
  }

  private static String text(Session session, String sql) throws IOException {
    try (QueryResult result = session.execute(sql)) {
      assertThat(result.next()).isTrue();
      return result.batch().getVector(0).getObject(0).toString();
    }
  }
}
