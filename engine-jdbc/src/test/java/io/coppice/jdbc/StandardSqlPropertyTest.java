package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random standard statements have the answers and the failures on which DuckDB and H2 agree. */
@Tag("sweep")
@Tag("extended")
class StandardSqlPropertyTest {

  private static final int FIRST_INSERTS = 14;
  private static final int FIRST_EDGE = 120;
  private static final int STATEMENTS = 200;

  private int compared;
  private int failing;
  private final List<String> differences = new ArrayList<>();

  @Test
  void randomStatementsAgree() throws SQLException {
    int count = Seeds.count(Sweep.size(1, 30));
    Instant end = Instant.now().plus(Duration.ofMinutes(Integer.getInteger("coppice.minutes", 0)));
    int rounds = 0;
    while (rounds < count || Instant.now().isBefore(end)) {
      run(Seeds.seed() + rounds++);
    }
    System.out.printf(
        "%s seeds, %s statements compared, %s of them errors%n", rounds, compared, failing);
    assertThat(String.join("\n", differences)).isEmpty();
    assertThat(compared - failing)
        .as("answers on which the two agree")
        .isGreaterThan(rounds * STATEMENTS / 2);
  }

  private void run(long seed) throws SQLException {
    RandomStatements random = new RandomStatements(seed);
    EdgeStatements edges = new EdgeStatements(seed);
    try (ComparedDatabase coppice = ComparedDatabase.coppice();
        ComparedDatabase duckDb = ComparedDatabase.duckDb();
        ComparedDatabase h2 = ComparedDatabase.h2()) {
      for (String definition :
          Stream.concat(RandomStatements.definitions().stream(), edges.definitions().stream())
              .toList()) {
        for (ComparedDatabase database : List.of(coppice, duckDb, h2)) {
          database.run(definition);
        }
      }
      for (int i = 0; i < STATEMENTS; i++) {
        boolean changes = i < FIRST_INSERTS || i % 6 == 0;
        String sql =
            i < FIRST_INSERTS
                ? random.insert()
                : i >= FIRST_EDGE
                    ? (changes ? edges.change() : edges.query())
                    : changes ? random.change() : random.query();
        Optional<List<String>> expected = agreed(sql, changes, duckDb, h2);
        if (expected.isPresent()) {
          compared++;
          failing += expected.get().get(0).equals(ComparedDatabase.ERROR) ? 1 : 0;
          List<String> found = outcome(coppice, sql, changes);
          if (!found.equals(expected.get())) {
            String difference =
                "-Dcoppice.seed=%s: %s%nexpected %s%nfound    %s"
                    .formatted(
                        seed,
                        sql,
                        expected.get(),
                        found.get(0).equals(ComparedDatabase.ERROR) ? coppice.lastError() : found);
            System.out.println(difference); // a long run goes on with the next seed
            differences.add(difference);
            return;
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
      Stream.of("t", "u", "e")
          .forEach(table -> outcome.add(database.answer("SELECT * FROM " + table)));
    }
    return outcome;
  }
}
