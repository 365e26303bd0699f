package io.coppice.merge.run;

import java.util.Optional;

/**
 * ReplacingMergeTree: the row with the greatest version remains, among those the last; without a
 * version the last. Where rows are cleaned up, it does not remain if it is marked as deleted.
 */
final class ReplacingFold implements RowFold {
  private final Optional<Integer> version;
  private final Optional<Integer> deleted;

  private final boolean cleanup;
  private Chunk chunk;
  private int row;
  private int place;
  private int count;

  /**
   * @param version number of the column of versions
   * @param deleted number of the column that marks rows as deleted
   */
  ReplacingFold(Optional<Integer> version, Optional<Integer> deleted, boolean cleanup) {

    this.version = version;
    this.deleted = deleted;

    this.cleanup = cleanup;
  }

  @Override
  public void add(Chunk given, int at, Keeping to) {
    if (chunk == null || version.isEmpty() || notOlder(given, at)) {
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

  private boolean notOlder(Chunk given, int at) {
    int column = version.orElseThrow();
    return given.column(column).compare(at, chunk.column(column), row) >= 0;
  }

  @Override
  public void end(Keeping to) {
    boolean gone = cleanup && deleted.isPresent() && chunk.column(deleted.get()).integer(row) != 0;
    if (!gone) {
      to.keep(chunk, row, place);
    }
    close();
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
