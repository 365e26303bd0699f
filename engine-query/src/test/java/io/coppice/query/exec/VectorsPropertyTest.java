package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Neither the form of a vector nor the state of the cache of columns changes an answer. The
 * reference is a Memory table that is computed from a model. Its blocks are too small for bounds,
 * runs and lent arrays. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class VectorsPropertyTest {
  private static final int QUERIES_PER_CHANGE = Sweep.size(5, 8);
  private static final int CHANGES_PER_TABLE = Sweep.size(2, 4);

  private final List<String> wrong = new ArrayList<>();
  private Session admin;
  private Session reader;
  private CacheStates states;
  private int asked;
  private int answered;

  @Test
  void theAnswersAreThoseOfSmallBlocksInEachStateOfTheCache(@TempDir Path directory)
      throws IOException {
    System.out.println("VectorsPropertyTest: seeds from " + Seeds.seed());
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    EngineConfig config =
        EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0);
    try (Engine engine = Engine.open(config.withThreads(3))) {
      admin = new Session(engine);
      admin.update(RandomVectorTable.SETTINGS);
      admin.update("CREATE USER reader");
      admin.update("GRANT ALL ON default.* TO reader");
      reader = Session.of(engine, "reader", "");
      reader.update(RandomVectorTable.SETTINGS);
      states = new CacheStates(engine, reader);
      long last = Seeds.seed() + Seeds.count(Sweep.size(2, 9));
      for (long seed = Seeds.seed();
          (seed < last || System.nanoTime() < end) && wrong.size() < 5;
          seed++) {
        long hits = engine.columnCache().hitCount();
        check(seed);
        assertThat(engine.columnCache().hitCount()).as("hits of seed %d", seed).isGreaterThan(hits);
      }
    } finally {
      wrong.forEach(System.out::println);
    }
    System.out.printf("%s queries, %s without an error%n", asked, answered);
    assertThat(wrong.size()).as("wrong answers, printed above").isZero();
    assertThat(answered).isGreaterThan(asked * 3 / 4);
  }

  private void check(long seed) throws IOException {
    RandomVectorTable table = new RandomVectorTable(seed);
    RandomVectorQueries queries = new RandomVectorQueries(table, seed);
    String from = table.replacing ? "t FINAL" : "t";
    List<String> history = new ArrayList<>();
    admin.update("DROP ROW POLICY IF EXISTS some ON t");
    String visible = "1";
    for (int step = 0; step <= CHANGES_PER_TABLE; step++) {
      // Without background threads, an ALTER that does not wait leaves the parts as they are.
      String settings = " SETTINGS coppice_allow_value_loss = 1, alter_sync = " + (seed + step) % 2;
      List<String> change = step == 0 ? table.create(8300) : table.change(settings);
      history.addAll(change);
      run(seed, change);
      if (step == 2 && seed % 2 == 0) {
        visible = "NOT " + table.someRows();
        run(seed, List.of("CREATE ROW POLICY some ON t USING " + visible + " TO reader"));
      }
      int blockRows =
          step == 4 && seed % 3 == 0 ? 3 : 61; // three rows have no range of integers either
      run(seed, table.reference(visible, blockRows));
      assertThat(states.answer("SELECT max(blockSize()) <= " + blockRows + " FROM reference"))
          .containsExactly("1");
      int before = wrong.size();
      String everything = RandomVectorQueries.everything();
      List<String> all = states.answer(everything.replace("$", "reference"));
      compare(seed, everything.replace("$", from), all, false);
      for (int i = 0; i < QUERIES_PER_CHANGE && wrong.size() == before; i++) {
        history.add(queries.settings());
        reader.update(history.get(history.size() - 1));
        String query = queries.next();
        List<String> expected = states.answer(query.replace("$", "reference"));
        compare(seed, query.replace("$", from), expected, i % 3 == 2);
      }
      String ordered = queries.ordered().replace("$", from);
      compare(seed, ordered, states.withoutCache(ordered), false);
      if (wrong.size() > before) {
        history.forEach(statement -> System.out.println(statement + ";"));
        return;
      }
      for (int read = 0; read < 2; read++) { // the next change finds all columns cached
        states.answer(everything.replace("$", from));
      }
    }
  }

  private void run(long seed, List<String> statements) throws IOException {
    for (String statement : statements) {
      try {
        admin.update(statement);
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + statement, e);
      }
    }
  }

  private void compare(long seed, String query, List<String> expected, boolean clearing)
      throws IOException {
    asked++;
    answered += CacheStates.isError(expected) ? 0 : 1;
    states
        .difference(query, expected, clearing)
        .ifPresent(how -> wrong.add("seed %s: %s%n  %s".formatted(seed, query, how)));
  }
}
