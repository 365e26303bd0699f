package io.coppice.query.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.io.DataFileNames;
import io.coppice.backup.manifest.Content;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** 26.7 restores what is backed up here, and the other way round. */
@Tag("peer")
class BackupPeerTest {
  @TempDir Path directory;

  @Test
  void eachRestoresTheTableOfTheOther() throws IOException {
    try (Engine engine =
            Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
        ChdbPeer peer = peer()) {
      Session session = new Session(engine);
      List<String> script =
          new ArrayList<>(
              List.of(
                  "CREATE DATABASE d",
                  "CREATE TABLE d.`a/ü` (k UInt32, v Int64, `s &` Array(String), INDEX i v TYPE"
                      + " minmax GRANULARITY 1) ENGINE = ReplacingMergeTree PARTITION BY k % 2"
                      + " ORDER BY k SETTINGS min_rows_for_wide_part = 30, min_bytes_for_wide_part"
                      + " = 0, enable_block_number_column = 1, enable_block_offset_column = 1"));
      for (int i = 12; i > 0; i--) { // the last row of a key counts, and block 10 is behind block 9
        script.add(
            "INSERT INTO d.`a/ü` SELECT number, %s, [toString(number)] FROM numbers(%<s0)"
                .formatted(i));
      }
      script.addAll(
          List.of(
              "DELETE FROM d.`a/ü` WHERE k % 7 = 0",
              "ALTER TABLE d.`a/ü` ADD COLUMN n Int8 DEFAULT 3"));
      for (String sql : script) {
        session.execute(sql).close();
        peer.run(sql);
      }
      session.execute("UPDATE d.`a/ü` SET v = -v WHERE k % 5 = 0").close();
      peer.run("ALTER TABLE d.`a/ü` UPDATE v = -v WHERE k % 5 = 0 SETTINGS mutations_sync = 1");
      String backup = "BACKUP TABLE d.`a/ü` TO File('" + directory + "/%s')";
      String restore = "RESTORE TABLE d.`a/ü` AS d.back FROM File('" + directory + "/%s')";
      assertThat(Texts.tsv(session, engine.allocator(), backup.formatted("ours")))
          .endsWith("\tBACKUP_CREATED");
      peer.run(backup.formatted("theirs"));
      peer.run(restore.formatted("ours"));
      session.execute(restore.formatted("theirs")).close();
      String expected = peer.text("SELECT * FROM d.`a/ü` FINAL ORDER BY k").strip();
      String rows = "SELECT * FROM d.back FINAL ORDER BY k";
      assertThat(List.of(peer.text(rows).strip(), Texts.tsv(session, engine.allocator(), rows)))
          .containsOnly(expected);

      assertThatThrownBy(() -> session.execute(restore.formatted("ours")))
          .hasMessageContaining("allow_non_empty_tables");
      String again = restore.formatted("ours") + " SETTINGS allow_non_empty_tables = 1";
      session.execute(again).close();
      assertThat(Texts.tsv(session, engine.allocator(), rows)).isEqualTo(expected);
      session.execute("ALTER TABLE d.back DROP COLUMN n").close();
      assertThatThrownBy(() -> session.execute(again))
          .hasMessageContaining("its definition differs");
      session
          .execute(
              "CREATE OR REPLACE TABLE d.back AS d.`a/ü` ENGINE = ReplacingMergeTree(v) PARTITION"
                  + " BY k % 2 ORDER BY k")
          .close();
      assertThatThrownBy(() -> session.execute(again))
          .hasMessageContaining("its definition differs");

      session.execute("SYSTEM STOP MERGES").close();
      assertThatThrownBy(() -> session.execute("ALTER TABLE d.`a/ü` DELETE WHERE k = 1"))
          .hasMessageContaining("cannot run");
      session.execute(backup.formatted("half")).close();
      peer.run(restore.formatted("half").replace("d.back", "d.half"));
      assertThat(peer.text(rows.replace("d.back", "d.half")).strip()).isEqualTo(expected);
      peer.run("SYSTEM STOP MERGES");
      peer.run("ALTER TABLE d.`a/ü` RENAME COLUMN `s &` TO s SETTINGS alter_sync = 0");
      peer.run(backup.formatted("renaming"));
      session.execute(restore.formatted("renaming").replace("d.back", "d.renamed")).close();
      assertThat(Texts.tsv(session, engine.allocator(), rows.replace("d.back", "d.renamed")))
          .isEqualTo(expected);
    }
  }

  private ChdbPeer peer() throws IOException {
    String config =
        "<clickhouse><backups><allowed_path>%s</allowed_path></backups></clickhouse>"
            .formatted(directory);
    return ChdbPeer.start(
        directory.resolve("peer"), Files.writeString(directory.resolve("config.xml"), config));
  }

