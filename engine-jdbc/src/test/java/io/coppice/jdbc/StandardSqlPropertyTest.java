package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.coppice.fixtures.Sweep;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random standard statements have the answers on which DuckDB and H2 agree. */
@Tag("sweep")
class StandardSqlPropertyTest {
  private static final long SEED = Long.getLong("coppice.seed", 72);
  private static final int FIRST_INSERTS = 14;
  private static final int STATEMENTS = 120;

  private int compared;

  @Test
  void randomStatementsAgree() throws SQLException {
    int rounds = Integer.getInteger("coppice.count", Sweep.size(1, 40));
    for (int round = 0; round < rounds; round++) {
      run(SEED + round);
    }
    assertThat(compared)
        .as("statements on which the two agree")
        .isGreaterThan(rounds * STATEMENTS / 2);
  }

  private void run(long seed) throws SQLException {
    RandomStatements random = new RandomStatements(seed);
    try (ComparedDatabase coppice = ComparedDatabase.coppice();
        ComparedDatabase duckDb = ComparedDatabase.duckDb();
        ComparedDatabase h2 = ComparedDatabase.h2()) {
      for (String definition : RandomStatements.definitions()) {
        for (ComparedDatabase database : List.of(coppice, duckDb, h2)) {
          database.run(definition);
        }
      }
      for (int i = 0; i < STATEMENTS; i++) {
        boolean changes = i < FIRST_INSERTS || i % 6 == 0;
        String sql =
            i < FIRST_INSERTS ? random.insert() : changes ? random.change() : random.query();
        Optional<List<String>> expected = agreed(sql, changes, duckDb, h2);
        // A query need not compute a value that decides nothing, so it need not fail for one.
        if (expected.isPresent()
            && (changes || !expected.get().get(0).equals(ComparedDatabase.ERROR))) {
          compared++;
          List<String> found = outcome(coppice, sql, changes);
          if (!found.equals(expected.get())) {
            fail(
                "seed %d: %s%nexpected %s%nfound    %s",
                seed,
                sql,
                expected.get(),
                found.get(0).equals(ComparedDatabase.ERROR) ? coppice.lastError() : found);
          }
        }
      }
    }
  }

  /** The outcome in both. A change on which they differ is rolled back. */
  private static Optional<List<String>> agreed(
      String sql, boolean changes, ComparedDatabase duckDb, ComparedDatabase h2)
      throws SQLException {
    List<List<String>> outcomes = new ArrayList<>();
    for (ComparedDatabase database : List.of(duckDb, h2)) {
      database.connection.setAutoCommit(false);
      outcomes.add(outcome(database, sql, changes));
    }
    boolean same = outcomes.get(0).equals(outcomes.get(1));
    for (ComparedDatabase database : List.of(duckDb, h2)) {
      if (same && !outcomes.get(0).get(0).equals(ComparedDatabase.ERROR)) {
        database.connection.commit();
      } else {
        database.connection.rollback();
      }
    }
    return Optional.of(outcomes.get(0)).filter(any -> same);
  }

  /** The answer, and the tables after a change. What a failed one has left shows at the next. */
  private static List<String> outcome(ComparedDatabase database, String sql, boolean changes) {
    List<String> outcome = new ArrayList<>(List.of(database.answer(sql)));
    if (changes && !outcome.get(0).equals(ComparedDatabase.ERROR)) {
      RandomStatements.contents().forEach(query -> outcome.add(database.answer(query)));
    }
    return outcome;
  }
}
