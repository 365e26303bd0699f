package io.coppice.expression.vector;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;

/**
 * Gives each function a copy of a class of loops. The JIT keeps one profile for each method, so a
 * loop that many functions share calls them through a table, a row at a time. A copy sees one
 * function, which the JIT inlines.
 *
 * <p>A copy is a hidden class with the bytes of the original. It starts in the interpreter, so a
 * function uses the original until it has computed {@link #COPY_AFTER_ROWS} rows. Copies are kept
 * by the class of the function, so their number does not grow with the queries.
 *
 * <p>The original has a constructor without arguments. It has no lambda and no nested class, and no
 * signature names it. Thread-safe.
 *
 * @param <T> the interface of the loops
 */
final class LoopCopies<T> {
  static final int COPY_AFTER_ROWS = 1 << 16;

  /** A smaller batch is not worth a look-up. */
  private static final int MIN_ROWS = 64;

  private final Class<T> type;
  private final T original;

  private final ClassValue<Use<T>> uses =
      new ClassValue<>() {
        @Override
        protected Use<T> computeValue(Class<?> function) {
          return new Use<>();
        }
      };

  private static final class Use<T> {
    long rowCount;
    volatile T loops;
  }

  LoopCopies(Class<T> type, T original) {
    this.type = type;
    this.original = original;
  }

  /** The loops with which a function computes so many rows now. */
  T of(Object function, int rows) {

    if (rows < MIN_ROWS) {
      return original;
    }
    Use<T> use = uses.get(function.getClass());
    if (use.loops == null) {
      synchronized (use) {
        use.rowCount += rows;
        if (use.rowCount < COPY_AFTER_ROWS) {
          return original;
        }
        if (use.loops == null) {
          use.loops = copy();
        }
      }
    }
    return use.loops;
  }

  /** A class loader that does not give out the bytes leaves the original, which is only slower. */
  private T copy() {
    Class<?> template = original.getClass();
    try (InputStream bytes = template.getResourceAsStream(template.getSimpleName() + ".class")) {
      return bytes == null
          ? original
          : type.cast(
              MethodHandles.lookup()
                  .defineHiddenClass(bytes.readAllBytes(), true)
                  .lookupClass()
                  .getDeclaredConstructor()
                  .newInstance());
    } catch (IOException e) {
      return original;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot copy " + template.getName(), e);
    }
  }
}
