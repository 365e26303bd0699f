package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.link.ShardTable;
import io.coppice.language.statement.TableName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A server with one table whose first column is a number, and a model of its deduplication. */
final class FakeShard {
  enum Kind {
    /** Never deduplicates. */
    PLAIN,
    /** Drops an INSERT that has the token, or else exactly the rows, of an earlier one. */
    CLICKHOUSE_REPLICATED,
    /** Drops each block whose id it knows. */
    COPPICE_REPLICATED
  }

  final List<Long> rows = new ArrayList<>();

  /** The rows of every INSERT that was completed by its sender, whatever became of it. */
  final List<List<Long>> attempts = new ArrayList<>();

  final List<ShardConnection.Request> requests = new ArrayList<>();

  /** The errors for the next INSERTs. */
  final Deque<ErrorCode> refusals = new ArrayDeque<>();

  Function<List<Long>, Optional<ErrorCode>> judge = inserted -> Optional.empty();
  List<ShardConnection.Column> columns = List.of(new ShardConnection.Column("k", "Int64"));
  ErrorCode refusalOfLarge = ErrorCode.TOO_MANY_ROWS_OR_BYTES;
  String definitions = "";
  String refusalText = "";
  boolean down;
  int repliesToLose;
  int connections;

  private final Kind kind;
  private final Set<Object> ids = new HashSet<>();

  FakeShard(Kind kind) {
    this.kind = kind;
  }

  ShardConnection connect() {
    connections++;
    if (down) {
      throw new EngineException(ErrorCode.NETWORK_ERROR, "connection refused");
    }
    return new Connection();
  }

  private final class Connection implements ShardConnection {
    private final List<List<Long>> blocks = new ArrayList<>();
    private Request request;

    @Override
    public boolean coppice() {
      return kind != Kind.CLICKHOUSE_REPLICATED;
    }

    @Override
    public String definitions(TableName table) {
      return definitions;
    }

    @Override
    public Optional<ShardTable> describe(TableName table) {
      return Optional.of(new ShardTable("1", false, OptionalLong.of(0)));
    }

    @Override
    public List<Column> begin(Request given) {
      request = given;
      requests.add(given);
      if (kind == Kind.COPPICE_REPLICATED
          && BlockIds.NONE.equals(given.settings().get(BlockIds.SETTING))) {
        throw new EngineException(refusalOfLarge, "the blocks need ids");
      }
      return columns;
    }

    @Override
    public void write(VectorSchemaRoot block) {
      FieldVector keys = block.getVector(0);
      List<Long> values = new ArrayList<>();
      for (int row = 0; row < block.getRowCount(); row++) {
        values.add(((Number) keys.getObject(row)).longValue());
      }
      blocks.add(values);
    }

    @Override
    public void finish() {
      List<Long> all = blocks.stream().flatMap(List::stream).toList();
      attempts.add(all);
      Optional<ErrorCode> refusal = Optional.ofNullable(refusals.poll()).or(() -> judge.apply(all));
      if (refusal.isPresent()) {
        throw new EngineException(refusal.get(), "refused with " + refusal.get() + refusalText);
      }
      String blockIds = request.settings().get(BlockIds.SETTING);
      String token = request.settings().get(RemoteSettings.TOKEN);
      if (kind == Kind.COPPICE_REPLICATED && blockIds != null) {
        for (int i = 0; i < blocks.size(); i++) {
          Optional<String> id = BlockIds.parse(blockIds).token(i);
          if (ids.add(id.isPresent() ? id.get() : blocks.get(i))) {
            rows.addAll(blocks.get(i));
          }
        }
      } else if (kind != Kind.CLICKHOUSE_REPLICATED || ids.add(token == null ? all : token)) {
        rows.addAll(all);
      }
      if (repliesToLose > 0) {
        repliesToLose--;
        throw new EngineException(ErrorCode.NETWORK_ERROR, "connection reset");
      }
    }

    @Override
    public void close() {}
  }
}
