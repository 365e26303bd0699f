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
import java.util.TimeZone;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random standard statements have DuckDB's answers and failures, where a witness confirms them. The
 * JVM, the server, the session that creates the tables and the one that uses them are in four
 * zones.
 */
@Tag("sweep")
abstract class StandardSqlProperties {
  private static final int FIRST_INSERTS = 14;
  private static final int FIRST_EDGE = 120;
  private static final int FIRST_ZONED = 200;
  private static final int STATEMENTS = 280;

  private int compared;
  private int failing;
  private final List<String> differences = new ArrayList<>();

  /** New databases of other products than DuckDB. */
  abstract List<ComparedDatabase> witnesses() throws SQLException;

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
        .as("answers that a witness confirms")
        .isGreaterThan(rounds * STATEMENTS / 2);
  }

  private void run(long seed) throws SQLException {
    ZonedStatements zoned = new ZonedStatements(seed);
    TimeZone.setDefault(TimeZone.getTimeZone(zoned.jvmZone));
    List<ComparedDatabase> peers = new ArrayList<>(List.of(ComparedDatabase.duckDb()));
    try (ComparedDatabase coppice = ComparedDatabase.coppice(zoned.serverZone)) {
      peers.addAll(witnesses());
      run(seed, zoned, coppice, peers);
    } finally {
      for (ComparedDatabase peer : peers) {
        peer.close();
      }
    }
  }

  private void run(
      long seed, ZonedStatements zoned, ComparedDatabase coppice, List<ComparedDatabase> peers)
      throws SQLException {
    RandomStatements random = new RandomStatements(seed);
    EdgeStatements edges = new EdgeStatements(seed);
    List<String> definitions =
        Stream.concat(RandomStatements.definitions().stream(), edges.definitions().stream())
            .toList();
    List<String> inserts = zoned.inserts();
    for (ComparedDatabase database : Stream.concat(Stream.of(coppice), peers.stream()).toList()) {
      database.setZone(zoned.creatorZone);
      database.runAll(definitions);
      database.runAll(
          ZonedStatements.definitions(
              database == coppice ? "Nullable(DateTime64(3, 'UTC'))" : "TIMESTAMP WITH TIME ZONE"));
      database.setZone(zoned.sessionZone);
      database.runAll(inserts);
    }
    for (int i = 0; i < STATEMENTS; i++) {
      boolean changes = i < FIRST_INSERTS || i % 6 == 0 && i < FIRST_ZONED;
      String sql =
          i < FIRST_INSERTS
              ? random.insert()
              : i < FIRST_EDGE
                  ? (changes ? random.change() : random.query())
                  : i < FIRST_ZONED ? (changes ? edges.change() : edges.query()) : zoned.query();
      Optional<List<String>> expected = confirmed(sql, changes, peers);
      if (expected.isEmpty()) {
        continue;
      }
      compared++;
      failing += expected.get().get(0).equals(ComparedDatabase.ERROR) ? 1 : 0;
      List<String> found = outcome(coppice, sql, changes);
      if (!found.equals(expected.get())) {
        String difference =
            "-Dcoppice.seed=%s, server in %s, created in %s, run in %s: %s%nexpected %s%nfound    %s"
                .formatted(
                    seed,
                    zoned.serverZone,
                    zoned.creatorZone,
                    zoned.sessionZone,
                    sql,
                    expected.get(),
                    found.get(0).equals(ComparedDatabase.ERROR) ? coppice.lastError() : found);
        System.out.println(difference); // a long run goes on
        differences.add(difference);
        if (changes) {
          return;
        }
      }
    }
  }

  /**
   * DuckDB's outcome, if a witness has it too. A change needs all witnesses, so that their tables
   * stay equal, and is rolled back otherwise. So does a failure, which may have any cause.
   */
  private static Optional<List<String>> confirmed(
      String sql, boolean changes, List<ComparedDatabase> peers) throws SQLException {
    List<List<String>> outcomes = new ArrayList<>();
    for (ComparedDatabase database : peers) {
      database.connection.setAutoCommit(false);
      outcomes.add(outcome(database, sql, changes));
    }
    List<String> ofDuckDb = outcomes.get(0);
    boolean fails = ofDuckDb.get(0).equals(ComparedDatabase.ERROR);
    long equal = outcomes.stream().filter(ofDuckDb::equals).count();
    boolean confirmed = equal >= (changes || fails ? peers.size() : 2);
    for (ComparedDatabase database : peers) {
      if (confirmed && changes && !fails) {
        database.connection.commit();
      } else {
        database.connection.rollback();
      }
    }
    return Optional.of(ofDuckDb).filter(any -> confirmed);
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
