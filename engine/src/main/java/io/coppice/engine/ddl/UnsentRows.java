package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.ddl.HostId;
import io.coppice.distributed.send.Spool;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.health.LastCopies;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Refuses to drop Distributed tables whose spools have rows that cannot be delivered. No lock is
 * held. Thread-safe.
 */
record UnsentRows(EngineResources resources, TableRegistry registry) {
  /**
   * Sends the spools among some tables, open or not.
   *
   * @throws EngineException TABLE_WAS_NOT_DROPPED if files are left
   */
  void requireNone(List<TableName> dropped, Map<String, Literal> settings) {
    if (dropped.isEmpty() || ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings)) {
      return;
    }
    for (TableEntry table : registry.leaving().holders(dropped)) {
      if (table.create().engineName().equals("Distributed")) {
        obstacle(table, dropped)
            .ifPresent(
                why -> {
                  throw LastCopies.refusal(
                      ("table %s has %s. Deliver them with SYSTEM FLUSH DISTRIBUTED, or delete them"
                              + " with TRUNCATE")
                          .formatted(table.name().text(), why));
                });
      }
    }
  }

  private Optional<String> obstacle(TableEntry table, List<TableName> dropped) {
    if (registry.findAnywhere(table.name()).orElse(null) instanceof DistributedStorage open) {
      return open.rowCount() == 0 || dropsShardsToo(open, dropped)
          ? Optional.empty()
          : open.sendBeforeDrop().map(why -> open.contents() + " (" + why + ")");
    }
    try {
      for (StorageDisk disk : resources.disks().bases()) {
        if (Spool.hasFiles(disk.root().within(Layout.store(table.uuid())))) {
          return Optional.of("files in its spool, and is not attached");
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw IoFailures.ofWrite("drop table " + table.name().text(), e);
    }
  }

  /** Whether the statement also drops, on all shards, the table that the rows are for. */
  private boolean dropsShardsToo(DistributedStorage table, List<TableName> dropped) {
    try {
      if (!dropped.contains(table.remoteTable())) {
        return false;
      }
      boolean replicated =
          registry.findAnywhere(table.remoteTable()).map(Tables::holder).orElse(null)
              instanceof ReplicatedStorage;
      return table.cluster().shards().stream()
          .flatMap(shard -> shard.replicas().stream())
          .filter(replica -> replicated || !replica.local())
          .map(replica -> new HostId(replica.host(), replica.port()))
          .allMatch(RunningEntry.currentHosts()::contains);
    } catch (EngineException noCluster) {
      return false;
    }
  }
}
