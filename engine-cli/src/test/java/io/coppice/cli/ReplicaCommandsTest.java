package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that are replicas, beside a server that they reach by its ports. */
@Tag("extended")
class ReplicaCommandsTest {
  @TempDir Path place;

  @Test
  @Tag("slow")
  void aLoadReachesTheServerOnceAndALocalReplicaClonesIt() throws IOException {
    String create =
        "CREATE TABLE t (x Int8, v UInt8 DEFAULT 3, INDEX i v TYPE minmax) ENGINE = ReplicatedReplacingMergeTree('/t', '{replica}', v) PARTITION BY x % 2 ORDER BY x";
    Path rows = Files.writeString(place.resolve("rows.jsonl"), "{\"x\":1}\n{\"x\":2}\n");
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(place.resolve("zookeeper"));
        CoppiceServer server =
            new CoppiceServer(
                ServerConfig.NONE
                    .with("path", place.resolve("a"))
                    .with("zookeeper/hosts", zookeeper.settings().hosts())
                    .with("macros/replica", "a")
                    .with("http_port", 0)
                    .with("interserver_http_port", 0))) {
      String hosts = "--zookeeper=" + zookeeper.settings().hosts();
      assertThat(Cli.run("load", hosts, "--table-path=/t", rows).err()).contains("UNKNOWN_TABLE");
      server.engine().createTable(create);
      assertThat(Cli.run("load", hosts, "--table-path=/t", "--replica=a", rows).err())
          .contains("REPLICA_ALREADY_EXISTS");
      assertThat(Cli.run("load", hosts, "--table-path=/t", "--setting=insert_quorum=0", rows).err())
          .contains("the loader sets insert_quorum itself");
      assertThat(
              Cli.run(
                      "load",
                      hosts,
                      "--table-path=/t",
                      "--setting=max_partitions_per_insert_block=1",
                      rows)
                  .err())
          .contains("at most 1 are allowed");
      assertThat(Cli.run("load", hosts, "--table-path=/t", rows, place.resolve("none.csv")).err())
          .contains("none.csv is not a readable file", "nothing was loaded");
      Path empty = Files.createFile(place.resolve("empty.csv"));
      assertThat(Cli.run("load", hosts, "--table-path=/t", empty).text())
          .contains("0 rows in 0 parts");
      Path cut = Files.write(place.resolve("cut.csv.gz"), new byte[] {31, -117, 8});
      assertThat(Cli.run("load", hosts, "--table-path=/t", cut).err())
          .contains("cut.csv.gz is cut");
      assertThat(Cli.run("load", hosts, "--table-path=/t", rows).text())
          .contains("2 rows in 2 parts, 0 rows already loaded");
      assertThat(Cli.run("load", hosts, "--table-path=/t", rows).text())
          .contains("0 rows in 0 parts, 2 rows already loaded");
      assertThat(
              Cli.run("load", hosts, "--table-path=/t", "--setting=insert_deduplicate=0", rows)
                  .text())
          .contains("2 rows in 2 parts");
      Process piped =
          Cli.process(place, "load", hosts, "--table-path=/t", "--format=JSONEachRow", "/dev/stdin")
              .redirectErrorStream(true)
              .start();
      try (OutputStream pipe = piped.getOutputStream()) {
        Files.copy(rows, pipe);
      }
      assertThat(piped.inputReader().lines())
          .anyMatch(line -> line.endsWith("2 rows already loaded"));
      assertThat(
              Cli.run(
                      "local",
                      hosts,
                      "--macro=replica=b",
                      "--path",
                      place.resolve("b"),
                      "-q",
                      create + "; SYSTEM SYNC REPLICA t; SELECT sum(v) FROM t FINAL")
                  .lines())
          .containsExactly("6");
      assertThat(
              Cli.run(
                      "server",
                      "--path",
                      place.resolve("c"),
                      "--http-port",
                      server.addresses().get(0).getPort())
                  .err())
          .contains("no other program uses the port");
    }
  }

  @Test
  void aServerThatIsTerminatedWritesWhatWaits() throws Exception {
    Path data = place.resolve("data");
    Cli.run("local", "--path", data, "-q", "CREATE TABLE t (x Int8) ENGINE = MergeTree ORDER BY x");
    Path config =
        Files.writeString(place.resolve("config.yaml"), "{http_port: 0, shutdown_timeout: 600}");
    Process server =
        Cli.process(place, "server", "--path=" + data, "--config=" + config)
            .redirectError(place.resolve("log").toFile())
            .start();
    try {
      URI waiting =
          URI.create(
              server.inputReader().readLine().replaceAll(".* ", "")
                  + "?async_insert=1&wait_for_async_insert=0&async_insert_use_adaptive_busy_timeout=0&async_insert_busy_timeout_ms=86400000");
      HttpRequest insert =
          HttpRequest.newBuilder(waiting)
              .POST(HttpRequest.BodyPublishers.ofString("INSERT INTO t VALUES (7)"))
              .build();
      assertThat(
              HttpClient.newHttpClient().send(insert, HttpResponse.BodyHandlers.ofString()).body())
          .isEmpty();
      server.destroy();
      assertThat(server.waitFor()).as("that of SIGTERM").isEqualTo(143);
    } finally {
      server.destroyForcibly();
    }
    assertThat(Cli.run("local", "--path", data, "-q", "SELECT x FROM t").lines())
        .containsExactly("7");
  }

  @Test
  @Tag("slow")
  void theTemporaryDirectoryOfAKilledProcessIsDeletedAndThatOfALivingOneIsNot() throws Exception {
    Path temporary = Files.createDirectory(place.resolve("tmp"));
    Path stranger = Files.createDirectory(temporary.resolve("coppice-local-notes"));
    ProcessBuilder quick = Cli.process(temporary, "local", "-q", "SELECT 1");
    Process reading =
        Cli.process(
                temporary,
                "local",
                "-q",
                "SELECT 1; SELECT * FROM table",
                "--structure=x Int8",
                "--input-format=TSV")
            .start();
    try {
      assertThat(reading.inputReader().readLine()).isEqualTo("1");
      assertThat(quick.start().waitFor()).isZero();
      assertThat(temporary.toFile().list((any, name) -> name.startsWith("coppice-local")))
          .hasSize(2);
    } finally {
      reading.destroyForcibly().waitFor();
    }
    assertThat(quick.start().waitFor()).isZero();
    assertThat(temporary.toFile().list((any, name) -> name.startsWith("coppice-local")))
        .containsExactly(stranger.getFileName().toString());
  }
}
