package io.coppice.cli.local;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.options.ReplicaOptions;
import io.coppice.cli.shell.Shell;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.runtime.Temporary;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.DecodedText;
import io.coppice.parts.text.FileCompression;
import io.coppice.query.InputTable;
import io.coppice.query.Session;
import io.coppice.server.BackupsSection;
import io.coppice.server.RemoteServers;
import io.coppice.server.ReplicaLinks;
import io.coppice.server.ServerConfig;
import io.coppice.server.StorageSection;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Carries out {@code coppice local}, once. Confined to one thread. */
public final class LocalRun {
  private static final int BUFFER_BYTES = 1 << 20;

  private final Shell shell;
  private final LocalOptions options;
  private final List<String> settings;

  /**
   * @param settings the statements that set what options say, carried out first
   */
  public LocalRun(Shell shell, LocalOptions options, List<String> settings) {
    this.shell = shell;
    this.options = options;
    this.settings = settings;
  }

  /**
   * Carries it out.
   *
   * @return the exit status
   */
  public int run() throws IOException {
    try {
      return run(serverConfig());
    } catch (EngineException e) {
      return ScriptRunner.failed(shell, e);
    }
  }

  private int run(ServerConfig servers) throws IOException {
    try (Temporary temporary = options.path == null ? new Temporary("coppice-local") : null;
        ReplicaLinks links = has(servers, "zookeeper") ? new ReplicaLinks(servers, 0) : null) {
      Path directory = options.path == null ? temporary.directory() : options.path;
      EngineConfig config =
          EngineConfig.at(directory)
              .withReadOnly(options.readOnly)
              .withStorage(StorageSection.read(servers));
      if (has(servers, "remote_servers") || has(servers, "macros")) {
        config = config.withDistribution(RemoteServers.forClient(servers));
      }
      try (TemporaryObjects objects = new TemporaryObjects(shell, directory);
          Engine engine =
              Engine.open(links == null ? config : config.withReplication(links.replication()))) {
        engine.backups().configure(BackupsSection.read(servers));
        Session session = new Session(engine);
        session.onNote(shell::note);
        ScriptRunner statements =
            new ScriptRunner(
                shell,
                engine,
                session,
                Optional.ofNullable(options.format),
                options.time,
                options.progress);
        for (String setting : settings) {
          session.execute(setting).close();
        }
        if (!options.database.equals("default")) {
          session.execute("USE `" + options.database.replace("`", "\\`") + "`").close();
        }
        int status = rollBack(session, run(engine, session, statements));
        int sent = options.readOnly ? 0 : sendSpools(engine);
        if (temporary != null) {
          objects.dropTables(engine);
        }
        return status == 0 ? sent : status;
      }
    }
  }

  /** Ends a transaction that the statements have left open, and returns the exit status. */
  private int rollBack(Session session, int status) {
    if (session.transaction().isEmpty()) {
      return status;
    }
    session.end();
    String text = "the transaction had no COMMIT, and was rolled back";
    if (status == 0) {
      return ScriptRunner.failed(shell, new EngineException(ErrorCode.INVALID_TRANSACTION, text));
    }
    shell.note(text);
    return status;
  }

  /** Sends what Distributed tables have queued, since the process is about to end. */
  private int sendSpools(Engine engine) {
    int status = 0;
    for (DistributedTable table : engine.distribution().tables()) {
      try {
        if (table.queues().stream()
            .anyMatch(
                queue ->
                    queue.pending().files() > 0 && (options.path == null || !queue.stopped()))) {
          table.flush(Map.of());
        }
      } catch (EngineException e) {
        if (options.path == null) {
          status =
              ScriptRunner.failed(
                  shell,
                  e.within(
                      "rows that Distributed tables have not sent are lost, because without --path the"
                          + " data directory is temporary"));
        } else {
          shell.note("unsent rows stay in the spool: " + e.getMessage());
        }
      }
    }
    return status;
  }

  public static boolean has(ServerConfig config, String key) {
    return config.values().keySet().stream().anyMatch(full -> full.startsWith(key + "/"));
  }

  private ServerConfig serverConfig() throws IOException {
    ReplicaOptions replica = options.replica;
    if (replica.zookeeper == null
        && replica.config == null
        && replica.macros.isEmpty()
        && !replica.s3.given()) {
      return ServerConfig.NONE;
    }
    ServerConfig config = replica.read();
    if (replica.config != null
        && Stream.of("zookeeper", "remote_servers", "backups", "s3", "storage_configuration")
            .noneMatch(key -> has(config, key))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "coppice local uses --config only for replicated and Distributed tables, disks"
              + " and backups, but %s has none of the sections zookeeper, remote_servers,"
              + " storage_configuration, backups and s3; add one or leave the option out",
          replica.config);
    }
    return config;
  }

  private int run(Engine engine, Session session, ScriptRunner statements) throws IOException {
    boolean asked = !options.queries.isEmpty() || !options.files.isEmpty();
    boolean described =
        options.structure != null || options.inputFormat != null || options.file != null;
    boolean stdinIsTable = described && (options.file == null || options.file.equals("-"));
    if (described) {
      session.input(options.table, inputTable());
    }
    InputStream data = stdinIsTable ? InputStream.nullInputStream() : shell.in();
    if (!asked && !stdinIsTable) {
      return shell.inTerminal()
          ? new Interactive(engine, statements.watched()).run()
          : statements.run(DecodedText.read(shell.in(), "stdin"), InputStream.nullInputStream());
    }
    for (String query : options.queries) {
      int status = statements.run(query, data);
      if (status != 0) {
        return status;
      }
    }
    for (Path script : options.files) {
      int status = statements.run(DecodedText.read(script), data);
      if (status != 0) {
        return status;
      }
    }
    return 0;
  }

  private InputTable inputTable() {
    Optional<String> columns = Optional.ofNullable(options.structure);
    if (options.file == null || options.file.equals("-")) {
      DataFormat input =
          DataFormat.inputNamed(options.inputFormat == null ? "TSV" : options.inputFormat);
      return InputTable.once("stdin", input, columns, shell.in());
    }
    DataFormat input =
        options.inputFormat == null
            ? DataFormat.ofFileName(options.file)
            : DataFormat.inputNamed(options.inputFormat);
    return new InputTable(
        options.file,
        input,
        columns,
        () -> {
          Path named = Path.of(options.file);
          if (!Files.exists(named)) {
            throw EngineException.of(
                ErrorCode.FILE_DOESNT_EXIST, "file %s does not exist", options.file);
          }
          return FileCompression.of("auto", options.file)
              .open(new BufferedInputStream(Files.newInputStream(named), BUFFER_BYTES));
        });
  }
}
