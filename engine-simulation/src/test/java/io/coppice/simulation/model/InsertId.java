package io.coppice.simulation.model;

import java.util.Set;

/**
 * The deduplication id of one partition of an inserted block.
 *
 * @param identity the token and the block's number, or else the rows as they were sent
 */
record InsertId(String identity, int partition) {
  /**
   * What the model knows of an id that a table has taken.
   *
   * @param insert all rows of the insert as they were sent
   * @param serials of the rows that the id stands for
   * @param certain false if the table may have forgotten it
   * @param disturbed whether rows of its partition may have been changed or deleted since
   * @param fed whether the view's target has got the rows
   * @param snapshots a bit for each open transaction that began after it
   * @param writer the bit of the transaction that has yet to commit it, or 0
   */
  record Use(
      String insert,
      Set<Long> serials,
      boolean certain,
      boolean disturbed,
      boolean fed,
      int snapshots,
      int writer) {
    Use uncertain() {
      return new Use(insert, serials, false, disturbed, fed, snapshots, writer);
    }

    Use confirmed() {
      return new Use(insert, serials, true, disturbed, fed, snapshots, writer);
    }

    Use asDisturbed() {
      return new Use(insert, serials, certain, true, fed, snapshots, writer);
    }

    /** The id of attached rows, which are in no snapshot and may count as changed. */
    Use attached() {
      return new Use(insert, serials, certain, true, fed, 0, 0);
    }

    Use asFed() {
      return new Use(insert, serials, certain, disturbed, true, snapshots, writer);
    }

    Use asUnfed() {
      return new Use(insert, serials, certain, disturbed, false, snapshots, writer);
    }

    Use enter(int bit) {
      return new Use(insert, serials, certain, disturbed, fed, snapshots | bit, writer);
    }

    Use leave(int bit) {
      return new Use(insert, serials, certain, disturbed, fed, snapshots & ~bit, writer & ~bit);
    }

    boolean isIn(int scope) {
      return (snapshots & scope) == scope;
    }
  }
}
