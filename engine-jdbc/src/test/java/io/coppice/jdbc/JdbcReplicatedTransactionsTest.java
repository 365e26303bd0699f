package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.replicated.exchange.SimPartTransport;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on the replicated tables t and u of two engines. */
@Timeout(300)
class JdbcReplicatedTransactionsTest {
  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final SimPartTransport transport =
      new SimPartTransport(TimeSource.system(), new Random(1));
  private Server a;
  private Server b;

  private final class Server implements AutoCloseable {
    final SimEnsemble ensemble = keeper.connect();
    final Engine engine;
    final CoppiceDataSource source;
    final Connection admin;

    Server(Path directory, String name) throws SQLException {
      engine =
          Engine.open(
              EngineConfig.at(directory.resolve(name))
                  .withDurability(Durability.FAST)
                  .withReplication(
                      ReplicationConfig.of(ensemble)
                          .withMacro("replica", name)
                          .withTransport(transport)));
      source = new CoppiceDataSource(engine);
      source.setTransactions(true);
      admin = source.getConnection();
      for (String table : List.of("t", "u")) {
        run(
            admin,
            "CREATE TABLE %1$s (x Int32) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') ORDER BY x"
                .formatted(table));
      }
    }

    Connection begin(String user) throws SQLException {
      Connection connection = source.getConnection(user, "pw");
      connection.setAutoCommit(false);
      return connection;
    }

    @Override
    public void close() throws SQLException {
      try (ensemble;
          engine) {
        admin.close();
      }
    }
  }

  @BeforeEach
  void open(@TempDir Path directory) throws SQLException {
    a = new Server(directory, "a");
    b = new Server(directory, "b");
  }

  @AfterEach
  void close() throws SQLException {
    try (Server first = a) {
      b.close();
    }
  }

  private static void run(Connection connection, String... statements) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  /** Inserts 1 and 2. */
  private static void insert(Connection connection, String... tables) throws SQLException {
    for (String table : tables) {
      try (PreparedStatement insert =
          connection.prepareStatement("INSERT INTO " + table + " VALUES (?)")) {
        for (int x = 1; x <= 2; x++) {
          insert.setInt(1, x);
          insert.addBatch();
        }
        insert.executeBatch();
      }
    }
  }

