package io.coppice.backup.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Backup;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The values of a statement's settings. */
class BackupSettingsTest {
  private static Duration hostTimeout(String settings) {
    return new BackupSettings((Backup) Parser.statement("BACKUP ALL TO File('a')" + settings))
        .hostTimeout();
  }

  /** Regression: 0 gave the default of five seconds. */
  @Test
  void aHostTimeoutOfZeroIsNoLimit() {
    String setting = " SETTINGS backup_restore_failure_after_host_disconnected_for_seconds = ";
    assertThat(hostTimeout(setting + 0)).isGreaterThan(Duration.ofDays(3650));
    assertThat(hostTimeout(setting + 7)).hasSeconds(7);
    assertThat(hostTimeout("")).hasSeconds(5);
  }
}
