package io.coppice.query.system;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.SessionLostException;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.ddl.DatabaseNodes;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.distributed.ddl.HostId;
import io.coppice.engine.Engine;
import io.coppice.engine.ReplicatedDatabases;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;

/** The table database_replicas, and the columns of system.clusters about them. Stateless. */
final class DatabaseReplicaTables {
  private DatabaseReplicaTables() {}

  static List<SystemRow> rows(SystemTables.Asked asked) {
    return asked.engine().ddl().databases().statuses().stream()
        .filter(status -> asked.allows("database", status.name()))
        .map(status -> row(asked, status))
        .toList();
  }

  private static SystemRow row(SystemTables.Asked asked, ReplicatedDatabases.Status status) {
    boolean connected = status.replica().filter(DatabaseReplica::connected).isPresent();
    SystemRow row =
        new SystemRow()
            .set("database", status.name())
            .set("is_readonly", !connected || status.problem().isPresent())
            .set("is_session_expired", !connected)
            .set(
                "zookeeper_exception",
                status.problem().map(DatabaseReplica.Problem::message).orElse(""));
    status.identity().ifPresent(identity -> describe(asked, identity, row));
    return row;
  }

  private static void describe(
      SystemTables.Asked asked, DatabaseReplica.Identity identity, SystemRow row) {
    DatabaseNodes nodes = identity.nodes();
    row.set("zookeeper_path", nodes.root())
        .set("replica_path", nodes.replica(identity.fullName()))
        .set("shard_name", identity.shard())
        .set("replica_name", identity.replica());
    if (!asked.wants("total_replicas", "max_log_ptr", "log_ptr", "zookeeper_exception")) {
      return;
    }
    try {
      Coordinator session = identity.ensemble().session();
      session.sync();
      List<DatabaseNodes.Member> members = nodes.members(session);
      row.set("total_replicas", members.size()).set("max_log_ptr", nodes.maxPointer(session));
      members.stream()
          .filter(member -> member.name().equals(identity.fullName()))
          .forEach(member -> row.set("log_ptr", member.pointer()));
    } catch (SessionLostException e) {
      row.set("zookeeper_exception", e.getMessage());
    }
  }

  /**
   * What fills the row of each host of a cluster. It asks ZooKeeper once, if the cluster is that of
   * a Replicated database, and leaves the states unknown if that does not answer.
   */
  static BiConsumer<Cluster.Replica, SystemRow> columns(SystemTables.Asked asked, Cluster cluster) {
    Engine engine = asked.engine();
    Optional<ReplicatedDatabases.Status> status =
        engine.ddl().databases().statuses().stream()
            .filter(one -> one.name().equals(cluster.name()) && one.replica().isPresent())
            .filter(any -> engine.distribution().configured().find(cluster.name()).isEmpty())
            .findFirst();
    if (status.isEmpty()) {
      return (replica, row) -> {};
    }
    DatabaseReplica own = status.get().replica().orElseThrow();
    DatabaseReplica.Identity identity = status.get().identity().orElseThrow();
    OptionalLong newest =
        asked.wants("is_active", "replication_lag") ? refresh(own, identity) : OptionalLong.empty();
    List<DatabaseNodes.Member> members = own.members();
    return (replica, row) ->
        members.stream()
            .filter(member -> member.host().equals(new HostId(replica.host(), replica.port())))
            .findFirst()
            .ifPresent(
                member -> {
                  row.set("shard_name", member.shard())
                      .set("database_shard_name", member.shard())
                      .set("database_replica_name", member.replica());
                  newest.ifPresent(
                      last ->
                          row.set("is_active", member.active())
                              .set("replication_lag", Math.max(0, last - member.pointer())));
                });
  }

  /** Reads the replicas again, and returns the last statement. */
  private static OptionalLong refresh(DatabaseReplica own, DatabaseReplica.Identity identity) {
    try {
      if (own.connected()) {
        own.currentMembers();
        return OptionalLong.of(identity.nodes().maxPointer(identity.ensemble().session()));
      }
    } catch (EngineException e) {
      if (e.code() != ErrorCode.KEEPER_EXCEPTION) {
        throw e;
      }
    }
    return OptionalLong.empty();
  }
}
