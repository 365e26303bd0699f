package io.coppice.merge.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;

/**
 * CollapsingMergeTree: of rows that begin (sign 1) and end (sign -1) a state, the first end and the
 * last begin remain; no end where there are more begins, no begin where there are more ends; and
 * none where there are as many of both and the last is an end.
 */
final class CollapsingFold implements RowFold {
  private final int sign;
  private final boolean beginsOnly;
  private final Corner firstEnd = new Corner();
  private final Corner lastBegin = new Corner();
  private int begins;
  private int ends;
  private int count;
  private boolean lastBegins;

  /** A row that may remain. */
  private static final class Corner {
    private Chunk chunk;
    private int row;
    private int place;

    void set(Chunk given, int at, int placeInRun) {
      given.hold();
      clear();
      chunk = given;
      row = at;
      place = placeInRun;
    }

    void keep(Keeping to) {
      to.keep(chunk, row, place);
    }

    void clear() {
      if (chunk != null) {
        chunk.release();
        chunk = null;
      }
    }
  }

  /**
   * @param sign number of the column
   * @param beginsOnly whether ends go, as who reads with FINAL wants it
   */
  CollapsingFold(int sign, boolean beginsOnly) {
    this.sign = sign;
    this.beginsOnly = beginsOnly;
  }

  /**
   * Whether an end and a begin that a part has of one key are of two runs, if the end is the first
   * of its run. 26.7 takes the keys of a merged part for different; that shows only where signs do
   * not take turns.
   */
  static boolean keepsApart(TableDefinition table, LoadedPart part) {
    return table.kind() == MergingKind.COLLAPSING
        && table.settings().profile() == Profile.MODERN
        && PartName.tryParse(part.name()).filter(name -> name.level() > 0).isPresent();
  }

  @Override
  public void add(Chunk chunk, int row, Keeping to) {
    int value = (int) chunk.column(sign).integer(row);
    if (value == 1) {
      begins++;
      lastBegin.set(chunk, row, count);
    } else if (value == -1) {
      if (ends == 0) {
        firstEnd.set(chunk, row, count);
      }
      ends++;
    } else {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a row of a CollapsingMergeTree has the sign %d, expected 1 or -1, so its part"
              + " cannot be merged; delete such rows with ALTER TABLE … DELETE",
          value);
    }
    lastBegins = value == 1;
    count++;
  }

  @Override
  public void end(Keeping to) {
    if (lastBegins || begins != ends) {
      if (begins <= ends && !beginsOnly) {
        firstEnd.keep(to);
      }
      if (begins >= ends) {
        lastBegin.keep(to);
      }
    }
    close();
    begins = 0;
    ends = 0;
    count = 0;
  }

  @Override
  public void close() {
    firstEnd.clear();
    lastBegin.clear();
  }
}
