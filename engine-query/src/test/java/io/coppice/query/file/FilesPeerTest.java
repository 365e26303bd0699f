package io.coppice.query.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Patterns, Hive partitions and inserts into files have the results that they have in 26.7. */
@Tag("peer")
class FilesPeerTest extends FileStatements {
  private static final String STATEMENTS =
      """
      INSERT INTO FUNCTION file('DIR/h/y={_partition_id}/d=2020-01-02/s=a b/p.parquet') PARTITION BY 2020 + n % 3 SELECT number AS n FROM numbers(9)
      INSERT INTO FUNCTION file('DIR/m/f{_partition_id}.csv') PARTITION BY s SELECT arrayJoin(['1', '2', '10', '01', '02', 'sub/s', 'sub/deep/t']) AS s
      INSERT INTO FUNCTION file('DIR/t/{_partition_id}.csv') PARTITION BY (number % 2, 'a') SELECT number FROM numbers(4)
      INSERT INTO FUNCTION file('DIR/one.csv') PARTITION BY number SELECT number FROM numbers(2)
      INSERT INTO FUNCTION file('DIR/w.csv', CSVWithNames, 'a Int8, b Int8 DEFAULT 5') (a) VALUES (1)
      INSERT INTO FUNCTION file('DIR/w.csv', CSVWithNames, 'a Int8, b Int8') SELECT 2, 3
      INSERT INTO FUNCTION file('DIR/a.parquet') SELECT 1 AS a
      INSERT INTO FUNCTION file('DIR/a.parquet') SELECT 2 AS a
      INSERT INTO FUNCTION file('DIR/a.parquet') SETTINGS engine_file_allow_create_multiple_files = 1 SELECT 3 AS a, 'x' AS b
      INSERT INTO FUNCTION file('DIR/*.csv') SELECT 1
      INSERT INTO FUNCTION file('DIR/{_partition_id}.csv') PARTITION BY s SELECT 'a*' AS s
      SELECT *, toTypeName((y, d, s, _path, _file, _size, _time)) FROM file('DIR/h/**/*.parquet') ORDER BY n
      SELECT * FROM file('DIR/h/*/*/*/p.parquet', Parquet, 'y UInt16, n Int8') WHERE y > 2020 ORDER BY n
      SELECT * FROM file('DIR/h/y={2020..2021}/**') ORDER BY n SETTINGS use_hive_partitioning = 0
      SELECT _file FROM file('DIR/m/f{1..10}.csv', CSV, 's String') ORDER BY 1
      SELECT _file FROM file('DIR/m/f{01..10}.csv', CSV, 's String') ORDER BY 1
      SELECT _file FROM file('DIR/m/{fsub/s,f2,none}.csv', CSV, 's String') ORDER BY 1
      SELECT _file FROM file('DIR/m/**.csv', CSV, 's String') ORDER BY 1
      SELECT _file, _size FROM file('DIR/m/**/?.csv', CSV, 's String') ORDER BY 1
      SELECT _file FROM file('DIR/m', CSV, 's String') ORDER BY 1
      SELECT _file, * FROM file('DIR/t/*') ORDER BY 2
      SELECT * FROM file('DIR/one.csv')
      SELECT * FROM file('DIR/w.csv', TSVRaw, 'line String')
      SELECT _file, a, ifNull(b, '') /* 26.7 has no NULL for a missing column */ FROM file('DIR/a*.parquet') ORDER BY a SETTINGS schema_inference_mode = 'union'
      SELECT * FROM file('DIR/none*.csv', CSV)
      SELECT count() FROM file('DIR/none*.csv', CSV, 'a Int8')
      SELECT count() FROM file('DIR/none.csv', CSV, 'a Int8')
      SELECT * FROM input('a Int8')
      """;

  @Test
  void statementsHaveTheSameOutcomes() throws IOException {
    String theirs = Files.createDirectories(root.resolve("theirs")).toString();
    try (ChdbPeer peer = ChdbPeer.start()) {
      for (String sql : STATEMENTS.lines().toList()) {
        ChdbPeer.Answer answer = peer.ask(sql.replace("DIR", theirs), "TSV");
        String own;
        try {
          if (sql.startsWith("INSERT")) {
            run(sql);
          }
          own = sql.startsWith("INSERT") ? "" : Texts.tsv(session, engine.allocator(), filled(sql));
        } catch (EngineException e) {
          own = "error " + e.code().number();
        }
        assertThat(own.stripTrailing())
            .as(sql)
            .isEqualTo(
                answer.ok()
                    ? new String(answer.bytes(), UTF_8).stripTrailing()
                    : "error " + answer.code());
      }
    }
  }
}
