package io.coppice.base.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecondNamesTest {
  @TempDir Path directory;

  /** A disk whose mount has no hard links, as FAT and many network shares. */
  private static Disk withoutLinks(Disk disk) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("link")) {
                throw new FileSystemException("b", "a", "Operation not permitted");
              }
              return method.invoke(disk, arguments);
            });
  }

  @Test
  void aFileIsCopiedWhereTheMountHasNoHardLinks() throws IOException {
    Files.writeString(directory.resolve("a"), "rows");

    SecondNames.ofFile(withoutLinks(new LocalDisk(directory)), "a", "b");

    assertThat(directory.resolve("b")).hasContent("rows");
  }

  @Test
  void aTargetThatExistsIsNotOverwritten() throws IOException {
    Files.writeString(directory.resolve("a"), "rows");
    Files.writeString(directory.resolve("b"), "others");

    assertThatThrownBy(() -> SecondNames.ofFile(new LocalDisk(directory), "a", "b"))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThat(directory.resolve("b")).hasContent("others");
  }
}
