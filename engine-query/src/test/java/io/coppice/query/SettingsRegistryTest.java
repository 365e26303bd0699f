package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.parse.Parser;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.RegisteredSetting.Status;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.parts.text.FormatSetting;
import io.coppice.query.settings.InsertSetting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The registry of settings agrees with the code, the reference page and what statements do. */
class SettingsRegistryTest {
  private static final Path ROOT = Path.of(System.getProperty("coppice.root", ".."));
  private static final String GENERATED = "<!-- The rest is generated from SettingsRegistry. -->\n";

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
  void theSettingsOfFormatsAndInsertsAreHonoured() {
    assertThat(
            Stream.concat(
                Stream.of(FormatSetting.values()).map(FormatSetting::text),
                Stream.of(InsertSetting.values()).map(InsertSetting::text)))
        .allMatch(name -> SettingsRegistry.ofQueries().get(name).status() == Status.HONOURED);
  }

  @Test
  void theCodeNamesEverySettingThatIsCalledHonoured() throws IOException {
    StringBuilder code = new StringBuilder();
    try (Stream<Path> modules = Files.list(ROOT)) {
      for (Path module :
          modules.filter(one -> one.getFileName().toString().startsWith("engine")).toList()) {
        try (Stream<Path> files = Files.walk(module.resolve("src/main/java"))) {
          for (Path file : files.filter(Files::isRegularFile).toList()) {
            code.append(Files.readString(file));
          }
        }
      }
    }
    assertThat(
            all()
                .filter(one -> one.status() == Status.HONOURED)
                .map(RegisteredSetting::name)
                .filter(name -> code.indexOf('"' + name + '"') < 0))
        .isEmpty();
  }

  @Test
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
  void aStoredTableWithRefusedSettingsOpensAndSaysSo() throws IOException {
    EngineConfig config = EngineConfig.at(directory).withBackgroundThreads(0);
    try (Engine engine = Engine.open(config)) {
      engine.createTable(
          Parser.createTable(
              "CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k SETTINGS storage_policy = 'cold'"));
      new Session(engine).execute("INSERT INTO t VALUES (1)").close();
    }
    Path metadata = directory.resolve("metadata/default/t.sql");
    Files.writeString(
        metadata, Files.readString(metadata).replace("'cold'", "'cold', optimize_row_order = 1"));

    try (Engine engine = Engine.open(config)) {
      Session session = new Session(engine);
      session.execute("INSERT INTO t VALUES (2)").close();
      session.execute("OPTIMIZE TABLE t FINAL").close();
      assertThat(Texts.tsv(session, engine.allocator(), "SELECT sum(k) FROM t")).isEqualTo("3");
      String warnings = "SELECT message FROM system.warnings";
      assertThat(Texts.tsv(session, engine.allocator(), warnings))
          .contains("table default.t has the setting storage_policy", "optimize_row_order = 1");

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

  /** With {@code -Dcoppice.write=true} it writes the page first. */
  @Test
  void theReferencePageIsUpToDate() throws IOException {
    Path page = ROOT.resolve("docs/reference/settings.md");
    String text = Files.readString(page);
    String expected =
        text.substring(0, text.indexOf(GENERATED))
            + GENERATED
            + section("Table settings", SettingsRegistry.ofTables())
            + section("Query settings", SettingsRegistry.ofQueries());
    if (Boolean.getBoolean("coppice.write")) {
      Files.writeString(page, expected);
    }
    assertThat(Files.readString(page).equals(expected))
        .as("docs/reference/settings.md is current; run this test with -Dcoppice.write=true")
        .isTrue();
  }

  private static String section(String title, Map<String, RegisteredSetting> settings) {
    StringBuilder out = new StringBuilder("\n## " + title + "\n");
    List<String> groups = new ArrayList<>(List.of(""));
    groups.addAll(SettingsRegistry.reasons().keySet());
    for (Status status : List.of(Status.HONOURED, Status.REFUSED, Status.IGNORED)) {
      out.append("\n### ").append(title).append(" that are ").append(status.text()).append('\n');
      for (String group : groups) {
        List<RegisteredSetting> members =
            settings.values().stream()
                .filter(one -> one.status() == status && one.group().equals(group))
                .toList();
        if (!members.isEmpty()) {
          String reason = group.isEmpty() ? "" : "\n**" + members.get(0).reason() + "**\n";
          out.append(reason).append('\n').append(names(members));
        }
      }
    }
    return out.toString();
  }

  private static String names(Collection<RegisteredSetting> settings) {
    return settings.stream()
        .map(one -> "`" + one.name() + "`")
        .collect(Collectors.joining(",\n", "", "\n"));
  }
}
