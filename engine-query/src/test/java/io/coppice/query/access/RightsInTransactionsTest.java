package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.query.Session;
import io.coppice.query.fixture.Tenants;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A transaction has the definitions of its BEGIN, and the present grants and policies. */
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
