package io.coppice.base.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalDiskTest extends DiskContract {
  @TempDir Path directory;

  @Override
  protected Disk disk() {
    return new LocalDisk(directory);
  }

  @Test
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
  void saysWhereItIs() {
    assertThat(disk().describe("a/b")).isEqualTo(directory.resolve("a/b").toString());
    assertThat(new LocalDisk(directory.resolve("absent"))).hasToString(directory + "/absent");
  }

  @Test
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
}
