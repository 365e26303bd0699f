package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Engine;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.TableName;
import io.coppice.query.ClusterDdl;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each kind of DDL in a Replicated database reaches all replicas, stays local, or is refused. */
class DatabaseStatementsTest {
  private static final String TABLE =
      "CREATE TABLE t (k UInt64, v Int32) ENGINE = ReplicatedMergeTree PARTITION BY k % 2 ORDER BY k";

  private final DatabaseWorld db = new DatabaseWorld(Seeds.seed(), "internal_replication = 1");

  @AfterEach
  void close() {
    db.close();
  }

  private List<String> everywhere(String query) {
    db.world.settle();
    db.cluster.finishMutations();
    return db.machines.stream().map(machine -> String.join(",", db.sql(machine, query))).toList();
  }

  @Test
  void dependentsAndRestrictionsFollowARenameOnEachReplica() {
    db.sql(
        db.a,
        TABLE,
        "INSERT INTO t VALUES (1, 10)",
        "CREATE VIEW seen AS SELECT k FROM t",
        "CREATE TABLE buffered (k UInt64) ENGINE = Buffer(r, t, 1, 1, 1, 1, 1, 1, 1)",
        "CREATE DICTIONARY known (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 't')) LAYOUT(DIRECT())");
    db.machines.forEach(machine -> db.sql(machine, "CREATE ROW POLICY p ON t USING v > 0 TO ALL"));
    db.takeAway(db.b);
    db.sql(db.a, "ALTER TABLE t RENAME COLUMN v TO w", "RENAME TABLE t TO former");
    db.assertSame("the definitions follow");
    assertThat(everywhere("SELECT table, select_filter FROM system.row_policies ORDER BY table"))
        .containsOnly("former\tw > 0,t\tw > 0");
    String counts =
        "SELECT (SELECT count() FROM seen) AS a, (SELECT count() FROM buffered) AS b, (SELECT count() FROM known) AS c";
    assertThat(everywhere(counts)).containsExactly("1\t1\t1", "1\t1\t1", "0\t0\t0");
    db.cluster.sql(db.add("d", 3), DatabaseWorld.CREATE);
    db.sql(db.a, TABLE);
    db.assertSame("they return to the name, also on a new replica");
    assertThat(everywhere(counts)).containsOnly("0\t0\t0");
  }

  @Test
  void notNullHoldsOnEachReplicaUnderDefaultNullable() {
    db.sql(
        db.a,
        "SET data_type_default_nullable = 1",
        "CREATE TABLE n (k UInt8 NOT NULL, v UInt8) ENGINE = ReplicatedMergeTree ORDER BY k SETTINGS data_type_default_nullable = 1");
    String types = "SELECT type FROM system.columns WHERE table = 'n' ORDER BY position";
    assertThat(db.sql(db.a, types)).containsExactly("UInt8", "Nullable(UInt8)");
    assertThat(db.sql(db.b, types)).containsExactly("UInt8", "Nullable(UInt8)");
  }

  @Test
  void settingsIgnoreOnClusterAndAwaitAMutationOnAllReplicas() {
    db.sql(
        db.a,
        TABLE,
        "INSERT INTO t VALUES (1, 10)",
        "SET ignore_on_cluster_for_replicated_database = 1, database_replicated_enforce_synchronous_settings = 1",
        "ALTER TABLE t ON CLUSTER grid UPDATE v = 11 WHERE 1");
    assertThat(db.sql(db.a, "SELECT v FROM t")).containsExactly("11");
    assertThat(db.sql(db.b, "SELECT v FROM t")).containsExactly("11");
  }

  @Test
  void aRevokeFollowsTheRenamesThatAReplicaHasMissed() {
    db.sql(db.a, TABLE);
    db.sql(db.b, "CREATE ROLE ann", "GRANT SELECT ON r.* TO ann", "REVOKE SELECT(v) ON t FROM ann");
    db.takeAway(db.b);
    db.sql(
        db.a,
        "SET alter_sync = 1",
        "ALTER TABLE t RENAME COLUMN v TO w",
        "ALTER TABLE t RENAME COLUMN w TO x");
    db.assertSame("the replica has caught up");
    assertThat(db.sql(db.b, "SHOW GRANTS FOR ann"))
        .contains("REVOKE SELECT(v, w, x) ON r.t FROM ann");
  }

