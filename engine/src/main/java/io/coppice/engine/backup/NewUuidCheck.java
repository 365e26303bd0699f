package io.coppice.engine.backup;

import io.coppice.backup.run.BackupSettings;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.HostId;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.link.ShardTable;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Refuses a restored table that a new UUID would part from its replicas. Thread-safe. */
record NewUuidCheck(TableRestores restores) {
  void check(CreateTable stored, boolean withData) {
    if (restores.resources().replication().isEmpty()
        || restores.engine().ddl().databases().find(stored.database().orElseThrow()).isPresent()) {
      return;
    }
    boolean amongReplicas =
        restores.engine().distribution().clusters().all().stream()
            .flatMap(cluster -> cluster.shards().stream())
            .anyMatch(shard -> shard.replicas().size() > 1);
    if ((amongReplicas && !withData)
        || hasReplicasElsewhere(stored)
        || peerUuids(stored.name())
            .anyMatch(uuid -> hasReplicasElsewhere(withUuid(stored, uuid)))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the table's ZooKeeper path has the macro {uuid}, and the restored table would"
              + " get a new UUID, so it would not replicate with any other table; restore ON"
              + " CLUSTER with all replicas, restore AS another name, or set %s = 1 to restore it"
              + " as a separate table",
          BackupSettings.ALLOW_SEPARATE);
    }
  }

  /**
   * Whether the table of a backup still has replicas, and this server has not just renamed its own.
   */
  private boolean hasReplicasElsewhere(CreateTable stored) {
    Optional<UUID> uuid =
        stored
            .view()
            .map(CreateTable.Source.View::innerUuid)
            .orElseGet(stored::uuid)
            .map(UUID::fromString);
    if (uuid.isEmpty()
        || restores.registry().open().stream().anyMatch(table -> table.uuid().equals(uuid.get()))) {
      return false;
    }
    Replication.Place place =
        restores.place(
            new TableEntry(
                stored.name(),
                uuid.get(),
                Replication.withPath(TableRestores.ofRows(stored), stored.name()),
                false));
    Coordinator session = place.ensemble().session();
    session.sync();
    return !session.children(place.paths().replicas()).isEmpty();
  }

  private static CreateTable withUuid(CreateTable create, UUID uuid) {
    return create
        .view()
        .map(view -> create.from(Optional.of(view.withInnerUuidOf(uuid))))
        .orElse(create)
        .withUuid(uuid);
  }

  /**
   * The UUIDs that a table has on the other servers of this one's shards. A table that was restored
   * or created again no longer has that of its backup.
   */
  private Stream<UUID> peerUuids(TableName name) {
    Predicate<Cluster.Replica> own = thisServer();
    return restores.engine().distribution().clusters().all().stream()
        .flatMap(cluster -> cluster.shards().stream())
        .map(Cluster.Shard::replicas)
        .filter(replicas -> replicas.stream().anyMatch(own))
        .flatMap(List::stream)
        .filter(own.negate())
        .distinct()
        .flatMap(peer -> uuidOn(peer, name).stream());
  }

  private Predicate<Cluster.Replica> thisServer() {
    Optional<HostId> self = restores.engine().ddl().node().map(DdlNode::self);
    return one -> one.local() || self.equals(Optional.of(new HostId(one.host(), one.port())));
  }

  /** A server that does not answer stops no restore: it may be the one that was lost. */
  private Optional<UUID> uuidOn(Cluster.Replica peer, TableName name) {
    try (ShardConnection connection =
        restores.engine().distribution().services().connector().connect(peer)) {
      return connection
          .describe(name)
          .map(ShardTable::identity)
          .filter(id -> !id.isEmpty())
          .map(UUID::fromString);
    } catch (EngineException e) {
      Cancellation.current().check();
      System.getLogger(NewUuidCheck.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "can''t ask {0} whether it has a replica of {1}: {2}",
              peer.host(),
              name.text(),
              e.getMessage());
      return Optional.empty();
    }
  }
}
