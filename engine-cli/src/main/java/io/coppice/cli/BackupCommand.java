package io.coppice.cli;

import io.coppice.backup.BackupReader;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "backup",
    description =
        "Checks backups of Coppice and ClickHouse. BACKUP TABLE and RESTORE TABLE are statements.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND")
final class BackupCommand {
  private final Shell shell;

  BackupCommand(Shell shell) {
    this.shell = shell;
  }

  @Command(
      name = "verify",
      description = "Compares the size and the checksum of every file with the manifest.",
      mixinStandardHelpOptions = true)
  int verify(@Parameters(paramLabel = "DIRECTORY") Path directory) throws IOException {
    BackupReader backup = new BackupReader(new LocalDisk(directory));
    List<EngineException> faults = backup.faults("");
    for (EngineException fault : faults) {
      shell.line(fault.getMessage());
    }
    shell.line(
        "%s: %s, %s"
            .formatted(
                directory,
                Amounts.count(backup.files("").size(), "file"),
                Amounts.count(faults.size(), "fault")));
    return faults.isEmpty() ? 0 : 1;
  }
}
