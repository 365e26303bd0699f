package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VerifyPendingAlterTest {
  @TempDir Path directory;

  @Test
  void aPartThatWaitsForAnAlterIsSound() throws IOException {
    Cli.Result altered =
        Cli.run(
            "local",
            "--path",
            directory,
            "--query",
            "CREATE TABLE t (k Int8, v Int32) ENGINE = MergeTree ORDER BY k; INSERT INTO t VALUES (1, 2); SYSTEM STOP MERGES t; ALTER TABLE t MODIFY COLUMN v String SETTINGS alter_sync = 0");
    assertThat(altered.status()).as(altered.err()).isZero();

    Cli.Result verified =
        Cli.run("part", "verify", directory.resolve("data/default/t").toRealPath());

    assertThat(verified.text()).contains("waits for an ALTER").doesNotContain("TYPE_MISMATCH");
    assertThat(verified.status()).isZero();
  }
}
