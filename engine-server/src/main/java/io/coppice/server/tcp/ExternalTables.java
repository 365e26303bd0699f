package io.coppice.server.tcp;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.protocol.BlockChannel;
import io.coppice.protocol.ClientPacket;
import io.coppice.protocol.Connection;
import io.coppice.query.InputTable;
import io.coppice.query.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The tables and scalars that a client sends behind a Query packet, for that statement alone. They
 * are held in memory, within the server's limit. The owner closes it.
 */
final class ExternalTables implements AutoCloseable {
  private static final int MAX_BLOCKS = 100_000;

  private final Map<String, List<VectorSchemaRoot>> tables = new LinkedHashMap<>();

  /** Reads them, up to the empty block that ends them. */
  void receive(Connection connection, BlockChannel blocks) throws IOException {
    for (int count = 0; count < MAX_BLOCKS; count++) {
      ClientPacket packet = ClientPacket.of(connection.reader().varUInt());
      if (packet != ClientPacket.DATA && packet != ClientPacket.SCALAR) {
        throw NativeQuery.unexpected(
            packet, "where the external tables of its query were expected");
      }
      String name = connection.reader().name();
      VectorSchemaRoot block = blocks.read();
      if (block.getFieldVectors().isEmpty()) {
        return;
      }
      String table =
          packet == ClientPacket.SCALAR
              ? InputTable.scalarName(name)
              : name.isEmpty() ? "_data" : name;
      tables.computeIfAbsent(table, key -> new ArrayList<>()).add(block);
    }
    throw EngineException.of(
        ErrorCode.TOO_MANY_ROWS_OR_BYTES,
        "the external tables of the query have more than %s blocks; send larger blocks,"
            + " or insert the rows into a table",
        MAX_BLOCKS);
  }

  void addTo(Session session) {
    tables.forEach((name, blocks) -> session.input(name, InputTable.of(name, blocks)));
  }

  @Override
  public void close() {
    tables.values().forEach(blocks -> blocks.forEach(VectorSchemaRoot::close));
    tables.clear();
  }
}
