package io.coppice.distributed.link;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteInsert;
import io.coppice.protocol.RemoteResult;
import io.coppice.protocol.WireSettings;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;

/** One INSERT over the native protocol. */
final class NativeConnection implements ShardConnection {
  /** A shard that cannot take these must refuse the rows, and not skip the setting. */
  private static final Set<String> IMPORTANT =
      Set.of(InsertKeys.INSERT_QUORUM.name(), BlockIds.SETTING);

  private final NativeClient client;
  private final Runnable release;
  private Optional<RemoteInsert> insert = Optional.empty();

  /** Guarded by this, so that no abort hits a connection that is back in the pool. */
  private boolean closed;

  @FunctionalInterface
  private interface Exchange {
    void run() throws IOException;
  }

  NativeConnection(NativeClient client, Runnable release) {
    this.client = client;
    this.release = release;
  }

  static EngineException failure(IOException e) {
    return new EngineException(
        e instanceof SocketTimeoutException ? ErrorCode.SOCKET_TIMEOUT : ErrorCode.NETWORK_ERROR,
        e.getMessage() == null ? e.toString() : e.getMessage(),
        e);
  }

  private static void exchange(Exchange exchange) {
    try {
      exchange.run();
    } catch (IOException e) {
      throw failure(e);
    }
  }

  @Override
  public boolean coppice() {
    return client.server().isCoppice();
  }

  @Override
  public String definitions(TableName table) {
    return answer("SELECT toString(sum(cityHash64(create_table_query))) " + related(table));
  }

  /** FROM and WHERE for a table and all that its rows may reach. */
  private static String related(TableName table) {
    return """
        FROM system.tables
        WHERE engine = 'MaterializedView' OR %s OR name LIKE '.inner%%' OR position((
          SELECT arrayStringConcat(groupArray(create_table_query)) FROM system.tables
          WHERE engine IN ('MaterializedView', 'Distributed', 'Buffer')), name) > 0
        """
        .formatted(is(table));
  }

  @Override
  public Optional<ShardTable> describe(TableName table) {
    List<List<String>> rows;
    try {
      rows =
          rows(
              "SELECT name, create_table_query, toString(uuid), if(%s, 'asked', '') %s"
                  .formatted(is(table), related(table)));
    } catch (EngineException e) {
      if (e.code().kind() != ErrorCode.Kind.USAGE) {
        throw e;
      }
      return Optional.of(ShardTable.UNKNOWN); // 18.16 has no UUIDs
    }
    Map<String, OptionalLong> marks = removalMarks();
    List<ShardTable.Defined> all =
        rows.stream()
            .map(
                row ->
                    new ShardTable.Defined(
                        row.get(0),
                        row.get(2),
                        row.get(1),
                        marks.getOrDefault(row.get(2), OptionalLong.empty())))
            .toList();
    return rows.stream()
        .filter(row -> row.get(3).equals("asked"))
        .findFirst()
        .map(
            row ->
                row.get(1).isEmpty()
                    ? ShardTable.UNKNOWN
                    : ShardTable.of(all.get(rows.indexOf(row)), all));
  }

  /** The removal marks by the UUIDs of their tables. ClickHouse and earlier releases have none. */
  private Map<String, OptionalLong> removalMarks() {
    Map<String, OptionalLong> marks = new HashMap<>();
    try {
      if (coppice()) {
        rows("SELECT toString(uuid), toString(mark) FROM system.coppice_removal_marks")
            .forEach(row -> marks.put(row.get(0), OptionalLong.of(Long.parseLong(row.get(1)))));
      }
    } catch (EngineException e) {
      if (e.code().kind() != ErrorCode.Kind.USAGE) {
        throw e;
      }
    }
    return marks;
  }

  /**
   * Release ba281d02, which lacks {@code brokenRows}, never tells. ClickHouse tells only of its
   * views.
   */
  @Override
  public boolean tellsOfStoredRows(TableName table) {
    String query =
        coppice()
            ? "system.table_functions WHERE name = 'brokenRows'"
            : "system.tables WHERE engine != 'Distributed' AND " + is(table);
    return answer("SELECT toString(count()) FROM " + query).equals("1");
  }

  private static String is(TableName table) {
    return "database = %s AND name = %s"
        .formatted(
            table.database().map(Identifiers::quoteString).orElse("currentDatabase()"),
            Identifiers.quoteString(table.table()));
  }

  private String answer(String query) {
    return rows(query).stream().map(row -> row.get(0)).collect(Collectors.joining());
  }

  private List<List<String>> rows(String query) {
    List<List<String>> rows = new ArrayList<>();
    try (RemoteResult result = client.query(QueryPacket.of(query))) {
      for (Optional<VectorSchemaRoot> next = result.next();
          next.isPresent();
          next = result.next()) {
        try (VectorSchemaRoot block = next.get()) {
          IntStream.range(0, block.getRowCount())
              .forEach(
                  row ->
                      rows.add(
                          block.getFieldVectors().stream()
                              .map(column -> String.valueOf(column.getObject(row)))
                              .toList()));
        }
      }
    } catch (IOException e) {
      throw failure(e);
    }
    return rows;
  }

  @Override
  public List<Column> begin(Request request) {
    QueryPacket query =
        QueryPacket.of(request.query())
            .withCompression(true)
            .withClient(ClientInfo.secondary(request.user(), "", (int) request.depth()))
            .withSettings(new WireSettings(request.settings(), IMPORTANT));
    exchange(() -> insert = Optional.of(client.insert(query)));
    return insert.orElseThrow().header().getFields().stream()
        .map(field -> new Column(field.getName(), field.getMetadata().get(ArrowMapping.TYPE_KEY)))
        .toList();
  }

  @Override
  public boolean acceptsFrames(long revision) {
    return revision == client.revision();
  }

  @Override
  public void write(Frames frames) throws IOException {
    frames.writeTo(
        new FrameSink() {
          private boolean begun;

          @Override
          public void accept(ByteBuffer frame) {
            RemoteInsert to = insert.orElseThrow();
            exchange(begun ? () -> to.continueFrames(frame) : () -> to.writeFrames(frame));
            begun = true;
          }
        });
  }

  @Override
  public void write(VectorSchemaRoot block) {
    exchange(() -> insert.orElseThrow().write(block));
  }

  @Override
  public void finish() {
    exchange(insert.orElseThrow()::finish);
  }

  @Override
  public synchronized void abort() {
    if (!closed) {
      client.abort();
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    try {
      insert.ifPresent(RemoteInsert::close);
    } finally {
      release.run();
    }
  }
}
