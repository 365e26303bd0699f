package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.PostgresPeer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random nested correlated subqueries give the rows that DuckDB gives, in both dialects. */
@Tag("sweep")
@Tag("extended")
class SubqueriesPropertyTest {
  private static final int QUERIES = 60;

  /** These give the queries their standard meaning in ClickHouse's dialect. */
  private static final String NULLS =
      "SET standard_sql = 0, join_use_nulls = 1, group_by_use_nulls = 1, aggregate_functions_null_for_empty = 1";

  private final List<String> differences = new ArrayList<>();

  /**
   * The differences from DuckDB in queries that H2 cannot run. DuckDB is wrong in a few, so one may
   * pass here. {@link #agreesWithPostgres} judges the same queries.
   */
  private final List<String> undecided = new ArrayList<>();

  private int compared;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void agreesWithDuckDb(boolean standard) throws SQLException {
    int count = Seeds.count(Sweep.size(1, 20));
    for (int round = 0; round < count; round++) {
      try (ComparedDatabase duckDb = ComparedDatabase.duckDb();
          ComparedDatabase h2 = ComparedDatabase.h2()) {
        run(Seeds.seed() + round, standard, duckDb, h2);
      }
    }
    requireAgreement(count);
  }

  /** PostgreSQL runs a subquery for each outer row, and takes the joins that DuckDB refuses. */
  @Tag("peer")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void agreesWithPostgres(boolean standard, @TempDir Path directory) throws Exception {
    int count = Seeds.count(Sweep.size(1, 20));
    try (PostgresPeer peer = PostgresPeer.start(directory)) {
      for (int round = 0; round < count; round++) {
        try (ComparedDatabase postgres = ComparedDatabase.postgres(peer)) {
          run(Seeds.seed() + round, standard, postgres, postgres);
          postgres.run("DROP TABLE t, u, w");
        }
      }
    }
    requireAgreement(count);
  }

  private void requireAgreement(int rounds) {
    System.out.printf("%s seeds from %s, %s queries compared%n", rounds, Seeds.seed(), compared);
    assertThat(String.join("\n", differences)).isEmpty();
    undecided.forEach(difference -> System.out.println("Note: left to PostgreSQL: " + difference));
    assertThat(undecided).hasSizeLessThan(2);
    assertThat(compared).isGreaterThan(rounds * QUERIES / 2);
  }

  /**
   * @param second decides where Coppice and the first differ
   */
  private void run(long seed, boolean standard, ComparedDatabase first, ComparedDatabase second)
      throws SQLException {
    RandomSubqueries random = new RandomSubqueries(seed, standard);
    try (ComparedDatabase coppice = ComparedDatabase.coppice()) {
      for (String definition : random.definitions()) {
        for (ComparedDatabase database : Stream.of(coppice, first, second).distinct().toList()) {
          database.run(definition);
        }
      }
      if (!standard) {
        coppice.run(NULLS);
      }
      for (int i = 0; i < QUERIES; i++) {
        String sql = "SELECT * FROM (" + random.query() + ") AS whole";
        String expected = first.answer(sql);
        String found = coppice.answer(sql);
        boolean fails = found.equals(ComparedDatabase.ERROR);
        // In a correlated subquery without rows, DuckDB loses the row of the empty grouping set.
        // PostgreSQL judges those queries.
        boolean unreliable = first != second && sql.contains(", ())") && !found.equals(expected);
        if (fails || !(expected.equals(ComparedDatabase.ERROR) || unreliable)) {
          compared++;
          if (!fails && found.equals(expected)) {
            continue;
          }
          String decided = second.answer(sql.replace(" DISTINCT (", " ("));
          if (fails || !found.equals(decided)) {
            (fails || first == second || !decided.equals(ComparedDatabase.ERROR)
                    ? differences
                    : undecided)
                .add(
                    "-Dcoppice.seed=%s: %s%nexpected %s%nfound    %s"
                        .formatted(seed, sql, expected, fails ? coppice.lastError() : found));
          }
        }
      }
    }
  }
}
