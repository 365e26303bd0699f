package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cluster of {@code coppice cluster}. */
class LocalClusterTest {
  @Test
  void theDirectoryOfALargerClusterIsRefused(@TempDir Path directory) throws IOException {
    Files.createDirectories(directory.resolve("shard1-replica2"));
    assertThatThrownBy(() -> new LocalCluster(directory, 3, 1, 0, 0))
        .hasMessageContaining("shard1-replica2 belongs to a larger cluster");
  }
}
