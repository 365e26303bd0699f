package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.query.QueryResult;
import io.coppice.query.fixture.Tenants;
import io.coppice.query.system.Secrets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No key, password or name of another user's object reaches a restricted user. */
class HiddenNamesTest {
  private final Tenants db = new Tenants(1);

  @AfterEach
  void close() {
    db.close();
  }

  private static final List<String> CALLS =
      List.of(
          "encrypt('aes-128-ecb', tenant, 'hush0123456789ab')",
          "encrypt('aes-128-cbc', tenant, concat('hush0123', '456789ab'), 'hush0123456789ab')",
          "ifNull(tryDecrypt('aes-128-ecb', tenant, $$hush0123456789ab$$), 'x')",
          "decrypt('aes-128-ctr', tenant, 'hush0123456789ab')",
          "HMAC('sha256', tenant, 'hush')",
          "hmac('sha256', tenant, 'it''s hush')",
          "toString(sipHash64Keyed((toUInt64(7654321), toUInt64(2)), tenant))");

  private static void requireHidden(String what, String text) {
    assertThat(text).as(what).doesNotContain("hush", "7654321");
  }

  @Test
  @Tag("extended")
  void noDefinitionShowsAKey() {
    db.admin("GRANT SELECT, SHOW ON *.* TO ann; GRANT SHOW ROW POLICIES ON *.* TO ann");
    for (int i = 0; i < CALLS.size(); i++) {
      db.admin(
          ("CREATE VIEW d.v# SQL SECURITY NONE AS SELECT k, @, @ AS masked FROM d.t;"
                  + " CREATE VIEW d.i# AS SELECT @ AS masked FROM d.t;"
                  + " CREATE VIEW d.w# AS WITH c AS (SELECT @ FROM d.t) SELECT * FROM (SELECT * FROM c);"
                  + " CREATE MATERIALIZED VIEW d.m# ENGINE = Memory AS SELECT @ FROM d.t;"
                  + " CREATE TABLE d.c# ENGINE = Memory AS SELECT @ FROM d.t;"
                  + " CREATE FUNCTION f# AS (tenant) -> @;"
                  + " CREATE ROW POLICY p# ON d.t USING @ != '' TO bob;"
                  + " CREATE DICTIONARY d.d# (k UInt64, s String) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT k, ~ AS s FROM d.t')) LAYOUT(FLAT()) LIFETIME(0);"
                  + " CREATE TABLE d.t# (tenant String, a String DEFAULT @, b String ALIAS @, INDEX i @ TYPE minmax, CONSTRAINT c CHECK @ != '', PROJECTION p (SELECT @ AS x, count() GROUP BY x)) ENGINE = MergeTree ORDER BY @;"
                  + " INSERT INTO d.t# (tenant) VALUES ('x'); ALTER TABLE d.t# UPDATE a = @ WHERE 1")
              .replace("#", Integer.toString(i))
              .replace("@", CALLS.get(i))
              .replace("~", CALLS.get(i).replace("'", "\\'")));
      for (String sql :
          List.of(
              "SHOW CREATE d.v#",
              "SHOW CREATE d.w#",
              "SHOW CREATE d.m#",
              "SHOW CREATE d.c#",
              "SHOW CREATE d.d#",
              "SHOW CREATE d.t#",
              "SHOW CREATE ROW POLICY p# ON d.t",
              "DESCRIBE d.v#",
              "DESCRIBE d.t#",
              "DESCRIBE merge(d, '^[vwmc]#')",
              "SHOW COLUMNS FROM d.t#",
              "SHOW INDEXES FROM d.t#",
              "EXPLAIN SELECT * FROM d.w#",
              "EXPLAIN indexes = 1 SELECT b FROM d.t# WHERE b = 'x'")) {
        requireHidden(sql + i, db.ann(sql.replace("#", Integer.toString(i))));
      }
      requireHidden("the header", header("SELECT * FROM d.v" + i + ", d.w" + i));
      assertThatThrownBy(() -> db.ann("SELECT * FROM d.v0 WHERE toUInt8(masked) = 1"))
          .satisfies(e -> requireHidden("an error", e.getMessage()));
      assertThatThrownBy(() -> db.ann("SELECT * FROM d.i0 WHERE toUInt8(masked) = 1"))
          .satisfies(e -> requireHidden("an error inside a view", e.getMessage()))
          .hasMessageContaining("[HIDDEN]");
    }
    db.admin(
        "CREATE VIEW d.aliased AS WITH concat('hush', '1') AS secret SELECT 'kept', HMAC('md5', tenant, secret) AS h FROM d.t");
    assertThat(db.ann("SHOW CREATE d.aliased")).contains("'kept'", "'md5'");
    for (String table :
        db.admin(
                "SELECT concat('system.', name) FROM system.tables WHERE database = 'system' AND NOT match(name, '^(zookeeper|numbers|zeros|functions|remote_data|orphaned|distributed_ddl)')")
            .lines()
            .toList()) {
      requireHidden(table, db.admin("SELECT * FROM " + table));
    }
    for (String table :
        List.of(
            "information_schema.views",
            "information_schema.columns",
            "system.functions WHERE name LIKE 'f_'")) {
      requireHidden(table, db.ann("SELECT * FROM " + table));
    }
    assertThat(db.ann("SELECT hex(masked) FROM d.v4 WHERE k = 1"))
        .isEqualTo(db.admin("SELECT hex(HMAC('sha256', 'a', 'hush'))"));
  }

