package io.coppice.parts.expression;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives each function a copy of a class of loops. The JIT keeps one profile for each method, so a
 * loop that many functions share calls them through a table, a row at a time. A copy sees one
 * function, which the JIT inlines.
 *
 * <p>A copy is a hidden class with the bytes of the original. It starts in the interpreter, so a
 * function uses the original until it has computed {@link #COPY_AFTER_ROWS} rows. Copies are kept
 * by the class of the function and a variant, so their number does not grow with the queries.
 *
 * <p>The original has a constructor without arguments. It has no lambda and no nested class, and no
 * signature names it. Thread-safe.
 *
 * @param <T> the interface of the loops
 */
final class LoopCopies<T> {
  static final int COPY_AFTER_ROWS = 1 << 18;

  /** The variant of the original, which has to serve all. */
  static final int ANY_VARIANT = -1;

  /** A smaller batch is not worth a look-up. */
  private static final int LEAST_ROWS = 64;

  private final Class<T> type;
  private final T original;

  private final ClassValue<Map<Integer, Use<T>>> uses =
      new ClassValue<>() {
        @Override
        protected Map<Integer, Use<T>> computeValue(Class<?> function) {
          return new ConcurrentHashMap<>();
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
    return of(function, 0, rows);
  }

  /** The same for a variant, which the copy reads with {@link #variant}. */
  T of(Object function, int variant, int rows) {
    if (rows < LEAST_ROWS) {
      return original;
    }
    Use<T> use = uses.get(function.getClass()).computeIfAbsent(variant, any -> new Use<>());
    if (use.loops == null) {
      synchronized (use) {
        use.rowCount += rows;
        if (use.rowCount < COPY_AFTER_ROWS) {
          return original;
        }
        if (use.loops == null) {
          use.loops = copy(variant);
        }
      }
    }
    return use.loops;
  }

  /** The variant of the class that made {@code lookup}. In a static field, the JIT folds it. */
  static int variant(MethodHandles.Lookup lookup) {
    try {
      Integer variant = MethodHandles.classData(lookup, "_", Integer.class);
      return variant == null ? ANY_VARIANT : variant;
    } catch (IllegalAccessException e) {
      throw new IllegalArgumentException("the lookup is not the class's own", e);
    }
  }

  /** A class loader that does not give out the bytes leaves the original, which is only slower. */
  private T copy(int variant) {
    Class<?> template = original.getClass();
    try (InputStream bytes = template.getResourceAsStream(template.getSimpleName() + ".class")) {
      return bytes == null
          ? original
          : type.cast(
              MethodHandles.lookup()
                  .defineHiddenClassWithClassData(bytes.readAllBytes(), variant, true)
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