  @Test
  @Tag("extended")
  void definitionsOfEveryKindReachTheReplicasAndOneThatComesLater() {
    List<String> statements =
        List.of(
            TABLE,
            "CREATE TABLE IF NOT EXISTS t (other UInt8) ENGINE = Memory",
            "CREATE TABLE plain (k UInt64, n Nested(a UInt8), s String DEFAULT 'a\\tb\\n''é') ORDER BY k COMMENT 'x'",
            "CREATE TABLE copy AS t",
            "CREATE TABLE `odd name/.é` (k UInt8) ENGINE = Log",
            "CREATE TABLE memory (k UInt8) ENGINE = Memory",
            "CREATE TABLE nothing AS t ENGINE = Null",
            "CREATE TABLE every AS t ENGINE = Distributed(r, currentDatabase(), t, k)",
            "CREATE TABLE merged AS t ENGINE = Merge(currentDatabase(), '^t$')",
            "CREATE TABLE buffered AS t ENGINE = Buffer(r, t, 1, 1, 1, 1, 1, 1, 1)",
            "CREATE TABLE selected ENGINE = MergeTree ORDER BY number AS SELECT number FROM numbers(3)",
            "CREATE TABLE shaped ENGINE = ReplicatedMergeTree ORDER BY k EMPTY AS SELECT k FROM t",
            "CREATE VIEW seen AS SELECT k FROM t",
            "CREATE OR REPLACE VIEW seen AS SELECT v FROM t",
            "CREATE VIEW asked AS SELECT k FROM t WHERE k = {key:UInt64}",
            "CREATE MATERIALIZED VIEW counted ENGINE = ReplicatedSummingMergeTree ORDER BY k AS SELECT k, count() AS n FROM t GROUP BY k",
            "CREATE MATERIALIZED VIEW filled ENGINE = MergeTree ORDER BY number POPULATE AS SELECT number FROM selected",
            "CREATE MATERIALIZED VIEW passed TO copy AS SELECT k, v FROM t",
            "ALTER TABLE passed MODIFY QUERY SELECT k, v + 1 AS v FROM t",
            "CREATE DICTIONARY names (k UInt64, v Int32) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 't' DB 'r')) LAYOUT(HASHED()) LIFETIME(0)",
            "CREATE TABLE looked (k UInt64, v Int32 DEFAULT dictGet('names', 'v', k)) ORDER BY k",
            "ALTER TABLE t ADD COLUMN w String, ADD INDEX i v TYPE minmax",
            "ALTER TABLE t MODIFY SETTING parts_to_throw_insert = 500",
            "ALTER TABLE t MODIFY COMMENT 'hits'",
            "CREATE INDEX j ON t (w) TYPE bloom_filter GRANULARITY 1",
            "ALTER TABLE copy RENAME COLUMN v TO value",
            "ALTER TABLE plain MODIFY COLUMN s LowCardinality(String)",
            "ALTER TABLE every ADD COLUMN w String",
            "RENAME TABLE copy TO former",
            "CREATE TABLE copy AS former",
            "RENAME TABLE copy TO later",
            "RENAME TABLE counted TO summed",
            "EXCHANGE TABLES memory AND nothing",
            "CREATE OR REPLACE TABLE plain (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k",
            "REPLACE TABLE plain (k UInt16) ORDER BY k",
            "DETACH TABLE shaped PERMANENTLY",
            "ATTACH TABLE shaped",
            "CREATE TABLE on_cluster ON CLUSTER r (k UInt8) ORDER BY k",
            "DROP TABLE on_cluster, nothing",
            "DROP VIEW filled");
    for (int i = 0; i < statements.size(); i++) {
      assertThat(db.sql(db.machines.get(i % 3), statements.get(i)))
          .as(statements.get(i))
          .map(row -> row.replaceFirst("(\t\\d+){2}$", ""))
          .containsExactlyInAnyOrder("1\ta\tOK", "1\tb\tOK", "2\tc\tOK");
      db.assertSame(statements.get(i));
    }
    assertThat(everywhere("SELECT count() FROM selected")).containsOnly("3");

    db.cluster.sql(db.add("d", 3), DatabaseWorld.CREATE);
    db.assertSame("a new replica");
    // The view returns to the name that it has left, also on the replica that did not see it leave.
    db.sql(db.a, "CREATE TABLE copy AS later");
    db.assertSame("a former name");
    db.sql(db.machines.get(3), "INSERT INTO t (k, v) VALUES (1, 2)");
    assertThat(db.sql(db.machines.get(3), "SELECT value, (SELECT n FROM summed) AS n FROM copy"))
        .containsExactly("3\t1");

    db.sql(db.b, "DROP TABLE looked", "DROP DICTIONARY names", "DROP TABLE summed");
    db.assertSame("drops");
  }

