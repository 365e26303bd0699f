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

/** Materialized views and temporary tables over HTTP and the native protocol. */
class ServerViewsTest {
  @TempDir Path directory;

  @Test
  void insertsFeedViewsAndTemporaryTablesEndWithTheirSessions() throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "");
        BufferAllocator allocator = new RootAllocator()) {
      Client http = new Client(server.addresses().get(0));
      http.sql("CREATE TABLE t (n UInt8) ENGINE = MergeTree ORDER BY n");
      http.sql(
          "CREATE MATERIALIZED VIEW total ENGINE = MergeTree ORDER BY n AS SELECT sum(n) AS n FROM t");
      http.sql("INSERT INTO t FORMAT CSV\n1\n2\n");
      http.sql("CREATE TEMPORARY TABLE own AS SELECT 4", "session_id=s");
      http.sql("CREATE TEMPORARY TABLE forgotten AS SELECT 4");
      NativeSql.refused(ErrorCode.UNKNOWN_TABLE, () -> http.sql("SELECT * FROM own"));
      http.sql("INSERT INTO t SELECT * FROM own", "session_id=s", "close_session=1");

      Endpoint endpoint = Endpoint.of("127.0.0.1", NativeSql.port(server));
      try (NativeClient client = NativeClient.connect(endpoint, Timeouts.DEFAULT, allocator)) {
        NativeSql.text(
            client.query(QueryPacket.of("CREATE TEMPORARY TABLE own AS SELECT 8 AS n")), allocator);
        try (VectorSchemaRoot block = NativeSql.block(client, "SELECT n FROM own");
            RemoteInsert insert = client.insert(QueryPacket.of("INSERT INTO t VALUES"))) {
          insert.write(block);
          insert.finish();
        }
      }

      assertThat(http.sql("SELECT n FROM total ORDER BY n").lines()).containsExactly("3", "4", "8");
      Shard.eventually(() -> assertThat(server.engine().allocator().getAllocatedMemory()).isZero());
    }
  }
}
