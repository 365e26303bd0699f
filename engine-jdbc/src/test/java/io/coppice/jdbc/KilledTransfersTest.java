package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.ForkedJvm;
import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A process moves amounts between accounts on three threads, and is killed. Read-only engines check
 * the ledger beside it and after each kill. {@code -Dcoppice.minutes} makes it longer.
 */
@Tag("slow")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class KilledTransfersTest {
  private static final int ACCOUNTS = 20_000;
  private static final int MIN_KILLS = 4;
  private static final String DONE = "committed ";

  /** The accounts whose balance is not what their transfers give. */
  private static final String UNBALANCED =
      """
      SELECT count(*) FROM (
        SELECT id FROM (
          SELECT id, 1000 - balance AS amount FROM accounts
          UNION ALL SELECT payer, -amount FROM transfers
          UNION ALL SELECT payee, amount FROM transfers) entries
        GROUP BY id HAVING sum(amount) <> 0) wrong""";

  private final Set<Long> acknowledged = new HashSet<>();
  @TempDir Path directory;

  private static Connection connect(String path, String options) throws SQLException {
    return DriverManager.getConnection("jdbc:coppice:" + path + "?standard_sql=true" + options);
  }

  /** The process that is killed. Its arguments are the directory and its first id. */
  static final class Writer {
    private Writer() {}

    public static void main(String[] arguments) {
      AtomicLong ids = new AtomicLong(Long.parseLong(arguments[1]));
      for (int i = 0; i < 3; i++) {
        new Thread(() -> write(arguments[0], ids)).start();
      }
    }

    private static void write(String path, AtomicLong ids) {
      try (Connection connection = connect(path, "");
          Statement statement = connection.createStatement()) {
        connection.setAutoCommit(false);
        while (true) {
          long id = ids.incrementAndGet();
          try {
            transfer(statement, id);
            connection.commit();
            System.out.println(DONE + id + ";");
          } catch (SQLException e) {
            if (!"40001".equals(e.getSQLState())) {
              throw e;
            }
            connection.rollback();
          }
        }
      } catch (SQLException e) {
        System.out.println(e);
        Runtime.getRuntime().halt(1);
      }
    }

    /** Half of the transfers are between five accounts, so that some conflict. */
    private static void transfer(Statement statement, long id) throws SQLException {
      SplittableRandom random = new SplittableRandom(id);
      int among = random.nextBoolean() ? 5 : ACCOUNTS;
      int payer = random.nextInt(among);
      int payee = random.nextInt(among);
      int amount = 1 + random.nextInt(9);
      String change = "UPDATE accounts SET balance = balance + %s WHERE id = %s";
      statement.executeUpdate(change.formatted(-amount, payer));
      statement.executeUpdate(
          "INSERT INTO transfers VALUES (%s, %s, %s, %s)".formatted(id, payer, payee, amount));
      statement.executeUpdate(change.formatted(amount, payee));
    }
  }

  private static long number(Statement statement, String query) throws SQLException {
    try (ResultSet result = statement.executeQuery(query)) {
      result.next();
      return result.getLong(1);
    }
  }

  private void check(String options) throws SQLException {
    try (Connection connection = connect(directory.toString(), options);
        Statement statement = connection.createStatement()) {
      assertThat(number(statement, UNBALANCED)).isZero();
      assertThat(number(statement, "SELECT count(*) FROM accounts")).isEqualTo(ACCOUNTS);
      Set<Long> lost = new HashSet<>(acknowledged);
      try (ResultSet ids = statement.executeQuery("SELECT id FROM transfers")) {
        while (ids.next()) {
          lost.remove(ids.getLong(1));
        }
      }
      assertThat(lost).isEmpty();
    }
  }

  /** Notes some acknowledgements, or all that are left. A kill may have cut the last line. */
  private void read(BufferedReader lines, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      String line = lines.readLine();
      if (line == null && count == Integer.MAX_VALUE) {
        return;
      }
      if (count < Integer.MAX_VALUE) {
        assertThat(line).matches(DONE + "[0-9]+;");
      }
      if (line.endsWith(";")) {
        acknowledged.add(Long.parseLong(line.substring(DONE.length(), line.length() - 1)));
      }
    }
  }

  @Test
  void theLedgerBalancesAndKeepsEachAcknowledgedTransfer() throws Exception {
    try (Connection connection = connect(directory.toString(), "");
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE accounts (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
      statement.execute(
          "CREATE TABLE transfers (id BIGINT PRIMARY KEY, payer BIGINT, payee BIGINT, amount BIGINT)");
      statement.execute("INSERT INTO accounts SELECT number, 1000 FROM numbers(" + ACCOUNTS + ")");
    }
    SplittableRandom random = new SplittableRandom(Seeds.seed());
    long endNanos =
        System.nanoTime() + TimeUnit.MINUTES.toNanos(Integer.getInteger("coppice.minutes", 0));
    int kills = 0;
    for (; kills < MIN_KILLS || System.nanoTime() - endNanos < 0; kills++) {
      String firstId = Long.toString((Seeds.seed() + kills) * 1_000_000);
      Process writer = ForkedJvm.start(Writer.class, 256, 256, directory.toString(), firstId);
      try (BufferedReader lines = writer.inputReader(StandardCharsets.UTF_8)) {
        read(lines, 1 + random.nextInt(600));
        check("&read_only=true");
        read(lines, random.nextInt(100));
        writer.toHandle().destroyForcibly(); // the process's own method would close its output
        read(lines, Integer.MAX_VALUE);
      } finally {
        writer.destroyForcibly().waitFor();
      }
      assertThat(directory.resolve("coppice_redo")).isNotEmptyDirectory();
      check("&read_only=true");
    }
    check("");
    assertThat(Files.exists(directory.resolve("coppice_redo"))).isFalse();
    System.out.printf("%s kills, %s transfers%n", kills, acknowledged.size());
  }
}
