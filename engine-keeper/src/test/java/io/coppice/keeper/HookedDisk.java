package io.coppice.keeper;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.Predicate;

/** Disks that misbehave in one way. */
final class HookedDisk {
  private HookedDisk() {}

  /** One whose files ignore {@code sync}. */
  static Disk withoutSync(Disk disk) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (self, method, arguments) -> {
              Object result = forward(disk, method, arguments);
              return !(result instanceof WritableFile file)
                      || !arguments[0].toString().endsWith(".log")
                  ? result
                  : Proxy.newProxyInstance(
                      Disk.class.getClassLoader(),
                      new Class<?>[] {WritableFile.class},
                      (inner, call, given) ->
                          call.getName().equals("sync") && file.sizeBytes() > 100
                              ? null
                              : forward(file, call, given));
            });
  }

  /** One on which a method fails for some paths. */
  static Disk failing(Disk disk, String methodName, Predicate<String> paths) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (self, method, arguments) -> {
              if (method.getName().equals(methodName) && paths.test(arguments[0].toString())) {
                throw new IOException("input/output error");
              }
              return forward(disk, method, arguments);
            });
  }

  private static Object forward(Object target, java.lang.reflect.Method method, Object[] arguments)
      throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
