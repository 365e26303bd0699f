package io.coppice.base.disk.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskContract;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.SecondNames;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulated disk with the rules of Windows. */
class WindowsDiskTest extends DiskContract {
  private final SimDisk disk = new SimDisk(1, NameRules.WINDOWS);

  @Override
  protected Disk disk() {
    return disk;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "con",
        "NUL",
        "aux.bin",
        "Com1.size0.bin",
        "lpt9 .x",
        "a:b",
        "a\\b",
        "a?",
        "a.",
        "a "
      })
  void refusesANameThatWindowsReserves(String name) throws IOException {
    assertThatThrownBy(() -> disk.create(name)).hasMessageContaining("Windows");
    assertThatThrownBy(() -> disk.createDirectories(name + "/d")).hasMessageContaining("Windows");
    assertThat(disk.list("")).isEmpty();
  }

  @Test
  void keepsTheCaseOfANameAndIgnoresIt() throws IOException {
    disk.create("Console.bin").close();
    assertThat(disk.exists("CONSOLE.BIN")).isTrue();
    assertThatThrownBy(() -> disk.create("console.bin"))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThat(disk.reboot().nameRules()).isEqualTo(NameRules.WINDOWS);
  }

  @Test
  void anOpenFileHoldsItsDirectoriesAndItsName() throws IOException {
    disk.createDirectories("part/p.proj");
    disk.create("part/p.proj/f").close();
    disk.create("new").close();
    disk.link("part/p.proj/f", "second");
    try (ReadableFile open = disk.open("part/p.proj/f")) {
      assertThatThrownBy(() -> disk.rename("part", "old"))
          .isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> disk.replace("new", "second"))
          .isInstanceOf(AccessDeniedException.class);
      disk.delete("part/p.proj/f");
      assertThatThrownBy(() -> disk.create("part/p.proj/f"))
          .isInstanceOf(AccessDeniedException.class);
      assertThatThrownBy(() -> disk.deleteRecursively("part"))
          .isInstanceOf(AccessDeniedException.class);
      assertThat(open.sizeBytes()).isZero();
    }
    disk.rename("part", "old");
    disk.deleteRecursively("old");
    assertThat(disk.list("")).extracting(Disk.Entry::name).containsExactly("new", "second");
  }

  @Test
  void aFileWithTooManyLinksIsCopied() throws IOException {
    AtomicFile.write(disk, "0", new byte[] {1});
    for (int i = 1; i < 1024; i++) {
      disk.link("0", String.valueOf(i));
    }
    assertThatThrownBy(() -> disk.link("0", "more")).hasMessageContaining("too many links");
    SecondNames.ofFile(disk, "0", "more");
    assertThat(disk.readAll("more", 1)).containsExactly(1);
  }
}
