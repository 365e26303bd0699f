package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.thread.Periodic;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.runtime.ThreadScheduler;
import io.coppice.query.Session;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The engine outlives the troubles of its host, and takes little from it. */
class GuestTest {
  @TempDir Path root;

  private static long number(Statement sql, String query) throws SQLException {
    try (ResultSet rows = sql.executeQuery(query)) {
      rows.next();
      return rows.getLong(1);
    }
  }

  private static void await(String what, Callable<Boolean> condition) throws Exception {
    for (int i = 0; !condition.call(); i++) {
      assertThat(i).as(what).isLessThan(2400);
      TimeSource.system().pause(Duration.ofMillis(50));
    }
  }

  private static List<Thread> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("coppice-"))
        .toList();
  }

  /** Runs in a JVM of its own, with the test's directory as its working directory. */
  private void fork(Class<?> main) throws Exception {
    Path log = root.resolve("log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Duser.home=" + root.resolve("home"),
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                main.getName())
            .directory(root.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(5, TimeUnit.MINUTES) && process.exitValue() == 0)
          .as(Files.readString(log))
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
  }

  static final class FullHeap {
    static volatile Object[] held;

    public static void main(String[] arguments) throws Exception {
      try (Connection connection =
              DriverManager.getConnection("jdbc:coppice:data?durability=fast");
          Statement sql = connection.createStatement();
          ThreadScheduler scheduler = new ThreadScheduler(TimeSource.system(), 1, 1, 1)) {
        AtomicLong rounds = new AtomicLong();
        Duty[] duty = new Duty[1];
        duty[0] =
            new Duty(
                scheduler,
                TimeSource.system(),
                Scheduler.Lane.COORDINATION,
                () -> {
                  rounds.incrementAndGet();
                  duty[0].wakeIn(Duration.ofMillis(100));
                });
        duty[0].wake();
        sql.execute("CREATE TABLE t (k Int32) ORDER BY k SETTINGS old_parts_lifetime = 0");
        insertAndAwaitCleaning(sql);
        List<Thread> lasting =
            threads().stream()
                .filter(thread -> !thread.getName().matches(".*-(work|sync|merges|moves)"))
                .toList();
        fillHeap();
        assertThat(lasting).hasSizeGreaterThanOrEqualTo(3).allMatch(Thread::isAlive);
        long before = rounds.get();
        insertAndAwaitCleaning(sql);
        await("the duty", () -> rounds.get() > before + 1);
        assertThat(number(sql, "SELECT count() FROM t")).isEqualTo(62);
        assertThat(connection.isValid(0)).isTrue();
      }
    }

    private static void insertAndAwaitCleaning(Statement sql) throws Exception {
      sql.execute("INSERT INTO t SETTINGS async_insert = 1 VALUES (0)");
      for (int i = 0; i < 30; i++) {
        sql.execute("INSERT INTO t VALUES (1)");
      }
      await(
          "merging and cleaning",
          () -> number(sql, "SELECT count() FROM system.parts WHERE table = 't'") < 15);
    }

    private static void fillHeap() {
      long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(7);
      for (int length = 1 << 18; System.nanoTime() < endNanos; ) {
        try {
          Object[] more = new Object[length];
          more[0] = held;
          held = more;
        } catch (OutOfMemoryError e) {
          length = length / 16 + 1;
        }
      }
      held = null;
      System.gc();
    }
  }

  @Test
  @Tag("slow")
  void backgroundWorkOutlivesAFullHeap() throws Exception {
    fork(FullHeap.class);
  }

  /** Keeps closed results whose hash tables would not fit in the heap together. */
  static final class KeptResults {
    private KeptResults() {}

    public static void main(String[] arguments) throws Exception {
      List<ResultSet> kept = new ArrayList<>();
      try (Connection connection = DriverManager.getConnection("jdbc:coppice:");
          Statement sql = connection.createStatement()) {
        while (kept.size() < 40) {
          try (ResultSet rows =
              sql.executeQuery(
                  "SELECT count() FROM (SELECT hex(MD5(toString(number))) AS s FROM numbers(50000) LIMIT 1 BY s)")) {
            assertThat(rows.next()).isTrue();
            assertThat(rows.getInt(1)).isEqualTo(50000);
            kept.add(rows);
          }
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void aClosedResultKeepsNoOperatorAlive() throws Exception {
    fork(KeptResults.class);
  }

  @Test
  @Tag("extended")
  void periodicWorkOutlivesAnyError() throws Exception {
    AtomicLong rounds = new AtomicLong();
    AtomicLong runs = new AtomicLong();
    try (Periodic periodic = new Periodic("failing");
        ThreadScheduler scheduler = new ThreadScheduler(TimeSource.system(), 1, 1, 1)) {
      periodic.start(Duration.ofMillis(10), () -> failOnce(rounds));
      new Duty(scheduler, TimeSource.system(), Scheduler.Lane.MERGE, () -> failOnce(runs)).wake();
      await("second rounds", () -> rounds.get() > 1 && runs.get() > 1);
    }
  }

  private static void failOnce(AtomicLong calls) {
    if (calls.getAndIncrement() == 0) {
      throw new InternalError("planted");
    }
  }

  @Test
  @Tag("slow")
  void anIdleEngineHoldsOneThread() throws Exception {
    List<Thread> before = threads();
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:" + root);
        Statement sql = connection.createStatement()) {
      sql.execute("CREATE TABLE t ORDER BY number AS SELECT number FROM numbers(500000)");
      await(
          "one thread",
          () -> threads().stream().filter(thread -> !before.contains(thread)).count() == 1);
      sql.execute("ALTER TABLE t DELETE WHERE number > 9 SETTINGS mutations_sync = 1");
      assertThat(number(sql, "SELECT count() FROM t")).isEqualTo(10);
    }
  }

  public record Failing(int value) {
    @Override
    public int value() {
      throw new InternalError("planted");
    }
  }

  @Test
  void anErrorArrivesAsAnSqlException() throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:")) {
      connection.createStatement().execute("CREATE TABLE t (v Tuple(value Int32)) ORDER BY ()");
      PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?)");
      insert.setObject(1, new Failing(1));
      assertThatThrownBy(insert::execute)
          .isInstanceOf(SQLException.class)
          .hasRootCauseMessage("planted");
      assertThatThrownBy(insert::addBatch)
          .isInstanceOf(SQLException.class)
          .hasRootCauseMessage("planted");
    }
  }

  static final class Names {
    public static void main(String[] arguments) throws Exception {
      for (String name : List.of(":memory:", "mem:test", "~/db")) {
        try (Connection first = DriverManager.getConnection("jdbc:coppice:" + name);
            Connection second = DriverManager.getConnection("jdbc:coppice:" + name)) {
          first.createStatement().execute("CREATE TABLE t (k Int8) ORDER BY k");
          assertThat(number(second.createStatement(), "EXISTS t"))
              .isEqualTo(name.equals(":memory:") ? 0 : 1);
        }
        assertThat(Path.of(name)).doesNotExist();
        try (Engine earlier = Engine.open(Path.of(name))) {
          new Session(earlier).update("CREATE TABLE kept (k Int8) ORDER BY k");
        }
        try (Connection later = DriverManager.getConnection("jdbc:coppice:" + name)) {
          assertThat(number(later.createStatement(), "EXISTS kept")).isEqualTo(1);
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void theNamesOfOtherDriversYieldToADirectoryWithData() throws Exception {
    fork(Names.class);
    assertThat(root.resolve("home/db/metadata")).isDirectory();
  }

  @Test
  void aProbeForClobsLeavesTheConnectionInItsPool() throws SQLException {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl("jdbc:coppice:" + root);
      pool.setMaximumPoolSize(1);
      try (Connection connection = pool.getConnection()) {
        assertThatThrownBy(connection::createBlob).hasFieldOrPropertyWithValue("SQLState", "HYC00");
        assertThatThrownBy(connection::createClob)
            .isInstanceOf(SQLFeatureNotSupportedException.class);
        assertThat(number(connection.createStatement(), "SELECT 1")).isEqualTo(1);
      }
    }
  }
}
