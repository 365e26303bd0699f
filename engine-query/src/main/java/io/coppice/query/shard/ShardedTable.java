package io.coppice.query.shard;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * What a query reads across shards: a Distributed table, or the table of {@code cluster()} or
 * {@code remote()}.
 *
 * @param remote what each shard reads: a table or a table function
 */
public record ShardedTable(
    Cluster cluster, Select.Source remote, Optional<Expression> shardingKey) {
  /** The table on the shards, unless they read a table function. */
  Optional<TableName> remoteTable() {
    return remote instanceof Select.Source.Table table
        ? Optional.of(table.name())
        : Optional.empty();
  }

  /** The table on a replica, or those that the table function names. */
  List<TableName> tablesOn(Cluster.Replica replica, LocalShard local) {
    return remote instanceof Select.Source.Function function
        ? local.namedBy(function.call(), replica)
        : remoteTable().stream().toList();
  }

  /** The numbers of all shards, from 1. */
  public List<Integer> shardNumbers() {
    return IntStream.rangeClosed(1, cluster.shards().size()).boxed().toList();
  }

  /** A shard, for messages. */
  String describe(int shard) {
    return "shard " + shard + " of cluster " + cluster.name();
  }
}
