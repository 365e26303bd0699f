package io.coppice.cli.admin;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.options.ReplicaOptions;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.Shell;
import io.coppice.engine.InsertResult;
import io.coppice.engine.runtime.Temporary;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.DecodedText;
import io.coppice.server.BulkLoad;
import io.coppice.server.ReplicaLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "load",
    description =
        "Builds parts from files locally and has the servers of a replicated table fetch them. Repeating a load within a week adds only what is missing.",
    mixinStandardHelpOptions = true)
public final class LoadCommand implements Callable<Integer> {
  private static final int LEAVING_SECONDS = 30;

  private final Shell shell;

  @Mixin private ReplicaOptions links = new ReplicaOptions();

  @Parameters(
      paramLabel = "FILE",
      arity = "1..*",
      description = "Rows, compressed or not; /dev/stdin for a pipe.")
  private List<Path> files;

  @Option(
      names = "--table-path",
      paramLabel = "PATH",
      required = true,
      description = "The table's path in ZooKeeper.")
  private String path;

  @Option(
      names = "--replica",
      paramLabel = "NAME",
      description = "The loader's name among the replicas. Default: loader.")
  private String replica = "loader";

  @Option(
      names = "--quorum",
      paramLabel = "N",
      description = "How many other replicas must have each part. Default: 1.")
  private int quorum = 1;

  @Option(
      names = "--format",
      paramLabel = "NAME",
      description = "The input format. Default: by the file's extension.")
  private String format;

  @Option(
      names = "--schema",
      paramLabel = "FILE",
      description = "The table's CREATE, for settings and for what ZooKeeper does not store.")
  private Path schema;

  @Option(
      names = "--setting",
      paramLabel = "NAME=VALUE",
      description = "A format or insert setting, such as insert_quorum_timeout=60000; repeatable.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = "--reload",
      description =
          "Reloads parts of an earlier load that are no longer in the table. Without it that is an error, unless their partition is empty.")
  private boolean reload;

  public LoadCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() throws IOException {
    Optional<DataFormat> named = Optional.ofNullable(format).map(DataFormat::inputNamed);
    Optional<CreateTable> definition =
        schema == null
            ? Optional.empty()
            : Optional.of(Parser.createTable(DecodedText.read(schema)));
    for (Path file : files) {
      if (!Files.isReadable(file) || Files.isDirectory(file)) {
        throw EngineException.of(
            ErrorCode.FILE_DOESNT_EXIST, "%s is not a readable file; nothing was loaded", file);
      }
    }
    Cancellation cancellation = new Cancellation();
    CountDownLatch left = new CountDownLatch(1);
    try (Temporary scratch = new Temporary("coppice-load");
        Cancellation.Binding bound = cancellation.bind()) {
      scratch.beforeEnd(() -> stop(cancellation, left));
      load(
          new BulkLoad.Target(path, replica, definition, quorum, settings),
          named,
          scratch.directory());
    } catch (EngineException e) {
      if (!cancellation.cancelled()) {
        throw e;
      }
    } finally {
      left.countDown();
    }
    return 0;
  }

  /** After SIGTERM or Ctrl-C, which decide the exit status: lets the loader leave the table. */
  private void stop(Cancellation cancellation, CountDownLatch left) {
    cancellation.cancel("the load was stopped");
    try {
      shell.error(
          (left.await(LEAVING_SECONDS, TimeUnit.SECONDS)
                  ? "stopped"
                  : "stopped, and the loader's temporary replica "
                      + replica
                      + " may be left in ZooKeeper")
              + "; repeat the load to add what is missing");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void load(BulkLoad.Target target, Optional<DataFormat> named, Path scratch)
      throws IOException {
    try (ReplicaLinks open = new ReplicaLinks(links.read(), 0);
        BulkLoad load = new BulkLoad(open.replication(), target, scratch)) {
      load.onNote(shell::note);
      for (String other : load.replicasWithUnknownViews()) {
        shell.note(
            "if the table has materialized views on replica "
                + other
                + ", they do not get these rows");
      }
      for (Path file : files) {
        InsertResult result = load.add(file, named, reload);
        shell.line(
            "%s: %s in %s, %s already loaded"
                .formatted(
                    file,
                    Amounts.count(result.rows(), "row"),
                    Amounts.count(result.parts().size(), "part"),
                    Amounts.count(result.duplicateRows(), "row")));
        shell.flush();
      }
    }
  }
}
