package io.coppice.replicated.transaction;

import io.coppice.base.disk.Disk;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.transaction.PendingParts.Pending;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** The pending transactions of a data directory, for a reader that opens no engine. Stateless. */
public final class StoredTransactions {
  private StoredTransactions() {}

  /**
   * The entries of a table's directory without the parts of pending transactions. The result holds
   * if the directory has the same entries after the call.
   *
   * @param replicaPath in ZooKeeper, as the table's directory tells it
   * @return empty if the rest may have only a part of a transaction, or lack other rows
   */
  public static Optional<List<String>> shown(
      Disk root, UUID table, Optional<String> replicaPath, List<String> entries)
      throws IOException {
    TransactionFiles.Contents stored = new TransactionFiles(root).read();
    if (stored.damaged()) {
      return Optional.empty();
    }
    Optional<ReplicaKey> key = TransactionFiles.find(stored.tables(), table, replicaPath);
    if (key.isEmpty()) {
      return Optional.of(entries);
    }
    PendingParts pending = new PendingParts();
    stored
        .pending()
        .forEach((file, own) -> own.forEach(one -> pending.add(new Pending(file, one))));
    List<PartName> hidden =
        entries.stream()
            .flatMap(entry -> PartName.tryParse(entry).stream())
            .filter(part -> pending.withholds(key.get(), part))
            .toList();
    if (stored.tables().get(key.get()).behind()
        || hidden.stream().anyMatch(part -> part.minBlock() != part.maxBlock())) {
      return Optional.empty();
    }
    Set<String> names = hidden.stream().map(PartName::text).collect(Collectors.toSet());
    return Optional.of(entries.stream().filter(entry -> !names.contains(entry)).toList());
  }
}
