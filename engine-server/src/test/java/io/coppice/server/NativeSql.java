package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteResult;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.function.Executable;

/** Statements over the native protocol, with results as TabSeparated text. */
final class NativeSql {
  private NativeSql() {}

  static int port(CoppiceServer server) {
    return server.nativeAddresses().get(0).getPort();
  }

  /** A server on free ports, with a configuration in YAML. */
  static CoppiceServer start(Path directory, String yaml) throws IOException {
    Path file = Files.createDirectories(directory).resolve("config.yaml");
    return new CoppiceServer(
        ServerConfig.read(Files.writeString(file, yaml))
            .with("path", directory.resolve("data"))
            .with("durability", "fast")
            .with("http_port", 0)
            .with("tcp_port", 0));
  }

  /** Reads a result to its end and closes it. */
  static String text(RemoteResult result, BufferAllocator allocator) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (result) {
      for (var next = result.next(); next.isPresent(); next = result.next()) {
        try (VectorSchemaRoot block = next.get();
            BatchWriter writer =
                BatchWriter.open(
                    DataFormat.named("TSV"), out, block.getSchema(), ZoneOffset.UTC, allocator)) {
          writer.write(block);
        }
      }
    }
    return out.toString(StandardCharsets.UTF_8);
  }

  /** The one block of a query; the caller closes it. */
  static VectorSchemaRoot block(NativeClient client, String sql) throws IOException {
    try (RemoteResult result = client.query(QueryPacket.of(sql))) {
      VectorSchemaRoot block = result.next().orElseThrow();
      assertThat(result.next()).isEmpty();
      return block;
    }
  }

  static void refused(ErrorCode code, Executable call) {
    assertThatThrownBy(call::execute)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }
}
