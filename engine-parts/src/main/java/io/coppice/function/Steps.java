package io.coppice.function;

import io.coppice.base.duty.Cancellation;
import io.coppice.parts.row.ProgramFailures;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.List;
import java.util.stream.IntStream;

/** Calls a Java function for the rows of a batch. Thread-safe. */
final class Steps {
  private static final MethodType ROW =
      MethodType.methodType(void.class, Object[].class, int.class);

  /** A slow function notices KILL and the time limit after so many rows. */
  private static final int PIECE_ROWS = 256;

  private final String function;
  private final Loop loop;

  interface Loop {
    void run(Object[] columns, boolean[] skipped, int from, int to) throws Throwable;
  }

  /**
   * @param step {@code (Object[] columns, int row)}
   */
  Steps(String function, MethodHandle step) {
    this.function = function;
    this.loop = copyOfLoop(step.asType(ROW));
  }

  /**
   * A call whose arguments come from getters. All of them, and the result, take {@code (Object[]
   * columns, int row)}.
   */
  static MethodHandle fed(MethodHandle target, List<MethodHandle> getters) {
    MethodHandle call = target;
    for (int i = getters.size() - 1; i >= 0; i--) {
      call = MethodHandles.collectArguments(call, i, getters.get(i));
    }
    int[] order = IntStream.range(0, 2 * getters.size()).map(i -> i % 2).toArray();
    return MethodHandles.permuteArguments(
        call, ROW.changeReturnType(target.type().returnType()), order);
  }

  /** A class loader that does not give out the bytes leaves the original, which is only slower. */
  private static Loop copyOfLoop(MethodHandle step) {
    try (InputStream bytes = Steps.class.getResourceAsStream("RowLoop.class")) {
      return bytes == null
          ? new RowLoop(step)
          : (Loop)
              MethodHandles.lookup()
                  .defineHiddenClassWithClassData(bytes.readAllBytes(), step, true)
                  .lookupClass()
                  .getDeclaredConstructor(MethodHandle.class)
                  .newInstance(step);
    } catch (IOException e) {
      return new RowLoop(step);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot copy RowLoop", e);
    }
  }

  /**
   * @param skipped the rows that are left out; null if there are none
   */
  void run(Object[] columns, boolean[] skipped, int rows) {
    Cancellation cancellation = Cancellation.current();
    for (int from = 0; from < rows; from += PIECE_ROWS) {
      try {
        loop.run(columns, skipped, from, Math.min(rows, from + PIECE_ROWS));
      } catch (Throwable e) {
        throw ProgramFailures.of("the Java function " + function, e);
      }
      cancellation.check();
    }
  }
}
