package io.coppice.engine.runtime;

import io.coppice.base.thread.Lasting;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.runtime.ObjectMethods;
import java.util.List;

/**
 * Java 17 builds the methods of all records from a few shared method handles. Each remembers the
 * type that it was last adapted to, and so holds the class loader of an undeployed application.
 * Stateless.
 */
public final class RecordHandles {
  private RecordHandles() {}

  /** Makes those handles remember a class of the JDK instead. */
  @SuppressWarnings("ReferenceEquality")
  public static void forgetLastTypes() {
    if (Runtime.version().feature() > 17
        || RecordHandles.class.getClassLoader() == ClassLoader.getSystemClassLoader()) {
      return;
    }
    try {
      for (String method : List.of("equals", "hashCode", "toString")) {
        ObjectMethods.bootstrap(
            MethodHandles.lookup(),
            method,
            MethodHandle.class,
            String.class,
            "value",
            MethodHandles.identity(String.class));
      }
    } catch (Throwable e) {
      Lasting.log(e);
    }
  }
}
