package io.coppice.language.parse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The statements about users and grants are read, and printed so that they are read the same. */
class AccessParserTest {
  /** As written, and behind => as printed where that differs. */
  private static final String STATEMENTS =
      """
      CREATE USER a, `b c` ON CLUSTER c IDENTIFIED WITH sha256_password BY 'x' VALID UNTIL '2030-01-01', sha256_password BY 'y' HOST LOCAL, IP '10.0.0.0/8' DEFAULT ROLE r GRANTEES ANY EXCEPT a
      create or replace user 'a'@'%.x' identified by $$x$$, by 'y' host name 'h', 'i' default database none => CREATE USER OR REPLACE `a@%.x` IDENTIFIED WITH sha256_password BY 'x', sha256_password BY 'y' HOST NAME 'h', NAME 'i' DEFAULT DATABASE NONE
      CREATE USER IF NOT EXISTS `all` IN local_directory NOT IDENTIFIED HOST NONE => CREATE USER IF NOT EXISTS `all` IN local_directory IDENTIFIED WITH no_password HOST NONE
      ALTER USER IF EXISTS a RENAME TO b ADD IDENTIFIED WITH sha256_password BY 'x' ADD HOST LOCAL DROP HOST IP '::1'
      ALTER USER CURRENT_USER RESET AUTHENTICATION METHODS TO NEW
      ALTER ROLE r DROP ALL SETTINGS, DROP PROFILES x, y, DROP SETTINGS a, b, ADD PROFILE z, MODIFY SETTING c = -1 => ALTER ROLE r DROP ALL SETTINGS DROP PROFILES `x`, `y` DROP SETTINGS a, b ADD PROFILES `z` MODIFY SETTINGS c = -1
      CREATE SETTINGS PROFILE p SETTINGS INHERIT `q`, a = 1 MIN 0.5 MAX 2 WRITABLE, b CONST, c = 'x' CHANGEABLE_IN_READONLY TO ALL EXCEPT r
      CREATE POLICY a, b ON t, d.* USING x IN (1, 2) AS RESTRICTIVE TO r => CREATE ROW POLICY a ON t, b ON t, a ON d.*, b ON d.* FOR SELECT USING x IN (1, 2) AS RESTRICTIVE TO r
      ALTER ROW POLICY p ON CLUSTER c ON d.t RENAME TO q USING NONE => ALTER ROW POLICY p ON d.t ON CLUSTER c RENAME TO q FOR SELECT USING NONE
      CREATE QUOTA q KEYED BY client_key, user_name FOR INTERVAL 1 hour MAX queries = 10, execution_time = 1.5, FOR RANDOMIZED INTERVAL 2 day TRACKING ONLY TO r
      ALTER QUOTA q NOT KEYED FOR 3600 SECONDS NO LIMITS FOR INTERVAL 1 week MAX result rows 5 => ALTER QUOTA q NOT KEYED FOR INTERVAL 1 hour NO LIMITS, FOR INTERVAL 1 week MAX result_rows = 5
      CREATE ROW POLICY p ON cluster.t, q ON cluster.u FOR SELECT USING (x = to) TO r
      DROP ROW POLICY IF EXISTS a ON d.t, b ON d.u ON CLUSTER c
      GRANT ON CLUSTER c SELECT(a, `n.x`), INSERT ON d.t, CREATE USER ON *, SET DEFINER ON u, SYSTEM ON *.* TO a, CURRENT_USER WITH GRANT OPTION WITH REPLACE OPTION
      grant update(a), dictHas on t, select on * to a => GRANT ALTER UPDATE(a), dictGet ON t, SELECT ON * TO a
      GRANT CURRENT GRANTS ON d.* TO a => GRANT CURRENT GRANTS(ALL ON d.*) TO a
      GRANT r, s ON CLUSTER c TO a WITH ADMIN OPTION => GRANT ON CLUSTER c r, s TO a WITH ADMIN OPTION
      REVOKE GRANT OPTION FOR SELECT ON *.* FROM ALL EXCEPT a
      REVOKE ADMIN OPTION FOR ALL FROM a
      SET ROLE ALL EXCEPT r
      SET ROLE DEFAULT
      SET DEFAULT ROLE r TO a, b => ALTER USER a, b DEFAULT ROLE r
      SHOW GRANTS => SHOW GRANTS FOR CURRENT_USER
      SHOW CREATE POLICY p ON d.t => SHOW CREATE ROW POLICY p ON d.t
      SHOW CREATE ROW POLICIES ON d.*
      SHOW CREATE USER => SHOW CREATE USER CURRENT_USER
      SHOW PROFILES => SHOW SETTINGS PROFILES
      SHOW QUOTA => SHOW CURRENT QUOTA
      SHOW ENABLED ROLES
      """;

