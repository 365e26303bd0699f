package io.coppice.cli.server;

import io.coppice.cli.shell.Shell;
import io.coppice.keeper.KeeperTools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "rebuild",
    description = "Makes the directories of a new ensemble from those of stopped members.",
    mixinStandardHelpOptions = true)
final class KeeperRebuildCommand implements Callable<Integer> {
  private final Shell shell;

  @Parameters(
      paramLabel = "MEMBER_DIR",
      arity = "1..*",
      description = "Each member whose log is still there. One needs a usable snapshot.")
  private List<Path> members;

  @Option(
      names = "--path",
      paramLabel = "DIR",
      required = true,
      description = "The directory of a new member; must be empty or missing. Repeatable.")
  private List<Path> paths;

  KeeperRebuildCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() throws IOException {
    KeeperTools.Imported rebuilt = KeeperTools.rebuild(members, paths);
    shell.line(
        String.format(
            Locale.ROOT,
            "wrote and verified %d znodes up to zxid 0x%x, digest %016x; start every member on such a directory",
            rebuilt.znodeCount(),
            rebuilt.zxid(),
            rebuilt.digest()));
    return 0;
  }
}
