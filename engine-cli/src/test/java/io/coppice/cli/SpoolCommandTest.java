package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.fixtures.Golden;
import io.coppice.query.Session;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpoolCommandTest {
  private static final String COLUMNS = "(k UInt64, s String, d Date)";

  @TempDir Path directory;
  private CoppiceServer shard;
  private String address;
  private Path config;

  @BeforeEach
  void startShard() throws IOException {
    shard =
        new CoppiceServer(
            ServerConfig.NONE
                .with("path", directory.resolve("shard"))
                .with("durability", "fast")
                .with("http_port", 0)
                .with("tcp_port", 0));
    int port = shard.nativeAddresses().get(0).getPort();
    address = "127.0.0.1:" + port;
    config =
        Files.writeString(
            directory.resolve("config.yaml"),
            "remote_servers: {c1: {shard: {replica: {host: 127.0.0.1, port: " + port + "}}}}");
    onShard("CREATE DATABASE d");
    onShard("CREATE TABLE d.t " + COLUMNS + " ENGINE = MergeTree ORDER BY k");
  }

  @AfterEach
  void stopShard() {
    shard.close();
  }

  private void onShard(String sql) throws IOException {
    new Session(shard.engine()).execute(sql).close();
  }

  private long rowsOnShard() {
    return shard.engine().table("d.t").rowCount();
  }

  private Path golden(String archive) throws IOException {
    Path target = directory.resolve(archive);
    try (InputStream in = Files.newInputStream(Golden.root().resolve(archive))) {
      Golden.unpackTar(archive.endsWith(".gz") ? new GZIPInputStream(in) : in, target);
    }
    return target;
  }

  private static String ok(Object... arguments) {
    Cli.Result result = Cli.run(arguments);
    assertThat(result.status()).as(result.err()).isZero();
    return result.text();
  }

  private static Cli.Result failed(int status, Object... arguments) {
    Cli.Result result = Cli.run(arguments);
    assertThat(result.status()).as(result.text() + result.err()).isEqualTo(status);
    return result;
  }

  @Test
  void filesOfClickHouseAreListedAndPrinted() throws IOException {
    Path table = golden("spool-26.7/with_settings.tar.gz");
    Path file = table.resolve("shard1_all_replicas/1.bin");
    assertThat(ok("spool", "list", "--files", table))
        .contains(
            "1 file waiting (719 B, since ", "1.bin  719 B  2 rows  INSERT INTO d.t (k, s, d)");
    assertThat(ok("spool", "cat", "--format", "CSVWithNames", file, file))
        .isEqualTo(
            "\"k\",\"s\",\"d\"\n" + "1,\"x\",\"1970-01-01\"\n2,\"y\",\"1970-01-01\"\n".repeat(2));
    assertThat(ok("spool", "cat", "--header", file))
        .contains("for shard 1 of cluster c1", "insert_deduplication_token = tok", "d Date");
    assertThat(ok("spool", "list", golden("spool-26.7/two_shards_full_names.tar.gz")))
        .contains("bob:*@127")
        .doesNotContain("p%25w");
    assertThat(failed(1, "spool", "list", directory.resolve("shard")).err())
        .contains("holds no spool directory");
    assertThat(failed(1, "spool", "cat", config).err()).contains("config.yaml");
  }

  @Test
  void directoryOfADeadClickHouseIsDrained() throws IOException {
    Path modern = golden("spool-26.7/several_blocks.tar.gz");
    assertThat(failed(1, "spool", "send", modern).err()).contains("give --config or --to");
    assertThat(ok("spool", "send", "--config", config, modern))
        .contains("10 files sent, 0 moved to broken/, 0 left");
    assertThat(rowsOnShard()).isEqualTo(1000);

    onShard("CREATE DATABASE g");
    onShard(
        "CREATE TABLE g.loc (id UInt64, s String, t DateTime, n Nullable(Int32), a Array(UInt16))"
            + " ENGINE = MergeTree ORDER BY id");
    Path classic = golden("spool-18.16.1/dist_batch.tar");
    assertThat(ok("spool", "send", "--to", address, classic)).contains("3 files sent");
    assertThat(shard.engine().table("g.loc").parts()).as("the recorded batch").hasSize(1);
    failed(2, "spool", "send", "--to", address, golden("spool-18.16.1/dist_shards.tar"));
  }

  @Test
  @Tag("extended")
  void refusedFileKeepsItsReasonAndCanBeRetried() throws IOException {
    Path table = golden("spool-26.7/with_settings.tar.gz");
    onShard("ALTER TABLE d.t ADD CONSTRAINT big CHECK k > 100");
    assertThat(failed(1, "spool", "send", "--to", address, table).text())
        .contains("0 files sent, 1 moved to broken/");
    assertThat(ok("spool", "list", table)).contains("broken/1.bin", "VIOLATED_CONSTRAINT", "big");

    onShard("ALTER TABLE d.t DROP CONSTRAINT big");
    assertThat(ok("spool", "retry", table.resolve("shard1_all_replicas/broken/1.bin")))
        .contains("1 file queued again");
    ok("spool", "send", "--to", address, table);
    assertThat(rowsOnShard()).isEqualTo(2);
  }

  @Test
  void localSendsItsRowsBeforeItEndsOrSaysWhereTheyAre() throws IOException {
    String insert =
        "CREATE TABLE x "
            + COLUMNS
            + " ENGINE = Distributed(c1, d, %s); INSERT INTO x (k) VALUES (1)";
    ok("local", "--config", config, "-q", insert.formatted("t"));
    assertThat(rowsOnShard()).isEqualTo(1);
    assertThat(failed(60, "local", "--config", config, "-q", insert.formatted("u")).err())
        .contains("are lost");

    Path data = directory.resolve("data");
    assertThat(
            Cli.run("local", "--path", data, "--config", config, "-q", insert.formatted("u")).err())
        .contains("stay in the spool");
    onShard("RENAME TABLE d.t TO d.u");
    try (Engine running = Engine.open(data)) {
      assertThat(running.distribution().tables()).hasSize(1);
      assertThat(failed(1, "spool", "send", "--config", config, data).err())
          .contains("is open for writing");
    }
    ok("spool", "send", "--config", config, data);
    assertThat(shard.engine().table("d.u").rowCount()).isEqualTo(2);
  }
}
