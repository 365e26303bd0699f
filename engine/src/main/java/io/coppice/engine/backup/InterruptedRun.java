package io.coppice.engine.backup;

import io.coppice.backup.run.RestoreTarget;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.replicated.RestoreIds;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.engine.table.RestoredParts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What an earlier run of a RESTORE has left unfinished on this server. Another replica can finish
 * one of its tables and delete the receipts, while this server still asks for another run. So that
 * run adds parts beside a replicated table's rows only if the table has the record, or if its list
 * is as the earlier run found it. Thread-safe.
 *
 * @param entries those that this server has made for the statement
 */
record InterruptedRun(TableRestores restores, List<UnfinishedRestore> entries) {
  static InterruptedRun of(TableRestores restores, RestoreTarget.Statement statement) {
    return new InterruptedRun(
        restores,
        restores.unfinished().list().stream()
            .filter(one -> one.entry().operation().equals(statement.id()))
            .filter(one -> one.state() != UnfinishedRestores.State.ELSEWHERE)
            .map(UnfinishedRestores.Status::entry)
            .toList());
  }

  /** The version of a table's list before the statement's first run; empty text if unknown. */
  String versionBefore(RestoreTarget.Share share) {
    return entries.isEmpty()
        ? version(share)
        : entries.stream()
            .filter(one -> one.key().equals(share.table().key()))
            .filter(one -> one.table().equals(share.table().create().name()))
            .map(UnfinishedRestore::contents)
            .findFirst()
            .orElse("");
  }

  private String version(RestoreTarget.Share share) {
    return "list version "
        + replica(share).map(table -> table.state().restores().version()).orElse(-1);
  }

  private Optional<ReplicatedStorage> replica(RestoreTarget.Share share) {
    return restores
        .replicated(share.table().create().name())
        .filter(any -> !share.parts().isEmpty());
  }

  /** Refuses a table that may have got all parts from another replica since. */
  void requireNotEnded(RestoreTarget.Share share) {
    RestoreTarget.Wanted wanted = share.table();
    try {
      if (!entries.isEmpty()
          && !wanted.mustBeEmpty()
          && replica(share).isPresent()
          && !restores.hasRecord(wanted)
          && !version(share).equals(versionBefore(share))
          && !hasAllReceipts(share) // this makes the replica fetch
          && (restores.hasRows(wanted) || mayHaveCancelled(share))) {
        throw EngineException.of(
            ErrorCode.CANNOT_RESTORE_TABLE,
            "another replica may have finished the interrupted RESTORE of table %1$s, so"
                + " this run would double its rows. Run the RESTORE again without this table, then"
                + " run SYSTEM ABANDON RESTORE %1$s here",
            wanted.create().name().text());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Other rows may have cancelled the restored ones. SYSTEM ABANDON RESTORE lets them come again.
   */
  private boolean mayHaveCancelled(RestoreTarget.Share share) {
    ReplicatedStorage table = replica(share).orElseThrow();
    return table.state().cancelsRows() && RestoreIds.wereWritten(table.protocol());
  }

  private boolean hasAllReceipts(RestoreTarget.Share share) throws IOException {
    RestoredParts receipts = replica(share).orElseThrow().restored(share.table().key());
    Set<String> parts = new HashSet<>(receipts.added().keySet());
    parts.addAll(receipts.removed());
    return parts.containsAll(share.parts());
  }
}
