package io.coppice.engine.replicated;

import io.coppice.engine.store.RestoreList;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.replicated.replica.RestoresZnode;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The unfinished restores of a replicated table, which all its replicas see. Thread-safe.
 *
 * @param onDisk the replica's copy, which counts until the znode is read
 */
record SharedRestoreList(ReplicatedTable protocol, RestoreList onDisk) implements RestoreList {
  /** Stores the znode's entries on a disk. Their receipts are only in ZooKeeper. */
  static void copy(String text, RestoreList stored) throws IOException {
    stored.edit(
        entries -> {
          entries.clear();
          entries.addAll(withoutReceipts(UnfinishedRestore.parse(text)));
        });
  }

  /** The text of a new znode. The stored entries may also be those of a converted plain table. */
  static String copied(RestoreList stored) {
    return UnfinishedRestore.text(withoutReceipts(stored.known()));
  }

  private static List<UnfinishedRestore> withoutReceipts(List<UnfinishedRestore> entries) {
    return entries.stream().map(UnfinishedRestore::withoutReceipts).toList();
  }

  private RestoresZnode znode() {
    return protocol.tenures().replica().shard().restores();
  }

  @Override
  public List<UnfinishedRestore> known() {
    return znode().wasRead() ? UnfinishedRestore.parse(znode().text()) : onDisk.known();
  }

  @Override
  public List<UnfinishedRestore> current() {
    return UnfinishedRestore.parse(
        ReplicaWaits.during(protocol, tenure -> znode().edit(tenure, text -> text)));
  }

  @Override
  public int version() {
    current();
    return znode().version();
  }

  @Override
  public String replica() {
    return protocol.name();
  }

  @Override
  public void edit(Consumer<List<UnfinishedRestore>> edit) {
    UnaryOperator<String> ofText =
        text -> {
          List<UnfinishedRestore> entries = new ArrayList<>(UnfinishedRestore.parse(text));
          edit.accept(entries);
          return UnfinishedRestore.text(entries);
        };
    ReplicaWaits.during(protocol, tenure -> znode().edit(tenure, ofText));
  }
}