  @Test
  void eachRestoresTheDatabasesAndIncrementsOfTheOther() throws IOException {
    try (Engine engine =
            Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
        ChdbPeer peer = peer()) {
      Session session = new Session(engine);
      int round = 0;
      for (String ending : List.of("", ".tar", ".tar.gz", ".tzst")) {
        String database = "d" + round++;
        String file = "File('" + directory + "/WHO-" + database + "-%s" + ending + "')";
        for (String template :
            List.of(
                "CREATE DATABASE DB",
                "CREATE TABLE DB.t (k UInt32, s String) ENGINE = MergeTree PARTITION BY k % 2 ORDER"
                    + " BY k",
                "CREATE TABLE DB.empty AS DB.t",
                "INSERT INTO DB.t SELECT number, toString(number) FROM numbers(1000)",
                "BACKUP DATABASE DB TO " + file.formatted(1),
                "INSERT INTO DB.t VALUES (1000, 'more')",
                // The definition grows, so the base has a part of it. 26.7 fails to pack such a
                // file.
                ending.isEmpty() ? "ALTER TABLE DB.t MODIFY COMMENT 'more'" : "SELECT 1",
                "BACKUP DATABASE DB TO "
                    + file.formatted(2)
                    + " SETTINGS base_backup = "
                    + file.formatted(1),
                "INSERT INTO DB.t VALUES (1001, 'last')",
                "BACKUP DATABASE DB TO "
                    + file.formatted(3)
                    + " SETTINGS base_backup = "
                    + file.formatted(2))) {
          String sql = template.replace("DB", database);
          session.execute(sql.replace("WHO", "ours")).close();
          peer.run(sql.replace("WHO", "theirs"));
        }
        for (int number : List.of(1, 3)) {
          String copy = database + "_" + number;
          String restore =
              "RESTORE DATABASE " + database + " AS " + copy + " FROM " + file.formatted(number);
          session.execute(restore.replace("WHO", "theirs")).close();
          peer.run(restore.replace("WHO", "ours"));
          String rows =
              "SELECT count(), sum(k), max(s), (SELECT count() FROM %s.empty) FROM %<s.t"
                  .formatted(copy);
          assertThat(List.of(peer.text(rows).strip(), Texts.tsv(session, engine.allocator(), rows)))
              .as(restore)
              .containsOnly(number == 1 ? "1000\t499500\t999\t0" : "1002\t501501\tmore\t0");
        }
      }
    }
  }

  @Test
  void eachRestoresFilesThatTheOtherHasNamedByChecksums() throws IOException {
    try (Engine engine = Engine.open(directory.resolve("data"));
        ChdbPeer peer = peer()) {
      Session session = new Session(engine);
      for (String sql :
          List.of(
              "CREATE TABLE t ENGINE = MergeTree ORDER BY number AS SELECT * FROM numbers(9)",
              "BACKUP TABLE t TO File('"
                  + directory
                  + "/WHO') SETTINGS data_file_name_generator = 'checksum'")) {
        session.execute(sql.replace("WHO", "ours")).close();
        peer.run(sql.replace("WHO", "theirs"));
      }
      peer.run("RESTORE TABLE t AS u FROM File('" + directory + "/ours')");
      session.execute("RESTORE TABLE t AS u FROM File('" + directory + "/theirs')").close();

      String sum = "SELECT sum(number) FROM u";
      assertThat(List.of(peer.text(sum).strip(), Texts.tsv(session, engine.allocator(), sum)))
          .containsOnly("36");
      String count = DataFileNames.of(Content.of(new byte[] {'9'}).checksum().numberHex(), 3);
      assertThat(Stream.of("ours", "theirs"))
          .allSatisfy(who -> assertThat(directory.resolve(who).resolve(count)).hasContent("9"));
    }
  }

  @Test
  void usersAndFunctionsDoNotStopItFromRestoringAll() throws IOException {
    try (Engine engine = Engine.open(directory.resolve("data"));
        ChdbPeer peer = peer()) {
      for (String sql :
          List.of(
              "CREATE DATABASE d",
              "CREATE TABLE d.t ENGINE = MergeTree ORDER BY number AS SELECT * FROM numbers(9)",
              "CREATE USER ann",
              "CREATE FUNCTION f AS (x) -> x",
              "BACKUP ALL EXCEPT DATABASES default TO File('" + directory + "/ours')")) {
        new Session(engine).execute(sql).close();
      }
      peer.run("RESTORE ALL FROM File('" + directory + "/ours')");

      assertThat(directory.resolve("ours/data/system/users/access01.txt")).exists();
      assertThat(peer.text("SELECT sum(number) FROM d.t").strip()).isEqualTo("36");
    }
  }

  /** This build of 26.7 has no zip, so the JDK packs and unpacks for it. */
  @Test
  void aZipHoldsTheFilesOfADirectory() throws IOException {
    try (Engine engine = Engine.open(directory.resolve("data"));
        ChdbPeer peer = peer()) {
      Session session = new Session(engine);
      session.execute("CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(9)").close();
      session.execute("BACKUP TABLE t TO File('" + directory + "/ours.zip')").close();
      try (FileSystem zip = FileSystems.newFileSystem(directory.resolve("ours.zip"))) {
        copy(zip.getPath("/"), directory.resolve("ours"));
      }
      peer.run("RESTORE TABLE t FROM File('" + directory + "/ours')");
      peer.run("BACKUP TABLE t AS u TO File('" + directory + "/theirs')");
      try (FileSystem zip =
          FileSystems.newFileSystem(directory.resolve("theirs.zip"), Map.of("create", true))) {
        copy(directory.resolve("theirs"), zip.getPath("/"));
      }
      session.execute("RESTORE TABLE u FROM File('" + directory + "/theirs.zip')").close();

      assertThat(Texts.tsv(session, engine.allocator(), "SELECT sum(number) FROM u"))
          .isEqualTo("36");
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        Files.createDirectories(target.getParent());
        Files.copy(file, target);
      }
    }
  }
}
