package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.engine.access.UserLimits;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Tenants;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A user's limits hold on every route. */
class UserLimitsTest {
  private final Tenants db = new Tenants(1);

  @AfterEach
  void close() {
    db.close();
  }

  @Test
  void switchingARoleOffLiftsNoConstraint() {
    db.admin(
        "CREATE ROLE r SETTINGS max_execution_time = 30 MAX 60, max_threads = 2 CONST; GRANT r TO ann");
    for (String escape :
        List.of(
            "SET max_execution_time = 0",
            "SET max_threads = 3",
            "SELECT 1 SETTINGS max_threads = 3",
            "SELECT * FROM (SELECT 1 SETTINGS max_threads = 3)")) {
      db.annFails(ErrorCode.SETTING_CONSTRAINT_VIOLATION, "SET ROLE NONE; " + escape);
    }
  }

  @Test
  void aRoleThatIsSwitchedOnBringsItsLimits() {
    db.admin(
        "CREATE ROLE r SETTINGS max_rows_to_read = 5 MAX 10, readonly = 2; GRANT r TO ann; SET DEFAULT ROLE NONE TO ann");
    db.annFails(
        ErrorCode.TOO_MANY_ROWS,
        "SET max_rows_to_read = 1000; SET ROLE r; SELECT sum(number) FROM numbers(100)");
    db.annFails(ErrorCode.READONLY, "SET ROLE r; CREATE TABLE own.t (k UInt8) ENGINE = Memory");
  }

  @Test
  void aNewMaximumAppliesToOpenSessionsAndToTheDefaultOfNoLimit() {
    Session set = db.login("ann");
    db.run(set, "SET max_rows_to_read = 1000");
    db.admin("ALTER USER ann SETTINGS max_rows_to_read MAX 10");
    db.fails(ErrorCode.TOO_MANY_ROWS, set, "SELECT sum(number) FROM numbers(100)");
    db.annFails(ErrorCode.TOO_MANY_ROWS, "SELECT sum(number) FROM numbers(100)");
    assertThat(db.ann("SET max_rows_to_read = 7; SELECT getSetting('max_rows_to_read')"))
        .isEqualTo("7");
  }

  @Test
  void aTinyTimeLimitIsALimit() {
    db.admin("ALTER USER ann SETTINGS max_execution_time = 1 MAX 1, readonly = 1");
    for (String limit : List.of("0.0000000001", "1e-300")) {
      db.annFails(
          ErrorCode.TIMEOUT_EXCEEDED, "SELECT sleep(2) SETTINGS max_execution_time = " + limit);
    }
  }

  @Test
  void everyKindOfInsertCountsItsBytes() {
    db.ann(
        "CREATE TABLE own.parts (s String) ENGINE = MergeTree ORDER BY s; CREATE TABLE own.memory (s String) ENGINE = Memory; CREATE TABLE own.nothing (s String) ENGINE = Null");
    db.admin("CREATE TABLE own.every (s String) ENGINE = Distributed(c, own, parts)");
    String row = " VALUES ('" + "x".repeat(1000) + "')";
    for (String insert :
        List.of(
            "INSERT INTO own.parts SETTINGS async_insert = 1, wait_for_async_insert = 0" + row,
            "INSERT INTO own.parts SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0"
                + row,
            "INSERT INTO own.memory SELECT repeat('x', 1000)",
            "INSERT INTO own.nothing" + row,
            "INSERT INTO own.every" + row,
            "INSERT INTO own.every SETTINGS prefer_localhost_replica = 0" + row,
            "CREATE TABLE own.copy ENGINE = Memory AS SELECT repeat('x', 1000) AS s",
            "CREATE TEMPORARY TABLE copy AS SELECT repeat('x', 1000) AS s")) {
      db.admin(
          "DROP QUOTA IF EXISTS q; CREATE QUOTA q FOR INTERVAL 1 day MAX written_bytes = 100 TO ann");
      db.ann(insert);
      assertThatThrownBy(() -> db.ann("SELECT 1"), "%s", insert)
          .hasMessageContaining("written_bytes");
    }
  }

  @Test
  void aRefreshRunsWithinTheLimitsOfItsDefiner() {
    db.admin("ALTER USER ann SETTINGS max_rows_to_read = 100000 CONST");
    String view =
        "CREATE MATERIALIZED VIEW own.%s REFRESH EVERY 1 YEAR ENGINE = Memory EMPTY AS SELECT sum(number) AS n FROM numbers(%s)";
    db.ann(
        view.formatted("small", 1000)
            + "; SYSTEM REFRESH VIEW own.small; SYSTEM WAIT VIEW own.small");
    assertThat(db.ann("SELECT n FROM own.small")).isEqualTo("499500");
    db.ann(view.formatted("large", 300_000) + "; SYSTEM REFRESH VIEW own.large");
    assertThat(db.annFails(ErrorCode.REFRESH_FAILED, "SYSTEM WAIT VIEW own.large"))
        .contains("max_rows_to_read");
  }

