package io.coppice.parts.aggregate.event;

/** How many steps of a chain {@code windowFunnel} finds in their order within a time. */
public final class Funnel implements EventMeasure {
  private final long window;
  private final int steps;
  private final boolean noRepeats;
  private final boolean noOthers;
  private final boolean increasing;

  // For each step that is reached: when its chain began, and when it came itself.
  private final long[] began;
  private final long[] came;

  // For each step: whether it was reached before that time too, and when that chain began.
  private final boolean[] cameBefore;
  private final long[] beganBefore;

  /**
   * @param noRepeats whether a step that comes a second time ends the search
   * @param noOthers whether any event out of turn ends it
   * @param increasing whether each step must be later than the one before
   */
  public Funnel(long window, int steps, boolean noRepeats, boolean noOthers, boolean increasing) {
    this.window = window;
    this.steps = steps;
    this.noRepeats = noRepeats;
    this.noOthers = noOthers;
    this.increasing = increasing;
    this.began = new long[steps + 1];
    this.came = new long[steps + 1];
    this.cameBefore = new boolean[steps + 1];
    this.beganBefore = new long[steps + 1];
  }

  @Override
  public long of(long[] times, long[] kinds, int count) {
    int reached = 0;
    for (int i = 0; i < count && reached < steps; i++) {
      int step = (int) kinds[i];
      boolean outOfTurn = step == 0 || step > reached + 1;
      if (noOthers && outOfTurn && reached > 0 || noRepeats && step > 1 && step <= reached) {
        break;
      }
      if (outOfTurn) {
        continue;
      }
      boolean tied = increasing && step > 1 && times[i] == came[step - 1];
      long start = step == 1 ? times[i] : tied ? beganBefore[step - 1] : began[step - 1];
      if ((!tied || cameBefore[step - 1]) && Long.compareUnsigned(times[i] - start, window) <= 0) {
        if (step > reached || times[i] != came[step]) {
          cameBefore[step] = step <= reached;
          beganBefore[step] = began[step];
        }
        began[step] = start;
        came[step] = times[i];
        reached = Math.max(reached, step);
      }
    }
    return reached;
  }
}
