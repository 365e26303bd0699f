package io.coppice.distributed.ddl;

import io.coppice.base.check.Internal;
import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** What the worker needs of its engine. Thread-safe. */
public interface DdlHost {
  /** How a table is replicated at this moment. */
  enum Replica {
    /** The table does not exist or is not replicated. */
    NONE,
    WRITABLE,
    READ_ONLY,
    /** Writable, but a server of 18.16 is the leader. */
    LED_BY_OLD_SERVER
  }

  /** The cluster with a name, in which macros are expanded; throws CLUSTER_DOESNT_EXIST. */
  Cluster cluster(String name);

  Replica replica(TableName table);

  /** The ZooKeeper of a replicated table, and its path there. */
  record Place(Ensemble ensemble, String path) {}

  /** Empty unless the table is replicated. */
  default Optional<Place> place(TableName table) {
    return Optional.empty();
  }

  /** Why a table cannot be changed now, but can be later; empty if nothing is in the way. */
  default Optional<String> unavailable(TableName table) {
    return Optional.empty();
  }

  /** Gives a later ALTER the names that a table's present parts have after their mutations. */
  default UnaryOperator<Alter> followingParts(TableName table) {
    return UnaryOperator.identity();
  }

  /** Refuses an ALTER of several steps that names a wrong column, before any takes effect. */
  @Internal
  default void checkNames(Alter alter) {}

  /** The id of the only partition that a command is about; empty if that is not sure. */
  default Optional<String> partitionOf(TableName table, Alter.Command command) {
    return Optional.empty();
  }

  /** Waits until this replica has the parts that its shard has committed in a partition. */
  default void awaitParts(TableName table, PartitionId partition, Map<String, Literal> settings) {}

  /** Waits until this host has applied each mutation to a partition, or throws. */
  default void awaitMutations(
      TableName table, PartitionId partition, Map<String, Literal> settings) {}

  /** Whether an ALTER command changes rows. */
  boolean changesRows(Alter.Command command);

  /** Runs a statement in the calling thread; it ends with the thread's {@code Cancellation}. */
  void execute(Statement statement, String database, Map<String, Literal> settings);

  /** As {@link #execute(Statement, String, Map)}, for an entry that runs on some hosts. */
  default void execute(
      Statement statement, String database, Map<String, Literal> settings, List<HostId> hosts) {
    execute(statement, database, settings);
  }
}