  @Test
  void changesOfRowsReachEachShardOnceAndPartitionsStayInTheirs() {
    db.sql(
        db.a,
        TABLE,
        "CREATE TABLE plain AS t ENGINE = MergeTree ORDER BY k",
        "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, intDiv(k, 2))");
    db.sql(
        db.b,
        "INSERT INTO every SETTINGS distributed_foreground_insert = 1 SELECT number, 0 FROM numbers(4)");
    db.machines.forEach(machine -> db.sql(machine, "INSERT INTO plain VALUES (1, 0), (2, 0)"));
    db.sql(
        db.a,
        "ALTER TABLE t UPDATE v = v + 1 WHERE 1",
        "ALTER TABLE plain UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 0");
    assertThat(everywhere("SELECT sum(v) FROM t")).containsOnly("2");
    assertThat(everywhere("SELECT sum(v) FROM plain")).containsOnly("2");

    db.sql(
        db.c,
        "DELETE FROM t WHERE k = 0",
        "ALTER TABLE t DROP PARTITION 1",
        "OPTIMIZE TABLE t FINAL");
    assertThat(everywhere("SELECT k FROM t")).containsExactly("1", "1", "2");
    db.sql(db.a, "ALTER TABLE t ON CLUSTER r DROP PARTITION 0");
    assertThat(everywhere("SELECT k FROM t")).containsExactly("1", "1", "");
    db.sql(db.c, "TRUNCATE TABLE t", "TRUNCATE TABLE plain");
    assertThat(everywhere("SELECT count() + (SELECT count() FROM plain) AS n FROM t"))
        .containsOnly("0");
  }

  @Test
  void whatCannotBeTheSameOnAllReplicasIsRefused() {
    db.sql(db.a, TABLE, "CREATE TABLE u AS t", "CREATE TABLE default.local (k UInt8) ORDER BY k");
    Map<String, ErrorCode> refusals = new LinkedHashMap<>();
    refusals.put(TABLE, ErrorCode.TABLE_ALREADY_EXISTS);
    refusals.put("ALTER TABLE t DROP COLUMN k", ErrorCode.UNKNOWN_IDENTIFIER);
    refusals.put("DROP TABLE missing", ErrorCode.UNKNOWN_TABLE);
    refusals.put("DETACH TABLE t", ErrorCode.INCORRECT_QUERY);
    refusals.put("UNDROP TABLE t", ErrorCode.SUPPORT_IS_DISABLED);
    refusals.put("RENAME TABLE t TO default.t", ErrorCode.NOT_IMPLEMENTED);
    refusals.put("RENAME TABLE default.local TO r.local", ErrorCode.NOT_IMPLEMENTED);
    refusals.put("EXCHANGE TABLES default.local AND t", ErrorCode.NOT_IMPLEMENTED);
    refusals.put("DROP TABLE default.local, t", ErrorCode.NOT_IMPLEMENTED);
    refusals.put("RENAME TABLE t TO x, u TO y", ErrorCode.NOT_IMPLEMENTED);
    refusals.put("RENAME DATABASE r TO s", ErrorCode.NOT_IMPLEMENTED);
    refusals.put(
        "ALTER TABLE t ADD COLUMN w UInt8, DROP PARTITION 1", ErrorCode.QUERY_IS_PROHIBITED);
    refusals.put("ALTER TABLE t DELETE WHERE 1, DROP COLUMN k", ErrorCode.UNKNOWN_IDENTIFIER);
    refusals.put("DROP TABLE t ON CLUSTER grid", ErrorCode.INCORRECT_QUERY);
    refusals.put("CREATE TABLE x CLONE AS t", ErrorCode.SUPPORT_IS_DISABLED);
    refusals.put(
        "CREATE TABLE x ENGINE = ReplicatedMergeTree ORDER BY k AS SELECT k FROM t",
        ErrorCode.SUPPORT_IS_DISABLED);
    refusals.put(
        "CREATE MATERIALIZED VIEW x ENGINE = ReplicatedMergeTree ORDER BY k POPULATE AS SELECT k FROM t",
        ErrorCode.SUPPORT_IS_DISABLED);
    refusals.put(
        "CREATE MATERIALIZED VIEW x REFRESH EVERY 1 HOUR APPEND TO u AS SELECT * FROM t",
        ErrorCode.NOT_IMPLEMENTED);
    refusals.put(
        "CREATE TABLE x UUID '00000000-0000-4000-8000-000000000001' (k UInt8) ORDER BY k",
        ErrorCode.BAD_ARGUMENTS);
    refusals.put(
        "ATTACH TABLE x UUID '00000000-0000-4000-8000-000000000001' (k UInt8) ENGINE = MergeTree ORDER BY k",
        ErrorCode.NOT_IMPLEMENTED);
    refusals.put(
        "CREATE TABLE x (k UInt8) ENGINE = ReplicatedMergeTree('/x/{shard}', '{replica}') ORDER BY k",
        ErrorCode.BAD_ARGUMENTS);
    refusals.put("SYSTEM SYNC DATABASE REPLICA default", ErrorCode.BAD_ARGUMENTS);
    refusals.put(
        "CREATE DATABASE s ENGINE = Replicated('/db/r', '1', 'second')",
        ErrorCode.REPLICA_ALREADY_EXISTS);
    refusals.put("CREATE DATABASE s ENGINE = Replicated", ErrorCode.BAD_ARGUMENTS);
    refusals.put(
        "CREATE DATABASE s ENGINE = Replicated('/clickhouse', 's', 'r')", ErrorCode.BAD_ARGUMENTS);
    refusals.put(
        "CREATE DATABASE s ENGINE = Replicated('/s', 's|t', 'r')", ErrorCode.BAD_ARGUMENTS);
    refusals.put("CREATE DATABASE s ENGINE = Replicated('/s', 1, 'r')", ErrorCode.BAD_ARGUMENTS);
    refusals.put(
        "CREATE DATABASE s ENGINE = Replicated('/s') SETTINGS logs_to_keep = 0",
        ErrorCode.BAD_ARGUMENTS);
    refusals.put(
        "CREATE DATABASE s ENGINE = Replicated('/s') SETTINGS logs = 1", ErrorCode.UNKNOWN_SETTING);
    refusals.put(
        "CREATE DATABASE s ENGINE = Replicated('/s') SETTINGS collection_name = 'x'",
        ErrorCode.NOT_IMPLEMENTED);
    refusals.put(
        "CREATE DATABASE s ENGINE = Atomic SETTINGS logs_to_keep = 1", ErrorCode.BAD_ARGUMENTS);
    List<String> before = db.tables(db.a);
    refusals.forEach((statement, code) -> db.refused(db.a, code, statement));
    db.refused(db.a, ErrorCode.QUERY_IS_PROHIBITED, "SET allow_ddl = 0", "DROP TABLE t");
    db.refused(
        db.a,
        ErrorCode.UNKNOWN_STORAGE,
        "SET database_replicated_allow_only_replicated_engine = 1",
        "CREATE TABLE x (k UInt8) ORDER BY k");
    db.refused(
        db.a,
        ErrorCode.INCORRECT_QUERY,
        "SET database_replicated_allow_replicated_engine_arguments = 1",
        "CREATE TABLE x (k UInt8) ENGINE = ReplicatedMergeTree('/x/{table}', '{replica}') ORDER BY k");
    db.assertSame("refusals");
    assertThat(db.tables(db.a)).isEqualTo(before);
  }

