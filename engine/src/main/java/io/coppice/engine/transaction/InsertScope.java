package io.coppice.engine.transaction;

import io.coppice.engine.Transaction;

/** One insert of a transaction, as its table and the targets of its views share it. Thread-safe. */
public final class InsertScope {
  private final Transaction transaction;
  private final boolean allowsPartial;
  private volatile boolean named;
  private volatile boolean recorded;
  private volatile boolean async;

  /**
   * @param allowsPartial see {@link Repeats}
   */
  public InsertScope(Transaction transaction, boolean allowsPartial) {
    this.transaction = transaction;
    this.allowsPartial = allowsPartial;
  }

  public Transaction transaction() {
    return transaction;
  }

  boolean allowsPartial() {
    return allowsPartial;
  }

  /** Says that the client knows the rows by a token or by a producer's numbers. */
  public void name() {
    named = true;
  }

  boolean isNamed() {
    return named;
  }

  /** Says that the insert has the ids of an asynchronous one. It then feeds no view. */
  public void noteAsync() {
    async = true;
  }

  boolean isAsync() {
    return async;
  }

  /** Says that a retry would be known, by the ids of new rows or by a producer's numbers. */
  public void noteRecorded() {
    recorded = true;
  }

  /** It holds for the views too, which a known insert does not feed again. */
  boolean isRecorded() {
    return recorded;
  }
}
