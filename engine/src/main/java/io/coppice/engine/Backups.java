package io.coppice.engine;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.BackupOperation;
import io.coppice.backup.BackupState;
import io.coppice.backup.run.Operations;
import io.coppice.backup.run.Request;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.engine.backup.EngineBackupHost;
import io.coppice.engine.backup.UnfinishedRestores;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * BACKUP and RESTORE of an engine's tables, or of a cluster's. {@code docs/operations/backups.md}
 * describes the statements and their settings.
 *
 * <pre>{@code
 * BackupLocation monday = BackupLocation.file("backups/monday");
 * engine.backups().run(Backup.to(monday, Backup.database("shop")));
 * other.backups().run(Backup.restoreFrom(monday, Backup.all()));
 * }</pre>
 *
 * <p>Thread-safe. Closing the engine cancels what runs.
 */
public final class Backups {
  private static final String DISK = "backup";

  private final EngineBackupHost host;
  private final Operations operations;
  private volatile BackupConfig config = BackupConfig.DEFAULT;

  Backups(EngineBackupHost host) {
    this.host = host;
    this.operations = new Operations(host);
  }

  /** Sets the destinations and limits of later operations. */
  public void configure(BackupConfig other) {
    config = other;
  }

  /** The destinations and limits. */
  public BackupConfig config() {
    return config;
  }

  /**
   * Runs a statement to its end, in the calling thread. A name without a database is in {@code
   * default}.
   *
   * @throws EngineException with ClickHouse's code. The same statement can then be run again, and
   *     resumes the work
   */
  public BackupState run(Backup statement) {
    return run(embedded(statement, Optional.empty(), Cancellation.current()));
  }

  /** As {@link #run(Backup)}, on all hosts of a cluster. Each needs a DDL worker. */
  public BackupState runOnCluster(String cluster, Backup statement) {
    return run(embedded(statement, Optional.of(cluster), Cancellation.current()));
  }

  /** Starts a statement in the background. Only errors in the statement itself are thrown. */
  public BackupOperation start(Backup statement) {
    return start(embedded(statement, Optional.empty(), new Cancellation()), state -> {});
  }

  /** As {@link #start(Backup)}, on all hosts of a cluster. */
  public BackupOperation startOnCluster(String cluster, Backup statement) {
    return start(embedded(statement, Optional.of(cluster), new Cancellation()), state -> {});
  }

  /** The last thousand operations that were started here, oldest first. */
  public List<BackupState> list() {
    return operations.list();
  }

  /** The restores that are neither finished nor abandoned. */
  @Internal
  public UnfinishedRestores unfinishedRestores() {
    return host.unfinishedRestores();
  }

  private static Request embedded(Backup statement, Optional<String> cluster, Cancellation stop) {
    return new Request(statement.in(Catalog.DEFAULT_DATABASE), cluster, false, "", "default", stop);
  }

  /** Runs a client's statement. */
  @Internal
  public BackupState run(Request request) {
    return operations.run(request, config);
  }

  /** Starts a client's statement. */
  @Internal
  public BackupOperation start(Request request, Consumer<BackupState> atEnd) {
    return operations.start(request, config, atEnd);
  }

  /** Takes part in the operation that a DDL entry announces. */
  @Internal
  public void join(Backup announced, boolean restricted) {
    operations.join(announced, restricted, config);
  }

  /** Backs up or restores one table, with the root of a disk as the location. */
  UUID runOnDisk(
      boolean restore, TableName name, TableName as, Disk disk, String setting, int value) {
    Backup statement =
        new Backup(
            restore,
            List.of(new Backup.OfTable(name, Optional.of(as), List.of())),
            BackupLocation.disk(DISK, ""),
            Optional.empty(),
            Map.of(setting, Literal.IntegerLiteral.of(value)),
            false,
            Optional.empty());
    return UUID.fromString(
        operations
            .run(
                embedded(statement, Optional.empty(), Cancellation.current()),
                config.withDestinations(config.destinations().withDisk(DISK, disk)))
            .id());
  }

  void close() {
    operations.stop();
    host.close();
  }
}
