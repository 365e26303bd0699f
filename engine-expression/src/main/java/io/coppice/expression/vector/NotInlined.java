package io.coppice.expression.vector;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Calls code that the JIT is to compile once, and not again within each caller. A caller that takes
 * in the loops of all widths can occupy the compiler for seconds, while other loops wait for it. A
 * library has no flag for that, but the JIT does not inline a call that has many targets.
 * Stateless.
 */
public final class NotInlined {
  private NotInlined() {}

  public static <T> T get(Supplier<T> work) {
    return hidden(work).get();
  }

  public static void run(Runnable work) {
    hidden(work).run();
  }

  /** Work that reads files. */
  public interface Reading<T> {
    T get() throws IOException;
  }

  public static <T> T read(Reading<T> work) throws IOException {
    return hidden(work).get();
  }

  /** The JIT does not know the class of what it reads from a volatile field. */
  private static <T> T hidden(T work) {
    return new AtomicReference<>(work).get();
  }
}
