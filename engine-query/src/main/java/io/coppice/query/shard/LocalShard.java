package io.coppice.query.shard;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.protocol.TableStatus;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/** This engine, as a replica of a shard. */
public interface LocalShard {
  /** The status of one of its tables; empty if it has none of that name. */
  Optional<TableStatus> status(Cluster.Replica self, TableName table);

  /**
   * Fails if rows have moved between shards since its snapshot. Called when all shards have told
   * their status.
   */
  default void requireNoMove(Cluster.Replica self, TableName table) {}

  /** Its answer to {@link TableStatuses#MOVES}. */
  default TableStatus moves(Cluster.Replica self, List<TableName> tables) {
    return TableStatus.PLAIN;
  }

  /** The tables that a table function may read on any replica, as far as this engine can tell. */
  default List<TableName> namedBy(Expression.FunctionCall function, Cluster.Replica replica) {
    return List.of();
  }

  /** The rows of a statement, which can read these tables by name. The caller closes them. */
  Rows run(Cluster.Replica self, Statement statement, Map<String, List<VectorSchemaRoot>> tables)
      throws IOException;
}