  private String header(String sql) {
    try (QueryResult result = db.login("ann").execute(sql)) {
      return result.columns().toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void columnsThatDifferOnlyInTheirKeysStayApart() {
    assertThat(
            db.admin(
                "CREATE VIEW d.v AS SELECT * FROM (SELECT hex(HMAC('md5', 'x', 'a')), hex(HMAC('md5', 'x', 'b'))); SELECT * FROM d.v"))
        .isEqualTo(db.admin("SELECT hex(HMAC('md5', 'x', 'a')), hex(HMAC('md5', 'x', 'b'))"));
  }

  @Test
  void aLoggedStatementShowsNoPasswordHoweverItIsWritten() {
    for (String password :
        List.of(
            "'hush'",
            "$$hush$$",
            "$x$hush$x$",
            "$x$a $$ hush$x$",
            "\"hush\"",
            "7654321",
            "CAST('hush', 'String')")) {
      requireHidden(
          password, Secrets.mask("SELECT * FROM remote('h', db.t, 'u', " + password + ")"));
      requireHidden(
          password,
          Secrets.maskDefinition(
              "CREATE VIEW v (`(SELECT 1 FROM remote('h', db, t, 'u', "
                  + password
                  + "))` UInt8) AS SELECT 1"));
    }
    for (String password : List.of("hush", "= hush", "a-hush", "`hush`", "7654321", "$x$hush$x$")) {
      String masked =
          Secrets.mask(
              "CREATE DICTIONARY d (password String) PRIMARY KEY k source(clickhouse(password "
                  + password
                  + " TABLE kept))");
      requireHidden(password, masked);
      assertThat(masked).contains("password String", "TABLE kept");
    }
    requireHidden(
        "a znode",
        Secrets.maskDefinition("`a` String\tDEFAULT\tHMAC(\\'md5\\', b, \\'it\\\\\\'s hush\\')\n"));
  }

  @Test
  void noErrorListsWhatItsUserIsNotShown() {
    db.admin(
        "CREATE DATABASE hush; CREATE TABLE d.wide (k UInt8, v UInt8, hush UInt8) ENGINE = MergeTree ORDER BY k; GRANT ALL ON later.* TO ann; GRANT REMOTE ON *.* TO ann;"
            + " GRANT SELECT(k), INSERT(k), ALTER UPDATE(v), ALTER RENAME COLUMN(nothing), ALTER DROP COLUMN(nothing), ALTER COMMENT COLUMN(nothing), OPTIMIZE ON d.wide TO ann");
    for (String sql :
        List.of(
            "SELECT * FROM merge('nothing', 'x')",
            "SELECT * FROM later.t",
            "INSERT INTO later.t VALUES (1)",
            "CREATE TABLE later.t (k UInt8) ENGINE = Memory",
            "DROP TABLE later.t",
            "DROP DATABASE later",
            "SHOW TABLES FROM later",
            "SHOW CREATE DATABASE later",
            "SELECT * FROM cluster(c, later.t)",
            "SELECT dictGet('later.d', 'v', 1)",
            "SELECT nothing FROM d.wide",
            "SELECT k FROM d.wide PREWHERE nothing",
            "SELECT k FROM d.wide JOIN d.wide AS b USING nothing",
            "SELECT * EXCEPT STRICT nothing FROM d.wide",
            "INSERT INTO d.wide (k) SETTINGS input_format_skip_unknown_fields = 0 FORMAT JSONEachRow {\"nothing\": 1}",
            "ALTER TABLE d.wide UPDATE v = nothing WHERE 1",
            "ALTER TABLE d.wide DROP COLUMN nothing",
            "ALTER TABLE d.wide COMMENT COLUMN nothing 'x'",
            "ALTER TABLE d.wide RENAME COLUMN nothing TO x",
            "OPTIMIZE TABLE d.wide DEDUPLICATE BY nothing")) {
      assertThatThrownBy(() -> db.ann(sql), "%s", sql)
          .satisfies(
              e -> {
                for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                  requireHidden(sql, cause.getMessage());
                }
              });
    }
    assertThat(db.annFails(ErrorCode.UNKNOWN_FORMAT, "INSERT INTO d.wide (k) FORMAT Nothing 1"))
        .contains("CSV");
    assertThat(db.adminFails(ErrorCode.UNKNOWN_DATABASE, "SELECT * FROM merge('nothing', 'x')"))
        .contains("hush");
  }
}
