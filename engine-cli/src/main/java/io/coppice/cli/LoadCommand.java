package io.coppice.cli;

import io.coppice.engine.InsertResult;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.text.DataFormat;
import io.coppice.server.BulkLoad;
import io.coppice.server.ReplicaLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "load",
    description =
        "Builds parts of files here, and has the servers of a replicated table fetch them. The same load again adds only what is missing.",
    mixinStandardHelpOptions = true)
final class LoadCommand implements Callable<Integer> {
  private final Shell shell;

  @Mixin private ReplicaOptions links = new ReplicaOptions();

  @Parameters(paramLabel = "FILE", arity = "1..*", description = "Rows, compressed or not.")
  private List<String> files;

  @Option(
      names = "--table-path",
      paramLabel = "PATH",
      required = true,
      description = "The table's path in ZooKeeper.")
  private String path;

  @Option(
      names = "--replica",
      paramLabel = "NAME",
      description = "The loader's name among the replicas; loader unless said.")
  private String replica = "loader";

  @Option(
      names = "--quorum",
      paramLabel = "N",
      description = "How many other replicas must have each part; 1 unless said.")
  private int quorum = 1;

  @Option(
      names = "--format",
      paramLabel = "NAME",
      description = "Of the files, unless their names tell it.")
  private String format;

  @Option(
      names = "--schema",
      paramLabel = "FILE",
      description = "The table's CREATE, for settings and for what ZooKeeper does not tell.")
  private Path schema;

  LoadCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() throws IOException {
    Optional<DataFormat> named = Optional.ofNullable(format).map(DataFormat::inputNamed);
    Optional<CreateTable> definition =
        schema == null
            ? Optional.empty()
            : Optional.of(Parser.createTable(Files.readString(schema)));
    try (Temporary scratch = new Temporary("coppice-load");
        ReplicaLinks open = new ReplicaLinks(links.read(), 0);
        BulkLoad load =
            new BulkLoad(
                open.replication(),
                new BulkLoad.Target(path, replica, definition, quorum),
                scratch.directory())) {
      for (String file : files) {
        InsertResult result = load.add(file, named);
        shell.line(
            "%s: %s in %s, %s there already"
                .formatted(
                    file,
                    Amounts.count(result.rows(), "row"),
                    Amounts.count(result.parts().size(), "part"),
                    Amounts.count(result.duplicateRows(), "row")));
        shell.flush();
      }
    }
    return 0;
  }
}
