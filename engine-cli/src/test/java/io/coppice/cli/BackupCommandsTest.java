package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.cli.shell.ExitStatus;
import io.coppice.language.statement.TableName;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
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
  @Tag("extended")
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
    assertThat(Cli.run("backup", "create", full).status()).isEqualTo(ExitStatus.USAGE);
  }

  @Test
  @Tag("extended")
  void pruneRemovesWhatNothingBuildsOnOrLinksTo() throws IOException {
    Path data = directory.resolve("data");
    Path backups = directory.resolve("backups");
    ok("local", "--path", data, "-q", "CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(9)");
    for (String name : List.of("1", "2", "3")) {
      ok("backup", "create", backups.resolve(name), "--path", data);
    }
    ok("backup", "create", backups.resolve("4"), "--path", data, "--base", backups.resolve("1"));
    Files.createSymbolicLink(backups.resolve("good"), backups.resolve("3"));

    assertThat(ok("backup", "prune", backups, "--keep", 1, "--keep-days", 1))
        .doesNotContain("removed");
    assertThat(ok("backup", "prune", backups, "--keep", 1, "--dry-run"))
        .contains("2: would be removed");
    assertThat(ok("backup", "prune", backups, "--keep", 1))
        .contains("2: removed", "1: kept, because 4 builds on it");

    assertThat(backups.toFile().list()).containsExactlyInAnyOrder("1", "3", "4", "good");
    assertThat(Cli.run("backup", "prune", backups, "--keep", 0).err()).contains("at least 1");
    assertThat(Cli.run("backup", "prune", backups.resolve("4"), "--keep", 1).err())
        .contains("is itself a backup");
  }

  @Test
  void aCopiedChainIsVerifiedWithItsOwnBase() throws IOException {
    Path data = directory.resolve("data");
    Path original = directory.resolve("backups");
    Path copy = original.resolve("copy");
    ok("local", "--path", data, "-q", "CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(9)");
    ok("backup", "create", original.resolve("full"), "--path", data);
    ok(
        "backup",
        "create",
        copy.resolve("more"),
        "--path",
        data,
        "--base",
        original.resolve("full"));
    try (Stream<Path> files = Files.walk(original.resolve("full"))) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(original.relativize(file)));
      }
    }
    assertThat(ok("backup", "list", original).lines().map(line -> line.split(":")[0]))
        .containsExactly("copy/full", "copy/more", "full");

    Files.delete(copy.resolve("full/metadata/default/t.sql"));
    Cli.Result damaged = Cli.run("backup", "verify", copy.resolve("more"));
    assertThat(damaged.status()).isEqualTo(ExitStatus.FAILURE);
    assertThat(damaged.text()).contains("with the base " + copy.resolve("full"), "1 fault");

    Files.move(copy.resolve("full"), directory.resolve("away"));
    ok("backup", "create", copy.resolve("full"), "--path", data); // another backup of that name
    assertThat(ok("backup", "verify", copy.resolve("more")))
        .contains("with the base " + original.resolve("full"), "0 faults");
  }

  @Test
  @Tag("extended")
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
