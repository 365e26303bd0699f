package io.coppice.server;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.WritableFile;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs before each operation of a real disk and of the files that it writes. */
interface DiskHook {
  /** May wait or fail; the path is empty if the operation has none. */
  void before(String operation, String path) throws IOException;

  static Disk at(Path directory, DiskHook hook) throws IOException {
    return hook.around(Disk.class, new LocalDisk(Files.createDirectories(directory)));
  }

  private <T> T around(Class<T> type, Object real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              before(
                  method.getName(),
                  arguments != null && arguments[0] instanceof String path ? path : "");
              try {
                Object result = method.invoke(real, arguments);
                return result instanceof Disk || result instanceof WritableFile
                    ? around(method.getReturnType(), result)
                    : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}
