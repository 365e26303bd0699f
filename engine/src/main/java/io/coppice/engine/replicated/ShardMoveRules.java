package io.coppice.engine.replicated;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.MergingKind;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Refuses to move rows to another shard where it matters which shard has them. Stateless. */
final class ShardMoveRules {
  private ShardMoveRules() {}

  /**
   * Checks a command.
   *
   * @throws EngineException NOT_IMPLEMENTED for a part; SUPPORT_IS_DISABLED where rows must stay
   *     together
   */
  static void check(
      AbstractMergeTreeStorage table,
      Alter.MovePartitionToShard move,
      Map<String, Literal> settings) {
    String name = table.name().text();
    if (move.partition() instanceof PartitionId.Part) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "MOVE PART TO SHARD is not supported; use MOVE PARTITION TO SHARD");
    }
    MergingKind kind = table.definition().kind();
    if (kind != MergingKind.PLAIN) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "can't move rows of %s to another shard: a %s combines rows of one key only within a shard, and later rows of the key would not follow. Copy the rows through a new Distributed table instead",
          name,
          kind.engine());
    }
    if (!ChangeKeys.COPPICE_SHARD_MOVE_IGNORES_SHARDING_KEY.in(settings)) {
      table.context().resources().distribution().tables().forEach(one -> check(table.name(), one));
    }
  }

  /** A key such as {@code rand()} promises nothing about where a row is. */
  private static void check(TableName table, DistributedTable over) {
    Set<String> columns = new HashSet<>();
    over.shardingKey().ifPresent(key -> key.collectNames(columns));
    if (!columns.isEmpty() && over.remoteTable().in(table.database().orElseThrow()).equals(table)) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "can't move rows of %s to another shard: %s places them by the sharding key %s,"
              + " so queries that skip shards or join within a shard would miss moved rows. If"
              + " you run no such queries, set %s = 1",
          table.text(),
          over.name().text(),
          over.shardingKey().map(Expression::text).orElseThrow(),
          ChangeKeys.COPPICE_SHARD_MOVE_IGNORES_SHARDING_KEY);
    }
  }
}
