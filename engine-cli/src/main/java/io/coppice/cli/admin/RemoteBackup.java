package io.coppice.cli.admin;

import io.coppice.backup.BackupState;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.OnCluster;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Runs a BACKUP or RESTORE on a server through HTTP, and follows it in {@code system.backups}. */
record RemoteBackup(URI url, String user) {
  private static final Duration REFRESH = Duration.ofMillis(200);

  /** Gets the bytes that are done, and their total once it is known. */
  interface Listener {
    void progress(long doneBytes, long totalBytes);
  }

  /** Waits for the operation, which continues on the server if this process ends. */
  BackupState.Totals run(Backup statement, Optional<String> cluster, Listener listener)
      throws IOException {
    String id =
        statement.settings().get("id") instanceof Literal.StringLiteral given
            ? given.value()
            : UUID.randomUUID().toString();
    Literal quoted = new Literal.StringLiteral(id);
    Backup async =
        statement.withSetting("id", quoted).withSetting("async", Literal.IntegerLiteral.of(1));
    RemoteServer server = new RemoteServer(url, user);
    server.send(
        "", cluster.isPresent() ? new OnCluster(cluster.get(), async).text() : async.text());
    String query =
        "SELECT status, bytes_read, num_files, total_size, num_entries, uncompressed_size, compressed_size, error FROM system.backups WHERE id = "
            + quoted.text()
            + " FORMAT TSVRaw";
    while (true) {
      String[] row = server.send("", query).split("\t", 8);
      if (row.length < 8) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "the server has restarted, and no longer knows operation %s; check whether the"
                + " backup or restore is complete, and run it again if not",
            id);
      }
      long[] numbers = Stream.of(row).skip(1).limit(6).mapToLong(Long::parseLong).toArray();
      listener.progress(numbers[0], statement.restore() ? numbers[2] : numbers[4]);
      boolean succeeded = row[0].equals("BACKUP_CREATED") || row[0].equals("RESTORED");
      if (!row[7].isBlank() && !succeeded) {
        throw RemoteServer.error(row[7]);
      }
      if (succeeded) {
        if (!row[7].isBlank()) {
          System.getLogger(RemoteBackup.class.getName())
              .log(System.Logger.Level.WARNING, row[7].strip());
        }
        return new BackupState.Totals(numbers[1], numbers[2], numbers[3], numbers[4], numbers[5]);
      }
      TimeSource.system().pause(REFRESH);
    }
  }
}
