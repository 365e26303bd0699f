package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random queries with joins, ARRAY JOIN, subtotals and windows beside ClickHouse 26.7: equal names,
 * types and rows.
 */
@Tag("peer")
class JoinsPeerTest {
  private static final DataFormat FORMAT = DataFormat.TSV_WITH_NAMES_AND_TYPES;

  private static final String SPILLING =
      ", max_bytes_before_external_join = 1, max_bytes_before_external_sort = 1";

  @TempDir Path directory;

  @Test
  void randomQueriesGiveTheSameRows() throws IOException {
    long first = Seeds.seed();
    int scripts = Seeds.count(60, 100);
    List<String> unlike = new ArrayList<>();
    int compared = 0;
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine =
            Engine.open(
                EngineConfig.at(directory)
                    .withBackgroundThreads(0)
                    .withDurability(Durability.FAST))) {
      Session session = new Session(engine);
      for (long seed = first; seed < first + scripts; seed++) {
        RandomJoinScript script = new RandomJoinScript(seed);
        for (String sql : script.tables()) {
          peer.run(sql.replaceFirst("MergeTree.*", "Memory")); // which is quicker to create
          session.execute(sql).close();
        }
        for (String sql : script.padding()) {
          session.execute(sql).close();
        }
        for (String sql : script.queries()) {
          ChdbPeer.Answer answer = peer.ask(sql, FORMAT.text());
          String theirs =
              answer.ok()
                  ? sorted(new String(answer.bytes(), StandardCharsets.UTF_8))
                  : answer.error();
          String ours = ours(session, engine, seed % 3 == 0 ? sql + SPILLING : sql);
          compared++;
          if (!ours.equals(theirs)) {
            unlike.add(
                "seed " + seed + ": " + sql + "\n  theirs: " + theirs + "\n  ours:   " + ours);
          }
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    System.out.println(compared + " queries compared");
    unlike.forEach(System.out::println);
    assertThat(unlike.size()).as("queries that differ").isZero();
  }

  private static String ours(Session session, Engine engine, String sql) throws IOException {
    try {
      return sorted(Texts.text(session, engine.allocator(), sql, FORMAT));
    } catch (EngineException e) {
      return "our error: " + e.getMessage();
    }
  }

  private static String sorted(String text) {
    return text.lines().sorted().collect(Collectors.joining(" | "));
  }

  @Test
  void totalsAreWrittenAlikeInEveryTextFormat() throws IOException {
    String sql =
        "SELECT number % 3 AS k, sum(number) * 1000000 AS n, (toString(k), [1]) AS t FROM numbers(9) GROUP BY k"
            + " WITH TOTALS ORDER BY k SETTINGS output_format_write_statistics = 0";
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(directory)) {
      for (DataFormat format : DataFormat.values()) {
        if (format.output()
            && !format.text().matches("(Native|RowBinary|Arrow|Parquet|RawBLOB).*")) {
          // A line of progress has the elapsed time.
          String progress = "\n\\{\"progress\".*";
          assertThat(
                  Texts.text(new Session(engine), engine.allocator(), sql, format)
                      .replaceAll(progress, ""))
              .as(format.text())
              .isEqualTo(
                  new String(peer.query(sql, format.text()), StandardCharsets.UTF_8)
                      .replaceAll(progress, "")
                      .replaceFirst("\n\\z", ""));
        }
      }
    }
  }
}
