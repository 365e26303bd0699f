package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteInsert;
import io.coppice.protocol.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerProducersTest {
  @Test
  void aProducerContinuesOverHttpAndTheNativeProtocol(@TempDir Path directory) throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "");
        BufferAllocator allocator = new RootAllocator()) {
      Client http = new Client(server.addresses().get(0));
      http.sql("CREATE TABLE t (n UInt64) ENGINE = MergeTree ORDER BY n");
      String csv = "INSERT INTO t FORMAT CSV\n0\n1\n2\n";
      http.sql(csv, "coppice_producer=p", "coppice_producer_sequence=0");

      Endpoint endpoint = Endpoint.of("127.0.0.1", NativeSql.port(server));
      QueryPacket overlapping =
          QueryPacket.of(
              "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_epoch = 1, coppice_producer_sequence = 1 VALUES");
      try (NativeClient client = NativeClient.connect(endpoint, Timeouts.DEFAULT, allocator);
          VectorSchemaRoot block =
              NativeSql.block(client, "SELECT number AS n FROM numbers(1, 4)");
          RemoteInsert insert = client.insert(overlapping)) {
        insert.write(block);
        insert.finish();
      }

      NativeSql.refused(
          ErrorCode.INVALID_TRANSACTION,
          () -> http.sql(csv, "coppice_producer=p", "coppice_producer_sequence=5"));
      assertThat(http.sql("SELECT n FROM t ORDER BY n").lines())
          .containsExactly("0", "1", "2", "3", "4");
      assertThat(http.sql("SELECT epoch, next_sequence FROM system.coppice_producers").lines())
          .containsExactly("1\t5");

      http.sql("SET coppice_producer = 'q', coppice_producer_sequence = 0", "session_id=s");
      http.sql("INSERT INTO t VALUES (5)", "session_id=s");
      NativeSql.refused(
          ErrorCode.BAD_ARGUMENTS, () -> http.sql("INSERT INTO t VALUES (6)", "session_id=s"));
    }
  }
}
