package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.RandomQueries;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The same queries over the same rows in ClickHouse 26.7 and here: equal texts. */
@Tag("peer")
class QueryPeerTest {
  private static final int QUERIES = 150;
  private static final DataFormat FORMAT = DataFormat.TSV_WITH_NAMES_AND_TYPES;

  @TempDir Path directory;

  @Test
  void queriesAreEqual() throws IOException {
    long seed = Seeds.seed();
    RandomQueries queries = new RandomQueries(seed);
    Set<String> asked = new LinkedHashSet<>();
    while (asked.size() < QUERIES) {
      asked.add(queries.next());
    }
    List<String> unlike = new ArrayList<>();
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      // With it, 26.7 refuses quantile(1)(x) beside another quantile of x.
      peer.run("SET optimize_syntax_fuse_functions = 0");
      peer.run(RandomQueries.CREATE);
      peer.run(RandomQueries.INSERT);
      session.execute(RandomQueries.CREATE).close();
      String rows =
          new String(peer.query("SELECT * FROM t ORDER BY id", "TSV"), StandardCharsets.UTF_8);
      session.execute("INSERT INTO t FORMAT TSV\n" + rows).close();
      for (String query : asked) {
        ChdbPeer.Answer answer = peer.ask(query, FORMAT.text());
        String theirs =
            answer.ok()
                ? new String(answer.bytes(), StandardCharsets.UTF_8).stripTrailing()
                : "error " + answer.code();
        String ours;
        try {
          ours = Texts.text(session, engine.allocator(), query, FORMAT).stripTrailing();
        } catch (EngineException e) {
          ours = "error " + e.code().number();
          if (!ours.equals(theirs)) {
            ours += ": " + e.getMessage();
          }
        }
        if (!ours.equals(theirs)) {
          unlike.add(
              query + "\n  theirs: " + few(theirs + answer.error()) + "\n  ours:   " + few(ours));
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    assertThat(unlike).as("of %d queries, seed %d", QUERIES, seed).isEmpty();
  }

  private static String few(String text) {
    return text.length() <= 400 ? text : text.substring(0, 400) + "…";
  }
}
