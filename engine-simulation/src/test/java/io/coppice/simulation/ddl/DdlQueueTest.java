package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.distributed.ddl.Receipts;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.Caller;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.ddl.DdlWorld.Variant;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The queue of ON CLUSTER statements: its output, its order, its cleaner, and absent hosts. */
class DdlQueueTest {
  private static final long SEED = Seeds.seed();
  private static final String CREATE =
      "CREATE TABLE t ON CLUSTER grid (k UInt8, v Int32) ENGINE = "
          + DdlWorld.REPLICATED
          + " ORDER BY k";
  private static final String DATABASE = "CREATE DATABASE IF NOT EXISTS d ON CLUSTER grid";
  private static final String FROZEN = "SELECT sum(rows) FROM system.parts WHERE is_frozen";
  private static final String SHORT = "SET distributed_ddl_task_timeout = 5";

  private DdlWorld cluster;

  private void start(UnaryOperator<DdlConfig> adjust) {
    cluster = new DdlWorld(SEED, Variant.SOUND, adjust);
  }

  private void start() {
    start(config -> config);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private List<String> sql(String... statements) {
    return cluster.sql(cluster.a, statements);
  }

  /** The message of the error that the statements end with. */
  private String refused(ErrorCode code, String... statements) {
    EngineException e =
        org.junit.jupiter.api.Assertions.assertThrows(EngineException.class, () -> sql(statements));
    assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
    return e.getMessage();
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void everyKindOfStatementReachesEveryHostInEveryVersion(int version) {
    start();
    List<String> rows =
        sql(
            "SET distributed_ddl_entry_format_version = " + version + ", max_threads = 3",
            "CREATE DATABASE `d ' b` ON CLUSTER grid",
            "USE `d ' b`",
            CREATE,
            "CREATE TABLE p ON CLUSTER 'grid' AS t ENGINE = MergeTree ORDER BY k",
            "INSERT INTO t VALUES (1, 1), (2, 2)",
            "ALTER TABLE t ON CLUSTER grid ADD COLUMN s String DEFAULT 'it''s\\n"
                + "', MODIFY SETTING parts_to_throw_insert = 77",
            version == 1 // whose tables have the formats of 18.16
                ? "ALTER TABLE t ON CLUSTER grid DELETE WHERE k = 2"
                : "DELETE FROM t ON CLUSTER grid WHERE k = 2",
            "OPTIMIZE TABLE t ON CLUSTER grid FINAL",
            "SYSTEM SYNC REPLICA ON CLUSTER grid t",
            "SYSTEM STOP MERGES ON CLUSTER grid t",
            "SYSTEM START MERGES t ON CLUSTER grid",
            "KILL MUTATION ON CLUSTER grid WHERE table = 'none'",
            "DETACH TABLE p ON CLUSTER grid PERMANENTLY",
            "ATTACH TABLE p ON CLUSTER grid",
            "RENAME TABLE p TO q ON CLUSTER grid",
            "TRUNCATE TABLE q ON CLUSTER grid",
            "DROP TABLE IF EXISTS q, absent ON CLUSTER grid SYNC");
    assertThat(rows).hasSize(3).allMatch(row -> row.matches("[abc]\t.*\t0\t\t[012]\t[012]"));
    assertThat(cluster.b.sql("SELECT * FROM `d ' b`.t")).containsExactly("1\t1\tit's\n");
    String tables =
        "SELECT name, engine_full LIKE '%= 77%' FROM system.tables WHERE database = 'd '' b'";
    cluster.machines().forEach(machine -> assertThat(machine.sql(tables)).containsExactly("t\t1"));
    assertThat(
            cluster.machines().stream()
                .map(
                    machine ->
                        machine.sql("SELECT toString(uuid) FROM system.tables WHERE name = 't'"))
                .distinct())
        .hasSize(version >= 3 ? 1 : 3);
    assertThat(
            sql(
                "SELECT DISTINCT entry_version, initiator_host, cluster, toString(status),"
                    + " exception_code = 0, settings['max_threads'] FROM"
                    + " system.distributed_ddl_queue"))
        .containsExactly(
            (version == 3 ? 2 : version) + "\ta\tgrid\tFinished\t1\t" + (version >= 2 ? "3" : ""));
  }

  @Test
  void hidesSecretSettings() {
    start();
    sql(
        "SET SQL_password = 'hunter2', log_comment = 'ftp://a:hunter2@b'",
        "CREATE DATABASE d ON CLUSTER grid");
    assertThat(sql("SELECT toString(settings) FROM system.distributed_ddl_queue").toString())
        .contains("[HIDDEN]")
        .doesNotContain("hunter2");
    assertThat(
            sql("SELECT value FROM system.zookeeper WHERE path = '/clickhouse/task_queue/ddl'")
                .toString())
        .contains("SQL_password")
        .doesNotContain("hunter2");
  }

  @Test
  void everyHostLogsTheTraceOfAStatement() {
    start();
    String parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    sql("CREATE DATABASE r ON CLUSTER grid ENGINE = Replicated('/db', '{shard}', '{replica}')");
    cluster.a.call(
        Duration.ofMinutes(5),
        engine -> {
          ServerState server = new ServerState(new ProcessList(cluster.world.time(), 0), List.of());
          Session client =
              new Session(engine)
                  .copyFor(
                      new Caller(
                          server,
                          "default",
                          false,
                          "mine",
                          () -> {},
                          0,
                          Optional.empty(),
                          TraceContext.parse(parent, "a=b")));
          client.execute(CREATE).close();
          client.execute("CREATE TABLE r.t (k UInt8) ENGINE = MergeTree ORDER BY k").close();
          return engine;
        });
    List<String> traced =
        cluster.world.logged().stream()
            .filter(line -> line.contains(" query_id=mine traceparent=" + parent))
            .toList();
    for (String host : List.of("a", "b", "c")) {
      assertThat(traced)
          .filteredOn(
              line ->
                  line.matches(
                      "INFO .* ends on (%1$s:9000|[12][|]%1$s) with code 0".formatted(host)))
          .as("%s in %s", host, traced)
          .hasSize(2);
    }
  }

  @Test
  void whatIsForbiddenOrWrongIsNotQueued() {
    start();
    refused(ErrorCode.READONLY, "SET readonly = 1", DATABASE);
    refused(ErrorCode.QUERY_IS_PROHIBITED, "SET allow_ddl = 0", DATABASE);
    refused(ErrorCode.QUERY_IS_PROHIBITED, "SET allow_distributed_ddl = 0", DATABASE);
    refused(ErrorCode.CLUSTER_DOESNT_EXIST, "CREATE DATABASE d ON CLUSTER other");
    refused(
        ErrorCode.UNKNOWN_FORMAT_VERSION, "SET distributed_ddl_entry_format_version = 9", DATABASE);
    refused(ErrorCode.BAD_ARGUMENTS, "SET distributed_ddl_output_mode = 'loud'", DATABASE);
    refused(
        ErrorCode.BAD_ARGUMENTS,
        "ALTER TABLE t ON CLUSTER grid MOVE PARTITION 1 TO SHARD '/other'");
    refused(
        ErrorCode.BAD_ARGUMENTS,
        "SET distributed_ddl_entry_format_version = 2",
        "CREATE TABLE t ON CLUSTER grid (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k");
    assertThat(cluster.entries()).isEmpty();
  }

  /** Host b has the database already, and host c is offline. */
  @ParameterizedTest
  @CsvSource({
    "throw, TIMEOUT_EXCEEDED, DATABASE_ALREADY_EXISTS, true",
    "none, TIMEOUT_EXCEEDED, DATABASE_ALREADY_EXISTS, true",
    "null_status_on_timeout, 3, DATABASE_ALREADY_EXISTS, true",
    "never_throw, 3, 3, true",
    "throw_only_active, 3, DATABASE_ALREADY_EXISTS, false",
    "none_only_active, 0, DATABASE_ALREADY_EXISTS, false",
    "null_status_on_timeout_only_active, 3, DATABASE_ALREADY_EXISTS, false"
  })
  void outputModes(String mode, String onTimeout, String onError, boolean waitsForOfflineHosts) {
    start();
    cluster.b.sql("CREATE DATABASE e");
    cluster.c.stop();
    long begun = cluster.world.time().monotonicNanos();
    assertThat(outcome(mode, DATABASE)).isEqualTo(onTimeout);
    assertThat(cluster.world.time().monotonicNanos() - begun >= 5e9)
        .isEqualTo(waitsForOfflineHosts);
    assertThat(outcome(mode, "CREATE DATABASE e ON CLUSTER grid")).isEqualTo(onError);
  }

  private String outcome(String mode, String statement) {
    try {
      List<String> rows = sql(SHORT + ", distributed_ddl_output_mode = '" + mode + "'", statement);
      assertThat(rows.isEmpty() || rows.get(2).matches("c\t.*\tnull\tnull\t1\t0"))
          .as("%s", rows)
          .isTrue();
      return "" + rows.size();
    } catch (EngineException e) {
      return e.code().name();
    }
  }

  @Test
  void anUnclaimedHostIsReportedAfterASecondAndStopsNobody() {
    start();
    SimWorld.Task<String> waiting =
        cluster.world.begin(
            () ->
                refused(ErrorCode.TIMEOUT_EXCEEDED, SHORT, "CREATE DATABASE d ON CLUSTER retired"));
    cluster.world.run(Duration.ofMillis(1200));
    assertThat(cluster.world.logged())
        .anyMatch(line -> line.contains("[gone.invalid:9000], claimed by no server"));
    assertThat(waiting.join()).contains("gone.invalid:9000 claimed by no server", "a:9000 done");
    assertThat(sql(DATABASE)).hasSize(3);
  }

  @Test
  void aSecondServerWithTheSameIdIsRefused() {
    start();
    assertThatThrownBy(() -> cluster.add("twin", "c", 2))
        .hasMessageContaining("another server is active as c:9000");
    assertThat(sql(DATABASE)).hasSize(3);
    assertThat(cluster.c.engine().databases()).contains("d");
  }

  @Test
  void aSlowAlterHoldsUpOnlyItsOwnTableAndATimeoutSaysSo() {
    start();
    sql(CREATE, "INSERT INTO t VALUES (1, 1)");
    cluster.c.stop();
    cluster.a.sql("SYSTEM STOP MERGES t");
    cluster.b.sql("SYSTEM STOP MERGES t");
    assertThat(
            refused(
                ErrorCode.TIMEOUT_EXCEEDED,
                SHORT,
                "ALTER TABLE t ON CLUSTER grid UPDATE v = 2 WHERE 1"))
        .contains("a:9000 running", "b:9000 running", "c:9000 offline", "Nothing is cancelled");
    assertThat(
            refused(
                ErrorCode.TIMEOUT_EXCEEDED,
                SHORT,
                "ALTER TABLE t ON CLUSTER grid ADD COLUMN w UInt8"))
        .contains("a:9000 waiting behind query-0000000001", "SYSTEM WAIT DDL 'query-0000000002'");
    cluster.restart(cluster.c);
    assertThat(sql(SHORT, DATABASE)).hasSize(3);
    sql(SHORT, "SYSTEM START MERGES ON CLUSTER grid");
    assertThat(sql("SET distributed_ddl_task_timeout = -1", "SYSTEM WAIT DDL 'query-0000000002'"))
        .hasSize(3);
    assertThat(cluster.b.sql("SELECT * FROM t")).containsExactly("1\t2\t0");
  }

  @Test
  void aReadOnlyReplicaLeavesTheStatementToAnotherOrFailsInTime() {
    start();
    sql(CREATE);
    cluster.world.loseZnodes();
    cluster.world.run(Duration.ofMinutes(1));
    cluster.b.sql("SYSTEM RESTORE REPLICA t");
    assertThat(
            refused(
                ErrorCode.TABLE_IS_READ_ONLY, "ALTER TABLE t ON CLUSTER grid ADD COLUMN w UInt8"))
        .contains("[c:9000]", "within 60 s", "a:9000 done", "b:9000 done");
    assertThat(cluster.b.table("t").definition().column("w")).isPresent();
  }

  @Test
  void aShardGivesUpAfterThreeCrashes() {
    start();
    sql(CREATE);
    cluster.c.stop();
    cluster.submit(cluster.a, "ALTER TABLE t ON CLUSTER grid ADD COLUMN w UInt8");
    String shard = DdlWorld.QUEUE + "/query-0000000001/shards/c:9000";
    cluster.world.run(Duration.ofSeconds(1));
    cluster.world.keeper().apply(Op.create(shard, ""), Op.create(shard + "/tries_to_execute", "3"));
    cluster.drain();
    assertThat(cluster.world.keeper().children(shard))
        .containsExactly("max_tries_exceeded", "tries_to_execute");
    assertThat(cluster.failures()).singleElement().asString().contains("c:9000 341");
  }

  @Test
  void entriesRunByNumberAndAMalformedOneFailsAlone() {
    start();
    String entry = "version: 1\nquery: %s\nhosts: ['a:9000']\ninitiator: x:1\n";
    cluster
        .world
        .keeper()
        .apply(
            Op.create(
                DdlWorld.QUEUE + "/query-10000000000",
                entry.formatted("RENAME DATABASE d TO e ON CLUSTER grid")),
            Op.create(
                DdlWorld.QUEUE + "/query-9999999999",
                entry.formatted("CREATE DATABASE d ON CLUSTER grid")),
            Op.create(DdlWorld.QUEUE + "/query-9999999998", entry.formatted("CREATE NOTHING")),
            Op.create(DdlWorld.QUEUE + "/query-9999999997", entry.replace(": 1", ": 9")),
            Op.create(DdlWorld.QUEUE + "/query-9999999996", new byte[] {-1, 0}),
            Op.create(DdlWorld.QUEUE + "/other", ""));
    cluster.world.run(Duration.ofSeconds(5));
    assertThat(cluster.a.engine().databases()).containsExactly("default", "e");
    assertThat(cluster.failures()).hasSize(5);
    assertThat(sql("SELECT count() FROM system.distributed_ddl_queue WHERE status = 'Finished'"))
        .containsExactly("7");
  }

  @ParameterizedTest
  @ValueSource(strings = {"LOSE_REQUEST", "LOSE_REPLY", "APPLY_LATE"})
  void aSubmissionWithoutAnAnswerIsQueuedOnce(Fault fault) {
    start();
    sql(DATABASE);
    cluster
        .a
        .ensemble()
        .failNext(fault, ops -> ops.stream().anyMatch(op -> op.kind().sequential()));
    assertThat(sql(DATABASE)).hasSize(3);
    cluster.world.run(Duration.ofMinutes(1));
    assertThat(cluster.entries()).hasSize(2);
  }

  @Test
  void anEntryThatIsBeingRemovedIsSkippedAndThenRemoved() {
    start(config -> config.withCleanup(1, Duration.ofDays(7), Duration.ofSeconds(60)));
    cluster.c.stop();
    cluster.submit(cluster.a, DATABASE);
    cluster.world.run(Duration.ofSeconds(1));
    cluster.world.keeper().apply(Op.delete(DdlWorld.QUEUE + "/query-0000000000/active"));
    cluster.restart(cluster.c);
    assertThat(sql("CREATE DATABASE e ON CLUSTER grid")).hasSize(3);
    assertThat(cluster.c.engine().databases()).containsExactly("default", "e");
    cluster.world.run(Duration.ofMinutes(2));
    assertThat(cluster.entries()).containsExactly("query-0000000001");
  }

  @Test
  void unfinishedEntriesStayForTheirLifetimeAndBlockNoNewOne() {
    start(config -> config.withCleanup(2, Duration.ofHours(1), Duration.ofSeconds(60)));
    cluster.c.stop();
    for (int i = 0; i < 5; i++) {
      cluster.submit(cluster.a, "CREATE DATABASE d" + i + " ON CLUSTER grid");
      cluster.world.run(Duration.ofMinutes(5));
    }
    assertThat(cluster.entries()).hasSize(5);
    assertThat(cluster.world.logged())
        .anyMatch(line -> line.contains("more than max_tasks_in_queue"));
    cluster.restart(cluster.c);
    cluster.world.run(Duration.ofMinutes(2));
    assertThat(cluster.c.engine().databases()).hasSize(6);
    assertThat(cluster.entries()).hasSize(2);
    cluster.submit(cluster.a, "CREATE DATABASE x ON CLUSTER retired");
    cluster.world.run(Duration.ofMinutes(59));
    assertThat(cluster.entries()).containsExactly("query-0000000005");
    cluster.world.run(Duration.ofMinutes(3));
    assertThat(cluster.entries()).isEmpty();
  }

  @Test
  void aStatementThatFailsOnTheFirstShardReachesNoOther() {
    start();
    String first = "SET coppice_ddl_first_shard_first = 1";
    cluster.b.sql("CREATE DATABASE e");
    assertThat(
            refused(ErrorCode.DATABASE_ALREADY_EXISTS, first, "CREATE DATABASE e ON CLUSTER grid"))
        .contains("not sent to the other shards");
    assertThat(sql(first, CREATE)).hasSize(3);
    assertThat(cluster.c.engine().databases()).containsExactly("default");
    assertThat(cluster.c.table("t").uuid()).isEqualTo(cluster.a.table("t").uuid());
  }

  @Test
  void aLightweightUpdateIsNeverRunTwice() {
    start();
    sql(
        "CREATE TABLE p ON CLUSTER grid (k UInt8, v Int32) ENGINE = MergeTree ORDER BY k SETTINGS"
            + " enable_block_number_column = 1, enable_block_offset_column = 1");
    cluster.c.sql("INSERT INTO p VALUES (1, 1)");
    cluster.crashAt(cluster.c, SimEnsemble.touching("/finished/c"));
    cluster.submit(cluster.a, "UPDATE p ON CLUSTER grid SET v = v + 1 WHERE 1");
    cluster.drain();
    assertThat(cluster.failures()).isEmpty();
    assertThat(cluster.c.sql("SELECT v FROM p")).containsExactly("2");
  }

  /** Queues an entry for host a as ClickHouse writes it, and returns the host's status. */
  private String fromClickHouse(String query, String settings) {
    String entry =
        "version: 2\nquery: %s\nhosts: ['a:9000']\ninitiator: x:1\nsettings: %s\n"
            .formatted(query, settings);
    cluster
        .world
        .keeper()
        .apply(Op.create(Op.Kind.CREATE_SEQUENTIAL, DdlWorld.QUEUE + "/query-", entry));
    cluster.world.run(Duration.ofSeconds(5));
    return sql("SELECT toString(exception_code) FROM system.distributed_ddl_queue ORDER BY entry"
            + " DESC LIMIT 1")
        .get(0);
  }

  /** Regression: each setting that Coppice refuses failed every entry of a ClickHouse user. */
  @Test
  void anUnsupportedSettingFailsOnlyTheEntriesThatItConcerns() {
    start();
    sql(
        "CREATE TABLE t (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k",
        "INSERT INTO t VALUES (1, 1)");
    String every =
        SettingsRegistry.ofQueries().values().stream()
            .filter(setting -> setting.status() == RegisteredSetting.Status.REFUSED)
            .map(setting -> setting.name() + " = 'other'")
            .collect(Collectors.joining(", "));
    String profile =
        "compatibility = '24.3', enable_analyzer = false, max_sessions_for_user = 5, alter_sync ="
            + " 2";
    String more =
        profile
            + ", join_any_take_last_row = true, of_a_later_release = 1, max_threads = 'x',"
            + " additional_table_filters = {'t':'k > 0 OR \\', }\\' = \\'\\''}";
    assertThat(
            List.of(
                fromClickHouse("ALTER TABLE t ON CLUSTER grid MODIFY COMMENT 'c'", every),
                fromClickHouse("ALTER TABLE t ON CLUSTER grid ADD COLUMN w UInt8", more),
                fromClickHouse("ALTER TABLE t ON CLUSTER grid UPDATE v = 2 WHERE k IN (1)", more),
                fromClickHouse(
                    "CREATE TABLE u ON CLUSTER grid ENGINE = MergeTree ORDER BY k AS SELECT * FROM"
                        + " t",
                    profile)))
        .containsOnly("0");
    assertThat(sql("SELECT comment FROM system.tables WHERE name = 't'")).containsExactly("c");
    assertThat(
            List.of(
                fromClickHouse(
                    "ALTER TABLE t ON CLUSTER grid ADD COLUMN x UInt8",
                    "data_type_default_nullable = true"),
                fromClickHouse(
                    "CREATE TABLE w ON CLUSTER grid ENGINE = MergeTree ORDER BY k AS SELECT * FROM"
                        + " t",
                    "join_any_take_last_row = true")))
        .containsOnly("48");
  }

  @Test
  void theInitiatorAloneAppliesTheSettingsThatCompleteADefinition() {
    start();
    sql(
        "SET data_type_default_nullable = 1, default_table_engine = 'ReplacingMergeTree', create_if_not_exists = 1",
        "CREATE TABLE t ON CLUSTER grid (k UInt8 NOT NULL, v UInt8) ORDER BY k",
        "CREATE TABLE t ON CLUSTER grid (other UInt8) ORDER BY tuple()");
    assertThat(cluster.b.sql("SELECT type FROM system.columns WHERE table = 't'"))
        .containsExactly("UInt8", "Nullable(UInt8)");
    assertThat(cluster.b.sql("SELECT engine FROM system.tables WHERE name = 't'"))
        .containsExactly("ReplacingMergeTree");
  }

  @Test
  void createIndexAndDropIndexAreAlters() {
    start();
    sql("CREATE TABLE t ON CLUSTER grid (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k");
    sql(
        "CREATE INDEX i ON t ON CLUSTER grid (v) TYPE minmax",
        "CREATE INDEX j ON t ON CLUSTER grid (k, v) TYPE set(1) GRANULARITY 3");
    for (String query :
        List.of(
            "CREATE INDEX IF NOT EXISTS i ON default.t ON CLUSTER grid k + 1 TYPE minmax"
                + " GRANULARITY 2",
            "DROP INDEX j ON default.t ON CLUSTER grid",
            "DROP INDEX IF EXISTS j ON default.t ON CLUSTER grid")) {
      assertThat(fromClickHouse(query, "max_threads = 1")).as(query).isEqualTo("0");
    }
    assertThat(String.join("\n", sql("SHOW CREATE TABLE t")))
        .contains("INDEX i v TYPE minmax GRANULARITY 1\n")
        .doesNotContain("INDEX j");
    assertThat(String.join("\n", cluster.b.sql("SHOW CREATE TABLE t")))
        .contains("INDEX j (k, v) TYPE set(1) GRANULARITY 3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartitionCommandFollowsTheDeleteAheadOfIt(boolean replicated) {
    start();
    sql(
        replicated ? CREATE : CREATE.replace(DdlWorld.REPLICATED, "MergeTree"),
        "INSERT INTO t VALUES (7, 0)",
        "ALTER TABLE t ON CLUSTER grid UPDATE v = 1 WHERE 1, DETACH PARTITION tuple()",
        "INSERT INTO t VALUES (1, 0)",
        "SET mutations_sync = 2",
        "ALTER TABLE t ON CLUSTER grid DELETE WHERE 1, ATTACH PARTITION tuple(), UPDATE v = v + 1 WHERE 1");
    assertThat(sql("SELECT * FROM t")).containsExactly("7\t2");
  }

  @Test
  void noStepRenamesThePartsThatALaterOneNames() {
    start();
    sql(CREATE, "INSERT INTO t VALUES (7, 0)");
    String alter = "ALTER TABLE t ON CLUSTER grid %s, DELETE WHERE _part != 'all_0_0_0'";
    refused(ErrorCode.NOT_IMPLEMENTED, alter.formatted("MODIFY COLUMN v Int64"));
    sql(alter.formatted("ADD COLUMN n Int64"));
    sql(
        alter.formatted("DROP COLUMN n")
            + " AND k = 8 SETTINGS allow_nondeterministic_mutations = 1");
    assertThat(sql("SELECT k FROM t")).containsExactly("7");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"false, 0", "false, 1", "true, 0", "true, 2"})
  void freezeAndDetachPartGetTheMutatedPart(boolean replicated, int sync) {
    start();
    sql(replicated ? CREATE : CREATE.replace(DdlWorld.REPLICATED, "MergeTree"));
    cluster.machines().forEach(one -> one.sql("INSERT INTO t VALUES (7, 0), (8, 0), (9, 0)"));
    cluster.world.settle();
    String set = "SET mutations_sync = " + sync;
    sql(set, "ALTER TABLE t ON CLUSTER grid DELETE WHERE k = 9, FREEZE");
    String frozen = "SELECT rows FROM system.parts WHERE table = 't' AND is_frozen";
    cluster.machines().forEach(one -> assertThat(one.sql(frozen)).containsExactly("2"));
    String part = sql("SELECT _part FROM t").get(0);
    sql(set, "ALTER TABLE t ON CLUSTER grid DELETE WHERE k = 8, DETACH PART '" + part + "'");
    assertThat(sql("SELECT k FROM t")).isEmpty();
    assertThat(sql("ALTER TABLE t ATTACH PARTITION tuple()", "SELECT k FROM t"))
        .containsExactly("7");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "false, alter_sync = 0, ON CLUSTER grid",
    "true, alter_sync = 0, ON CLUSTER grid",
    "true, replication_alter_partitions_sync = 0, ON CLUSTER grid",
    "true, alter_sync = 1, ON CLUSTER grid",
    "false, alter_sync = 0, ''",
    "true, replication_alter_partitions_sync = 0, ''"
  })
  void partitionCommandsFollowAClearedColumn(boolean replicated, String sync, String scope) {
    start();
    sql(replicated ? CREATE : CREATE.replace(DdlWorld.REPLICATED, "MergeTree"));
    cluster.machines().forEach(one -> one.sql("INSERT INTO t VALUES (7, 3)"));
    cluster.world.settle();
    String part = sql("SELECT _part FROM t").get(0);
    String clear = "ALTER TABLE t " + scope + " CLEAR COLUMN v, ";
    sql("SET " + sync, clear + "DETACH PART '" + part + "'");
    cluster.world.settle();
    assertThat(sql("ALTER TABLE t ATTACH PARTITION tuple()", "SELECT v FROM t"))
        .containsExactly("0");
    sql("ALTER TABLE t UPDATE v = 4 WHERE 1", "ALTER TABLE t DETACH PARTITION tuple()");
    sql("SET " + sync, clear + "ATTACH PARTITION tuple()");
    cluster.finishMutations();
    cluster.world.settle(); // the other replica may have attached it
    assertThat(sql("SELECT v FROM t")).containsExactly("4");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "ON CLUSTER grid"})
  void laterCommandsFindThePartsThatTheirStatementDetaches(String scope) {
    start();
    sql(CREATE, "INSERT INTO t VALUES (7, 3)");
    cluster.world.settle();
    String detach = "ALTER TABLE t " + scope + " DETACH PARTITION tuple(), ";
    String set = "SET alter_sync = 0, allow_drop_detached = 1";
    sql(set, detach + "ATTACH PARTITION tuple()");
    cluster.world.settle();
    assertThat(cluster.b.sql("SELECT k FROM t")).containsExactly("7");
    sql(set, detach + "DROP DETACHED PARTITION tuple()");
    cluster.world.settle();
    assertThat(sql("SELECT name FROM system.detached_parts")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "ON CLUSTER grid"})
  void freezeLacksThePartsThatItsStatementRemoves(String scope) {
    start();
    sql(CREATE + " PARTITION BY k");
    for (String command : List.of("DROP PARTITION 1", "DETACH PARTITION 1")) {
      sql("INSERT INTO t SETTINGS insert_deduplicate = 0 VALUES (1, 0)");
      cluster.world.settle();
      sql("SET alter_sync = 0", "ALTER TABLE t " + scope + " " + command + ", FREEZE");
      assertThat(sql(FROZEN)).as(command).containsExactly("0");
    }
  }

