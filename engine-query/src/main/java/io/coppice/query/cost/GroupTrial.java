package io.coppice.query.cost;

import io.coppice.base.check.Threshold;

/**
 * Tells from the first rows of a run that its groups are too many for one table. The answer depends
 * only on those rows. Confined to one thread at a time.
 */
public final class GroupTrial {
  private static final int MIN_ROWS_OF_GROUP = 5;
  private static final int INPUT_ROWS_OF_GROUP = 256;

  /** The most groups in the first batch, and in the first two. */
  private static final Threshold[] FIRST_BATCHES = {
    Threshold.GROUP_FIRST_TRIAL, Threshold.GROUP_SECOND_TRIAL
  };

  /** How many batches are judged one by one. */
  private static final int BATCHES = FIRST_BATCHES.length;

  private final long toleratedGroups;
  private final long fittingGroups;
  private int batch;
  private long rowsBefore;
  private int groupsBefore;

  /**
   * @param inputRows about the rows of all runs
   * @param leading whether the run is among the first, which stand for the whole input
   * @param fittingGroups a leading run passes if the input seems to have no more groups
   */
  public GroupTrial(long inputRows, boolean leading, long fittingGroups) {
    this.fittingGroups = fittingGroups;
    this.toleratedGroups =
        Math.min(2L * Threshold.GROUP_MANY.size(), inputRows / INPUT_ROWS_OF_GROUP);
    this.batch =
        leading && Threshold.GROUP_MANY.isExceededBy(inputRows) && !isLong(inputRows) ? 0 : BATCHES;
  }

  private GroupTrial() {
    this.toleratedGroups = Long.MAX_VALUE;
    this.fittingGroups = 0;
    this.batch = BATCHES;
  }

  /** A trial that any number of groups passes. */
  public static GroupTrial lenient() {
    return new GroupTrial();
  }

  /** Whether the runs of an input are long enough to repay larger tables. */
  private static boolean isLong(long inputRows) {
    return Threshold.GROUP_MANY.isExceededBy(inputRows / INPUT_ROWS_OF_GROUP);
  }

  /** The batches of a leading run. */
  public static int batches(long inputRows) {
    return isLong(inputRows) ? 8 * BATCHES : BATCHES;
  }

  /** Whether the groups are too many, and have too few rows each, to gain from one table. */
  public static boolean areMany(int groups, long rows) {
    return Threshold.GROUP_MANY.isExceededBy(groups) && groups > rows / MIN_ROWS_OF_GROUP;
  }

  /** Judges the groups after any piece of a batch. */
  public boolean failsAfterPiece(int groups, long rows) {
    return batch < BATCHES
        ? FIRST_BATCHES[batch].isExceededBy(groups) && !areAmong(fittingGroups, groups, rows)
        : groups > toleratedGroups && areMany(groups, rows);
  }

  /** Judges the groups after a whole batch. A batch without rows does not count. */
  public boolean failsAfterBatch(int groups, long rows) {
    if (batch == BATCHES || rows == rowsBefore) {
      return false;
    }
    boolean keepsGrowing =
        Threshold.GROUP_GROWING.isExceededBy(groups) && groups > 1.6 * groupsBefore;
    rowsBefore = rows;
    groupsBefore = groups;
    return ++batch == BATCHES
        && (keepsGrowing || (seldomRepeat(groups, rows) && !areAmong(fittingGroups, groups, rows)));
  }

  /** Whether rows have no more groups than if they were drawn at random from so many keys. */
  public static boolean areAmong(long keyCount, int groups, long rows) {
    return keyCount > 0 && groups <= -keyCount * StrictMath.expm1(-(double) rows / keyCount);
  }

  /** Whether most of many rows have a group of their own. */
  public static boolean seldomRepeat(int groups, long rows) {
    return Threshold.GROUP_UNREPEATED.isExceededBy(groups) && groups > rows / 2;
  }
}
