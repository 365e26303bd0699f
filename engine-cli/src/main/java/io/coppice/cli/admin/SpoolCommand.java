package io.coppice.cli.admin;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.ExitStatus;
import io.coppice.cli.shell.Shell;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolHeader;
import io.coppice.distributed.spool.SpoolReader;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "spool",
    description =
        "Works on the files that Distributed tables of Coppice or ClickHouse have queued.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND")
public final class SpoolCommand {
  static final String PATH = "A data directory, a table's directory, or one spool directory.";

  private final Shell shell;

  public SpoolCommand(Shell shell) {
    this.shell = shell;
  }

  @Command(
      name = "list",
      description = "Shows what waits for each destination, and each broken file with its reason.",
      mixinStandardHelpOptions = true)
  int list(
      @Parameters(paramLabel = "PATH", description = PATH) Path path,
      @Option(names = "--files", description = "Also lists and verifies each waiting file.")
          boolean files)
      throws IOException {
    boolean damaged = false;
    for (SpoolPaths.Found found : SpoolPaths.find(path)) {
      SpoolDirectory directory = found.open();
      directory.scan();
      shell.line(
          "%s: %s waiting (%s%s), %s broken"
              .formatted(
                  found.label(),
                  Amounts.count(directory.pending().files(), "file"),
                  Amounts.bytes(directory.pending().sizeBytes()),
                  directory.oldestMillis().stream()
                      .mapToObj(
                          millis -> Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS))
                      .map(time -> ", since " + time)
                      .collect(Collectors.joining()),
                  Amounts.count(directory.broken().files())));
      if (files) {
        damaged |= listFiles(directory);
      }
      for (SpoolDirectory.Entry entry : directory.brokenFiles()) {
        shell.line(
            "  %s  %s  %s"
                .formatted(
                    SpoolDirectory.brokenPath(entry.number()),
                    Amounts.bytes(entry.sizeBytes()),
                    directory.reason(entry.number()).orElse("no reason was recorded")));
      }
    }
    return damaged ? ExitStatus.FAILURE : 0;
  }

  /** Returns whether a file is damaged. */
  private boolean listFiles(SpoolDirectory directory) throws IOException {
    boolean damaged = false;
    try (BufferAllocator allocator = new RootAllocator();
        SpoolReader reader = new SpoolReader(allocator)) {
      for (SpoolDirectory.Entry entry : directory.pendingFiles()) {
        String name = SpoolDirectory.fileName(entry.number());
        String about;
        try {
          SpoolFile file = reader.open(directory.disk(), name);
          about = Amounts.count(file.rows(), "row") + "  " + file.header().query();
        } catch (NoSuchFileException e) {
          about = "sent meanwhile";
        } catch (EngineException e) {
          about = "damaged: " + e.getMessage();
          damaged = true;
        }
        shell.line("  %s  %s  %s".formatted(name, Amounts.bytes(entry.sizeBytes()), about));
      }
    }
    return damaged;
  }

  @Command(
      name = "cat",
      description = "Prints the rows of spool files, or their headers.",
      mixinStandardHelpOptions = true)
  int cat(
      @Parameters(paramLabel = "FILE", arity = "1..*") List<Path> paths,
      @Option(
              names = "--format",
              paramLabel = "FORMAT",
              defaultValue = "TSV",
              description = "Any output format. Default: TSV.")
          String format,
      @Option(names = "--header", description = "Prints query, settings and columns, and no rows.")
          boolean header)
      throws IOException {
    try (BufferAllocator allocator = new RootAllocator();
        SpoolReader reader = new SpoolReader(allocator);
        Rows rows = new Rows(DataFormat.named(format), allocator)) {
      for (Path path : paths) {
        Path real = path.toRealPath();
        if (Files.isDirectory(real)) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS, "%s is a directory; name its files, such as 1.bin", path);
        }
        SpoolFile file =
            reader.open(new LocalDisk(real.getParent()), real.getFileName().toString());
        if (header) {
          print(file);
        } else {
          reader.blocks(file, rows::write);
        }
      }
    }
    return 0;
  }

  private void print(SpoolFile file) {
    SpoolHeader header = file.header();
    shell.line("file      " + file.path());
    shell.line("query     " + header.query());
    shell.line("rows      " + file.rows());
    shell.line("revision  " + header.revision());
    header
        .origin()
        .ifPresent(
            from ->
                shell.line(
                    "from      %s, for shard %s of cluster %s"
                        .formatted(from.table(), from.shard(), from.cluster())));
    header
        .columns()
        .orElse(List.of())
        .forEach(column -> shell.line("column    " + column.name() + " " + column.type()));
    header.settings().forEach((name, value) -> shell.line("setting   " + name + " = " + value));
  }

  /** Writes blocks in a format, which begins with the columns of the first. */
  private final class Rows implements AutoCloseable {
    private final DataFormat format;
    private final BufferAllocator allocator;
    private BatchWriter writer;
    private Schema schema;

    Rows(DataFormat format, BufferAllocator allocator) {
      this.format = format;
      this.allocator = allocator;
    }

    void write(VectorSchemaRoot block) throws IOException {
      if (writer == null) {
        schema = block.getSchema();
        writer = BatchWriter.open(format, shell.out(), schema, ZoneOffset.UTC, allocator);
      } else if (!schema.equals(block.getSchema())) {
        throw new EngineException(
            ErrorCode.INCOMPATIBLE_COLUMNS,
            "the files have different columns; print each with its own command");
      }
      writer.write(block);
    }

    @Override
    public void close() throws IOException {
      if (writer != null) {
        writer.close();
      }
    }
  }

  @Command(
      name = "retry",
      description =
          "Moves files from broken/ back into their queue. A running server sends them at SYSTEM"
              + " FLUSH DISTRIBUTED.",
      mixinStandardHelpOptions = true)
  int retry(
      @Parameters(paramLabel = "PATH", arity = "1..*", description = PATH + " Or a broken file.")
          List<Path> paths)
      throws IOException {
    for (Path path : paths) {
      Path real = path.toRealPath();
      boolean one = Files.isRegularFile(real);
      if (one && !real.getParent().endsWith(SpoolDirectory.BROKEN)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s is not in a directory broken/, where a spool keeps its undeliverable files;"
                + " name such a file, or a spool's directory",
            path);
      }
      for (SpoolPaths.Found found : SpoolPaths.find(one ? real.getParent().getParent() : real)) {
        SpoolDirectory directory = found.open();
        long moved = 0;
        for (SpoolDirectory.Entry entry : directory.brokenFiles()) {
          if (!one || real.endsWith(SpoolDirectory.brokenPath(entry.number()))) {
            directory.retry(entry.number());
            moved++;
          }
        }
        shell.line("%s: %s queued again".formatted(found.label(), Amounts.count(moved, "file")));
      }
    }
    return 0;
  }
}
