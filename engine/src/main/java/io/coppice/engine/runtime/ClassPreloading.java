package io.coppice.engine.runtime;

import io.coppice.base.check.Internal;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Loads the classes of the first statements on a second thread, because loading and verifying take
 * half of their time. Only the one jar has a list of them, which its build writes. No class is
 * initialized. Thread-safe.
 */
@Internal
public final class ClassPreloading {
  private static final String LIST = "first-classes.txt";
  private static final AtomicBoolean STARTED = new AtomicBoolean();

  private ClassPreloading() {}

  /** Starts the thread at the first call, if the machine has a second processor. */
  public static void start() {
    if (STARTED.getAndSet(true) || Runtime.getRuntime().availableProcessors() < 2) {
      return;
    }
    if (ClassPreloading.class.getResource(LIST) != null) {
      // The first lambda of a JVM would take longer than all this.
      Thread thread =
          new Thread("coppice-preload") {
            @Override
            public void run() {
              load();
            }
          };
      thread.setDaemon(true);
      thread.start();
    }
  }

  private static void load() {
    try (InputStream in = ClassPreloading.class.getResourceAsStream(LIST)) {
      for (String name :
          new String(in == null ? new byte[0] : in.readAllBytes(), StandardCharsets.UTF_8)
              .split("\n")) {
        link(name);
      }
    } catch (IOException e) {
      System.getLogger(ClassPreloading.class.getName())
          .log(System.Logger.Level.DEBUG, "can't read " + LIST, e);
    }
  }

  private static void link(String name) {
    try {
      // Asking for its members makes the JVM verify a class.
      var unused =
          Class.forName(name, false, ClassPreloading.class.getClassLoader()).getConstructors();
    } catch (ClassNotFoundException | LinkageError e) {
      // Another JDK lacks some classes, and a closed class loader all. A statement that needs one
      // reports it.
    }
  }
}
