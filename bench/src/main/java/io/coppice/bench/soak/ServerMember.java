package io.coppice.bench.soak;

import io.coppice.bench.ServerProcess;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A server with one replica of each table. */
final class ServerMember extends Member {
  private final Path config;
  private final String jvmOptions;

  ServerMember(Path directory, String keeper, String jvmOptions) throws IOException {
    super(directory);
    this.jvmOptions = jvmOptions;
    String yaml =
        """
        zookeeper: {hosts: '%s', session_timeout_ms: 10000}
        interserver_http_host: 127.0.0.1
        interserver_http_port: %s
        macros: {replica: '%s'}
        backups: {allowed_path: '%s'}
        """
            .formatted(keeper, FreePorts.next(), name(), backups());
    config = Files.writeString(directory.resolve("server.yaml"), yaml);
  }

  @Override
  void start() throws IOException, InterruptedException {
    ServerProcess server = new ServerProcess(data(), Optional.of(config), jvmOptions);
    started(server.handle(), server.address());
  }

  @Override
  String run(List<String> statements) throws IOException {
    String parameters =
        "wait_end_of_query=1" + (statements.size() == 1 ? "" : "&session_id=" + UUID.randomUUID());
    String answer = post(parameters, statements.get(0));
    for (String statement : statements.subList(1, statements.size())) {
      answer = post(parameters + "&session_check=1", statement);
    }
    return answer;
  }
}
