package io.coppice.server.tcp;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.protocol.BlockChannel;
import io.coppice.protocol.Revision;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** The lines about one statement that {@code send_logs_level} asks for. For one thread. */
final class ClientLog {
  /** The priorities of lines. A level takes those up to its own. */
  static final int ERROR = 3;

  static final int INFORMATION = 6;
  static final int DEBUG = 7;

  private static final Schema COLUMNS =
      new Schema(
          List.of(
              ArrowMapping.field("event_time", new DataType.DateTimeType(Optional.empty())),
              ArrowMapping.field("event_time_microseconds", PlainType.UINT32),
              ArrowMapping.field("host_name", PlainType.STRING),
              ArrowMapping.field("query_id", PlainType.STRING),
              ArrowMapping.field("thread_id", PlainType.UINT64),
              ArrowMapping.field("priority", PlainType.INT8),
              ArrowMapping.field("source", PlainType.STRING),
              ArrowMapping.field("text", PlainType.STRING)));

  private final ClientConnection.Client client;
  private final BlockChannel blocks;
  private final String queryId;
  private final int level;

  /** Older clients expect other columns, so they get no line. */
  ClientLog(ClientConnection.Client client, BlockChannel blocks, String queryId, String level) {
    this.client = client;
    this.blocks = blocks;
    this.queryId = queryId;
    this.level =
        client.revision() < Revision.SETTINGS_AS_STRINGS
            ? 0
            : switch (level) {
              case "none", "fatal" -> 0;
              case "error", "warning" -> ERROR;
              case "information" -> INFORMATION;
              default -> DEBUG;
            };
  }

  /** Writes a line if the level takes it. Only then is its text computed. */
  void write(int priority, String source, Supplier<String> text) throws IOException {
    if (priority > level) {
      return;
    }
    long millis = client.admission().engine().config().time().wallMillis();
    RowBuffer line = new RowBuffer(COLUMNS, ZoneOffset.UTC);
    line.add(Instant.ofEpochSecond(millis / 1000))
        .add(millis % 1000 * 1000)
        .add("")
        .add(queryId)
        .add(Thread.currentThread().getId())
        .add(priority)
        .add(source)
        .add(text.get())
        .endRow();
    try (VectorSchemaRoot batch = line.toBatch(client.allocator())) {
      blocks.writeLog(batch);
    }
  }
}
