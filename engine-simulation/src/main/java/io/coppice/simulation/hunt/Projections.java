package io.coppice.simulation.hunt;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.SimReplica;
import java.util.List;

/**
 * The projections of a story. Two are there all the time. A third comes and goes, with one of two
 * meanings that have the same columns.
 */
final class Projections {
  /** Elements of CREATE TABLE, behind the columns. */
  static final String ELEMENTS =
      ", PROJECTION by_v (SELECT * ORDER BY v), PROJECTION sums (SELECT p, sum(v), sum(id), count() GROUP BY p)";

  private static final List<String> QUERIES =
      List.of(
          "SELECT p, sum(v), sum(id), count() FROM t GROUP BY p ORDER BY p",
          "SELECT p, id, v FROM t WHERE v >= 0 ORDER BY id, p, v",
          "SELECT id, v FROM t WHERE id % 3 = 1 ORDER BY id, v");

  private Projections() {}

  /** Changes the third projection, or has the others built again. */
  static void change(Cast cast, SimReplica replica) {
    String command =
        cast.pick(
            "ADD PROJECTION IF NOT EXISTS third (SELECT id, v ORDER BY id % 3), MATERIALIZE PROJECTION IF EXISTS third",
            "ADD PROJECTION IF NOT EXISTS third (SELECT id, v ORDER BY -id)",
            "DROP PROJECTION IF EXISTS third",
            "CLEAR PROJECTION sums",
            "MATERIALIZE PROJECTION sums");
    cast.attempt(
        replica,
        "ALTER TABLE t " + command + " SETTINGS alter_sync = " + cast.pick(0, 1, 2),
        ErrorCode.BAD_ARGUMENTS);
  }

  /** At rest, each projection gives the answers that the table's own columns give. */
  static void check(SimReplica replica) {
    String broken =
        "SELECT parent_name, name FROM system.projection_parts WHERE active AND is_broken";
    Check.invariant(
        replica.sql(broken).isEmpty(), "lost projections on %s: %s", replica, replica.sql(broken));
    for (String query : QUERIES) {
      List<String> plain = replica.sql(query + " SETTINGS optimize_use_projections = 0");
      for (String name : List.of("by_v", "sums", "third")) {
        List<String> projected = insisting(replica, query, name, plain);
        Check.invariant(
            projected.equals(plain),
            "answers differ on %s: %s gives %s by %s, and %s without",
            replica,
            query,
            projected,
            name,
            plain);
      }
    }
  }

  private static List<String> insisting(
      SimReplica replica, String query, String name, List<String> otherwise) {
    try {
      return replica.sql(query + " SETTINGS force_optimize_projection_name = '" + name + "'");
    } catch (EngineException e) {
      if (!e.getMessage().contains("does not read projection")) {
        throw e;
      }
      return otherwise; // it does not fit the query, or no part has it
    }
  }
}
