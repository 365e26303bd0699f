package io.coppice.parts.aggregate;

/** How many steps of a chain {@code windowFunnel} finds in their order within a time. */
final class Funnel implements Events.Measure {
  private final long window;
  private final int steps;
  private final boolean noRepeats;
  private final boolean noOthers;
  private final boolean increasing;

  // For each step that is reached: when its chain began, and when it came itself.
  private final long[] began;
  private final long[] came;

  /**
   * @param noRepeats whether a step that comes a second time ends the search
   * @param noOthers whether any event out of turn ends it
   * @param increasing whether each step must be later than the one before
   */
  Funnel(long window, int steps, boolean noRepeats, boolean noOthers, boolean increasing) {
    this.window = window;
    this.steps = steps;
    this.noRepeats = noRepeats;
    this.noOthers = noOthers;
    this.increasing = increasing;
    this.began = new long[steps + 1];
    this.came = new long[steps + 1];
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
      boolean follows =
          step == 1
              || !outOfTurn
                  && Long.compareUnsigned(times[i] - began[step - 1], window) <= 0
                  && !(increasing && times[i] == came[step - 1]);
      if (follows) {
        began[step] = step == 1 ? times[i] : began[step - 1];
        came[step] = times[i];
        reached = Math.max(reached, step);
      }
    }
    return reached;
  }
}