  private static List<Integer> sums(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery("SELECT (SELECT sum(x) FROM t), (SELECT sum(x) FROM u)")) {
      row.next();
      return List.of(row.getInt(1), row.getInt(2));
    }
  }

  /** Runs an asynchronous insert into p, and returns all rows of p. */
  private String insertAsync(String settings, boolean inTransaction, String rows)
      throws SQLException {
    try (Connection connection = a.source.getConnection();
        Statement statement = connection.createStatement()) {
      run(
          connection,
          "CREATE TABLE IF NOT EXISTS p (x Int32) ENGINE = ReplicatedMergeTree('/p', '{replica}') PARTITION BY x % 2 ORDER BY x",
          "SET async_insert = 1, async_insert_deduplicate = 1, async_insert_max_query_number = 1, "
              + settings);
      connection.setAutoCommit(!inTransaction);
      statement.execute("INSERT INTO p VALUES " + rows);
      connection.setAutoCommit(true);
      try (ResultSet row =
          statement.executeQuery("SELECT toString(arraySort(groupArray(x))) FROM p")) {
        row.next();
        return row.getString(1);
      }
    }
  }

  /** Regression: it had the ids of a synchronous insert, or none, so a retry doubled its rows. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "insert_deduplicate = 0",
        "insert_deduplication_version = 'old_separate_hashes'",
        "insert_deduplication_version = 'old_separate_hashes', insert_deduplication_token = 'a'",
        "use_strict_insert_block_limits = 1, max_insert_block_size = 1"
      })
  void anAsynchronousInsertIsKnownInAndOutsideATransaction(String settings) throws SQLException {
    for (boolean first : List.of(true, false)) {
      assertThat(insertAsync(settings, first, "(1), (2), (3)")).isEqualTo("[1,2,3]");
      assertThat(insertAsync(settings, !first, "(1), (2), (3)")).isEqualTo("[1,2,3]");
      run(a.admin, "TRUNCATE TABLE p");
    }
  }

  /** Regression: with one part it had other ids than in the queue, so a retry doubled its rows. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "rand() | (1, 1, DEFAULT)",
        "now() | (1, 1, DEFAULT), (2, 1, DEFAULT), (2, -1, DEFAULT)"
      })
  void soIsOneWhoseDefaultChoosesThePartition(String varying, String rows) throws SQLException {
    run(
        a.admin,
        "CREATE TABLE p (x Int32, v Int32, d UInt32 DEFAULT %s) ENGINE = ReplicatedSummingMergeTree('/p', '{replica}', v) PARTITION BY (intDiv(d, 4294967296), x) ORDER BY x"
            .formatted(varying));
    String settings =
        "insert_deduplication_version = 'old_separate_hashes', insert_deduplication_token = 'a'";
    for (boolean first : List.of(true, false)) {
      assertThat(insertAsync(settings, first, rows)).isEqualTo("[1]");
      assertThat(insertAsync(settings, !first, rows)).isEqualTo("[1]");
      run(a.admin, "TRUNCATE TABLE p");
    }
  }

  /** Regression: only the queue counted that partition, so a retry doubled the rows of another. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"async_insert = 1, true", "async_insert = 0, true", "async_insert = 0, false"})
  void soIsOneWithAPartitionThatIsFoldedToNothing(String settings, boolean inTransaction)
      throws SQLException {
    run(
        a.admin,
        "CREATE TABLE p (x Int32, v Int32, d Date DEFAULT today()) ENGINE = ReplicatedSummingMergeTree('/p', '{replica}', v) PARTITION BY (d, x) ORDER BY x");
    String rows = "(1, 1, DEFAULT), (1, -1, DEFAULT), (2, 1, DEFAULT), (3, 1, DEFAULT)";

    insertAsync("async_insert = 1", false, rows);
    assertThat(insertAsync(settings, inTransaction, rows)).isEqualTo("[2,3]");
    assertThat(sumOfP()).isEqualTo(2);
  }

  /** Regression: they left no part and so no ids. A retry counted again, or took new rows along. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "SummingMergeTree, true",
    "SummingMergeTree, false",
    "CollapsingMergeTree, true",
    "CollapsingMergeTree, false"
  })
  void queuedInsertsThatCancelEachOtherCountOnce(String engine, boolean storedBefore)
      throws SQLException {
    run(
        a.admin,
        "CREATE TABLE p (x Int32, v Int8) ENGINE = Replicated%s('/p', '{replica}', v) ORDER BY x"
            .formatted(engine));
    if (storedBefore) {
      insertAsync("async_insert = 1", true, "(1, 1)");
    }

    run(
        a.admin,
        "SET async_insert = 1, async_insert_deduplicate = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_ms = 300000",
        "INSERT INTO p VALUES (1, 1)",
        "INSERT INTO p VALUES (1, -1)",
        "SYSTEM FLUSH ASYNC INSERT QUEUE");
    assertThat(sumOfP()).isZero();

    insertAsync("async_insert = 1", true, "(1, -1)");
    assertThat(sumOfP()).isZero();
    insertAsync("async_insert = 1", false, "(1, 1)");
    assertThat(sumOfP()).isZero();
  }

  private int sumOfP() throws SQLException {
    try (Statement statement = a.admin.createStatement();
        ResultSet row = statement.executeQuery("SELECT sum(v) FROM p")) {
      row.next();
      return row.getInt(1);
    }
  }

  /** Regression: it was known by the sorted rows of each partition, so new rows were dropped. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"true, false", "false, true", "true, true"})
  void anAsynchronousInsertIsKnownByItsWholeBlock(boolean first, boolean later)
      throws SQLException {
    String settings = "insert_deduplicate = 1";
    insertAsync(settings, first, "(2)");
    insertAsync(settings, first, "(1), (3)");
    insertAsync(settings, first, "(4), (5)");

    insertAsync(settings, later, "(2), (7)");
    insertAsync(settings, later, "(3), (1)");
    insertAsync(settings, later, "(4)");

    assertThat(insertAsync(settings, later, "(4), (5)")).isEqualTo("[1,1,2,2,3,3,4,4,5,7]");
  }

  private void allShow(int t, int u) throws SQLException {
    for (Server server : List.of(a, b)) {
      run(server.admin, "SYSTEM SYNC REPLICA t", "SYSTEM SYNC REPLICA u");
      assertThat(sums(server.admin)).containsExactly(t, u);
    }
  }

  private static void fails(ErrorCode code, String state, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            SQLException.class,
            e -> {
              assertThat(e.getErrorCode()).as(e.getMessage()).isEqualTo(code.number());
              assertThat(e.getSQLState()).startsWith(state);
            });
  }

  @Test
  void batchesRollBackAndCommitAlsoWithALostReply() throws SQLException {
    try (Connection connection = a.begin("default")) {
      insert(connection, "t", "u");
      assertThat(sums(connection)).containsExactly(3, 3);
      connection.rollback();
      allShow(0, 0);
      insert(connection, "t", "u");
      a.ensemble.failNext(Fault.LOSE_REPLY, SimEnsemble.touching("/log/log-"));
      connection.commit();
      assertThat(a.ensemble.waitingHooks()).isZero();
      assertThat(sums(connection)).containsExactly(3, 3);
    }
    allShow(3, 3);
  }

  /** Regression: it took its own position for another writer's, and reported a rollback. */
  @Test
  void aCommitWithoutPartsLeavesItsOutcomeOpenAfterALostReply() throws SQLException {
    run(
        a.admin,
        "CREATE TABLE p (x Int32, v Int32) ENGINE = ReplicatedSummingMergeTree('/p', '{replica}') ORDER BY x");
    String insert =
        "INSERT INTO p SETTINGS coppice_producer = 'm', coppice_producer_sequence = 0 VALUES (1, 1), (1, -1)";
    try (Connection connection = a.begin("default")) {
      run(connection, insert);
      a.ensemble.failNext(Fault.LOSE_REPLY, SimEnsemble.touching("/marks/"));
      fails(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, "40003", connection::commit);
      connection.rollback();
      run(connection, insert + ", (1, 5)");
      connection.commit();
    }
    assertThat(sumOfP()).isEqualTo(5);
  }

  @Test
  void anUnknownOutcomeIsRetriedOnTheSameConnection() throws SQLException {
    run(b.admin, "SYSTEM STOP FETCHES u");
    try (Connection connection = a.begin("default")) {
      run(connection, "SET insert_quorum = 2, insert_quorum_timeout = 100");
      insert(connection, "t", "u");
      fails(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, "40003", connection::commit);
      connection.rollback();
      assertThat(sums(b.admin)).containsExactly(0, 0);
      run(b.admin, "SYSTEM START FETCHES u");
      run(connection, "SET insert_quorum_timeout = 200000");
      insert(connection, "t", "u");
      connection.commit();
    }
    allShow(3, 3);
  }

  @Test
  void theSecondOfTwoEqualTransactionsIsRolledBack() throws SQLException {
    try (Connection first = a.begin("default");
        Connection second = b.begin("default")) {
      insert(first, "t", "u");
      insert(second, "t", "u");
      first.commit();
      fails(ErrorCode.SERIALIZATION_ERROR, "40001", second::commit);
    }
    allShow(3, 3);
  }

  @Test
  void aDeniedInsertFailsTheTransaction() throws SQLException {
    run(a.admin, "CREATE USER ann IDENTIFIED BY 'pw'", "GRANT INSERT ON t TO ann");
    try (Connection connection = a.begin("ann")) {
      insert(connection, "t");
      fails(ErrorCode.ACCESS_DENIED, "", () -> insert(connection, "u"));
      assertThatThrownBy(connection::commit).isInstanceOf(SQLException.class);
      connection.rollback();
      allShow(0, 0);
      insert(connection, "t");
      fails(ErrorCode.ACCESS_DENIED, "", () -> run(connection, "SELECT x FROM t"));
      connection.commit();
    }
    allShow(3, 0);
  }

  @Test
  void aViewWritesWithTheRightsOfItsDefiner() throws SQLException {
    run(
        a.admin,
        "CREATE USER ann IDENTIFIED BY 'pw'",
        "GRANT INSERT ON t TO ann",
        "CREATE USER owner IDENTIFIED BY 'pw'",
        "GRANT SELECT ON t TO owner",
        "GRANT INSERT ON u TO owner",
        "CREATE MATERIALIZED VIEW v TO u DEFINER = owner SQL SECURITY DEFINER AS SELECT x FROM t");
    try (Connection connection = a.begin("ann")) {
      insert(connection, "t");
      connection.commit();
      allShow(3, 3);
      run(a.admin, "REVOKE INSERT ON u FROM owner");
      fails(ErrorCode.ACCESS_DENIED, "", () -> run(connection, "INSERT INTO t VALUES (10)"));
      assertThatThrownBy(connection::commit).isInstanceOf(SQLException.class);
    }
    allShow(3, 3);
  }
}
