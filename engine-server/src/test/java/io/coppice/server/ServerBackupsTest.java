package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the clients of a server may do with backups. */
class ServerBackupsTest {
  @TempDir Path directory;

  private CoppiceServer server;
  private Client client;

  @BeforeEach
  void start() throws IOException {
    server =
        new CoppiceServer(
            ServerConfig.NONE
                .with("path", directory.resolve("data"))
                .with("http_port", 0)
                .with("backups/allowed_path", Files.createDirectory(directory.resolve("backups")))
                .with("s3/own/endpoint", "http://127.0.0.1:1/bucket/own"));
    client = new Client(server.addresses().get(0));
    client.sql("CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(9)");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private void refused(ErrorCode code, String statement, String... parameters) {
    assertThatThrownBy(() -> client.sql(statement, parameters))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void clientsReachOnlyTheConfiguredDestinations() throws IOException {
    client.sql("BACKUP TABLE t TO File('monday')");
    client.sql("RESTORE TABLE t AS u FROM File('" + directory + "/backups/monday')");
    assertThat(client.sql("SELECT count() FROM u")).isEqualTo("9\n");

    Path outside = Files.createDirectory(directory.resolve("backups-outside"));
    Files.createSymbolicLink(directory.resolve("backups/link"), outside);
    for (String location :
        List.of(
            "File('../data/x')",
            "File('link/x')",
            "File('link/x.tar')",
            "File('.')",
            "File('" + outside + "/x')",
            "S3('http://127.0.0.1:1/bucket/owner')")) {
      refused(ErrorCode.DATABASE_ACCESS_DENIED, "BACKUP TABLE t TO " + location);
      refused(ErrorCode.DATABASE_ACCESS_DENIED, "RESTORE TABLE t FROM " + location);
      refused(
          ErrorCode.DATABASE_ACCESS_DENIED,
          "BACKUP TABLE t TO File('x') SETTINGS base_backup = " + location);
    }
    refused(ErrorCode.BAD_ARGUMENTS, "BACKUP TABLE t TO S3('http://127.0.0.1:1/bucket/own/../x')");
    refused(ErrorCode.READONLY, "BACKUP TABLE t TO File('x')", "readonly=2");
    assertThat(outside).isEmptyDirectory();
  }

  @Test
  @Tag("extended")
  void aManifestCannotLeadOutsideTheConfiguredDestinations() {
    BackupLocation outside = BackupLocation.file(directory.resolve("outside").toString());
    server.engine().backups().run(Backup.to(outside, Backup.all()));
    server
        .engine()
        .backups()
        .run(Backup.to(BackupLocation.file("inside"), Backup.all()).withBase(outside));

    refused(ErrorCode.BACKUP_NOT_FOUND, "RESTORE TABLE t AS u FROM File('inside')");
  }

  @Test
  void anAsyncBackupIsKilledAsAQuery() {
    assertThat(
            client.sql(
                "BACKUP ALL TO File('slow') SETTINGS id = 'slow' ASYNC", "max_backup_bandwidth=1"))
        .isEqualTo("slow\tCREATING_BACKUP\n");
    String queryId = client.sql("SELECT query_id FROM system.backups").strip();

    client.sql("KILL QUERY WHERE query_id = '" + queryId + "' SYNC");

    assertThat(client.sql("SELECT status, error LIKE '%was killed%' FROM system.backups"))
        .isEqualTo("BACKUP_CANCELLED\t1\n");
  }

  @Test
  void keysAreInNoSystemTable() {
    for (String more : List.of("", " ASYNC")) {
      refused(
          ErrorCode.DATABASE_ACCESS_DENIED,
          "BACKUP ALL TO S3('http://127.0.0.1:1/bucket/x', 'made-up', 'sesame')" + more);
    }

    assertThat(
            client.sql("SELECT * FROM system.query_log")
                + client.sql("SELECT * FROM system.errors"))
        .contains("bucket/x")
        .doesNotContain("sesame");
  }
}
