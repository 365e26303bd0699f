package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** 26.7 restores what is backed up here, and the other way round. */
@Tag("peer")
class BackupPeerTest {
  @TempDir Path directory;

  @Test
  void eachRestoresTheTableOfTheOther() throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("config.xml"),
            "<clickhouse><backups><allowed_path>"
                + directory
                + "</allowed_path></backups></clickhouse>");
    try (Engine engine =
            Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
        ChdbPeer peer = ChdbPeer.start(directory.resolve("peer"), config)) {
      Session session = new Session(engine);
      List<String> script =
          new ArrayList<>(
              List.of(
                  "CREATE DATABASE d",
                  "CREATE TABLE d.`a/ü` (k UInt32, v Int64, `s &` Array(String), INDEX i v TYPE minmax GRANULARITY 1) ENGINE = ReplacingMergeTree PARTITION BY k % 2 ORDER BY k SETTINGS min_rows_for_wide_part = 30, min_bytes_for_wide_part = 0, enable_block_number_column = 1, enable_block_offset_column = 1"));
      for (int i = 12; i > 0; i--) { // the last row of a key counts, and block 10 is behind block 9
        script.add(
            "INSERT INTO d.`a/ü` SELECT number, %d, [toString(number)] FROM numbers(%<d0)"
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
      assertThatThrownBy(() -> session.execute(again)).hasMessageContaining("the backup has");
      session
          .execute(
              "CREATE OR REPLACE TABLE d.back AS d.`a/ü` ENGINE = ReplacingMergeTree(v) PARTITION BY k % 2 ORDER BY k")
          .close();
      assertThatThrownBy(() -> session.execute(again)).hasMessageContaining("the backup has");

      session.execute("SYSTEM STOP MERGES").close();
      assertThatThrownBy(() -> session.execute("ALTER TABLE d.`a/ü` DELETE WHERE k = 1"))
          .hasMessageContaining("waits");
      assertThatThrownBy(() -> session.execute(backup.formatted("half")))
          .hasMessageContaining("wait for system.mutations");
      peer.run("SYSTEM STOP MERGES");
      peer.run("ALTER TABLE d.`a/ü` RENAME COLUMN `s &` TO s SETTINGS alter_sync = 0");
      peer.run(backup.formatted("renaming"));
      assertThatThrownBy(() -> session.execute(restore.formatted("renaming")))
          .hasMessageContaining("not yet applied");
    }
  }
}
