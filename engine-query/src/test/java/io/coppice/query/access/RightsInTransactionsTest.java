package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.UniqueKey;
import io.coppice.query.Session;
import io.coppice.query.fixture.Tenants;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction has the definitions of its BEGIN, and the present grants and policies. */
@Tag("extended")
class RightsInTransactionsTest {
  private final Tenants db = new Tenants(0);
  private final Session ann = db.login("ann");

  @AfterEach
  void close() {
    db.close();
  }

  /** The grant for the new definition showed the rows of the old one. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "RENAME TABLE d.t TO d.secret; CREATE TABLE d.t AS d.secret | SELECT * FROM d.t",
        "RENAME TABLE d.t TO d.secret; CREATE TABLE d.t AS d.secret | SELECT * FROM merge('d', '^t')",
        "CREATE OR REPLACE VIEW d.v AS SELECT * FROM d.t WHERE k = 1 | SELECT * FROM d.v",
        "CREATE OR REPLACE VIEW d.v AS SELECT * FROM d.t WHERE k = 1 | SELECT * FROM d.above",
        "CREATE OR REPLACE VIEW d.p AS SELECT {k:Int8} AS k | SELECT * FROM d.p(k = 3)",
        "ALTER TABLE d.j DROP COLUMN s | SELECT * FROM d.j",
        "RENAME TABLE d.j TO d.secret; CREATE TABLE d.j AS d.secret | DELETE FROM own.t WHERE joinGet('d.j', 'v', k) = 1"
      })
  void aLaterGrantDoesNotOpenAFormerDefinition(String change, String read) {
    db.admin("CREATE VIEW d.v SQL SECURITY NONE AS SELECT * FROM d.t");
    db.admin("CREATE VIEW d.above SQL SECURITY NONE AS SELECT * FROM d.v");
    db.admin("CREATE VIEW d.p SQL SECURITY NONE AS SELECT * FROM d.t WHERE k = {k:Int8}");
    db.admin("CREATE TABLE d.j (k UInt32, v Int8, s String) ENGINE = Join(ANY, LEFT, k)");
    db.run(ann, "CREATE TABLE own.t (k UInt32) ORDER BY k; BEGIN");
    db.admin(change + "; GRANT SELECT ON d.* TO ann");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, read);
    db.run(ann, "ROLLBACK; BEGIN; " + read);
  }

  @Test
  void aViewThatWasDroppedWithItsPolicyIsNotRead() {
    db.admin("CREATE VIEW d.v SQL SECURITY NONE AS SELECT * FROM d.t; GRANT SELECT ON d.v TO ann");
    db.admin("CREATE ROW POLICY p ON d.v USING k = 1 TO ann");
    assertThat(db.run(ann, "BEGIN; SELECT k FROM d.v")).isEqualTo("1");
    db.admin("DROP VIEW d.v; DROP ROW POLICY p ON d.v");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, "SELECT k FROM d.v");
  }

  /** The user got rows that were removed before they could be read. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SELECT 1 | GRANT SELECT ON d.t TO ann | SELECT * FROM d.t",
        "SELECT 1 | GRANT ALL ON *.* TO ann | SELECT * FROM d.t",
        "SELECT 1 | GRANT ALL ON *.* TO ann | DELETE FROM d.t WHERE throwIf(k = 3)",
        "GRANT SELECT(k) ON d.t TO ann | GRANT SELECT(tenant) ON d.t TO ann | SELECT * FROM d.t",
        "CREATE ROLE r; GRANT SELECT ON d.t TO r | GRANT r TO ann | SELECT * FROM merge('d', '^t')",
        "GRANT SELECT ON d.t TO ann; CREATE ROW POLICY p ON d.t USING k < 3 TO ann | DROP ROW POLICY p ON d.t | SELECT * FROM d.t",
        "GRANT SELECT ON d.t TO ann; ALTER USER ann SETTINGS SQL_k = 1 CONST; CREATE ROW POLICY p ON d.t USING k = getSetting('SQL_k') TO ann | ALTER USER ann SETTINGS SQL_k = 3 CONST | SELECT * FROM d.t",
        "CREATE VIEW d.v SQL SECURITY NONE AS SELECT * FROM d.t | GRANT SELECT ON d.v TO ann | SELECT * FROM d.v",
        "CREATE VIEW d.v SQL SECURITY NONE AS SELECT * FROM merge(concat('d', ''), concat('^', 't')) | GRANT SELECT ON d.v TO ann | SELECT * FROM d.v",
        "CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t; CREATE VIEW d.v SQL SECURITY NONE AS SELECT joinGet({j:String}, 'tenant', toUInt32(3)) | DELETE FROM d.j WHERE k = 3; GRANT SELECT ON d.v TO ann | SELECT * FROM d.v(j = 'd.j')",
        "CREATE FUNCTION f AS x -> x = 1; GRANT SELECT ON d.t TO ann; CREATE ROW POLICY p ON d.t USING f(k) TO ann | CREATE OR REPLACE FUNCTION f AS x -> x > 0 | SELECT * FROM d.t",
        "CREATE ROLE hidden; GRANT SELECT ON d.t TO ann; CREATE ROW POLICY p ON d.t USING has(currentRoles(), tenant) TO ann | GRANT hidden TO ann | SELECT * FROM d.t",
        "GRANT SELECT ON d.t TO ann; CREATE ROW POLICY p ON d.t USING tenant IN (SELECT name FROM system.roles) TO ann | CREATE ROLE hidden | SELECT * FROM d.t",
        "CREATE VIEW own.v DEFINER = bob AS SELECT * FROM d.t | GRANT SELECT ON d.t TO bob | SELECT * FROM own.v",
        "CREATE DICTIONARY d.x (k UInt64, tenant String) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 't')) LAYOUT(DIRECT()) | GRANT dictGet ON d.x TO ann | SELECT dictGet('d.x', 'tenant', 3)",
        "CREATE TABLE own.t AS d.t | GRANT SELECT ON d.t TO ann | ALTER TABLE own.t REPLACE PARTITION 'hidden' FROM d.t"
      })
  void aLaterRightDoesNotOpenRemovedRows(String before, String right, String read) {
    db.admin("INSERT INTO d.t VALUES (4, 'hidden'); " + before);
    db.run(ann, "BEGIN");
    db.admin("DELETE FROM d.t WHERE k = 3; " + right);
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, read);
    db.run(ann, "ROLLBACK; BEGIN; " + read.replace("throwIf", ""));
  }

  /** The policy's table was that of BEGIN, and opened rows that came after the revocation. */
  @Test
  void aFormerEntryOfAPolicysTableOpensNoLaterRowsOfADictionary() {
    db.admin(
        "CREATE DICTIONARY own.x (k UInt64, tenant String) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 't')) LAYOUT(HASHED()) LIFETIME(0)");
    db.admin("CREATE TABLE d.allowed ORDER BY tenant AS SELECT 'a' AS tenant");
    db.admin("CREATE ROW POLICY p ON own.x USING tenant IN (SELECT * FROM d.allowed) TO ann");
    assertThat(db.run(ann, "BEGIN; SELECT k FROM own.x")).isEqualTo("1");
    db.admin("TRUNCATE d.allowed; INSERT INTO d.t VALUES (9, 'a'); SYSTEM RELOAD DICTIONARY own.x");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, "SELECT k FROM own.x");
  }

  /** A former view showed its later rows, and through a policy those opened removed rows. */
  @Test
  void aReloadedDictionaryOpensNothing() {
    db.admin(
        "CREATE DICTIONARY d.x (k UInt64, tenant String) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 't')) LAYOUT(HASHED()) LIFETIME(0)");
    String view = "CREATE OR REPLACE VIEW own.v SQL SECURITY NONE AS SELECT k FROM d.x";
    db.admin(view + "; CREATE TABLE own.s ORDER BY k AS SELECT toUInt64(9) AS k");
    db.admin("CREATE ROW POLICY p ON own.s USING dictHas('d.x', k) TO ann");
    assertThat(db.run(ann, "BEGIN; SELECT * FROM own.v; SELECT * FROM own.s")).isEmpty();
    db.admin(view + " WHERE k = 1; TRUNCATE own.s");
    db.admin("INSERT INTO d.t VALUES (9, 'a'); SYSTEM RELOAD DICTIONARY d.x");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, "SELECT * FROM own.v");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, "SELECT * FROM own.s");
  }

  /** Each showed a row that was deleted before the user could read it. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "VIEW own.v SQL SECURITY NONE AS SELECT k FROM d.t WHERE dictHas('d.x', k) | own.v",
        "VIEW own.v DEFINER = bob AS SELECT k FROM d.x JOIN d.t USING k | own.v",
        "VIEW own.v DEFINER = bob AS SELECT k FROM own.s WHERE shown | own.v",
        "VIEW own.v DEFINER = bob AS SELECT k FROM d.t WHERE dictHas('d.direct', k) | own.v",
        "ROW POLICY p ON own.s USING shown TO ann | own.s",
        "ROW POLICY p ON own.s USING dictHas(concat('d.', 'x'), k) TO ann | own.s"
      })
  void aLaterEntryOfADictionaryOpensNoRemovedRow(String filter, String table) {
    createDictionaries();
    db.admin("GRANT ALL ON *.* TO bob; CREATE " + filter);
    String read = "SELECT k FROM " + table;
    assertThat(db.run(ann, read + "; BEGIN; " + read)).isEqualTo("1");
    db.admin("DELETE FROM d.t WHERE k = 3; DELETE FROM own.s WHERE k = 3");
    db.admin("INSERT INTO d.allowed VALUES (3); SYSTEM RELOAD DICTIONARY d.x");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, read);
    assertThat(db.run(ann, "ROLLBACK; BEGIN; " + read)).isEqualTo("1");
  }

  /** A DIRECT dictionary and an ALIAS read what their user may not, as a definer's view does. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "d.t WHERE dictHas('d.x', k) | SELECT k FROM own.y",
        "d.t WHERE dictHas(concat('d.', 'x'), k) | SELECT dictHas('own.y', 3)",
        "d.t WHERE k IN (SELECT k FROM dictionary('d.x')) | SELECT k FROM own.y",
        "d.t WHERE dictHas('d.x', k) | DELETE FROM own.t WHERE dictHas('own.y', k)",
        "d.t WHERE dictHas('d.x', k) | SELECT has FROM own.t",
        "d.t WHERE dictHas('d.x', k) | INSERT INTO own.t (k) VALUES (3)",
        "d.t | SELECT masked FROM d.t"
      })
  void aLaterEntryOpensNoRemovedRowThroughADefinition(String source, String read) {
    createDictionaries();
    db.admin(
        "CREATE DICTIONARY own.y (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT k FROM %s$$)) LAYOUT(DIRECT())"
            .formatted(source));
    db.admin(
        "CREATE TABLE own.t (k UInt64, has UInt8 ALIAS dictHas('own.y', k), had UInt8 DEFAULT dictHas('own.y', k)) ORDER BY k");
    db.admin("ALTER TABLE d.t ADD COLUMN masked String ALIAS if(dictHas('d.x', k), tenant, '')");
    db.admin("INSERT INTO own.t (k) VALUES (3); GRANT SELECT(masked) ON d.t TO ann");
    db.run(ann, "BEGIN");
    db.admin("DELETE FROM d.t WHERE k = 3");
    db.admin("INSERT INTO d.allowed VALUES (3); SYSTEM RELOAD DICTIONARY d.x");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, read);
    db.run(ann, "ROLLBACK; BEGIN; " + read);
  }

  /** The engine computes mutations and defaults, after the statement's rights were checked. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SELECT 1 | GRANT dictGet ON d.y TO ann | UPDATE own.t SET s = dictGet('d.y', 's', k) WHERE 1",
        "ALTER TABLE d.w MODIFY COLUMN s DEFAULT dictGet('d.y', 's', k) | GRANT INSERT ON d.w TO ann | INSERT INTO d.w (k) VALUES (3)",
        "ALTER TABLE d.w MODIFY COLUMN s DEFAULT joinGet('d.j', 'tenant', k) | GRANT INSERT ON d.w TO ann | INSERT INTO d.w (k) VALUES (3)",
        "ALTER TABLE own.t MODIFY COLUMN s DEFAULT if(dictHas('d.x', k), joinGet('d.j', 'tenant', k), '') | SYSTEM RELOAD DICTIONARY d.x | INSERT INTO own.t (k) VALUES (3)",
        "ALTER TABLE d.t ADD COLUMN m String ALIAS if(dictHas('d.x', k), tenant, ''); GRANT SELECT(m), ALTER DELETE ON d.t TO ann | SYSTEM RELOAD DICTIONARY d.x | ALTER TABLE d.t DELETE WHERE throwIf(m = 'hidden')",
        "CREATE MATERIALIZED VIEW d.m TO own.t AS SELECT k, tenant AS s FROM d.w JOIN d.t USING k | GRANT INSERT ON d.w TO ann | INSERT INTO d.w (k) VALUES (3)",
        "GRANT INSERT ON d.w TO ann; CREATE MATERIALIZED VIEW d.m TO own.t AS SELECT k, tenant AS s FROM d.w JOIN d.t USING k WHERE dictHas('d.x', k) | SYSTEM RELOAD DICTIONARY d.x | INSERT INTO d.w (k) VALUES (3)",
        "SELECT 1 | GRANT SELECT ON d.j TO ann | INSERT INTO own.t VALUES (3, joinGet('d.j', 'tenant', toUInt32(3)))",
        "SELECT 1 | GRANT SELECT ON d.j TO ann | UPDATE own.t SET s = (SELECT * FROM values(joinGet('d.j', 'tenant', toUInt32(3)))) WHERE 1",
        "SELECT 1 | GRANT dictGet ON d.y TO ann | UPDATE own.t SET s = (SELECT * FROM values(dictGet('d.y', 's', 3))) WHERE 1",
        "SELECT 1 | GRANT dictGet ON d.y TO ann | INSERT INTO own.t SELECT 3, * FROM values(dictGet('d.y', 's', 3))"
      })
  void laterAccessOpensNoRemovedRowToAWrite(String before, String later, String write) {
    createDictionaries();
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin(
        "CREATE DICTIONARY d.y (k UInt64, s String) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT toUInt32(3) AS k, joinGet(concat('d.', 'j'), 'tenant', k) AS s$$)) LAYOUT(DIRECT())");
    db.admin("CREATE TABLE own.t (k UInt32, s String) ORDER BY k; CREATE TABLE d.w AS own.t");
    db.admin("INSERT INTO own.t VALUES (3, ''); GRANT SELECT ON d.w TO ann; " + before);
    db.run(ann, "BEGIN");
    db.admin("DELETE FROM d.t WHERE k = 3; DELETE FROM d.j WHERE k = 3");
    db.admin("INSERT INTO d.allowed VALUES (3); " + later);
    String read =
        "; SELECT throwIf(s = 'hidden') FROM (SELECT s FROM own.t UNION ALL SELECT s FROM d.w)";
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, write + read);
    db.run(ann, "ROLLBACK; BEGIN; " + write + read);
  }

  /** A transaction that outlasted the LIFETIME could never read a busy table. */
  @Test
  void aReloadOfTheSameRowsStopsNoRead() {
    createDictionaries();
    db.admin("CREATE ROW POLICY p ON own.s USING dictHas('d.x', k) TO ann");
    db.run(ann, "BEGIN; SELECT k FROM own.s");
    db.admin("INSERT INTO own.s VALUES (1); SYSTEM RELOAD DICTIONARY d.x");
    assertThat(db.run(ann, "SELECT k FROM own.s")).isEqualTo("1");
  }

  @Test
  void aDictionaryThatHidesNothingStopsNoStatement() {
    createDictionaries();
    String query = "SELECT k FROM d.t WHERE dictHas('d.x', k)";
    db.admin("GRANT ALL ON d.* TO ann; CREATE ROW POLICY p ON d.t USING k > 1 TO ann");
    db.admin("CREATE MATERIALIZED VIEW d.m ORDER BY k AS " + query.replace("d.t", "own.s"));
    db.run(ann, "BEGIN");
    db.admin("INSERT INTO d.t VALUES (3, 'a'); INSERT INTO own.s VALUES (7)");
    db.admin("INSERT INTO d.allowed VALUES (3); SYSTEM RELOAD DICTIONARY d.x");
    assertThat(db.run(ann, query)).isEqualTo("3");
    db.admin("CREATE ROLE other");
    assertThat(db.run(ann, "INSERT INTO own.s VALUES (3); COMMIT; SELECT k FROM d.m"))
        .isEqualTo("3");
  }

  @Test
  void aUserWhoReadsAllWritesFromTheSnapshot() {
    db.admin("GRANT ALL ON *.* TO ann; CREATE TABLE d.w (k UInt32) ORDER BY k");
    db.admin(
        "CREATE MATERIALIZED VIEW d.m ORDER BY tenant AS SELECT tenant FROM d.w JOIN d.t USING k");
    db.run(ann, "BEGIN");
    db.admin("DELETE FROM d.t WHERE k = 3; CREATE ROLE other");
    assertThat(db.run(ann, "INSERT INTO d.w VALUES (3); SELECT * FROM d.m")).isEqualTo("hidden");
  }

  @Test
  void aRefusedReadStopsNoOtherStatement() {
    createDictionaries();
    db.run(ann, "BEGIN");
    db.admin("DELETE FROM d.t WHERE k = 3; GRANT SELECT ON d.* TO ann");
    db.fails(ErrorCode.SERIALIZATION_ERROR, ann, "SELECT k FROM d.t");
    assertThat(db.run(ann, "SELECT k FROM d.allowed")).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT z FROM d.t WHERE k = 3",
        "SELECT k FROM d.t WHERE k = 3 AND z",
        "SELECT * FROM d.masked",
        "SELECT (SELECT z FROM d.masked)",
        "BEGIN; UPDATE d.t SET u = z WHERE k = 3"
      })
  void aFunctionQuotesNoHiddenArgument(String statement) {
    db.admin("ALTER TABLE d.t ADD COLUMN u Int8, ADD COLUMN z UInt8 ALIAS toUInt8(tenant) > 0");
    db.admin("CREATE VIEW d.masked SQL SECURITY NONE AS SELECT z FROM d.t WHERE k = 3");
    db.admin(
        "GRANT SELECT(k, u, z), ALTER UPDATE(u) ON d.t TO ann; GRANT SELECT ON d.masked TO ann");
    assertThat(db.annFails(ErrorCode.CANNOT_PARSE_TEXT, statement)).contains("may quote a value");
    assertThat(db.fails(ErrorCode.CANNOT_PARSE_TEXT, db.adminSession(), statement))
        .contains("cannot read '");
  }

  @Test
  void noIndirectErrorQuotesAHiddenArgument() {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin(
        "CREATE TABLE d.a (k UInt32, z UInt8 ALIAS toUInt8(joinGet('d.j', 'tenant', k))) ORDER BY k; INSERT INTO d.a VALUES (3)");
    db.admin("ALTER TABLE d.t ADD COLUMN u Int8, ADD COLUMN z UInt8 ALIAS toUInt8(tenant) > 0");
    db.admin(
        "CREATE VIEW own.p SQL SECURITY NONE AS SELECT (SELECT z FROM d.t WHERE k = {k:UInt8})");
    db.admin("GRANT SELECT(k, u, z), ALTER UPDATE(u) ON d.t TO ann; GRANT SELECT ON d.a TO ann");
    db.ann("CREATE TABLE own.t (k UInt32) ORDER BY k; CREATE TABLE own.o (z UInt8) ORDER BY z");
    db.ann(
        "CREATE MATERIALIZED VIEW own.m TO own.o AS SELECT z FROM own.t AS a JOIN d.t AS b USING k");
    db.ann(
        "CREATE MATERIALIZED VIEW own.r REFRESH EVERY 1 HOUR APPEND TO own.o AS SELECT z FROM d.t");
    String update = "UPDATE d.t SET u = z WHERE k = 3";
    Session failed = db.login("ann");
    assertThat(
            List.of(
                db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "SELECT * FROM own.p(k = 3)"),
                db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "SELECT z FROM d.a"),
                db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "INSERT INTO own.t VALUES (3)"),
                db.annFails(ErrorCode.REFRESH_FAILED, "SYSTEM WAIT VIEW own.r"),
                db.fails(ErrorCode.CANNOT_PARSE_TEXT, failed, "BEGIN; " + update),
                db.fails(ErrorCode.INVALID_TRANSACTION, failed, "SELECT 1"),
                db.fails(ErrorCode.INVALID_TRANSACTION, failed, "COMMIT"),
                db.annFails(ErrorCode.UNFINISHED, update),
                db.annFails(ErrorCode.UNFINISHED, "BEGIN; UPDATE d.t SET u = 1 WHERE 1")))
        .allSatisfy(
            text -> assertThat(text).contains("may quote a value").doesNotContain("cannot read"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE MATERIALIZED VIEW d.m ENGINE = Null AS SELECT toUInt8(tenant) AS z FROM d.w JOIN d.t USING k",
        "ALTER TABLE d.w ADD COLUMN z UInt8 DEFAULT toUInt8(joinGet('d.j', 'tenant', k))"
      })
  void anInsertQuotesOnlyItsOwnValues(String reading) {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin("CREATE TABLE d.w (k UInt32) ORDER BY k; GRANT INSERT ON d.w TO ann");
    db.admin(reading);
    assertThat(db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "INSERT INTO d.w (k) VALUES (3)"))
        .contains("may quote a value");
    assertThat(db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "INSERT INTO d.w (k) SELECT 'mine'"))
        .contains("mine");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "VIOLATED_CONSTRAINT | , CONSTRAINT c CHECK empty(z)) ORDER BY k",
        "ILLEGAL_DIVISION | , y UInt8 DEFAULT intDiv(1, empty(z))) ORDER BY k",
        "CANNOT_PARSE_TEXT | , y UInt8 DEFAULT toUInt8(z)) ORDER BY k",
        "CANNOT_PARSE_TEXT | ) ORDER BY toUInt8(z)"
      })
  void anInsertQuotesNoColumnThatAnotherTableHasFilled(ErrorCode code, String rest) {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin("CREATE TABLE d.w (k UInt32, z String DEFAULT joinGet('d.j', 'tenant', k)" + rest);
    db.admin("CREATE TABLE d.o (k UInt32, z String" + rest);
    db.admin("CREATE TABLE d.s (k UInt32) ORDER BY k; GRANT INSERT ON d.* TO ann");
    db.admin(
        "CREATE MATERIALIZED VIEW d.m TO d.o AS SELECT k, tenant AS z FROM d.s JOIN d.t USING k");
    for (String insert : List.of("INSERT INTO d.w (k) VALUES (3)", "INSERT INTO d.s VALUES (3)")) {
      assertThat(db.annFails(code, insert)).doesNotContain("hidden");
      assertThat(db.annFails(code, "BEGIN; " + insert + "; COMMIT")).doesNotContain("hidden");
      assertThat(db.adminFails(code, insert)).contains("hidden");
    }
  }

  @Test
  void aCommitInJavaQuotesNoHiddenValue() {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin(
        "CREATE TABLE d.w (k UInt32, z String DEFAULT joinGet('d.j', 'tenant', k)) ORDER BY toUInt8(z); GRANT INSERT ON d.w TO ann");
    Session embedded = db.login("ann");
    db.run(embedded, "BEGIN; INSERT INTO d.w (k) VALUES (3)");
    assertThatThrownBy(embedded.transaction().orElseThrow()::commit)
        .hasMessageContaining("may quote a value")
        .hasNoCause();
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s", "BEGIN; %s; COMMIT"})
  void aUniqueKeyQuotesNoHiddenValue(String form) {
    db.run(
        db.adminSession(),
        "SET standard_sql = 1; CREATE TABLE d.o (z VARCHAR PRIMARY KEY); SET standard_sql = 0");
    db.admin("CREATE TABLE own.s (k UInt32) ORDER BY k");
    db.admin(
        "CREATE MATERIALIZED VIEW d.m TO d.o AS SELECT tenant AS z FROM own.s JOIN d.t USING k");
    String insert = form.formatted("INSERT INTO own.s VALUES (3), (3)");
    assertThatThrownBy(() -> db.ann(insert))
        .hasMessageContaining(UniqueKey.DUPLICATE)
        .hasMessageNotContaining("hidden");
    assertThatThrownBy(() -> db.admin(insert)).hasMessageContaining("hidden");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "SET async_insert = 1, async_insert_max_query_number = 1; ",
        "SET implicit_transaction = 1; "
      })
  void everyErrorOfStoringCountsAsOneWithHiddenValues(String mode) {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT k, toInt8(77) AS v FROM d.t");
    db.admin(
        "CREATE TABLE d.w (k UInt32, z Int8 DEFAULT joinGet('d.j', 'v', k)) ENGINE = CollapsingMergeTree(z) ORDER BY k; GRANT INSERT ON d.w TO ann");
    String insert = mode + "INSERT INTO d.w (k) VALUES (3)";
    assertThatThrownBy(() -> db.run(db.adminSession(), insert)).hasMessageContaining("77");
    assertThatThrownBy(() -> db.ann(insert))
        .hasMessageContaining("may quote a value")
        .hasMessageNotContaining("77");
    assertThatThrownBy(() -> db.ann(mode + "INSERT INTO d.w (k) VALUES ('mine')"))
        .hasMessageContaining("mine");
  }

  @Test
  void aLaterFlushQuotesNoHiddenValue() {
    db.admin("CREATE TABLE d.o (z String, INDEX i toUInt8(z) TYPE minmax) ORDER BY z");
    db.admin("CREATE TABLE own.s (k UInt32) ORDER BY k; GRANT SELECT ON d.o TO ann");
    db.admin("CREATE ROW POLICY nothing ON d.o USING z = 'a' TO ann");
    db.admin(
        "CREATE MATERIALIZED VIEW d.m TO d.o AS SELECT tenant AS z FROM own.s JOIN d.t USING k");
    String insert = "INSERT INTO own.s VALUES (3)";

    Session failed = db.login("ann");
    assertThat(
            List.of(
                db.annFails(ErrorCode.CANNOT_PARSE_TEXT, insert),
                db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "SET implicit_transaction = 1; " + insert),
                db.fails(
                    ErrorCode.CANNOT_PARSE_TEXT,
                    failed,
                    "BEGIN; " + insert + "; SELECT z FROM d.o"),
                db.fails(ErrorCode.INVALID_TRANSACTION, failed, "SELECT z FROM d.o"),
                db.fails(ErrorCode.INVALID_TRANSACTION, failed, "COMMIT")))
        .allSatisfy(text -> assertThat(text).doesNotContain("hidden"));
  }

  @Test
  void anErrorListsNoColumnBehindAnAlias() {
    db.admin(
        "ALTER TABLE d.t ADD COLUMN u Int8, ADD COLUMN z Int8 ALIAS intDiv(length(tenant), k - 3)");
    db.admin("GRANT SELECT(k, u, z), ALTER UPDATE(u) ON d.t TO ann");
    assertThat(db.annFails(ErrorCode.ILLEGAL_DIVISION, "SELECT z FROM d.t"))
        .doesNotContain("hidden");
    assertThat(db.annFails(ErrorCode.ILLEGAL_DIVISION, "BEGIN; UPDATE d.t SET u = z WHERE k = 3"))
        .doesNotContain("hidden");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "DELETE FROM own.t WHERE (SELECT toUInt8(*) FROM %s)",
        "DELETE FROM own.t WHERE s IN (SELECT * FROM %s)",
        "BEGIN; UPDATE own.t SET s = (SELECT toUInt8(*) FROM %s) WHERE 1",
        "ALTER TABLE own.t DROP PARTITION tuple((SELECT * FROM %s))",
        "CREATE VIEW own.v AS SELECT (SELECT toUInt8(*) FROM %s)"
      })
  void aLookupInATableFunctionOfASubqueryNeedsItsGrant(String statement) {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin("CREATE TABLE own.t (k UInt32, s String) PARTITION BY k ORDER BY k");
    String sql = statement.formatted("values(joinGet('d.j', 'tenant', toUInt32(3)))");
    assertThat(db.annFails(ErrorCode.ACCESS_DENIED, sql)).contains("SELECT ON d.j");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BEGIN; UPDATE d.p SET v = 1 WHERE 1",
        "ALTER TABLE d.p MODIFY COLUMN s UInt8",
        "SET standard_sql = 1; ALTER TABLE d.p ADD COLUMN n UInt8 MATERIALIZED toUInt8(s)"
      })
  void anAlterWithoutSelectQuotesNoValue(String change) {
    db.admin(
        "CREATE TABLE d.p (k UInt32, s String, v UInt8, m UInt8 MATERIALIZED if(v = 0, 0, toUInt8(s))) ORDER BY k");
    db.admin("INSERT INTO d.p VALUES (1, 'hidden', 0); GRANT ALTER ON d.p TO ann");
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, change);
    db.ann("ALTER TABLE d.p ADD COLUMN a Int8 DEFAULT k + 1 AFTER k");
    db.ann("ALTER TABLE d.p MODIFY COLUMN a Int64; ALTER TABLE d.p RENAME COLUMN a TO b");
    assertThat(db.admin("SELECT b FROM d.p")).isEqualTo("2");
  }

  @ParameterizedTest
  @CsvSource({
    "CANNOT_PARSE_TEXT, SET standard_sql = 1; UPDATE d.a SET r = m",
    "CANNOT_PARSE_TEXT, BEGIN; DELETE FROM d.a WHERE m = 1",
    "UNFINISHED, DELETE FROM d.a WHERE m = 1"
  })
  void aMutationQuotesNoValueThatAnAliasLooksUp(ErrorCode code, String change) {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin(
        "CREATE TABLE d.a (k UInt32, r UInt32, m UInt8 ALIAS toUInt8(joinGet('d.j', 'tenant', k))) ORDER BY k");
    db.admin("INSERT INTO d.a VALUES (3, 0); GRANT SELECT, ALTER ON d.a TO ann");
    assertHiddenFromAnn(code, change);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ILLEGAL_DIVISION | intDiv(cityHash64(k, %s), {n:UInt8}) AS z FROM d.t | division by zero",
        "ILLEGAL_DIVISION | k FROM d.t WHERE intDiv(cityHash64(k, %s), {n:UInt8}) > 1 | division by zero",
        "FUNCTION_THROW_IF_VALUE_IS_NON_ZERO | throwIf(cityHash64(k, %s) > {n:UInt8}, 'why') AS z FROM d.t | why",
        "ILLEGAL_TYPE_OF_COLUMN_FOR_FILTER | k FROM d.t WHERE concat(tenant, %s, {n:String}) | may quote a value"
      })
  void anErrorPrintsNoResultOfAHiddenSubquery(ErrorCode code, String query, String reason) {
    db.admin(
        "CREATE VIEW own.p SQL SECURITY NONE AS SELECT "
            + query.formatted("(SELECT max(tenant) FROM d.t)"));
    assertThat(db.annFails(code, "SELECT * FROM own.p(n = 0)"))
        .contains(reason)
        .doesNotContain("hidden");
  }

  @Test
  void anInsertThroughADistributedTableQuotesNoHiddenValue() {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin(
        "CREATE TABLE w (k UInt32, z String DEFAULT joinGet('d.j', 'tenant', k)) ORDER BY toUInt8(z)");
    db.admin("CREATE TABLE own.near (k UInt32) ENGINE = Distributed(c, '', w)");
    db.admin("CREATE TABLE own.far (k UInt32) ENGINE = Distributed(c, own, near)");
    db.admin("GRANT INSERT ON *.* TO ann");
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, "INSERT INTO own.near VALUES (3)");
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, "INSERT INTO own.far VALUES (3)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"merge('d', '^t')", "d.p(k = 3)", "cluster(c, d, t)"})
  void anInsertQuotesNoValueOfAViewsTableFunction(String source) {
    db.admin("CREATE VIEW d.p AS SELECT * FROM d.t WHERE k = {k:UInt8}");
    db.admin("CREATE TABLE d.o (z UInt8) ORDER BY z; CREATE TABLE own.s (k UInt32) ORDER BY k");
    db.admin(
        "CREATE MATERIALIZED VIEW d.m TO d.o AS SELECT if(k = 3, (SELECT max(tenant) FROM %s), '1') AS z FROM own.s"
            .formatted(source));
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, "INSERT INTO own.s VALUES (3)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"secret", "(k, -secret)"})
  void anErrorNamesNoHiddenPartition(String key) {
    db.admin("CREATE TABLE d.p (k UInt32, secret UInt32, v Int8) ORDER BY k PARTITION BY " + key);
    db.admin("INSERT INTO d.p VALUES (1, 777123, 0)");
    db.admin("GRANT SELECT(k, v), INSERT, ALTER UPDATE(v) ON d.p TO ann");
    String insert = "INSERT INTO d.p SETTINGS parts_to_throw_insert = 1 VALUES (5, 5, 5)";
    assertThat(db.annFails(ErrorCode.TOO_MANY_PARTS, insert))
        .contains("parts_to_throw_insert")
        .doesNotContain("777123");

    String update = "BEGIN; UPDATE d.p SET v = v + 1 WHERE k = 1";
    Session embedded = db.login("ann");
    db.run(ann, update);
    db.admin(update + "; COMMIT");
    assertThat(db.fails(ErrorCode.SERIALIZATION_ERROR, ann, "COMMIT"))
        .contains("the same row")
        .doesNotContain("777123");

    db.run(ann, update);
    db.run(embedded, update);
    db.admin("ALTER TABLE d.p UPDATE v = v + 1 WHERE k = 1");
    assertThat(db.fails(ErrorCode.SERIALIZATION_ERROR, ann, "COMMIT"))
        .contains("part [HIDDEN]_1_1_0");
    assertThatThrownBy(embedded.transaction().orElseThrow()::commit)
        .hasMessageContaining("part [HIDDEN]_1_1_0")
        .hasNoCause();

    db.admin("GRANT SELECT ON d.p TO ann");
    assertThat(db.annFails(ErrorCode.TOO_MANY_PARTS, insert)).contains("777123");
    db.admin("CREATE ROW POLICY p ON d.p USING secret = 5 TO ann");
    assertThat(db.annFails(ErrorCode.TOO_MANY_PARTS, insert)).doesNotContain("777123");
  }

  @Test
  void theReasonOfAFailedMutationNeedsItsInputs() {
    db.admin("ALTER TABLE d.t ADD COLUMN v UInt8; GRANT ALTER UPDATE ON d.t TO ann, bob");
    db.admin("GRANT SELECT ON system.mutations TO ann, bob; GRANT SELECT ON d.t TO bob");
    db.adminFails(ErrorCode.UNFINISHED, "UPDATE d.t SET v = if(k = 3, toUInt8(tenant), 0) WHERE 1");
    String reason = "SELECT latest_fail_reason FROM system.mutations";
    assertThat(db.ann("KILL MUTATION WHERE latest_fail_reason LIKE '%hidden%' TEST")).isEmpty();
    assertThat(db.ann("KILL MUTATION WHERE latest_fail_reason != '' TEST")).isNotEmpty();
    assertThat(db.run(db.login("bob"), reason)).contains("hidden");
    assertFailureNeedsGrant(reason);
  }

  @Test
  void anotherUsersMutationQuotesNoValueThatItLooksUp() {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin("CREATE TABLE own.p (k UInt32, v UInt8) ORDER BY k; INSERT INTO own.p VALUES (3, 0)");
    db.admin("GRANT SELECT ON system.mutations TO ann");
    db.adminFails(
        ErrorCode.UNFINISHED, "UPDATE own.p SET v = toUInt8(joinGet('d.j', 'tenant', k)) WHERE 1");
    assertHiddenFromAnn(ErrorCode.UNFINISHED, "BEGIN; UPDATE own.p SET v = 1 WHERE 1");
    assertThatThrownBy(() -> db.ann("ALTER TABLE own.p DETACH PARTITION tuple()"))
        .hasMessageNotContaining("hidden");
    assertFailureNeedsGrant("SELECT latest_fail_reason FROM system.mutations");
  }

  @Test
  void aFailedMutationKeepsTheNameOfAPartWithoutAPartition() {
    db.ann("CREATE TABLE own.p (k UInt32, s String) ORDER BY k; INSERT INTO own.p VALUES (3, '')");
    db.ann("UPDATE own.p SET s = 'mine' WHERE 1");
    assertThat(db.annFails(ErrorCode.UNFINISHED, "DELETE FROM own.p WHERE toUInt8(s)"))
        .contains("all_1_1_0_2", "mine");
  }

  @Test
  void aDictionaryQuotesNoValueOfItsSource() {
    db.admin(
        "CREATE DICTIONARY own.x (k UInt64, z UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT k, toUInt8(tenant) > 0 AS z FROM d.t WHERE k = 3')) LAYOUT(HASHED()) LIFETIME(0)");
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, "SELECT dictGet('own.x', 'z', 3)");
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, "SELECT * FROM own.x");
    assertFailureNeedsGrant("SELECT last_exception FROM system.dictionaries");
  }

  @Test
  void anotherUsersRefreshQuotesNoValue() {
    db.admin(
        "CREATE MATERIALIZED VIEW own.r REFRESH EVERY 1 HOUR ORDER BY z AS SELECT toUInt8(tenant) > 0 AS z FROM d.t WHERE k = 3");
    db.admin("GRANT SELECT ON system.view_refreshes TO ann");
    assertHiddenFromAnn(ErrorCode.REFRESH_FAILED, "SYSTEM WAIT VIEW own.r");
    assertFailureNeedsGrant("SELECT exception FROM system.view_refreshes");
  }

  @Test
  void aMergeAndAPolicyQuoteNoHiddenRow() {
    db.admin(
        "CREATE TABLE d.p (k UInt32, s String) ORDER BY k; INSERT INTO d.p VALUES (1, '1'), (3, 'hidden')");
    db.admin("ALTER TABLE d.p ADD COLUMN z UInt8 DEFAULT toUInt8(s); GRANT OPTIMIZE ON d.p TO ann");
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, "OPTIMIZE TABLE d.p FINAL");
    db.admin("GRANT SELECT ON d.p TO ann; CREATE ROW POLICY p ON d.p USING s = '1' TO ann");
    assertHiddenFromAnn(ErrorCode.CANNOT_PARSE_TEXT, "SELECT z FROM d.p WHERE z = 1");
    db.admin("ALTER TABLE d.p DROP COLUMN z");
    assertThat(db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "SELECT toUInt8(s || 'mine') FROM d.p"))
        .contains("1mine");
    db.admin("ALTER ROW POLICY p ON d.p USING toUInt8(s) = 1");
    assertThat(db.annFails(ErrorCode.CANNOT_PARSE_TEXT, "SELECT k FROM d.p"))
        .doesNotContain("hidden");
    db.admin("DROP ROW POLICY p ON d.p; GRANT SELECT ON system.part_log TO ann");
    assertFailureNeedsGrant("SELECT exception FROM system.part_log");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TABLE own.c", "TEMPORARY TABLE c"})
  void aCopyOfADefinitionNeedsTheGrantsOfItsLookups(String copy) {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin(
        "USE d; CREATE TABLE w (k UInt32, s String DEFAULT joinGet('j', 'tenant', k)) ORDER BY k; GRANT INSERT ON d.w TO ann");
    String create = "USE own; CREATE " + copy + " AS d.w";
    assertThat(db.annFails(ErrorCode.ACCESS_DENIED, create)).contains("SELECT ON d.j");
    db.admin("GRANT SELECT ON d.j TO ann");
    db.ann(create);
  }

  @Test
  void aMutationHidesTheDigestOfALargeSet() {
    db.admin("CREATE TABLE d.p (k String) ORDER BY k; INSERT INTO d.p VALUES ('a')");
    db.admin("GRANT SELECT ON system.mutations TO ann; GRANT SELECT ON d.p TO ann");
    db.admin("DELETE FROM d.p WHERE k IN (SELECT repeat('x', 900000 + number) FROM numbers(5))");
    String commands = "SELECT command FROM system.mutations";
    assertThat(db.admin(commands)).contains("__set1");
    assertThat(db.ann(commands)).contains("[HIDDEN]").doesNotContain("__set1");
  }

  @Test
  void aMutationHidesTheResultsOfItsSubqueries() {
    db.admin("CREATE TABLE d.p (k UInt32, v UInt8) ORDER BY k; INSERT INTO d.p VALUES (3, 0)");
    db.admin("GRANT SELECT ON system.mutations TO ann, bob; GRANT SELECT ON d.p TO ann, bob");
    db.admin("GRANT ALTER UPDATE(v), ALTER DELETE ON d.p TO ann");
    db.admin("DELETE FROM d.p WHERE k IN (1, 2) AND toString(k) IN (SELECT tenant FROM d.t)");
    db.adminFails(
        ErrorCode.UNFINISHED,
        "UPDATE d.p SET v = toUInt8(concat(k, (SELECT max(tenant) FROM d.t))) WHERE 1");
    String commands = "SELECT command FROM system.mutations";
    assertThat(db.ann(commands)).contains("(UPDATE v = ", "k IN (1, 2)").doesNotContain("hidden");
    assertThat(db.ann("KILL MUTATION WHERE command LIKE '%hidden%' TEST")).isEmpty();
    assertThat(db.ann("KILL MUTATION WHERE 1 TEST")).contains("[HIDDEN]").doesNotContain("hidden");
    db.fails(ErrorCode.ACCESS_DENIED, db.login("bob"), "KILL MUTATION WHERE 1");
    assertHiddenFromAnn(ErrorCode.UNFINISHED, "DELETE FROM d.p WHERE 1");
    assertFailureNeedsGrant("SELECT latest_fail_reason FROM system.mutations");
    assertThat(db.ann(commands)).contains("hidden");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"joinGet('d.j', 'tenant', k)", "concat(k, (SELECT max(tenant) FROM d.t))"})
  void theFailureOfAKilledMutationStaysHidden(String value) {
    db.admin("CREATE TABLE d.j ENGINE = Join(ANY, LEFT, k) AS SELECT * FROM d.t");
    db.admin("CREATE TABLE own.p (k UInt32, v UInt8) ORDER BY k; INSERT INTO own.p VALUES (3, 0)");
    db.admin("GRANT SELECT ON system.mutations TO ann");
    db.adminFails(ErrorCode.UNFINISHED, "UPDATE own.p SET v = toUInt8(" + value + ") WHERE 1");
    db.annFails(ErrorCode.UNFINISHED, "UPDATE own.p SET v = 1 WHERE 1");
    db.ann("SYSTEM STOP MERGES own.p; KILL MUTATION WHERE mutation_id = 'mutation_2.txt'");
    assertThat(db.ann("SELECT * FROM system.mutations")).isNotEmpty().doesNotContain("hidden");
    assertThat(db.admin("SELECT latest_fail_reason FROM system.mutations")).isEmpty();
  }

  @Test
  void theFailureOfADroppedPartStaysHidden() {
    db.admin(
        "CREATE TABLE own.p (k UInt32) PARTITION BY k ORDER BY k; INSERT INTO own.p VALUES (3)");
    db.admin("GRANT SELECT ON system.mutations TO ann");
    db.adminFails(
        ErrorCode.UNFINISHED,
        "DELETE FROM own.p WHERE toUInt8(concat(k, assumeNotNull((SELECT max(tenant) FROM d.t))))");
    db.ann("ALTER TABLE own.p DROP PARTITION 3");
    assertThat(db.ann("SELECT * FROM system.mutations")).isNotEmpty().doesNotContain("hidden");
  }

  @Test
  void aMutationHidesTheResultOfExists() {
    db.admin("CREATE TABLE own.p (k UInt32, v UInt8) ORDER BY k; INSERT INTO own.p VALUES (1, 0)");
    db.admin("GRANT SELECT ON system.mutations TO ann");
    for (int key : List.of(3, 4)) {
      db.admin("UPDATE own.p SET v = v + 1 WHERE EXISTS (SELECT 1 FROM d.t WHERE k = " + key + ")");
      assertThat(db.ann("SELECT v FROM own.p")).isEqualTo("1");
    }
    assertThat(db.ann("SELECT count() FROM system.mutations GROUP BY command")).isEqualTo("2");
  }

  @Test
  void aMutationHidesThatASetIsEmpty() {
    db.admin("CREATE TABLE own.p (k UInt32, v UInt8) ORDER BY k; INSERT INTO own.p VALUES (1, 0)");
    db.admin("GRANT SELECT ON system.mutations TO ann");
    for (int key : List.of(3, 4)) {
      db.admin(
          "ALTER TABLE own.p UPDATE v = k NOT IN %s IN PARTITION tuple() WHERE k IN %1$s"
              .formatted("(SELECT k FROM d.t WHERE k = " + key + ")"));
    }
    assertThat(db.ann("SELECT count() FROM system.mutations GROUP BY command")).isEqualTo("2");
    assertThat(db.ann("SELECT command FROM system.mutations")).contains("PARTITION tuple()");
  }

  @Test
  void aMutationShowsItsParametersAndCasts() {
    db.admin(
        "CREATE TABLE own.p (k UInt32, s String) ORDER BY k; GRANT SELECT ON system.mutations TO ann");
    db.ann(
        "SET param_s = 'job'; ALTER TABLE own.p DELETE WHERE s = {s:String} AND k IN (2::UInt8, 3) AND k < now()");
    String commands = "SELECT command FROM system.mutations";
    assertThat(db.ann(commands + " WHERE command LIKE '%job%'")).isEqualTo(db.admin(commands));
    for (String condition :
        List.of(
            "s = CAST((SELECT max(tenant) FROM d.t) AS String)",
            "s = (SELECT max(tenant) FROM d.t)::String",
            "s = concat(now(), assumeNotNull((SELECT toLowCardinality(max(tenant)) FROM d.t)))",
            "s = toString((SELECT max(tenant)::Dynamic FROM d.t))",
            "s = (SELECT maxSimpleState(tenant) FROM d.t)",
            "s = finalizeAggregation((SELECT maxState(tenant) FROM d.t))",
            "s > ALL (SELECT tenant FROM d.t)",
            "s IN (SELECT tenant FROM d.t)",
            "(k, s) IN d.t",
            "(k, s) = (SELECT * FROM d.t WHERE k = 3)",
            "has((SELECT groupArray(tenant) FROM d.t), s)")) {
      db.admin("ALTER TABLE own.p DELETE WHERE " + condition);
      assertThat(db.ann(commands)).doesNotContain("hidden");
    }
    db.admin("GRANT SELECT ON *.* TO ann");
    assertThat(db.ann(commands)).isEqualTo(db.admin(commands));
  }

  @Test
  void aSpoolQuotesNoRowOfAnotherUser() {
    db.admin("CREATE TABLE d.o (s String) ORDER BY toUInt8(s); GRANT INSERT, SYSTEM ON *.* TO ann");
    db.admin(
        "CREATE TABLE d.b AS d.o ENGINE = Distributed(c, d, o) SETTINGS bytes_to_throw_insert = 1");
    String insert = "SET prefer_localhost_replica = 0; INSERT INTO d.b VALUES ";
    db.admin("SYSTEM STOP DISTRIBUTED SENDS d.b; " + insert + "('hidden')");
    assertThat(
            db.annFails(ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES, "SYSTEM FLUSH DISTRIBUTED d.b"))
        .doesNotContain("hidden");
    db.admin(insert + "('1'); DROP TABLE d.o; SYSTEM START DISTRIBUTED SENDS d.b");
    assertThat(db.annFails(ErrorCode.DISTRIBUTED_TOO_MANY_PENDING_BYTES, insert + "('2')"))
        .contains("bytes_to_throw_insert", "may quote a value")
        .doesNotContain("hidden");
  }

  private void assertFailureNeedsGrant(String query) {
    assertThat(db.ann(query)).contains("may quote a value").doesNotContain("hidden");
    db.admin("GRANT SELECT ON system.errors TO ann");
    assertThat(db.ann(query)).contains("hidden");
  }

  private void assertHiddenFromAnn(ErrorCode code, String statements) {
    assertThat(db.annFails(code, statements)).doesNotContain("hidden");
    assertThat(db.adminFails(code, statements)).contains("hidden");
  }

  private void createDictionaries() {
    db.admin("CREATE TABLE d.allowed ORDER BY k AS SELECT toUInt64(1) AS k");
    String dictionary =
        "CREATE DICTIONARY d.%s (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE '%s')) %s";
    db.admin(dictionary.formatted("x", "allowed", "LAYOUT(HASHED()) LIFETIME(1)"));
    db.admin(dictionary.formatted("direct", "x", "LAYOUT(DIRECT())"));
    db.admin("CREATE TABLE own.s (k UInt64, shown UInt8 ALIAS dictHas('d.x', k)) ORDER BY k");
    db.admin("INSERT INTO own.s VALUES (1), (3); SYSTEM RELOAD DICTIONARY d.x");
  }

  /** Any change of any user's rights refused the read. */
  @Test
  void rightsThatOpenNothingMoreStopNoRead() {
    db.run(ann, "BEGIN");
    db.admin("GRANT SELECT ON d.t TO ann");
    db.run(ann, "CREATE TABLE own.renewing (k Int8) ORDER BY k");
    db.admin("ALTER TABLE d.t ADD COLUMN more Int8; DELETE FROM d.t WHERE k = 3");
    db.admin("GRANT SELECT ON d.t TO bob; GRANT SELECT ON d.u TO ann; GRANT INSERT ON d.t TO ann");
    assertThat(db.run(ann, "SELECT sum(k) FROM d.t")).isEqualTo("6");
  }

  @Test
  void aGrantAloneOrDdlAloneStopsNoRead() {
    db.run(ann, "BEGIN");
    db.admin("GRANT SELECT ON d.t TO ann");
    assertThat(db.run(ann, "SELECT sum(k) FROM d.t")).isEqualTo("6");
    db.run(ann, "COMMIT; BEGIN");
    db.admin("CREATE TABLE d.u AS d.t; EXCHANGE TABLES d.t AND d.u");
    assertThat(db.run(ann, "SELECT sum(k) FROM d.t")).isEqualTo("6");
  }
}
