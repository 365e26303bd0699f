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
    for (AutoCloseable one : owned) {
      try {
        one.close();
      } catch (Exception e) {
        if (first == null) {
          first = e;
        } else if (!first.equals(e)) {
          first.addSuppressed(e);
        }
      }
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
