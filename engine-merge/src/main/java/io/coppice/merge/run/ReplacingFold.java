package io.coppice.merge.run;

import java.util.Optional;

/**
 * ReplacingMergeTree: the row with the greatest version remains, among those the last; without a
 * version the last. Where rows are cleaned up, it does not remain if it is marked as deleted.
 */
final class ReplacingFold implements RowFold {
  /** The numbers of the columns that count, or -1. */
  private final int version;

  private final int deleted;

  /** Stays held between runs, because the next one is mostly in the same chunk. */
  private Chunk chunk;

  private int row;
  private int place;
  private int count;

  /**
   * @param version number of the column of versions
   * @param deleted number of the column that marks rows as deleted
   */
  ReplacingFold(Optional<Integer> version, Optional<Integer> deleted, boolean cleanup) {

    this.version = version.orElse(-1);
    this.deleted = cleanup ? deleted.orElse(-1) : -1;
  }

  @Override
  public void add(Chunk given, int at, Keeping to) {
    if (count == 0 || version < 0 || notOlder(given, at)) {
      if (chunk != given) {
        given.hold();
        close();
        chunk = given;
      }
      row = at;
      place = count;
    }
    count++;
  }

  @Override
  public boolean keepsLoneRows() {
    return deleted < 0;
  }

  private boolean notOlder(Chunk given, int at) {
    return given.column(version).compare(at, chunk.column(version), row) >= 0;
  }

  @Override
  public void end(Keeping to) {
    if (deleted < 0 || chunk.column(deleted).integer(row) == 0) {
      to.keep(chunk, row, place);
    }
    count = 0;
  }

  @Override
  public void close() {
    if (chunk != null) {
      chunk.release();
      chunk = null;
    }
  }
}