  @Test
  void aMaterializedViewRunsWithinTheLimitsOfItsDefiner() {
    db.admin("ALTER USER ann SETTINGS max_rows_to_read = 1000 CONST");
    db.ann(
        "CREATE TABLE own.t (k UInt64) ENGINE = Memory; CREATE MATERIALIZED VIEW own.v ENGINE = Memory AS SELECT k FROM own.t WHERE k IN (SELECT number FROM numbers(5000))");
    db.annFails(ErrorCode.TOO_MANY_ROWS, "INSERT INTO own.t VALUES (1)");
  }

  @Test
  void concurrentStatementsAreCountedForEachUserAndForAll() throws IOException {
    db.admin(
        "ALTER USER ann SETTINGS max_concurrent_queries_for_user = 1 CONST; ALTER USER bob SETTINGS max_concurrent_queries_for_all_users = 2");
    db.annFails(ErrorCode.UNKNOWN_IDENTIFIER, "SELECT nothing");
    try (QueryResult first = db.login("ann").execute("SELECT * FROM numbers(1000000)")) {
      assertThat(first.next()).isTrue();
      db.annFails(ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES, "SELECT 1");
      assertThat(db.ann("SET max_threads = 1; SELECT count() FROM system.processes"))
          .isEqualTo("0");
      try (QueryResult second = db.login("bob").execute("SELECT 1")) {
        assertThat(second.next()).isTrue();
        db.fails(ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES, db.login("bob"), "SELECT 1");
        assertThat(db.admin("SELECT 1")).isEqualTo("1");
      }
    }
    assertThat(db.ann("SELECT 1")).isEqualTo("1");
  }

  @Test
  @Tag("extended")
  void theStatementsOfAUserShareTheirMemory() throws IOException {
    db.admin("ALTER USER ann, bob SETTINGS max_memory_usage_for_user = 25000000 CONST");
    String large = "SELECT repeat('x', 1000 + number % 2) FROM numbers(16000)";
    try (QueryResult first = db.login("ann").execute(large)) {
      assertThat(first.next()).isTrue();
      db.annFails(ErrorCode.MEMORY_LIMIT_EXCEEDED, large + " FORMAT Null");
      try (QueryResult other = db.login("bob").execute(large)) {
        assertThat(other.next()).isTrue();
      }
    }
    try (QueryResult again = db.login("ann").execute(large)) {
      assertThat(again.next()).isTrue();
    }
    db.annFails(
        ErrorCode.MEMORY_LIMIT_EXCEEDED, "SELECT quantileExact(number) FROM numbers(10000000)");
  }

  @Test
  void onlyAProfileLimitsSessions() {
    db.admin("ALTER USER ann SETTINGS max_sessions_for_user = 1");
    db.annFails(ErrorCode.READONLY, "SET max_sessions_for_user = 2");
    try (UserLimits.OpenSession first = db.login("ann").open()) {
      assertThatThrownBy(db.login("ann")::open).hasMessageContaining("max_sessions_for_user");
      db.login("bob").open().close();
    }
    db.login("ann").open().close();
  }

  @Test
  @Tag("extended")
  void aFullQuotaLocksOutOnlyItsOwnNewKeys() {
    String intervals =
        IntStream.range(0, 1000)
            .mapToObj(i -> "FOR INTERVAL %s second MAX queries = 9".formatted(100_000 + i))
            .collect(Collectors.joining(", "));
    db.admin(
        "CREATE QUOTA many KEYED BY client_key "
            + intervals
            + " TO ann; CREATE QUOTA other FOR INTERVAL 1 day MAX queries = 9 TO bob");
    Session ann = db.login("ann");
    for (int key = 0; key < 100; key++) {
      ann.quotaKey("key" + key);
      db.run(ann, "SELECT 1");
    }
    ann.quotaKey("new");
    assertThat(db.fails(ErrorCode.QUOTA_EXCEEDED, ann, "SELECT 1")).contains("many", "100000");
    ann.quotaKey("key0");
    assertThat(db.run(ann, "SELECT 1")).isEqualTo("1");
    assertThat(db.run(db.login("bob"), "SELECT 1")).isEqualTo("1");
  }
}
