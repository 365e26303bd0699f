package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.UninterruptibleFile;
import io.coppice.base.lock.LockFile;
import io.coppice.engine.Engine;
import io.coppice.engine.runtime.DirectoryLock;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.query.status.FindingKind;
import io.coppice.query.status.ServerStatus;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A directory has one writer, whatever the host does with its files. */
class OneWriterTest {
  @TempDir Path root;

  private Path data() {
    return root.resolve("data");
  }

  private Path lock() {
    return data().resolve(DirectoryLock.FILE);
  }

  private Connection connect() throws SQLException {
    return DriverManager.getConnection("jdbc:coppice:" + data());
  }

  /** Takes a directory, reads its lock file, and waits for the end of its input. */
  static final class Holder {
    public static void main(String[] arguments) throws IOException {
      try (DirectoryLock held = DirectoryLock.take(Path.of(arguments[0]), Instant.EPOCH)) {
        Files.readAllBytes(Path.of(arguments[0], DirectoryLock.FILE));
        if (Boolean.parseBoolean(arguments[1])) {
          held.file().renew();
        }
        System.out.println("held");
        System.in.readAllBytes();
      }
    }
  }

  private Process holder(boolean renews) throws IOException {
    Process process =
        ForkedJvm.start(
            Holder.class, 32, 8, Files.createDirectories(data()).toString(), "" + renews);
    assertThat(process.inputReader(StandardCharsets.UTF_8).lines().anyMatch("held"::equals))
        .isTrue();
    return process;
  }

  @Test
  void anOwnerThatHasReadItsFilesKeepsThemUntilItIsKilled() throws Exception {
    Process owner = holder(false);
    try {
      assertThatThrownBy(this::connect)
          .hasMessageContaining("open for writing by pid: " + owner.pid());
      if (Files.exists(Path.of("/proc/self/fd"))) {
        Files.write(
            lock(), Files.readAllLines(lock()).subList(0, 3)); // as earlier releases write it
        assertThatThrownBy(this::connect).hasMessageContaining("open for writing");
      }
    } finally {
      owner.destroyForcibly().waitFor();
    }
    connect().close();
  }

  @Test
  void aRenewedLockRefusesEarlierReleasesButNoCopy() throws Exception {
    Process owner = holder(true);
    try (UninterruptibleFile file = UninterruptibleFile.open(lock(), StandardOpenOption.WRITE)) {
      assertThat(file.tryLock()).isNull();
      String text = Files.readString(lock());
      Path copied = Files.createDirectory(root.resolve("copied"));
      Path linked = Files.createDirectory(root.resolve("linked"));
      Files.copy(lock(), copied.resolve(DirectoryLock.FILE));
      Files.createLink(linked.resolve(DirectoryLock.FILE), lock());
      Engine.open(copied).close();
      Engine.open(linked).close();
      assertThat(lock()).hasContent(text);
    } finally {
      owner.destroyForcibly().waitFor();
    }
  }

  @Test
  @Tag("extended")
  void aReusedProcessIdOrRubbishLocksNobodyOut() throws Exception {
    String left;
    try (Connection first = connect()) {
      left = Files.readString(lock());
    }
    long living = ProcessHandle.current().parent().map(ProcessHandle::pid).orElse(1L);
    for (String text :
        List.of(
            left,
            left.replaceFirst("\\d+", "" + living),
            "pid: 1\n",
            "pid: x",
            "\0".repeat(5000))) {
      Files.writeString(lock(), text);
      try (Connection next = connect()) {
        assertThat(next.isValid(0)).isTrue();
      }
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aProcessIdThatIsNowOneOfOurThreadsLocksNobodyOut() throws Exception {
    Files.createDirectories(data());
    Files.writeString(lock(), "pid: " + Path.of("/proc/thread-self").toRealPath().getFileName());
    connect().close();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aDirectoryThatWasAwayOrUnreadableIsNotLost() throws Exception {
    try (DirectoryLock held = DirectoryLock.take(Files.createDirectory(data()), Instant.EPOCH)) {
      Path away = Files.move(data(), root.resolve("away"));
      assertThatThrownBy(held.file()::check).hasMessageContaining("was moved");
      Files.createSymbolicLink(data(), data()); // a loop, so that each look fails
      assertThatThrownBy(held.file()::check).isInstanceOf(IOException.class);
      assertThat(held.file().knownLoss()).isEmpty();
      held.file().confirm();
      Files.delete(data());
      Files.move(away, data());
      held.file().check();
    }
  }

  @Test
  void anotherClassLoaderIsRefused() throws Exception {
    URL[] path = {
      Engine.class.getProtectionDomain().getCodeSource().getLocation(),
      LockFile.class.getProtectionDomain().getCodeSource().getLocation()
    };
    try (Connection first = connect();
        URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
      var take =
          loader
              .loadClass(DirectoryLock.class.getName())
              .getMethod("take", Path.class, Instant.class);
      assertThatThrownBy(() -> take.invoke(null, data(), Instant.EPOCH))
          .hasStackTraceContaining("open for writing");
      assertThat(first.isValid(0)).isTrue();
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"deleted", "replaced", "written"})
  void aWriterThatHasLostTheLockCommitsNothing(String how) throws Exception {
    try (Connection first = connect();
        Statement sql = first.createStatement()) {
      sql.execute("CREATE TABLE t (k Int32) ORDER BY k");
      sql.execute("INSERT INTO t VALUES (1)");
      switch (how) {
        case "deleted" -> Files.delete(lock());
        case "replaced" ->
            Files.move(
                Files.copy(lock(), root.resolve("copy")), lock(), StandardCopyOption.ATOMIC_MOVE);
        default -> Files.writeString(lock(), "pid: 1\nhost: another container\n");
      }
      for (String change :
          List.of(
              "INSERT INTO t VALUES (2)",
              "OPTIMIZE TABLE t FINAL",
              "DELETE FROM t WHERE k = 1",
              "TRUNCATE t",
              "ALTER TABLE t ADD COLUMN c Int8",
              "CREATE DATABASE d",
              "RENAME TABLE t TO u",
              "DROP TABLE t")) {
        assertThatThrownBy(() -> sql.execute(change), change)
            .as(change)
            .isInstanceOf(SQLException.class)
            .hasMessageContaining("was " + how);
      }
      assertThat(first.isValid(0)).isFalse();
      assertThat(ServerStatus.findings(first.unwrap(Engine.class)).get(FindingKind.BROKEN_ENGINE))
          .hasSize(1);
      assertThatThrownBy(this::connect).hasMessageContaining("close all its connections");
    }
    try (Connection next = connect();
        ResultSet rows = next.createStatement().executeQuery("SELECT sum(*) FROM t")) {
      assertThat(rows.next()).isTrue();
      assertThat(rows.getInt(1)).isEqualTo(1);
    }
  }
}