  @Test
  void aPrintedStatementIsReadAsItWas() {
    for (String line : STATEMENTS.lines().toList()) {
      String[] forms = line.split(" => ", -1);
      Statement statement = Parser.statement(forms[0]);
      assertThat(statement.text()).isEqualTo(forms[forms.length - 1]);
      assertThat(Parser.statement(statement.text())).isEqualTo(statement);
    }
  }

  @Test
  void aStatementThatIsCutAnywhereIsReadOrRefused() {
    for (String line : STATEMENTS.lines().toList()) {
      for (int end = 1; end < line.length(); end++) {
        String cut = line.substring(0, end);
        Throwable thrown = catchThrowable(() -> Parser.statement(cut).text());
        assertThat(thrown == null || thrown instanceof EngineException)
            .as("%s: %s", cut, thrown)
            .isTrue();
      }
    }
  }

  @Test
  void namesLikeTheseWordsStayNames() {
    for (String sql :
        List.of(
            "SHOW CREATE TABLE users",
            "SHOW CREATE user.t",
            "SHOW CREATE grants",
            "SET role = 1",
            "DROP TABLE role",
            "SHOW SETTINGS LIKE 'p'")) {
      assertThat(Parser.statement(sql)).isNotInstanceOf(AccessStatement.class);
    }
  }

  @Test
  void aScriptGoesOnBehindThem() {
    Script script = new Script("CREATE ROLE r ;\nCREATE POLICY p ON t USING s = ';'; SELECT 1");
    assertThat(script.next().orElseThrow().text()).isEqualTo("CREATE ROLE r");
    assertThat(script.next().orElseThrow().text()).endsWith("';'");
    assertThat(script.next().orElseThrow().text()).isEqualTo("SELECT 1");
  }

  @Test
  void noErrorQuotesWhatMayBeAPassword() {
    for (String rest :
        List.of(
            "IDENTIFIED BY hunter2",
            "IDENTIFIED BY \"hunter2\"",
            "IDENTIFIED 'hunter2'",
            "PASSWORD 'hunter2'",
            "IDENTIFIED BY 'a' 'hunter2'",
            "IDENTIFIED WITH sha256_hash BY 'hunter2'",
            "IDENTIFIED WITH bcrypt_password BY 'hunter2'",
            "IDENTIFIED BY 'hunter2",
            "IDENTIFIED BY 'hunter2'; SELECT 1")) {
      assertThatThrownBy(() -> Parser.statement("CREATE USER u " + rest))
          .isInstanceOf(EngineException.class)
          .hasMessageNotContaining("hunter2");
    }
  }

  @Test
  void whatIsWrongOrNotSupportedHasItsCode() {
    Map.of(
            "GRANT FLY ON *.* TO a", ErrorCode.UNKNOWN_ACCESS_TYPE,
            "GRANT KILL QUERY ON d.* TO a", ErrorCode.INVALID_GRANT,
            "GRANT TRUNCATE(a) ON d.t TO a", ErrorCode.INVALID_GRANT,
            "GRANT SELECT(a) ON d.* TO a", ErrorCode.INVALID_GRANT,
            "GRANT SELECT ON d*.* TO a", ErrorCode.NOT_IMPLEMENTED,
            "GRANT SELECT ON *.* TO ALL", ErrorCode.SYNTAX_ERROR,
            "CREATE USER a IDENTIFIED WITH ldap SERVER 's'", ErrorCode.NOT_IMPLEMENTED,
            "CREATE QUOTA q KEYED BY forwarded_ip_address", ErrorCode.NOT_IMPLEMENTED,
            "CREATE MASKING POLICY p ON t UPDATE a = 1", ErrorCode.NOT_IMPLEMENTED)
        .forEach(
            (sql, code) ->
                assertThatThrownBy(() -> Parser.statement(sql))
                    .isInstanceOfSatisfying(
                        EngineException.class, e -> assertThat(e.code()).as(sql).isEqualTo(code)));
  }
}
