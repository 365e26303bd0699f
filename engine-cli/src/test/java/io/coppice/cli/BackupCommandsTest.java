package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.statement.TableName;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code coppice backup}. */
class BackupCommandsTest {
  @TempDir Path directory;

  private static String ok(Object... arguments) {
    Cli.Result result = Cli.run(arguments);
    assertThat(result.status()).as(result.err()).isZero();
    return result.text();
  }

  @Test
  void aDataDirectoryIsBackedUpListedAndRestored() {
    Path data = directory.resolve("data");
    Path full = directory.resolve("backups/full");
    Path more = directory.resolve("backups/more.tzst");
    ok(
        "local",
        "--path",
        data,
        "-q",
        "CREATE TABLE `Zoë` ORDER BY number AS SELECT * FROM numbers(9)");

    assertThat(ok("backup", "create", full, "--path", data)).contains("full has ", "stored in");
    ok("local", "--path", data, "-q", "INSERT INTO `Zoë` VALUES (9)");
    ok("backup", "create", more, "--path", data, "--base", full);
    ok(
        "backup",
        "restore",
        more,
        "--path",
        directory.resolve("new"),
        "--table",
        "Zoë",
        "--as",
        "u");

    assertThat(ok("local", "--path", directory.resolve("new"), "-q", "SELECT count() FROM u"))
        .isEqualTo("10\n");
    assertThat(ok("backup", "list", more))
        .contains("an increment of File(", "default.`Zoë`: 2 parts");
    assertThat(ok("backup", "list", full.getParent()).lines()).hasSize(2);
    assertThat(ok("backup", "verify", more)).contains("0 faults");
    assertThat(Cli.run("backup", "create", full).status()).isEqualTo(Main.USAGE);
  }

  @Test
  void aRunningServerIsBackedUpAndRestored() {
    try (CoppiceServer server =
        new CoppiceServer(
            ServerConfig.NONE
                .with("path", directory.resolve("data"))
                .with("http_port", 0)
                .with("backups/allowed_path", directory.resolve("backups")))) {
      server.engine().createTable("CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k");
      URI url = server.addresses().get(0);

      ok("backup", "create", "monday", "--url", url, "--setting", "structure_only=1");
      ok(
          "backup",
          "restore",
          "monday",
          "--url",
          url,
          "--database",
          "default",
          "--as",
          "none",
          "--except",
          "default.t");
      assertThat(server.engine().findTable(TableName.of("none", "t"))).isEmpty();
      ok("backup", "restore", "monday", "--url", url, "--database", "default", "--as", "old");

      assertThat(server.engine().findTable(TableName.of("old", "t"))).isPresent();
      assertThat(Cli.run("backup", "create", "monday", "--url", url).err())
          .contains("is not empty");
      assertThat(Cli.run("backup", "create", "../x", "--url", url).err()).contains("allowed_path");
    }
  }
}
