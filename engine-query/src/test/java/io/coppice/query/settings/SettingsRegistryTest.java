package io.coppice.query.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.parse.Parser;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.RegisteredSetting.Status;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.table.TableSettings;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The registry of settings agrees with what statements do. */
class SettingsRegistryTest {

  @TempDir Path directory;

  private static Stream<RegisteredSetting> all() {
    return Stream.concat(
        SettingsRegistry.ofQueries().values().stream(),
        SettingsRegistry.ofTables().values().stream());
  }

  @Test
  void everySettingThatIsNotHonouredHasAReason() {
    assertThat(all().filter(one -> one.status() != Status.HONOURED && one.reason().isEmpty()))
        .isEmpty();
  }

  @Test
  @Tag("extended")
  void everyRefusedSettingIsAcceptedWithItsDefaultOnly() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.execute("CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k").close();
      for (RegisteredSetting setting :
          all().filter(one -> one.status() == Status.REFUSED).toList()) {
        String head =
            (setting.equals(SettingsRegistry.ofTables().get(setting.name()))
                    ? "ALTER TABLE t MODIFY SETTING "
                    : "SET ")
                + setting.name()
                + " = ";
        String standard = Session.settingValue("log_comment", setting.defaultValue()).text();
        session.execute(head + standard).close();
        String other = setting.defaultValue().equals("1") ? "'0'" : "'1'";
        assertThatThrownBy(() -> session.execute(head + other), head)
            .isInstanceOf(EngineException.class)
            .hasMessageContaining(setting.reason());
      }
    }
  }

  @Test
  void theSettingsOfASessionDoNotChangeStandardSql() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update(
          "SET transform_null_in = 1, aggregate_functions_null_for_empty = 1, apply_deleted_mask = 0, data_type_default_nullable = 1, standard_sql = 1");
      session.update("CREATE TABLE t (k INT PRIMARY KEY, v INT)");
      session.update("INSERT INTO t VALUES (1, NULL), (2, 5), (3, 5)");
      session.update("DELETE FROM t WHERE k = 3");
      assertThat(Texts.tsv(session, engine.allocator(), "SELECT k FROM t WHERE v NOT IN (1)"))
          .isEqualTo("2");
      session.update("SET default_table_engine = 'ReplacingMergeTree'");
      assertThatThrownBy(() -> session.update("CREATE TABLE u (k INT PRIMARY KEY)"))
          .hasMessageContaining("needs an ENGINE clause");
    }
  }

  @Test
  void settingsThatReleasesIgnoredStillWorkInProfilesViewsAndReadOnlySessions() throws IOException {
    String settings =
        "allow_hyperscan = 0, max_hyperscan_regexp_length = 9, max_hyperscan_regexp_total_length = 9, apply_row_policy_after_final = 0,"
            + " dictionary_validate_primary_key_type = 1, enable_url_encoding = 1, extract_key_value_pairs_max_pairs_per_row = 9, extract_kvp_max_pairs_per_row = 9,"
            + " function_base58_max_input_size = 9, geo_distance_returns_float64_on_float64_arguments = 0, merge_table_max_tables_to_look_for_schema_inference = 9,"
            + " recursive_cte_max_steps_in_type_inference = 0, restore_replace_external_dictionary_source_to_null = 1, restore_replace_external_table_functions_to_null = 1,"
            + " stop_refreshable_materialized_views_on_startup = 1, default_temporary_table_engine = 'SharedMergeTree'";
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update("CREATE VIEW v AS SELECT 7 AS k SETTINGS " + settings);
      session.update("CREATE USER ann SETTINGS " + settings);
      session.update("GRANT SELECT ON v TO ann");
      assertThat(Session.of(engine, "ann", "").query(Integer.class, "SELECT k FROM v"))
          .containsExactly(7);
      try (ServerSocket unasked = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        String url =
            "url('http://127.0.0.1:" + unasked.getLocalPort() + "/a%2fb', CSV, 's String')";
        assertThatThrownBy(
                () -> session.query(String.class, "SELECT * FROM " + url + " SETTINGS " + settings))
            .hasMessageContaining("write a slash");
      }
      session.update("SET readonly = 1");
      assertThat(session.query(Integer.class, "SELECT k FROM v SETTINGS " + settings))
          .containsExactly(7);
    }
  }

  @Test
  void aPreparedCreateKeepsNotNullAndDoesNotStoreTheSetting() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update(
          "CREATE TABLE t (k Int8 NOT NULL DEFAULT ?, v Int8) ORDER BY k SETTINGS data_type_default_nullable = 1",
          3);
      assertThat(Texts.tsv(session, engine.allocator(), "SHOW CREATE t"))
          .contains("`k` Int8", "`v` Nullable(Int8)")
          .doesNotContain("data_type_default_nullable");
    }
  }

  @Test
  void theSemicolonOfAnInsertIsNotTakenForTheSeparatorOfCsv() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update("CREATE TABLE t (a Float64, b Int8) ORDER BY a");
      assertThatThrownBy(() -> session.execute("INSERT INTO t FORMAT CSV 3,9;").close())
          .hasMessageContaining("9;");
    }
  }

  @Test
  void aStoredTableWithRefusedSettingsOpensAndSaysSo() throws IOException {
    EngineConfig config = EngineConfig.at(directory).withBackgroundThreads(0);
    try (Engine engine = Engine.open(config)) {
      engine.createTable(
          Parser.createTable(
              "CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k SETTINGS storage_policy = 'default'"));
      new Session(engine).execute("INSERT INTO t VALUES (1)").close();
    }
    Path metadata = directory.resolve("metadata/default/t.sql");
    Files.writeString(
        metadata,
        Files.readString(metadata).replace("'default'", "'cold', optimize_row_order = 1"));

    try (Engine engine = Engine.open(config)) {
      Session session = new Session(engine);
      session.execute("INSERT INTO t VALUES (2)").close();
      session.execute("OPTIMIZE TABLE t FINAL").close();
      assertThat(Texts.tsv(session, engine.allocator(), "SELECT sum(k) FROM t")).isEqualTo("3");
      String warnings = "SELECT message FROM system.warnings";
      assertThat(Texts.tsv(session, engine.allocator(), warnings))
          .contains("table default.t names a storage policy", "optimize_row_order = 1");

      session.execute("ALTER TABLE t RESET SETTING storage_policy, optimize_row_order").close();
      assertThat(Texts.tsv(session, engine.allocator(), warnings)).isEmpty();
    }
  }

  @Test
  void aReadOnlyTableIsNeitherMergedNorChangedThroughTheJavaApi() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      engine.createTable("CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k");
      for (int i = 0; i < 12; i++) {
        session.execute("INSERT INTO t VALUES (1)").close();
      }
      engine.alterTable("ALTER TABLE t MODIFY SETTING table_readonly = 1");
      engine.runBackgroundWork();
      assertThat(engine.table("t").activeParts()).hasSize(12);
      assertThatThrownBy(() -> engine.table("t").insert())
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.TABLE_IS_PERMANENTLY_READ_ONLY));

      engine.alterTable("ALTER TABLE t RESET SETTING table_readonly");
      engine.runBackgroundWork();
      assertThat(engine.table("t").activeParts()).hasSizeLessThan(12);
    }
  }

  @Test
  void falseTurnsOffWaitingAndTheRemovalOfEmptyParts() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      engine.createTable(
          "CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k SETTINGS remove_empty_parts = false");
      session.update("INSERT INTO t VALUES (1)");
      session.update("ALTER TABLE t DELETE WHERE 1 SETTINGS mutations_sync = false");
      assertThat(engine.table("t").rowCount()).isEqualTo(1);

      engine.runBackgroundWork();
      assertThat(engine.table("t").rowCount()).isZero();
      assertThat(engine.table("t").activeParts()).hasSize(1);
    }
  }

  @Test
  void aQuotedZeroGivesAReplicatedTableTheClassicProfile() throws IOException {
    EngineConfig config = EngineConfig.at(directory).withBackgroundThreads(0);
    try (TestReplica replica =
        new TestReplica(
            "r", config, new SimKeeper(TimeSource.system()).connect(), new InProcessTransport())) {
      replica.run(
          "CREATE TABLE t (k Int8) ENGINE = ReplicatedMergeTree('/t', 'r') ORDER BY k SETTINGS index_granularity_bytes = '0'");
      assertThat(replica.engine.table("t").definition().settings().profile())
          .isEqualTo(TableSettings.Profile.CLASSIC);
    }
  }
}
