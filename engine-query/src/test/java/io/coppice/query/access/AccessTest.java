package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Users, roles, grants, row policies, profiles and quotas in an embedded engine. */
class AccessTest {
  private final SimDisk disk = new SimDisk(1);
  private final SimTime time = new SimTime(1_800_000_000_000L);
  private Engine engine = open();

  private Engine open() {
    Cluster one = Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()));
    return Engine.open(
        EngineConfig.on(disk).withTime(time).withBackgroundThreads(0).withClusters(one));
  }

  @BeforeEach
  void makeTables() {
    admin(
        "CREATE DATABASE d; CREATE DATABASE own; CREATE TABLE d.t (k UInt8, s String, big String"
            + " ALIAS upper(s)) ENGINE = MergeTree PARTITION BY s ORDER BY k; INSERT INTO d.t"
            + " VALUES (1, 'a'), (2, 'b'); CREATE USER u IDENTIFIED BY 'pw'; GRANT ALL ON own.* TO"
            + " u");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void restart() {
    engine.close();
    engine = open();
  }

  /** The result of the last statement. */
  private String run(Session session, String statements) {
    String last = "";
    try {
      for (String sql : statements.split("; ", -1)) {
        last = Texts.text(session, engine.allocator(), sql, DataFormat.named("TSVRaw"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return last.strip();
  }

  private String admin(String statements) {
    return run(new Session(engine), statements);
  }

  private String user(String statements) {
    return run(Session.of(engine, "u", "pw"), statements);
  }

  private static void fails(ErrorCode code, Runnable work) {
    assertThatThrownBy(work::run)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  private void denied(String... statements) {
    for (String sql : statements) {
      assertThatThrownBy(() -> user(sql), "%s", sql)
          .isInstanceOfSatisfying(
              EngineException.class,
              e ->
                  assertThat(e.code())
                      .as("%s: %s", sql, e.getMessage())
                      .isEqualTo(ErrorCode.ACCESS_DENIED));
    }
  }

  private List<String> files() throws IOException {
    List<String> texts = new ArrayList<>();
    for (Disk.Entry file : disk.list("access")) {
      texts.add(new String(disk.readAll("access/" + file.name(), 1 << 20), StandardCharsets.UTF_8));
    }
    return texts;
  }

  private void writeFile(int id, String text) throws IOException {
    try (WritableFile file = disk.create("access/" + new UUID(0, id) + ".sql")) {
      file.write(StandardCharsets.UTF_8.encode(text));
    }
  }

  @Test
  void everythingIsShownAndOutlastsARestart() throws IOException {
    admin(
        "CREATE ROLE r; CREATE SETTINGS PROFILE p SETTINGS max_threads = 2 MAX 4 TO r; ALTER USER u"
            + " ADD IDENTIFIED WITH plaintext_password BY 'other' HOST LOCAL, IP '10.0.0.0/8'"
            + " SETTINGS PROFILE p; GRANT r TO u WITH ADMIN OPTION; REVOKE ALL ON *.* FROM u; GRANT"
            + " SELECT, INSERT ON d.* TO r; REVOKE SELECT(s, big) ON d.t FROM r; GRANT ALTER"
            + " UPDATE(k) ON d.t TO u WITH GRANT OPTION; USE d; CREATE ROW POLICY low ON t USING k"
            + " < 2 AS RESTRICTIVE TO ALL EXCEPT r; CREATE QUOTA q KEYED BY user_name FOR INTERVAL"
            + " 60 minute MAX queries = 10 TO u; ALTER ROLE r RENAME TO reader");
    restart();
    assertThat(admin("SHOW ACCESS"))
        .isEqualTo(
            """
            CREATE USER u IDENTIFIED WITH sha256_password, sha256_password HOST LOCAL, IP '10.0.0.0/8' SETTINGS PROFILE `p`
            CREATE ROLE reader
            CREATE SETTINGS PROFILE p SETTINGS max_threads = 2 MAX 4 TO reader
            CREATE ROW POLICY low ON d.t AS RESTRICTIVE FOR SELECT USING k < 2 TO ALL EXCEPT reader
            CREATE QUOTA q KEYED BY user_name FOR INTERVAL 1 hour MAX queries = 10 TO u
            GRANT ALTER UPDATE(k) ON d.t TO u WITH GRANT OPTION
            GRANT reader TO u WITH ADMIN OPTION
            GRANT SELECT, INSERT ON d.* TO reader
            REVOKE SELECT(big, s) ON d.t FROM reader\
            """);
    assertThat(files())
        .noneMatch(text -> text.contains("pw") || text.contains("other"))
        .anyMatch(
            text ->
                text.matches(
                    "ATTACH USER u IDENTIFIED WITH sha256_hash BY '\\w{64}' SALT '\\w{64}',"
                        + " (?s).*;\n"
                        + "ATTACH GRANT ID\\('[-\\w]+'\\) TO u WITH ADMIN OPTION;\n"));
    assertThat(admin("SELECT name, storage, auth_type, host_ip, host_names FROM system.users"))
        .isEqualTo(
            "u\tlocal_directory\t['sha256_password','sha256_password']\t['10.0.0.0/8']"
                + "\t['localhost']");
    assertThat(
            admin(
                "SELECT access_type, table, column, is_partial_revoke FROM system.grants WHERE"
                    + " role_name = 'reader' AND column = 's'"))
        .isEqualTo("SELECT\tt\ts\t1");
    assertThat(user("SHOW GRANTS FINAL")).contains("GRANT SELECT, INSERT ON d.* TO u");
    for (String table :
        "users roles grants role_grants row_policies settings_profiles settings_profile_elements quotas quota_limits quotas_usage privileges user_directories"
            .split(" ", -1)) {
      assertThat(admin("SELECT * FROM system." + table)).as(table).isNotEmpty();
    }
    for (String what : List.of("CURRENT ROLES", "ENABLED ROLES", "QUOTA", "CREATE USER")) {
      assertThat(user("SHOW " + what)).as(what).isNotEmpty();
    }
  }

  @Test
  void theFilesOfClickHouseAreRead() throws IOException {
    writeFile(
        1,
        "ATTACH ROLE r;\n"
            + "ATTACH GRANT SOURCES ON *.* TO r;\n"
            + "ATTACH GRANT TABLE ENGINE ON * TO r;\n"
            + "ATTACH GRANT KILL TRANSACTION, SELECT ON *.* TO r;\n");
    // The hash is that of the text secretsalt.
    writeFile(
        2,
        "ATTACH USER ann IDENTIFIED WITH sha256_hash BY"
            + " 'F84FA2149DBB62ED4E0CF1F550D2949B33A6513D3A7707E08502511C79CCB0EE' SALT 'salt'"
            + " DEFAULT ROLE ID('"
            + new UUID(0, 1)
            + "');\nATTACH GRANT ID('"
            + new UUID(0, 1)
            + "') TO ann;\n");
    writeFile(
        3, "ATTACH ROW POLICY p ON d.t FOR SELECT USING k = 2 TO ID('" + new UUID(0, 2) + "');\n");
    writeFile(4, "ATTACH USER bob IDENTIFIED WITH ldap SERVER 's';\n");
    restart();
    assertThat(run(Session.of(engine, "ann", "secret"), "SELECT s FROM d.t")).isEqualTo("b");
    fails(ErrorCode.AUTHENTICATION_FAILED, () -> Session.of(engine, "bob", ""));

    writeFile(5, "ATTACH ROW POLICY q ON d.t FOR SELECT USING (k TO ALL;\n");
    restart();
    denied("SELECT 1");
    assertThat(admin("SELECT count() FROM d.t")).isEqualTo("2");
  }

  @Test
  void storedGrantsOfSourcesGiveNoMoreThanInClickHouse() throws IOException {
    writeFile(
        1,
        """
        ATTACH ROLE r;
        ATTACH GRANT SELECT ON d.* TO r;
        ATTACH GRANT READ, WRITE ON d TO r WITH GRANT OPTION;
        ATTACH GRANT READ, WRITE ON REMOTE TO r;
        ATTACH GRANT READ, WRITE ON S3('a.*') TO r;
        ATTACH GRANT READ ON FILE TO r;
        ATTACH GRANT READ, WRITE ON URL TO r;
        ATTACH REVOKE WRITE ON URL FROM r;
        ATTACH REVOKE READ, WRITE ON e FROM r;
        ATTACH REVOKE SELECT(s) ON d.t FROM r;
        ATTACH REVOKE SOURCES(s) ON d.t FROM r;
        ATTACH REVOKE TABLE ENGINE(s) ON * FROM r;
        """);
    writeFile(2, "ATTACH ROLE s;\nATTACH GRANT READ, WRITE ON * TO s;\n");
    restart();
    assertThat(admin("SHOW GRANTS FOR r").lines())
        .containsExactly(
            "GRANT REMOTE ON *.* TO r",
            "GRANT SELECT ON d.* TO r",
            "REVOKE SELECT(s) ON d.t FROM r");
    assertThat(admin("SHOW GRANTS FOR s")).isEqualTo("GRANT SOURCES ON *.* TO s");
    assertThat(user("SELECT 1")).isEqualTo("1");
  }

  @Test
  void theEndOfAPasswordIsStoredInSeconds() throws IOException {
    admin("ALTER USER u VALID UNTIL '2030-01-01 01:00:00+01'");
    admin("CREATE USER old IDENTIFIED BY 'x' VALID UNTIL '1970-01-01'");
    assertThat(String.join("", files()))
        .contains("VALID UNTIL '1893456000'", "VALID UNTIL '0000000001'");
    restart();
    assertThat(user("SHOW CREATE USER")).contains("VALID UNTIL '2030-01-01 00:00:00'");
    fails(ErrorCode.AUTHENTICATION_FAILED, () -> Session.of(engine, "old", "x"));
  }

  @Test
  void aTemporaryTableOfAnotherEngineThanMemoryHasItsOwnPrivilege() {
    admin("GRANT CREATE TEMPORARY TABLE ON *.* TO u WITH REPLACE OPTION");
    assertThat(user("CREATE TEMPORARY TABLE n (k UInt8) ENGINE = Memory; SELECT count() FROM n"))
        .isEqualTo("0");
    denied("CREATE TEMPORARY TABLE n (k UInt8) ENGINE = MergeTree ORDER BY k");
  }

  @Test
  void showDictionariesShowsNoTable() {
    admin("GRANT SHOW DICTIONARIES ON d.* TO u");
    denied("SHOW CREATE TABLE d.t");
    fails(ErrorCode.BAD_ARGUMENTS, () -> user("SHOW CREATE DICTIONARY d.t"));
  }

  @Test
  void passwordsAreAddedAndEndedWithoutAGap() {
    admin("ALTER USER u ADD IDENTIFIED BY 'new'");
    assertThat(user("SELECT currentUser()"))
        .isEqualTo(run(Session.of(engine, "u", "new"), "SELECT 'u'"));
    admin("ALTER USER u RESET AUTHENTICATION METHODS TO NEW");
    fails(ErrorCode.AUTHENTICATION_FAILED, () -> user("SELECT 1"));
    Session session = Session.of(engine, "u", "new");
    for (String change :
        List.of(
            "VALID UNTIL '1970-01-01 00:00:00+01'",
            "VALID UNTIL 'infinity' HOST IP '10.0.0.0/8'")) {
      admin("ALTER USER u " + change);
      fails(ErrorCode.AUTHENTICATION_FAILED, () -> Session.of(engine, "u", "new"));
    }
    fails(ErrorCode.BAD_ARGUMENTS, () -> admin("ALTER USER u ADD IDENTIFIED WITH no_password"));
    admin("DROP USER u; CREATE USER u");
    fails(ErrorCode.ACCESS_DENIED, () -> run(session, "SELECT 1"));
  }

  @Test
  void rolesAreChosenAndChangesReachOpenSessions() {
    admin(
        "CREATE ROLE a, b, c; GRANT SELECT ON d.t TO b; GRANT b TO a; GRANT a TO u; SET DEFAULT"
            + " ROLE NONE TO u");
    denied("SELECT k FROM d.t");
    Session session = Session.of(engine, "u", "pw");
    assertThat(
            run(
                session,
                "SET ROLE a; SELECT currentRoles(), enabledRoles(), defaultRoles(), count() FROM"
                    + " d.t"))
        .isEqualTo("['a']\t['a','b']\t[]\t2");
    fails(ErrorCode.SET_NON_GRANTED_ROLE, () -> run(session, "SET ROLE c"));
    fails(ErrorCode.BAD_ARGUMENTS, () -> admin("GRANT a TO b"));
    fails(ErrorCode.ACCESS_ENTITY_ALREADY_EXISTS, () -> admin("CREATE ROLE fresh, a"));
    assertThat(admin("SHOW ROLES")).isEqualTo("a\nb\nc");
    admin("DROP ROLE b");
    fails(ErrorCode.ACCESS_DENIED, () -> run(session, "SELECT k FROM d.t"));
  }

  @Test
  void nobodyGivesOrTakesMoreThanTheOptionsAllow() {
    admin(
        "CREATE USER v, w; CREATE ROLE a, b; GRANT SELECT ON d.* TO u WITH GRANT OPTION; REVOKE"
            + " SELECT(s) ON d.t FROM u; GRANT a TO u WITH ADMIN OPTION; GRANT b TO u, v; GRANT"
            + " INSERT ON d.t TO v; ALTER USER u GRANTEES v");
    denied(
        "GRANT SELECT ON d.t TO v",
        "GRANT SELECT ON own.* TO v",
        "GRANT SELECT(k) ON d.t TO w",
        "GRANT b TO v",
        "GRANT a TO v WITH REPLACE OPTION",
        "REVOKE ALL FROM v",
        "REVOKE ALL ON *.* FROM v",
        "GRANT SELECT(k) ON d.t TO v WITH REPLACE OPTION");
    user("GRANT a TO v; GRANT CURRENT GRANTS ON *.* TO v");
    assertThat(admin("SHOW GRANTS FOR v"))
        .isEqualTo(
            "GRANT SELECT ON d.* TO v\n"
                + "GRANT INSERT ON d.t TO v\n"
                + "REVOKE SELECT(s) ON d.t FROM v\n"
                + "GRANT a, b TO v");
    user("REVOKE SELECT ON *.* FROM v");
  }

  @Test
  void permissivePoliciesAddRowsAndRestrictiveOnesTakeThem() {
    admin(
        "INSERT INTO d.t VALUES (3, 'c'); GRANT SELECT ON d.* TO u; CREATE ROLE other; CREATE"
            + " POLICY none ON d.t USING 0 TO other");
    String keys = "SELECT arraySort(groupArray(k)) FROM d.t";
    assertThat(user(keys)).isEqualTo("[1,2,3]");
    admin(
        "CREATE POLICY one ON d.t USING k = 1 TO u; CREATE POLICY three ON d.* USING k = 3 TO ALL");
    assertThat(user(keys)).isEqualTo("[1,3]");
    admin("CREATE POLICY low ON d.t USING k < 3 AS RESTRICTIVE TO u");
    assertThat(user(keys)).isEqualTo("[1]");
    admin("CREATE POLICY every ON d.t USING 1 TO u");
    assertThat(user(keys)).isEqualTo("[1,2]");
    admin("ALTER POLICY low ON d.t USING 1 = `to`");
    fails(ErrorCode.UNKNOWN_IDENTIFIER, () -> user(keys));
  }

  @Test
  void anAliasGrantedByItsNameHidesItsSource() {
    admin("GRANT SELECT ON d.t TO u; REVOKE SELECT(s) ON d.t FROM u");
    denied(
        "SELECT big FROM d.t", "SELECT _partition_id FROM d.t", "SELECT _partition_value FROM d.t");
    admin("REVOKE SELECT ON d.t FROM u; GRANT SELECT(big) ON d.t TO u");
    assertThat(user("SELECT max(big) FROM d.t")).isEqualTo("B");
  }

  /** A view's target and a Distributed table have ALIAS columns that the other table lacks. */
  @Test
  void theAliasOfAnotherTableShowsNoRevokedColumn() {
    admin(
        "CREATE TABLE d.every (k UInt8, s String, same String ALIAS s) ENGINE = Distributed(c, d,"
            + " t); CREATE TABLE d.source AS d.t; CREATE MATERIALIZED VIEW d.w TO d.t AS SELECT k,"
            + " s FROM d.source; GRANT SELECT ON d.* TO u; REVOKE SELECT(s) ON d.w FROM u");
    denied("SELECT big FROM d.w");
    admin("GRANT SELECT ON d.* TO u; REVOKE SELECT(s) ON d.t FROM u");
    denied("SELECT same FROM d.every", "SELECT s FROM d.w");
    assertThat(user("SELECT count() FROM d.every GLOBAL JOIN d.w USING k")).isEqualTo("2");
  }

  @Test
  void theStandardsFormsHeedGrantsAndPolicies() {
    admin(
        "CREATE TABLE d.every AS d.t ENGINE = Distributed(c, d, t); CREATE TABLE own.t AS d.t;"
            + " INSERT INTO own.t VALUES (1, 'a'), (2, 'b'); CREATE DATABASE bare;"
            + " GRANT SELECT ON d.* TO u; REVOKE SELECT(s) ON d.t FROM u");
    String correlated =
        "SELECT count() FROM own.t AS o WHERE %s IN (SELECT %1$s FROM d.t WHERE k = o.k)";
    denied(
        "SELECT count() FROM own.t AS o NATURAL JOIN d.t",
        "SELECT count() FROM d.t NATURAL LEFT JOIN own.t AS o",
        "SELECT count() FROM d.t WHERE 'a' IN (s, '')",
        correlated.formatted("s"),
        "DROP SCHEMA bare",
        "CREATE SCHEMA other",
        "COMMENT ON TABLE d.t IS 'x'",
        "COMMENT ON COLUMN d.t.k IS 'x'",
        "ALTER TABLE d.t RENAME TO other",
        "DELETE FROM d.t");
    String sharded =
        "SELECT count() FROM d.every GLOBAL NATURAL JOIN own.t WHERE 'b' IN (s, '') OR k = ANY([1])";
    assertThat(admin(sharded)).isEqualTo("2");
    admin("GRANT SELECT ON d.* TO u; CREATE POLICY p ON d.t USING 1 IN (k, 0) TO u");
    for (String query :
        List.of(
            "SELECT count() FROM own.t AS o NATURAL JOIN d.t",
            correlated.formatted("s"),
            sharded)) {
      assertThat(user(query)).as(query).isEqualTo("1");
    }
  }

  @Test
  void noStatementCopiesWhatMayNotBeRead() {
    for (String restriction :
        List.of("REVOKE SELECT(s) ON d.t FROM u", "CREATE POLICY p ON d.t USING k = 1 TO u")) {
      admin(
          "GRANT ALL ON *.* TO u; REVOKE ACCESS MANAGEMENT, SET DEFINER ON *.* FROM u; GRANT CREATE"
              + " ROW POLICY ON own.* TO u; CREATE OR REPLACE TABLE own.t AS d.t; "
              + restriction);
      denied(
          "RENAME TABLE d.t TO own.x",
          "EXCHANGE TABLES own.t AND d.t",
          "RENAME DATABASE d TO e",
          "CREATE TABLE own.x CLONE AS d.t",
          "ALTER TABLE own.t ATTACH PARTITION ALL FROM d.t",
          "ALTER TABLE d.t MOVE PARTITION 'a' TO TABLE own.t",
          "ALTER TABLE d.t RENAME COLUMN s TO x",
          "ALTER TABLE d.t ADD COLUMN x String DEFAULT s",
          "ALTER TABLE d.t ADD COLUMN x String MATERIALIZED big",
          "ALTER TABLE d.t UPDATE k = 1 WHERE s = 'b'",
          "DELETE FROM own.t WHERE s IN (SELECT s FROM d.t)",
          "OPTIMIZE TABLE d.t DEDUPLICATE BY k, s",
          "BACKUP TABLE d.t TO File('b')",
          "RESTORE TABLE d.t AS own.x FROM File('b')",
          "CREATE MATERIALIZED VIEW own.x ENGINE = Memory AS SELECT s FROM d.t",
          "CREATE MATERIALIZED VIEW own.x REFRESH EVERY 1 HOUR ENGINE = Memory AS SELECT s FROM"
              + " d.t",
          "CREATE MATERIALIZED VIEW own.x TO d.t AS SELECT * FROM own.t",
          "CREATE VIEW own.x AS SELECT (SELECT toInt8(max(s)) FROM d.t)",
          "CREATE VIEW own.x SQL SECURITY NONE AS SELECT * FROM own.t",
          "CREATE VIEW own.x DEFINER = default AS SELECT * FROM own.t",
          "CREATE DICTIONARY own.x (k UInt64, s String) PRIMARY KEY k SOURCE(CLICKHOUSE(DB d TABLE"
              + " t)) LAYOUT(FLAT()) LIFETIME(0)",
          "CREATE TABLE own.x UUID '"
              + admin("SELECT uuid FROM system.tables WHERE database = 'd'")
              + "' (k UInt8) ENGINE = MergeTree ORDER BY k",
          "CREATE POLICY p ON own.t USING s IN (SELECT s FROM d.t) TO u",
          "CREATE TABLE own.x AS own.t ENGINE = Merge(d, 't')",
          "CREATE TABLE own.x AS own.t ENGINE = Merge(REGEXP('.'), 't')",
          "CREATE TABLE own.x AS own.t ENGINE = Distributed(c, d, t)",
          "CREATE OR REPLACE TABLE own.y (k UInt8, x String ALIAS (SELECT max(s) FROM d.t)) ENGINE"
              + " = Distributed(c, own, t); SELECT x FROM own.y",
          "CREATE OR REPLACE TABLE own.y (k UInt8, `d.t` Array(UInt8), x UInt8 ALIAS k IN d.t)"
              + " ENGINE = Distributed(c, own, t); SELECT x FROM own.y",
          "SELECT k FROM cluster(c, own.t) WHERE s IN (SELECT name FROM system.columns)",
          "SELECT k FROM cluster(c, own.t) WHERE s IN (SELECT s FROM d.t)",
          "SELECT * FROM cluster(c, view(SELECT s FROM d.t))",
          "SELECT * FROM cluster(c, system.parts)",
          "SELECT * FROM system.errors");
      assertThat(user("SELECT count() FROM system.parts WHERE database = 'd'")).isEqualTo("0");
    }
    assertThat(user("SELECT total_rows FROM system.tables WHERE database = 'd'")).isEqualTo("\\N");
  }

  @Test
  void explainTellsNothingOfHiddenRows() {
    admin("GRANT SELECT ON d.t TO u; CREATE POLICY p ON d.t USING s = 'a' TO u");
    for (String kind : List.of("indexes = 1", "ESTIMATE")) {
      assertThat(user("EXPLAIN " + kind + " SELECT s FROM d.t WHERE k = 2"))
          .isEqualTo(user("EXPLAIN " + kind + " SELECT s FROM d.t WHERE k = 3").replace("3", "2"))
          .doesNotContain("'a'");
    }
  }

  @Test
  @Tag("extended")
  void aUserMayHaveThousandsOfGrants() {
    admin(
        "GRANT "
            + IntStream.range(0, 2000)
                .mapToObj(i -> "SELECT ON d.t" + i)
                .collect(Collectors.joining(", "))
            + ", SELECT ON d.t TO u");
    restart();
    assertThat(user("SELECT count() FROM d.t")).isEqualTo("2");
    assertThat(admin("SELECT count() FROM system.grants WHERE database = 'd'")).isEqualTo("2001");
  }

  @Test
  void aViewHasTheRightsThatItsDefinerHasNow() {
    admin(
        "CREATE USER v; GRANT SELECT ON d.t TO v; CREATE POLICY p ON d.t USING k = 2 TO v; CREATE"
            + " VIEW own.w DEFINER = v SQL SECURITY DEFINER AS SELECT s FROM d.t");
    assertThat(user("SELECT * FROM own.w")).isEqualTo("b");
    fails(ErrorCode.HAVE_DEPENDENT_OBJECTS, () -> admin("DROP USER v"));
    admin("REVOKE SELECT ON d.t FROM v");
    denied("SELECT * FROM own.w");
  }

  @Test
  void aMaterializedViewOfARestrictedUserFollowsThatUsersRights() {
    admin("GRANT SELECT ON d.t TO u");
    user("CREATE MATERIALIZED VIEW own.copy ENGINE = Memory AS SELECT k FROM d.t");
    assertThat(user("SHOW CREATE own.copy")).contains("DEFINER = u SQL SECURITY DEFINER");
    admin("CREATE POLICY p ON d.t USING k > 5 TO u");
    restart();
    admin("INSERT INTO d.t VALUES (5, 'x'), (6, 'y')");
    assertThat(user("SELECT * FROM own.copy")).isEqualTo("6");
    admin("REVOKE SELECT ON d.t FROM u");
    fails(ErrorCode.ACCESS_DENIED, () -> admin("INSERT INTO d.t VALUES (7, 'z')"));
  }

  @Test
  void theInnerTableOfAViewCountsAsTheView() {
    admin(
        "CREATE MATERIALIZED VIEW d.w ENGINE = MergeTree ORDER BY k POPULATE AS SELECT k FROM d.t;"
            + " GRANT SELECT ON d.* TO u; CREATE POLICY p ON d.w USING k = 1 TO u");
    String inner = "SELECT * FROM d.`" + admin("SHOW TABLES FROM d LIKE '.inner%'") + "`";
    assertThat(user(inner)).isEqualTo("1");
    admin("REVOKE SELECT ON d.w FROM u");
    denied(inner);
  }

  @Test
  void onlyWhatIsGrantedIsListed() {
    admin("CREATE DATABASE e; CREATE TABLE d.hidden AS d.t; GRANT SELECT(k) ON d.t TO u");
    assertThat(user("SHOW DATABASES"))
        .isEqualTo("INFORMATION_SCHEMA\nd\ninformation_schema\nown\nsystem");
    assertThat(user("SHOW TABLES FROM d")).isEqualTo("t");
    assertThat(
            user(
                "SELECT name, create_table_query, partition_key, 1 FROM system.tables WHERE"
                    + " database = 'd'"))
        .isEqualTo("t\t\t\t1");
    assertThat(
            user(
                "SELECT table_name, column_name FROM information_schema.columns WHERE table_schema"
                    + " = 'd'"))
        .isEqualTo("t\tk");
    assertThat(user("SELECT count() FROM merge(d, '.*')")).isEqualTo("2");
    denied(
        "SELECT * FROM d.hidden",
        "SELECT * FROM d.missing",
        "SHOW TABLES FROM e",
        "SHOW CREATE d.t",
        "DESCRIBE (SELECT * FROM d.t)",
        "SELECT * FROM file('x')");
    assertThatThrownBy(() -> user("SELECT x FROM d.t")).hasMessageNotContaining("k, s");
    assertThat(
            user("CREATE TEMPORARY TABLE x (k UInt8); INSERT INTO x VALUES (1); SELECT * FROM x"))
        .isEqualTo("1");
  }

  @Test
  void constraintsHoldWhereverASettingIsChanged() {
    admin(
        "CREATE PROFILE base SETTINGS max_result_rows = 10 MIN 2 MAX 100, join_use_nulls = 1 CONST;"
            + " CREATE PROFILE p SETTINGS INHERIT base, max_result_rows = 20; ALTER USER u SETTINGS"
            + " PROFILE p");
    assertThat(
            user(
                "SELECT getSetting('max_result_rows'), getSetting('join_use_nulls') SETTINGS"
                    + " join_use_nulls = 1"))
        .isEqualTo("20\ttrue");
    for (String sql :
        List.of(
            "SET max_result_rows = 101",
            "SET max_result_rows = 1",
            "SELECT 1 SETTINGS max_result_rows = 0",
            "SELECT * FROM (SELECT 1 SETTINGS join_use_nulls = 0)")) {
      fails(ErrorCode.SETTING_CONSTRAINT_VIOLATION, () -> user(sql));
    }
    admin("ALTER USER u ADD SETTINGS readonly = 1, final CHANGEABLE_IN_READONLY");
    user("SET final = 1; SET ROLE NONE; SHOW GRANTS");
    fails(ErrorCode.READONLY, () -> user("SET max_result_rows = 50"));
    fails(ErrorCode.UNKNOWN_SETTING, () -> admin("CREATE PROFILE q SETTINGS nothing = 1"));
  }

  @Test
  void aQuotaRefusesUntilItsIntervalEnds() {
    admin(
        "CREATE QUOTA q FOR INTERVAL 1 minute MAX query_selects = 2, FOR INTERVAL 1 year MAX"
            + " result_rows = 10, errors = 5 TO u");
    user("SELECT 1; SET final = 1; SELECT 2");
    fails(ErrorCode.QUOTA_EXCEEDED, () -> user("SELECT 3"));
    assertThat(user("SHOW QUOTA")).startsWith("q\t");
    time.advance(Duration.ofMinutes(1));
    user("SELECT * FROM numbers(20)");
    assertThatThrownBy(() -> user("SHOW DATABASES")).hasMessageContaining("result_rows = 22 of 10");

    admin(
        "CREATE QUOTA OR REPLACE q FOR INTERVAL 1 hour MAX failed_sequential_authentications = 2 TO"
            + " u");
    for (int i = 0; i < 2; i++) {
      fails(ErrorCode.AUTHENTICATION_FAILED, () -> Session.of(engine, "u", "guess"));
    }
    fails(ErrorCode.QUOTA_EXCEEDED, () -> user("SELECT 1"));
  }
}
