package io.coppice.function;

import java.lang.constant.ConstantDescs;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;

/**
 * Runs a step for each row. {@link Steps} gives each function a copy of this class, in which the
 * step is a constant. The JIT then inlines the function into the loop. So the class has no lambda
 * and no nested class, and no signature names it.
 */
final class RowLoop implements Steps.Loop {
  /** Null in the original. */
  private static final MethodHandle STEP = ownStep();

  private final MethodHandle given;

  RowLoop(MethodHandle given) {
    this.given = given;
  }

  private static MethodHandle ownStep() {
    try {
      return MethodHandles.classData(
          MethodHandles.lookup(), ConstantDescs.DEFAULT_NAME, MethodHandle.class);
    } catch (IllegalAccessException e) {
      throw new LinkageError("cannot read the step of a loop", e);
    }
  }

  @Override
  public void run(Object[] columns, boolean[] skipped, int from, int to) throws Throwable {
    MethodHandle step = STEP == null ? given : STEP;
    if (skipped == null) {
      for (int row = from; row < to; row++) {
        step.invokeExact(columns, row);
      }
    } else {
      for (int row = from; row < to; row++) {
        if (!skipped[row]) {
          step.invokeExact(columns, row);
        }
      }
    }
  }
}
