package io.coppice.keeper.raft;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.Evidence;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import java.util.Locale;

/** A replica's tree is not the one that the ensemble has after an entry. */
public final class DigestMismatchException extends EngineException {
  private static final long serialVersionUID = 1L;

  private final transient Evidence evidence;

  /** {@code source} says whose digest {@code expected} is. */
  DigestMismatchException(
      String stage,
      Entry entry,
      byte[] command,
      Tree tree,
      long actual,
      long expected,
      String source) {
    super(
        ErrorCode.CHECKSUM_DOESNT_MATCH,
        String.format(
            Locale.ROOT,
            "digest mismatch after %s %s at log index %d (term %d, zxid 0x%x): this keeper has"
                + " %016x, %s %016x (digest version %d). 'coppice keeper diff' names the znodes"
                + " that differ. If the keeper has stopped, start it with --recover to rejoin, or"
                + " restore its directory from a copy if it runs alone",
            stage,
            Command.decode(command).describe(),
            entry.index(),
            entry.term(),
            entry.stamp().zxid(),
            actual,
            source,
            expected,
            entry.stamp().digestVersion()));
    evidence =
        new Evidence(
            new Snapshot(entry.index(), entry.term(), Membership.INITIAL, tree), entry, command);
  }

  /** The log index of the entry. */
  public long index() {
    return evidence.entry().index();
  }

  Evidence evidence() {
    return evidence;
  }
}
