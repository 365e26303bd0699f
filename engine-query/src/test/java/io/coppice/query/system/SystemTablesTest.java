package io.coppice.query.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the database system tells. */
class SystemTablesTest {
  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
    engine.close();
  }

  private String text(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  @Test
  void everyTableCanBeRead() throws IOException {
    session.execute("CREATE TABLE t (a Int8) ENGINE = MergeTree ORDER BY a").close();
    session.execute("INSERT INTO t VALUES (1)").close();
    for (SystemTables.SystemTable table : SystemTables.all()) {
      if (table.name().equals("zookeeper")) {
        assertThatThrownBy(() -> text("SELECT * FROM system.zookeeper WHERE path = '/'"))
            .isInstanceOfSatisfying(
                EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_ZOOKEEPER));
        continue;
      }
      assertThat(text("SELECT count() > 0 FROM system." + table.name()))
          .as(table.name())
          .isEqualTo(
              table
                      .name()
                      .matches(
                          "backups|moves|remote_data_paths|orphaned_objects|distribution_queue|distributed_ddl_queue|asynchronous_inserts|merges|mutations|errors|detached_parts|data_skipping_indices|projections|projection_parts"
                              + "|transactions|coppice_producers|coppice_shared_parts|database_replicas|users|roles|grants|role_grants|row_policies|settings_profile.*|quota.*|current_roles|enabled_roles"
                              + "|dictionaries|workloads|view_refreshes|clusters|processes|query_log|.*metric_log|asynchronous_metrics|macros|replica.*|zookeeper_.*|warnings")
                  ? "0"
                  : "1");
      text("SELECT * FROM system." + table.name());
    }
  }

  @Test
  void updatedRowsCountOnce() throws IOException {
    session
        .execute(
            "CREATE TABLE t (a Int8, b Int8) ORDER BY a SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1")
        .close();
    session.execute("INSERT INTO t VALUES (1, 1), (2, 2)").close();
    session.execute("UPDATE t SET b = 3 WHERE a = 1").close();
    assertThat(text("SELECT total_rows, active_parts FROM system.tables WHERE name = 't'"))
        .isEqualTo("2\t2");
  }

  @Test
  void whatHappenedIsCounted() throws IOException {
    session.execute("CREATE TABLE t (a Int8) ENGINE = MergeTree ORDER BY a").close();
    session.execute("INSERT INTO t VALUES (1), (2)").close();
    assertThatThrownBy(() -> text("SELECT * FROM nothing")).isInstanceOf(EngineException.class);
    assertThatThrownBy(() -> text("SELECT * FROM nothing")).isInstanceOf(EngineException.class);
    assertThat(text("SELECT name, code, value FROM system.errors"))
        .isEqualTo("UNKNOWN_TABLE\t60\t2");
    assertThat(
            text(
                "SELECT event, value FROM system.events WHERE event IN ('InsertedRows',"
                    + " 'InsertQuery', 'FailedQuery') ORDER BY event"))
        .isEqualTo("FailedQuery\t2\nInsertQuery\t1\nInsertedRows\t2");
    assertThat(
            text(
                "SELECT metric, value FROM system.metrics WHERE metric LIKE '%MutationsPool%' OR"
                    + " metric IN ('Merge', 'PartMutation') ORDER BY metric"))
        .isEqualTo(
            "BackgroundMergesAndMutationsPoolSize\t32\nBackgroundMergesAndMutationsPoolTask\t0\n"
                + "Merge\t0\nPartMutation\t0");
    assertThat(text("SELECT value FROM system.metrics WHERE metric = 'PartsActive'"))
        .isEqualTo("1");
  }

  @Test
  void thePartLogKnowsWhatBecameOfParts() throws IOException {
    session.execute("CREATE TABLE t (a Int8) ENGINE = MergeTree ORDER BY a").close();
    session.execute("INSERT INTO t VALUES (1), (2)").close();
    session.execute("TRUNCATE TABLE t").close();
    assertThat(text("SELECT event_type, table, part_name, rows FROM system.part_log"))
        .isEqualTo("NewPart\tt\tall_1_1_0\t2\nRemovePart\tt\tall_1_1_0\t2");
  }

  /** Regression: these columns held 0 or an empty text. */
  @Test
  void mergesMutationsAndFormatsAreDescribed() throws IOException {
    session.update(
        "CREATE TABLE t (a Int64, z Int64, p String) ENGINE = MergeTree PARTITION BY p ORDER BY a");
    session.update("INSERT INTO t SELECT number, 0, 'x' FROM numbers(100)");
    session.update("INSERT INTO t SELECT number, 0, 'x' FROM numbers(50)");
    session.update("OPTIMIZE TABLE t FINAL");
    assertThat(
            text(
                "SELECT partition, ProfileEvents['MergedRows'], peak_memory_usage > 0, bytes_uncompressed > 1200, read_bytes = (SELECT sum(bytes_uncompressed) FROM system.part_log WHERE event_type = 'NewPart') FROM system.part_log WHERE event_type = 'MergeParts'"))
        .isEqualTo("x\t150\t1\t1\t1");
    assertThat(text("SELECT serialization_hint FROM system.columns WHERE table IN (SELECT 't')"))
        .isEqualTo("Default\nSparse\nDefault");
    session.update("SYSTEM STOP MERGES t");
    session.update("ALTER TABLE t UPDATE z = 1 WHERE a = 1 SETTINGS mutations_sync = 0");
    assertThat(
            text(
                "SELECT active_on_fly_data_mutations, active_on_fly_alter_mutations FROM system.tables WHERE name = 't'"))
        .isEqualTo("1\t0");
    assertThat(
            text(
                "SELECT name, supports_parallel_parsing, has_schema_inference, supports_subsets_of_columns FROM system.formats WHERE name IN ('CSV', 'JSONEachRow', 'RowBinary') ORDER BY name"))
        .isEqualTo("CSV\t1\t1\t0\nJSONEachRow\t1\t1\t1\nRowBinary\t0\t0\t0");
  }

  /** The names and texts are those that ClickHouse 26.7 wrote for these statements. */
  @Test
  void workloadsAreStoredInClickHousesFiles() throws IOException {
    session.update("CREATE WORKLOAD all SETTINGS max_concurrent_queries=1");
    session.update("CREATE WORKLOAD `s-x` IN all SETTINGS priority = -1, max_speed = '10Mi'");
    assertThat(directory.resolve("workload/workload_all.sql"))
        .content()
        .isEqualTo("CREATE WORKLOAD `all` SETTINGS max_concurrent_queries = 1\n");
    assertThat(directory.resolve("workload/workload_s%2Dx.sql"))
        .content()
        .isEqualTo("CREATE WORKLOAD `s-x` IN `all` SETTINGS priority = -1, max_speed = '10Mi'\n");
    assertThatThrownBy(() -> session.update("CREATE RESOURCE slots (QUERY)"))
        .isInstanceOf(EngineException.class);
  }

  @Test
  void namesAreLookedUpAsElsewhere() throws IOException {
    session.execute("USE system").close();
    assertThat(text("SELECT name, database FROM databases WHERE name = 'system'"))
        .isEqualTo("system\tsystem");
    assertThat(text("SELECT one.dummy FROM one")).isEqualTo("0");
    assertThat(text("SHOW TABLES LIKE 'part%'")).isEqualTo("part_log\nparts\nparts_columns");
    assertThat(text("DESCRIBE TABLE system.build_options"))
        .isEqualTo("name\tString\t\t\t\t\t\nvalue\tString\t\t\t\t\t");
    assertThatThrownBy(() -> text("SELECT * FROM system.nothing"))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("system.nothing does not exist; there are asynchronous_inserts, ");
  }

  @Test
  void namedElementsHaveLinesOfTheirOwn() throws IOException {
    session
        .execute(
            "CREATE TABLE t (b Array(Tuple(a Tuple(b Int8, c Array(Tuple(z Int8))), d Map(String,"
                + " Tuple(x Int8, `y y` String)))), c Tuple(Int8, Tuple(q Int8)) CODEC(NONE))"
                + " ENGINE = MergeTree ORDER BY tuple()")
        .close();
    assertThat(text("DESCRIBE TABLE t"))
        .isEqualTo(
            "b\tArray(Tuple(\\n    a Tuple(\\n        b Int8,\\n        c Array(Tuple(\\n"
                + "            z Int8))),\\n    d Map(String, Tuple(\\n        x Int8,\\n"
                + "        `y y` String))))\t\t\t\t\t\n"
                + "c\tTuple(Int8, Tuple(\\n    q Int8))\t\t\t\tNONE\t");
  }

  @Test
  void settingsSayWhatTheSessionSet() throws IOException {
    session.execute("SET session_timezone = 'Europe/Berlin'").close();
    assertThat(text("SELECT value, changed FROM system.settings WHERE name = 'session_timezone'"))
        .isEqualTo("Europe/Berlin\t1");
    assertThat(text("SELECT changed FROM system.settings WHERE name = 'join_use_nulls'"))
        .as("what has its default only is listed, too")
        .isEqualTo("0");
  }

  @Test
  void showAsksTheSystemTables() throws IOException {
    session
        .execute(
            "CREATE TABLE t (a Int8 COMMENT 'c', b Nullable(String) DEFAULT 'x') ENGINE ="
                + " MergeTree ORDER BY a")
        .close();
    assertThat(text("SHOW COLUMNS FROM t"))
        .isEqualTo("a\tInt8\tNO\tPRI SOR\t\\N\t\nb\tNullable(String)\tYES\t\t\\'x\\'\t");
    assertThat(text("SHOW FULL COLUMNS FROM t LIKE 'a'"))
        .isEqualTo("a\tInt8\tNO\tPRI SOR\t\\N\t\t\\N\tc\t");
    assertThat(text("SHOW CREATE DATABASE default"))
        .isEqualTo("CREATE DATABASE default\\nENGINE = Atomic");
    assertThat(text("SHOW SETTINGS LIKE 'max_block_size'")).startsWith("max_block_size\t");
    assertThat(text("SHOW CHANGED SETTINGS")).isEmpty();
    session.execute("SET max_block_size = 7").close();
    assertThat(text("SHOW CHANGED SETTINGS")).isEqualTo("max_block_size\tNonZeroUInt64\t7");
    assertThat(text("SHOW FUNCTIONS LIKE 'toDate'")).startsWith("toDate\t0\t");
    assertThat(text("SHOW ENGINES")).startsWith("AggregatingMergeTree\t");
  }

  @Test
  void systemCommandsAreCarriedOutOrRefused() throws IOException {
    session.execute("CREATE TABLE t (a Int8) ENGINE = MergeTree ORDER BY a").close();
    for (String command :
        List.of("STOP MERGES", "START MERGES t", "FLUSH LOGS", "DROP MARK CACHE")) {
      session.execute("SYSTEM " + command).close();
    }
    assertThatThrownBy(() -> text("SYSTEM STOP MERGES nothing"))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("nothing does not exist");
    assertThatThrownBy(() -> text("SYSTEM SHUTDOWN"))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("SYSTEM SHUTDOWN is not supported");
  }
}
