package io.coppice.cli;

import java.io.IOException;
import java.net.JarURLConnection;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "coppice",
    description =
        "Runs SQL on a ClickHouse data directory, and reads, checks and builds its parts.",
    mixinStandardHelpOptions = true,
    versionProvider = RootCommand.Version.class,
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Exit status: 0 success, 1 failure, 2 usage error; local and status have their own.",
      "--debug after any command prints where an error came from."
    })
final class RootCommand implements Runnable {
  @Spec private CommandSpec spec;

  /** Reports the version and the commit in the manifest of the jar. */
  static final class Version implements CommandLine.IVersionProvider {
    @Override
    public String[] getVersion() throws IOException {
      String version = RootCommand.class.getPackage().getImplementationVersion();
      return new String[] {
        "coppice " + (version == null ? "(built from source)" : version + commit()),
        "Java " + Runtime.version()
      };
    }

    private static String commit() throws IOException {
      if (RootCommand.class.getResource("RootCommand.class").openConnection()
          instanceof JarURLConnection jar) {
        String commit = jar.getMainAttributes().getValue("Build-Commit");
        return commit == null || commit.isEmpty() ? "" : " (commit " + commit + ")";
      }
      return "";
    }
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "missing command: local, server, cluster, status, rebalance, keeper, load, table, part, backup, spool, demo or completion");
  }
}
