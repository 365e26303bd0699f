package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import java.sql.BatchUpdateException;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random upserts give DuckDB's counts and tables. A batch gives what DuckDB gives for its
 * statements one by one. {@code -Dcoppice.minutes=N} tries further seeds.
 */
@Tag("sweep")
@Tag("extended")
class UpsertsPropertyTest {
  private static final int STATEMENTS = 50;

  private final List<String> history = new ArrayList<>();
  private int succeeded;

  /** DuckDB has failed for a reason of its own, which ends the seed. */
  private static final class OracleFailed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    OracleFailed(String statement) {
      super(statement);
    }
  }

  @Test
  void agreesWithDuckDb() throws SQLException {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    int count = 0;
    for (; count < Seeds.count(Sweep.size(2, 30)) || System.nanoTime() < end; count++) {
      try {
        run(Seeds.seed() + count);
      } catch (OracleFailed e) {
        System.out.println("Note: DuckDB has failed in " + e.getMessage());
      }
    }
    System.out.printf("%s seeds from %s, %s succeeded%n", count, Seeds.seed(), succeeded);
    assertThat(succeeded).isGreaterThan(count * STATEMENTS / 3);
  }

  private void run(long seed) throws SQLException {
    RandomUpserts random = new RandomUpserts(seed);
    history.clear();
    history.add("-Dcoppice.seed=" + seed + " -Dcoppice.count=1");
    try (var small = SmallThresholds.draw(seed);
        ComparedDatabase coppice = ComparedDatabase.coppice();
        ComparedDatabase duckDb = ComparedDatabase.duckDb()) {
      for (String definition : RandomUpserts.definitions()) {
        duckDb.run(definition);
        history.add(definition + random.layout(definition));
        coppice.run(history.get(history.size() - 1));
      }
      List<ComparedDatabase> both = List.of(coppice, duckDb);
      for (String table : List.of("s", "s", "n", "n")) {
        String sql = random.filling(table);
        compare(both, sql, database -> database.answer(sql));
      }
      boolean open = false;
      for (int i = 0; i < STATEMENTS; i++) {
        if (random.chance(open ? 0.3 : 0.1)) {
          String control = open ? "COMMIT" : "BEGIN";
          compare(both, control, database -> database.answer(control));
          open = !open;
        }
        if (step(both, random, open)) {
          succeeded++;
        } else if (open) {
          compare(both, "ROLLBACK", database -> database.answer("ROLLBACK"));
          open = false;
        }
        for (String table : RandomUpserts.TARGETS) {
          String rows = coppice.answer("SELECT * FROM " + table);
          if (rows.equals(ComparedDatabase.ERROR)) {
            throw new AssertionError(describe(both, "table " + table), coppice.lastError());
          }
          assertThat(rows)
              .as(() -> describe(both, "table " + table))
              .isEqualTo(duckDb.answer("SELECT * FROM " + table));
        }
      }
    }
  }

  /** Returns whether the statement has succeeded. */
  private boolean step(List<ComparedDatabase> both, RandomUpserts random, boolean open) {
    if (random.chance(0.7)) {
      String sql = random.statement();
      return compare(both, sql, database -> database.answer(sql));
    }
    RandomUpserts.Batch batch = random.batch();
    return compare(
        both,
        batch.toString(),
        database -> {
          String counts = counts(database, batch, database.equals(both.get(0)));
          // The failure of a transaction has no counts that last.
          return open && counts.endsWith(ComparedDatabase.ERROR) ? ComparedDatabase.ERROR : counts;
        });
  }

  private boolean compare(
      List<ComparedDatabase> both, String text, Function<ComparedDatabase, String> answer) {
    history.add(text);
    String found = answer.apply(both.get(0));
    String expected = answer.apply(both.get(1));
    if (expected.endsWith(ComparedDatabase.ERROR)) {
      String error = both.get(1).lastError().getMessage();
      // The standard checks a key at the end of a statement. DuckDB may insert before it deletes.
      boolean early =
          !found.equals(expected)
              && error.contains("Duplicate key")
              && text.contains("THEN DELETE");
      if (early || error.contains("INTERNAL Error")) {
        throw new OracleFailed(text + ": " + error.lines().findFirst().orElseThrow());
      }
    }
    assertThat(found).as(() -> describe(both, "its answer")).isEqualTo(expected);
    return !found.endsWith(ComparedDatabase.ERROR);
  }

  private String describe(List<ComparedDatabase> both, String compared) {
    return "%s;%nlast errors: %s%n%s%n%s"
        .formatted(
            String.join(";\n", history),
            both.get(0).lastError(),
            both.get(1).lastError(),
            compared);
  }

  /** The counts up to the first set that fails. */
  private static String counts(
      ComparedDatabase database, RandomUpserts.Batch batch, boolean together) {
    List<Integer> counts = new ArrayList<>();
    try (PreparedStatement statement = database.connection.prepareStatement(batch.sql())) {
      for (List<Object> set : batch.sets()) {
        for (int i = 0; i < set.size(); i++) {
          statement.setObject(i + 1, set.get(i));
        }
        if (together) {
          statement.addBatch();
        } else {
          counts.add(statement.executeUpdate());
        }
      }
      return together ? Arrays.toString(statement.executeBatch()) : counts.toString();
    } catch (SQLException e) {
      database.noteError(e);
      return (e instanceof BatchUpdateException done
              ? Arrays.toString(done.getUpdateCounts())
              : counts)
          + ComparedDatabase.ERROR;
    }
  }
}