  @Test
  void settingsAllowMore() {
    String uuid = "00000000-0000-4000-8000-000000000001";
    String own = "(k UInt8) ENGINE = ReplicatedMergeTree('/x/{shard}', '{replica}') ORDER BY k";
    db.sql(
        db.a,
        "SET database_replicated_allow_explicit_uuid = 1, database_replicated_allow_replicated_engine_arguments = 1",
        "CREATE TABLE kept UUID '" + uuid + "' " + own);
    db.sql(
        db.a,
        "SET database_replicated_allow_explicit_uuid = 2, database_replicated_allow_replicated_engine_arguments = 2",
        "CREATE TABLE replaced UUID '" + uuid + "' " + own);
    assertThat(
            everywhere(
                "SELECT table, uuid = '"
                    + uuid
                    + "', zookeeper_path LIKE '/x/%' FROM system.replicas ORDER BY 1"))
        .containsOnly("kept\t1\t1,replaced\t0\t0");
    db.sql(db.b, "SET database_replicated_always_detach_permanently = 1", "DETACH TABLE kept");
    assertThat(everywhere("SHOW TABLES")).containsOnly("replaced");
  }

  @Test
  void theJavaApiGoesThroughTheLog() {
    TableName t = TableName.of("r", "t");
    TableName u = TableName.of("r", "u");
    List<Consumer<Engine>> calls =
        List.of(
            engine ->
                engine.createTable(
                    "CREATE TABLE r.t (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k"),
            engine -> engine.createStorage("CREATE TABLE r.m (k UInt8) ENGINE = Memory"),
            engine -> engine.alterTable("ALTER TABLE r.t ADD COLUMN v UInt8"),
            engine -> engine.renameTable(t, u),
            engine -> engine.exchangeTables(u, TableName.of("r", "m")),
            engine -> engine.detachTable(u, false, true),
            engine -> engine.attachStorage(u, false),
            engine -> engine.dropTable("r.u"));
    for (Consumer<Engine> call : calls) {
      List<String> before = db.tables(db.c);
      call(call);
      assertThat(db.tables(db.c)).isNotEqualTo(before).isEqualTo(db.tables(db.a));
    }
    db.sql(db.c, "INSERT INTO m VALUES (1, 1), (2, 2)");
    call(engine -> engine.deleteRows((DeleteRows) Parser.statement("DELETE FROM r.m WHERE k = 1")));
    assertThat(db.sql(db.c, "SELECT k FROM m")).containsExactly("2");
    call(engine -> engine.truncateTable(TableName.of("r", "m"), false));
    assertThat(db.sql(db.c, "SELECT k FROM m")).isEmpty();

    call(ClusterDdl::stop);
    assertThatThrownBy(() -> call(engine -> engine.dropTable("r.m")))
        .hasMessageContaining("ClusterDdl.start");
  }

