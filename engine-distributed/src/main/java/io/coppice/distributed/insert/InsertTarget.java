package io.coppice.distributed.insert;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.TableDefinition;
import java.util.Optional;

/**
 * A Distributed table as an insert sees it.
 *
 * @param columns a definition that has the table's columns and constraints
 * @param remote the table on the shards; without a database it is in each replica's default one
 * @param classic whether to write files that ClickHouse 18.16 can send, where that loses nothing
 */
public record InsertTarget(
    TableName name,
    TableDefinition columns,
    Cluster cluster,
    TableName remote,
    Optional<Expression> shardingKey,
    boolean classic) {}
