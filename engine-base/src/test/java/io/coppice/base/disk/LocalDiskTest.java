package io.coppice.base.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class LocalDiskTest extends DiskContract {
  @TempDir Path directory;

  @Override
  protected Disk disk() {
    return new LocalDisk(directory);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void deletingATreeDoesNotFollowSymbolicLinks(@TempDir Path outside) throws IOException {
    Files.writeString(outside.resolve("precious"), "x");
    Files.createDirectories(directory.resolve("d"));
    Files.createSymbolicLink(directory.resolve("d/link"), outside);
    Files.createSymbolicLink(directory.resolve("top"), outside);
    disk().deleteRecursively("d");
    disk().deleteRecursively("top");
    assertThat(directory).isEmptyDirectory();
    assertThat(outside.resolve("precious")).exists();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "syncs only files that it may write")
  void aReadOnlyFileIsSyncedAndKeepsItsTime() throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "x");
    Files.setLastModifiedTime(file, FileTime.fromMillis(86_400_000));
    assertThat(file.toFile().setReadOnly()).isTrue();
    disk().syncFile("f");
    assertThat(file).hasContent("x");
    assertThat(disk().modifiedMillis("f")).hasValue(86_400_000);
  }

  @Test
  void saysWhereItIs() {
    assertThat(disk().describe("a/b")).isEqualTo(directory.resolve("a/b").toString());
    assertThat(new LocalDisk(directory.resolve("absent")))
        .hasToString(directory.resolve("absent").toString());
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void aPipeOrDeviceIsNotOpened() throws Exception {
    Path pipe = directory.resolve("pipe");
    int made = new ProcessBuilder("mkfifo", pipe.toString()).inheritIO().start().waitFor();
    assertThat(made).isZero();
    Files.createSymbolicLink(directory.resolve("zeros"), Path.of("/dev/zero"));
    for (String file : List.of("pipe", "zeros")) {
      assertThatThrownBy(() -> disk().open(file))
          .isInstanceOf(FileSystemException.class)
          .hasMessageContaining(file)
          .hasMessageContaining("is not a regular file");
      assertThatThrownBy(() -> disk().readAll(file, 100))
          .isInstanceOf(FileSystemException.class)
          .hasMessageContaining(file);
    }
  }

  @Test
  void anInterruptFailsNoOperationAndClosesNoFile() throws IOException {
    Disk disk = disk();
    disk.createDirectories("d");
    Thread.currentThread().interrupt();
    try (WritableFile file = disk.create("d/f")) {
      file.write(ByteBuffer.wrap(new byte[] {1, 2}));
      file.sync();
      file.write(ByteBuffer.wrap(new byte[] {3}));
      disk.syncDirectory("d");
      try (ReadableFile read = disk.open("d/f");
          OpenDirectory opened = disk.openDirectory("d")) {
        assertThat(read.read(1, ByteBuffer.allocate(8))).isEqualTo(2);
        assertThat(opened.readListed("f", 3)).containsExactly(1, 2, 3);
      }
      assertThat(disk.readAll("d/f", 8)).containsExactly(1, 2, 3);
      assertThat(disk.readListed("d/f", 3)).containsExactly(1, 2, 3);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void aLinkToNothingIsDeletedAndNeverOverwritten() throws IOException {
    LocalDisk disk = new LocalDisk(directory);
    Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("nothing"));
    Files.createDirectory(directory.resolve("part"));
    Files.createFile(directory.resolve("file"));
    assertThatThrownBy(() -> disk.rename("part", "link")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.rename("file", "link")).isInstanceOf(IOException.class);
    assertThat(link).isSymbolicLink();
    disk.deleteRecursively("link");
    assertThat(Files.isSymbolicLink(link)).isFalse();
  }

  @Test
  void findsOutWhetherCaseIsIgnored() throws IOException {
    Files.createFile(directory.resolve("name"));
    boolean ignored = Files.exists(directory.resolve("NAME"));
    assertThat(disk().nameRules().ignoresCase()).isEqualTo(ignored);
    assertThat(new LocalDisk(directory.resolve("not/there")).nameRules().ignoresCase())
        .isEqualTo(ignored);
    if (!ignored) {
      // To the probe, a hard link looks like a file system that ignores case.
      Files.createLink(directory.resolve("NAME"), directory.resolve("name"));
      assertThat(disk().within("below").nameRules()).isEqualTo(NameRules.CASE_INSENSITIVE);
    }
  }

  @Test
  void listsLeaveOutTheFilesOfDesktops() throws IOException {
    Path part = Files.createDirectory(directory.resolve("part"));
    for (String name :
        List.of(".DS_Store", "._t.sql", "Thumbs.db", "desktop.ini", ".backup", "t.sql")) {
      Files.createFile(part.resolve(name));
    }
    assertThat(disk().list("part"))
        .extracting(Disk.Entry::name)
        .containsExactly(".backup", "t.sql");
    disk().deleteRecursively("part");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aLockedFileCanBeReadAndAReadOnlyFileDeleted() throws IOException {
    Path file = Files.writeString(directory.resolve("lock"), "owner");
    try (UninterruptibleFile locked = UninterruptibleFile.open(file, StandardOpenOption.WRITE)) {
      assertThat(locked.tryLock()).isNotNull();
      assertThat(file).hasContent("owner");
    }
    assertThat(file.toFile().setReadOnly()).isTrue();
    disk().delete("lock");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void pathsMayBeLongerThan260Characters() throws IOException {
    String deep = String.join("/", Collections.nCopies(4, "d".repeat(100)));
    Disk disk = disk();
    disk.createDirectories(deep + "/tmp");
    AtomicFile.write(disk, deep + "/tmp/f", new byte[] {7});
    disk.link(deep + "/tmp/f", deep + "/tmp/g");
    disk.rename(deep + "/tmp", deep + "/part");
    assertThat(disk.readAll(deep + "/part/g", 1)).containsExactly(7);
    disk.deleteRecursively("d".repeat(100));
    assertThat(directory).isEmptyDirectory();
  }
}
