package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class ChangedFileTest {
  @TempDir Path directory;

  @Test
  void aServerProcessFollowsItsFileAndKeepsItsOptions() throws Exception {
    ServerProcess server = new ServerProcess(directory, "a");
    try {
      server.start("http_port: 1");
      Files.writeString(
          directory.resolve("a.yaml"),
          """
          http_port: 2
          durability: fast
          remote_servers: {c: {shard: {replica: {host: 127.0.0.1, port: %s}}}}
          """
              .formatted(server.tcpPort));
      ServerProcess.eventually(() -> server.sql("SELECT * FROM cluster(c, system.one)"));
      assertThat(server.sql("SYSTEM RELOAD CONFIG")).isEqualTo("durability\tneeds a restart");
      assertThat(Files.readString(directory.resolve("a.log")))
          .contains("changed: remote_servers/c/", "need a restart: durability");
    } finally {
      server.kill();
    }
  }
}
