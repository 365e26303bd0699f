package io.coppice.engine.transaction;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.TableName;

/** The errors of transactions. Stateless. */
public final class TransactionErrors {
  private TransactionErrors() {}

  /** A conflict, after which the whole transaction can be run again. */
  static EngineException conflict(TableName table, String what) {
    return EngineException.of(
        ErrorCode.SERIALIZATION_ERROR,
        "table %s: %s; run the transaction again",
        table.text(),
        what);
  }

  static EngineException redefined(TableName table) {
    return conflict(
        table,
        "it or one of its views was altered, renamed or dropped after the transaction began");
  }

  /** Throws unless a table is open, and has the definition of the snapshot. */
  static void requireSameDefinition(TableState table, TableState.Present snapshot) {
    TableState.Present now = table.present();
    if (!table.isOpen()
        || !now.entry().equals(snapshot.entry())
        || now.dataVersion() != snapshot.dataVersion()) {
      throw redefined(snapshot.entry().name());
    }
  }

  /** No conflict, which programs retry unseen: the rows may have come back without their ids. */
  static EngineException lostRepeat(TableName table) {
    return EngineException.of(
        ErrorCode.DUPLICATE_DATA_PART,
        "nothing is committed: the transaction skipped an insert as a duplicate, but"
            + " table %s no longer remembers that insert. Check whether the table still has"
            + " that insert's rows. If they were dropped, run the transaction again. Otherwise"
            + " run it without that insert",
        table.text());
  }

  /** The refusal of something that a rollback could not undo. */
  public static EngineException unsupported(String what) {
    return new Unsupported(what);
  }

  /** Whether an error is {@link #unsupported}. */
  public static boolean isUnsupported(Throwable error) {
    return error instanceof Unsupported;
  }

  private static final class Unsupported extends EngineException {
    private static final long serialVersionUID = 1L;

    Unsupported(String what) {
      super(ErrorCode.NOT_IMPLEMENTED, "a transaction does not support " + what);
    }
  }
}