  @Test
  void fetchFindsThePartsThatItsStatementDetaches() {
    start();
    sql(CREATE, "INSERT INTO t VALUES (7, 3)");
    cluster.c.sql("INSERT INTO t VALUES (8, 4)");
    String alter = "ALTER TABLE t DETACH PARTITION tuple(), FETCH PARTITION tuple() FROM '/t/2'";
    assertThat(refused(ErrorCode.PARTITION_ALREADY_EXISTS, "SET alter_sync = 0", alter))
        .contains("already in detached/");
  }

  @Test
  void commandsThatTheLogOrdersDoNotWaitForTheReplica() {
    start();
    sql(CREATE + " PARTITION BY k", "INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)");
    sql(
        "SYSTEM STOP REPLICATION QUEUES t",
        "ALTER TABLE t DROP PARTITION 1, DETACH PARTITION 2 SETTINGS alter_sync = 0",
        "SYSTEM START REPLICATION QUEUES t",
        "SYSTEM SYNC REPLICA t");
    assertThat(sql("SELECT k FROM t")).containsExactly("3");
  }

  /** Coppice 0.4 runs ATTACH as step 0, and both updates as step 1. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void theReceiptsOfAnUndividedAlterKeepTheirMeaning(int done) {
    start();
    sql(CREATE.replace(DdlWorld.REPLICATED, "MergeTree"), "INSERT INTO t VALUES (7, 0)");
    cluster.a.call(
        Duration.ofMinutes(5),
        engine -> {
          ClusterDdl.stop(engine);
          return engine;
        });
    String update = "UPDATE v = v + 1 WHERE 1";
    String attach = "ATTACH PARTITION tuple() FROM t";
    cluster.submit(
        cluster.b, "ALTER TABLE t ON CLUSTER grid " + String.join(", ", update, attach, update));
    for (int step = 0; step < done; step++) {
      sql("ALTER TABLE t " + (step == 0 ? attach : update + ", " + update));
      writeReceipt(step);
    }
    cluster.startWorker(cluster.a, "a");
    cluster.drain();
    cluster.finishMutations();
    assertThat(sql("SELECT v FROM t")).containsExactly("2", "2");
  }

  @Test
  void theMarksOfADividedAlterHaveTheNumbersOfAnUndividedOne() {
    start();
    sql(CREATE, "INSERT INTO t VALUES (7, 0)");
    sql("ALTER TABLE t ON CLUSTER grid DELETE WHERE k = 8, DETACH PARTITION tuple()");
    assertThat(
            cluster.world.keeper().paths().stream()
                .filter(path -> path.matches(".*/shards/a.*/coppice_v1_\\d.*"))
                .sorted(
                    Comparator.comparingLong(
                        path -> cluster.world.keeper().get(path).orElseThrow().createdZxid()))
                .map(path -> path.replaceAll(".*coppice_v1_(\\d).*", "$1"))
                .distinct())
        .containsExactly("1", "0");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "FREEZE, DROP PARTITION tuple()",
        "FREEZE, DELETE WHERE 1",
        "DROP DETACHED PARTITION tuple(), DETACH PARTITION tuple()"
      })
  void noReplicatedStepOvertakesACommandAboutAReplicasFiles(String commands) {
    start();
    sql(CREATE, "INSERT INTO t VALUES (7, 0)");
    String alter =
        "ALTER TABLE t ON CLUSTER grid " + commands + " SETTINGS allow_drop_detached = 1";
    refused(ErrorCode.BAD_ARGUMENTS, alter);
    sql("ALTER TABLE t ON CLUSTER grid FREEZE, ADD COLUMN n Int8");
    assertThat(sql("SELECT k FROM t")).containsExactly("7");
    assertThat(sql(alter + ", coppice_allow_row_loss = 1", "SELECT k FROM t")).isEmpty();
  }

  @Test
  void aCommandAboutFilesMayPrecedeThoseOfOtherPartitions() {
    start();
    sql(CREATE + " PARTITION BY k", "INSERT INTO t SELECT number, 0 FROM numbers(5)");
    String alter = "ALTER TABLE t ON CLUSTER grid %s SETTINGS allow_drop_detached = 1";
    for (String commands :
        List.of(
            "FREEZE PARTITION 1, DROP PARTITION '01'",
            "FREEZE PARTITION 1, DROP PARTITION 2, DROP PARTITION ID '1'",
            "FREEZE PARTITION 1, DROP PART '1_0_0_0'",
            "FREEZE PARTITION 1, DETACH PARTITION ALL",
            "FREEZE PARTITION 1, DELETE WHERE 1",
            "FREEZE PARTITION 1, ATTACH PARTITION 1 FROM t",
            "DROP DETACHED PART '1_0_0_0', DETACH PARTITION 1")) {
      refused(ErrorCode.BAD_ARGUMENTS, alter.formatted(commands));
    }
    sql(
        alter.formatted("FREEZE PARTITION 1, DROP PARTITION 2"),
        alter.formatted("FREEZE PARTITION 1, DELETE IN PARTITION ID '3' WHERE 1"),
        alter.formatted("DROP DETACHED PARTITION 1, DETACH PARTITION 4"));
    assertThat(sql("SELECT k FROM t ORDER BY k")).containsExactly("0", "1");
  }

  @ParameterizedTest
  @CsvSource({"DELETE WHERE k = 9, 2", "ATTACH PARTITION tuple() FROM t, 6"})
  void aReplicaThatWasOfflineCatchesUpBeforeItFreezes(String command, String rows) {
    start();
    sql(CREATE + " SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1");
    sql("INSERT INTO t VALUES (7, 0), (8, 0), (9, 0)");
    cluster.world.settle();
    cluster.b.stop();
    cluster.submit(cluster.a, "ALTER TABLE t ON CLUSTER grid " + command + ", FREEZE");
    cluster.world.runUntil(Duration.ofSeconds(20), () -> false);
    cluster.b.start();
    cluster.b.sql("SYSTEM STOP REPLICATION QUEUES t");
    cluster.startWorker(cluster.b, "b");
    cluster.world.runUntil(Duration.ofSeconds(20), cluster::drained);
    cluster.b.sql("SYSTEM START REPLICATION QUEUES t");
    cluster.drain();
    assertThat(cluster.failures()).isEmpty();
    assertThat(cluster.b.sql(FROZEN)).containsExactly(rows);
  }

  @Test
  void freezeWaitsForTheMutationOfAStepBeforeARestart() {
    start();
    sql(CREATE.replace(DdlWorld.REPLICATED, "MergeTree"), "INSERT INTO t VALUES (7, 0), (8, 0)");
    cluster.a.stop();
    cluster.submit(cluster.b, "ALTER TABLE t ON CLUSTER grid DELETE WHERE k = 8, FREEZE");
    cluster.a.start();
    sql("SYSTEM STOP MERGES t", "ALTER TABLE t DELETE WHERE k = 8 SETTINGS mutations_sync = 0");
    writeReceipt(1);
    cluster.a.crash();
    cluster.drain();
    assertThat(cluster.failures()).isEmpty();
    assertThat(sql(FROZEN)).containsExactly("1");
  }

  /** Records on host a that a step of the second entry has taken effect. */
  private void writeReceipt(int step) {
    String name = cluster.entries().get(1);
    Znode entry = cluster.world.keeper().get(DdlWorld.QUEUE + "/" + name).orElseThrow();
    String receipt =
        "ddl_receipts/%s.%s.%s.%s"
            .formatted(name, entry.createdMillis(), entry.createdZxid(), step);
    cluster.a.call(
        Duration.ofMinutes(5),
        engine -> {
          AtomicFile.write(
              cluster.a.disk(), receipt, Receipts.TEXT.getBytes(StandardCharsets.UTF_8));
          return engine;
        });
  }

  @Test
  void noReplicaContinuesAfterAFailedStepOfItsShard() {
    start();
    String alter = "ALTER TABLE t ON CLUSTER grid ";
    sql(CREATE, "INSERT INTO t VALUES (7, 0)");
    cluster.world.settle();
    sql(alter + "DETACH PARTITION tuple()");
    cluster.submit(
        cluster.a,
        alter
            + "ATTACH PART 'all_9_9_0', DROP DETACHED PARTITION tuple() SETTINGS allow_drop_detached = 1");
    cluster.drain();
    assertThat(cluster.failures()).hasSize(3);
    assertThat(List.of(cluster.a, cluster.b))
        .allSatisfy(
            one -> assertThat(one.sql("SELECT name FROM system.detached_parts")).hasSize(1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"FREEZE PARTITION 1", "DROP DETACHED PARTITION 1"})
  void aLaggingReplicaWaitsOnlyAfterCommandsAboutTheSamePartition(String own) {
    start();
    sql(CREATE + " PARTITION BY k");
    cluster.b.sql("SYSTEM STOP REPLICATION QUEUES t");
    sql("INSERT INTO t VALUES (1, 0), (2, 0)");
    String alter =
        "ALTER TABLE t ON CLUSTER grid DROP PARTITION %s, %s SETTINGS allow_drop_detached = 1, alter_sync = 0";
    cluster.submit(cluster.a, alter.formatted(2, own));
    cluster.drain();
    assertThat(cluster.failures()).isEmpty();
    cluster.submit(cluster.a, alter.formatted(1, own));
    cluster.drain();
    assertThat(cluster.failures())
        .singleElement()
        .asString()
        .contains("TIMEOUT_EXCEEDED", own + " did not run here")
        .doesNotContain("nothing was");
  }
}
