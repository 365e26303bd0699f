package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The tables, changes and queries of {@link VectorsPropertyTest} beside ClickHouse 26.7, in each
 * state of the cache of columns. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("peer")
class VectorsPeerTest {
  private static final int QUERIES_PER_CHANGE = 10;
  private static final int CHANGES_PER_TABLE = 3;

  /** The rows of a large table would be too many for one answer of the peer. */
  private static final String DIGEST =
      "SELECT count(), sum(cityHash64(toString(tuple(*)))) FROM (@)";

  private final List<String> unlike = new ArrayList<>();
  private int asked;
  private int compared;

  @Test
  void theAnswersAreThoseOfClickHouseInEachStateOfTheCache(@TempDir Path directory)
      throws IOException {
    System.out.println("VectorsPeerTest: seeds from " + Seeds.seed());
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    EngineConfig config =
        EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0);
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(config.withThreads(3))) {
      Session session = new Session(engine);
      session.update(RandomVectorTable.SETTINGS);
      session.update("SET coppice_allow_value_loss = 1"); // the table's changes narrow integers
      peer.run(RandomVectorTable.SETTINGS);
      // By its statistics, 26.7 leaves out parts whose NaN passes a negated comparison.
      peer.run("SET use_statistics_for_part_pruning = 0");
      // After a PREWHERE of several steps, 26.7 computes an added column's DEFAULT from zeros.
      peer.run("SET optimize_move_to_prewhere = 0");
      // 26.7 makes max(x) + 1 of max(x + 1), which is 1 and not 0 without rows.
      peer.run("SET optimize_arithmetic_operations_in_aggregate_functions = 0");
      long last = Seeds.seed() + Seeds.count(3);
      for (long seed = Seeds.seed();
          (seed < last || System.nanoTime() < end) && unlike.size() < 9;
          seed++) {
        check(seed, peer, session, new CacheStates(engine, session));
      }
      assertThat(engine.columnCache().hitCount()).isPositive();
    }
    System.out.printf("%s queries, %s compared%n", asked, compared);
    assertThat(unlike.size()).as("different answers, printed above").isZero();
    assertThat(compared).isGreaterThan(asked * 3 / 4);
  }

  private void check(long seed, ChdbPeer peer, Session session, CacheStates states)
      throws IOException {
    RandomVectorTable table = new RandomVectorTable(seed);
    RandomVectorQueries queries = new RandomVectorQueries(table, seed);
    String from = table.replacing ? "t FINAL" : "t";
    String everything = RandomVectorQueries.everything().replace("$", from);
    List<String> history = new ArrayList<>();
    boolean large = seed % 6 == 5; // for several threads, and for the ways to hold many groups
    for (int step = 0; step <= (large ? 1 : CHANGES_PER_TABLE); step++) {
      for (String statement : step == 0 ? table.create(large ? 100_000 : 8300) : table.change("")) {
        history.add(statement);
        session.update(statement);
        peer.run(statement);
      }
      int before = unlike.size();
      for (int i = 0; i <= QUERIES_PER_CHANGE; i++) {
        history.add(queries.settings());
        session.update(history.get(history.size() - 1));
        String rows = i == 0 ? everything : queries.next().replace("$", from);
        String query = large ? DIGEST.replace("@", rows) : rows;
        ChdbPeer.Answer answer = peer.ask(query, "TSV");
        asked++;
        if (!answer.ok()) {
          peer.run("SELECT 1"); // takes what the failed query has left in the output
          if (answer.code() != ErrorCode.DECIMAL_OVERFLOW.number()) {
            System.out.printf("refused by 26.7: %s%n  %.200s%n", query, answer.error());
            continue;
          }
        }
        compared++;
        List<String> theirs =
            answer.ok()
                ? new String(answer.bytes(), StandardCharsets.UTF_8).lines().sorted().toList()
                : List.of("error " + answer.code());
        states
            .difference(query, theirs, i % 3 == 2)
            .ifPresent(how -> unlike.add("seed %s: %s%n  %s".formatted(seed, query, how)));
      }
      if (unlike.size() > before) {
        history.forEach(statement -> System.out.println(statement + ";"));
        unlike.subList(before, unlike.size()).forEach(System.out::println);
        return;
      }
      for (int read = 0; read < 2; read++) { // the next change finds all columns cached
        states.answer(everything);
      }
    }
  }
}
