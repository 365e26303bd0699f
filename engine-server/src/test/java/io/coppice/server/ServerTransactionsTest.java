package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerTransactionsTest {
  @Test
  void aTransactionBelongsToItsSessionInBothProtocols(@TempDir Path directory) throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "");
        BufferAllocator allocator = new RootAllocator();
        NativeClient client =
            NativeClient.connect(
                Endpoint.of("127.0.0.1", NativeSql.port(server)), Timeouts.DEFAULT, allocator)) {
      Client http = new Client(server.addresses().get(0));
      String sum = "SELECT sum(n) FROM t";
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      NativeSql.refused(ErrorCode.INVALID_TRANSACTION, () -> http.sql("BEGIN"));
      http.sql("BEGIN", "session_id=s");
      http.sql("INSERT INTO t VALUES (2)", "session_id=s");
      NativeSql.text(client.query(QueryPacket.of("BEGIN TRANSACTION")), allocator);
      NativeSql.text(client.query(QueryPacket.of("INSERT INTO t SELECT 4")), allocator);
      assertThat(http.sql(sum).strip()).isEqualTo("1");
      NativeSql.text(client.query(QueryPacket.of("COMMIT")), allocator);
      assertThat(http.sql(sum, "session_id=s", "close_session=1").strip()).isEqualTo("3");
      assertThat(http.sql(sum).strip()).isEqualTo("5");
      assertThat(http.sql("SELECT * FROM system.transactions")).isEmpty();
    }
  }

  @Test
  void anExpiredSessionNeitherCommitsNorLocksItsUserOut(@TempDir Path directory)
      throws IOException {
    try (CoppiceServer server =
        NativeSql.start(
            directory,
            "{users: {default: {password: '', profile: one}}, profiles: {one: {max_sessions_for_user: 1}}}")) {
      Client http = new Client(server.addresses().get(0));
      String[] expiring = {"session_id=s", "session_timeout=0"};
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      http.sql("BEGIN", expiring);
      NativeSql.refused(
          ErrorCode.INVALID_TRANSACTION, () -> http.sql("TRUNCATE TABLE t", expiring));
      assertThat(http.sql("SELECT n FROM t").strip()).isEqualTo("1");
      http.sql("ROLLBACK", expiring);
    }
  }
}
