package io.coppice.parts.compress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnpackedLibrariesTest {
  @Test
  void deletesOnlyOldLibrariesOfTheCodec(@TempDir Path directory) throws IOException {
    long now = 10_000_000;
    for (String name : List.of("libzstd-jni-1.dll", "libzstd-jni-2.txt", "other.dll")) {
      Files.setLastModifiedTime(
          Files.createFile(directory.resolve(name)), FileTime.fromMillis(1000));
    }
    Files.setLastModifiedTime(
        Files.createFile(directory.resolve("libzstd-jni-3.dll")), FileTime.fromMillis(now));
    assertThat(UnpackedLibraries.sweep(directory.toFile(), "libzstd-jni-", now)).isEqualTo(1);
    assertThat(directory.toFile().list())
        .containsExactlyInAnyOrder("libzstd-jni-2.txt", "other.dll", "libzstd-jni-3.dll");
  }
}
