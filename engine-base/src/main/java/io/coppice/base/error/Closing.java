package io.coppice.base.error;

import java.io.IOException;
import java.util.List;

/** Closes several things in order, all of them also when one fails. Stateless. */
public final class Closing {
  private Closing() {}

  /** Closes all; throws the first failure, with the others suppressed in it. */
  public static void all(AutoCloseable... owned) throws IOException {
    all(List.of(owned));
  }

  /** Closes all; throws the first failure, with the others suppressed in it. */
  public static void all(List<? extends AutoCloseable> owned) throws IOException {
    Exception first = null;
    OutOfMemoryError fullHeap = null;
    for (int i = 0; i < owned.size(); i++) { // an iterator would need memory
      try {
        owned.get(i).close();
      } catch (OutOfMemoryError e) {
        fullHeap = e;
      } catch (Exception e) {
        if (first == null) {
          first = e;
        } else if (!first.equals(e)) {
          first.addSuppressed(e);
        }
      }
    }
    if (fullHeap != null) {
      throw fullHeap;
    }
    if (first instanceof IOException e) {
      throw e;
    }
    if (first instanceof RuntimeException e) {
      throw e;
    }
    if (first != null) {
      throw new IOException(first);
    }
  }
}
