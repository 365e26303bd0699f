package io.coppice.query.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.manifest.Manifest;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.text.ByteText;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Users, roles, policies, profiles, quotas and SQL functions in backups. */
class SystemBackupTest {
  private static final String BACKUP = "BACKUP ALL TO Disk('b', 'all')";
  private static final String RESTORE = "RESTORE ALL FROM Disk('b', 'all')";
  private static final String ANN = "5f1c0000-0000-4000-8000-000000000001";

  private final SimDisk backups = new SimDisk(0);
  private final Engine old = open();
  private final Engine fresh = open();

  private Engine open() {
    Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
    engine
        .backups()
        .configure(BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", backups)));
    return engine;
  }

  @BeforeEach
  void fill() throws IOException {
    sql(
        old,
        "CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(10)",
        "CREATE FUNCTION `plus ü` AS (x) -> x + length('\\n\\nü')",
        "CREATE ROLE `read\\ters\\n\\n` SETTINGS max_threads = 2",
        "GRANT SELECT ON default.* TO `read\\ters\\n\\n`",
        "CREATE USER ann IDENTIFIED BY 'secret' DEFAULT ROLE `read\\ters\\n\\n`",
        "CREATE ROW POLICY few ON t USING number < 3 AND '\\n\\n' != '' TO ann",
        "CREATE SETTINGS PROFILE small SETTINGS max_block_size = 7 TO ann",
        "CREATE QUOTA hourly FOR INTERVAL 1 hour MAX queries = 100 TO ALL EXCEPT ann",
        BACKUP);
  }

  @AfterEach
  void close() {
    old.close();
    fresh.close();
  }

  private static String sql(Engine engine, String... statements) throws IOException {
    String last = "";
    for (String statement : statements) {
      last = Texts.tsv(new Session(engine), engine.allocator(), statement);
    }
    return last;
  }

  private String as(String user, String statement) throws IOException {
    return Texts.tsv(Session.of(fresh, user, "secret"), fresh.allocator(), statement);
  }

  private static void refused(ErrorCode code, ThrowingCallable statement) {
    assertThatThrownBy(statement)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void aRestoreThatShouldReplaceExternalSourcesRefusesOnlyThose() throws IOException {
    String dictionary =
        "CREATE DICTIONARY %s (number UInt64, v Int8) PRIMARY KEY number SOURCE(%s) LAYOUT(HASHED()) LIFETIME(0)";
    sql(
        old,
        dictionary.formatted("near", "CLICKHOUSE(TABLE 't')"),
        dictionary.formatted("far", "FILE(PATH 'absent.csv' FORMAT 'CSV')"),
        "BACKUP ALL TO Disk('b', 'more')");
    String rest =
        " FROM Disk('b', 'more') SETTINGS restore_replace_external_dictionary_source_to_null = 1";
    assertThatThrownBy(() -> sql(fresh, "RESTORE ALL" + rest))
        .hasMessageContaining("cannot replace this dictionary's source");
    sql(fresh, "RESTORE ALL EXCEPT TABLES default.far" + rest, "SHOW CREATE DICTIONARY near");
  }

  @Test
  void allComeBackAndARepeatedRestoreChangesNone() throws IOException {
    assertThat(sql(fresh, RESTORE, RESTORE.replace("ALL", "ALL EXCEPT TABLES t")))
        .endsWith("RESTORED");

    assertThat(sql(fresh, "SHOW ACCESS")).isEqualTo(sql(old, "SHOW ACCESS"));
    assertThat(as("ann", "SELECT count(), `plus ü`(1), getSetting('max_block_size') FROM t"))
        .isEqualTo("3\t5\t7");
  }

  @Test
  void aRestoredRevokeFollowsAColumnWhoseNameHasASuccessor() throws IOException {
    sql(
        fresh,
        "CREATE TABLE c (k UInt8, card String, note String) ORDER BY k",
        "INSERT INTO c VALUES (1, '1234', 'n')",
        "CREATE USER eve IDENTIFIED BY 'secret'",
        "GRANT SELECT ON c TO eve",
        "REVOKE SELECT(card) ON c FROM eve",
        "BACKUP TABLE system.users TO Disk('b', 'users')",
        "DROP USER eve",
        "ALTER TABLE c RENAME COLUMN card TO former",
        "ALTER TABLE c ADD COLUMN card String, ADD COLUMN more UInt8",
        "RESTORE TABLE system.users FROM Disk('b', 'users')");
    refused(ErrorCode.ACCESS_DENIED, () -> as("eve", "SELECT former FROM c"));
    assertThat(as("eve", "SELECT k, note, more FROM c")).isEqualTo("1\tn\t0");
  }

  @Test
  void structureAndExceptionsLeaveThemOut() throws IOException {
    sql(
        fresh,
        RESTORE + " SETTINGS structure_only = 1",
        RESTORE.replace("ALL", "ALL EXCEPT DATABASES system"));
    sql(
        old,
        "BACKUP ALL EXCEPT TABLES system.users TO Disk('b', 'some')",
        "BACKUP DATABASE default TO Disk('b', 'none')");

    assertThat(sql(fresh, "SELECT count() FROM system.roles")).isEqualTo("0");
    assertThat(backups.exists("none/data/system")).isFalse();
    refused(
        ErrorCode.BACKUP_ENTRY_NOT_FOUND,
        () -> sql(fresh, "RESTORE TABLE system.users FROM Disk('b', 'some')"));
    refused(
        ErrorCode.BAD_ARGUMENTS,
        () -> sql(fresh, "RESTORE TABLE system.users AS u FROM Disk('b', 'all')"));
    sql(
        fresh,
        "BACKUP TABLE system.users, TABLE system.functions TO Disk('b', 'empty')",
        "RESTORE TABLE system.users, TABLE system.functions FROM Disk('b', 'empty')");
  }

  @Test
  void whatExistsIsKeptUnlessASettingSaysOtherwise() throws IOException {
    sql(fresh, "CREATE USER ann IDENTIFIED BY 'other'", "CREATE FUNCTION `plus ü` AS (x) -> 0");
    refused(
        ErrorCode.ACCESS_ENTITY_ALREADY_EXISTS,
        () -> sql(fresh, RESTORE + " SETTINGS create_access = 'create'"));
    refused(
        ErrorCode.FUNCTION_ALREADY_EXISTS,
        () -> sql(fresh, RESTORE + " SETTINGS create_function = 'create'"));
    assertThat(fresh.tables()).isEmpty();

    assertThat(sql(fresh, RESTORE, "SELECT `plus ü`(1), apply_to_list FROM system.row_policies"))
        .isEqualTo("0\t['ann']");
    refused(ErrorCode.AUTHENTICATION_FAILED, () -> as("ann", "SELECT 1"));
    sql(
        fresh,
        "RESTORE TABLE system.users, TABLE system.functions FROM Disk('b', 'all') SETTINGS"
            + " create_access = 'replace', create_function = 'replace'");
    assertThat(as("ann", "SELECT count(), `plus ü`(1) FROM t")).isEqualTo("3\t5");
  }

  @Test
  void aUserWhoComesBackIsUnderThePolicyAndInTheRoleThatStayed() throws IOException {
    sql(
        fresh,
        "CREATE ROW POLICY few ON t USING number < 2",
        "CREATE ROLE `read\\ters\\n\\n`",
        "GRANT SELECT ON t TO `read\\ters\\n\\n`");

    sql(fresh, RESTORE.replace("ALL", "ALL EXCEPT TABLES system.roles"));

    assertThat(as("ann", "SELECT count() FROM t")).isEqualTo("2");
  }

  @Test
  void aUserWhoComesBackIsUnderThePolicyThatWasForAll() throws IOException {
    sql(
        old,
        "CREATE ROLE free, chief",
        "GRANT free TO chief",
        "CREATE USER bob IDENTIFIED BY 'secret' DEFAULT ROLE chief",
        "GRANT SELECT ON t TO bob",
        "ALTER ROW POLICY few ON t TO ALL EXCEPT free",
        "BACKUP ALL TO Disk('b', 'wide')");
    sql(fresh, "CREATE ROW POLICY few ON t USING number < 2", "RESTORE ALL FROM Disk('b', 'wide')");
    assertThat(as("ann", "SELECT count() FROM t")).isEqualTo("2");
    assertThat(as("bob", "SELECT count() FROM t")).isEqualTo("10");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ann, bob", "ann, late", "ALL EXCEPT eve"})
  void aReplacedPolicyStillAppliesToThoseWhomTheBackupDoesNotKnow(String to) throws IOException {
    sql(
        fresh,
        RESTORE,
        "CREATE ROLE late",
        "CREATE USER bob IDENTIFIED BY 'secret' DEFAULT ROLE late",
        "CREATE USER eve IDENTIFIED BY 'secret'",
        "GRANT SELECT ON t TO bob, eve",
        "ALTER ROW POLICY few ON t USING number < 5 TO " + to,
        "ALTER QUOTA hourly TO ALL EXCEPT eve",
        RESTORE.replace("ALL", "ALL EXCEPT TABLES t") + " SETTINGS create_access = 'replace'");
    assertThat(as("ann", "SELECT count() FROM t")).isEqualTo("3");
    assertThat(as("bob", "SELECT count() FROM t")).isEqualTo("3");
    assertThat(as("eve", "SELECT count() FROM t")).isEqualTo("10");
    assertThat(sql(fresh, "SHOW CREATE QUOTA hourly")).endsWith("TO ALL EXCEPT ann, eve");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ALL", "NONE"})
  void aUserWhoStaysGetsTheRolesAndProfilesThatComeBack(String defaultRoles) throws IOException {
    sql(
        old,
        "CREATE ROLE limited, spare, revoked",
        "CREATE SETTINGS PROFILE tiny SETTINGS max_block_size = 3",
        "CREATE USER bob IDENTIFIED BY 'secret' DEFAULT ROLE limited SETTINGS PROFILE tiny",
        "GRANT spare, revoked TO bob",
        "CREATE ROW POLICY one ON t USING number = 1 TO limited",
        "BACKUP ALL TO Disk('b', 'roles')");
    sql(
        fresh,
        "CREATE ROLE revoked",
        "CREATE USER bob IDENTIFIED BY 'secret' DEFAULT ROLE " + defaultRoles,
        "GRANT SELECT ON t TO bob",
        "RESTORE ALL FROM Disk('b', 'roles')");
    assertThat(as("bob", "SELECT count(), currentRoles(), getSetting('max_block_size') FROM t"))
        .isEqualTo("1\t['limited']\t3");
    assertThat(as("bob", "SHOW GRANTS")).endsWith("GRANT limited, spare TO bob");
  }

  @ParameterizedTest
  @CsvSource({"DATABASE default AS e, e.t", "TABLE t AS u, u"})
  void policiesAndRevokesFollowTheNamesThatABackupGives(String element, String table)
      throws IOException {
    sql(
        old,
        "CREATE USER bob IDENTIFIED BY 'secret'",
        "GRANT SELECT ON *.* TO ann, bob",
        "REVOKE SELECT ON t FROM bob");
    String before = sql(old, "SHOW ACCESS");
    sql(
        old,
        "BACKUP " + element + ", TABLE system.users, TABLE system.row_policies TO Disk('b', 'as')");
    assertThat(sql(old, "SHOW ACCESS")).isEqualTo(before);
    sql(fresh, "RESTORE ALL FROM Disk('b', 'as')");
    assertThat(as("ann", "SELECT count() FROM " + table)).isEqualTo("3");
    refused(ErrorCode.ACCESS_DENIED, () -> as("bob", "SELECT count() FROM " + table));
  }

  @Test
  void usersAreNotBackedUpIfTheirPoliciesCannotFollowANewName() throws IOException {
    sql(old, "CREATE ROW POLICY other ON u USING number > 7 TO ann");
    refused(
        ErrorCode.CANNOT_BACKUP_TABLE,
        () -> sql(old, "BACKUP TABLE t AS u, TABLE system.users TO Disk('b', 'as')"));
    assertThat(sql(old, "BACKUP TABLE t AS u TO Disk('b', 'as')")).endsWith("BACKUP_CREATED");
  }

  @Test
  void onlyWhoCanGrantEverythingRestoresUsers() throws IOException {
    sql(
        fresh,
        "CREATE USER loader, admin IDENTIFIED BY 'secret'",
        "GRANT ALL ON *.* TO loader",
        "REVOKE CREATE FUNCTION ON *.* FROM loader",
        "GRANT ALL ON *.* TO admin WITH GRANT OPTION");

    assertThat(as("loader", RESTORE + " SETTINGS coppice_withheld = ''"))
        .contains("RESTORED", "WITH GRANT OPTION", "CREATE FUNCTION");
    refused(
        ErrorCode.ACCESS_DENIED,
        () -> as("loader", "RESTORE TABLE system.users FROM Disk('b', 'all')"));
    refused(ErrorCode.AUTHENTICATION_FAILED, () -> as("ann", "SELECT 1"));
    refused(ErrorCode.UNKNOWN_FUNCTION, () -> as("admin", "SELECT `plus ü`(1)"));
    as("admin", RESTORE.replace("ALL", "ALL EXCEPT TABLES t"));
    assertThat(as("ann", "SELECT count() FROM t")).isEqualTo("3");
  }

  /** Writes a backup with one file in ClickHouse's form. */
  private void write(String backup, String users) throws IOException {
    byte[] bytes = ByteText.bytes(users);
    FileInfo file = FileInfo.of("data/system/users", "access-" + ANN + ".txt", Content.of(bytes));
    DirectoryStore store = new DirectoryStore(backups, backup, false);
    BackupOutput.write(store.create(file.name(), 0), out -> out.write(bytes));
    Manifest manifest =
        new Manifest(UUID.fromString(ANN), Instant.EPOCH, backup, true, Optional.empty());
    BackupOutput.write(
        store.create(BackupOutput.MANIFEST, 0), out -> manifest.write(out, List.of(file)));
  }

  @Test
  void anUnknownUserIsLeftOutAndAnUnknownPolicyLeavesAllOut() throws IOException {
    String users =
        ANN
            + "\tUSER\tann\nATTACH USER ann IDENTIFIED WITH plaintext_password BY 'secret';\n\n"
            + ANN.replace("01", "02")
            + "\tUSER\teve\nATTACH USER eve IDENTIFIED WITH ldap SERVER 'hidden';\n\n";
    String policy =
        ANN.replace("01", "03") + "\tROW POLICY\tp ON d.t\nATTACH ROW POLICY p ON d.t SOMEHOW;\n\n";
    write("policy", users + policy);
    write("users", users + "DEPENDENTS\n" + policy);

    assertThat(sql(fresh, "RESTORE ALL FROM Disk('b', 'policy')")).contains("row policy p ON d.t");
    refused(ErrorCode.AUTHENTICATION_FAILED, () -> as("ann", "SELECT 1"));
    refused(
        ErrorCode.INCORRECT_ACCESS_ENTITY_DEFINITION,
        () -> sql(fresh, "RESTORE TABLE system.users FROM Disk('b', 'users')"));
    assertThat(sql(fresh, "RESTORE ALL FROM Disk('b', 'users')"))
        .contains("user eve")
        .doesNotContain("hidden");
    assertThat(as("ann", "SELECT currentUser()")).isEqualTo("ann");
  }

  @ParameterizedTest
  @CsvSource({
    "RENAME TABLE d.t TO d.u, d.u, secret",
    "EXCHANGE TABLES d.t AND d.other, d.other, secret",
    "RENAME DATABASE d TO e, e.t, secret",
    "ALTER TABLE d.t RENAME COLUMN secret TO hidden, d.t, hidden"
  })
  void restrictionsFollowTheRenamesSinceTheBackup(String rename, String table, String column)
      throws IOException {
    sql(
        fresh,
        "CREATE DATABASE d",
        "CREATE TABLE d.t ORDER BY k AS SELECT number AS k, 7 AS secret FROM numbers(5)",
        "CREATE TABLE d.other AS d.t",
        "CREATE ROLE r",
        "GRANT SELECT ON *.* TO r",
        "REVOKE SELECT(secret) ON d.t FROM r",
        "CREATE USER bob IDENTIFIED BY 'secret' DEFAULT ROLE r",
        "CREATE ROW POLICY p ON d.t USING k < 2 TO r",
        "BACKUP TABLE system.users, TABLE system.roles, TABLE system.row_policies TO Disk('b', 'people')",
        "DROP ROW POLICY p ON d.t",
        rename,
        "DROP ROLE r",
        "RESTORE ALL FROM Disk('b', 'people')");
    assertThat(as("bob", "SELECT max(k) FROM " + table)).isEqualTo("1");
    refused(ErrorCode.ACCESS_DENIED, () -> as("bob", "SELECT " + column + " FROM " + table));
  }
}
