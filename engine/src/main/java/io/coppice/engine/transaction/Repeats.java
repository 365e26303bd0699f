package io.coppice.engine.transaction;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.ChangeKeys;

/**
 * Keeps deduplication from storing half of a transaction. If the tables have some of its inserts
 * and not the others, it may be a retry, or new rows that happen to equal earlier ones. Only tokens
 * and producers tell which, and a change of rows has neither. Confined to one thread at a time.
 */
final class Repeats {
  private boolean dropped;
  private boolean stored;
  private boolean changed;
  private boolean unnamed;
  private boolean allowed;

  /** Notes what one table does with an insert, and throws if the transaction is torn by now. */
  void note(InsertScope insert, boolean dropsRows, boolean storesRows) {
    dropped |= dropsRows;
    stored |= storesRows;
    unnamed |= !insert.isNamed() && (dropsRows || storesRows);
    unnamed |= storesRows && !insert.isRecorded(); // a token without an id tells nothing
    allowed |= insert.allowsPartial();
    requireWhole();
  }

  /** The same for a statement that has changed, deleted or replaced rows. */
  void noteChange(boolean allowsPartial) {
    changed = true;
    allowed |= allowsPartial;
    requireWhole();
  }

  boolean allowsPartial() {
    return allowed;
  }

  private void requireWhole() {
    if (dropped && changed && !allowed) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_DATA_PART,
          "an insert of this transaction repeats one that the tables already have."
              + " Deduplication would drop that insert, but the transaction's other changes would"
              + " be applied again. If this is not a retry, use a new insert_deduplication_token"
              + " or set deduplicate_insert = 'disable'. Set %s = 1 to commit without that insert",
          ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS);
    }
    if (dropped && stored && unnamed && !allowed) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_DATA_PART,
          "some inserts of this transaction repeat earlier inserts, so deduplication"
              + " would skip them and store only the others. Give each insert an"
              + " insert_deduplication_token and each table a deduplication window, set"
              + " deduplicate_insert = 'disable' to store all rows, or set %s = 1 to store only"
              + " the new ones",
          ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS);
    }
  }
}