  private void call(Consumer<Engine> call) {
    db.a.call(
        Duration.ofMinutes(10),
        engine -> {
          call.accept(engine);
          return engine;
        });
  }

  @Test
  void theSystemTablesDescribeTheDatabaseAndItsCluster() {
    db.sql(db.a, TABLE);
    assertThat(db.sql(db.b, "SELECT engine, engine_full FROM system.databases WHERE name = 'r'"))
        .containsExactly(
            "Replicated\tReplicated('/db/r', '{shard}', '{replica}') SETTINGS internal_replication = 1");
    assertThat(String.join("\n", db.sql(db.b, "SHOW CREATE DATABASE r")))
        .isEqualTo(
            "CREATE DATABASE r\nENGINE = Replicated('/db/r', '{shard}', '{replica}')\nSETTINGS internal_replication = 1");
    assertThat(
            db.sql(
                db.b,
                "SELECT is_readonly, replica_path, shard_name, total_replicas, log_ptr = max_log_ptr, zookeeper_exception = '' FROM system.database_replicas"))
        .containsExactly("0\t/db/r/replicas/1|b\t1\t3\t1\t1");
    db.takeAway(db.c);
    db.sql(db.a, "DROP TABLE t");
    assertThat(
            db.sql(
                db.b,
                "SELECT shard_num, replica_num, host_name, is_local, internal_replication, database_replica_name, is_active, replication_lag FROM system.clusters WHERE cluster = 'r'"))
        .containsExactly(
            "1\t1\ta\t0\t1\ta\t1\t0", "1\t2\tb\t1\t1\tb\t1\t0", "2\t1\tc\t0\t1\tc\t0\t1");
    assertThatThrownBy(() -> db.cluster.sql(db.a, "CREATE TABLE r.x (k UInt8) ORDER BY k"))
        .hasMessageContaining("2|c offline");
  }

  @Test
  void theZnodesAreClickHouses() {
    db.sql(db.a, "CREATE TABLE t (k UInt8) ENGINE = Memory");
    SimKeeper keeper = db.world.keeper();
    Function<String, String> text =
        path -> keeper.get(DatabaseWorld.ROOT + path).orElseThrow().text();
    assertThat(text.apply("")).isEqualTo("DatabaseReplicated");
    assertThat(keeper.children(DatabaseWorld.ROOT))
        .contains(
            "counter",
            "first_replica_database_name",
            "log",
            "logs_to_keep",
            "max_log_ptr",
            "metadata",
            "replicas");
    assertThat(text.apply("/replicas/1|a")).matches("a:9000:[-0-9a-f]{36}");
    assertThat(keeper.children(DatabaseWorld.ROOT + "/replicas/1|a"))
        .contains("active", "digest", "log_ptr", "max_log_ptr_at_creation", "replica_group");
    assertThat(text.apply("/metadata/t"))
        .matches("ATTACH TABLE _ UUID '[-0-9a-f]{36}'\n\\(\n    `k` UInt8\n\\)\nENGINE = Memory\n");
    String entry =
        String.format(Locale.ROOT, "/log/query-%010d", Long.parseLong(text.apply("/max_log_ptr")));
    assertThat(text.apply(entry))
        .startsWith("version: 5\nquery: CREATE TABLE t UUID ")
        .contains("\nhosts: []\ninitiator: a:9000\n");
    assertThat(text.apply(entry + "/committed")).isEqualTo("1|a");
    assertThat(keeper.children(DatabaseWorld.ROOT + entry + "/finished"))
        .containsExactly("1|a", "1|b", "2|c");
  }
}
